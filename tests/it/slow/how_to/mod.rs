//! Runs the commands of each how-to in their order, and checks their exit codes.
//!
//! Each page gets a folder beside a link `glomer` to the clone. A command must end with 0, unless
//! [`EXCEPTIONS`] lists it. The test needs Go, jq and `nats-server`, and the default port of NATS.

mod find_a_bug;
mod reader;

use std::fs;
use std::path::{Path, PathBuf};

use reader::{CLONE, Reader};

use crate::bin;

#[derive(Clone, Copy, Debug)]
enum Expected {
    Code(i32),
    /// The command continues in another terminal once it has printed this text.
    Serves(&'static str),
    /// The test leaves the command out, for this reason.
    Skipped(#[expect(dead_code, reason = "only people read the reason")] &'static str),
}

use Expected::{Code, Serves, Skipped};

/// A page, a part of a command, and what the page says of that command.
#[rustfmt::skip]
const EXCEPTIONS: &[(&str, &str, Expected)] = &[
    ("any-language", "cargo install", Skipped(".ci/readme installs the command")),
    ("any-language", "cargo bench", Skipped(".ci/full languages runs the bench")),
    ("any-language", "docker ", Skipped("it needs Docker and the URL of the repository")),
    ("any-language", "--bin ./node", Code(1)),
    ("check-your-log", "shop.jsonl", Code(1)),
    ("check-your-log", "events.jsonl", Code(1)),
    ("from-maelstrom", "jq ", Skipped("the tests of plain programs run it after a run")),
    ("run-over-nats", "-- up ", Serves("Press Ctrl-C to end all of them")),
    ("stored-runs", "glomer ", Code(1)),
    ("test-your-storage", "power-loss", Code(1)),
];

/// A filter of `check-your-log`, its log, and a further line that the filter must not skip or misread.
#[rustfmt::skip]
const UNCONVERTIBLE: [(&str, &str, &str); 10] = [
    ("-f shop.jq", "shop.jsonl", r#"{"client": "ben", "item": "cart", "t0": 70, "t1": 75}"#),
    ("-f shop.jq", "shop.jsonl", r#"{"client": "ben", "op": "get", "it"#),
    ("-f calls.jq", "calls.jsonl", r#"{"client": 1, "op": "get", "in": "a", "call": 40, "return": 45}"#),
    ("-f redis.jq", "redis.jsonl", r#"{"client": 1, "args": ["SET", "a", "2", "NX"], "reply": "OK", "start": 20, "end": 25}"#),
    ("-f redis.jq", "redis.jsonl", r#"{"client": 1, "args": ["SET", "a", "2"], "reply": "ERR", "start": 20, "end": 25}"#),
    ("-f redis.jq", "redis.jsonl", r#"{"client": 1, "args": ["GET", "a"], "reply": null, "error": "timeout", "start": 20, "end": 25}"#),
    ("-n -f events.jq", "events.jsonl", r#"{"id": 2, "status": "busy", "at": "2026-12-24T01:51:44.140Z"}"#),
    ("-n -f events.jq", "events.jsonl", r#"{"id": 3, "wor"#),
    ("-f hits.jq", "hits.csv", "b,read,many,20,4"),
    ("-f hits.jq", "hits.csv", "b,read,2,20"),
];

/// Returns the fenced code blocks of this language.
fn blocks<'a>(text: &'a str, language: &str) -> Vec<&'a str> {
    let fence: String = format!("```{language}\n");
    let blocks = text.split(&*fence).skip(1);
    blocks.filter_map(|rest| rest.split("```").next()).collect()
}

/// Gives the reader what a page presumes.
fn prepare(page: &str, text: &str, reader: &mut Reader) {
    match page {
        "any-language" => {
            let source = fs::read_to_string(format!("{CLONE}/tests/languages/broadcast.go"));
            let floods = source.unwrap().replace(
                r#"len(os.Args) > 1 && os.Args[1] == "--flood""#,
                "len(os.Args) > 0",
            );
            reader.write("main.go", &floods);
            reader.write("go.mod", "module node\n");
            reader.write("echo.py", blocks(text, "python")[0]);
        }
        "check-your-log" => {
            let logs: Vec<&str> = blocks(text, "json");
            let logs = [logs[0], logs[2], logs[3], logs[4]];
            let names = ["shop", "calls", "redis", "events"].into_iter();
            for ((name, log), filter) in names.zip(logs).zip(blocks(text, "jq")) {
                reader.write(&format!("{name}.jsonl"), log);
                reader.write(&format!("{name}.jq"), filter);
            }
            reader.write("hits.csv", blocks(text, "csv")[0]);
            reader.write("hits.jq", blocks(text, "jq")[4]);
            reader.write("shown.jsonl", blocks(text, "json")[1]);
            reader.expect("jq -c -R -f shop.jq shop.jsonl | diff - shown.jsonl", 0);
            for (filter, log, line) in UNCONVERTIBLE {
                let convert = format!("(cat {log}; echo '{line}') | jq -c -R {filter}");
                reader.expect(&format!("{convert} | glomer check --strict -"), 255);
            }
        }
        "reading-a-failure" => {
            let search = "glomer test -w broadcast --node-count 3 --time-limit 5 --rate 10 --latency 10 \
                          --nemesis partition --nemesis-interval 1 --clock virtual --seed 1";
            reader.expect(&format!("{search} --bin {}", bin("flood")), 1);
        }
        "stored-runs" => {
            let script = format!(
                r"printf '#!/bin/sh\nexec {}\n' > path/to/node",
                bin("flood")
            );
            reader.expect(
                &format!("mkdir -p path/to && {script} && chmod +x path/to/node"),
                0,
            );
            let search = "glomer test -w broadcast --bin path/to/node --node-count 3 --time-limit 5 \
                          --nemesis partition --clock virtual --until-failure --no-shrink";
            reader.expect(search, 1);
            let unpack = format!(
                "tar -xzf {CLONE}/tests/stored/version-4/runs.tar.gz && mkdir -p target/debug/glomer-reports && \
                 mv whole/test target/debug/glomer-reports/node.tests.name_of_the_test"
            );
            reader.expect(&unpack, 0);
        }
        "test-your-storage" => reader.write("set.py", blocks(text, "python")[0]),
        "from-rust" | "run-over-nats" | "test-a-library" => reader.enter("../glomer"),
        "ship-a-protocol" => reader.enter(".."),
        _ => {}
    }
}

fn commands(text: &str) -> Vec<String> {
    let script: String = blocks(text, "sh").concat().replace("\\\n", " ");
    let lines = script.lines().map(str::trim);
    let commands = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    commands.map(str::to_owned).collect()
}

#[test]
#[ignore = "slow"]
fn the_commands_of_each_how_to_end_as_the_page_says() {
    let pages = fs::read_dir(Path::new(CLONE).join("docs/how-to")).unwrap();
    let mut pages: Vec<PathBuf> = pages.map(|page| page.unwrap().path()).collect();
    pages.retain(|page| !page.ends_with(find_a_bug::PAGE));
    pages.sort();
    let mut is_used: Vec<bool> = vec![false; EXCEPTIONS.len()];
    for file in pages {
        let page: &str = file.file_stem().unwrap().to_str().unwrap();
        let text: String = fs::read_to_string(&file).unwrap();
        let mut reader = Reader::new();
        prepare(page, &text, &mut reader);
        for command in commands(&text) {
            println!("{page}: {command}");
            let mut exceptions = EXCEPTIONS.iter();
            let position =
                exceptions.position(|(of, part, _)| *of == page && command.contains(part));
            if let Some(position) = position {
                is_used[position] = true;
            }
            // This command names a package of the clone.
            if command.contains("cargo test -p shards") {
                reader.enter("../glomer");
            }
            match (
                command.strip_prefix("cd "),
                position.map(|index| EXCEPTIONS[index].2),
            ) {
                (Some(folder), _) => reader.enter(folder),
                (None, None) => reader.expect(&command, 0),
                (None, Some(Code(code))) => reader.expect(&command, code),
                (None, Some(Serves(text))) => reader.serve(&command, text),
                (None, Some(Skipped(_))) => {}
            }
        }
    }
    for (exception, is_used) in EXCEPTIONS.iter().zip(is_used) {
        assert!(is_used, "no command fits {exception:?}");
    }
}
