//! Builds the broadcast nodes of this folder.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/languages");

/// A node in some language. In its commands, `SOURCES` is this folder, and `FOLDER` that of the
/// built node.
pub(crate) struct Node {
    pub(crate) language: &'static str,
    /// The program that must be on the `PATH`.
    pub(crate) tool: &'static str,
    /// Shell command that runs in the folder of the built node.
    build: &'static str,
    /// Shell command without the arguments of the node.
    start: &'static str,
}

macro_rules! nodes {
    ($($language:literal, $tool:literal, $build:expr, $start:literal;)*) => {
        &[$(Node { language: $language, tool: $tool, build: $build, start: $start }),*]
    };
}

pub(crate) const NODES: &[Node] = nodes! {
    "Glomer, by the clock protocol", "ln",
        concat!("ln -s '", env!("CARGO_BIN_EXE_broadcast-node"), "' node"), "";
    "C++", "c++", "c++ -std=c++17 -O2 -pthread -o node SOURCES/broadcast.cpp", "";
    "Rust, tokio", "cargo", concat!(
        "cargo install --quiet --locked --path SOURCES/tokio --root . --target-dir '",
        env!("CARGO_TARGET_TMPDIR"), "/tokio' && ln -s bin/tokio-broadcast node"), "";
    "Go", "go", "go build -o node SOURCES/broadcast.go", "";
    // The compiler also writes files beside its source.
    "OCaml", "ocamlopt", "cp SOURCES/broadcast.ml . && ocamlopt -I +unix -I +str -I +threads \
        unix.cmxa str.cmxa threads.cmxa broadcast.ml -o node", "";
    "Perl", "perl", "", "perl SOURCES/broadcast.pl";
    // `python3` on the `PATH` may be a wrapper that starts slowly.
    "Python", "python3", "ln -s $(python3 -c 'import sys; print(sys.executable)') python",
        "FOLDER/python -S -E SOURCES/broadcast.py";
    "Ruby", "ruby", "", "ruby SOURCES/broadcast.rb";
    "Node.js", "node", "", "node SOURCES/broadcast.js";
    "Deno", "deno", "", "deno run --quiet --unstable-detect-cjs SOURCES/broadcast.js";
    ".NET", "dotnet", "dotnet build --disable-build-servers --output . SOURCES/broadcast.cs",
        "dotnet FOLDER/broadcast.dll";
    // A shell that stays as the parent of the node, as many wrapper scripts do.
    "Java", "javac", "javac -d . SOURCES/Broadcast.java",
        "sh -c 'java -XX:TieredStopAtLevel=1 -cp FOLDER Broadcast \"$@\"; exit' sh";
    "Elixir", "elixirc", "elixirc SOURCES/broadcast.ex",
        "elixir -pa FOLDER -e 'Broadcast.main(System.argv())' --";
    "Bash", "bash", "", "bash SOURCES/broadcast.sh";
};

impl Node {
    /// Builds the node in an empty folder, and returns the path of the program, or why there is none.
    pub(crate) fn build(&self, folder: &Path) -> Result<PathBuf, String> {
        if glomer_test_support::find(self.tool).is_none() {
            return Err(format!("{} is not on the PATH", self.tool));
        }
        let path = folder.join("node");
        let fill = |command: &str| {
            let command = command.replace("SOURCES", &format!("'{SOURCES}'"));
            command.replace("FOLDER", &folder.display().to_string())
        };
        let mut build = Command::new("sh");
        build.args(["-c", &fill(self.build)]).current_dir(folder);
        let output = build.output().map_err(|error| error.to_string())?;
        if !output.status.success() {
            return Err(format!("{build:?} failed: {output:?}"));
        }
        if !self.start.is_empty() {
            let script = format!("#!/bin/sh\nexec {} \"$@\"\n", fill(self.start));
            let written = fs::write(&path, script)
                .and_then(|()| fs::set_permissions(&path, fs::Permissions::from_mode(0o755)));
            written.map_err(|error| error.to_string())?;
        }
        Ok(path)
    }
}
