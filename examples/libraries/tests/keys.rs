//! The workload of chitchat.

use std::collections::BTreeMap;

use glomer_test::prelude::*;
use libraries::on_chitchat;

/// Clients set keys of their nodes, and delete their newest ones. No key is set twice, so that no later
/// operation hides a wrong key.
#[derive(Clone, Default)]
pub(crate) struct Keys {
    made: u64,
    /// The keys that each thread has set and not deleted.
    live: BTreeMap<usize, Vec<String>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Op {
    Set { key: String, value: u64 },
    Delete { key: String },
}

impl Workload for Keys {
    const NAME: &'static str = "keys";
    const ABOUT: &'static str = "Clients set and delete keys; all nodes must learn of it";
    type Op = Op;
    type Output = ();
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        let live = self.live.entry(cx.thread).or_default();
        if let Some(key) = live.pop_if(|_| cx.rng.chance(0.45)) {
            return Some(Op::Delete { key });
        }
        self.made += 1;
        let key = format!("k{}", self.made);
        let value = cx.rng.below(100);
        live.push(key.clone());
        Some(Op::Set { key, value })
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<(), Error> {
        let (key, value) = match op.clone() {
            Op::Set { key, value } => (key, Some(value)),
            Op::Delete { key } => (key, None),
        };
        client.call(on_chitchat::Put { key, value }).await
    }

    /// The invariant `same_keys` compares the nodes, which needs some keys.
    fn check(&self, history: &TypedHistory<Op, ()>) -> Verdict {
        let mut done = history
            .iter()
            .filter(|operation| operation.output().is_some());
        if done.any(|operation| matches!(operation.op, Op::Set { .. })) {
            Verdict::new(true)
        } else {
            Verdict::inconclusive("no client set a key")
        }
    }
}
