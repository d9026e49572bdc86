//! Checks the figures of the broadcast node: messages per operation, stable latency, and how long
//! reads miss values after a fault. Clients send the operations that Maelstrom's clients send.

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_runtime::sim::{Delivery, Latency, ms, secs};
use glomer_test::edn::Edn;
use glomer_test::faults::{Duplicate, Faults, Kill, Loss, Partition, Pause};
use glomer_test::history::{History, Op, OpType, Process};
use glomer_test::workloads::Broadcast;
use glomer_test::{Test, Tested};

use super::super::State;

/// Challenge 3b.
fn small(time: u64) -> Test {
    let test = Test::new(Broadcast::default()).nodes(5).rate(10.0);
    let test = test.delivery(Delivery::InTurn).turn_latency(ms(0));
    test.time_limit(secs(time)).seeds(0..5)
}

/// Challenges 3d and 3e.
fn large(time: u64) -> Test {
    let test = small(time).nodes(25).rate(100.0);
    test.latency(Latency::constant(ms(100)))
}

/// Adds faults at Maelstrom's interval.
fn with_faults(test: Test, faults: impl Into<Faults>) -> Test {
    test.nemesis(faults).nemesis_interval(secs(10))
}

#[derive(Debug)]
struct Figures {
    /// Messages between nodes per operation.
    messages: f64,
    /// Stable latency, in milliseconds.
    median: i64,
    max: i64,
    disagreed: Duration,
}

/// Runs the test and checks the figures of each run.
fn assert_figures(test: Test, right: fn(Figures) -> bool) {
    let judge = move |tested: &Tested| {
        let history = &tested.run.history;
        let sent = tested.run.journal.servers().sent;
        let latencies = tested.figure("stable-latencies").and_then(Edn::as_map);
        let quantile = |index: usize| latencies.unwrap()[index].1.as_int().unwrap();
        let figures = Figures {
            messages: sent as f64 / history.pairs().len() as f64,
            median: quantile(1),
            max: quantile(4),
            disagreed: disagreement(history),
        };
        println!("seed {}: {figures:?}", tested.seed);
        assert!(right(figures));
    };
    test.judge(judge).run::<State>().assert_valid();
}

/// Returns the longest time after the end of a fault, and before the next fault, until the start of
/// a read that missed a value. Counts only values that were acknowledged before the fault ended.
fn disagreement(history: &History) -> Duration {
    let pairs = history.pairs().into_iter();
    let oks = pairs.filter_map(|(asked, end)| Some((asked.time, end?)));
    let oks = oks.filter(|(_, end)| end.kind == OpType::Ok);
    let (reads, acknowledged): (Vec<_>, Vec<_>) = oks.partition(|(_, end)| end.f == "read");
    let nemesis = || history.0.iter().filter(|op| op.process == Process::Nemesis);
    let ends = |op: &&Op| op.f.starts_with("stop") || ["start", "resume"].contains(&&*op.f);
    let mut longest = 0;
    for end in nemesis().filter(ends) {
        let next = nemesis().find(|op| op.time > end.time && !ends(op));
        let healed = end.time..next.map_or(i64::MAX, |op| op.time);
        let known = acknowledged.iter().filter(|(_, ok)| ok.time < end.time);
        let known: BTreeSet<&Edn> = known.map(|(_, ok)| &ok.value).collect();
        for (began, read) in reads.iter().filter(|(began, _)| healed.contains(began)) {
            let values = read.value.as_seq().unwrap_or_default();
            if !known.is_subset(&values.iter().collect()) {
                longest = longest.max(began - end.time);
            }
        }
    }
    Duration::from_nanos(longest.unsigned_abs())
}

#[test]
fn five_nodes_without_latency() {
    assert_figures(small(20), |figures| {
        figures.messages <= 2.8 && figures.max == 0
    });
}

#[test]
fn five_nodes_with_partitions() {
    let test = with_faults(small(40), Partition);
    assert_figures(test, |figures| {
        figures.messages <= 6.0 && figures.disagreed <= secs(2)
    });
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn twenty_five_nodes_with_constant_latency() {
        assert_figures(large(20), |figures| {
            figures.messages <= 2.0 && figures.median <= 260 && figures.max <= 350
        });
    }

    #[test]
    #[ignore = "slow"]
    fn twenty_five_nodes_with_exponential_latency() {
        let test = large(20).latency(Latency::exponential(ms(100))).seeds(0..3);
        assert_figures(test, |figures| {
            figures.messages <= 4.0 && figures.median <= 500
        });
    }

    #[test]
    #[ignore = "slow"]
    fn twenty_five_nodes_with_partitions() {
        let test = with_faults(large(40), Partition).seeds(0..3);
        assert_figures(test, |figures| {
            figures.messages <= 8.0 && figures.disagreed <= secs(3)
        });
    }

    #[test]
    #[ignore = "slow"]
    fn twenty_five_nodes_with_every_other_fault() {
        // With seed 1, the nemesis never kills all nodes at once, which would lose all values.
        let one = large(40).seeds([1]);
        let lossy = large(40).seeds([1]).p_loss(0.1);
        assert_figures(with_faults(one, Kill), |figures| {
            figures.disagreed <= secs(3)
        });
        for faults in [Faults::from(Pause), Loss.into(), Duplicate.into()] {
            assert_figures(with_faults(lossy.clone(), faults), |figures| {
                figures.disagreed <= secs(3)
            });
        }
    }
}
