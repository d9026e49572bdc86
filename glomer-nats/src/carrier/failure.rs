//! Reports to a test what ends its run early: a crash of the node, or a loss that no fault asked for.

use async_nats::Subject;
use serde::{Deserialize, Serialize};

use super::link_counts::LinkCounts;
use super::service_calls::ServiceCalls;
use super::{Carrier, UNREAD};
use crate::control::Drop;

/// An event after which a run cannot be completed.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RunFailure {
    /// The node ended by itself, with this exit code or signal.
    Crashed { status: String },
    /// The carrier lost a message. The text has the reason and the way out.
    Dropped { text: String },
}

/// The run of a test, as a carrier sees it.
pub(super) struct TestRun {
    /// Whether the node has started in this run.
    pub(super) has_started: bool,
    /// The number of messages that were dropped as unread before the run.
    pub(super) unread_before: u64,
    /// Whether the carrier has lost its connection to NATS in this run.
    pub(super) was_disconnected: bool,
    pub(super) service_calls: ServiceCalls,
    pub(super) link_counts: LinkCounts,
    /// The first failure.
    pub(super) failure: Option<RunFailure>,
    /// The subject on which the test waits for it.
    pub(super) watcher: Option<Subject>,
}

impl Carrier {
    /// Sends the run's first failure to this subject, now or when it happens.
    pub(super) fn watch(&mut self, subject: Subject) {
        let Some(run) = &mut self.run else { return };
        match run.failure.clone() {
            Some(failure) => self.reply(subject, &failure),
            None => run.watcher = Some(subject),
        }
    }

    fn note_failure(&mut self, failure: RunFailure) {
        let Some(run) = &mut self.run else { return };
        run.failure.get_or_insert(failure);
        if let Some(subject) = run.watcher.take() {
            self.watch(subject);
        }
    }

    /// Notes a crash of the node. Call it before [`ended`](Self::ended), so that the run ends before its clients
    /// get the errors of the carrier.
    pub(crate) fn note_crash(&mut self, status: String) {
        self.note_failure(RunFailure::Crashed { status });
    }

    /// Notes a loss. `what` continues the words "the carrier dropped".
    pub(crate) fn note_drop(&mut self, what: impl FnOnce() -> String) {
        if self.run.is_some() {
            let text = format!("the carrier of {} dropped {}", self.identity.id, what());
            self.note_failure(RunFailure::Dropped { text });
        }
    }

    pub(crate) fn note_lost_connection(&mut self) {
        if let Some(run) = &mut self.run {
            run.was_disconnected = true;
        }
    }

    /// Notes if unread messages were dropped. The metric also has those that the task of the mailbox drops.
    pub(crate) fn check_unread(&mut self) {
        let Some(run) = &self.run else { return };
        if self.metrics.count_dropped(Drop::Unread) > run.unread_before {
            self.note_drop(|| format!(
                "a message, because the unread input of the node exceeds its limit of {} MiB: send large data \
                 in pieces, each after the reply to the one before",
                UNREAD >> 20
            ));
        }
    }
}
