//! A test is not green without looking, and red for the right reason.

use glomer_runtime::Rng;
use glomer_runtime::sim::{Cluster, Health, Turn};
use glomer_test::Tests;
use glomer_test::faults::{Effect, Fault, LateCopy, Strike, plan::Plan};
use glomer_test::faults::{FailingDisk, Faults, LyingDisk, OneWayPartition, SlowDisk, Wipe};
use glomer_test::workloads::Topology;
use serde_json::{Value, json};
use std::panic::AssertUnwindSafe;

use super::*;

fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

fn failure(tests: Tests) -> String {
    panic_message(move || tests.assert_valid())
}

/// A node whose two timers are due at the same moment, a second after each request. The door is open only
/// between them.
#[derive(Debug, Default)]
struct Door {
    is_open: bool,
}

#[handler("echo", reply = "echo", message = Knock)]
fn knock(_: &Door, cx: &Context, echo: Value) -> Value {
    cx.after(secs(1), Open {});
    cx.after(secs(1), Close {});
    echo
}

#[handler("open")]
fn open(door: &mut Door) {
    door.is_open = true;
}

#[handler("close")]
fn close(door: &mut Door) {
    door.is_open = false;
}

fn is_closed(_: &mut (), turn: &Turn<'_, Door>) {
    assert!(!turn.state.is_open, "the door is open");
}

#[test]
fn an_empty_line_in_the_message_of_a_check_hides_no_messages_and_states() {
    let test = echo_test().always(|_: &mut (), turn: &Turn<'_, Door>| {
        assert!(!turn.state.is_open, "the door is open\n\nClose it.");
    });
    let parts = [
        "\nWhy: the door is open (an invariant at ",
        "\n  Close it.\n",
        " had just handled the timer ",
        ": Door { is_open: true }\n",
    ];
    assert_has(&failure(test.run::<Door>()), &parts);

    let test = echo_test().eventually(|_: &BTreeMap<&str, &Door>| panic!("no rest\n\nWait."));
    let parts = ["\n  Wait.\n", ": Door { is_open: "];
    assert_has(&failure(test.run::<Door>()), &parts);
}

#[test]
fn an_invariant_holds_between_two_timers_of_the_same_moment() {
    let text = failure(echo_test().always(is_closed).run::<Door>());
    let parts = [
        "\nWhy: the door is open (an invariant at ",
        r#" had just handled the timer {"type":"open"} (handler `open` at "#,
        ": Door { is_open: true }\n",
        "open (timer)",
        " broke an invariant\n",
        "\nSettings: latency ",
    ];
    assert_has(&text, &parts);
    assert!(
        !text.contains("Also: ") && !text.contains(":valid?"),
        "{text}"
    );
    // This hint depends on the machine.
    let lines = text
        .lines()
        .filter(|line| !line.contains("The PATH has no"));
    assert!(lines.count() < 40, "{text}");

    let text = panic_message(|| {
        let mut cluster = Cluster::<Door>::new(1).always(is_closed).start();
        cluster.call("n0", Knock { echo: json!(1) }).unwrap();
        cluster.run_for(secs(2));
    });
    assert_has(&text, &["the door is open", "(handler `open` at "]);
}

#[test]
fn an_invariant_holds_between_two_messages_after_a_pause() {
    let text = panic_message(|| {
        let mut cluster = Cluster::<Door>::new(1).always(is_closed).start();
        cluster.pause("n0");
        let _ = (
            cluster.invoke("n0", Open {}),
            cluster.invoke("n0", Close {}),
        );
        cluster.run_for(ms(1));
        cluster.resume("n0");
    });
    assert_has(
        &text,
        &["the door is open", r#"the message {"type":"open""#],
    );
}

#[test]
fn an_invariant_of_another_state_type_fails_and_names_both_types() {
    let types = ["judge::Door>`", "in_process::EchoNode`"];
    let test = echo_test().always(is_closed).tolerate_unknown();
    let text = failure(test.run::<EchoNode>());
    assert_has(&text, &["Why: an invariant checked no state"]);
    assert_has(&text, &types);
    let text = panic_message(|| drop(Cluster::<EchoNode>::new(1).always(is_closed).start()));
    assert_has(&text, &types);
}

#[test]
fn the_evidence_counts_what_the_runs_examined() {
    let operations = Arc::new(AtomicU64::new(0));
    let states = Arc::new(AtomicU64::new(0));
    let ended = Arc::clone(&operations);
    let checked = Arc::clone(&states);
    let test = echo_test()
        .rate(10.0)
        .always(|_: &mut (), _: &Turn<'_, EchoNode>| {});
    let test = test.always(move |_: &mut (), _: &Turn<'_, EchoNode>| {
        checked.fetch_add(1, Ordering::Relaxed);
    });
    let test = test.judge(move |tested| {
        ended.fetch_add(durations(tested).len() as u64, Ordering::Relaxed);
    });
    let tests = test.run::<EchoNode>();
    let expected =
        format!("4 runs: {operations:?} operations, {states:?} states checked by 2 invariants");
    assert_eq!((tests.evidence(), tests.warnings()), (expected, Vec::new()));

    let tests = faulty_lin_kv()
        .seeds(0..3)
        .nemesis(Partition)
        .run::<Store>();
    assert_has(&tests.evidence(), &["3 runs: ", " faults (partition)"]);
    assert!(
        !tests.warnings().concat().contains("the fault"),
        "{:?}",
        tests.warnings()
    );
}

#[test]
fn faults_of_a_network_that_nodes_do_not_use_are_evidence() {
    let with = |faults: Faults| echo_test().nemesis(faults).nemesis_interval(ms(300));
    for (test, name) in [
        (with(Partition.into()), "partition"),
        (with(OneWayPartition.into()), "one-way-partition"),
        (with(Loss.into()), "loss"),
        (with(Duplicate.into()), "duplicate"),
        (with(Slow.into()), "slow"),
        (echo_test().p_loss(0.5), "p-loss"),
        (echo_test().p_duplicate(0.5), "p-duplicate"),
        (echo_test().exhaustive(0).p_loss(0.5), "p-loss"),
    ] {
        let tests = test.run::<EchoNode>();
        let expected = format!("; the nodes sent each other no message, so `{name}` had no effect");
        assert_has(&tests.evidence(), &[&expected]);
        assert_has(&tests.warnings().concat(), &[&expected[2..]]);
    }
}

#[test]
fn each_fault_and_setting_without_an_effect_is_named() {
    // Echo nodes send no messages to each other, and have no disks.
    let with = |faults: Faults| echo_test().nemesis(faults).nemesis_interval(ms(300));
    let never = OneMessage::held("never");
    let models = ["serializable".parse().unwrap()];
    for (test, warning) in [
        (with(FailingDisk.into()), "disk` had no effect"),
        (with(SlowDisk.into()), "`slow-disk` had no effect"),
        (with((LyingDisk, Kill).into()), "`lying-disk` had no effect"),
        (with(Wipe.into()).nodes(1), "`wipe` had no effect"),
        (
            echo_test().disk_latency(Latency::constant(ms(5))),
            "`disk-latency` had no effect",
        ),
        (
            with(OneMessage::dropped("never").into()),
            "`drop-message` had no effect",
        ),
        (
            with(OneMessage::delayed("never", ms(1)).into()),
            "`delay-message` had no effect",
        ),
        (
            with(Pause.into()).time_limit(secs(0)),
            "`pause` never began",
        ),
        (with(Skew.into()).time_limit(secs(0)), "`skew` never began"),
        (
            echo_test().probes(false).recovery_time(secs(1)),
            "`recovery_time` has no effect on the workload echo",
        ),
        (with(never.clone().into()), "`hold-message` had no effect"),
        (
            with(Kill.into()).time_limit(secs(0)),
            "`kill` never began in the load phase",
        ),
        (
            echo_test().topology(Topology::Line),
            "`topology` has no effect on the workload echo",
        ),
        (echo_test().key_count(3), "`key_count` has no effect"),
        (
            echo_test().max_txn_length(3),
            "`max_txn_length` has no effect",
        ),
        (
            echo_test().max_writes_per_key(3),
            "`max_writes_per_key` has no effect",
        ),
    ] {
        let tests = test.tolerate_unknown().run::<EchoNode>();
        assert_has(&complaints(tests), &[warning]);
    }
    for (test, setting) in [
        (echo_test().nemesis_interval(secs(1)), "`nemesis_interval`"),
        (
            echo_test().consistency_models(models),
            "`consistency_models`",
        ),
    ] {
        let refusal = panic_message(AssertUnwindSafe(|| drop(test.run::<EchoNode>())));
        assert_has(&refusal, &["cannot run with this setting", setting]);
    }
    // The nodes send other messages than the fault waits for.
    let warnings = |fault| {
        faulty_lin_kv()
            .seeds([0])
            .nemesis(fault)
            .run::<Store>()
            .warnings()
            .concat()
    };
    assert_has(&warnings(never), &["`hold-message` had no effect"]);
    let warnings = warnings(OneMessage::held("write").between("n1", "n0"));
    assert!(!warnings.contains("had no effect"), "{warnings}");
}

/// A fault of one's own with one effect.
#[derive(Debug)]
struct Own(&'static str, Effect);

impl Fault for Own {
    fn name(&self) -> &str {
        self.0
    }

    fn about(&self) -> &str {
        "one effect"
    }

    fn begin(&self, _: &Plan, _: &Rng) -> Strike {
        Strike::network_healed([self.1.clone()])
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Heal, Effect::Slow(1.0), Effect::Resume(0)])
    }
}

#[test]
fn the_effects_of_a_fault_decide_whether_it_took_effect_and_not_its_name() {
    let cut = || Effect::Partition([(0, [1].into())].into());
    let warnings = |tests: Tests| tests.warnings().concat();
    let quiet = |fault: Own| {
        let test = echo_test().nodes(2).nemesis(fault);
        let tests = test.nemesis_interval(ms(300)).run::<EchoNode>();
        tests.evidence() + &complaints(tests)
    };
    let no_message = "no message, so `own` had no effect";
    for (effect, expected) in [
        (cut(), no_message),
        (Effect::Slow(3.0), no_message),
        (
            Effect::DiskHealth(0, Health::Failing),
            "`own` had no effect, because it met no write",
        ),
    ] {
        assert_has(&quiet(Own("own", effect)), &[expected]);
    }
    assert!(quiet(Own("slow", Effect::Pause(0))).ends_with(" faults (slow)"));
    let test = faulty_lin_kv().seeds([0]).nemesis(Own("own", cut()));
    let talking = warnings(test.tolerate_unknown().run::<Store>());
    assert!(!talking.contains("had no effect"), "{talking}");
}

#[test]
fn a_copy_counts_for_the_fault_that_made_it() {
    let test = calm_flood().seeds([0]).nemesis_interval(ms(300));
    let tests = test.nemesis(LateCopy).p_duplicate(1e-12).run::<Flood>();
    let warnings = tests.warnings().concat();
    assert_has(&warnings, &["`p-duplicate` had no effect"]);
    assert!(!warnings.contains("`late-copy`"), "{warnings}");
}

#[test]
fn a_run_knows_whether_its_nodes_talked_to_each_other() {
    let talked = |expected: bool| {
        move |tested: &Tested| assert_eq!(tested.run.impact.nodes_talked, expected)
    };
    let quiet = echo_test().nodes(2).judge(talked(false));
    quiet.run::<EchoNode>().assert_valid();
    let talking = lin_kv().seeds([0]).judge(talked(true));
    talking.run::<Store>().assert_valid();
}

#[test]
fn a_fault_does_not_count_the_effects_of_another_one() {
    let warnings = |tests: Tests| {
        assert!(tests.refused().is_none(), "{tests}");
        tests.warnings().concat()
    };
    let store = || {
        lin_kv()
            .seeds([0])
            .nemesis_interval(ms(300))
            .tolerate_unknown()
    };
    let test = store().nemesis((Partition, Duplicate));
    let idle = warnings(test.p_duplicate(0.0).p_loss(1e-12).run::<Store>());
    assert_has(
        &idle,
        &["`p-loss` had no effect", "`duplicate` had no effect"],
    );
    let flood = calm_flood().seeds([0]).nemesis(Slow).p_duplicate(0.1);
    let struck = [
        warnings(store().nemesis((Partition, Loss)).run::<Store>()),
        warnings(flood.run::<Flood>()),
    ];
    assert!(!struck.concat().contains("had no effect"), "{struck:?}");
}

#[test]
fn settings_that_a_schedule_overrides_get_a_warning() {
    let schedule = json!({
        "workload": "echo", "seed": 1, "nodes": ["n0"], "concurrency": 1, "time-limit": 1.0,
        "arguments": ["--rate", "3", "--availability", "total"], "faults": [],
        "operations": [{"thread": 0, "at": 0.1, "f": "echo", "value": "\"a\""}],
    });
    let schedule = Schedule::from_json(&schedule.to_string()).unwrap();
    let replay = || Test::new(workloads::Echo).schedule(schedule.clone());
    let warnings = |test: Test| test.run::<EchoNode>().warnings().join("\n");
    let other = replay()
        .nodes(2)
        .concurrency(2)
        .time_limit(secs(2))
        .rate(4.0);
    let parts = [
        "`nodes` has no effect with `schedule`, which has the nodes n0",
        "`concurrency` has no effect with `schedule`, which has 1 client",
        "`time_limit` has no effect with `schedule`, which has a time limit of 1 s",
        "`rate` has no effect with `schedule`",
        "`nemesis` has no effect with `schedule`",
        "`nemesis_interval` has no effect with `schedule`",
    ];
    assert_has(
        &warnings(other.nemesis(Kill).nemesis_interval(secs(1))),
        &parts,
    );
    let same = replay()
        .nodes(1)
        .concurrency(1)
        .time_limit(secs(1))
        .rate(3.0);
    assert_eq!(warnings(same.availability(Availability::Total)), "");
    let takes_it =
        replay().judge(|run| assert_eq!(run.case.availability, Some(Availability::Total)));
    takes_it.run::<EchoNode>().assert_valid();
}

/// Returns the number of rows of a text on a screen with 100 columns.
fn rows(text: &str) -> usize {
    // The paths and the name of this test are longer than those of a user.
    let rows = |line: &str| {
        if line.contains("in_process") {
            1
        } else {
            line.chars().count().div_ceil(100).max(1)
        }
    };
    text.lines().map(rows).sum()
}

#[test]
fn a_failure_fits_one_screen() {
    let long = || format!("too long\n{}\n", "word ".repeat(500)).repeat(50);
    let invariant =
        move |_: &mut (), turn: &Turn<'_, Door>| assert!(!turn.state.is_open, "{}", long());
    let few = || echo_test().rate(2.0).seeds([0]);
    let text = failure(few().always(invariant).run::<Door>());
    let (_, why) = text.split_once("\nWhy: too long").expect(&text);
    assert!(
        why.lines().all(|line| line.chars().count() <= 2_001),
        "{text}"
    );
    for (tests, part) in [
        (flood().run::<Flood>(), "dropped by a partition"),
        // The node rejects or misanswers each of many requests.
        (
            lin_kv().seeds([0]).shrink(secs(0)).run::<Flood>(),
            "rejected `write`",
        ),
    ] {
        let text = failure(tests);
        assert_has(&text, &[part, "\nWhy: ", "\nTo repeat this run: "]);
        let end = &text[text.rfind("\nWhy").unwrap() + 1..];
        assert!(rows(end) <= 24 && !text.contains(":valid?"), "{text}");
    }
}

#[test]
fn a_failed_check_is_the_reason_even_in_an_inconclusive_run() {
    let test = lin_kv().seeds([0]).judge(|_| panic!("never content"));
    let text = failure(test.run::<Store>());
    assert_has(
        &text,
        &[
            " → 0 operations",
            "\nWhy: never content (a check of the test at ",
        ],
    );
    for phrase in ["shows nothing", "is inconclusive", "Inconclusive:"] {
        assert!(!text.contains(phrase), "{text}");
    }
}

#[test]
fn a_test_without_operations_fails() {
    let text = failure(
        echo_test()
            .rate(0.0)
            .availability(Availability::Total)
            .run::<EchoNode>(),
    );
    assert_has(&text, &["Why: clients performed no operation"]);
}

#[test]
fn inconclusive_runs_end_no_test_and_a_warning_names_their_cause() {
    let test = Test::new(LinKv::default())
        .nodes(1)
        .rate(3.0)
        .time_limit(secs(4));
    let tests = test.seeds(0..30).run::<Store>();
    let unknown = tests.count(Validity::Unknown);
    assert!(
        unknown >= 6 && tests.count(Validity::True) == 30 - unknown,
        "{tests}"
    );
    assert_has(
        &tests.evidence(),
        &[&format!("; {unknown} runs inconclusive")],
    );
    assert_has(
        &tests.warnings()[0],
        &[
            "of 30 runs were inconclusive",
            "raise the rate or the time limit",
        ],
    );
    tests.assert_valid();
}

#[test]
fn a_replay_passes_when_its_failure_is_gone() {
    let tests = lin_kv().run_with(|_| Store {
        each: true,
        ..Store::default()
    });
    let smallest = tests.smallest().unwrap();
    assert!(
        !smallest.outcome.to_string().contains("Also: no `"),
        "{}",
        smallest.outcome
    );
    let replay = || Test::new(LinKv::default()).schedule(smallest.schedule.clone());
    replay().run::<Store>().assert_valid();

    // A correct node finds no key, and a run without replies is inconclusive.
    let one = |workload: &str, f: &str, value: &str| {
        let schedule = json!({
            "workload": workload, "seed": 1, "nodes": ["n0"], "concurrency": 2, "time-limit": 1.0,
            "operations": [{"thread": 0, "at": 0.1, "f": f, "value": value}], "faults": [],
        });
        Schedule::from_json(&schedule.to_string()).unwrap()
    };
    let tests = Test::new(LinKv::default())
        .schedule(one("lin-kv", "read", "[0 nil]"))
        .run::<Store>();
    assert_eq!(tests.findings(), [""; 0]);
    tests.assert_valid();
    let tests = Test::new(workloads::Echo)
        .schedule(one("echo", "echo", "\"a\""))
        .run::<Mute>();
    assert_has(&failure(tests), &["Why: n0 is stuck."]);
}

#[test]
fn a_panic_is_the_reason_with_its_time_and_its_messages() {
    let text = failure(echo_test().run_with(fragile));
    let (_, why) = text.split_once("\nWhy: n").expect(&text);
    assert_has(
        why,
        &[
            "too much to repeat",
            "The first error of n",
            "The last messages to n",
        ],
    );
}

/// Aborts all transactions that write.
#[derive(Default)]
struct ReadOnly;

#[handler("txn", reply = "txn", message = TryTxn)]
fn try_txn(
    _: &ReadOnly,
    txn: Vec<(String, u64, Value)>,
) -> Result<Vec<(String, u64, Value)>, Error> {
    if txn.iter().all(|(f, ..)| f == "r") {
        Ok(txn)
    } else {
        Err(Error::txn_conflict("no writes"))
    }
}

#[test]
fn an_unknown_verdict_has_a_reason() {
    let test = Test::new(workloads::TxnListAppend::default())
        .nodes(1)
        .rate(20.0);
    let text = failure(
        test.probes(false)
            .time_limit(secs(5))
            .seeds(0..2)
            .run::<ReadOnly>(),
    );
    assert_has(
        &text,
        &[
            "is unknown with seed 0",
            "none of ",
            "that write succeeded",
            "\nWhy: ",
        ],
    );
}

#[test]
fn only_the_whole_run_decides_whether_maelstrom_would_accept_it() {
    let tests = flood().run::<Flood>();
    let says = |tested: &Tested| tested.to_string().contains("Maelstrom would accept");
    assert!(!says(tests.refused().unwrap()));
    assert!(!says(&tests.smallest().unwrap().outcome));
}

#[test]
fn a_function_that_always_fails_at_one_node_gets_a_warning() {
    #[derive(Default)]
    struct NoWrites;

    #[handler("read", reply = "value", message = ReadThere)]
    async fn read(_: &Shared<NoWrites>, cx: &Context, key: u64) -> Result<u64, Error> {
        cx.rpc(PRIMARY, Read { key }).await
    }

    #[handler("write", message = WriteThere)]
    fn write(_: &NoWrites) -> Result<(), Error> {
        Err(Error::temporarily_unavailable("not the primary"))
    }

    #[handler("cas", message = CasThere)]
    fn cas(_: &NoWrites) -> Result<(), Error> {
        Err(Error::temporarily_unavailable("not the primary"))
    }

    let tests = lin_kv()
        .nodes(2)
        .seeds([0])
        .run_programs(|node| match node {
            0 => Program::of::<Store>(),
            _ => Program::of::<NoWrites>(),
        });
    assert_has(&tests.warnings().concat(), &["n1 is stuck on `write`"]);
}

/// A node that panics in the handler of this type.
#[derive(Debug)]
struct Unready(&'static str);

#[handler("init")]
fn start_unready(node: &Unready) {
    assert!(node.0 != "init", "no disk here");
}

#[handler("topology", message = UnreadyTopology)]
fn connect_unready(node: &Unready) {
    assert!(node.0 != "topology", "no neighbours here");
}

#[test]
fn a_panic_before_the_first_operation_is_the_reason() {
    for (kind, message) in [("init", "no disk here"), ("topology", "no neighbours here")] {
        let test = Test::new(workloads::Broadcast::default())
            .nodes(1)
            .seeds([0]);
        let text = failure(test.run_programs(|_| Program::with(move |_| Unready(kind))));
        let (_, why) = text.split_once("\nWhy: ").expect(&text);
        let first: &str = why.split("\nAlso: ").next().unwrap_or_default();
        assert_has(first, &["panicked", message]);
    }
}

#[test]
fn the_steps_start_with_the_first_operation() {
    let text = failure(echo_test().always(is_closed).run::<Door>());
    let (_, steps) = text.split_once("What the nodes did:\n").expect(&text);
    assert_has(steps.lines().next().unwrap(), &["(operation 0)"]);
    assert!(!steps.contains("init_ok"), "{text}");
}
