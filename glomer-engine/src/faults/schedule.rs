//! Schedules: the operations and faults of a run, in a file that can be replayed, edited and
//! shrunk.
//!
//! Each run has its schedule beside its results, as `schedule.json`:
//!
//! ```json
//! {
//!   "version": 1,
//!   "workload": "broadcast",
//!   "seed": 7,
//!   "nodes": ["n0", "n1", "n2"],
//!   "concurrency": 3,
//!   "time-limit": 20.0,
//!   "arguments": ["test", "-w", "broadcast", "--bin", "node", "--node-count", "3"],
//!   "operations": [
//!     {"thread":0,"at":0.0,"f":"broadcast","value":"1"},
//!     {"thread":1,"at":0.413,"f":"read","value":"nil"}
//!   ],
//!   "faults": [
//!     {"fault":"partition","value":":one","begin":0.0,"end":4.409,"effects":[{"partition":{"n0":["n1","n2"],"n1":["n0"],"n2":["n0"]}}]}
//!   ]
//! }
//! ```
//!
//! Times are in seconds since the first operation was due. An operation starts at its time, or when
//! its thread has completed the one before it. Thread `t` belongs to node `t` modulo the number of
//! nodes. `f`, `value` and, for further keys, `extra` are those of `history.edn`, with values in
//! EDN.
//!
//! The effects of a fault apply when it begins. A fault without an `end` lasts until the end of the
//! run, which ends all faults. Everything else, such as latencies and the random numbers of nodes,
//! follows from the seed. The schedule does not contain the final phase, which follows from the
//! workload. The file of a smallest run also has `"shrunk": true`.
//!
//! Version 2 of the format also has changes to single messages. They are faults without effects:
//! `{"fault":"message","value":"\"drop:n1:n4:3\"","begin":0.0,"effects":[]}`. See
//! [`MessageChange`](super::MessageChange).
//!
//! Version 3 also has the [options](glomer_runtime::Context::choose) of nodes, unless they have their
//! first values: `{"fault":"choice","value":"[\"pre_vote\" \"true\"]","begin":0.0,"effects":[]}`. It
//! also has the faults `hold` and `late-copy`. The effect `partition` of the first holds messages, and
//! the effect `duplicate` of the second delays the copies.
//!
//! Version 4 is that of a run with [`Delivery::InTurn`](glomer_runtime::sim::Delivery::InTurn). In its
//! replay, a node handles messages with a latency in the order of their arrival. In the replay of an earlier
//! version, the turn latency reorders the messages of different senders, as it did in the recorded run.
//!
//! Version 5 also has the kill of all nodes that follows the probes, whose `begin` has no meaning:
//! `{"fault":"power-loss","value":":after-probes","begin":0.0,"effects":[]}`. The key `keeps-order` says
//! whether messages are ordered as in version 4.
//!
//! Version 6 also has *triggers*, which are the writes that ended rounds:
//! `{"fault":"trigger","value":":acknowledged-write","begin":2.31,"end":2.36,"effects":[]}`. If a replay
//! acknowledges a write that began between these times earlier or later than `end`, the rest of the schedule
//! moves with it. Version 6 also has the fault `time-jump`. With the value `:wall-clock`, its effect `leap` sets
//! the offset of a wall clock, which may be negative.
//!
//! Version 7 also has kills inside a turn, and the fault `power-loss`. Their value is
//! `#glomer/crash {:target :one, :after-steps 3, :drops-unsynced? true}`, or a part of that. The entry of version 5
//! may have the value `[:after-probes :kill]` or `[:after-probes :power-loss]`, and then ends the nodes at the
//! acknowledgement of the last write, and not after its turn.

pub(crate) mod crashes;
pub(crate) mod edits;
mod triggers;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, Write};
use std::ops::Range;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, OpType, Process};
use glomer_checkers_core::internal::counted;
use glomer_runtime::sim::{Health, Latency};
use serde::{Deserialize, Serialize};

use self::crashes::{CRASH, Details, FinalCrash};
use super::effect::Effect;
use super::grudge::Grudge;
use super::limits::{self, MAX_SLOW};
use super::{OneMessage, Strike};
use crate::faults::schedule::edits::ScheduleExt;
use crate::version;
use crate::workloads::{AnyWorkload, Notation};

/// Newest version of the format.
pub(super) const VERSION: u64 = 7;

/// The last of the arguments of a schedule that [keeps the order](Schedule::keeps_order). A file has its
/// version or a key instead. Programs may name all fields of a schedule, so this cannot be a field.
const KEEPS_ORDER: &str = "--keeps-order";

/// Name of the faults that set an option of the nodes.
pub(super) const CHOICE: &str = "choice";

/// Name of the faults that change a single message.
pub(super) const MESSAGE: &str = "message";

/// The name of the fault that drops unsynced writes, and of the entry for any crash after the probes. A custom
/// fault may have the same name.
pub(crate) const POWER_LOSS: &str = "power-loss";

/// The name and the value of a trigger.
const TRIGGER: &str = "trigger";
const ACKNOWLEDGED_WRITE: &str = "acknowledged-write";

/// The name and the value of the fault that steps wall clocks. A custom fault may have the same name.
pub(super) const TIME_JUMP: &str = "time-jump";
pub(super) const WALL_CLOCK: &str = "wall-clock";

/// The faults whose effects keep messages until the fault ends.
pub(super) const HOLD: &str = "hold";
/// The target of an aimed fault whose links hold their messages. The user chooses the name of that fault.
pub(super) const HOLD_ONE: &str = "hold-one";
pub(super) const LATE_COPY: &str = "late-copy";

/// The indices of nodes by their names.
pub(super) type NodeIndices<'a> = BTreeMap<&'a str, usize>;

/// The operations and faults of a run, with its seed. See the [module](self).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "ScheduleFile", rename_all = "kebab-case")]
pub struct Schedule {
    /// Name of the workload.
    pub workload: String,
    /// Random seed, from which everything else follows.
    pub seed: u64,
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// Number of threads that perform operations.
    pub concurrency: usize,
    /// Duration of the main phase.
    #[serde(with = "seconds")]
    pub time_limit: Duration,
    /// Arguments of the command that created the schedule, if one did.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub arguments: Vec<String>,
    /// Operations, ordered by their times.
    pub operations: Vec<Planned>,
    /// Faults, ordered by the times at which they begin.
    pub faults: Vec<PlannedFault>,
}

/// The content of a file: a schedule and the version of its format.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct ScheduleFile {
    #[serde(default, deserialize_with = "version::known::<_, VERSION>")]
    version: u64,
    workload: String,
    #[serde(deserialize_with = "integer::deserialize")]
    seed: u64,
    nodes: Vec<String>,
    #[serde(deserialize_with = "integer::deserialize")]
    concurrency: usize,
    #[serde(with = "seconds")]
    time_limit: Duration,
    #[serde(default)]
    arguments: Vec<String>,
    pub(super) shrunk: Option<bool>,
    keeps_order: Option<bool>,
    operations: Vec<Planned>,
    faults: Vec<PlannedFault>,
}

impl From<ScheduleFile> for Schedule {
    fn from(file: ScheduleFile) -> Schedule {
        let mut schedule = Schedule {
            workload: file.workload,
            seed: file.seed,
            nodes: file.nodes,
            concurrency: file.concurrency,
            time_limit: file.time_limit,
            arguments: file.arguments,
            operations: file.operations,
            faults: file.faults,
        };
        if file.keeps_order.unwrap_or(file.version >= 4) {
            schedule.keep_order();
        }
        schedule
    }
}

/// An operation of a [`Schedule`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Planned {
    /// The thread that performs the operation.
    #[serde(deserialize_with = "integer::deserialize")]
    pub thread: usize,
    /// Time at which the operation starts, unless the thread is busy.
    #[serde(with = "seconds")]
    pub at: Duration,
    /// Function of the operation.
    pub f: String,
    /// Value of the operation.
    #[serde(with = "edn")]
    pub value: Edn,
    /// Further keys of the operation in the history.
    #[serde(default, with = "named_edn", skip_serializing_if = "Vec::is_empty")]
    pub extra: Vec<(String, Edn)>,
}

/// A fault of a [`Schedule`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedFault {
    /// Name of the fault, as `--nemesis` takes it.
    pub fault: String,
    /// Target of the fault, as in the history.
    #[serde(with = "edn")]
    pub value: Edn,
    /// Time at which the fault begins.
    #[serde(with = "seconds")]
    pub begin: Duration,
    /// Time at which the fault ends; `None` for the end of the run.
    #[serde(
        default,
        with = "maybe_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    pub end: Option<Duration>,
    /// Effects that apply when the fault begins.
    pub effects: Vec<NamedEffect>,
}

/// An [`Effect`] with the names of nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NamedEffect {
    /// Each node drops the messages of the nodes listed for it.
    Partition(BTreeMap<String, BTreeSet<String>>),
    /// Ends the partition of this fault.
    Heal,
    /// Kills a node.
    Kill(String),
    /// Starts a node.
    Start(String),
    /// Kills a node and erases its disk.
    Wipe(String),
    /// Pauses a node.
    Pause(String),
    /// Resumes a node.
    Resume(String),
    /// Loses messages between nodes with this probability.
    Loss(f64),
    /// Delivers messages between nodes twice with this probability.
    Duplicate(f64),
    /// Sets the latency of messages between nodes.
    Latency(Latency),
    /// Multiplies the latency of messages between nodes.
    Slow(f64),
    /// Makes a node's clock run at this multiple of real speed.
    Rate(String, f64),
    /// Moves a node's clock ahead by this number of seconds.
    Leap(String, f64),
    /// Sets whether a node's disk works, fails or lies.
    DiskHealth(String, Health),
    /// Sets how long a node's disk takes to make writes durable.
    DiskLatency(String, Latency),
}

impl NamedEffect {
    /// Returns the effect with the names of nodes. Returns `None` for effects on single messages.
    pub(super) fn from_effect(effect: &Effect, nodes: &[String]) -> Option<NamedEffect> {
        let name = |node: usize| nodes[node].clone();
        let named = |grudge: &Grudge| {
            let grudge = grudge.iter().map(|(node, others)| {
                let others = others.iter().map(|other| name(*other));
                (name(*node), others.collect())
            });
            grudge.collect()
        };
        Some(match effect {
            // Programs may match all variants, so the name of the fault tells `Hold`, `LateCopy` and
            // `WallClock` apart.
            Effect::Partition(grudge) | Effect::Hold(grudge) => {
                NamedEffect::Partition(named(grudge))
            }
            Effect::Heal => NamedEffect::Heal,
            Effect::Kill(node) | Effect::PowerLoss(node) => NamedEffect::Kill(name(*node)),
            Effect::Start(node) => NamedEffect::Start(name(*node)),
            Effect::Wipe(node) => NamedEffect::Wipe(name(*node)),
            Effect::Pause(node) => NamedEffect::Pause(name(*node)),
            Effect::Resume(node) => NamedEffect::Resume(name(*node)),
            Effect::Loss(p) => NamedEffect::Loss(*p),
            Effect::Duplicate(p) | Effect::LateCopy(p) => NamedEffect::Duplicate(*p),
            Effect::Latency(latency) => NamedEffect::Latency(*latency),
            Effect::Slow(factor) => NamedEffect::Slow(*factor),
            Effect::Rate(node, rate) => NamedEffect::Rate(name(*node), *rate),
            Effect::Leap(node, ahead) => NamedEffect::Leap(name(*node), ahead.as_secs_f64()),
            Effect::WallClock(node, ms) => NamedEffect::Leap(name(*node), *ms as f64 / 1e3),
            Effect::DiskHealth(node, health) => NamedEffect::DiskHealth(name(*node), *health),
            Effect::DiskLatency(node, latency) => NamedEffect::DiskLatency(name(*node), *latency),
            // The value of the fault describes these.
            Effect::DropNext(..)
            | Effect::DelayNext(..)
            | Effect::HoldNext(..)
            | Effect::Release
            | Effect::AfterSteps(_) => return None,
        })
    }

    /// Returns the effect with the numbers of nodes.
    pub(super) fn effect(&self, nodes: &NodeIndices<'_>) -> Result<Effect, String> {
        let number = |name: &String| node_index(name, nodes);
        let latency = |latency: &Latency| limits::time(latency.mean()).map(|_| *latency);
        let numbered = |grudge: &BTreeMap<String, BTreeSet<String>>| {
            let mut numbers = Grudge::new();
            for (node, others) in grudge {
                let others: Result<Vec<usize>, String> = others.iter().map(number).collect();
                numbers.insert(number(node)?, others?.into_iter().collect());
            }
            Ok::<Grudge, String>(numbers)
        };
        Ok(match self {
            NamedEffect::Partition(grudge) => Effect::Partition(numbered(grudge)?),
            NamedEffect::Heal => Effect::Heal,
            NamedEffect::Kill(node) => Effect::Kill(number(node)?),
            NamedEffect::Start(node) => Effect::Start(number(node)?),
            NamedEffect::Wipe(node) => Effect::Wipe(number(node)?),
            NamedEffect::Pause(node) => Effect::Pause(number(node)?),
            NamedEffect::Resume(node) => Effect::Resume(number(node)?),
            NamedEffect::Loss(p) => Effect::Loss(probability(*p)?),
            NamedEffect::Duplicate(p) => Effect::Duplicate(probability(*p)?),
            NamedEffect::Latency(mean) => Effect::Latency(latency(mean)?),
            NamedEffect::Slow(factor) if (0.0..=MAX_SLOW).contains(factor) => Effect::Slow(*factor),
            NamedEffect::Slow(factor) => {
                return Err(format!(
                    "{factor:?} is not a factor for latencies; use a number from 0 to {MAX_SLOW}"
                ));
            }
            NamedEffect::Rate(node, rate) if (0.001..=1_000.0).contains(rate) => {
                Effect::Rate(number(node)?, *rate)
            }
            NamedEffect::Rate(_, rate) => {
                return Err(format!(
                    "{rate:?} is not a speed for clocks; use a number from 0.001 to 1000"
                ));
            }
            NamedEffect::Leap(node, ahead) => {
                Effect::Leap(number(node)?, limits::time(time(*ahead)?)?)
            }
            NamedEffect::DiskHealth(node, health) => Effect::DiskHealth(number(node)?, *health),
            NamedEffect::DiskLatency(node, mean) => {
                Effect::DiskLatency(number(node)?, latency(mean)?)
            }
        })
    }

    /// Returns the effect with new names. `name` returns `None` for a node that is removed. Returns
    /// `None` if no node is left.
    fn renamed(&self, name: impl Fn(&str) -> Option<String>) -> Option<NamedEffect> {
        let mut effect = self.clone();
        match &mut effect {
            NamedEffect::Partition(grudge) => {
                let renamed = grudge.iter().filter_map(|(node, others)| {
                    let others: BTreeSet<String> =
                        others.iter().filter_map(|other| name(other)).collect();
                    Some((name(node)?, others)).filter(|(_, others)| !others.is_empty())
                });
                *grudge = renamed.collect();
                if grudge.is_empty() {
                    return None;
                }
            }
            NamedEffect::Kill(node)
            | NamedEffect::Start(node)
            | NamedEffect::Wipe(node)
            | NamedEffect::Pause(node)
            | NamedEffect::Resume(node)
            | NamedEffect::Rate(node, _)
            | NamedEffect::Leap(node, _)
            | NamedEffect::DiskHealth(node, _)
            | NamedEffect::DiskLatency(node, _) => *node = name(node)?,
            NamedEffect::Heal
            | NamedEffect::Loss(_)
            | NamedEffect::Duplicate(_)
            | NamedEffect::Latency(_)
            | NamedEffect::Slow(_) => {}
        }
        Some(effect)
    }
}

fn node_index(name: &str, nodes: &NodeIndices<'_>) -> Result<usize, String> {
    let found = nodes.get(name).copied();
    found.ok_or_else(|| format!("unknown node {name:?}; use a name in \"nodes\""))
}

fn probability(p: f64) -> Result<f64, String> {
    let fits = (0.0..=1.0).contains(&p);
    fits.then_some(p)
        .ok_or_else(|| format!("{p:?} is not a probability; use a number from 0 to 1"))
}

impl Schedule {
    /// Returns the indices of the nodes by their names.
    pub(super) fn node_indices(&self) -> NodeIndices<'_> {
        let nodes = self.nodes.iter().enumerate();
        nodes.map(|(index, name)| (name.as_str(), index)).collect()
    }

    /// Returns whether the turn latency keeps the order of all messages to a node, if they have a latency.
    pub(crate) fn keeps_order(&self) -> bool {
        self.arguments
            .last()
            .is_some_and(|word| word == KEEPS_ORDER)
    }

    /// Makes the replay [keep the order](Schedule::keeps_order).
    pub(super) fn keep_order(&mut self) {
        if !self.keeps_order() {
            self.arguments.push(KEEPS_ORDER.to_owned());
        }
    }

    /// Adds the operations that clients invoked in these entries of a history.
    pub(crate) fn add_invoked(&mut self, entries: &[Op]) {
        let invocations = entries.iter().filter(|op| op.kind == OpType::Invoke);
        self.operations.extend(invocations.filter_map(|op| {
            let Process::Client(process) = op.process else {
                return None;
            };
            Some(Planned {
                // Process `p` belongs to thread `p` modulo the number of threads.
                thread: usize::try_from(process)
                    .ok()?
                    .checked_rem(self.concurrency)?,
                at: Duration::from_nanos(op.time.unsigned_abs()),
                f: op.f.clone(),
                value: op.value.clone(),
                extra: op.extra.clone(),
            })
        }));
    }

    pub(crate) fn end_fault(&mut self, fault: &str, at: Duration) {
        let mut planned = self.faults.iter_mut().rev();
        if let Some(active) =
            planned.find(|planned| planned.fault == fault && planned.end.is_none())
        {
            active.end = Some(at);
        }
    }

    /// Returns the operations of each thread with their times, in order.
    pub(crate) fn queues(&self) -> Vec<VecDeque<(Duration, Notation)>> {
        let mut operations: Vec<&Planned> = self.operations.iter().collect();
        operations.sort_by_key(|op| op.at);
        let mut queues = vec![VecDeque::new(); self.concurrency];
        for op in operations {
            queues[op.thread].push_back((op.at, op.notation()));
        }
        queues
    }

    /// Describes the size: `412 operations, 14 faults`.
    pub fn size(&self) -> String {
        let changes = self
            .faults
            .iter()
            .filter(|fault| fault.meaning() == Meaning::Message);
        let changes = changes.count();
        let mut size = format!(
            "{}, {}",
            counted(self.operations.len(), "operation"),
            counted(
                self.faults
                    .iter()
                    .filter(|planned| planned.is_fault())
                    .count(),
                "fault"
            )
        );
        if changes > 0 {
            size += &format!(", {}", counted(changes, "changed message"));
        }
        size += match self.final_crash() {
            Some(FinalCrash::PowerLoss) => ", a power loss of all nodes",
            Some(_) => ", a kill of all nodes",
            None => "",
        };
        for (name, value) in self.choices() {
            size += &format!(", {name} = {value}");
        }
        size
    }

    /// Returns the JSON of the schedule, with a line for each operation and each fault.
    ///
    /// # Errors
    /// If a number is not finite.
    pub fn to_json(&self) -> serde_json::Result<String> {
        let mut text = Vec::new();
        self.write_json(self.command(), false, &mut text)
            .map_err(serde_json::Error::io)?;
        Ok(String::from_utf8_lossy(&text).into_owned())
    }
}

/// Writes a JSON array with a line for each item.
fn write_lines(items: &[impl Serialize], output: &mut impl Write) -> io::Result<()> {
    for (number, item) in items.iter().enumerate() {
        write!(output, "{}\n    ", if number == 0 { "[" } else { "," })?;
        serde_json::to_writer(&mut *output, item)?;
    }
    write!(output, "{}", if items.is_empty() { "[]" } else { "\n  ]" })
}

/// The kinds of entries in [`Schedule::faults`]. Files and programs have only the fields of [`PlannedFault`],
/// so some names of faults are reserved.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Meaning {
    /// A fault that applies its effects unchanged.
    Plain,
    /// A fault whose partition holds messages.
    Hold,
    /// A fault whose duplicates come late.
    LateCopy,
    /// An option of the nodes.
    Choice,
    /// A change to a single message.
    Message,
    /// The crash of all nodes after the probes.
    FinalCrash(FinalCrash),
    /// A fault whose kills land inside a turn, or drop unsynced writes.
    Crash,
    /// A write that the rest of the schedule follows.
    Trigger,
    /// A fault whose leaps set wall clocks.
    TimeJump,
}

impl PlannedFault {
    /// Returns what this entry of a schedule is. No other code reads that from its name.
    pub(super) fn meaning(&self) -> Meaning {
        if self.fault == POWER_LOSS
            && let Some(crash) = FinalCrash::from_value(&self.value)
        {
            return Meaning::FinalCrash(crash);
        }
        match (self.fault.as_str(), &self.value) {
            (CHOICE, _) => Meaning::Choice,
            (MESSAGE, _) => Meaning::Message,
            (_, Edn::Tagged(tag, _)) if tag == CRASH => Meaning::Crash,
            (TRIGGER, Edn::Keyword(event)) if event == ACKNOWLEDGED_WRITE => Meaning::Trigger,
            (TIME_JUMP, Edn::Keyword(clock)) if clock == WALL_CLOCK => Meaning::TimeJump,
            (LATE_COPY, _) => Meaning::LateCopy,
            (HOLD, _) => Meaning::Hold,
            (_, Edn::Keyword(target)) if target == HOLD_ONE => Meaning::Hold,
            _ => Meaning::Plain,
        }
    }

    /// Returns whether this entry is a fault of the main phase, as opposed to an option of the nodes, a
    /// change to a message, a trigger or the crash after the probes.
    pub fn is_fault(&self) -> bool {
        !matches!(
            self.meaning(),
            Meaning::Choice | Meaning::Message | Meaning::FinalCrash(_) | Meaning::Trigger
        )
    }

    /// Returns the effects with the numbers of nodes.
    ///
    /// # Errors
    /// If a node is unknown, or a number exceeds its limits.
    pub(super) fn effects(&self, nodes: &NodeIndices<'_>) -> Result<Vec<Effect>, String> {
        let effects = self.effects.iter().map(|effect| {
            if let (Meaning::TimeJump, NamedEffect::Leap(node, offset)) = (self.meaning(), effect) {
                limits::time(time(offset.abs())?)?;
                let millis = (offset * 1e3).round() as i64;
                return Ok(Effect::WallClock(node_index(node, nodes)?, millis));
            }
            Ok(match (self.meaning(), effect.effect(nodes)?) {
                (Meaning::Hold, Effect::Partition(grudge)) => Effect::Hold(grudge),
                (Meaning::LateCopy, Effect::Duplicate(p)) => Effect::LateCopy(p),
                (_, effect) => effect,
            })
        });
        let mut effects = effects.collect::<Result<Vec<Effect>, String>>()?;
        let one_message = OneMessage::effect_of(&self.value, |name| nodes.get(name).copied());
        if let Some(Effect::DelayNext(.., by)) = &one_message {
            limits::time(*by)?;
        }
        effects.extend(one_message);
        if let Some(details) = Details::from_value(&self.value)? {
            details.apply(&mut effects);
        }
        Ok(effects)
    }

    /// Returns the beginning of the fault.
    ///
    /// # Errors
    /// As [`effects`](Self::effects).
    pub(super) fn strike(&self, nodes: &NodeIndices<'_>) -> Result<Strike, String> {
        let details = Details::from_value(&self.value)?;
        Ok(Strike {
            value: details.map_or_else(|| self.value.clone(), |details| details.target),
            effects: self.effects(nodes)?,
            done: None,
        })
    }

    /// Checks times, names and numbers, and returns the effects.
    ///
    /// # Errors
    /// If one of them is invalid.
    pub(super) fn checked(&self, nodes: &NodeIndices<'_>) -> Result<Vec<Effect>, String> {
        limits::time(self.begin)?;
        limits::time(self.end.unwrap_or_default())?;
        if self.meaning() == Meaning::Message {
            self.message(nodes)?;
        }
        if self.meaning() == Meaning::Trigger && self.trigger().is_none() {
            return Err(
                "a trigger needs an \"end\" that is not before its \"begin\", and no effects"
                    .to_owned(),
            );
        }
        if self.meaning() == Meaning::Choice && self.choice().is_none() {
            return Err(
                r#"a choice needs a name and a value, such as ["pre_vote" "true"]"#.to_owned(),
            );
        }
        self.effects(nodes)
    }
}

impl Planned {
    /// Returns the operation as the history notes it.
    #[doc(hidden)]
    pub fn notation(&self) -> Notation {
        Notation {
            f: self.f.clone(),
            value: self.value.clone(),
            extra: self.extra.clone(),
        }
    }
}

fn time(seconds: f64) -> Result<Duration, String> {
    Duration::try_from_secs_f64(seconds)
        .map_err(|_| format!("{seconds:?} is not a time; use seconds from 0 upwards"))
}

/// An integer that is not negative.
mod integer {
    use std::fmt;

    use serde::de::{Deserializer, Error, Visitor};

    struct IntegerVisitor;

    impl Visitor<'_> for IntegerVisitor {
        type Value = u64;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "an integer from 0 to {}", u64::MAX)
        }

        fn visit_u64<E: Error>(self, number: u64) -> Result<u64, E> {
            Ok(number)
        }
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>, T: TryFrom<u64>>(
        input: D,
    ) -> Result<T, D::Error> {
        let number = input.deserialize_u64(IntegerVisitor)?;
        T::try_from(number).map_err(|_| D::Error::custom(format!("{number} is too large")))
    }
}

/// A duration as a number of seconds.
mod seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(super) fn serialize<S: Serializer>(time: &Duration, output: S) -> Result<S::Ok, S::Error> {
        output.serialize_f64(time.as_secs_f64())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Duration, D::Error> {
        super::time(f64::deserialize(input)?).map_err(de::Error::custom)
    }
}

/// An optional duration as a number of seconds.
mod maybe_seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

    pub(super) fn serialize<S: Serializer>(
        time: &Option<Duration>,
        output: S,
    ) -> Result<S::Ok, S::Error> {
        time.map(|time| time.as_secs_f64()).serialize(output)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Option<Duration>, D::Error> {
        let seconds = Option::<f64>::deserialize(input)?;
        seconds
            .map(super::time)
            .transpose()
            .map_err(de::Error::custom)
    }
}

/// A value as EDN text.
mod edn {
    use glomer_checkers_core::edn::Edn;
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::workloads::text::excerpt;

    pub(super) fn serialize<S: Serializer>(value: &Edn, output: S) -> Result<S::Ok, S::Error> {
        output.collect_str(value)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Edn, D::Error> {
        parsed(&String::deserialize(input)?)
    }

    pub(super) fn parsed<E: de::Error>(text: &str) -> Result<Edn, E> {
        Edn::parse(text).map_err(|error| {
            let text = excerpt(text.as_bytes());
            E::custom(format!("the value {text:?} is not EDN: {error}"))
        })
    }
}

/// Named values as EDN strings.
mod named_edn {
    use std::collections::BTreeMap;

    use glomer_checkers_core::edn::Edn;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(
        values: &[(String, Edn)],
        output: S,
    ) -> Result<S::Ok, S::Error> {
        output.collect_map(values.iter().map(|(name, value)| (name, value.to_string())))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Vec<(String, Edn)>, D::Error> {
        let texts = BTreeMap::<String, String>::deserialize(input)?;
        let texts = texts.into_iter();
        texts
            .map(|(name, text)| Ok((name, super::edn::parsed(&text)?)))
            .collect()
    }
}
