//! The periods of faults, read from the nemesis's operations in a history.

use super::Faults;
use crate::edn::Edn;
use crate::history::{History, Op, Process};

/// A fault, from the operation that began it to the one that ended it.
#[derive(Debug)]
pub struct FaultPeriod<'a> {
    /// Name of the fault: `partition`, `kill`, …
    pub kind: &'a str,
    /// Time at which the nemesis invoked the beginning, in ns since the start of the run.
    pub start: i64,
    /// Time at which the nemesis completed the end; `None` if the fault outlasts the history.
    pub stop: Option<i64>,
    /// The value in the history: for example, which nodes were cut off or killed.
    pub detail: Option<&'a Edn>,
}

impl<'a> FaultPeriod<'a> {
    /// Returns the nodes that dropped messages, each with the senders of these messages.
    pub fn cut_links(&self) -> impl Iterator<Item = (&'a str, impl Iterator<Item = &'a str>)> {
        self.nodes().filter_map(|(node, others)| {
            Some((node, others.as_seq()?.iter().filter_map(Edn::name)))
        })
    }

    /// Returns the nodes that the fault struck, each with its condition: `killed`, `paused`, …
    pub fn struck(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let struck = self.nodes().filter(|(_, what)| what.as_seq().is_none());
        struck.map(|(node, what)| (node, what.name().unwrap_or(self.kind)))
    }

    /// Returns the entry of each node in the value, which is a map or `[:isolated map]`.
    fn nodes(&self) -> impl Iterator<Item = (&'a str, &'a Edn)> {
        let entries = self.detail.and_then(|detail| match detail.as_seq() {
            Some([_, map]) => map.as_map(),
            _ => detail.as_map(),
        });
        let entries = entries.unwrap_or_default().iter();
        entries.filter_map(|(node, what)| Some((node.name()?, what)))
    }

    /// Returns whether the fault was active at this time.
    pub fn covers(&self, time: i64) -> bool {
        self.start <= time && self.stop.is_none_or(|stop| time <= stop)
    }

    /// Returns whether the fault made the node `dest` drop messages from `src`.
    pub fn cuts(&self, src: &str, dest: &str) -> bool {
        let is_partition = self.detail.and_then(Edn::as_seq).is_some();
        is_partition
            && self
                .cut_links()
                .any(|(node, mut others)| node == dest && others.any(|other| other == src))
    }

    /// Returns whether the fault killed this node, with or without its disk.
    pub fn killed(&self, node: &str) -> bool {
        let state = self.detail.and_then(|detail| detail.get(node));
        matches!(state.and_then(Edn::name), Some("killed" | "wiped"))
    }

    /// Returns whether the fault kept this node from running: killed or paused it.
    pub fn stopped(&self, node: &str) -> bool {
        let state = self.detail.and_then(|detail| detail.get(node));
        self.killed(node) || matches!(state.and_then(Edn::name), Some("paused" | "already-dead"))
    }

    /// Describes the period in words: `the partition from 0.000 s to 4.409 s`.
    pub fn words(&self) -> String {
        let kind = self.kind.replace('-', " ");
        let seconds = |ns: i64| ns as f64 / 1e9;
        let start = seconds(self.start);
        match self.stop {
            Some(stop) => format!("the {kind} from {start:.3} s to {:.3} s", seconds(stop)),
            None => format!("the {kind} that began at {start:.3} s"),
        }
    }
}

enum Boundary<'a> {
    Begin(&'a str),
    End(&'a str),
}

/// Reads the name of an operation: the fault, and whether it begins or ends. Faults that are not in
/// `nemesis` have the names `start-X` and `stop-X`.
fn boundary<'a>(f: &'a str, nemesis: &'a Faults) -> Option<Boundary<'a>> {
    let known = nemesis.iter().find_map(|fault| {
        let (begin, end) = fault.functions();
        if f == begin {
            Some(Boundary::Begin(fault.name()))
        } else {
            (f == end).then(|| Boundary::End(fault.name()))
        }
    });
    known
        .or_else(|| f.strip_prefix("start-").map(Boundary::Begin))
        .or_else(|| f.strip_prefix("stop-").map(Boundary::End))
}

/// Returns the faults of a history, in the order in which they began.
///
/// The nemesis performs one operation at a time. Each has two entries in the history: its
/// invocation and its completion. A fault may have an effect from the invocation of its beginning
/// to the completion of its end.
pub fn periods<'a>(history: &'a History, nemesis: &'a Faults) -> Vec<FaultPeriod<'a>> {
    periods_of(history.0.iter(), nemesis)
}

/// Returns the [`periods`] of these entries.
pub fn periods_of<'a>(
    entries: impl Iterator<Item = &'a Op>,
    nemesis: &'a Faults,
) -> Vec<FaultPeriod<'a>> {
    let mut faults: Vec<FaultPeriod<'a>> = Vec::new();
    // The function of the operation in flight.
    let mut invoked: Option<&str> = None;
    let mut ending: Option<usize> = None;
    for op in entries.filter(|op| op.process == Process::Nemesis) {
        let is_completion = invoked == Some(op.f.as_str());
        invoked = (!is_completion).then_some(&op.f);
        let last_of = |kind: &str, faults: &[FaultPeriod<'_>]| {
            (faults.iter().rposition(|fault| fault.kind == kind))
                .filter(|&i| faults[i].stop.is_none())
        };
        match (boundary(&op.f, nemesis), is_completion) {
            (Some(Boundary::Begin(kind)), false) => {
                // A second beginning of the same kind replaces the active fault.
                if let Some(i) = last_of(kind, &faults) {
                    faults[i].stop = Some(op.time);
                }
                faults.push(FaultPeriod {
                    kind,
                    start: op.time,
                    stop: None,
                    detail: Some(&op.value),
                });
            }
            (Some(Boundary::Begin(kind)), true) => {
                if let Some(i) = last_of(kind, &faults) {
                    faults[i].detail = Some(&op.value);
                }
            }
            (Some(Boundary::End(kind)), false) => {
                ending = last_of(kind, &faults);
                if let Some(i) = ending {
                    faults[i].stop = Some(op.time);
                }
            }
            (Some(Boundary::End(_)), true) => {
                if let Some(i) = ending.take() {
                    faults[i].stop = Some(op.time);
                }
            }
            (None, _) => {}
        }
    }
    for fault in &mut faults {
        fault.detail = fault.detail.filter(|detail| **detail != Edn::Nil);
    }
    faults
}
