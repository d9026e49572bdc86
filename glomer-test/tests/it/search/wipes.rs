//! Faults that destroy data: a cluster may stop after one, and they test nothing without data.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{ms, secs};
use glomer_test::Test;
use glomer_test::faults::{Kill, PowerLoss, Wipe};
use glomer_test::prelude::*;

use super::{echoes, failure};

/// Serves only until it has restarted.
#[derive(Debug, Default)]
struct Frail {
    has_restarted: bool,
}

#[handler("init")]
async fn init(node: &Shared<Frail>, cx: &Context) -> Result<(), Error> {
    let has_restarted = cx.lin_kv().read::<bool>(cx.node_id()).await.is_ok();
    node.with(|node| node.has_restarted = has_restarted);
    cx.lin_kv().write(cx.node_id(), true).await
}

#[handler("touch")]
fn touch(node: &Frail) -> Result<(), Error> {
    if node.has_restarted {
        return Err(Error::temporarily_unavailable("the data may be gone"));
    }
    Ok(())
}

#[derive(Clone)]
struct Touches;

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Touch,
}

impl Workload for Touches {
    const NAME: &'static str = "touches";
    const ABOUT: &'static str = "Clients retry without a limit";
    type Op = Op;
    type Output = ();
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Touch)
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<(), Error> {
        while client.call(Touch {}).timeout(secs(1)).await.is_err() {
            client.sleep(ms(500)).await;
        }
        Ok(())
    }

    fn clients_retry(&self) -> bool {
        true
    }

    fn probe(&mut self, _: usize, done: usize) -> Option<Op> {
        (done == 0).then_some(Op::Touch)
    }

    fn check(&self, _: &TypedHistory<Op, ()>) -> Verdict {
        Verdict::new(true)
    }
}

#[test]
fn an_operation_that_never_ends_is_a_caveat_only_after_a_wipe() {
    let test = Test::new(Touches).nodes(3).rate(5.0).time_limit(secs(8));
    let test = test.nemesis_interval(secs(2)).shrink(secs(0)).seeds(0..4);

    let wiped = test.clone().nemesis(Wipe).run::<Frail>();
    let warnings = wiped.warnings().join("\n");
    assert!(warnings.contains("never finished"), "{warnings}");
    wiped.assert_valid();

    for strict in [
        test.clone().nemesis(Kill),
        test.nemesis(Wipe).require_progress(),
    ] {
        let text = failure(strict.run::<Frail>());
        assert!(text.contains("even on a healed network"), "{text}");
    }
}

#[derive(Debug, Default)]
struct Diskless;

#[handler("echo", reply = "echo")]
fn echo(_: &Diskless, echo: String) -> String {
    echo
}

#[test]
fn a_search_is_unknown_if_its_power_losses_met_no_disk() {
    let test = echoes().nemesis(PowerLoss).nemesis_interval(secs(1));
    let text = failure(test.run::<Diskless>());
    assert!(text.contains("`power-loss` had nothing to lose"), "{text}");
}
