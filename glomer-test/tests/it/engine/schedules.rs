//! Schedules: they replay the operations and faults of a run.

use std::sync::Arc;

use glomer_engine::internal::Nemesis;
use glomer_engine::internal::Workloads;
use glomer_runtime::Rng;
use glomer_test::faults::{Duplicate, Effect};

use super::draws::forgetful;
use super::*;

fn faulty(workload: &AnyWorkload) -> Plan {
    let mut plan = plan_of(workload, 3);
    plan.interval = Some(ms(25));
    plan.setting.concurrency = 6;
    plan.latency = Latency::exponential(ms(5));
    plan.faults = (
        Partition,
        Kill,
        Pause,
        Loss,
        Duplicate,
        Slow,
        OneWayPartition,
        Skew,
    )
        .into();
    plan
}

fn replay(schedule: &Schedule, plan: &Plan) -> Ran {
    let plan = Arc::new(schedule.clone()).plan(plan).unwrap();
    run(plan, &mut forgetful())
}

#[test]
fn a_schedule_replays_operations_and_faults_of_every_workload() {
    for workload in Workloads::default().iter() {
        let plan = faulty(workload);
        let first = run(plan.clone(), &mut forgetful());
        assert_eq!(first.problem, None, "{workload}");
        assert!(first.schedule.operations.len() > 100, "{workload}");
        assert!(first.schedule.faults.len() > 8, "{workload}");
        let json = first.schedule.to_json().unwrap();
        let schedule = Schedule::from_json(&json).unwrap();
        assert_eq!(schedule, first.schedule, "{json}");
        // The schedule overrides the plan's seed and interval.
        let other = Plan {
            seed: 1,
            interval: None,
            faults: plan.faults.clone(),
            ..plan.clone()
        };
        let second = replay(&schedule, &other);
        assert_eq!(second.history, first.history, "{workload}");
        assert_eq!(second.journal.events(), first.journal.events());
        assert_eq!(second.schedule, first.schedule, "{workload}");
    }
}

#[test]
fn removing_operations_and_faults_does_not_move_the_others() {
    let workload = AnyWorkload::new(LinKv::default());
    let plan = faulty(&workload);
    let first = run(plan.clone(), &mut forgetful());
    let mut fewer = first.schedule.clone();
    fewer.operations.retain(|op| op.thread != 2);
    fewer.faults.remove(3);
    let second = replay(&fewer, &plan);
    assert_eq!(second.problem, None);
    assert!(second.history.0.len() < first.history.0.len());
    for (index, fault) in fewer.faults.iter().enumerate() {
        assert_eq!(*fault, second.schedule.faults[index]);
    }
    // These nodes reply at once, so the remaining operations start at the same times as before.
    let times = |ran: &Ran| -> Vec<i64> {
        let ops = ran.ops(OpType::Invoke);
        let of_thread = ops.filter(|op| matches!(op.process, Process::Client(p) if p % 6 == 1));
        of_thread.map(|op| op.time).collect()
    };
    assert_eq!(times(&second)[..15], times(&first)[..15]);
}

const SMALL: &str = r#"{
    "workload": "echo", "seed": 3, "nodes": ["a", "b"], "concurrency": 3, "time-limit": 8.0,
    "operations": [
        {"thread": 0, "at": 1.0, "f": "echo", "value": "\"slow\""},
        {"thread": 0, "at": 1.25, "f": "echo", "value": "\"waits\""},
        {"thread": 2, "at": 0.5, "f": "echo", "value": "7"}
    ],
    "faults": [{"fault": "pause", "value": ":one", "begin": 0.5, "effects": [{"pause": "b"}]}]
}"#;

#[test]
fn a_schedule_can_be_written_by_hand_and_operations_wait_for_their_thread() {
    let plan = plan(Echo, 5);
    let mut paused = Vec::new();
    let mut late = |_: usize, src: &str, body: &Value| {
        if src.is_empty() {
            let src = body["src"].as_str().unwrap();
            return vec![ok(src, &body["of"], json!({"echo": body["of"]["echo"]}))];
        }
        match body["type"].as_str().unwrap() {
            "echo" if body["echo"] == "slow" => {
                vec![(String::new(), json!({"after": 750, "src": src, "of": body}))]
            }
            "echo" => vec![ok(src, body, json!({"echo": body["echo"]}))],
            _ => vec![ok(src, body, json!({}))],
        }
    };
    let small = Arc::new(Schedule::from_json(SMALL).unwrap());
    let ran = run(small.plan(&plan).unwrap(), &mut late);
    assert_eq!(ran.problem, None);
    let asked: Vec<String> = ran
        .ops(OpType::Invoke)
        .map(|op| format!("{} {} {}", op.time / 1_000_000, op.process, op.value))
        .collect();
    assert_eq!(asked, ["500 2 7", "1000 0 \"slow\"", "1750 0 \"waits\""]);
    paused.extend(ran.nemesis_ops().iter().map(|op| op.value.to_string()));
    assert_eq!(paused, [":one", r#"{"b" :paused}"#]);
}

#[test]
fn an_invalid_schedule_is_rejected_with_a_reason() {
    let plan = plan(Echo, 5);
    let complaint = |from: &str, to: &str| {
        assert!(SMALL.contains(from), "{from}");
        match Schedule::from_json(&SMALL.replace(from, to)) {
            Ok(schedule) => Arc::new(schedule).plan(&plan).unwrap_err(),
            Err(error) => error.to_string(),
        }
    };
    for (from, to, said) in [
        (
            r#""echo", "seed""#,
            r#""kafka", "seed""#,
            "the schedule is for workload kafka, not echo; choose that workload",
        ),
        (
            r#""seed": 3,"#,
            r#""seed": "new", "version": 18,"#,
            "written by a newer version of Glomer, in version 18 of its format",
        ),
        (r#"["a", "b"]"#, "[]", "the schedule has no nodes"),
        (
            r#"{"pause": "b"}"#,
            r#"{"pause": "c"}"#,
            "faults[0] in line 8: unknown node \"c\"; use a name in \"nodes\"",
        ),
        (
            r#""pause", "value""#,
            r#""fire", "value""#,
            "fault \"fire\" must be one of partition, ",
        ),
        (
            r#""thread": 2"#,
            r#""thread": 3"#,
            "operations[2] in line 6: thread 3 does not exist, since the concurrency is 3; use 0 to 2",
        ),
        (
            r#""at": 0.5"#,
            r#""at": -0.5"#,
            "-0.5 is not a time; use seconds from 0 upwards",
        ),
        (
            r#""value": "7""#,
            r#""value": "(""#,
            "the value \"(\" is not EDN",
        ),
        (
            r#""seed": 3"#,
            r#""version": 13, "arguments": [], "seed": 3"#,
            "unknown field `arguments`",
        ),
        (r#""seed": 3"#, r#""sede": 3"#, "unknown field `sede`"),
    ] {
        let found = complaint(from, to);
        assert!(found.contains(said), "{found}");
    }
}

/// Code can create a schedule without a file.
#[test]
fn names_of_nodes_are_checked_in_every_schedule() {
    let plan = plan(Echo, 2);
    let schedule = |names: [&str; 2]| {
        let mut schedule = Schedule::from_json(SMALL).unwrap();
        schedule.nodes = names.map(str::to_owned).into();
        Arc::new(schedule)
    };
    for (name, said) in [
        ("b", "two nodes have the name b"),
        ("../b", "a name cannot contain \"/\""),
        ("a\\b", "a name cannot contain \"\\\\\""),
        ("..", "is that of a folder"),
        ("seq-kv", "is reserved"),
        ("clock", "is reserved"),
        ("c12", "is reserved for clients"),
    ] {
        let error = schedule([name, "b"]).plan(&plan).unwrap_err();
        assert!(error.starts_with("nodes["), "{error}");
        assert!(error.contains(said), "{error}");
    }
    for name in [
        "c",
        "cat",
        "c1a",
        "N1",
        "n_1",
        "10.0.0.1:80",
        "münchen",
        "-",
    ] {
        let planned = schedule([name, "b"]).plan(&plan).unwrap();
        assert_eq!(planned.setting.nodes, [name, "b"]);
    }
}

#[test]
fn slow_ends_in_a_replay_with_another_latency() {
    let latencies = [ms(0), ms(5)].map(Latency::constant);
    for [recorded, replayed] in [latencies, [latencies[1], latencies[0]]] {
        let mut plan = plan_of(&AnyWorkload::new(LinKv::default()), 3);
        plan.setting.concurrency = 6;
        plan.faults = Slow.into();
        plan.latency = recorded;
        let mut schedule = run(plan.clone(), &mut forgetful()).schedule;
        schedule.operations.clear();
        schedule.faults.truncate(1);
        plan.latency = replayed;

        // Without an end, the end of the load phase heals the fault.
        for end in [Some(ms(100)), None] {
            schedule.faults[0].end = end;
            let plan = Arc::new(schedule.clone()).plan(&plan).unwrap();
            let mut nemesis = Nemesis::new(&plan, Rng::seeded(0));
            let began = nemesis.strike(&plan, ms(0), ms(0)).strike.effects;
            let ended = match end {
                Some(at) => nemesis.strike(&plan, at, at),
                None => nemesis.heal(&plan).remove(0),
            };
            let undo = match began[..] {
                [Effect::Slow(_)] => Effect::Slow(1.0),
                _ => Effect::Latency(replayed),
            };
            assert!(ended.strike.effects.contains(&undo), "{began:?}: {ended:?}");
        }
    }
}
