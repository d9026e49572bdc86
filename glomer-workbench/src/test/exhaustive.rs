//! Tries all runs with a few deviations, one after the other, instead of drawing faults.
//!
//! A deviation is a message between nodes that gets lost or arrives late, or the crash of a node after it
//! received a message. The runs with two deviations follow from those with one, and so on. A run in which
//! the nodes had the same states as in an earlier one has no followers, since they would repeat those of the
//! other.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use glomer_runtime::sim::{Delivery, Host, Invariant, Latency, find_first};

use super::run::Programs;
use super::{Test, Tested, Tests};
use crate::edn::Edn;
use crate::engine::journal::EventKind;
use crate::faults::schedule::{NamedEffect, PlannedFault, Schedule};
use crate::faults::{ChangedFate, Fault, Kill, MessageChange};
use crate::outcome::summary::Summary;
use crate::verdict::Validity;

/// By how much a late message is late. Others overtake it, and most timeouts of protocols pass.
const LATE: Duration = Duration::from_millis(500);
/// The time between a message and the crash of its receiver. Its writes are not durable yet.
const CRASH_AFTER: Duration = Duration::from_micros(100);
/// The time for which a crashed node is down.
const DOWN: Duration = Duration::from_millis(500);

impl Test {
    /// Tries every run with up to this number of deviations, instead of drawing faults: a message between
    /// nodes gets lost or arrives late, or a node crashes after it received a message. If no run fails,
    /// [`Tests`] shows how many there were.
    ///
    /// This suits small clusters with few requests, so it sets 3 nodes with a client each, about 6
    /// operations in 3 s, and a latency of 10 ms. To change these except the nodes, call the methods for them after this one. The number of runs grows
    /// with its power: one deviation takes hundreds of runs, two take ten thousands.
    ///
    /// States that are `Debug` or `Serialize` make the search faster: it follows runs in which nodes have the
    /// same states only once.
    ///
    /// ```
    /// # use std::collections::BTreeSet;
    /// # use glomer_runtime::prelude::*;
    /// use glomer_workbench::{Test, workloads};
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
        self.deviations = Some(deviations);
        let test = if self.given.nodes {
            self
        } else {
            self.nodes(3)
        };
        test.rate(2.0)
            .time_limit(Duration::from_secs(3))
            .latency(Latency::constant(Duration::from_millis(10)))
            .delivery(Delivery::OnTime)
            .disk_latency(Latency::constant(Duration::from_millis(1)))
            .turn_latency(Duration::ZERO)
            .recovery_time(Duration::from_secs(2))
    }

    /// Tries all runs, and returns the first that fails.
    pub(super) fn explore(&self, program: &Programs<'_>, seed: u64) -> Tests {
        let deviations = self.deviations.unwrap_or(0);
        let mut count = BTreeMap::new();
        let mut seen = HashSet::new();
        let mut level = vec![None];
        let mut refused = None;
        for deviation in 0..=deviations {
            let (found, tried) = self.run_level(&level, program, seed);
            for explored in tried.values() {
                *count.entry(explored.validity).or_insert(0) += 1;
            }
            if found.is_some() || deviation == deviations {
                refused = found;
                break;
            }
            level = Vec::new();
            for (_, explored) in tried {
                if seen.insert(explored.states) {
                    level.extend(explored.followers().map(Some));
                }
            }
        }
        let smallest = refused
            .as_mut()
            .and_then(|refused| self.examine(refused, program));
        Tests {
            deviations: Some(deviations),
            refused: refused.map(Box::new),
            smallest: smallest.map(Box::new),
            ..Tests::new(self.plan.workload.name(), count, Summary::default())
        }
    }

    /// Runs these schedules on all cores. Returns the first failing run, and all runs before it.
    fn run_level(
        &self,
        level: &[Option<Schedule>],
        program: &Programs<'_>,
        seed: u64,
    ) -> (Option<Tested>, BTreeMap<u64, Explored>) {
        let tried = Mutex::new(BTreeMap::new());
        let found = find_first(0..level.len() as u64, |index| {
            let schedule = level[index as usize].as_ref();
            let (tested, explored) = self.explore_one(schedule, program, seed);
            let has_failed = explored.validity == Validity::False;
            let mut tried = tried.lock().unwrap_or_else(PoisonError::into_inner);
            tried.insert(index, explored);
            has_failed.then_some(tested)
        });
        let mut tried = tried.into_inner().unwrap_or_else(PoisonError::into_inner);
        if let Some((index, _)) = &found {
            tried.retain(|other, _| other <= index);
        }
        (found.map(|(_, tested)| tested), tried)
    }

    fn explore_one(
        &self,
        schedule: Option<&Schedule>,
        program: &Programs<'_>,
        seed: u64,
    ) -> (Tested, Explored) {
        let plan = self.plan_of(seed);
        let plan = match schedule.map(|schedule| Arc::new(schedule.clone()).plan(&plan)) {
            Some(Ok(plan)) => plan,
            Some(Err(error)) => panic!("invalid deviation: {error}"),
            None => plan,
        };
        let states = Rc::new(Cell::new(0));
        let digest = digest_of_states(Rc::clone(&states));
        let tested = self.run_plan_with(plan, program, vec![digest], None);
        let after = schedule.and_then(|schedule| schedule.faults.last());
        let explored = Explored {
            validity: tested.validity(),
            states: states.get(),
            places: places(&tested, after.map_or(Duration::ZERO, |fault| fault.begin)),
            schedule: tested.run.schedule.clone(),
        };
        (tested, explored)
    }
}

/// A run, as far as its followers need it.
struct Explored {
    validity: Validity,
    /// A digest of all states that nodes had, in order.
    states: u64,
    /// Where a further deviation is possible.
    places: Vec<Place>,
    schedule: Schedule,
}

/// A place for a deviation, with its time.
enum Place {
    Message(Duration, MessageChange),
    Crash(Duration, String),
}

impl Explored {
    /// Returns the schedules with one more deviation.
    fn followers(self) -> impl Iterator<Item = Schedule> {
        let Explored {
            schedule, places, ..
        } = self;
        places.into_iter().map(move |place| {
            let mut follower = schedule.clone();
            match place {
                Place::Message(time, change) => {
                    follower = follower.with_message(&change);
                    // The order of deviations is that of their times. The time has no other effect.
                    if let Some(added) = follower.faults.last_mut() {
                        added.begin = time;
                    }
                }
                Place::Crash(time, node) => follower.faults.push(PlannedFault {
                    fault: Kill.name().to_owned(),
                    value: Edn::kw("one"),
                    begin: time,
                    end: Some(time + DOWN),
                    effects: vec![NamedEffect::Kill(node)],
                }),
            }
            follower
        })
    }
}

/// Returns the places for deviations after a time.
fn places(tested: &Tested, after: Duration) -> Vec<Place> {
    let nodes: BTreeSet<&str> = tested
        .run
        .schedule
        .nodes
        .iter()
        .map(String::as_str)
        .collect();
    let end = tested.run.schedule.time_limit;
    let numbers = tested.run.journal.numbers_on_links();
    let mut places = Vec::new();
    for event in tested.run.journal.events() {
        let (src, dest) = (&*event.src, &*event.dest);
        let between_nodes = nodes.contains(src) && nodes.contains(dest) && src != dest;
        let time = Duration::from_nanos(event.time.max(0).unsigned_abs());
        if event.time < 0 || time < after || time > end {
            continue;
        }
        match event.kind {
            EventKind::Send if between_nodes => {
                for fate in [ChangedFate::Drop, ChangedFate::Delay(LATE)] {
                    let change = MessageChange::new(src, dest, numbers[&event.id], fate);
                    places.push(Place::Message(time, change));
                }
            }
            EventKind::Recv if nodes.contains(dest) => {
                places.push(Place::Crash(time + CRASH_AFTER, dest.to_owned()));
            }
            _ => {}
        }
    }
    places
}

/// Returns an invariant that always holds, and keeps a digest of the states that nodes had.
fn digest_of_states(digest: Rc<Cell<u64>>) -> Invariant {
    let mut last: HashMap<usize, Option<String>> = HashMap::new();
    let mut turns = 0_u64;
    Invariant::of_host(move |host: &Host, _, node| {
        let state = host.state_text(node);
        if last.get(&node) == Some(&state) && state.is_some() {
            return;
        }
        let mut hasher = DefaultHasher::new();
        (digest.get(), node, &state).hash(&mut hasher);
        if state.is_none() {
            // Without a text, any turn may have changed the state.
            turns += 1;
            turns.hash(&mut hasher);
        }
        digest.set(hasher.finish());
        last.insert(node, state);
    })
}
