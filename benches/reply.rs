//! What a reply saves by borrowing: `cargo bench --manifest-path benches/Cargo.toml --bench reply`.
//!
//! A node answers a `read` of 10,000 values, from the line of the request to the line of the reply.

use std::collections::BTreeSet;
use std::time::Duration;

use divan::Bencher;
use glomer_runtime::Node;
use glomer_runtime::driver::Output;
use glomer_runtime::prelude::*;

fn main() {
    divan::main();
}

type Values = BTreeSet<u64>;

#[handler("borrow", reply = "messages")]
fn read_borrowed(values: &Values) -> &Values {
    values
}

#[handler("clone", reply = "messages")]
fn read_cloned(values: &Values) -> Values {
    values.clone()
}

#[handler("collect", reply = "messages")]
fn read_collected(values: &Values) -> Vec<u64> {
    values.iter().copied().collect()
}

#[divan::bench(args = ["borrow", "clone", "collect"], sample_count = 2000)]
fn read(bencher: Bencher, kind: &str) {
    let line = |body: &str| format!(r#"{{"src":"c1","dest":"n1","body":{{"msg_id":1,{body}}}}}"#);
    let init = line(r#""type":"init","node_id":"n1","node_ids":["n1"]"#);
    let request = line(&format!(r#""type":"{kind}""#));
    let mut node = Node::<Values>::with(0, |_| (0..10_000).collect()).unwrap();
    let mut output = Output::default();
    node.handle(Duration::ZERO, init.as_bytes());
    node.swap_output(&mut output);
    bencher.bench_local(|| {
        node.handle(Duration::ZERO, request.as_bytes());
        node.swap_output(&mut output);
    });
    let reply = output.messages().next().unwrap();
    assert!(reply.line.ends_with(b",9999]}}"));
}
