//! Runs a node that speaks the clock protocol, and makes it stuck or slow, or lets it crash.
//!
//! Usage: `wrapper NODE FLAW PROGRAM [ARGS]`. The flaw applies to the node with this name, or to `all`.
//!
//! | flaw | the node |
//! | --- | --- |
//! | `stuck:N:SCOPE:CODE` | withholds its `N`th request, and all later ones of that `node`, `function` or `key`. It replies with an error code, or `never`. |
//! | `slow:WHAT:MS` | delays its `replies` to clients, or its other `messages` |
//! | `panic` | panics in the turn of its first request, at one of two places that the time chooses |
//!
//! The log has `wrapped` at each start, and `withheld` for each such request.

use std::collections::VecDeque;
use std::env;
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use serde_json::{Value, json};

#[derive(Default)]
struct Flaw<'a> {
    parts: Vec<&'a str>,
    requests: u64,
    /// The body of the first request that the node withheld.
    first: Option<Value>,
    /// Delayed lines, with the times at which they leave.
    held: VecDeque<(u64, String)>,
}

fn is_client(name: &Value) -> bool {
    name.as_str().is_some_and(|name| name.starts_with('c'))
}

fn sets_up(message: &Value) -> bool {
    let kind: &str = message["body"]["type"].as_str().unwrap_or_default();
    matches!(kind.trim_end_matches("_ok"), "init" | "topology")
}

/// Returns the keys of a request. Requests without any share the key null.
fn keys(body: &Value) -> Vec<&Value> {
    match body["txn"].as_array() {
        Some(accesses) => accesses.iter().map(|access| &access[1]).collect(),
        None => vec![&body["key"]],
    }
}

impl Flaw<'_> {
    /// Returns whether the node does not get a message.
    fn withholds(&mut self, message: &Value) -> bool {
        let ["stuck", number, scope, code] = self.parts[..] else {
            return false;
        };
        let is_request = is_client(&message["src"]) && !sets_up(message);
        self.requests += u64::from(is_request);
        if !is_request || self.requests < number.parse().expect("a number") {
            return false;
        }
        let body: &Value = &message["body"];
        let first: &Value = self.first.get_or_insert_with(|| body.clone());
        match scope {
            "function" if body["type"] != first["type"] => return false,
            "key" if !keys(body).contains(&keys(first)[0]) => return false,
            _ => eprintln!("withheld"),
        }
        if let Ok(code) = code.parse::<u32>() {
            let error = json!({"type": "error", "code": code, "in_reply_to": body["msg_id"]});
            println!(
                "{}",
                json!({"src": message["dest"], "dest": message["src"], "body": error})
            );
        }
        true
    }

    fn send(&mut self, now: u64, line: String, message: &Value) {
        match self.parts[..] {
            ["slow", what, millis]
                if is_client(&message["dest"]) == (what == "replies") && !sets_up(message) =>
            {
                let millis: u64 = millis.parse().expect("a delay");
                self.held.push_back((now + millis * 1_000_000, line));
            }
            _ => println!("{line}"),
        }
    }

    /// Sends the lines that are due, and returns the time of the next one.
    fn release(&mut self, now: u64) -> Option<u64> {
        let due: usize = self.held.partition_point(|(time, _)| *time <= now);
        self.held
            .drain(..due)
            .for_each(|(_, line)| println!("{line}"));
        self.held.front().map(|(time, _)| *time)
    }
}

pub fn main() -> io::Result<()> {
    let args: Vec<String> = env::args().skip(1).collect();
    eprintln!("wrapped");
    // Glomer waits only for the end of a killed wrapper, whose child may still have locked the disk.
    if let Some(Ok(disk)) = env::var_os("GLOMER_DISK").map(std::fs::File::open) {
        disk.lock()?;
    }
    let mut child = Command::new(&args[2])
        .args(&args[3..])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut stdin = child.stdin.take().expect("a pipe");
    // The node may write before it has read all of a long turn.
    let (to_node, turns) = std::sync::mpsc::channel::<String>();
    std::thread::spawn(move || {
        turns
            .iter()
            .try_for_each(|turn| stdin.write_all(turn.as_bytes()))
    });
    let mut from_node = BufReader::new(child.stdout.take().expect("a pipe")).lines();
    let mut input = io::stdin().lines();
    let mut flaw = Flaw::default();
    while let Some(line) = input.next() {
        let mut turn: Value = serde_json::from_str(&line?)?;
        if args[0] == "all" || turn["dest"] == args[0] {
            flaw.parts = args[1].split(':').collect();
        }
        let [now, count] =
            ["now", "messages"].map(|key| turn["body"][key].as_u64().expect("a turn"));
        let mut lines: Vec<String> = Vec::new();
        for line in input.by_ref().take(count as usize) {
            let line: String = line?;
            let message: Value = serde_json::from_str(&line)?;
            if flaw.parts == ["panic"] && is_client(&message["src"]) && !sets_up(&message) {
                assert!(
                    now.count_ones().is_multiple_of(2),
                    "the first mistake: {line}"
                );
                panic!("the second mistake: {line}");
            }
            if !flaw.withholds(&message) {
                lines.push(line + "\n");
            }
        }
        turn["body"]["messages"] = lines.len().into();
        to_node
            .send(format!("{turn}\n{}", lines.concat()))
            .map_err(io::Error::other)?;
        for line in from_node.by_ref() {
            let line: String = line?;
            let mut message: Value = serde_json::from_str(&line)?;
            if message["dest"] == "clock" {
                let next = [flaw.release(now), message["body"]["next"].as_u64()];
                message["body"]["next"] = json!(next.into_iter().flatten().min());
                println!("{message}");
                break;
            }
            flaw.send(now, line, &message);
        }
    }
    drop(to_node);
    child.wait().map(drop)
}
