//! The page of workloads shows the messages that each built-in workload really exchanges.

use std::collections::BTreeSet;

use glomer_engine::internal::Workloads;
use glomer_test_support::{Sandbox, stderr};
use serde_json::Value;

use super::readme::read;
use crate::{GLOMER, bin};

/// Returns the type of a body, followed by the names of its own fields.
fn shape(body: &Value) -> String {
    let mut fields: Vec<&String> = body.as_object().unwrap().keys().collect();
    fields.retain(|field| !["type", "msg_id", "in_reply_to"].contains(&field.as_str()));
    fields.sort();
    format!("{} {fields:?}", body["type"])
}

/// Returns the shapes of these bodies, except those that all workloads share.
fn shapes(bodies: impl Iterator<Item = Value>) -> BTreeSet<String> {
    let shared = ["init", "init_ok", "error"];
    bodies
        .filter(|body| !shared.contains(&body["type"].as_str().unwrap()))
        .map(|body| shape(&body))
        .collect()
}

/// Runs a workload on its solution, and returns the shapes of the clients' requests and replies.
fn exchanged(workload: &str) -> BTreeSet<String> {
    let sandbox = Sandbox::new(GLOMER);
    let options = "--clock virtual --seed 1 --node-count 1 --time-limit 3 --rate 100";
    let mut command = sandbox.command(&format!(
        "test -w {workload} {options} --log-net-send --bin"
    ));
    if workload == "broadcast" {
        command.arg(env!("CARGO_BIN_EXE_broadcast-node"));
    } else {
        let solution = workload.replace('-', "_");
        command.args([bin("solution"), "--", &solution]);
    }
    let output = command.output().unwrap();
    let log = stderr(&output);
    assert!(output.status.success(), "{workload}: {log}");

    let is_client = |name: &Value| name.as_str().unwrap().starts_with('c');
    let bodies = log
        .lines()
        .filter_map(|line| line.strip_prefix("send "))
        .map(|line| serde_json::from_str::<Value>(line).unwrap())
        .filter(|message| is_client(&message["src"]) || is_client(&message["dest"]))
        .map(|mut message| message["body"].take());
    shapes(bodies)
}

#[test]
fn the_page_of_workloads_shows_each_request_and_reply() {
    let page = read("docs/reference/workloads.md");
    for workload in Workloads::default().iter() {
        let name = workload.name();
        let Some((_, rest)) = page.split_once(&format!("\n## `{name}`\n")) else {
            panic!("the page has no section for {name}");
        };
        let section = rest.split("\n## ").next().unwrap();
        let shown = section
            .lines()
            .filter(|line| line.starts_with('{'))
            .map(|line| serde_json::from_str(line).unwrap());
        assert_eq!(shapes(shown), exchanged(name), "{name}");
    }
}
