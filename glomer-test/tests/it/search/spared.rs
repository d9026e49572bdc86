//! Faults leave alone the nodes that a design trusts.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Program, Turn, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::faults::{Aimed, Effect, Kill, Partition, Pause, PowerLoss, Wipe};
use glomer_test::{NemesisTargets, NemesisTiming, Test};
use serde_json::Value;

use super::{echoes, per_run};

#[derive(Debug, Default)]
struct Echoing {
    boots: u64,
}

#[handlers]
impl Echoing {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.boots = cx.disk().load::<u64>("boots")?.unwrap_or_default() + 1;
        cx.disk().put("boots", &self.boots);
        Ok(())
    }

    /// In rounds, a kill moves to the node that takes a rare step.
    #[every("700ms")]
    fn announce(&self, cx: &Context) {
        if cx.node_id() == "n1" {
            cx.send("n0", Announcement {});
        }
    }

    #[handler("announcement")]
    fn announcement(&self) {}

    #[handler("echo", reply = "echo")]
    fn echo(&self, echo: Value) -> Value {
        echo
    }
}

fn schedules(test: Test) -> Vec<Schedule> {
    let test = test.time_limit(secs(20)).rate(5.0);
    per_run::<Echoing, _>(test, |tested| tested.run.schedule.clone())
}

/// Returns the nodes that the fault of this name has targeted in any run.
fn targets(schedules: &[Schedule], name: &str) -> BTreeSet<usize> {
    let faults = schedules.iter().flat_map(|schedule| &schedule.faults);
    let effects = faults
        .filter(|fault| fault.fault == name)
        .flat_map(|fault| &fault.effects);
    effects
        .filter_map(|effect| match *effect {
            Effect::Kill(node)
            | Effect::Wipe(node)
            | Effect::Pause(node)
            | Effect::PowerLoss { 0: node, .. } => Some(node),
            _ => None,
        })
        .collect()
}

#[test]
fn a_fault_spares_its_node_and_the_other_faults_do_not() {
    let test = echoes().nemesis((Wipe, Kill)).nemesis_interval(secs(1));
    let schedules = schedules(test.spare_from("wipe", "n0"));
    assert_eq!(targets(&schedules, "wipe"), [1, 2].into());
    assert_eq!(targets(&schedules, "kill"), [0, 1, 2].into());
    // Another node takes the place of the spared one.
    let mut faults = schedules.iter().flat_map(|schedule| &schedule.faults);
    assert!(faults.all(|fault| !fault.effects.is_empty()));
}

#[test]
fn no_fault_of_nodes_targets_a_spared_node_under_any_timing() {
    for timing in [NemesisTiming::Separate, NemesisTiming::Rounds] {
        let aimed = Aimed::kill("any", |_: &Echoing| true);
        let test = echoes()
            .nemesis((Kill, PowerLoss, Pause, Wipe, aimed))
            .nemesis_interval(secs(1));
        let schedules = schedules(
            test.nemesis_timing(timing)
                .nemesis_targets(NemesisTargets::Any)
                .spare("n1"),
        );
        for name in ["kill", "power-loss", "pause", "wipe", "kill-any"] {
            assert_eq!(
                targets(&schedules, name),
                [0, 2].into(),
                "{name}, {timing:?}"
            );
        }
        assert!(
            schedules
                .iter()
                .all(|schedule| schedule.final_crash.is_none())
        );
    }
}

#[test]
fn failover_and_an_exhaustive_test_leave_a_spared_node_alone() {
    let failovers = |test: Test| {
        per_run::<Echoing, _>(test.require_failover().seeds([0]), |tested| {
            tested.run.epilogue.failovers
        })
    };
    assert_eq!(failovers(echoes()), [6]);
    assert_eq!(failovers(echoes().spare("n0")), [4]);
    assert_eq!(failovers(echoes().spare_from("failover", "n0")), [4]);

    let crashed = per_run::<Echoing, _>(echoes().seeds([0]).exhaustive(1).spare("n0"), |tested| {
        tested.run.schedule.clone()
    });
    assert_eq!(targets(&crashed, "kill"), [1, 2].into());
}

#[test]
fn shrinking_never_moves_a_fault_to_the_spared_node() {
    let never_restarts = |_: &mut (), turn: &Turn<'_, Echoing>| assert!(turn.state.boots < 2);
    let test = echoes()
        .time_limit(secs(20))
        .nemesis(Kill)
        .spare("n0")
        .always(never_restarts);
    let tests = test.run_programs(|_| Program::of::<Echoing>());
    let smallest = tests.smallest().unwrap().schedule.clone();
    assert_eq!(smallest.nodes.len(), 2);
    assert_eq!(targets(&[smallest], "kill"), [1].into());
}

#[test]
fn a_swarm_keeps_its_minimum_of_nodes() {
    let sizes = per_run::<Echoing, _>(
        echoes().nodes(5).swarm().min_nodes(4).seeds(0..20),
        |tested| tested.run.schedule.nodes.len(),
    );
    assert_eq!(BTreeSet::from_iter(sizes), [4, 5].into());
}

#[test]
fn a_swarm_keeps_its_spared_nodes_and_shrinking_its_minimum() {
    let swarm = echoes().nodes(5).swarm().seeds(0..20);
    let sizes = per_run::<Echoing, _>(swarm.clone().nemesis(Pause).spare("n3"), |tested| {
        tested.run.schedule.nodes.len()
    });
    assert_eq!(BTreeSet::from_iter(sizes), [4, 5].into());

    let tests = swarm
        .min_nodes(4)
        .judge(|_| panic!("any run fails"))
        .run::<Echoing>();
    assert_eq!(tests.smallest().unwrap().schedule.nodes.len(), 4);
}

#[test]
fn shrinking_keeps_the_spared_nodes_and_the_minimum_without_a_swarm() {
    let failing = echoes().nodes(6).judge(|_| panic!("any run fails"));
    let smallest = |test: Test| test.run::<Echoing>().smallest().unwrap().schedule.clone();
    assert_eq!(smallest(failing.clone()).nodes.len(), 1);
    assert_eq!(
        smallest(failing.clone().nemesis(Kill).spare("n4"))
            .nodes
            .len(),
        5
    );

    // The schedule has the minimum, so that shrinking a stored run keeps it, too.
    let whole = failing
        .clone()
        .min_nodes(4)
        .shrink(secs(0))
        .run::<Echoing>();
    let whole = whole.refused().unwrap().run.schedule.clone();
    let replay = Test::new(glomer_test::workloads::Echo)
        .schedule(whole)
        .judge(|_| panic!("any run fails"));
    for test in [failing.min_nodes(4), replay] {
        assert_eq!(smallest(test).nodes.len(), 4);
    }
}

#[test]
fn a_replay_keeps_the_spared_node_even_if_its_seed_drew_no_fault_of_nodes() {
    let test = echoes()
        .nodes(6)
        .seeds(0..20)
        .nemesis((Partition, Pause))
        .spare("n3");
    let mut schedules = schedules(test).into_iter();
    let schedule = schedules
        .find(|schedule| !schedule.settings.contains_key("spare"))
        .unwrap();

    let replay = Test::new(glomer_test::workloads::Echo).schedule(schedule);
    let tests = replay.judge(|_| panic!("any run fails")).run::<Echoing>();
    assert_eq!(tests.smallest().unwrap().schedule.nodes.len(), 4);
}

#[test]
fn a_setting_without_an_effect_is_refused() {
    for (test, cause) in [
        (echoes().nemesis(Kill).spare("n7"), "`n7` does not exist"),
        (
            echoes().nemesis(Kill).spare_from("wipe", "n0"),
            "name one of kill",
        ),
        (
            echoes().nemesis(Partition).spare("n0"),
            "no fault of the run targets nodes",
        ),
        (echoes().min_nodes(4), "at most 3"),
        (echoes().swarm().min_nodes(4), "at most 3"),
    ] {
        let panic = catch_unwind(AssertUnwindSafe(|| test.run::<Echoing>())).unwrap_err();
        let text = panic.downcast::<String>().unwrap();
        assert!(text.contains(cause), "{text}");
    }
}
