//! The requests of clients with their answers, by the node that got them.

use std::collections::{BTreeMap, BTreeSet};

use crate::drivers::run::Run;
use crate::history::{Op, Process};
use crate::internal::{Answer, Cast, counted};
use crate::outcome::finding::{Finding, Kind};
use crate::outcome::outages::Outages;
use crate::verdict::Reason;

/// An operation that a client sent to a node.
pub(super) struct Request<'a> {
    pub(super) invoked: &'a Op,
    /// The time of its end.
    pub(super) end: i64,
    pub(super) answer: Answer,
    /// Whether no fault was active during it.
    pub(super) is_calm: bool,
    /// Whether faults had stopped its node, or had left it without a majority.
    pub(super) is_cut_off: bool,
}

/// The requests of a run.
pub(super) struct Requests<'a> {
    pub(super) nodes: BTreeMap<&'a str, Vec<Request<'a>>>,
    /// The operations of all nodes that have a result.
    pub(super) results: Vec<&'a Op>,
}

impl<'a> Requests<'a> {
    pub(super) fn of(run: &'a Run, cast: &'a Cast, outages: &Outages<'_>) -> Requests<'a> {
        let mut nodes: BTreeMap<&str, Vec<Request<'_>>> = BTreeMap::new();
        for (invoked, completed) in run.history.pairs() {
            let answer = Answer::of(invoked, completed);
            if let Process::Client(process) = invoked.process
                && let Some(node) = cast.node(process)
                && answer != Answer::NotAsked
            {
                nodes.entry(node).or_default().push(Request {
                    invoked,
                    end: completed.unwrap_or(invoked).time,
                    answer,
                    is_calm: answer.is_result() || !outages.overlap(invoked, completed),
                    is_cut_off: !answer.is_result() && outages.hit(invoked, completed),
                });
            }
        }
        let results = nodes.values().flatten().filter(|it| it.answer.is_result());
        let results: Vec<&Op> = results.map(|it| it.invoked).collect();
        Requests { nodes, results }
    }

    /// Returns the finding for requests that nodes do not understand, although they understand others of
    /// that function.
    pub(super) fn rejections(&self) -> Option<Finding> {
        let working: BTreeSet<&str> = self.results.iter().map(|op| &*op.f).collect();
        let rejected = self.nodes.iter().flat_map(|(node, requests)| {
            let rejected = requests.iter().filter(|it| it.answer == Answer::Rejected);
            rejected.map(move |it| (it.invoked, *node))
        });
        let rejected: Vec<(&Op, &str)> = rejected.filter(|it| working.contains(&*it.0.f)).collect();
        let (first, node) = rejected.iter().min_by_key(|(op, _)| op.index)?;
        let reason = Reason::new(format!(
            "{} failed as malformed or not supported",
            counted(rejected.len(), "operation")
        ));
        let (f, time) = (&first.f, first.time as f64 / 1e9);
        let text: String = format!("The first was the `{f}` of {time:.3} s at {node}.");
        Some(Finding::new(
            Kind::Doubt,
            reason.because(text, [first.index]),
        ))
    }
}
