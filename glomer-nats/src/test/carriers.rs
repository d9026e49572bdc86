//! Sends orders to the carriers of a cluster.

use std::time::Duration;

use async_nats::{Message, Request as Ask, RequestError, RequestErrorKind};
use glomer_engine::internal::engine::problem::ProblemKind;
use serde::Serialize;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep};

use crate::carrier::testing::{NodeRecord, Step, TestReply, TestRequest};
use crate::carrier::{Presence, journal};
use crate::control::{Entry, Faults, Life, Reply, Request};
use crate::nats::Nats;
use crate::{Cluster, Name, Result};

/// The time in milliseconds after which faults and reservations end if the run can no longer end them.
pub(super) const LEASE: u64 = 15_000;

/// The timeout for the reply of a carrier.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// Bytes of messages that a test keeps whole, from all journals together.
const WHOLE_BYTES: usize = 32 << 20;

/// Maximum size of all entries that a test keeps.
const ALL_BYTES: usize = 96 << 20;

/// Maximum size of a later entry that keeps its body.
const SMALL_BYTES: usize = 1 << 10;

/// The time between two checks whether a node is ready.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Maximum time for which a run continues without its server or a carrier, as during a failover.
pub(super) const OUTAGE: Duration = Duration::from_secs(10);

/// The error of a test without its server.
pub(super) const NO_SERVER: &str =
    "the test lost its connection to NATS: check the server, and run the test again";

/// All carriers of a cluster.
#[derive(Clone)]
pub(super) struct Carriers {
    nats: Nats,
    cluster: Cluster,
    /// The description under which this test reserves nodes.
    test: String,
    /// The time for which a request without a reply is repeated. All requests are idempotent.
    retries_for: Duration,
}

impl Carriers {
    pub(super) fn new(nats: Nats, cluster: Cluster) -> Carriers {
        let host = nix::unistd::gethostname().unwrap_or_default();
        // Containers may have the same name and the same numbers of processes.
        let process = std::process::id();
        let client = nats.client.server_info().client_id;
        let test = format!(
            "process {process} on {}, client {client} of its server",
            host.display()
        );
        Carriers {
            nats,
            cluster,
            test,
            retries_for: Duration::ZERO,
        }
    }

    async fn request(
        &self,
        subject: String,
        request: Ask,
    ) -> Result<Result<Message, RequestError>> {
        let request = request.timeout(None);
        let answer = self.nats.client.send_request(subject.clone(), request);
        let answer = self.nats.unless_refused(&subject, answer);
        match self.nats.while_connected(REPLY_TIMEOUT, answer).await {
            Some(answer) => Ok(answer?),
            None if self.nats.is_connected() => Ok(Err(RequestErrorKind::TimedOut.into())),
            None => Err(NO_SERVER.into()),
        }
    }

    pub(super) async fn nodes(&self) -> Result<Vec<String>> {
        let answer = self.request(self.cluster.presence(), Ask::new()).await?;
        let answer = answer.map_err(|error| {
            let name = self.cluster.name();
            let error = error.kind();
            format!(
                "no node of the cluster {name} runs ({error}): start its nodes with \
                 `glomer-nats node --cluster {name} …`, or select another cluster with --cluster"
            )
        })?;
        let presence: Presence = serde_json::from_slice(&answer.payload)?;
        Ok(presence.nodes)
    }

    async fn send(&self, node: &Name, request: &impl Serialize) -> Result<Message> {
        let deadline = Instant::now() + self.retries_for;
        loop {
            // An attempt during an outage may wait beyond its end, so the last one starts after the deadline.
            let is_last = Instant::now() >= deadline;
            let result = self.send_once(node, request).await;
            if result.is_ok() || is_last {
                return result;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn send_once(&self, node: &Name, request: &impl Serialize) -> Result<Message> {
        let ask = Ask::new().payload(serde_json::to_vec(request)?.into());
        let answer = self.request(self.cluster.control(node), ask).await?;
        Ok(answer.map_err(|error| {
            format!(
                "the carrier of {node} does not reply ({}): see its log, and start it again",
                error.kind()
            )
        })?)
    }

    async fn ask(&self, node: &Name, request: &Request) -> Result<Reply> {
        let answer = self.send(node, request).await?;
        match serde_json::from_slice(&answer.payload)? {
            Reply::Refused { text } => Err(text.into()),
            reply => Ok(reply),
        }
    }

    async fn step(&self, node: &Name, step: Step, for_ms: u64) -> Result<NodeRecord> {
        let test = self.test.clone();
        let answer = self.send(node, &TestRequest { test, for_ms, step }).await?;
        match serde_json::from_slice(&answer.payload) {
            Ok(TestReply::Reserved(record)) => Ok(record),
            Ok(TestReply::Denied { text }) => Err(text.into()),
            Err(_) => Err(format!(
                "the carrier of {node} is of another version of glomer-nats; use the same version for \
                 the test and the nodes"
            )
            .into()),
        }
    }

    /// Keeps other tests from a node, and returns what happened to the node until now.
    pub(super) async fn reserve(&self, node: &Name) -> Result<NodeRecord> {
        self.step(node, Step::Reserve, LEASE).await
    }

    /// Ends the reservation of a node, if this test has one.
    pub(super) async fn release(&self, node: &Name) -> Option<NodeRecord> {
        self.step(node, Step::Reserve, 0).await.ok()
    }

    /// Kills a node, and prepares it for a run.
    pub(super) async fn begin(&self, node: &Name, is_first: bool) -> Result<NodeRecord> {
        self.ask(node, &Request::Kill { for_ms: LEASE }).await?;
        let step = if is_first {
            Step::Begin
        } else {
            Step::BeginAgain
        };
        self.step(node, step, LEASE).await
    }

    /// Asks a node's carrier to send the run's first failure to the subject `reply`.
    async fn watch(&self, node: &Name, reply: String) -> Result<()> {
        let request = TestRequest {
            test: self.test.clone(),
            for_ms: LEASE,
            step: Step::Watch,
        };
        let subject = self.cluster.control(node);
        let request = serde_json::to_vec(&request)?;
        Ok(self
            .nats
            .client
            .publish_with_reply(subject, reply, request.into())
            .await?)
    }

    /// Waits until a node runs and has replied to `init`.
    async fn ready(&self, node: &Name, timeout: Duration) -> Result<()> {
        let until = Instant::now() + timeout;
        while let Reply::Status(status) = self.ask(node, &Request::Status).await? {
            if status.life == Life::Ready {
                break;
            }
            if Instant::now() > until {
                return Err(format!(
                    "it sent no `init_ok` within {timeout:?}: see its log, or raise --init-timeout"
                )
                .into());
            }
            // The later orders wait, also those that extend the reservation.
            self.reserve(node).await?;
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Ends all faults and the journal of a node.
    pub(super) async fn leave(&self, node: &Name) {
        // Another test has the node if this one stood still for too long.
        if self.reserve(node).await.is_err() {
            return;
        }
        let requests = [
            Request::Faults(Faults::default()),
            Request::Resume,
            Request::Start,
            Request::StopJournal,
        ];
        for request in requests {
            // The carrier may have ended, or may have no fault to end.
            let _ = self.ask(node, &request).await;
        }
    }

    /// Returns the journal of one of so many nodes, and the number of missing entries.
    pub(super) async fn journal(&self, node: &Name, nodes: usize) -> Result<(Vec<Entry>, u64)> {
        // Nodes that gossip may add entries during each round trip, so that no page is ever empty.
        let end = self.reserve(node).await?.journal_end;
        let mut entries = Vec::new();
        let mut lost = 0;
        let mut from = 0;
        let mut room: usize = WHOLE_BYTES / nodes;
        let mut kept: usize = 0;
        loop {
            let reply = self.ask(node, &Request::ReadJournal { from }).await?;
            let Reply::Journal(page) = reply else {
                return Err("its carrier did not reply with a journal".into());
            };
            lost += page.lost;
            from = page.next;
            let is_last = page.entries.is_empty() || page.next >= end;
            for mut entry in page.entries {
                room = room.saturating_sub(entry.message.get().len());
                if room == 0 {
                    entry.message = journal::fitted(&entry.message, SMALL_BYTES);
                }
                kept += journal::size(&entry.message);
                if kept <= ALL_BYTES / nodes {
                    entries.push(entry)
                } else {
                    lost += 1
                }
            }
            if is_last {
                return Ok((entries, lost));
            }
        }
    }
}

/// Returns the problem of a run that cannot reach its server or a carrier.
pub(super) fn out_of_reach(text: String) -> ProblemKind {
    ProblemKind::Unreachable { headline: text }
}

/// An order for a carrier. Orders are executed in sequence.
#[derive(Debug)]
pub(super) enum Order {
    /// Send this request.
    Ask(Request),
    /// Extend the reservation.
    Reserve,
    /// Signal that the earlier orders are done.
    Confirm(oneshot::Sender<()>),
    /// Let the carrier send the run's first failure to this subject.
    Watch(String),
    /// Make sure that the node runs, and report it to this client as the answer to `msg_id`.
    Start {
        client: String,
        msg_id: u64,
        timeout: Duration,
    },
}

/// The result of an order.
#[derive(Debug)]
pub(super) enum Report {
    /// The node runs.
    Started {
        node: usize,
        client: String,
        msg_id: u64,
    },
    /// The order failed.
    Failed { node: usize, kind: ProblemKind },
}

/// Executes the orders for a node in sequence. An order waits for the end of an outage.
pub(super) async fn execute(
    mut carriers: Carriers,
    (number, node): (usize, Name),
    mut orders: mpsc::UnboundedReceiver<Order>,
    reports: mpsc::UnboundedSender<Report>,
) {
    carriers.retries_for = OUTAGE;
    while let Some(order) = orders.recv().await {
        let is_start = matches!(order, Order::Start { .. });
        let done = match order {
            Order::Watch(reply) => carriers.watch(&node, reply).await.map(|()| None),
            Order::Ask(request) => carriers.ask(&node, &request).await.map(|_| None),
            Order::Confirm(done) => {
                // The run may have ended.
                let _ = done.send(());
                continue;
            }
            Order::Reserve => carriers.reserve(&node).await.map(|_| None),
            Order::Start {
                client,
                msg_id,
                timeout,
            } => {
                let started = carriers.ready(&node, timeout).await;
                started.map(|()| Some((client, msg_id)))
            }
        };
        if done.is_err() {
            // The run ends, and the remaining orders must not delay that.
            carriers.retries_for = Duration::ZERO;
        }
        let news = match done {
            Ok(None) => continue,
            Ok(Some((client, msg_id))) => Report::Started {
                node: number,
                client,
                msg_id,
            },
            Err(error) => Report::Failed {
                node: number,
                kind: match error.to_string() {
                    error if is_start => ProblemKind::NotStarted { error },
                    error => out_of_reach(error),
                },
            },
        };
        // The run may have ended.
        let _ = reports.send(news);
    }
}
