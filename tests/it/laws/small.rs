//! Small nodes for `Test`: a witness, and nodes that refuse or ignore every request.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::Turn;
use glomer_test::Test;
use serde_json::{Value, json};

/// A node for `echo` and `broadcast` that logs what it reads, as `witness.rs` does.
#[derive(Debug)]
pub(crate) struct Witness {
    /// Whether the node resends its values and stores them on its disk.
    is_correct: bool,
    values: BTreeSet<u64>,
}

impl Witness {
    pub(crate) fn new(is_correct: bool) -> Witness {
        let values = BTreeSet::new();
        Witness { is_correct, values }
    }

    pub(crate) fn has_values(&self) -> bool {
        !self.values.is_empty()
    }

    fn spread(&mut self, cx: &Context, value: u64) {
        let values = BTreeSet::from([value]);
        self.learn(cx, &values);
        tell_peers(cx, &values);
    }

    fn learn(&mut self, cx: &Context, values: &BTreeSet<u64>) {
        let known = self.values.len();
        self.values.extend(values);
        if self.is_correct && self.values.len() > known {
            cx.disk().put("values", &self.values);
        }
    }
}

fn log(cx: &Context, body: Value) {
    cx.log(format!("< {}", json!({"src": cx.sender(), "body": body})));
}

fn tell_peers(cx: &Context, values: &BTreeSet<u64>) {
    for peer in cx.peers() {
        let values = values.clone();
        cx.send(peer, Learn { values });
    }
}

#[handler("init")]
fn init(witness: &mut Witness, cx: &Context) -> Result<(), Error> {
    cx.log("started");
    log(cx, json!({"type": "init"}));
    witness.values = cx.disk().load("values")?.unwrap_or_default();
    Ok(())
}

#[handler("topology")]
fn topology(_: &Witness, cx: &Context) {
    log(cx, json!({"type": "topology"}));
}

#[handler("reconnected")]
fn reconnected(_: &Witness, cx: &Context) {
    log(cx, json!({"type": "reconnected"}));
}

#[handler("echo", reply = "echo")]
fn echo(witness: &mut Witness, cx: &Context, echo: String) -> String {
    log(cx, json!({"type": "echo", "echo": echo}));
    // No client reads these values, so only checks of states see their loss.
    witness.spread(cx, echo.bytes().map(u64::from).sum());
    echo
}

#[handler("broadcast")]
fn broadcast(witness: &mut Witness, cx: &Context, message: u64) {
    log(cx, json!({"type": "broadcast", "message": message}));
    witness.spread(cx, message);
}

#[handler("learn")]
fn learn(witness: &mut Witness, cx: &Context, values: BTreeSet<u64>) {
    log(cx, json!({"type": "learn", "values": values}));
    witness.learn(cx, &values);
}

#[handler("read", reply = "messages")]
fn read(witness: &Witness, cx: &Context) -> BTreeSet<u64> {
    log(cx, json!({"type": "read"}));
    witness.values.clone()
}

#[every("700ms")]
fn resend(witness: &Witness, cx: &Context) {
    if witness.is_correct && witness.has_values() {
        tell_peers(cx, &witness.values);
    }
}

/// Fails if values are missing. `has_data` adds them to the text.
#[track_caller]
fn assert_none_missing(all: &BTreeSet<u64>, held: &BTreeSet<u64>, has_data: bool) {
    let missing: Vec<&u64> = all.difference(held).collect();
    let data = has_data.then(|| format!(": {missing:?} of {all:?}"));
    let data = data.unwrap_or_default();
    assert!(missing.is_empty(), "a node lacks values{data}");
}

/// Demands that a witness keeps its durable values, and that all have the same values in the end.
pub(crate) fn add_invariants(test: Test, has_data: bool) -> Test {
    type Held = BTreeMap<String, BTreeSet<u64>>;
    let test = test.always(move |held: &mut Held, turn: &Turn<'_, Witness>| {
        if turn.is_durable {
            let earlier = held.insert(turn.node.to_owned(), turn.state.values.clone());
            assert_none_missing(&earlier.unwrap_or_default(), &turn.state.values, has_data);
        }
    });
    test.eventually(move |nodes: &BTreeMap<&str, &Witness>| {
        let all = nodes
            .values()
            .flat_map(|node| &node.values)
            .copied()
            .collect();
        for witness in nodes.values() {
            assert_none_missing(&all, &witness.values, has_data);
        }
    })
}

pub(crate) mod idle {
    use glomer_runtime::prelude::*;

    /// A node that refuses each request with this code, or ignores it.
    #[derive(Debug)]
    pub(crate) struct Idle(pub(crate) Option<u32>);

    #[handler("topology")]
    fn topology(_: &Idle) {}

    macro_rules! refuse {
        ($($function:ident $kind:literal)*) => {$(
            #[handler($kind)]
            async fn $function(idle: &Shared<Idle>) -> Result<(), Error> {
                match idle.with(|idle| idle.0) {
                    Some(code) => Err(Error::received(code, "no")),
                    None => std::future::pending().await,
                }
            }
        )*};
    }

    refuse! {
        echo "echo" generate "generate" broadcast "broadcast" add "add" read "read" write "write" cas "cas"
        txn "txn" send "send" poll "poll" commit "commit_offsets" list "list_committed_offsets"
    }
}
