//! Tries all runs with a few deviations, one after the other, instead of drawing faults.
//!
//! The runs with two deviations follow from those with one, and so on. No run is skipped: equal states
//! of nodes do not imply an equal future, which also depends on timers, disks and messages in flight.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use glomer_runtime::sim::{Delivery, Latency};

use super::run::{Programs, cores};
use super::{Test, Tested, Tests};
use crate::edn::Edn;
use crate::engine::journal::EventKind;
use crate::faults::plan::Plan;
use crate::faults::schedule::{NamedEffect, PlannedFault, Schedule};
use crate::faults::{ChangedFate, Fault, Faults, Kill, MessageChange};
use crate::internal::counted;
use crate::outcome::rules::Role;
use crate::outcome::search::{Threads, search};
use crate::outcome::summary::Summary;

/// By how much a late message is late: less and more than the default timeout of an rpc, 1 s.
const LATE: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(1_500)];
/// The time between an event of a node and its crash. Writes take longer to become durable.
const CRASH_AFTER: Duration = Duration::from_micros(100);
/// The time for which a crashed node is down.
const DOWN: Duration = Duration::from_millis(500);

impl Test {
    /// Tries every run with up to this number of deviations, instead of drawing faults. A deviation is one
    /// of these, while clients send requests:
    ///
    /// - A message between two nodes gets lost, or arrives 0.5 s or 1.5 s late.
    /// - A node crashes for 0.5 s: after it received a message, before or after its writes are durable, or
    ///   after it sent a message.
    ///
    /// All runs have the requests and the random numbers of one seed: the first of [`seeds`](Test::seeds), or
    /// 0. If no run fails, [`Tests`] shows how many there were and what they covered. The test also fails if
    /// the run without deviations shows nothing, for example because no request succeeds.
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
        let defaults = Plan::of(self.plan.workload.clone(), 1);
        let earlier = [
            ("rate", self.gives("rate")),
            (
                "time_limit",
                self.gives("time-limit") && self.plan.time_limit != defaults.time_limit,
            ),
            ("latency", self.plan.latency != defaults.latency),
            ("delivery", self.plan.delivery != Delivery::OnTime),
            (
                "disk_latency",
                self.plan.disk_latency != defaults.disk_latency,
            ),
            ("turn_latency", self.turn_latency.is_some()),
            (
                "recovery_time",
                self.plan.recovery_time != defaults.recovery_time,
            ),
        ];
        if self.deviations.is_none() {
            let replaced = earlier.into_iter().filter(|(_, is_set)| *is_set);
            self.replaced.extend(replaced.map(|(method, _)| {
                format!("`exhaustive` replaced the earlier `{method}`; call it after `exhaustive`")
            }));
        }
        self.deviations = Some(deviations);
        let given = self.given.clone();
        let test = if self.gives("nodes") {
            self
        } else {
            self.nodes(3)
        };
        let test = test
            .rate(2.0)
            .time_limit(Duration::from_secs(3))
            .latency(Latency::constant(Duration::from_millis(10)))
            .delivery(Delivery::OnTime)
            .disk_latency(Latency::constant(Duration::from_millis(1)))
            .turn_latency(Duration::ZERO)
            .recovery_time(Duration::from_secs(2));
        Test { given, ..test }
    }

    /// Returns a warning for each setting that a search through all runs does not use.
    fn unused_settings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.plan.faults.iter().next().is_some() {
            let text = "`exhaustive` injects its deviations instead of the faults of `nemesis`; test \
                        these without `exhaustive`";
            warnings.push(text.to_owned());
        }
        if self.gives("swarm") {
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
    pub(super) fn explore(mut self, deviations: usize, program: &Programs<'_>) -> Tests {
        let mut warnings = self.unused_settings();
        self.plan.faults = Faults::none();
        if !self.gives("probes") && !self.plan.setting.requires_progress {
            self = self.probes(false);
        }
        let seed = self.seeds.iter().flatten().next().copied().unwrap_or(0);
        let plan = self.plan_of(seed);
        let first = self.run_plan(plan.clone(), program, None);
        let choices = first.run.choices.iter();
        let drawn = choices.filter(|(name, _)| !plan.setting.choices.contains_key(*name));
        warnings.extend(drawn.map(|(name, chosen)| {
            format!(
                "`exhaustive` tries only `{name}` = {}; run the test once for each value, with `choose`",
                chosen.value
            )
        }));
        let requests = first.run.schedule.clone();
        let summary = Mutex::new(Summary::allowing_unreached(&self.optional_cases));
        let mut level = vec![Vec::new()];
        let mut refused = None;
        for left in (0..=deviations).rev() {
            (refused, level) =
                self.run_level(&level, left > 0, &requests, &plan, program, &summary);
            if refused.is_some() {
                break;
            }
        }
        if refused.is_none() && (first.is_inconclusive() || !first.examined_something()) {
            let text = "the run without deviations shows nothing; if the nodes are right, choose another \
                        seed, or raise the rate or the time limit";
            let mut first = first.with_role(Role::Search);
            if self.tolerate_unknown {
                warnings.push(text.to_owned());
            } else {
                first.note(format!("The test fails because {text}."));
                refused = Some(first);
            }
        }
        let smallest = refused
            .as_mut()
            .and_then(|refused| self.examine(refused, program));
        let summary = summary.into_inner().unwrap_or_else(PoisonError::into_inner);
        Tests {
            coverage: Some(coverage(deviations, &requests)),
            warnings,
            refused: refused.map(Box::new),
            shrunk: smallest.map(Box::new),
            ..Tests::new(self.plan.workload.name(), summary)
        }
    }

    /// Runs the requests with each list of deviations, on all cores. Returns the first failing run, and
    /// the lists of the next level.
    fn run_level(
        &self,
        level: &[Vec<Deviation>],
        has_followers: bool,
        requests: &Schedule,
        plan: &Plan,
        program: &Programs<'_>,
        summary: &Mutex<Summary>,
    ) -> (Option<Tested>, Vec<Vec<Deviation>>) {
        let next = Mutex::new(BTreeMap::new());
        let (threads, indices) = (Threads::New(cores()), 0..level.len() as u64);
        let Ok(found) = search(summary, threads, indices, |_, index| {
            let deviations = &level[index as usize];
            let schedule = deviations
                .iter()
                .fold(requests.clone(), |schedule, it| it.add_to(schedule));
            let plan = match Arc::new(schedule).plan(plan) {
                Ok(plan) => plan,
                Err(error) => panic!("invalid deviation: {error}"),
            };
            let tested = self.run_plan(plan, program, None);
            if has_followers {
                let later = self.deviations_after(&tested, deviations.last());
                let mut next = next.lock().unwrap_or_else(PoisonError::into_inner);
                next.insert(index, later);
            }
            self.step(tested)
        });
        let next = next.into_inner().unwrap_or_else(PoisonError::into_inner);
        let followers = next.into_iter().flat_map(|(index, later)| {
            let earlier: &[Deviation] = &level[index as usize];
            later.into_iter().map(move |it| [earlier, &[it]].concat())
        });
        (found.map(|(_, tested)| tested), followers.collect())
    }

    /// Returns the deviations that a run can have after its last one. Earlier ones belong to other runs, so
    /// each set of deviations comes once.
    fn deviations_after(&self, tested: &Tested, last: Option<&Deviation>) -> Vec<Deviation> {
        let Schedule {
            nodes, time_limit, ..
        } = &tested.run.schedule;
        let is_node = |name: &str| nodes.iter().any(|node| node == name);
        // A write may wait for one that is in progress.
        let durable = self.turn_latency.unwrap_or_default() + 2 * self.plan.disk_latency.mean();
        let numbers = tested.run.journal.numbers_on_links();
        let mut deviations = BTreeSet::new();
        let mut add = |time: Duration, kind| deviations.insert(Deviation { time, kind });
        // The times at which the writes of nodes are durable, unless a message shows an earlier one.
        let mut writing: BTreeSet<(&str, Duration)> = BTreeSet::new();
        for event in tested.run.journal.events() {
            let (src, dest) = (&*event.src, &*event.dest);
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
        let deviations = deviations.into_iter().filter(is_next);
        deviations.filter(|it| it.time < *time_limit).collect()
    }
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

    fn add_to(&self, mut schedule: Schedule) -> Schedule {
        match &self.kind {
            DeviationKind::Message((src, dest, number), delay) => {
                let fate = delay.map_or(ChangedFate::Drop, ChangedFate::Delay);
                schedule.with_message(&MessageChange::new(src, dest, *number, fate))
            }
            DeviationKind::Crash(node) => {
                schedule.faults.push(PlannedFault {
                    fault: Kill.name().to_owned(),
                    value: Edn::kw("one"),
                    begin: self.time,
                    end: Some(self.time + DOWN),
                    effects: vec![NamedEffect::Kill(node.clone())],
                });
                schedule
            }
        }
    }
}
