//! Finds the faults of a cluster that had no effect.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::Duration;

use super::check::chosen_seed;
use super::host::Host;
use super::passage::{Address, Dropped, Fate, Passage};
use super::search::searching;
use super::warning::warn;

/// The event that shows the effect of a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Awaited {
    /// The network drops a message between nodes or services for this reason.
    Drop(Dropped),
    /// A message between nodes or services arrives.
    Message,
    /// Such a message arrives after a latency.
    LateMessage,
    /// A message on this link arrives.
    MessageOn(Address, Address),
    /// The disk of this node, or of any node, begins a sync.
    Sync(Option<usize>),
    /// The disk of this node fails a write.
    FailedWrite(usize),
    /// This node crashes after its disk lied.
    CrashAfterLie(usize),
}

impl Awaited {
    /// Returns how often the event has happened on disks.
    fn count(self, host: &Host) -> u64 {
        let disk_use = |node: usize| host.disk_use(node);
        match self {
            Awaited::Sync(Some(node)) => disk_use(node).syncs,
            Awaited::Sync(None) => (0..host.names().len())
                .map(|node| disk_use(node).syncs)
                .sum(),
            Awaited::FailedWrite(node) => disk_use(node).failures,
            Awaited::CrashAfterLie(node) => disk_use(node).crashes_after_lies,
            _ => 0,
        }
    }

    /// Returns the warning for a method that waited in vain.
    fn warning(self, method: &str) -> String {
        let why = match self {
            Awaited::Drop(_) | Awaited::Message | Awaited::MessageOn(..) => "message".to_owned(),
            Awaited::LateMessage => "message; it multiplies the latency, so set one".to_owned(),
            Awaited::Sync(None) => "write: no node wrote to its disk".to_owned(),
            Awaited::Sync(Some(node)) | Awaited::FailedWrite(node) => {
                format!("write: n{node} did not write to its disk during the fault")
            }
            Awaited::CrashAfterLie(node) => {
                format!("write: n{node} did not crash with a write that its disk had lied about")
            }
        };
        format!("`{method}` affected no {why}")
    }
}

/// A fault that has had no effect so far.
struct Pending {
    method: &'static str,
    awaited: Awaited,
    since: Duration,
    /// The end of the fault. Messages that were sent until then may still show its effect.
    until: Option<Duration>,
    /// The count of the awaited event when the fault began.
    before: u64,
}

/// The faults of a cluster, by the names of their methods.
#[derive(Default)]
pub(super) struct IdleFaults {
    pending: Vec<Pending>,
    effective: BTreeSet<&'static str>,
}

impl IdleFaults {
    /// Notes the start of a fault.
    pub(super) fn begin(
        &mut self,
        method: &'static str,
        awaited: Awaited,
        host: &Host,
        now: Duration,
    ) {
        self.note_writes(host);
        self.pending
            .retain(|fault| (fault.method, fault.awaited) != (method, awaited));
        self.pending.push(Pending {
            method,
            awaited,
            since: now,
            until: None,
            before: awaited.count(host),
        });
    }

    /// Notes the end of a fault.
    pub(super) fn end(&mut self, method: &str, awaited: Awaited, host: &Host, now: Duration) {
        self.note_writes(host);
        let mut pending = self.pending.iter_mut();
        if let Some(fault) =
            pending.find(|fault| (fault.method, fault.awaited) == (method, awaited))
        {
            fault.until.get_or_insert(now);
        }
    }

    /// Notes a message that arrived or was dropped.
    pub(super) fn note_message<T>(&mut self, passage: &Passage<T>, involves_client: bool) {
        if self.pending.is_empty() {
            return;
        }
        self.remove_effective(|fault| {
            let is_during =
                fault.since <= passage.sent && fault.until.is_none_or(|end| passage.sent <= end);
            let is_met = is_during && passage.fate == Fate::Delivered;
            match fault.awaited {
                Awaited::MessageOn(src, dest) => {
                    is_met && (src, dest) == (passage.src, passage.dest)
                }
                _ if involves_client => false,
                Awaited::Drop(why) => passage.fate == Fate::Dropped(why),
                Awaited::Message => is_met,
                Awaited::LateMessage => is_met && passage.sent < passage.due,
                _ => false,
            }
        });
    }

    fn note_writes(&mut self, host: &Host) {
        self.remove_effective(|fault| {
            fault.until.is_none() && fault.awaited.count(host) > fault.before
        });
    }

    fn remove_effective(&mut self, took_effect: impl Fn(&Pending) -> bool) {
        for fault in self.pending.extract_if(.., |fault| took_effect(fault)) {
            self.effective.insert(fault.method);
        }
    }

    /// Reports the faults without an effect, and the `handlings` of single messages that have a complaint. In a
    /// search, keeps them for [`Effects::take`] instead, because a fault may miss with some seeds.
    pub(super) fn finish(
        &mut self,
        host: &Host,
        handlings: impl Iterator<Item = (String, Option<String>)>,
    ) {
        self.note_writes(host);
        let pending = self.pending.iter();
        let idle = pending.map(|fault| (fault.method.into(), fault.awaited.warning(fault.method)));
        let mut effects = Effects {
            idle: idle.collect(),
            ..Effects::default()
        };
        let mut matched: Vec<String> = Vec::new();
        for (name, complaint) in handlings {
            match complaint {
                Some(complaint) => _ = effects.unmatched.insert((name, complaint)),
                None => matched.push(name),
            }
        }
        if !searching() {
            return effects.report("");
        }
        let methods = self.effective.iter().map(|method| (*method).to_owned());
        effects.effective = methods.chain(matched).collect();
        THREAD_EFFECTS.with_borrow_mut(|all| all.add(effects));
    }
}

thread_local! {
    static THREAD_EFFECTS: RefCell<Effects> = RefCell::default();
}

/// The effects of the faults of several clusters, by the names of their methods.
#[derive(Default)]
pub(super) struct Effects {
    /// A warning for each method that had no effect in some cluster.
    idle: BTreeSet<(String, String)>,
    /// The same for the handlings of single messages. A test names these because it depends on them.
    unmatched: BTreeSet<(String, String)>,
    effective: BTreeSet<String>,
}

impl Effects {
    /// Takes the effects in the clusters that have ended on this thread of a search.
    pub(super) fn take() -> Effects {
        THREAD_EFFECTS.take()
    }

    pub(super) fn add(&mut self, other: Effects) {
        self.idle.extend(other.idle);
        self.unmatched.extend(other.unmatched);
        self.effective.extend(other.effective);
    }

    /// Warns of the faults that had an effect in no cluster, and panics for such a handling.
    #[track_caller]
    pub(super) fn report(&self, scope: &str) {
        let is_idle = |(name, _): &&(String, String)| !self.effective.contains(name);
        for (_, warning) in self.idle.iter().filter(is_idle) {
            warn(&format!("{scope}{warning}"));
        }
        for (_, complaint) in self.unmatched.iter().filter(is_idle) {
            // The message may come with another seed.
            assert!(chosen_seed().is_some(), "{scope}{complaint}");
            warn(complaint);
        }
    }
}
