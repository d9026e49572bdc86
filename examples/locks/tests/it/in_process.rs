//! Tests the lock service with all faults, and a node with a bug.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_workbench::Test;
use glomer_workbench::faults::{
    self, Duplicate, Kill, Loss, OneWayPartition, Partition, Pause, Skew, Slow,
};
use glomer_workbench::verdict::Validity;
use locks::server::{acquire, write};
use locks::{Locks, Server};

/// A node never forgets a promise that is on its disk.
fn promises_stay(promised: &mut BTreeMap<(String, u64), u64>, turn: &Turn<'_, Server>) {
    if !turn.is_durable {
        return;
    }
    for (lock, token) in turn.state.tokens() {
        let before = promised.insert((turn.node.to_owned(), lock), token);
        assert!(before <= Some(token), "{} forgot a promise", turn.node);
    }
}

fn locks() -> Test {
    Test::new(Locks)
        .always(promises_stay)
        .nodes(3)
        .concurrency(6)
        .rate(20.0)
        .latency(Latency::exponential(ms(5)))
        .time_limit(secs(6))
        .nemesis_interval(secs(1))
}

#[test]
fn no_write_is_accepted_after_a_write_of_a_later_holder() {
    let tests = locks()
        .nemesis((
            Partition,
            OneWayPartition,
            Loss,
            Duplicate,
            Slow,
            Kill,
            Pause,
            Skew,
        ))
        .seeds(0..500)
        // If most nodes are down for the whole run, no client gets a lock.
        .tolerate_unknown()
        .run::<Server>();
    assert!(tests.count(Validity::True) > 350, "{tests}");
    tests.assert_valid();
}

#[test]
fn the_test_finds_a_node_that_trusts_its_clock() {
    let tests = locks()
        .nemesis(Skew)
        .tolerate_unknown()
        .run_with(|_| Server::trusting_its_clock());
    let tested = tests.refused().expect("clocks are wrong");
    let expected = "\
Why: a write of lock 0 was accepted after one of a later holder.
  n0 gave it to the holder of token 3 at 0.014 s (operation 2).
  n2 gave it to the holder of token 8 at 1.097 s (operation 48).
  n2 accepted a write with token 8, between 1.437 s and 1.437 s (operation 60).
  n0 then accepted a write with token 3, between 1.526 s and 1.527 s (operation 62).";

    // The seed draws the numbers.
    let words = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
    let why = tested.results.why.to_string();
    assert!(words(&why).starts_with(&words(expected)), "{why}");
}

/// A peer that is not ready after a restart.
struct Starting;

#[handler("promise")]
fn promise(_: &Starting) -> Result<(), Error> {
    Err(Error::temporarily_unavailable("starting"))
}

#[handler("accept")]
fn accept(_: &Starting) -> Result<(), Error> {
    Err(Error::temporarily_unavailable("starting"))
}

#[test]
fn an_error_after_the_own_write_is_indefinite() {
    let cx = Context::mock("n0", ["n0", "n1", "n2"]);
    for peer in cx.peers() {
        cx.answer(peer, |_: Promise| promise(&Starting));
        cx.answer(peer, |_: Accept| accept(&Starting));
    }
    let server = Shared::new(Server::default());
    for error in [
        cx.run(acquire(&server, &cx, 0)).unwrap_err(),
        cx.run(write(&server, &cx, 0, 9, 1)).unwrap_err(),
    ] {
        assert!(
            !error.is_definite() && error.text().contains("starting"),
            "{error}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn few_runs_are_inconclusive() {
        let test = Test::new(Locks).nodes(3).nemesis((faults::all(), Skew));
        let tests = test.time_limit(secs(10)).seeds(0..200).run::<Server>();
        println!("{}", tests.evidence());
        assert!(tests.count(Validity::True) >= 180, "{tests}");
        tests.assert_valid();
    }
}
