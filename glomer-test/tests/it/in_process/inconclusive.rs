//! Runs that show too little are neither green nor blamed, whatever their words and the way to run them.

use glomer_test::Tests;
use glomer_test::verdict::Reason;
use glomer_test::workloads::TxnListAppend;
use serde_json::{Value, json};

use super::*;

/// Replies to every request with this error.
#[derive(Debug)]
struct Refusing(u32);

impl Refusing {
    fn refuse(&self) -> Result<(), Error> {
        Err(Error::received(self.0, "no"))
    }
}

#[handler("read", message = RefusedRead)]
fn refuse_read(node: &Refusing) -> Result<(), Error> {
    node.refuse()
}

#[handler("write", message = RefusedWrite)]
fn refuse_write(node: &Refusing) -> Result<(), Error> {
    node.refuse()
}

#[handler("cas", message = RefusedCas)]
fn refuse_cas(node: &Refusing) -> Result<(), Error> {
    node.refuse()
}

fn refusing(test: Test, code: u32) -> Tests {
    test.run_programs(|_| Program::with(move |_| Refusing(code)))
}

fn failure(tests: Tests) -> String {
    panic_message(move || tests.assert_valid())
}

/// Returns the schedule of the only run of a test with correct nodes.
fn schedule_of(test: Test) -> Schedule {
    let seen: Arc<Mutex<Option<Schedule>>> = Arc::default();
    let kept = Arc::clone(&seen);
    let test = test.judge(move |run| *kept.lock().unwrap() = Some(run.run.schedule.clone()));
    test.seeds([0]).run::<Store>().assert_valid();
    seen.lock().unwrap().take().unwrap()
}

#[test]
fn a_node_that_refuses_everything_fails_a_replay_and_an_exhaustive_search() {
    let short = schedule_of(lin_kv().rate(10.0).time_limit(secs(3)));
    let long = schedule_of(lin_kv().time_limit(secs(3)));
    let test = || Test::new(LinKv::default());
    for code in [11, 20, 22, 30] {
        for schedule in [&short, &long] {
            let text = failure(refusing(test().schedule(schedule.clone()), code));
            let verb = if code == 11 {
                "are stuck"
            } else {
                "keep answering"
            };
            let why = format!("\nWhy: n0, n1 and n2 {verb}");
            assert!(text.contains(&why), "error {code}: {text}");
        }
        let text = failure(refusing(test().exhaustive(1).probes(false), code));
        assert!(text.starts_with("lin-kv is unknown"), "{text}");
        assert!(
            text.contains("without deviations is inconclusive"),
            "{text}"
        );
    }
    // This store has no disk, so the probes would show what a crash loses.
    test()
        .exhaustive(1)
        .probes(false)
        .run::<Store>()
        .assert_valid();
}

#[test]
fn the_line_of_a_seed_that_is_inconclusive_fails_only_with_the_wrong_node() {
    let run = |variables: &[(&str, &str)]| {
        let output = glomer_test_support::child("a_short_search")
            .arg("--nocapture")
            .envs(variables.iter().copied())
            .output()
            .unwrap();
        let text = [output.stdout, output.stderr].concat();
        (output.status.success(), String::from_utf8(text).unwrap())
    };
    let (_, text) = run(&[]);
    let (before, _) = text.split_once(" has no verdict").expect(&text);
    let seed: &str = before.rsplit(' ').next().unwrap();
    let (passes, text) = run(&[("GLOMER_SEED", seed)]);
    assert!(
        passes && text.contains("continued with its other seeds"),
        "{text}"
    );
    let (passes, text) = run(&[("GLOMER_SEED", seed), ("REFUSES", "1")]);
    assert!(!passes && text.contains("Why: n0 is stuck"), "{text}");
}

/// Asks for echoes, and gives the verdict of a function of their number.
#[derive(Clone)]
struct Counted(fn(usize) -> Verdict);

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Ask {
    Echo,
}

impl Workload for Counted {
    const NAME: &'static str = "counted";
    const ABOUT: &'static str = "Echoes, of which only the number counts";
    type Op = Ask;
    type Output = Value;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Ask> {
        Some(Ask::Echo)
    }

    async fn perform(_: &mut (), client: &Client, _: &Ask) -> Result<Value, Error> {
        client.json(json!({"type": "echo", "echo": 1})).await
    }

    fn check(&self, history: &TypedHistory<Ask, Value>) -> Verdict {
        self.0(history.iter().count())
    }
}

fn counted(verdict: fn(usize) -> Verdict) -> Tests {
    let test = Test::new(Counted(verdict)).nodes(1).rate(10.0);
    test.time_limit(secs(2)).seeds(0..10).run::<EchoNode>()
}

#[test]
fn a_checker_says_in_a_field_that_a_run_is_inconclusive() {
    fn if_odd(count: usize, verdict: Verdict) -> Verdict {
        [Verdict::new(true), verdict][count % 2].clone()
    }
    let tests = counted(|count| if_odd(count, Verdict::inconclusive("too few.")));
    assert!(tests.count(Validity::Unknown) > 0, "{tests}");
    tests.assert_valid();

    assert!(!Verdict::unknown("so it shows nothing").is_inconclusive());
    let text = failure(counted(|count| if_odd(count, Verdict::unknown("too few."))));
    assert!(text.contains("\nWhy: too few.\n"), "{text}");
    assert!(text.contains("`Verdict::inconclusive`"), "{text}");
}

#[test]
fn data_in_the_words_of_a_failure_does_not_hinder_shrinking() {
    let size = |tests: Tests| tests.smallest().unwrap().schedule.operations.len();
    let of_checker = counted(|count| match count {
        0..3 => Verdict::new(true),
        _ => Verdict::new(false).because(Reason::new("x".repeat(count))),
    });
    assert_eq!(size(of_checker), 3);

    let test = || echo_test().rate(20.0).seeds([0]);
    let of_check = test().judge(|run| {
        let count: usize = durations(run).len();
        assert!(count < 3, "{}", "x".repeat(count));
    });
    assert_eq!(size(of_check.run::<EchoNode>()), 3);
}

#[test]
fn a_counter_without_an_addition_is_inconclusive() {
    #[derive(Default)]
    struct Zero;

    #[handler("read", reply = "value", message = ReadZero)]
    fn read(_: &Zero) -> u64 {
        0
    }

    let test = Test::new(GCounter).nodes(1).rate(0.0).time_limit(secs(1));
    let text = failure(test.probes(false).seeds(0..2).run::<Zero>());
    assert!(text.contains("\nWhy: nothing was added"), "{text}");
}

/// Never replies to a request for a key after a `cas` or an append has failed on it.
#[derive(Default)]
struct Leaking {
    store: Store,
    locked: BTreeSet<u64>,
}

async fn lock(node: &Shared<Leaking>, key: u64) {
    if node.with(|node| node.locked.contains(&key)) {
        std::future::pending::<()>().await;
    }
}

#[handler("read", reply = "value", message = LeakingRead)]
async fn leaking_read(node: &Shared<Leaking>, key: u64) -> Result<u64, Error> {
    lock(node, key).await;
    node.with(|node| node.store.get(key))
}

#[handler("write", message = LeakingWrite)]
async fn leaking_write(node: &Shared<Leaking>, key: u64, value: u64) {
    lock(node, key).await;
    node.with(|node| node.store.values.insert(key, value));
}

#[handler("cas", message = LeakingCas)]
async fn leaking_cas(node: &Shared<Leaking>, key: u64, from: u64, to: u64) -> Result<(), Error> {
    lock(node, key).await;
    node.with(|node| {
        if node.store.get(key)? != from {
            node.locked.insert(key);
            return Err(Error::precondition_failed("it changed"));
        }
        node.store.values.insert(key, to);
        Ok(())
    })
}

/// Aborts each transaction with the key 9, and appends nothing but to new keys.
#[handler("txn", reply = "txn", message = LeakingTxn)]
fn leaking_txn(_: &Leaking, txn: Vec<(String, u64, Value)>) -> Result<Value, Error> {
    if txn.iter().any(|(f, key, _)| *key == 9 || f == "r") {
        Err(Error::txn_conflict("locked"))
    } else {
        Ok(json!(txn))
    }
}

#[test]
fn keys_that_hang_fail_the_probes() {
    let few = |test: Test| test.nodes(1).rate(20.0).time_limit(secs(10)).seeds(0..3);
    let test = || few(Test::new(LinKv::default())).latency(Latency::constant(ms(1)));
    let txn = few(Test::new(TxnListAppend::default()));
    for (test, why) in [
        (test(), "\nWhy: n0 is stuck"),
        (txn, "\nWhy: n0 keeps answering `txn` with error 30"),
    ] {
        let text = failure(test.run::<Leaking>());
        assert!(text.contains(why), "{text}");
    }
    let tests = test().run::<Store>();
    assert_eq!(tests.warnings(), Vec::<String>::new());
    assert!(tests.evidence().ends_with(" operations"), "{tests}");
}

#[test]
fn advice_does_not_name_the_recovery_time_for_failures_before_it() {
    let test = Test::new(LinKv::default())
        .nodes(1)
        .rate(5.0)
        .nemesis(Pause);
    let test = test
        .nemesis_interval(secs(20))
        .time_limit(secs(3))
        .seeds(0..10);
    let tests = test.tolerate_unknown().run::<Store>();
    assert!(tests.refused().is_none());
    let text: String = tests.warnings().concat();
    assert!(text.contains("; raise the time limit, and set a"), "{text}");
    assert!(!text.contains("recovery"), "{text}");
}

/// A store that refuses some requests.
struct Picky {
    store: Store,
    /// Returns whether the node refuses a request of this type at this time.
    refuses: fn(&str, Duration) -> bool,
}

impl Picky {
    fn admit(&self, kind: &str, cx: &Context) -> Result<(), Error> {
        if (self.refuses)(kind, cx.now()) {
            Err(Error::temporarily_unavailable("not now"))
        } else {
            Ok(())
        }
    }
}

#[handler("read", reply = "value", message = PickyRead)]
fn picky_read(node: &Picky, cx: &Context, key: u64) -> Result<u64, Error> {
    node.admit("read", cx)?;
    node.store.get(key)
}

#[handler("write", message = PickyWrite)]
fn picky_write(node: &mut Picky, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    node.admit("write", cx)?;
    node.store.values.insert(key, value);
    Ok(())
}

#[handler("cas", message = PickyCas)]
fn picky_cas(node: &mut Picky, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    node.admit("cas", cx)?;
    if node.store.get(key)? != from {
        return Err(Error::precondition_failed("it changed"));
    }
    node.store.values.insert(key, to);
    Ok(())
}

#[handler("txn", reply = "txn", message = PickyTxn)]
fn picky_txn(node: &Picky, cx: &Context, txn: Vec<(String, u64, Value)>) -> Result<Value, Error> {
    txn.iter().try_for_each(|(f, ..)| node.admit(f, cx))?;
    Ok(json!(txn))
}

fn picky(test: Test, refuses: fn(&str, Duration) -> bool) -> Tests {
    let new = move |_: &_| Picky {
        store: Store::default(),
        refuses,
    };
    test.nodes(1)
        .seeds([0])
        .run_programs(|_| Program::with(new))
}

#[test]
fn a_node_that_refuses_one_kind_of_requests_is_not_green() {
    let long = |test: Test| test.rate(20.0).time_limit(secs(10));
    let lin_kv = || Test::new(LinKv::default());
    let tests = picky(long(lin_kv()), |kind, now| kind == "write" && now > secs(2));
    let text = failure(tests);
    assert!(text.contains("Why: n0 is stuck on `write`"), "{text}");

    let text = failure(picky(
        lin_kv().exhaustive(0).rate(4.0).probes(false),
        |kind, _| kind == "read",
    ));
    assert!(text.contains("\nWhy: no `"), "{text}");

    let lists = Test::new(TxnListAppend::default());
    for test in [lists, Test::new(workloads::TxnRwRegister::default())] {
        let text = failure(picky(long(test).probes(false), |kind, _| kind == "r"));
        assert!(text.contains(" transactions that read succeeded"), "{text}");
    }
}

#[test]
fn a_fault_that_had_no_effect_excuses_no_timeout() {
    let test = Test::new(LinKv::default()).nodes(2).nemesis(Partition);
    let test = test
        .nemesis_interval(ms(300))
        .latency(Latency::constant(ms(1)));
    let test = test.rate(10.0).time_limit(secs(20)).seeds([0]);
    let tests = test.run_programs(|node| match node {
        0 => Program::of::<Leaking>(),
        _ => Program::with(|_| Leaking {
            locked: (0..1_000).collect(),
            ..Leaking::default()
        }),
    });
    let text = failure(tests);
    assert!(text.contains("Why: n1 is stuck."), "{text}");
}

#[test]
fn a_probe_of_cas_changes_the_value() {
    #[derive(Default)]
    struct Unchanging;

    #[handler("read", reply = "value", message = UnchangingRead)]
    fn read(_: &Unchanging) -> u64 {
        1
    }

    #[handler("write", message = UnchangingWrite)]
    fn write(_: &Unchanging) {}

    #[handler("cas", message = UnchangingCas)]
    fn cas(_: &Unchanging, from: u64, to: u64) -> Result<(), Error> {
        if from == to {
            Ok(())
        } else {
            Err(Error::temporarily_unavailable("locked"))
        }
    }

    let test = Test::new(LinKv::default()).nodes(1).rate(0.0).seeds([0]);
    let text = failure(test.require_progress().run::<Unchanging>());
    assert!(text.contains("\nWhy: n0 is stuck on `cas`"), "{text}");
}

mod child {
    use super::*;

    /// Has refusing nodes if the variable `REFUSES` is set. Some seeds are inconclusive with correct nodes.
    #[test]
    #[ignore = "child"]
    fn a_short_search() {
        let test = Test::new(LinKv::default()).nodes(1).rate(3.0);
        let test = test.time_limit(secs(4)).seeds(0..30);
        let test = test.judge(|run| {
            if run.validity() == Validity::Unknown {
                println!("seed {} has no verdict", run.seed);
            }
        });
        match std::env::var_os("REFUSES") {
            Some(_) => refusing(test, 11).assert_valid(),
            None => test.run::<Store>().assert_valid(),
        }
    }
}
