//! The requests of `glomer-nats test` to a carrier, which are not part of the public control protocol.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use glomer_runtime::internal::LogLine;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use super::admission::Admission;
use super::failure::{RunFailure, TestRun};
use super::journal::Journal;
use super::link_counts::LinkCounts;
use super::service_calls::ServiceCalls;
use super::{Carrier, faults};
use crate::control::{Drop, Life};

/// The header of a reply that the carrier writes in place of its node, during a test.
pub(crate) const BY_CARRIER: &str = "Glomer-By-Carrier";

/// Maximum number of different errors, of different warnings, and of dropped lines. With the following
/// length, all fit into one message.
const MAX_LINES: usize = 40;
const LONGEST: usize = 1_024;

/// A request of a test. Each one reserves the node, and fails if another test has reserved it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct TestRequest {
    /// A unique description of the test.
    pub(crate) test: String,
    /// The time in milliseconds after which the reservation ends.
    pub(crate) for_ms: u64,
    pub(crate) step: Step,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Step {
    /// Only reserve the node.
    Reserve,
    /// Prepare the killed node for a run: empty a temporary disk, and start the journal and the [`Diagnostics`].
    Begin,
    /// The same for a later run. If a folder of the user has data, the node gets an empty one until the test ends.
    /// Until then, the carrier refuses other clients.
    BeginAgain,
    /// Reply with the first [`RunFailure`] of the run, when it happens. The reply subject also tells the
    /// carrier which clients belong to the test.
    Watch,
}

/// The reply to a [`TestRequest`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TestReply {
    Reserved(NodeRecord),
    Denied { text: String },
}

/// What a carrier knows of the past of its node.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct NodeRecord {
    /// Whether the node began without data, and has heard of no client.
    pub(crate) is_new: bool,
    /// Whether the same is known of the services.
    pub(crate) services_are_new: bool,
    /// Whether its disk has a file.
    pub(crate) has_data: bool,
    pub(crate) has_temporary_disk: bool,
    /// How often the node ended by itself.
    pub(crate) restarts: u64,
    pub(crate) remarks: Diagnostics,
    pub(crate) mishap: Option<RunFailure>,
    pub(crate) was_disconnected: bool,
    /// The service and the age of the node's oldest request without a reply.
    pub(crate) open_call: Option<(String, Duration)>,
    pub(crate) lacks_disk: bool,
    /// Missing outside of a run.
    pub(crate) link_counts: Option<LinkCounts>,
    /// The number of the journal's next entry.
    pub(crate) journal_end: u64,
}

/// The output of a node that is not in the journal, since the start of the run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Diagnostics {
    /// Errors and warnings on standard error, each with its count.
    pub(crate) logged: Vec<(String, u64)>,
    /// Lines on standard output that the carrier dropped as invalid.
    pub(crate) dropped: Vec<String>,
}

/// The diagnostics, shared with the task that reads standard error.
#[derive(Clone, Default)]
pub(crate) struct SharedDiagnostics(Arc<Mutex<Diagnostics>>);

impl SharedDiagnostics {
    fn lock(&self) -> MutexGuard<'_, Diagnostics> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes a line of standard error, if it is an error or a warning.
    pub(crate) fn add_logged(&self, line: &[u8]) {
        let line = String::from_utf8_lossy(line);
        let line = LogLine::without_lead(&line).as_bytes();
        let mut marks = [LogLine::ERROR, LogLine::WARNING].into_iter();
        let Some(mark) = marks.find(|mark| line.starts_with(mark.as_bytes())) else {
            return;
        };
        let logged = &mut self.lock().logged;
        let mut line = shortened(line);
        let others = logged.iter().filter(|(seen, _)| seen.starts_with(mark));
        if others.clone().count() >= MAX_LINES && others.clone().all(|(seen, _)| *seen != line) {
            line = format!("{mark}further ones, which only the log of the carrier has");
        }
        match logged.iter_mut().find(|(known, _)| *known == line) {
            Some((_, count)) => *count += 1,
            None => logged.push((line, 1)),
        }
    }

    pub(super) fn add_dropped(&self, line: &[u8]) {
        let dropped = &mut self.lock().dropped;
        if dropped.len() < MAX_LINES {
            dropped.push(shortened(line));
        }
    }
}

fn shortened(line: &[u8]) -> String {
    String::from_utf8_lossy(line[..line.len().min(LONGEST)].trim_ascii_end()).into_owned()
}

impl Carrier {
    /// Executes the request of a test. The error says why the carrier refuses it.
    pub(super) fn serve_test(
        &mut self,
        now: Duration,
        request: TestRequest,
    ) -> Result<NodeRecord, String> {
        self.permit_faults()?;
        let id = &self.identity.id;
        if let Some((other, until)) = &self.reservation
            && *other != request.test
            && *until > now
        {
            return Err(format!(
                "another test uses {id}: {other}. Wait for its end, or for {} s if it was killed",
                (*until - now).as_secs() + 1
            ));
        }
        self.reservation = Some((request.test, faults::end(now, request.for_ms)));
        if let Step::Begin | Step::BeginAgain = request.step {
            if self.life != Life::Down {
                return Err(format!(
                    "{id} has started again before the test began; try again"
                ));
            }
            if let Some(disk) = &self.disk {
                let failed = |error| format!("cannot empty {}: {error}", disk.folder.display());
                disk.empty_if_temporary().map_err(failed)?;
                if request.step == Step::BeginAgain && !disk.is_empty() {
                    let failed = |error| format!("cannot create a disk for {id}: {error}");
                    self.spare_disk =
                        Some(TempDir::with_prefix_in("glomer-run.", &disk.folder).map_err(failed)?);
                }
            }
            if request.step == Step::BeginAgain {
                // Even a node that keeps its disk may forward a write to one that does not.
                self.admission = Admission::Test { inbox: None };
            }
            self.run = Some(TestRun {
                has_started: false,
                was_disconnected: false,
                service_calls: ServiceCalls::default(),
                link_counts: LinkCounts::default(),
                unread_before: self.metrics.count_dropped(Drop::Unread),
                failure: None,
                watcher: None,
            });
            self.unread.clear();
            self.delayed.clear();
            self.delayed_bytes = 0;
            self.journal = Some(Journal::default());
            // The last lines of the killed process go to the old value.
            self.diagnostics = SharedDiagnostics::default();
        }
        Ok(NodeRecord {
            is_new: self.node_is_new,
            services_are_new: self.services_are_new.load(Ordering::Relaxed),
            has_data: self.disk.as_ref().is_some_and(|disk| !disk.is_empty()),
            has_temporary_disk: self.disk.as_ref().is_some_and(|disk| disk.is_temporary),
            restarts: self.metrics.restarts.get(),
            remarks: self.diagnostics.lock().clone(),
            mishap: self.run.as_ref().and_then(|run| run.failure.clone()),
            was_disconnected: self.run.as_ref().is_some_and(|run| run.was_disconnected),
            lacks_disk: self.disk.is_none(),
            journal_end: self.journal.as_ref().map_or(0, Journal::end),
            link_counts: self.run.as_ref().map(|run| run.link_counts.clone()),
            open_call: self
                .run
                .as_ref()
                .and_then(|run| run.service_calls.oldest(now)),
        })
    }
}
