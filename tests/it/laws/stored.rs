//! Reads the files of a stored run as docs/formats.md describes them, without Glomer's own readers.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::read_to_string;
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use serde_json::Value;

/// An operation of a client.
#[derive(Debug)]
pub(crate) struct Operation {
    /// The index of the invocation.
    pub(crate) index: u64,
    pub(crate) node: String,
    pub(crate) f: String,
    /// `ok`, `fail`, `info`, or `invoke` if the operation did not end.
    pub(crate) outcome: String,
    /// The value of the completion, or else of the invocation.
    pub(crate) value: Value,
    pub(crate) began: i64,
    pub(crate) ended: Option<i64>,
}

impl Operation {
    pub(crate) fn is_ok(&self) -> bool {
        self.outcome == "ok"
    }

    /// Returns all but the index, which also counts the entries of the nemesis.
    pub(crate) fn content(&self) -> impl PartialEq + Debug {
        (
            &self.node,
            &self.f,
            &self.outcome,
            &self.value,
            self.began,
            self.ended,
        )
    }
}

#[derive(Debug)]
pub(crate) struct Message {
    pub(crate) src: String,
    pub(crate) dest: String,
    pub(crate) body: Value,
    pub(crate) sent: i64,
}

#[derive(Debug)]
pub(crate) struct Stored {
    pub(crate) folder: PathBuf,
    /// The content of `run.json`.
    pub(crate) summary: Value,
    pub(crate) results: Value,
    pub(crate) schedule: Value,
    pub(crate) nodes: Vec<String>,
    pub(crate) operations: Vec<Operation>,
    /// The operations after the main phase.
    pub(crate) probes: Vec<Operation>,
    pub(crate) events: Vec<Value>,
    /// The messages by their numbers.
    pub(crate) messages: BTreeMap<u64, Message>,
    pub(crate) smallest: Option<Box<Stored>>,
}

impl Stored {
    pub(crate) fn open(folder: &Path) -> Stored {
        let json = |name: &str| -> Value { serde_json::from_str(&read(folder, name)).unwrap() };
        let schedule = json("schedule.json");
        let nodes: Vec<String> = list(&schedule["nodes"]).iter().map(text).collect();
        let events = GzDecoder::new(File::open(folder.join("events.jsonl.gz")).unwrap());
        let events = json_lines(&read_to_string(events).unwrap());
        let sends = events.iter().filter(|event| event["event"] == "send");
        let messages = sends.map(|event| {
            let message = Message {
                src: text(&event["src"]),
                dest: text(&event["dest"]),
                body: event["body"].clone(),
                sent: time(event),
            };
            (number(&event["id"]), message)
        });
        let history = json_lines(&read(folder, "history.jsonl"));
        let probes =
            json_lines(&fs::read_to_string(folder.join("probes.jsonl")).unwrap_or_default());
        let named = schedule.get("client-nodes").unwrap_or(&schedule["nodes"]);
        let client_nodes: Vec<String> = list(named).iter().map(text).collect();
        let smallest = folder.join("smallest");
        let has_smallest = smallest.join("run.json").exists();
        Stored {
            folder: folder.to_owned(),
            summary: json("run.json"),
            results: json("results.json"),
            operations: operations(&history, &client_nodes, number(&schedule["concurrency"])),
            probes: operations(&probes, &client_nodes, number(&schedule["concurrency"])),
            messages: messages.collect(),
            smallest: has_smallest.then(|| Box::new(Stored::open(&smallest))),
            schedule,
            nodes,
            events,
        }
    }

    /// Returns the run and its smallest run.
    pub(crate) fn with_smallest(&self) -> impl Iterator<Item = &Stored> {
        [self].into_iter().chain(self.smallest.as_deref())
    }

    pub(crate) fn read(&self, file: &str) -> String {
        read(&self.folder, file)
    }

    pub(crate) fn is_node(&self, name: &str) -> bool {
        self.nodes.iter().any(|node| node == name)
    }

    pub(crate) fn is_invalid(&self) -> bool {
        self.results["valid?"] == false
    }

    /// Returns whether the checker of the workload found a safety violation, and not only a late value.
    pub(crate) fn violates_safety(&self) -> bool {
        self.results["workload"]["valid?"] == false
            && self.summary["findings"]["epilogue"]["late"].is_null()
    }

    /// Returns the names of the nodes that are stuck.
    pub(crate) fn stuck(&self) -> Vec<String> {
        let stuck = list(&self.summary["findings"]["epilogue"]["stuck"]).iter();
        stuck.map(|entry| text(&entry["node"])).collect()
    }

    pub(crate) fn has_probes(&self) -> bool {
        self.summary["case"]["settings"]["probes"] != "false"
    }

    /// Returns whether clients called a function that never succeeded.
    pub(crate) fn lacks_a_function(&self) -> bool {
        let succeeded = |f: &str| self.operations.iter().any(|op| op.f == f && op.is_ok());
        self.operations.iter().any(|op| !succeeded(&op.f))
    }

    /// Returns the first reason of the verdict, or null.
    pub(crate) fn why(&self) -> &Value {
        &self.results["why"][0]
    }

    /// Returns the headline and the lines of the first reason.
    pub(crate) fn why_lines(&self) -> Vec<&str> {
        let lines = [&self.why()["what"]].into_iter();
        let lines = lines.chain(list(&self.why()["because"]));
        lines.filter_map(Value::as_str).collect()
    }

    /// Returns the events of this kind, in their order.
    pub(crate) fn events<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a Value> {
        self.events
            .iter()
            .filter(move |event| event["event"] == kind)
    }

    /// Returns the numbers of the first request of an operation, and of its replies.
    pub(crate) fn messages_of(&self, operation: &Operation) -> Vec<u64> {
        let requests = self.messages.iter().filter(|(_, message)| {
            message.sent == operation.began
                && message.dest == operation.node
                && !self.is_node(&message.src)
        });
        let mut ids = Vec::new();
        for (id, request) in requests {
            let replies = self.messages.iter().filter(|(_, reply)| {
                reply.dest == request.src && reply.body["in_reply_to"] == request.body["msg_id"]
            });
            ids.push(*id);
            ids.extend(replies.map(|(id, _)| *id));
        }
        ids
    }

    /// Returns the numbers of operations and of faults in the schedule.
    pub(crate) fn size(&self) -> [usize; 2] {
        ["operations", "faults"].map(|key| list(&self.schedule[key]).len())
    }
}

fn operations(history: &[Value], nodes: &[String], clients: u64) -> Vec<Operation> {
    let mut operations: Vec<Operation> = Vec::new();
    let mut open: BTreeMap<u64, usize> = BTreeMap::new();
    for entry in history {
        let Some(process) = entry["process"].as_u64() else {
            continue;
        };
        if entry["type"] == "invoke" {
            open.insert(process, operations.len());
            operations.push(Operation {
                index: number(&entry["index"]),
                node: nodes[(process % clients) as usize % nodes.len()].clone(),
                f: text(&entry["f"]),
                outcome: String::new(),
                value: Value::Null,
                began: time(entry),
                ended: None,
            });
        }
        let operation = &mut operations[open[&process]];
        operation.outcome = text(&entry["type"]);
        operation.value = entry["value"].clone();
        operation.ended = (entry["type"] != "invoke").then(|| time(entry));
    }
    operations
}

fn read(folder: &Path, name: &str) -> String {
    let file = folder.join(name);
    fs::read_to_string(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

fn json_lines(text: &str) -> Vec<Value> {
    let lines = text.lines();
    lines
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

/// Returns the items of an array, and none for a missing one.
pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

#[track_caller]
pub(crate) fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

#[track_caller]
pub(crate) fn number(value: &Value) -> u64 {
    value.as_u64().expect("a number")
}

/// Returns the time of an event or of an entry of the history, in ns.
pub(crate) fn time(event: &Value) -> i64 {
    event["time"].as_i64().expect("a time")
}
