//! Bounded exhaustive search: tries every run with up to a few deviations, instead of drawing
//! faults.
//!
//! A deviation is a lost message, a late message or a crash. The search is breadth-first: it starts
//! with the run without deviations, and each run's journal shows where one more deviation could happen. So
//! the first counterexample has the fewest deviations. CHESS bounds thread preemptions in the same
//! way (Musuvathi and Qadeer, "Iterative Context Bounding for Systematic Testing of Multithreaded
//! Programs", 2007).
//!
//! Invariant: a run's deviations are in time order, and a run is extended only after its last one.
//! With deterministic nodes, the extended run equals its parent up to the new deviation. So the
//! event that it targets still happens, and each set of deviations is tried once.
//!
//! Every run starts from the beginning, and none is pruned: equal node states do not imply an equal
//! future, which also depends on timers, disks and messages in flight.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::counted;
use glomer_engine::faults::schedule::PlannedFault;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::faults::{ChangedFate, Effect, Fault, Kill, MessageChange};
use glomer_engine::internal::engine::journal::EventKind;
use glomer_runtime::sim::Latency;

use super::status::Status;
use super::{Test, Tests};
use crate::case::{Case, Concurrency, DeliveryOrder, LatencyDist, numbered_nodes};
use crate::inquiry::{Lab, Purpose};
use crate::judge::Trial;
use crate::report::summary::Summary;
use crate::search::{Event, Search, Threads};

/// By how much a late message is late: less and more than the default RPC timeout of 1 s.
const LATE: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(1_500)];
/// The time between an event of a node and its crash. Writes take longer to become durable.
const CRASH_AFTER: Duration = Duration::from_micros(100);
/// The time for which a crashed node is down.
const DOWN: Duration = Duration::from_millis(500);

/// # Exhaustive search
impl Test {
    /// Tries every run with up to this number of deviations, instead of drawing faults. A deviation is one
    /// of these, while clients send requests:
    ///
    /// - A message between two nodes gets lost, or arrives 0.5 s or 1.5 s late.
    /// - A node crashes for 0.5 s: after it received a message, before or after its writes are durable, or
    ///   after it sent a message.
    ///
    /// All runs have the requests and the random numbers of one seed: the first of
    /// [`seeds`](Test::seeds), or 0. If no run fails, [`Tests`] shows how many there were and what
    /// they covered. The test also fails if the run without deviations is inconclusive, for example
    /// because no request succeeds.
    ///
    /// This suits small clusters with few requests, so it sets 3 nodes with a client each, about 6
    /// operations in 3 s, a latency of 10 ms, and 2 s to recover. To change these, call their methods after
    /// this one; `nodes` and `concurrency` may also come before it. The test warns of each setting that has
    /// no effect, such as [`nemesis`](Test::nemesis). One deviation takes hundreds of runs, and two take
    /// tens of thousands or more.
    ///
    /// ```
    /// # use std::collections::BTreeSet;
    /// # use glomer_runtime::prelude::*;
    /// use glomer_test::{Test, workloads};
    /// # #[derive(Debug, Default)]
    /// # struct Shared { elements: BTreeSet<u64> }
    /// # #[handler("init")]
    /// # fn init(state: &mut Shared, cx: &Context) -> Result<(), Error> {
    /// #     let stored = cx.disk().entries("elements", ..)?;
    /// #     state.elements = stored.into_iter().map(|(_, element)| element).collect();
    /// #     Ok(())
    /// # }
    /// # #[handler("add")]
    /// # fn add(state: &mut Shared, cx: &Context, element: u64) {
    /// #     state.elements.insert(element);
    /// #     cx.disk().append("elements", &element);
    /// # }
    /// # #[handler("merge")]
    /// # fn merge(state: &mut Shared, elements: BTreeSet<u64>) { state.elements.extend(elements); }
    /// # #[handler("read", reply = "value")]
    /// # fn read(state: &Shared) -> BTreeSet<u64> { state.elements.clone() }
    /// # #[every("500ms")]
    /// # fn gossip(state: &Shared, cx: &Context) {
    /// #     for peer in cx.peers() { cx.send(peer, Merge { elements: state.elements.clone() }); }
    /// # }
    ///
    /// Test::new(workloads::GSet::default())
    ///     .exhaustive(1)
    ///     .run::<Shared>()
    ///     .assert_valid();
    /// ```
    pub fn exhaustive(mut self, deviations: usize) -> Test {
        let case = &mut self.case;
        let earlier = [
            ("rate", case.rate.take().is_some()),
            ("time_limit", case.time_limit.take().is_some()),
            (
                "latency",
                case.latency.take().and(case.latency_dist.take()).is_some(),
            ),
            (
                "delivery",
                case.delivery.take() == Some(DeliveryOrder::InTurn),
            ),
            ("disk_latency", case.disk_latency.take().is_some()),
            ("turn_latency", case.turn_latency.take().is_some()),
            ("recovery_time", case.recovery_time.take().is_some()),
        ];
        let replaced = earlier.into_iter().filter(|(_, is_set)| *is_set);
        self.replaced.extend(replaced.map(|(method, _)| {
            format!("`exhaustive` replaced the earlier `{method}`; call it after `exhaustive`")
        }));
        self.deviations = Some(deviations);
        self.defaults = Case {
            nodes: Some(numbered_nodes(0..3)),
            rate: Some(2.0),
            time_limit: Some(Duration::from_secs(3)),
            latency: Some(Duration::from_millis(10)),
            latency_dist: Some(LatencyDist::Constant),
            delivery: Some(DeliveryOrder::OnTime),
            disk_latency: Some(Latency::constant(Duration::from_millis(1))),
            turn_latency: Some(Duration::ZERO),
            recovery_time: Some(Duration::from_secs(2)),
            ..Case::default()
        };
        self
    }

    /// Returns a warning for each setting that a search through all runs does not use.
    fn unused_settings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.case.faults().next().is_some() {
            let text = "`exhaustive` injects its deviations instead of the faults of `nemesis`; test \
                        these without `exhaustive`";
            warnings.push(text.to_owned());
        }
        if self.case.swarm {
            warnings
                .push("`swarm` has no effect with `exhaustive`, which draws nothing".to_owned());
        }
        if let Some([first, _, ..]) = self.seeds.as_deref() {
            warnings.push(format!(
                "`exhaustive` uses only the first of the `seeds`, {first}; run the test once for each seed"
            ));
        }
        warnings
    }

    /// Tries all runs, and returns the first that fails.
    pub(super) fn explore(
        &self,
        lab: Lab<'_>,
        status: &Status,
        mut case: Case,
        seed: u64,
        deviations: usize,
    ) -> Result<Tests, String> {
        let mut warnings = self.unused_settings();
        case.nemesis = None;
        case.swarm = false;
        // The few operations need not include all functions, as in a replay.
        case.rules.is_replay = true;
        case.concurrency = case
            .concurrency
            .or(Concurrency::fewest(&case.plan(&self.workload, seed)?, 1));
        let plan = case.plan(&self.workload, seed)?;
        let first = lab
            .run(case.clone(), plan.clone(), Purpose::Verdict(0))
            .map_err(|error| error.to_string())?;
        let choices = first.run.choices.iter();
        let drawn = choices.filter(|(name, _)| !plan.setting.choices.contains_key(*name));
        warnings.extend(drawn.map(|(name, chosen)| {
            format!(
                "`exhaustive` tries only `{name}` = {}; run the test once for each value, with `choose`",
                chosen.value
            )
        }));
        let requests = first.schedule().expect("the first run has no faults");
        let summary = Summary::allowing_unreached(&self.optional_cases);
        let threads = Threads::New(lab.threads);
        let search = Search::new(lab, threads, summary);
        let mut level = vec![Vec::<Deviation>::new()];
        let mut last = None;
        for left in (0..=deviations).rev() {
            let inputs = |index: u64| {
                let mut schedule = requests.clone();
                for deviation in &level[index as usize] {
                    deviation.add_to(&mut schedule);
                }
                Ok((case.clone(), Arc::new(schedule).plan(&plan)?))
            };
            // The lists with one more deviation, by the indices of the runs that they follow from.
            let mut next: BTreeMap<u64, Vec<Vec<Deviation>>> = BTreeMap::new();
            let ended = search.run(0..level.len() as u64, &inputs, &mut |event| {
                status.show(&event, &search);
                if let Event::Judged(run) = event
                    && left > 0
                {
                    let earlier: &[Deviation] = &level[run.index as usize];
                    let later = deviations_after(&run.report, earlier.last()).into_iter();
                    let lists = later.map(|deviation| [earlier, &[deviation]].concat());
                    next.insert(run.index, lists.collect());
                }
                Ok(())
            });
            last = ended.map_err(|error| error.to_string())?;
            if last.is_some() {
                break;
            }
            level = next.into_values().flatten().collect();
        }
        search.summary().tally.add_baseline(&first);
        // Without the excuse of a replay, the run without deviations explains what it lacks.
        case.rules.is_replay = false;
        let mut tests = self.conclude(search, last, &|_| Ok((case.clone(), plan.clone())))?;
        tests.coverage =
            (tests.refused.is_none()).then(|| coverage(deviations, &first.run.schedule));
        tests.warnings.splice(0..0, warnings);
        Ok(tests)
    }
}

/// Returns the deviations that a run can have after its last one. Earlier ones belong to other runs, so
/// each set of deviations comes once.
fn deviations_after(trial: &Trial, last: Option<&Deviation>) -> Vec<Deviation> {
    let Schedule {
        nodes, time_limit, ..
    } = &trial.run.schedule;
    let is_node = |name: &str| nodes.iter().any(|node| node == name);
    // A write may wait for one that is in progress.
    let durable = trial.case.turn_latency.unwrap_or_default() + 2 * trial.plan.disk_latency.mean();
    let numbers = trial.run.journal.numbers_on_links();
    let mut deviations = BTreeSet::new();
    let mut add = |time: Duration, kind| deviations.insert(Deviation { time, kind });
    // The times at which the writes of nodes are durable, unless a message shows an earlier one.
    let mut writing: BTreeSet<(&str, Duration)> = BTreeSet::new();
    for event in trial.run.journal.events() {
        let src = &*event.src;
        let dest = &*event.dest;
        let Ok(time) = u64::try_from(event.time).map(Duration::from_nanos) else {
            continue;
        };
        match event.kind {
            EventKind::Send if is_node(src) => {
                // Messages wait for the writes before them.
                writing.retain(|(node, until)| *node != src || *until < time);
                add(time + CRASH_AFTER, DeviationKind::Crash(src.to_owned()));
                if is_node(dest) && src != dest {
                    for delay in [None].into_iter().chain(LATE.map(Some)) {
                        let message = (src.to_owned(), dest.to_owned(), numbers[&event.id]);
                        add(time, DeviationKind::Message(message, delay));
                    }
                }
            }
            EventKind::Recv if is_node(dest) => {
                add(time + CRASH_AFTER, DeviationKind::Crash(dest.to_owned()));
                writing.insert((dest, time + durable));
            }
            _ => {}
        }
    }
    for (node, time) in writing {
        add(time + CRASH_AFTER, DeviationKind::Crash(node.to_owned()));
    }
    let is_next = |next: &Deviation| last.is_none_or(|last| next.follows(last));
    let is_spared = |deviation: &Deviation| match &deviation.kind {
        DeviationKind::Crash(name) => (0..nodes.len())
            .any(|node| nodes[node] == *name && trial.plan.spares(Kill.name(), node)),
        DeviationKind::Message(..) => false,
    };
    let deviations = deviations.into_iter().filter(is_next);
    deviations
        .filter(|deviation| deviation.time < *time_limit && !is_spared(deviation))
        .collect()
}

/// Says what a search without a failure has covered.
fn coverage(deviations: usize, requests: &Schedule) -> String {
    let [late, later] = LATE.map(|delay| delay.as_secs_f64());
    format!(
        "these are all runs with up to {} for the {} of seed {} on {}, in the first {} s: a message \
         between nodes is lost, or {late} s or {later} s late, or a node crashes for {} s after it \
         received, stored or sent something",
        counted(deviations, "deviation"),
        counted(requests.operations.len(), "operation"),
        requests.seed,
        counted(requests.nodes.len(), "node"),
        requests.time_limit.as_secs_f64(),
        DOWN.as_secs_f64()
    )
}

/// A difference from the run without faults. A run is the same with and without it, up to its time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Deviation {
    time: Duration,
    kind: DeviationKind,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum DeviationKind {
    /// The sender, receiver and number of a message, and its delay; `None` if it gets lost.
    Message((String, String, u64), Option<Duration>),
    Crash(String),
}

impl Deviation {
    /// Returns whether this deviation can come after another one. A message has one fate.
    fn follows(&self, other: &Deviation) -> bool {
        match (&self.kind, &other.kind) {
            (DeviationKind::Message(one, _), DeviationKind::Message(same, _)) if one == same => {
                false
            }
            _ => self > other,
        }
    }

    fn add_to(&self, schedule: &mut Schedule) {
        match &self.kind {
            DeviationKind::Message((src, dest, number), delay) => {
                let fate = delay.map_or(ChangedFate::Drop, ChangedFate::Delay);
                schedule
                    .message_changes
                    .push(MessageChange::new(src, dest, *number, fate));
            }
            DeviationKind::Crash(node) => schedule.faults.push(PlannedFault {
                fault: Kill.name().to_owned(),
                value: Edn::kw("one"),
                begin: self.time,
                end: Some(self.time + DOWN),
                effects: Vec::from_iter(schedule.cast().index(node).map(Effect::Kill)),
            }),
        }
    }
}
