//! Reads a journal once and finds what the diagram needs before its first arrow: the lanes, where
//! its parts begin, and which of them fit on the page.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use glomer_engine::internal::engine::journal::{EventKind, Journal};
use glomer_engine::internal::period::FaultPeriod;

use super::bodies::Bodies;
use super::node_events::NodeEvent;
use super::{Kind, Step, steps};

/// Maximum number of steps in a part, and size of its bodies after which a part ends.
const MAX_STEPS: usize = 2_000;
const ENOUGH_BYTES: usize = 512 << 10;
/// Approximate size of an arrow without its body.
const ARROW_BYTES: usize = 70;

/// The steps from one to the one before the next part.
pub(super) struct PartSteps {
    /// The first step.
    pub(super) first: usize,
    /// The time of that step.
    pub(super) time: i64,
    /// Approximate size of the arrows and bodies in bytes.
    bytes: usize,
}

/// What the diagram needs to know about all events.
#[derive(Default)]
pub(super) struct Survey<'a> {
    /// Whether `init` and its reply are steps.
    pub(super) with_init: bool,
    /// The names of senders and receivers, in the order of the lanes.
    pub(super) names: Vec<Arc<str>>,
    pub(super) steps: usize,
    /// The time of the last step.
    pub(super) last: i64,
    /// There is at least one part.
    pub(super) parts: Vec<PartSteps>,
    /// The number of ends of each message that does not have exactly one.
    pub(super) ends: HashMap<u64, usize>,
    /// The steps at which the marked messages were sent, by their numbers.
    pub(super) marked: BTreeMap<u64, usize>,
    /// These steps with their times, in order.
    pub(super) marks: Vec<(usize, i64)>,
    /// The steps at which the marked messages ended, by their numbers and the times of the ends.
    pub(super) marked_ends: HashMap<(u64, i64), usize>,
    /// For each fault, its first step, if an event took place during it.
    pub(super) faults: Vec<Option<usize>>,
    /// Number of messages whose bodies are truncated.
    pub(super) cut: usize,
    /// The events of nodes, with their steps.
    pub(super) of_nodes: Vec<(usize, NodeEvent<'a>)>,
}

impl<'a> Survey<'a> {
    /// Like Maelstrom's diagram, this one leaves out `init` and its reply, unless the run ended
    /// before that.
    pub(super) fn new(
        journal: &'a Journal,
        of_nodes: &[NodeEvent<'a>],
        faults: &[FaultPeriod],
        marked: &[u64],
    ) -> Survey<'a> {
        let marked: HashSet<u64> = marked.iter().copied().collect();
        let survey = Survey::read(journal, of_nodes, false, faults, &marked);
        match survey.steps - of_nodes.len() {
            0 => Survey::read(journal, of_nodes, true, faults, &marked),
            _ => survey,
        }
    }

    fn read(
        journal: &'a Journal,
        of_nodes: &[NodeEvent<'a>],
        with_init: bool,
        faults: &[FaultPeriod],
        marked: &HashSet<u64>,
    ) -> Survey<'a> {
        let mut survey = Survey {
            with_init,
            ..Survey::default()
        };
        let mut names: HashSet<Arc<str>> = HashSet::new();
        // The messages in flight, each with the part in which it was sent.
        let mut open: HashMap<u64, usize> = HashMap::new();
        let mut bodies = Bodies::default();
        let mut bounds = Bounds::new(faults);
        for (step, event) in steps(journal, of_nodes.iter().copied(), with_init) {
            let time = match &event {
                Step::Network(event) => event.time,
                Step::Node(event) => event.time(),
            };
            let is_next = survey
                .parts
                .last()
                .is_none_or(|part| step - part.first == MAX_STEPS || bodies.bytes >= ENOUGH_BYTES);
            if is_next {
                bodies = Bodies::default();
                survey.parts.push(PartSteps {
                    first: step,
                    time,
                    bytes: 0,
                });
            }
            bounds.pass(time, step);
            survey.steps = step + 1;
            survey.last = time;
            let event = match event {
                Step::Network(event) => event,
                Step::Node(event) => {
                    names.insert(event.node().into());
                    survey.of_nodes.push((step, event));
                    continue;
                }
            };
            for name in [&event.src, &event.dest] {
                if !names.contains(name) {
                    names.insert(name.clone());
                }
            }
            let number = survey.parts.len() - 1;
            let part = &mut survey.parts[number];
            if event.kind == EventKind::Send {
                let before = bodies.bytes;
                bodies.add(&event.src, &event.body);
                part.bytes += ARROW_BYTES + bodies.bytes - before;
                open.insert(event.id, number);
                survey.cut += usize::from(event.is_truncated);
                if marked.contains(&event.id) {
                    survey.marked.insert(event.id, step);
                    survey.marks.push((step, event.time));
                }
            } else {
                if marked.contains(&event.id) {
                    survey.marked_ends.insert((event.id, event.time), step);
                }
                let sent = open.remove(&event.id);
                if sent.is_none() {
                    // A duplicate.
                    *survey.ends.entry(event.id).or_insert(1) += 1;
                }
                if sent != Some(number) {
                    part.bytes += ARROW_BYTES + event.body.len();
                }
            }
        }
        if survey.parts.is_empty() {
            survey.parts.push(PartSteps {
                first: 0,
                time: 0,
                bytes: 0,
            });
        }
        survey.ends.extend(open.into_keys().map(|id| (id, 0)));
        survey.faults = bounds.first_steps(faults, survey.steps);
        survey.names = in_order(names);
        survey
    }

    /// Returns the number of the part that has a step.
    pub(super) fn part(&self, step: usize) -> usize {
        self.parts.partition_point(|part| part.first <= step) - 1
    }

    /// Returns the parts that fit into this size in bytes. The first part always does. The parts
    /// with the failure of a node and with these messages come next, then their neighbours, then the
    /// others from the start of the run on.
    pub(super) fn fitting(&self, cited: &[u64], max_bytes: u64) -> BTreeSet<usize> {
        let failure =
            (self.of_nodes.iter()).find(|(_, event)| matches!(event, NodeEvent::Failure(_)));
        let messages = cited.iter().filter_map(|id| self.marked.get(id));
        let steps = failure.map(|(step, _)| step).into_iter().chain(messages);
        let with_cited: Vec<usize> = steps.map(|step| self.part(*step)).collect();
        let beside = with_cited
            .iter()
            .flat_map(|part| [part + 1, part.saturating_sub(1)]);
        let wanted = with_cited
            .iter()
            .copied()
            .chain(beside)
            .chain(0..self.parts.len());
        let mut fitting = BTreeSet::from([0]);
        let mut left = max_bytes;
        for part in wanted.filter(|part| *part < self.parts.len()) {
            if fitting.contains(&part) {
                continue;
            }
            let Some(rest) = left.checked_sub(self.parts[part].bytes as u64) else {
                break;
            };
            left = rest;
            fitting.insert(part);
        }
        fitting
    }
}

/// Finds the first steps at or after given times.
struct Bounds {
    /// The times that are not reached, the latest first.
    times: Vec<i64>,
    steps: HashMap<i64, usize>,
}

impl Bounds {
    fn new(faults: &[FaultPeriod]) -> Bounds {
        let stops = faults.iter().filter_map(|fault| fault.stop);
        let past = stops.map(|stop| stop.saturating_add(1));
        let mut times: Vec<i64> = faults.iter().map(|fault| fault.start).chain(past).collect();
        times.sort_unstable_by(|one, other| other.cmp(one));
        Bounds {
            times,
            steps: HashMap::new(),
        }
    }

    fn pass(&mut self, time: i64, step: usize) {
        while let Some(bound) = self.times.pop_if(|bound| *bound <= time) {
            self.steps.entry(bound).or_insert(step);
        }
    }

    fn first_steps(&self, faults: &[FaultPeriod], end: usize) -> Vec<Option<usize>> {
        let step = |time: i64| self.steps.get(&time).copied().unwrap_or(end);
        let firsts = faults.iter().map(|fault| {
            let first = step(fault.start);
            let past = fault.stop.map_or(end, |stop| step(stop.saturating_add(1)));
            (first < past).then_some(first)
        });
        firsts.collect()
    }
}

/// Returns names in the order of the lanes: clients, nodes, services. As in Maelstrom's diagram,
/// `n2` comes before `n10`.
fn in_order(names: HashSet<Arc<str>>) -> Vec<Arc<str>> {
    let mut names: Vec<Arc<str>> = names.into_iter().collect();
    names.sort_by_cached_key(|name| {
        let is_digit = |c: char| c.is_ascii_digit();
        let (letters, rest) = name.split_at(name.find(is_digit).unwrap_or(name.len()));
        let digits = rest.split(|c| !is_digit(c)).next().unwrap_or_default();
        let number = digits.parse::<u64>().ok();
        (
            Kind::from_name(name),
            letters.to_owned(),
            number,
            name.clone(),
        )
    });
    names
}
