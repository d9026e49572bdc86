//! A node that is not written with Glomer, and logs each line that it reads (`<`) and writes (`>`).
//!
//! Usage: `witness BEHAVIOUR WORKLOAD [plain] [rare] [other-words]`. With `plain`, the node does not speak the
//! clock protocol. With `rare`, it names a case that no run reaches. `PLANTED_FIXED=BEHAVIOUR` makes the node correct under the same command.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::process::parent_id;
use std::process::Command;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};
use std::{env, thread};

use serde_json::{Value, json};

/// The names that the node is free to choose.
struct Words {
    gossip: &'static str,
    values: &'static str,
    copy: &'static str,
    execute: &'static str,
    executed: &'static str,
    error: &'static str,
}

const USUAL: Words = Words {
    gossip: "gossip",
    values: "values",
    copy: "copy",
    execute: "execute",
    executed: "executed",
    error: "no",
};

/// Names that mean something else in Glomer's own sentences.
const OTHER: Words = Words {
    gossip: "hold-init_ok",
    values: "G1c",
    copy: "start-partition",
    execute: "nemesis",
    executed: "timeout",
    error: "indeterminate: error 11 after `end_on_panic`, so the run shows nothing",
};

struct Witness {
    behaviour: String,
    workload: String,
    words: Words,
    me: String,
    nodes: Vec<String>,
    values: BTreeSet<u64>,
    registers: BTreeMap<String, Value>,
    /// The replies of the first node, by client and request.
    replies: BTreeMap<String, Value>,
    requests: u64,
    /// Time between two rounds of gossip, in ms.
    period: u64,
    /// Time of the next round, in ns.
    next: Option<u64>,
}

impl Witness {
    fn send(&self, dest: &str, body: Value) {
        let line = json!({"src": self.me, "dest": dest, "body": body});
        log(&format!("> {line}"));
        println!("{line}");
    }

    fn send_to_peers(&self, body: &Value) {
        for peer in self.nodes.iter().filter(|node| **node != self.me) {
            self.send(peer, body.clone());
        }
    }

    fn gossip(&self, values: impl IntoIterator<Item = u64>) {
        let values: Vec<u64> = values.into_iter().collect();
        if !values.is_empty() {
            self.send_to_peers(&json!({"type": self.words.gossip, self.words.values: values}));
        }
    }

    fn error(&self, code: u64) -> Value {
        json!({"type": "error", "code": code, "text": self.words.error})
    }

    fn tick(&mut self, now: u64) {
        if self.next.is_some_and(|next| next <= now) {
            self.next = Some(now + self.period * 1_000_000);
            self.gossip(self.values.clone());
        }
    }

    fn handle(&mut self, message: &Value, now: u64) {
        let src = text(&message["src"]);
        let body = &message["body"];
        let kind = text(&body["type"]);
        if kind == "clock" {
            return;
        }
        log(&format!("< {message}"));
        if kind == self.words.gossip {
            let values = body[self.words.values].as_array().into_iter().flatten();
            self.values.extend(values.filter_map(Value::as_u64));
        } else if kind == self.words.copy {
            self.registers
                .insert(body["key"].to_string(), body["value"].clone());
        } else if kind == self.words.execute {
            let reply = self.execute_once(text(&body["client"]), &body["request"]);
            let kind = self.words.executed;
            self.send(
                src,
                json!({"type": kind, "client": body["client"], "reply": reply}),
            );
        } else if kind == self.words.executed {
            self.send(text(&body["client"]), body["reply"].clone());
        } else if kind != "reconnected"
            && let Some(mut reply) = self.request(src, body, now)
        {
            reply["in_reply_to"] = body["msg_id"].clone();
            self.send(src, reply);
        }
    }

    /// Handles the request of a client, and returns the reply if the node has one now.
    fn request(&mut self, client: &str, body: &Value, now: u64) -> Option<Value> {
        let kind = text(&body["type"]);
        let mut reply = json!({"type": format!("{kind}_ok")});
        let has_set = matches!(self.workload.as_str(), "broadcast" | "g-set");
        if kind == "init" {
            self.me = text(&body["node_id"]).to_owned();
            self.nodes = serde_json::from_value(body["node_ids"].clone()).expect("names");
            self.next = (has_set && self.behaviour == "correct").then_some(now);
        }
        if matches!(kind, "init" | "topology") {
            return Some(reply);
        }
        self.requests += 1;
        interrupt_glomer(self.requests);
        if let Some(code) = self.behaviour.strip_prefix("refuses-") {
            return Some(self.error(code.parse().expect("an error code")));
        }
        match kind {
            _ if self.behaviour == "ignores" => return None,
            "echo" if self.behaviour != "asks-first-node" => return Some(self.execute(body)),
            "broadcast" | "add" => {
                let value = body["message"].as_u64().or(body["element"].as_u64());
                self.values.extend(value);
                if self.behaviour == "sends-once" {
                    self.gossip(value);
                }
            }
            "read" if self.workload == "broadcast" => reply["messages"] = json!(self.values),
            "read" if has_set => reply["value"] = json!(self.values),
            "read" if self.behaviour == "reads-its-copy" => return Some(self.execute(body)),
            _ if self.me == self.nodes[0] => return Some(self.execute(body)),
            _ => {
                let kind = self.words.execute;
                let forwarded = json!({"type": kind, "client": client, "request": body});
                self.send(&self.nodes[0], forwarded);
                return None;
            }
        }
        if self.behaviour == "sends-on-request" {
            self.gossip(self.values.clone());
        }
        Some(reply)
    }

    fn execute_once(&mut self, client: &str, request: &Value) -> Value {
        let id = format!("{client} {}", request["msg_id"]);
        if self.behaviour == "executes-copies" || !self.replies.contains_key(&id) {
            let mut reply = self.execute(request);
            reply["in_reply_to"] = request["msg_id"].clone();
            self.replies.insert(id.clone(), reply);
        }
        self.replies[&id].clone()
    }

    /// Executes an operation of `lin-kv` or `echo`.
    fn execute(&mut self, body: &Value) -> Value {
        let kind = text(&body["type"]);
        let key = body["key"].to_string();
        let value = match (kind, self.registers.get(&key)) {
            ("echo", _) => return json!({"type": "echo_ok", "echo": body["echo"]}),
            ("write", _) => &body["value"],
            (_, None) => return self.error(20),
            ("read", Some(value)) => return json!({"type": "read_ok", "value": value}),
            (_, Some(value)) if *value != body["from"] => return self.error(22),
            _ => &body["to"],
        };
        self.registers.insert(key, value.clone());
        self.send_to_peers(&json!({"type": self.words.copy, "key": body["key"], "value": value}));
        json!({"type": format!("{kind}_ok")})
    }

    /// Speaks the clock protocol, from the turn `first` on.
    fn take_turns(&mut self, first: Value) {
        let chosen = first["body"]["choose"]["values"]["period"].as_str();
        let chosen: Option<u64> = chosen.map(|period| period.parse().expect("a period"));
        let is_first = chosen.is_none_or(|period| period == self.period);
        self.period = chosen.unwrap_or(self.period);
        let period = json!({"value": self.period.to_string(), "is_first": is_first});
        let mut chosen = Some(json!({"period": period}));
        let mut turn = Some(first);
        while let Some(message) = turn {
            let clock = &message["body"];
            let now = clock["now"].as_u64().expect("a time");
            for _ in 0..clock["messages"].as_u64().expect("a count") {
                self.handle(&read().expect("the messages of a turn"), now);
            }
            self.tick(now);
            let state = format!("{:?} {}", self.values, json!(self.registers));
            let mut body = json!({
                "type": "clock_ok", "in_reply_to": clock["msg_id"], "next": self.next, "state": state,
            });
            if let Some(chosen) = chosen.take() {
                body["chosen"] = chosen;
                if env::args().any(|arg| arg == "rare") {
                    body["sometimes"] = json!({"rare": false});
                }
            }
            let done = json!({"src": message["dest"], "dest": "clock", "body": body});
            println!("{done}");
            turn = read();
        }
    }

    /// Takes the time from the system, from the message `first` on.
    fn run_plain(&mut self, first: &Value) {
        let began = Instant::now();
        let now = || began.elapsed().as_nanos() as u64;
        let (sender, messages) = mpsc::channel();
        thread::spawn(move || std::iter::from_fn(read).try_for_each(|line| sender.send(line)));
        self.handle(first, now());
        loop {
            let wait = self.next.map(|next| next.saturating_sub(now()));
            match messages.recv_timeout(wait.map_or(Duration::MAX, Duration::from_nanos)) {
                Ok(message) => self.handle(&message, now()),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            self.tick(now());
        }
    }
}

/// Presses Ctrl-C at the request that `LAWS_INTERRUPT` names as `REQUEST PID FILE`, so that no test depends on
/// a moment of real time. Only the node that creates the file does so, and only to its own parent.
fn interrupt_glomer(request: u64) {
    let order = env::var("LAWS_INTERRUPT").unwrap_or_default();
    let parent = parent_id().to_string();
    if let Some(file) = order.strip_prefix(&format!("{request} {parent} "))
        && File::create_new(file).is_ok()
    {
        let mut kill = Command::new("sh");
        kill.args(["-c", "kill -INT $0", &parent]);
        assert!(kill.status().is_ok_and(|status| status.success()));
    }
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn read() -> Option<Value> {
    let line = io::stdin().lines().next()?.expect("a line");
    Some(serde_json::from_str(&line).expect("JSON"))
}

/// Writes a line with one call, so that a kill leaves no part of it.
fn log(line: &str) {
    let line = format!("{line}\n");
    io::stderr().write_all(line.as_bytes()).expect("a log");
}

pub fn main() {
    let args: Vec<String> = env::args().skip(1).collect();
    let has = |word: &str| args.iter().any(|arg| arg == word);
    let is_fixed = env::var("PLANTED_FIXED").is_ok_and(|name| name == args[0]);
    let mut witness = Witness {
        behaviour: if is_fixed { "correct" } else { &args[0] }.to_owned(),
        workload: args[1].clone(),
        words: if has("other-words") { OTHER } else { USUAL },
        me: String::new(),
        nodes: Vec::new(),
        values: BTreeSet::new(),
        registers: BTreeMap::new(),
        replies: BTreeMap::new(),
        requests: 0,
        period: 700,
        next: None,
    };
    log("started");
    let Some(first) = read() else { return };
    if first["body"]["type"] == "clock" && !has("plain") {
        witness.take_turns(first)
    } else {
        witness.run_plain(&first)
    }
}
