//! Explanations for g-counter and pn-counter.

use glomer_checkers_core::internal::{Cast, TypedHistoryExt};
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::{Duplicate, Loss};
use glomer_test::{Test, workloads};
use glomer_workbench::prelude::{CounterOp, Operation, Outcome, TypedHistory, counter};

use super::{plain_test, why};

/// Counts only the additions of its own clients.
#[derive(Default)]
struct Isolated {
    sum: i64,
}

#[handler("add", message = AddAlone)]
fn add_alone(node: &mut Isolated, delta: i64) {
    node.sum += delta;
}

#[handler("read", reply = "value", message = ReadAlone)]
fn read_alone(node: &Isolated) -> i64 {
    node.sum
}

#[test]
fn explains_missing_additions_of_other_nodes() {
    let test = (plain_test(workloads::PnCounter).nodes(3).concurrency(3)).time_limit(secs(5));
    assert_eq!(
        why::<Isolated>(test.seeds([2])),
        "\
Why: the sum of n0 is 3 too high.
  n0 returned -12 at 15.000 s (operation 44).
  17 additions were acknowledged. Their sum is -15.
  2 other reads are wrong, too.
  The nodes sent each other no message in the whole run, and used no service."
    );
}

#[test]
fn the_smallest_run_cites_the_addition_that_a_node_lacks() {
    let tests = g_counter().seeds([2]).run::<Isolated>();
    let why = &tests.smallest().unwrap().outcome.results.why;
    let text: String = why.brief();
    assert!(
        text.contains("1 addition was acknowledged. It adds "),
        "{text}"
    );
    assert!(
        text.contains("The difference equals the addition of "),
        "{text}"
    );
    assert_eq!(why.reasons()[0].operations().len(), 2, "{text}");
}

#[test]
fn an_unanswered_addition_leaves_open_which_addition_is_missing() {
    let add = |process, delta, outcome| {
        Operation::new(process, Some(delta), ms(process)).ended(ms(10), outcome)
    };
    let read = Operation::new(0, None, ms(20)).ended(ms(30), Outcome::Ok(8));
    let additions =
        [(1, -2), (2, -3), (4, 10)].map(|(process, delta)| add(process, delta, Outcome::Ok(0)));
    let operations = additions
        .into_iter()
        .chain([add(5, 1, Outcome::Info), read]);
    let nodes = ["n0", "n1", "n2"].map(str::to_owned).to_vec();
    let history =
        TypedHistory::<Option<i64>, i128>::from_iter(operations).with_cast(Cast::new(nodes, 6));
    let verdict = counter(&history, |operation| match operation.op {
        Some(delta) => Some(CounterOp::Add(delta)),
        None => operation.output().copied().map(CounterOp::Read),
    });
    assert_eq!(verdict.reasons()[0].operations(), [8]);
}

/// Sends each addition to its peers once, without retries and without detecting duplicates.
#[derive(Default)]
struct Unreliable {
    sum: i64,
}

#[handler("add")]
fn add(node: &mut Unreliable, cx: &Context, delta: i64) {
    node.sum += delta;
    for peer in cx.peers() {
        cx.send(peer, More { delta });
    }
}

#[handler("more")]
fn more(node: &mut Unreliable, delta: i64) {
    node.sum += delta;
}

#[handler("read", reply = "value")]
fn read(node: &Unreliable) -> i64 {
    node.sum
}

fn g_counter() -> Test {
    plain_test(workloads::GCounter)
        .nodes(2)
        .concurrency(2)
        .latency(Latency::constant(ms(10)))
        .time_limit(secs(5))
}

#[test]
fn explains_a_lost_addition() {
    assert_eq!(
        why::<Unreliable>(
            g_counter()
                .nemesis(Loss)
                .nemesis_interval(secs(10))
                .seeds([2])
        ),
        "\
Why: the sum of n1 is 4 too low.
  n1 returned 10 at 15.000 s (operation 49).
  12 additions were acknowledged. Their sum is 14."
    );
}

#[test]
fn explains_an_addition_that_counted_twice() {
    assert_eq!(
        why::<Unreliable>(
            g_counter()
                .nemesis(Duplicate)
                .nemesis_interval(secs(10))
                .seeds([3])
        ),
        "\
Why: the sum of n1 is 138 too high.
  n1 returned 586 at 15.000 s (operation 57).
  12 additions were acknowledged. Their sum is 448.
  The difference equals the addition of 138 by n0 at 2.869 s (operation 30)."
    );
}

/// Applies each addition, and replies to some with a definite error.
#[derive(Default)]
struct Refusing {
    sum: i64,
}

#[handler("add", message = AddRefused)]
fn add_refused(node: &mut Refusing, delta: i64) -> Result<(), Error> {
    node.sum += delta;
    match delta {
        3 => Err(Error::temporarily_unavailable("later")),
        _ => Ok(()),
    }
}

#[handler("read", reply = "value", message = ReadRefused)]
fn read_refused(node: &Refusing) -> i64 {
    node.sum
}

#[test]
fn explains_an_addition_that_was_refused_and_counts() {
    let why = why::<Refusing>(g_counter().nodes(1));
    assert!(why.contains(" too high.\n"), "{why}");
    assert!(why.contains("n0 refused to add 3 at "), "{why}");
}

/// Keeps the sum in `seq-kv`, and trusts its reads.
#[derive(Default)]
struct Trusting;

#[handler("add", message = AddStored)]
async fn add_stored(_: &Shared<Trusting>, cx: &Context, delta: u64) -> Result<(), Error> {
    loop {
        let sum: u64 = cx.seq_kv().read_or("sum", 0).await?;
        match cx.seq_kv().cas_or_create("sum", sum, sum + delta).await {
            Err(error) if error.code() == 22 => {}
            result => return result,
        }
    }
}

#[handler("read", reply = "value", message = ReadStored)]
async fn read_stored(_: &Shared<Trusting>, cx: &Context) -> Result<u64, Error> {
    cx.seq_kv().read_or("sum", 0).await
}

#[test]
fn explains_a_stale_read_of_seq_kv() {
    assert_eq!(why::<Trusting>(g_counter().recovery_time(secs(10))), "\
Why: the sum of n0 is 1 too low.
  n0 returned 13 at 15.020 s (operation 44).
  12 additions were acknowledged. Their sum is 14.
  A later read from n0, at 15.103 s, was right.
  seq-kv returned an old value to n0 at 15.010 s: 13 for key \"sum\", which had 14 by then. seq-kv allows stale reads.
  Without stale reads, the run passes. A node reads the latest state if it first writes a new value to any key.");
}
