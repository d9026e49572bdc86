//! The states of nodes as text, for types with any traits.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use glomer_runtime::Node;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::Cluster;
use serde::Serialize;

#[derive(Debug, Default)]
struct Shown {
    texts: Vec<String>,
}

#[handler("to_debug")]
fn to_debug(state: &mut Shown, text: String) {
    state.texts.push(text);
}

#[derive(Default, Serialize)]
struct Written {
    texts: Vec<String>,
}

#[handler("to_json")]
fn to_json(state: &mut Written, text: String) {
    state.texts.push(text);
}

#[derive(Debug, Default, Serialize)]
struct Both {
    texts: Vec<String>,
}

// A periodic function alone knows it, too.
#[every("1s")]
fn to_both(state: &mut Both) {
    state.texts.push("tick".into());
}

#[derive(Default)]
struct Neither {
    texts: Vec<String>,
}

#[handler("to_neither")]
fn to_neither(state: &mut Neither, text: String) {
    state.texts.push(text);
}

/// Only some of such types can be shown, and this one cannot.
#[derive(Debug, Default)]
struct Around<T>(T);

#[derive(Default)]
struct Plain;

#[handler("to_generic")]
fn to_generic(state: &mut Around<Plain>) {
    let Around(Plain) = state;
}

#[derive(Default)]
struct Broken;

impl fmt::Debug for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Broken {")?;
        panic!("no more")
    }
}

#[handler("to_broken")]
fn to_broken(_: &mut Broken) {}

#[derive(Default, Serialize)]
struct NotJson {
    before: u8,
    by_place: BTreeMap<(u8, u8), u8>,
}

#[handler("to_not_json")]
fn to_not_json(state: &mut NotJson) {
    state.by_place.insert((1, 2), 3);
}

fn state_after<S: Default + 'static>(messages: &[&str]) -> Option<String> {
    let mut node = Node::<S>::new(0).unwrap();
    assert_eq!(node.state_text(), None);
    let init = r#"{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}"#;
    for body in [init].iter().chain(messages) {
        let line = format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#);
        node.handle(Duration::ZERO, line.as_bytes());
    }
    node.tick(Duration::from_secs(1));
    node.state_text()
}

#[test]
fn a_state_is_shown_in_debug_format_or_as_json_if_possible() {
    let message = |kind| format!(r#"{{"type":"{kind}","text":"a \"b\""}}"#);
    assert_eq!(
        state_after::<Shown>(&[&message("to_debug")]).unwrap(),
        r#"Shown { texts: ["a \"b\""] }"#
    );
    assert_eq!(
        state_after::<Written>(&[&message("to_json")]).unwrap(),
        r#"{"texts":["a \"b\""]}"#
    );
    assert_eq!(
        state_after::<Both>(&[]).unwrap(),
        r#"Both { texts: ["tick"] }"#
    );
    assert_eq!(state_after::<Neither>(&[&message("to_neither")]), None);
    assert_eq!(state_after::<Around<Plain>>(&[]), None);
}

#[test]
fn a_panic_while_showing_a_state_does_not_end_the_node() {
    let text = state_after::<Broken>(&[]).unwrap();
    assert!(text.starts_with("Broken {… (panicked at "), "{text}");
    assert!(text.ends_with("no more)"), "{text}");
    let text = state_after::<NotJson>(&[r#"{"type":"to_not_json"}"#]).unwrap();
    assert!(text.starts_with(r#"{"before":0,"by_place":{"#), "{text}");
    assert!(text.ends_with("(key must be a string)"), "{text}");
}

#[test]
fn a_long_text_is_truncated_between_characters() {
    let message = format!(r#"{{"type":"to_debug","text":"{}"}}"#, "ä€".repeat(10_000));
    let text = state_after::<Shown>(&[&message]).unwrap();
    assert!(text.ends_with(['ä', '…']), "{}", &text[text.len() - 20..]);
    assert!((16_000..16_500).contains(&text.len()), "{}", text.len());
}

#[test]
fn a_cluster_shows_the_states_of_running_nodes() {
    let mut cluster = Cluster::<Shown>::new(2).start();
    let text = "hello".to_owned();
    cluster.call("n1", ToDebug { text }).unwrap();
    let shown = cluster.state_text("n1").unwrap();
    assert_eq!(shown, r#"Shown { texts: ["hello"] }"#);
    assert_eq!(cluster.state_text("n0").unwrap(), "Shown { texts: [] }");
    cluster.crash("n1");
    assert_eq!(cluster.state_text("n1"), None);
}
