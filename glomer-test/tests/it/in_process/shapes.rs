//! Operations and errors of various types.

use super::*;

#[derive(Default)]
struct Desk {
    count: u64,
}

#[handler("draw", reply = "ticket")]
fn draw(desk: &mut Desk, lock_id: serde_json::Value) -> u64 {
    let _ = lock_id;
    desk.count += 1;
    desk.count
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct OneField {
    lock_id: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Word(String);

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
enum Either {
    One(OneField),
    Word(Word),
}

/// Draws tickets with operations of any type.
#[derive(Clone)]
struct Tickets<Op>(Op);

impl<Op> Workload for Tickets<Op>
where
    Op: Clone + std::fmt::Debug + Serialize + serde::de::DeserializeOwned + Send + Sync + 'static,
{
    const NAME: &'static str = "tickets";
    const ABOUT: &'static str = "no ticket is drawn twice";
    type Op = Op;
    type Output = u64;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(self.0.clone())
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<u64, Error> {
        let lock_id = serde_json::to_value(op)?;
        client.call(Draw { lock_id }).await
    }

    fn check(&self, history: &TypedHistory<Op, u64>) -> Verdict {
        glomer_test::checker::unique(history)
    }
}

#[test]
fn operations_can_be_any_type_that_serde_supports() {
    fn check<Op>(op: Op)
    where
        Tickets<Op>: Workload<Op = Op>,
    {
        Test::new(Tickets(op))
            .nodes(1)
            .time_limit(secs(5))
            .seeds([1])
            .run::<Desk>()
            .assert_valid();
    }
    let word = || Word("Hello".to_owned());
    check(OneField { lock_id: 3 });
    check(word());
    check(Some(word()));
    check(None::<u64>);
    check(Either::One(OneField { lock_id: 3 }));
    check(Either::Word(word()));
}

/// A register that applies every fifth write and replies with an indeterminate error.
#[derive(Default)]
struct Unsure {
    value: u64,
    writes: u64,
}

#[handler("put")]
fn put(register: &mut Unsure, value: u64) -> Result<(), Error> {
    register.value = value;
    register.writes += 1;
    if register.writes.is_multiple_of(5) {
        return Err(Error::crash("written, and yet"));
    }
    Ok(())
}

#[handler("get", reply = "value")]
fn get(register: &Unsure) -> u64 {
    register.value
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Access {
    Get,
    Put(u64),
}

struct Register;

impl Model for Register {
    type Op = Access;
    type Output = u64;
    type State = u64;
    type Key = ();

    fn key(&self, _: &Access) {}

    fn initial(&self, (): &()) -> u64 {
        0
    }

    fn step(&self, value: &u64, op: &Access, output: Option<&u64>) -> Option<u64> {
        match op {
            Access::Get => output.is_none_or(|read| read == value).then_some(*value),
            Access::Put(new) => Some(*new),
        }
    }
}

/// Maps every error of a write to a definite error.
#[derive(Clone)]
struct Mapped(u64);

impl Workload for Mapped {
    const NAME: &'static str = "mapped";
    const ABOUT: &'static str = "a register";
    type Op = Access;
    type Output = u64;
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Access> {
        self.0 += 1;
        Some(if cx.rng.chance(0.5) {
            Access::Get
        } else {
            Access::Put(self.0)
        })
    }

    async fn perform(_: &mut (), client: &Client, op: &Access) -> Result<u64, Error> {
        match op {
            Access::Get => client.call(Get {}).await,
            Access::Put(value) => {
                let put = client.call(Put { value: *value }).await;
                put.map_err(|_| Error::precondition_failed("busy"))?;
                Ok(*value)
            }
        }
    }

    fn check(&self, history: &TypedHistory<Access, u64>) -> Verdict {
        linearizable(history, &Register)
    }
}

#[test]
fn an_indeterminate_request_cannot_become_a_failure() {
    let tests = Test::new(Mapped(0)).nodes(1).time_limit(secs(10));
    let tests = tests.seeds(0..5).judge(|tested| {
        let ops = tested.run.history.client_ops();
        let unknown = ops.filter(|op| op.kind == OpType::Info && op.f == "put");
        assert!(unknown.count() > 0);
    });
    tests.run::<Unsure>().assert_valid();
}

/// Replies to one request and panics at the second.
#[derive(Default)]
struct Once(u64);

#[handler("echo", reply = "echo")]
fn echo(once: &mut Once, echo: serde_json::Value) -> serde_json::Value {
    once.0 += 1;
    assert!(once.0 < 2, "no such key");
    echo
}

#[test]
fn a_panic_is_the_same_failure_on_any_number_of_nodes() {
    let test = Test::new(workloads::Echo).nodes(5).rate(20.0);
    let tests = test.time_limit(secs(10)).seeds([0]).run::<Once>();
    let smallest = tests.smallest().expect("the run can be shrunk");
    assert_eq!(smallest.schedule.operations.len(), 2, "{smallest}");
    assert_eq!(smallest.schedule.nodes.len(), 1, "{smallest}");
}

/// Registers on a single node.
#[derive(Default)]
struct Registers(BTreeMap<u64, serde_json::Value>);

type MicroOp = (String, u64, serde_json::Value);

#[handler("txn", reply = "txn")]
fn txn(registers: &mut Registers, txn: Vec<MicroOp>) -> Vec<MicroOp> {
    let ops = txn.into_iter().map(|(f, key, value)| {
        if f == "w" {
            registers.0.insert(key, value.clone());
            return (f, key, value);
        }
        (f, key, registers.0.get(&key).cloned().unwrap_or_default())
    });
    ops.collect()
}

#[test]
fn independent_transactions_do_not_fail_a_test() {
    let test = Test::new(workloads::TxnRwRegister::default());
    let test = test.nodes(1).concurrency(2).rate(1.0).time_limit(secs(1));
    let tests = test.seeds(0..60).tolerate_unknown().run::<Registers>();
    assert!(tests.count(Validity::Unknown) > 0, "{tests}");
    tests.assert_valid();
}

#[test]
fn faults_without_an_interval_end_with_the_run() {
    let test = Test::new(workloads::Echo).nodes(3).nemesis(Partition);
    let tests = test
        .nemesis_interval(Duration::ZERO)
        .time_limit(secs(1))
        .seeds([1]);
    tests.run::<Echoes>().assert_valid();
}

#[derive(Default)]
struct Echoes;

#[handler("echo", reply = "echo", message = AskEcho)]
fn echo_always(_: &Echoes, echo: serde_json::Value) -> serde_json::Value {
    echo
}

/// Replies when the client's timeout of 5 s ends.
#[derive(Default)]
struct Punctual;

#[handler("echo", reply = "echo", message = AskPunctualEcho)]
async fn punctual_echo(_: &Shared<Punctual>, cx: &Context, echo: String) -> String {
    cx.sleep(secs(5)).await;
    echo
}

#[test]
fn a_reply_at_the_moment_of_its_timeout_is_in_time() {
    let test = Test::new(workloads::Echo).nodes(2).seeds(0..5);
    let test = test.turn_latency(Duration::ZERO).judge(|tested| {
        let completed = tested.run.history.client_ops();
        let late = completed.filter(|op| op.kind == OpType::Info).count();
        assert_eq!(late, 0);
    });
    test.run::<Punctual>().assert_valid();
}

/// A correct node of `lin-kv`. If it `refuses`, it aborts each `cas`.
#[derive(Default)]
struct Store {
    values: BTreeMap<u64, u64>,
    refuses: bool,
}

#[handler("read", reply = "value", message = StoreRead)]
fn store_read(store: &Store, key: u64) -> Result<u64, Error> {
    let value = store.values.get(&key).copied();
    value.ok_or_else(|| Error::key_does_not_exist("no value"))
}

#[handler("write", message = StoreWrite)]
fn store_write(store: &mut Store, key: u64, value: u64) {
    store.values.insert(key, value);
}

#[handler("cas", message = StoreCas)]
fn store_cas(store: &mut Store, key: u64, from: u64, to: u64) -> Result<(), Error> {
    if store.refuses {
        return Err(Error::txn_conflict("never"));
    }
    if store_read(store, key)? != from {
        return Err(Error::precondition_failed("another value"));
    }
    store_write(store, key, to);
    Ok(())
}

#[test]
fn runs_without_suitable_data_fail_a_test_only_if_it_has_no_others() {
    let test = Test::new(workloads::LinKv::default()).nodes(1).rate(10.0);
    let tests = test.clone().time_limit(secs(2)).seeds(0..30).run::<Store>();
    assert!(tests.count(Validity::Unknown) > 0, "{tests}");
    tests.assert_valid();

    let tests = test.time_limit(secs(10)).seeds(3..6).run_with(|_| Store {
        refuses: true,
        ..Store::default()
    });
    let refused = tests.refused().expect("no run shows anything");
    assert_eq!((refused.seed, refused.validity()), (3, Validity::False));
}
