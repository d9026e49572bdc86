//! Faults of disks: failing, lying, slow and wiped disks.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use glomer_engine::internal::engine::Hits;
use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Health, Latency, ms, secs};
use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{
    Effect, FailingDisk, Fault, Faults, Kill, LyingDisk, Needs, Pause, SlowDisk, Strike, Wipe,
};
use glomer_test::history::{Op, OpType};
use glomer_test::verdict::Validity;
use glomer_test::workloads::GSet;
use glomer_test::{Test, Tested};

/// A set that stores each element on the disk before it replies.
#[derive(Default)]
struct DiskSet(BTreeSet<u64>);

#[handler("init")]
fn init(state: &mut DiskSet, cx: &Context) -> Result<(), Error> {
    let elements = cx.disk().entries("elements", ..)?;
    state.0 = elements.into_iter().map(|(_, element)| element).collect();
    // This write makes a node with a failing disk stop during `init`.
    cx.disk().put("started", &true);
    Ok(())
}

#[handler("add")]
fn add(state: &mut DiskSet, cx: &Context, element: u64) {
    if state.0.insert(element) {
        cx.disk().append("elements", &element);
    }
}

#[handler("read", reply = "value")]
fn read(state: &DiskSet) -> BTreeSet<u64> {
    state.0.clone()
}

/// A test with one node, so that no other node has the elements that it loses.
fn g_set(faults: impl Into<Faults>) -> Test {
    Test::new(GSet::default())
        .nodes(1)
        .concurrency(2)
        .rate(40.0)
        .nemesis(faults)
        .nemesis_interval(secs(1))
        .time_limit(secs(10))
        .tolerate_unknown()
        .seeds(0..20)
}

/// Runs a test and returns the sum of the effects of its faults.
fn hits(test: Test) -> Hits {
    let sum = Arc::new(Mutex::new(Hits::default()));
    let hits = sum.clone();
    let test = test.judge(move |tested| *hits.lock().unwrap() += tested.run.hits);
    test.run::<DiskSet>().assert_valid();
    *sum.lock().unwrap()
}

#[test]
fn a_fault_of_disks_has_an_effect_only_if_it_meets_a_write() {
    let is_idle = |test: Test| {
        let test = test.seeds(0..20).shrink(secs(0));
        let tests = test.run::<DiskSet>();
        let evidence = tests.evidence();
        assert_ne!(
            evidence.contains("-disk"),
            super::complaints(tests).contains("fails because the fault `lying-disk` had no"),
            "{evidence}"
        );
        !evidence.contains("-disk")
    };
    assert!(!is_idle(g_set(SlowDisk)));
    assert!(!is_idle(g_set(FailingDisk)));
    assert!(!is_idle(g_set((LyingDisk, Kill))));
    // Without a kill, the disk keeps what it lied about.
    assert!(is_idle(g_set(LyingDisk)));
}

#[test]
fn acknowledged_elements_survive_all_faults_of_disks_but_lying() {
    let logged = Arc::new(AtomicU64::new(0));
    let seen = logged.clone();
    let hits = hits(
        g_set((FailingDisk, SlowDisk, Kill, Pause))
            .seeds(0..40)
            .judge(move |tested| {
                for lines in &tested.run.node_errors.others {
                    assert!(
                        lines.tail[0].contains("the disk, which has failed; the node stops"),
                        "{lines:?}"
                    );
                    seen.fetch_add(lines.count, Ordering::Relaxed);
                }
            }),
    );
    assert!(hits.stopped > 20 && hits.disks > 100, "{hits}");
    assert_eq!(
        logged.load(Ordering::Relaxed),
        hits.stopped,
        "not one line per stopped node"
    );
    let text = format!(
        "{} disks failing, lying or slow ({} nodes stopped)",
        hits.disks, hits.stopped
    );
    assert!(hits.to_string().ends_with(&text), "{hits}");
}

/// Returns the duration of the slowest operation.
fn slowest(faults: impl Into<Faults>) -> Duration {
    let slowest = Arc::new(AtomicI64::new(0));
    let seen = slowest.clone();
    let test = g_set(faults).judge(move |tested| {
        let ops: Vec<&Op> = tested.run.history.client_ops().collect();
        for (index, begun) in ops.iter().enumerate() {
            let mut later = ops[index + 1..].iter();
            if begun.kind == OpType::Invoke
                && let Some(ended) = later.find(|op| op.process == begun.process)
            {
                seen.fetch_max(ended.time - begun.time, Ordering::Relaxed);
            }
        }
    });
    hits(test);
    Duration::from_nanos(slowest.load(Ordering::Relaxed).unsigned_abs())
}

#[test]
fn replies_wait_for_a_slow_disk() {
    let well = slowest(Faults::none());
    let slow = slowest(SlowDisk);
    assert!(well < ms(50) && slow > ms(400), "{well:?} and {slow:?}");
}

#[test]
fn a_lying_disk_loses_acknowledged_elements_only_after_a_kill() {
    assert_eq!(g_set(LyingDisk).run::<DiskSet>().count(Validity::True), 20);
    let tests = g_set((LyingDisk, Kill)).run::<DiskSet>();
    let refused = tests.refused().unwrap();
    assert_eq!(refused.validity(), Validity::False);
    assert!(refused.figure("lost-count") > Some(&Edn::Int(0)));

    let smallest = tests.smallest().unwrap();
    let faults = smallest.schedule.faults.iter();
    let faults: Vec<&str> = faults.map(|planned| &*planned.fault).collect();
    assert_eq!(faults, ["lying-disk", "kill"]);
    let json = smallest.schedule.to_json().unwrap();
    assert!(
        json.contains(r#""effects":[{"disk-health":["n0","lying"]}]"#),
        "{json}"
    );
    let schedule = Schedule::from_json(&json).unwrap();
    let again = g_set(Faults::none()).schedule(schedule);
    // A schedule refers to faults by name, and these are not built in.
    let again = again.nemesis((LyingDisk, Kill)).run::<DiskSet>();
    assert_eq!(again.refused().map(Tested::validity), Some(Validity::False));
}

/// Makes the disk of the first node slow and failing.
#[derive(Debug)]
struct DyingDisk;

impl Fault for DyingDisk {
    fn name(&self) -> &str {
        "dying-disk"
    }

    fn about(&self) -> &str {
        "the first node's disk dies slowly"
    }

    fn needs(&self) -> Needs {
        Needs::NodesInProcess
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        let slow = Latency::constant(ms(500));
        Strike {
            value: Edn::Nil,
            effects: vec![
                Effect::DiskLatency(0, slow),
                Effect::DiskHealth(0, Health::Failing),
            ],
            done: None,
        }
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: vec![
                Effect::Wipe(0),
                Effect::DiskLatency(0, plan.disk_latency),
                Effect::DiskHealth(0, Health::Well),
                Effect::Start(0),
            ],
            done: None,
        }
    }
}

#[test]
fn a_custom_fault_can_affect_disks() {
    let tests = g_set(DyingDisk).run::<DiskSet>();
    let tested = tests.refused().unwrap();
    assert_eq!(tested.validity(), Validity::False);
    let hits = tested.run.hits;
    assert!(hits.stopped > 0 && hits.wiped > 0, "{hits}");
}

#[test]
fn wipes_are_counted() {
    let wiped = |tested: &Tested| {
        let Hits { wiped, killed, .. } = tested.run.hits;
        assert!(wiped > 0 && wiped == killed, "{wiped} of {killed}");
        assert!(
            tested
                .run
                .hits
                .to_string()
                .contains(&format!(" {wiped} disk"))
        );
    };
    super::echo_test()
        .nodes(3)
        .nemesis(Wipe)
        .judge(wiped)
        .run::<super::EchoNode>()
        .assert_valid();
}

#[test]
fn a_schedule_brings_its_faults_of_disks_and_its_seed() {
    let test = g_set((LyingDisk, SlowDisk, FailingDisk, Kill));
    let tests = test.shrink(secs(0)).run::<DiskSet>();
    let failed: &Tested = tests.refused().unwrap();
    let replay = || {
        Test::new(GSet::default())
            .schedule(failed.run.schedule.clone())
            .shrink(secs(0))
    };
    let again = replay().run::<DiskSet>();
    assert_eq!(again.refused().unwrap().run.history, failed.run.history);
    assert!(!again.warnings().concat().contains("replaces the seed"));
    let warnings: String = replay().seeds([99]).run::<DiskSet>().warnings().concat();
    assert!(warnings.contains("`seeds` replaces the seed"), "{warnings}");
}
