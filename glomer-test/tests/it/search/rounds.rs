//! Rounds of faults that follow acknowledged writes, and the long outage.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::checker::Availability;
use glomer_test::edn::Edn;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::schedule::{PlannedFault, Schedule};
use glomer_test::faults::{
    self, Effect, Fault, Hold, Kill, Loss, OneWayPartition, Partition, Pause, Strike,
};
use glomer_test::history::OpType;
use glomer_test::workloads::{GCounter, GSet};
use glomer_test::{NemesisTiming, Test, Tested};

use super::{echoes, per_run};

/// A counter whose parts all nodes exchange. n1 sends most messages.
#[derive(Default)]
struct Tally([u64; 5]);

#[handler("init")]
fn init(tally: &mut Tally, cx: &Context) -> Result<(), Error> {
    tally.0 = cx.disk().load("parts")?.unwrap_or_default();
    Ok(())
}

#[handler("add")]
async fn add(tally: &Shared<Tally>, cx: &Context, delta: u64) {
    cx.sleep(ms(cx.choose("delay", [20, 5, 70, 30_000]))).await;
    let me = cx.node_ids().iter().position(|node| node == cx.node_id());
    tally.with(|tally| {
        tally.0[me.unwrap()] += delta;
        cx.disk().put("parts", &tally.0);
    });
}

#[handler("read", reply = "value")]
fn read(tally: &Tally) -> u64 {
    tally.0.iter().sum()
}

#[every("200ms")]
fn exchange(tally: &Tally, cx: &Context) {
    let copies = if cx.node_id() == "n1" { 5 } else { 1 };
    for peer in cx.peers().flat_map(|peer| vec![peer; copies]) {
        cx.send(peer, Parts { parts: tally.0 });
    }
}

#[handler("parts")]
fn parts(tally: &mut Tally, parts: [u64; 5]) {
    tally.0 = std::array::from_fn(|node| tally.0[node].max(parts[node]));
}

fn tally() -> Test {
    let test = Test::new(GCounter).rate(10.0).choose("delay", 20);
    let test = test.latency(Latency::constant(ms(1))).probes(false);
    test.recovery_time(secs(1)).time_limit(secs(20))
}

fn in_rounds() -> Test {
    tally()
        .nemesis_timing(NemesisTiming::Rounds)
        .nemesis_interval(secs(100))
}

fn schedules(test: Test) -> Vec<Schedule> {
    per_run::<Tally, _>(test, |tested| tested.run.schedule.clone())
}

fn entries<'a>(schedule: &'a Schedule, names: &[&str]) -> Vec<&'a PlannedFault> {
    let entries = schedule.faults.iter();
    entries
        .filter(|entry| names.contains(&entry.fault.as_str()))
        .collect()
}

fn victims(kill: &PlannedFault) -> usize {
    kill.effects
        .iter()
        .filter(|effect| matches!(effect, Effect::Kill(_)))
        .count()
}

/// Returns the nodes on the smaller side of a partition.
fn minority(cut: &PlannedFault) -> &BTreeSet<usize> {
    let [Effect::Partition(grudge) | Effect::Hold { 0: grudge, .. }] = &cut.effects[..] else {
        panic!("{cut:?}");
    };
    grudge.values().min_by_key(|others| others.len()).unwrap()
}

/// Returns the time from the first acknowledgement of an addition that began in a round to the end of that round.
fn aftermaths(tested: &Tested) -> Vec<Option<Duration>> {
    let time = |nanos: i64| Duration::from_nanos(nanos as u64);
    let mut writes = tested.run.history.pairs();
    writes.retain(|(op, end)| op.f == "add" && end.is_some_and(|end| end.kind == OpType::Ok));
    let cuts = entries(&tested.run.schedule, &["partition", "hold"]);
    let ended = cuts.iter().filter_map(|cut| Some((cut.begin, cut.end?)));
    let aftermath = |(begin, end): (Duration, Duration)| {
        let in_round = writes.iter().filter(|(op, _)| time(op.time) >= begin);
        end.checked_sub(in_round.map(|(_, ack)| time(ack.unwrap().time)).min()?)
    };
    ended.map(aftermath).collect()
}

fn is_at_once(aftermath: &&Option<Duration>) -> bool {
    **aftermath == Some(Duration::from_micros(1))
}

#[test]
fn a_minority_is_always_cut_off_and_half_the_time_has_the_busiest_node() {
    let mut rounds = 0;
    let mut held = 0;
    let mut with_busiest = 0;
    let mut sizes = BTreeSet::new();
    for schedule in schedules(in_rounds().nemesis((Partition, Hold)).seeds(0..6)) {
        let cuts = entries(&schedule, &["partition", "hold"]);
        assert!((secs(1)..secs(2)).contains(&cuts[0].begin), "{:?}", cuts[0]);
        for pair in cuts.windows(2) {
            assert_eq!(pair[0].end, Some(pair[1].begin), "seed {}", schedule.seed);
        }
        assert_eq!(cuts.last().unwrap().end, None);
        rounds += cuts.len();
        held += entries(&schedule, &["hold"]).len();
        with_busiest += cuts.iter().filter(|cut| minority(cut).contains(&1)).count();
        sizes.extend(cuts.iter().map(|cut| minority(cut).len()));
    }
    assert_eq!(sizes, [1, 2].into());
    assert!(
        (25..42).contains(&(100 * held / rounds)),
        "{held} of {rounds}"
    );
    // By chance alone, the node would be in 36 % of the cuts.
    assert!(
        (56..78).contains(&(100 * with_busiest / rounds)),
        "{with_busiest} of {rounds}"
    );
}

#[test]
fn a_round_ends_at_its_first_acknowledged_write_or_soon_after() {
    let test = in_rounds().nemesis(Partition).seeds(0..4);
    let all = per_run::<Tally, _>(test, aftermaths).concat();
    let at_once = all.iter().filter(is_at_once).count();
    let later = all
        .iter()
        .flatten()
        .filter(|time| (ms(10)..ms(500)).contains(time));
    assert_eq!(at_once + later.count(), all.len(), "{all:?}");
    assert!((40..60).contains(&(100 * at_once / all.len())), "{all:?}");
}

#[test]
fn rounds_without_a_write_grow_to_four_intervals_and_the_evidence_counts_them() {
    let test = in_rounds().nemesis(Partition).nemesis_interval(ms(100));
    let test = test.rate(0.2).tolerate_unknown().seeds([1]);
    let schedule = schedules(test.clone()).remove(0);
    let rounds = entries(&schedule, &["partition"]);
    assert!(rounds[1].begin - rounds[0].begin <= ms(200));
    let rounds = rounds.len();
    assert!((40..60).contains(&rounds), "{rounds}");

    let writes = schedule.triggers.len();
    let tests = test.run::<Tally>();
    let evidence = format!("{writes} of {rounds} rounds ended with a write");
    assert!(
        writes > 0 && tests.evidence().contains(&evidence),
        "{tests}"
    );
    tests.assert_valid();
}

#[test]
fn some_rounds_kill_nodes_which_restart_within_milliseconds() {
    let test = in_rounds().nemesis((Partition, Kill)).seeds(0..12);
    let runs = per_run::<Tally, _>(test, |tested| {
        (tested.plan.keeps_majority, tested.run.schedule.clone())
    });
    let mut sizes = [Vec::new(), Vec::new()];
    for (keeps_majority, schedule) in &runs {
        let kills = entries(schedule, &["kill"]);
        for kill in kills.iter().filter(|kill| kill.begin < secs(19)) {
            // A kill that waits for a step may land as late as the end of its round.
            if !kill
                .effects
                .iter()
                .any(|effect| matches!(effect, Effect::AfterSteps { .. }))
            {
                let downtime = kill.end.unwrap() - kill.begin;
                assert!((ms(1)..ms(50)).contains(&downtime), "{kill:?}");
            }
        }
        sizes[usize::from(*keeps_majority)].extend(kills.iter().map(|kill| victims(kill)));
    }
    let [any, minority] = sizes.each_ref().map(|sizes| sizes.iter().max());
    assert_eq!((any, minority), (Some(&5), Some(&2)));
    let all = sizes.concat();
    assert!(
        3 * all.iter().filter(|size| **size == 1).count() > 2 * all.len(),
        "{all:?}"
    );
}

#[derive(Debug)]
struct Custom;

impl Fault for Custom {
    fn name(&self) -> &str {
        "custom"
    }

    fn about(&self) -> &str {
        "n0 pauses"
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::Pause(0)],
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: vec![Effect::Resume(0)],
            done: None,
        }
    }
}

#[test]
fn rounds_use_only_the_named_faults_and_others_run_beside_them() {
    let short = in_rounds()
        .nemesis_interval(secs(1))
        .time_limit(secs(8))
        .seeds([2]);
    for (test, expected) in [
        (short.clone().nemesis(Kill).nodes(1), "kill"),
        (short.clone().nemesis(Hold), "hold"),
        (short.clone().nemesis(Pause), "pause"),
        (short.clone().nemesis(OneWayPartition), "one-way-partition"),
        (
            short.nemesis((Partition, Loss, Custom)),
            "custom loss partition",
        ),
    ] {
        let schedule = schedules(test).remove(0);
        let faults = schedule.faults.iter();
        let names: BTreeSet<&str> = faults.map(|entry| entry.fault.as_str()).collect();
        assert_eq!(Vec::from_iter(names).join(" "), expected);
        assert!(!schedule.triggers.is_empty(), "{expected}");
    }
}

#[test]
fn rounds_without_a_fault_for_them_get_a_warning() {
    let warns = |test: Test| {
        let tests = test.seeds([0]).time_limit(secs(4)).run::<Tally>();
        let warnings = tests.warnings().join("\n");
        tests.assert_valid();
        warnings.contains("`nemesis_timing` has no effect beyond that of `shared`")
    };
    assert!(warns(in_rounds().nemesis(Loss)));
    assert!(warns(in_rounds().nemesis(Partition).nodes(2)));
    assert!(!warns(in_rounds().nemesis(Partition).nodes(3)));
}

#[derive(Default)]
struct Mirror;

#[handler("echo", reply = "echo")]
fn echo(_: &Mirror, echo: serde_json::Value) -> serde_json::Value {
    echo
}

#[test]
fn half_of_the_seeds_draw_rounds_unless_the_user_said_otherwise() {
    let with_rounds = |test: Test| {
        let runs = per_run::<Mirror, _>(test, |tested| tested.plan.setting.faults_in_rounds);
        runs.into_iter().filter(|has_rounds| *has_rounds).count()
    };
    // `pause` adds rounds of its own.
    let test = echoes().nemesis((faults::network(), Kill)).seeds(0..100);
    let count = with_rounds(test.clone());
    assert!((40..=60).contains(&count), "{count}");
    assert_eq!(with_rounds(test.clone().nemesis_interval(secs(1))), 0);
    assert_eq!(
        with_rounds(test.clone().nemesis_timing(NemesisTiming::Shared)),
        0
    );
    assert_eq!(
        with_rounds(
            test.nemesis(Partition)
                .availability(Availability::Fraction(0.1))
        ),
        0
    );
}

#[test]
fn a_replay_has_the_same_history_and_the_same_schedule() {
    let record = |tested: &Tested| (tested.run.history.clone(), tested.run.schedule.clone());
    for turn_latency in [0, 10] {
        let test = tally()
            .nemesis(faults::all())
            .nemesis_timing(NemesisTiming::Rounds);
        let test = test
            .time_limit(secs(8))
            .turn_latency(ms(turn_latency))
            .tolerate_unknown();
        for (history, schedule) in per_run::<Tally, _>(test.clone().seeds(0..6), record) {
            let json = schedule.to_json().unwrap();
            assert!(json.contains("triggers"), "{json}");
            let replay = Test::new(GCounter).schedule(Schedule::from_json(&json).unwrap());
            let (again, recorded) = per_run::<Tally, _>(replay, record).remove(0);
            assert_eq!(recorded.faults, schedule.faults, "seed {}", schedule.seed);
            assert!(again == history, "seed {}", schedule.seed);
        }
    }
}

#[test]
fn a_replay_with_slower_or_faster_nodes_still_ends_rounds_at_their_writes() {
    let test = in_rounds().nemesis(Partition).rate(4.0).seeds([3]);
    let at_once = |test: Test| {
        let all = per_run::<Tally, _>(test, aftermaths).concat();
        all.iter().filter(is_at_once).count()
    };
    let schedule = schedules(test.clone()).remove(0);
    let mut fixed = schedule.clone();
    fixed.triggers.clear();
    let recorded = at_once(test.clone());
    assert!(recorded > 8, "{recorded}");
    for delay in [5, 70] {
        let test = test.clone().choose("delay", delay);
        assert_eq!(
            at_once(test.clone().schedule(schedule.clone())),
            recorded,
            "{delay} ms"
        );
        assert_eq!(at_once(test.schedule(fixed.clone())), 0, "{delay} ms");
    }
}

#[test]
fn a_fault_outlasts_a_write_that_does_not_end_by_five_seconds_at_most() {
    let schedule = r#"{"version": 15, "workload": "g-counter", "seed": 0, "nodes": ["n0", "n1"], "concurrency": 2,
        "time-limit": 2, "operations": [{"thread": 0, "at": 0.5, "f": "add", "value": "1"}],
        "faults": [{"fault": "loss", "value": "nil", "begin": 0.1, "end": 1, "effects": [{"loss": 0.5}]}],
        "triggers": [{"begin": 0.5, "end": 0.52}]}"#;
    let test = Test::new(GCounter)
        .probes(false)
        .recovery_time(secs(1))
        .client_timeout(secs(60))
        .choose("delay", 30_000);
    let [replayed] = &schedules(test.schedule(Schedule::from_json(schedule).unwrap()))[..] else {
        panic!("a replay is one run");
    };
    assert_eq!(replayed.faults[0].end, Some(secs(6)));
}

#[test]
fn the_schedule_of_a_replay_with_faster_nodes_reproduces_that_replay() {
    let record = |tested: &Tested| (tested.run.history.clone(), tested.run.schedule.clone());
    let test = in_rounds()
        .nemesis(Partition)
        .rate(40.0)
        .time_limit(secs(6));
    let slow = schedules(test.clone().choose("delay", 70).seeds([1])).remove(0);
    let replay = |schedule| {
        per_run::<Tally, _>(test.clone().choose("delay", 5).schedule(schedule), record).remove(0)
    };
    let (history, fast) = replay(slow);
    assert!(replay(fast).0 == history);
}

#[test]
fn a_wrong_trigger_is_refused_or_gets_a_warning() {
    let with = |times: &[&str]| {
        let trigger = |times| {
            format!(
                r#"{{"fault": "trigger", "value": ":acknowledged-write", {times}, "effects": []}}"#
            )
        };
        let triggers = Vec::from_iter(times.iter().map(trigger)).join(", ");
        Schedule::from_json(&format!(
            r#"{{"version": 6, "workload": "g-counter", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 2,
            "operations": [{{"thread": 0, "at": 0.5, "f": "add", "value": "1"}}, {{"thread": 0, "at": 1.5, "f": "add", "value": "2"}}],
            "faults": [{triggers}]}}"#
        ))
    };
    for (times, expected) in [
        (&[r#""begin": 0.5"#][..], "a trigger needs an \"end\""),
        (
            &[r#""begin": 0.5, "end": 1.6"#, r#""begin": 1.5, "end": 1.7"#],
            "the trigger ends after the next one has begun",
        ),
    ] {
        let error = with(times).unwrap_err().to_string();
        assert!(
            error.contains(&format!("faults[0] in line 3: {expected}")),
            "{error}"
        );
    }
    let test = Test::new(GCounter).schedule(with(&[r#""begin": 0.5, "end": 50"#]).unwrap());
    let test = test.judge(|tested| assert_eq!(tested.run.schedule.operations.len(), 2));
    let tests = test.run::<Tally>();
    assert!(
        tests.warnings()[0].starts_with("triggers[0] of the schedule has no effect"),
        "{:?}",
        tests.warnings()
    );
    tests.assert_valid();
}

#[test]
fn a_minority_is_less_than_half_of_an_even_cluster() {
    let test = in_rounds()
        .nemesis(Kill)
        .nodes(4)
        .time_limit(secs(8))
        .seeds(0..6);
    let largest = per_run::<Tally, _>(test, |tested| {
        let kills = entries(&tested.run.schedule, &["kill"]);
        let largest = kills.iter().map(|kill| victims(kill)).max();
        if tested.plan.keeps_majority {
            largest
        } else {
            None
        }
    });
    assert_eq!(largest.into_iter().flatten().max(), Some(1));
}

/// A set whose nodes resend only their last 100 elements.
#[derive(Default)]
struct Buffered {
    elements: BTreeSet<u64>,
    recent: VecDeque<u64>,
}

mod buffered {
    use super::*;

    #[handler("add")]
    fn add(set: &mut Buffered, element: u64) {
        set.elements.insert(element);
        set.recent.push_front(element);
        set.recent.truncate(100);
    }

    #[handler("read", reply = "value")]
    fn read(set: &Buffered) -> BTreeSet<u64> {
        set.elements.clone()
    }

    #[every("500ms")]
    fn resend(set: &Buffered, cx: &Context) {
        let elements = set.recent.clone();
        let message = Recent { elements };
        cx.peers().for_each(|peer| cx.send(peer, &message));
    }

    #[handler("recent")]
    fn recent(set: &mut Buffered, elements: VecDeque<u64>) {
        set.elements.extend(elements);
    }
}

#[test]
fn a_long_outage_under_load_overflows_a_buffer() {
    let test = Test::new(GSet::default()).nodes(3).nemesis(Partition);
    let test = test
        .time_limit(secs(20))
        .shrink(Duration::ZERO)
        .seeds(0..30);
    let tests = test.run::<Buffered>();
    let refused = tests.refused().unwrap_or_else(|| panic!("{tests}"));
    assert_eq!(refused.plan.nemesis_interval, secs(15), "{refused}");
    assert!(refused.to_string().contains("is lost"), "{refused}");
}
