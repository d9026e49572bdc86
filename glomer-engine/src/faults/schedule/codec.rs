//! Converts between a [`Script`] and its [`Schedule`].
//!
//! Files and programs have only the fields of [`PlannedFault`]. So everything but the operations poses as a fault,
//! under a reserved name or with a tagged value. No other code knows these names and tags. A script is never
//! stored, so it may change in any way that this module can encode.
//!
//! # Versions
//!
//! A file states the lowest version that can express its content.
//!
//! | version | adds |
//! | --- | --- |
//! | 2 | a change to one message: `{"fault":"message","value":"\"drop:n1:n4:3\"","begin":0.0,"effects":[]}` |
//! | 3 | the fault `choice` for a node option, with a value such as `["pre_vote" "true"]`; `hold`, whose effect `partition` holds messages; `late-copy`, whose effect `duplicate` delays the copies |
//! | 4 | the message order of `--delivery in-turn` |
//! | 5 | the final crash, with the value `:after-probes` |
//! | 6 | triggers; `time-jump`, where the value `:wall-clock` and the effect `{"leap":["n0",-1.5]}` set a node's wall clock 1.5 s behind the true time |
//! | 7 | kills inside a turn, `power-loss`, and the final crashes `[:after-probes :kill]` and `[:after-probes :power-loss]` |
//! | 8 | `:from-step` and `:in-restart` |
//! | 9 | `:never` in `:from-step`, and `?` for one letter, digit or underscore of a path |
//! | 10 | shapes such as `?{8}.tmp` in `:from-step` |
//! | 11 | the tag `#glomer/timing`, with `:tail-latency` or `:any-order?` |
//! | 12 | draws by time, unless the key `draws-by-count` is set; the key `shuffles-links` in place of `:any-order?` |
//!
//! Old files replay as they were recorded:
//!
//! - Messages keep their recorded order, except that `init` always comes first. So below version 4, `--turn-latency`
//!   reorders the messages of different senders even with `--delivery in-turn`. From version 5 on, the key
//!   `keeps-order` says which of the two orders applies.
//! - After a pause, messages keep their order of arrival, unless the file has `shuffles-links`, or any pause has
//!   `:any-order? true`.
//! - Below version 12, a random draw depends on the number of earlier draws in its stream.
//! - A plain `:after-probes` kills the nodes after the turn that acknowledged the last write, and keeps unsynced
//!   writes. The later forms kill them at the acknowledgement.
//! - A kill without `:from-step` lands and tears as in version 7: it counts neither syncs nor received messages, and
//!   leaves no zeros. But every replay has today's rules for syncs.
//!
//! In `:from-step`, `:receive` names a message of a peer. A rename has its new name as its path, and the disk folder
//! itself is `.`. If a replay never reaches the crash point, it gets a caveat. The schedule that such a run stores has
//! `:from-step :never` instead, which waits as long and gets no caveat.

mod effects;
mod timing;

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Cast, counted};
use glomer_runtime::sim::{Chosen, MessageChange};

use self::effects::CRASH;
pub(in crate::faults) use self::effects::one_message_value;
pub(crate) use self::effects::step_value;
use super::check::ScheduleError;
use super::{PlannedFault, Schedule};
use crate::faults::script::{Episode, FinalCrash, Script};
use crate::faults::{Aimed, Effect, Fault, Hold, LateCopy, PowerLoss, TimeJump, limits};

/// Newest version of the format.
pub(super) const VERSION: u64 = 12;

/// The *flags* of a schedule: words after its arguments that stand for the fields of [`Script`] with the same names. A file
/// has its version or a key instead. Most new schedules have none.
pub(super) const FLAGS: [&str; 3] = [KEEPS_ORDER, SHUFFLES_LINKS, DRAWS_BY_COUNT];
pub(super) const KEEPS_ORDER: &str = "--keeps-order";
pub(super) const SHUFFLES_LINKS: &str = "--shuffles-links";
pub(in crate::faults) const DRAWS_BY_COUNT: &str = "--draws-by-count";

/// Returns those [`FLAGS`] that are set.
pub(super) fn flags(are_set: [bool; 3]) -> impl Iterator<Item = String> {
    let flags = FLAGS.into_iter().zip(are_set);
    flags
        .filter(|(_, is_set)| *is_set)
        .map(|(flag, _)| flag.to_owned())
}

const CHOICE: &str = "choice";
const MESSAGE: &str = "message";
const TRIGGER: &str = "trigger";
const ACKNOWLEDGED_WRITE: &str = "acknowledged-write";
const AFTER_PROBES: &str = "after-probes";

/// Maximum number of nodes that an error lists.
const MAX_LISTED: usize = 20;

/// The indices of nodes by their names.
type NodeIndices<'a> = BTreeMap<&'a str, usize>;

/// The kinds of entries in [`Schedule::faults`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum Meaning {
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

impl Script {
    /// Reads a schedule. All its nodes serve clients, because only its settings can say otherwise.
    ///
    /// # Errors
    /// If an entry of its faults is invalid.
    pub fn decode(schedule: &Schedule) -> Result<Script, ScheduleError> {
        Ok(Script {
            operations: schedule.operations.clone(),
            ..Script::decode_faults(schedule)?
        })
    }

    /// Like [`decode`](Script::decode), without a copy of the operations.
    ///
    /// # Errors
    /// As `decode`.
    pub fn decode_faults(schedule: &Schedule) -> Result<Script, ScheduleError> {
        let mut script = Script {
            workload: schedule.workload.clone(),
            seed: schedule.seed,
            cast: Cast::new(schedule.nodes.clone(), schedule.concurrency),
            time_limit: schedule.time_limit,
            keeps_order: schedule.has_flag(KEEPS_ORDER),
            shuffles_links: schedule.has_flag(SHUFFLES_LINKS),
            draws_by_count: schedule.has_flag(DRAWS_BY_COUNT),
            ..Script::default()
        };
        let nodes = schedule.node_indices();
        let mut ahead = Duration::ZERO;
        for (index, entry) in schedule.faults.iter().enumerate() {
            let added = script.add_entry(entry, &nodes, &mut ahead);
            added.map_err(|problem| ScheduleError::at("faults", index, problem))?;
        }

        script
            .triggers
            .sort_by_key(|write| (write.start, write.end));
        if let Some(pair) = script
            .triggers
            .windows(2)
            .find(|pair| pair[1].start < pair[0].end)
        {
            let is_first = |entry: &PlannedFault| entry.trigger().as_ref() == Some(&pair[0]);
            let index = schedule.faults.iter().position(is_first).unwrap_or(0);
            let problem = "the trigger ends after the next one has begun; lower its \"end\"";
            return Err(ScheduleError::at("faults", index, problem));
        }
        Ok(script)
    }

    /// `ahead` is the sum of all leaps of clocks so far.
    fn add_entry(
        &mut self,
        entry: &PlannedFault,
        nodes: &NodeIndices<'_>,
        ahead: &mut Duration,
    ) -> Result<(), String> {
        limits::time(entry.begin)?;
        limits::time(entry.end.unwrap_or_default())?;
        match entry.meaning() {
            Meaning::Choice => {
                let (name, value) = entry
                    .choice()
                    .ok_or(r#"a choice needs a name and a value, such as ["pre_vote" "true"]"#)?;
                self.choices.insert(name.to_owned(), value.to_owned());
            }
            Meaning::Message => self.message_changes.push(entry.message(nodes)?),
            Meaning::FinalCrash(crash) => self.final_crash = self.final_crash.or(Some(crash)),
            Meaning::Trigger => self.triggers.push(entry.trigger().ok_or(
                "a trigger needs an \"end\" that is not before its \"begin\", and no effects",
            )?),
            Meaning::Plain
            | Meaning::Hold
            | Meaning::LateCopy
            | Meaning::Crash
            | Meaning::TimeJump => {
                let (fault, shuffles_links) = effects::decode(entry, nodes)?;
                self.shuffles_links |= shuffles_links;
                for effect in &fault.effects {
                    if let Effect::Leap(_, by) = effect {
                        *ahead = limits::time(*ahead + *by)?;
                    }
                }
                self.faults.push(fault);
            }
        }
        Ok(())
    }
}

/// The schedule has no settings, and so does not name the nodes that serve clients.
impl From<Script> for Schedule {
    fn from(script: Script) -> Schedule {
        let flags = flags([
            script.keeps_order,
            script.shuffles_links_now(),
            script.draws_by_count,
        ]);
        let choices = script
            .choices
            .iter()
            .map(|(name, value)| choice(name, value));
        let crash = script
            .final_crash
            .map(|crash| entry(PowerLoss.name(), final_crash_value(crash)));
        let changes = script.message_changes.iter().map(message);
        let mut faults: Vec<PlannedFault> = choices.chain(crash).chain(changes).collect();

        // Each trigger comes before the faults that follow it.
        let trigger = |write: Range<Duration>| PlannedFault {
            begin: write.start,
            end: Some(write.end),
            ..entry(TRIGGER, Edn::kw(ACKNOWLEDGED_WRITE))
        };
        let mut triggers = script.triggers.into_iter().peekable();
        for fault in script.faults {
            while let Some(write) = triggers.next_if(|write| write.end < fault.begin) {
                faults.push(trigger(write));
            }
            faults.push(effects::encode(fault, script.cast.nodes()));
        }
        faults.extend(triggers.map(trigger));

        Schedule {
            workload: script.workload,
            seed: script.seed,
            nodes: script.cast.nodes().to_vec(),
            concurrency: script.cast.threads(),
            time_limit: script.time_limit,
            arguments: flags.collect(),
            operations: script.operations,
            faults,
        }
    }
}

fn entry(name: &str, value: Edn) -> PlannedFault {
    PlannedFault {
        fault: name.to_owned(),
        value,
        begin: Duration::ZERO,
        end: None,
        effects: Vec::new(),
    }
}

fn choice(name: &str, value: &str) -> PlannedFault {
    entry(CHOICE, Edn::vector([name, value]))
}

fn message(change: &MessageChange) -> PlannedFault {
    entry(MESSAGE, change.to_string().into())
}

fn final_crash_value(crash: FinalCrash) -> Edn {
    let when = Edn::kw(AFTER_PROBES);
    match crash {
        FinalCrash::AfterTurn => when,
        FinalCrash::Kill => Edn::vector([when, Edn::kw("kill")]),
        FinalCrash::PowerLoss => Edn::vector([when, Edn::kw(PowerLoss.name())]),
    }
}

impl PlannedFault {
    /// A custom fault may have the name of a later built-in one, so the value counts, too.
    fn meaning(&self) -> Meaning {
        let crashes = [
            FinalCrash::AfterTurn,
            FinalCrash::Kill,
            FinalCrash::PowerLoss,
        ];
        if self.fault == PowerLoss.name()
            && let Some(crash) = crashes
                .into_iter()
                .find(|crash| final_crash_value(*crash) == self.value)
        {
            return Meaning::FinalCrash(crash);
        }
        match (self.fault.as_str(), &self.value) {
            (CHOICE, _) => Meaning::Choice,
            (MESSAGE, _) => Meaning::Message,
            (_, Edn::Tagged(tag, _)) if tag == CRASH => Meaning::Crash,
            (TRIGGER, Edn::Keyword(event)) if event == ACKNOWLEDGED_WRITE => Meaning::Trigger,
            (name, Edn::Keyword(clock)) if name == TimeJump.name() && clock == TimeJump::TARGET => {
                Meaning::TimeJump
            }
            (name, _) if name == LateCopy.name() => Meaning::LateCopy,
            (name, _) if name == Hold.name() => Meaning::Hold,
            (_, Edn::Keyword(target)) if target == Aimed::HOLD_TARGET => Meaning::Hold,
            _ => Meaning::Plain,
        }
    }

    /// Returns whether this entry is a fault of the load phase, as opposed to an option of the nodes, a
    /// change to a message, a trigger or the crash after the probes.
    pub fn is_fault(&self) -> bool {
        !matches!(
            self.meaning(),
            Meaning::Choice | Meaning::Message | Meaning::FinalCrash(_) | Meaning::Trigger
        )
    }

    /// Returns the times of a write, if this entry of a schedule is a trigger.
    #[doc(hidden)]
    pub fn trigger(&self) -> Option<Range<Duration>> {
        let end = self.end?;
        (self.meaning() == Meaning::Trigger && self.begin <= end && self.effects.is_empty())
            .then_some(self.begin..end)
    }

    fn choice(&self) -> Option<(&str, &str)> {
        match (self.meaning(), self.value.as_seq()?) {
            (Meaning::Choice, [name, value]) => name.name().zip(value.name()),
            _ => None,
        }
    }

    fn message(&self, nodes: &NodeIndices<'_>) -> Result<MessageChange, String> {
        let text = self.value.name().unwrap_or_default();
        let change: MessageChange = text.parse()?;
        let names = [&change.from, &change.to];
        if let Some(unknown) = names.iter().find(|name| !nodes.contains_key(name.as_str())) {
            let mut known: Vec<&str> = nodes.keys().copied().collect();
            known.sort_by_key(|name| nodes[name]);
            let more = if known.len() > MAX_LISTED {
                ", …"
            } else {
                ""
            };
            known.truncate(MAX_LISTED);
            return Err(format!(
                "{text}: unknown node {unknown}. The nodes are {}{more}",
                known.join(", ")
            ));
        }
        Ok(change)
    }
}

// These methods also serve a schedule that is not valid, so they do not decode it.
impl Schedule {
    /// Returns the names and values of the nodes' options. Options with their first values are missing.
    pub fn choices(&self) -> impl Iterator<Item = (&str, &str)> {
        self.faults.iter().filter_map(PlannedFault::choice)
    }

    /// Adds the options of a run, which its driver knows only after the end.
    pub(crate) fn add_choices(&mut self, choices: &BTreeMap<String, Chosen>) {
        let others = choices.iter().filter(|(_, chosen)| !chosen.is_first);
        self.faults.splice(
            0..0,
            others.map(|(name, chosen)| choice(name, &chosen.value)),
        );
    }

    /// Adds a change to the fate of one message.
    #[must_use]
    pub fn with_message(mut self, change: &MessageChange) -> Schedule {
        self.faults.push(message(change));
        self
    }

    /// Returns the changes to single messages.
    ///
    /// # Errors
    /// If a change is invalid, or names an unknown node.
    pub fn messages(&self) -> Result<Vec<MessageChange>, String> {
        let nodes = self.node_indices();
        self.message_entries()
            .map(|entry| entry.message(&nodes))
            .collect()
    }

    pub(super) fn message_entries(&self) -> impl Iterator<Item = &PlannedFault> {
        self.faults
            .iter()
            .filter(|entry| entry.meaning() == Meaning::Message)
    }

    /// Returns whether the schedule has the entry for a crash of all nodes after the probes.
    #[doc(hidden)]
    pub fn has_power_loss(&self) -> bool {
        self.final_crash().is_some()
    }

    fn final_crash(&self) -> Option<FinalCrash> {
        self.faults.iter().find_map(|entry| match entry.meaning() {
            Meaning::FinalCrash(crash) => Some(crash),
            _ => None,
        })
    }

    /// Returns whether a node may end inside a turn, or lose power.
    #[doc(hidden)]
    pub fn has_crashes(&self) -> bool {
        self.faults.iter().any(|fault| match fault.meaning() {
            Meaning::FinalCrash(crash) => crash != FinalCrash::AfterTurn,
            meaning => meaning == Meaning::Crash,
        })
    }

    /// Returns the index of a fault that is named as a power loss, but only kills.
    #[doc(hidden)]
    pub fn power_loss_that_keeps_writes(&self) -> Option<usize> {
        let nodes = self.node_indices();
        let only_kills = |(fault, _): (Episode, bool)| {
            fault
                .effects
                .iter()
                .any(|effect| matches!(effect, Effect::Kill(_)))
        };
        self.faults.iter().position(|entry| {
            entry.fault == PowerLoss.name() && effects::decode(entry, &nodes).is_ok_and(only_kills)
        })
    }

    /// Describes the size: `412 operations, 14 faults`.
    pub fn size(&self) -> String {
        let faults = self.faults.iter().filter(|entry| entry.is_fault()).count();
        let operations = counted(self.operations.len(), "operation");
        let mut size = format!("{operations}, {}", counted(faults, "fault"));
        let changes = self.message_entries().count();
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

    /// A program may have added arguments after the flags.
    pub(in crate::faults) fn has_flag(&self, flag: &str) -> bool {
        self.arguments.iter().any(|word| word == flag)
    }

    /// Returns the lowest version that has all entries, so that older versions of Glomer can read the file.
    pub(super) fn version(&self) -> u64 {
        if !self.has_flag(DRAWS_BY_COUNT) || self.has_flag(SHUFFLES_LINKS) {
            return 12;
        }
        let versions = self.faults.iter().map(|fault| match fault.meaning() {
            _ if effects::has_timing(&fault.value) => 11,
            Meaning::Trigger | Meaning::TimeJump => 6,
            Meaning::FinalCrash(FinalCrash::AfterTurn) => 5,
            Meaning::FinalCrash(_) => 7,
            Meaning::Crash => effects::crash_version(&fault.value),
            Meaning::Choice | Meaning::LateCopy | Meaning::Hold => 3,
            Meaning::Message => 2,
            Meaning::Plain => 1,
        });
        versions.fold(if self.has_flag(KEEPS_ORDER) { 4 } else { 1 }, u64::max)
    }

    fn node_indices(&self) -> NodeIndices<'_> {
        let nodes = self.nodes.iter().enumerate();
        nodes.map(|(index, name)| (name.as_str(), index)).collect()
    }
}
