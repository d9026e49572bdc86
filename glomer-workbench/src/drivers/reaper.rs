//! Kills the processes of nodes when this process ends, even by `SIGKILL`.
//!
//! A shell reads the process groups of the nodes from a pipe, which closes when this process ends.
//! The shell then kills these groups. On Linux, it also kills processes that have left their group:
//! they have inherited a tag in their environment. Last, it removes the temporary folders that have
//! this tag in their names. Without `/bin/sh`, only the end of a run kills its nodes.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::LazyLock;
use std::{env, path};

/// The environment variable with the tag.
const TAG: &str = "GLOMER_PARENT";

/// The script of the shell; `$1` is the tag, and `$2` the temporary directory. A process may start another before it
/// is killed, so the search repeats. During `exec`, a process shows no environment, so a late search follows.
const SCRIPT: &str = r#"
trap '' HUP INT QUIT TERM
alive=' '
while read -r event group; do
    if [ "$event" = start ]; then
        alive="$alive-$group "
    else
        alive="${alive%% -$group *} ${alive#* -$group }"
    fi
done
kill_tagged() {
    for _ in 1 2 3 4 5; do
        tagged=$(cd /proc && grep -lsF "GLOMER_PARENT=$1" [0-9]*/environ)
        [ -n "$tagged" ] || break
        for file in $tagged; do kill -9 "${file%/environ}"; done
    done
}
for group in $alive; do kill -9 "$group"; done
kill_tagged "$1"
for folder in "$2/glomer-$1-"*; do
    if [ -d "$folder" ] && [ ! -L "$folder" ]; then
        chmod -R u+rwX "$folder"
        rm -rf "$folder"
    fi
done
[ "$alive" = ' ' ] || { sleep 1; kill_tagged "$1"; }
"#;

/// The value of [`TAG`], which no other process has.
static OWN_TAG: LazyLock<String> = LazyLock::new(|| {
    let number = getrandom::u64().expect("the system has random numbers");
    format!("{number:016x}")
});

/// The input of the shell.
static REAPER: LazyLock<Option<ChildStdin>> = LazyLock::new(|| {
    let shell = Command::new("/bin/sh")
        .args(["-c", SCRIPT, "glomer-reaper", &OWN_TAG])
        .arg(path::absolute(env::temp_dir()).ok()?)
        .current_dir("/")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        // A signal to the group of this process must not end the shell.
        .process_group(0)
        .spawn();
    shell.ok()?.stdin
});

/// Returns the tag once the shell runs. If this process were killed before that, what has the tag would stay.
fn watched_tag() -> &'static str {
    LazyLock::force(&REAPER);
    &OWN_TAG
}

/// Returns how the name of a temporary folder must begin, so that the folder goes with the nodes.
pub(super) fn folder_prefix() -> String {
    format!("glomer-{}-", watched_tag())
}

/// Tags the process of a command, and all processes that it starts.
pub(super) fn tag(command: &mut Command) {
    command.env(TAG, watched_tag());
}

/// Adds a process group to those that end with this process.
pub(super) fn register(group: u32) {
    send("start", group);
}

/// Removes a process group, whose number another process may get from now on.
pub(super) fn unregister(group: u32) {
    send("end", group);
}

fn send(event: &str, group: u32) {
    if let Some(mut input) = REAPER.as_ref() {
        // A single write keeps the lines of threads apart. It fails only if the shell was killed.
        let _ = input.write_all(format!("{event} {group}\n").as_bytes());
    }
}
