//! Values near the longest line that nodes read.

use std::collections::BTreeSet;
use std::env;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_spread::{Json, Spread};
use serde_json::json;

const MAX_LINE: usize = 2_000;

/// The limit that the documentation states, for the prefix `notes.` and names such as `n0`.
const MAX_VALUE: usize = MAX_LINE - 181 - "notes.".len() - 2 * "n0".len();

const NODES: [&str; 3] = ["n0", "n1", "n2"];

#[derive(Default, Parts)]
struct Notes(#[part(prefix = "notes")] Spread<Json>);

#[handler("init")]
fn init(notes: &mut Notes, cx: &Context) -> Result<(), Error> {
    notes.0.start_on_disk(cx)
}

#[handler("offer")]
fn offer(notes: &mut Notes, cx: &Context, note: Json) -> Result<(), Error> {
    notes.0.try_insert(cx, note).map(drop)
}

#[handler("force")]
fn force(notes: &mut Notes, cx: &Context, note: Json) {
    notes.0.insert(cx, note);
}

/// Returns a value whose JSON has this length.
fn note(bytes: usize) -> Json {
    serde_json::from_str(&format!("\"{}\"", "x".repeat(bytes - 2))).unwrap()
}

fn held(cluster: &Cluster<Notes>, node: &str) -> BTreeSet<Json> {
    cluster.state(node, |notes| notes.0.as_set().clone())
}

/// Runs a test in a process with a low line limit, since values of 16 MiB take seconds.
fn with_short_lines(test: fn()) {
    // The process also succeeds if no test has the name.
    const DONE: &str = "the test with short lines has run";
    let limit = MAX_LINE.to_string();
    if env::var("GLOMER_MAX_LINE").as_ref() == Ok(&limit) {
        test();
        return println!("{DONE}");
    }
    let output = glomer_test_support::again()
        .arg("--show-output")
        .env("GLOMER_MAX_LINE", limit)
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains(DONE), "{text}");
}

/// Checks that the nodes come to rest, and that none has refused a line.
fn settle(cluster: &mut Cluster<Notes>) {
    assert!(cluster.run_until_quiet(secs(60)));
    let mut log = cluster.log().map(|(_, _, record)| &record.text);
    assert_eq!(log.find(|text| text.contains("refused: longer than")), None);
}

#[test]
fn a_value_beyond_the_limit_is_refused_in_the_form_that_travels() {
    with_short_lines(|| {
        let mut cluster = Cluster::<Notes>::new(3).tolerate_panics().start();
        // Each `1e15` travels as `1000000000000000.0`.
        let floats = format!("[{}0]", "1e15,".repeat(100));
        let floats = serde_json::value::RawValue::from_string(floats).unwrap();
        let error = cluster.call("n0", Raw { note: floats }).unwrap_err();
        assert_eq!(error.code(), Error::MALFORMED_REQUEST, "{error}");

        let note = note(MAX_VALUE + 1);
        let error = cluster
            .call("n0", Offer { note: note.clone() })
            .unwrap_err();
        assert_eq!(error.code(), Error::MALFORMED_REQUEST, "{error}");
        assert!(error.text().contains(&MAX_VALUE.to_string()), "{error}");
        let error = cluster.call("n0", Force { note }).unwrap_err();
        assert_eq!(error.code(), Error::CRASH, "{error}");

        cluster.restart("n0");
        cluster.call("n0", Offer { note: 7.into() }).unwrap();
        settle(&mut cluster);
        cluster.restart("n0");
        for node in NODES {
            assert_eq!(held(&cluster, node), [7.into()].into(), "{node}");
        }
    });
}

/// An `offer` with the client's own spelling of the value.
#[derive(serde::Serialize)]
struct Raw {
    note: Box<serde_json::value::RawValue>,
}

impl glomer_runtime::Message for Raw {
    const TYPE: &'static str = Offer::TYPE;
    type Reply = ();
}

#[test]
fn the_longest_value_and_batches_of_shorter_ones_reach_all_nodes() {
    with_short_lines(|| {
        let mut cluster = Cluster::<Notes>::new(3).start();
        let lengths = (2..200).chain(MAX_VALUE - 8..=MAX_VALUE);
        let notes: BTreeSet<Json> = lengths.map(note).collect();
        cluster.partition(["n0", "n1"], ["n2"]);
        for (note, node) in notes.iter().cloned().zip(NODES.into_iter().cycle()) {
            cluster.call(node, Offer { note }).unwrap();
        }
        cluster.run_for(secs(5));
        cluster.heal();
        settle(&mut cluster);
        for node in NODES {
            assert!(held(&cluster, node) == notes, "{node}");
        }
    });
}

#[test]
fn a_node_without_peers_has_no_limit() {
    with_short_lines(|| {
        let mut cluster = Cluster::<Notes>::new(1).start();
        let note = note(MAX_VALUE + 1);
        assert_eq!(cluster.call("n0", Offer { note }), Ok(()));
    });
}

/// Writes the log as a version without a limit did: the value blocks its stream, or is in none yet.
#[handler("store_as_before")]
fn store_as_before(notes: &Notes, cx: &Context) {
    let [streamed, loose] = [MAX_LINE, MAX_LINE + 1].map(note);
    for entry in [
        json!([[0, 5, 0], [1, streamed, 2]]),
        json!([[0, 5, 3], [3]]),
        json!([null, [loose]]),
        json!([null, [4]]),
    ] {
        cx.of(&notes.0).disk().append("spread", &entry);
    }
}

#[test]
fn a_stored_value_beyond_the_limit_stays_on_its_node_and_blocks_no_other() {
    with_short_lines(|| {
        let short = BTreeSet::from([1, 2, 3, 4].map(Json::from));
        let all = &short | &[MAX_LINE, MAX_LINE + 1].map(note).into();
        for owner in NODES {
            let mut cluster = Cluster::<Notes>::new(3).start();
            cluster.call(owner, StoreAsBefore {}).unwrap();
            for _ in 0..2 {
                cluster.restart(owner);
                settle(&mut cluster);
                for node in NODES {
                    let expected = if node == owner { &all } else { &short };
                    assert_eq!(held(&cluster, node), *expected, "{node} with {owner}");
                }
            }
            let mut log = cluster.log();
            assert!(log.any(|(_, _, record)| record.text.contains("does not send 2")));
        }
    });
}
