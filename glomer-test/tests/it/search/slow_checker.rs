//! A slow checker neither gets the handlers blamed nor prevents the shrinking of a panic.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::prelude::*;
use glomer_test::{Test, Tests};

#[derive(Debug, Default)]
struct Fragile(u64);

#[handler("poke")]
fn poke(node: &mut Fragile) {
    node.0 += 1;
    assert!(node.0 < 4, "poked too often");
}

/// Its checker rejects long histories, and takes `delay` for them.
#[derive(Clone, Default)]
struct Pokes {
    checks: Arc<AtomicUsize>,
    delay: Duration,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Poke,
}

impl Workload for Pokes {
    const NAME: &'static str = "pokes";
    const ABOUT: &'static str = "Counts its checks";
    type Op = Op;
    type Output = ();
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Poke)
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<(), Error> {
        client.call(Poke {}).await
    }

    fn check(&self, history: &TypedHistory<Op, ()>) -> Verdict {
        self.checks.fetch_add(1, Ordering::Relaxed);
        if history.operations().len() < 10 {
            return Verdict::new(true);
        }
        std::thread::sleep(self.delay);
        Verdict::new(false).because(Reason::new("too many pokes"))
    }
}

fn test(workload: &Pokes) -> Test {
    let test = Test::new(workload.clone()).nodes(1).rate(10.0);
    test.time_limit(secs(5)).seeds([0])
}

fn operations(tests: &Tests) -> Option<usize> {
    Some(tests.smallest()?.schedule.operations.len())
}

#[test]
fn a_panic_shrinks_without_the_checker() {
    let workload = Pokes::default();
    let tests = test(&workload).run::<Fragile>();
    assert_eq!(operations(&tests), Some(4));
    // The whole run, its repetition, the smallest run, and the replays for the steps of both runs.
    assert_eq!(workload.checks.load(Ordering::Relaxed), 5);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_slow_checker_is_named() {
        let delay = secs(10);
        let test = test(&Pokes {
            delay,
            ..Pokes::default()
        });
        for (test, size, consequence) in [
            (test.clone(), Some(4), "so shrinking does without it"),
            (test.tolerate_panics(), None, "too long for shrinking"),
        ] {
            let tests = test.run::<Fragile>();
            assert_eq!(operations(&tests), size);
            let why = tests.refused().unwrap().why();
            assert!(why.contains("the checker of pokes takes "), "{why}");
            assert!(
                why.contains(consequence) && !why.contains("handlers"),
                "{why}"
            );
        }
    }
}
