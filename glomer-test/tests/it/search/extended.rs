//! A workload of Glomer with operations of one's own.

use std::collections::BTreeMap;

use glomer_engine::internal::AnyWorkload;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::Test;
use glomer_test::history::typed::TypedHistory;
use glomer_test::verdict::{Reason, Validity, Verdict};
use glomer_test::workloads::{self, Client, Extended, LinKv, OpContext, Setting, Workload};
use serde::{Deserialize, Serialize};

use super::failure;

#[derive(Default)]
struct Store {
    loses_values: bool,
    values: BTreeMap<u64, u64>,
}

#[handler("read", reply = "value")]
fn read(store: &Store, key: u64) -> Result<u64, Error> {
    let value = store.values.get(&key).copied();
    value.ok_or_else(|| Error::key_does_not_exist("no value"))
}

#[handler("write")]
fn write(store: &mut Store, key: u64, value: u64) {
    store.values.insert(key, value);
}

#[handler("cas")]
fn cas(store: &mut Store, key: u64, from: u64, to: u64) -> Result<(), Error> {
    if read(store, key)? != from {
        return Err(Error::precondition_failed("another value"));
    }
    write(store, key, to);
    Ok(())
}

#[handler("compact", reply = "keys")]
fn compact(store: &mut Store) -> usize {
    if store.loses_values {
        store.values.clear();
    }
    store.values.len()
}

#[handler("echo", reply = "echo")]
fn echo(_: &Store, echo: String) -> String {
    echo
}

/// Compacts the store, which must have at most this number of keys.
#[derive(Clone)]
struct Compactions(usize);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Compact,
}

impl Workload for Compactions {
    const NAME: &'static str = "compacted-kv";
    const ABOUT: &'static str = "Registers whose log is compacted";
    type Op = Op;
    type Output = usize;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Compact)
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<usize, Error> {
        client.call(Compact {}).await
    }

    fn check(&self, history: &TypedHistory<Op, usize>) -> Verdict {
        if history.iter().any(|op| op.output() > Some(&self.0)) {
            Verdict::new(false).because(Reason::new("too many keys"))
        } else {
            Verdict::new(true)
        }
    }
}

fn workload(max_keys: usize) -> Extended<LinKv, Compactions> {
    Extended::new(LinKv::default(), Compactions(max_keys), 0.1)
}

fn compacting(max_keys: usize) -> Test {
    let test = Test::new(workload(max_keys)).nodes(1).rate(30.0);
    test.time_limit(secs(3)).seeds(0..3)
}

#[test]
fn shrinking_keeps_only_the_added_operation_that_the_failure_needs() {
    let tests = compacting(100).run_with(|_| Store {
        loses_values: true,
        ..Store::default()
    });
    let operations = &tests.smallest().unwrap().schedule.operations;
    let functions: Vec<&str> = operations.iter().map(|op| &*op.f).collect();
    assert!(
        matches!(functions[..], ["write", "compact", _]),
        "{functions:?}"
    );
}

#[test]
fn both_workloads_check_their_operations_also_in_a_recorded_history() {
    let test = compacting(100).require_progress().judge(|tested| {
        let mut setting = Setting::new(1);
        setting.concurrency = tested.run.schedule.concurrency;
        for (max_keys, expected) in [(100, Validity::True), (0, Validity::False)] {
            let verdict = AnyWorkload::new(workload(max_keys)).check(&setting, &tested.run.history);
            assert_eq!(verdict.validity(), expected);
        }
    });
    test.run::<Store>().assert_valid();

    let text = failure(compacting(0).run::<Store>());
    assert!(text.contains("too many keys"), "{text}");
}

#[test]
fn a_failure_of_a_workload_that_is_extended_twice_shrinks() {
    let twice = Extended::new(workload(100), workloads::Echo, 0.1);
    let test = Test::new(twice).nodes(1).rate(30.0).time_limit(secs(3));
    let tests = test.seeds(0..3).run_with(|_| Store {
        loses_values: true,
        ..Store::default()
    });
    let operations = &tests.smallest().unwrap().schedule.operations;
    assert!(operations.len() < 10, "{operations:?}");
    assert!(operations.iter().any(|op| op.f == "compact"));
}

#[test]
fn a_second_workload_without_operations_gets_a_warning() {
    let rare = Extended::new(LinKv::default(), workloads::Echo, 1e-9);
    let test = Test::new(rare).nodes(1).rate(30.0).time_limit(secs(3));
    let warnings = test.seeds(0..2).run::<Store>().warnings().join("\n");
    assert!(warnings.contains("echo had no operation"), "{warnings}");
    let warnings = compacting(100).run::<Store>().warnings().join("\n");
    assert!(!warnings.contains("had no operation"), "{warnings}");
}

#[test]
fn a_workload_without_probes_says_so_and_cannot_require_progress() {
    let test = Test::new(Compactions(100)).nodes(1).time_limit(secs(1));
    let evidence: String = test.clone().seeds([0]).run::<Store>().evidence();
    assert!(evidence.contains("progress was not examined"), "{evidence}");
    let text = failure(test.require_progress().run::<Store>());
    assert!(text.contains("implement `Workload::probe`"), "{text}");
}
