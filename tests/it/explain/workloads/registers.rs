//! Explanations for lin-kv.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::workloads;

use super::{plain_test, why};

/// Replies to a write before its peers have received it.
#[derive(Default)]
struct Hasty {
    values: BTreeMap<u64, u64>,
}

impl Hasty {
    fn set(&mut self, cx: &Context, key: u64, value: u64) {
        self.values.insert(key, value);
        for peer in cx.peers() {
            cx.send(peer, Copy { key, value });
        }
    }
}

#[handler("read", reply = "value")]
fn read(node: &Hasty, key: u64) -> Result<u64, Error> {
    let value = node.values.get(&key).copied();
    value.ok_or_else(|| Error::key_does_not_exist("nobody wrote it"))
}

#[handler("write")]
fn write(node: &mut Hasty, cx: &Context, key: u64, value: u64) {
    node.set(cx, key, value);
}

#[handler("cas")]
fn cas(node: &mut Hasty, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    match node.values.get(&key) {
        None => return Err(Error::key_does_not_exist("nobody wrote it")),
        Some(value) if *value != from => return Err(Error::precondition_failed("it is not so")),
        Some(_) => node.set(cx, key, to),
    }
    Ok(())
}

#[handler("copy")]
fn copy(node: &mut Hasty, key: u64, value: u64) {
    node.values.insert(key, value);
}

#[test]
fn explains_a_read_that_is_not_linearizable() {
    let test = plain_test(workloads::LinKv::default())
        .nodes(2)
        .concurrency(4)
        .rate(10.0)
        .latency(Latency::constant(ms(300)))
        .time_limit(secs(5));
    assert_eq!(why::<Hasty>(test), "\
Why: n0 returned the old value 0 for key 0, after a write of 4 had succeeded.
  It ended at 0.658 s on n0 (operation 12). It was possible until write 4 to key 0 ended at 0.564 s on n1 (operation 10).
  It had become possible with write 0 to key 0 at 0.367 s on n0 (operation 8).
  In every possible order, the state before it is 4.
Also: n1 returned the old value 1 for key 1, after a write of 4 had succeeded.
  It ended at 3.253 s on n1 (operation 66). It was possible until write 4 to key 1 ended at 2.968 s on n0 (operation 60).
  It had become possible with write 1 to key 1 at 0.961 s on n1 (operation 22).
  In every possible order, the state before it is 4.");
}
