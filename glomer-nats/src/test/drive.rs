//! Connects the engine of the workbench to a live cluster.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};

use async_nats::Message;
use futures_util::StreamExt;
use futures_util::future::{join_all, pending, try_join_all};
use glomer_checkers_core::internal::counted;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::{Fault, Kill};
use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_engine::internal::drivers::{Run, Timing};
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::engine::{Action, Engine, LinkState};
use glomer_test::internal::case::Case;
use glomer_workbench::internal::drivers::RemoteNodes;
use glomer_workbench::internal::drivers::progress::Progress;
use serde::Deserialize;
use serde_json::json;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{sleep, sleep_until};

use super::carriers::{Carriers, LEASE, NO_SERVER, OUTAGE, Order, Report, execute};
use super::journal::{self, Exchanges};
use super::leftovers;
use super::outage::{Outage, cluster_problem};
use super::output::{self, KnownNames};
use crate::carrier::failure::RunFailure;
use crate::carrier::message::CARRIER;
use crate::carrier::testing::{BY_CARRIER, NodeRecord};
use crate::control::{Faults, Request};
use crate::nats::Nats;
use crate::{Cluster, Name, Result, services};

/// The time between two requests that extend the faults.
const RENEWAL: Duration = Duration::from_secs(3);

/// A cluster under test.
pub(super) struct LiveCluster {
    pub(super) runtime: Handle,
    pub(super) nats: Nats,
    pub(super) cluster: Cluster,
    pub(super) carriers: Carriers,
    /// Whether the first run may delete the data of services and of temporary disks.
    pub(super) may_delete: bool,
    /// Whether a run has begun, so that all data is that of this test.
    pub(super) has_begun: AtomicBool,
}

impl RemoteNodes for LiveCluster {
    fn run(
        &self,
        case: &Case,
        plan: Plan,
        interrupt: &AtomicBool,
        progress: &mut Progress,
    ) -> io::Result<Run> {
        let run = self.drive(plan.clone(), interrupt, progress);
        let (run, outage) = self.runtime.block_on(run).map_err(io::Error::other)?;
        Ok(match outage {
            Some(outage) => outage.add_to(run, case, plan),
            None => run,
        })
    }
}

impl LiveCluster {
    async fn drive(
        &self,
        plan: Plan,
        interrupt: &AtomicBool,
        progress: &mut Progress,
    ) -> Result<(Run, Option<Outage>)> {
        if plan.faults.named("wipe").is_some() {
            return Err(
                "--nemesis wipe is not possible here, because a test cannot delete the disks of \
                 running nodes: omit it"
                    .into(),
            );
        }
        let names: Vec<Name> = plan
            .setting
            .nodes
            .iter()
            .map(|name| name.parse())
            .collect::<Result<_, _>>()?;
        self.reserve(&names).await?;
        let mut executing = JoinSet::new();
        let run = self.run_engine(plan, &names, &mut executing, interrupt, progress);
        let run = run.await;
        // Always end all faults, and send no orders after that.
        executing.shutdown().await;
        join_all(names.iter().map(|name| self.carriers.leave(name))).await;
        run
    }

    /// Reserves all nodes, and checks that the run can begin without data. This disturbs no node.
    pub(super) async fn reserve(&self, names: &[Name]) -> Result<()> {
        let mut records: Vec<NodeRecord> = Vec::new();
        // In order, so that one of two tests gets all nodes.
        for name in names {
            let record = self.carriers.reserve(name).await;
            records
                .push(record.map_err(|error| format!("cannot restart {name} for a run: {error}"))?);
        }
        if self.has_begun.load(Ordering::Relaxed) {
            return Ok(());
        }
        let streams = services::streams_with_data(&self.nats, &self.cluster).await;
        let streams: Vec<&str> = streams
            .iter()
            .map(|stream| &*stream.cached_info().config.name)
            .collect();
        leftovers::check(names, &records, &streams, self.may_delete)
    }

    /// Waits until the user interrupts the run, or the server stays away.
    async fn disturbance(&self, interrupt: &AtomicBool) -> Problem {
        let mut connected = Instant::now();
        while !interrupt.load(Ordering::Relaxed) {
            if self.nats.is_connected() {
                connected = Instant::now();
            } else if connected.elapsed() > OUTAGE {
                return cluster_problem(NO_SERVER.to_owned());
            }
            sleep(Progress::INTERVAL).await;
        }
        Problem::interrupted()
    }

    async fn run_engine(
        &self,
        plan: Plan,
        names: &[Name],
        executing: &mut JoinSet<()>,
        interrupt: &AtomicBool,
        progress: &mut Progress,
    ) -> Result<(Run, Option<Outage>)> {
        let carriers: &Carriers = &self.carriers;
        let connects = self.nats.connects();
        let kills = plan.faults.named(Kill.name()).is_some();
        let is_first = !self.has_begun.swap(true, Ordering::Relaxed);
        let before = try_join_all(names.iter().map(|name| carriers.begin(name, is_first))).await?;
        for stream in services::streams_with_data(&self.nats, &self.cluster).await {
            stream.purge().await?;
        }
        let (reporter, reports) = mpsc::unbounded_channel();
        let orders = names.iter().cloned().enumerate().map(|node| {
            let (order, orders) = mpsc::unbounded_channel();
            executing.spawn(execute(carriers.clone(), node, orders, reporter.clone()));
            order
        });
        let inbox = self.nats.client.new_inbox();
        let subjects = names.iter().map(|name| self.cluster.node(name.as_str()));
        let mut answers = self.nats.client.subscribe(format!("{inbox}.>")).await?;
        // Read the clocks in this order. If time passes in between, the actions of nodes seem later
        // than they were, but never earlier than the requests before them.
        let zero = SystemTime::UNIX_EPOCH.elapsed()?;
        let clock = Instant::now();
        let mut driver = LiveDriver {
            nats: self.nats.clone(),
            connects,
            clock,
            requested: vec![RequestedFaults::default(); names.len()],
            renewed: Duration::ZERO,
            orders: orders.collect(),
            subjects: subjects.collect::<Result<_, _>>()?,
            inbox,
            init_timeout: plan.setting.init_timeout,
            engine: Engine::new(plan),
            reports,
            has_lost_messages: false,
        };
        if kills && let Some(node) = before.iter().position(|record| record.lacks_disk) {
            driver.engine.warn(format!(
                "{} has no disk, unlike under `glomer test`, so a kill loses all its data; \
                 set GLOMER_DISK for each carrier",
                names[node]
            ));
        }
        driver.watch();
        driver.engine.start(Duration::ZERO);
        let mut noticed = None;
        let watch_network = async {
            noticed = Some(Outage::wait(&self.nats, carriers, names).await);
            pending().await
        };
        // Without a server, the driver may wait for ever to send a request.
        tokio::select! {
            done = driver.drive(&mut answers, progress) => done?,
            problem = self.disturbance(interrupt) => driver.engine.stop(problem),
            () = watch_network => {}
        }
        // Nodes may continue to write to clients.
        drop(answers);
        let after = join_all(names.iter().map(|name| carriers.reserve(name))).await;
        let origin = driver.engine.origin().unwrap_or_default();
        let zero = i64::try_from((zero + origin).as_nanos())?;
        let read = join_all(names.iter().map(|name| carriers.journal(name, names.len()))).await;
        let mut journals = Vec::new();
        let mut unreachable = None;
        for (name, read) in names.iter().zip(read) {
            let (entries, unread) = match read {
                Ok((entries, 0)) => (entries, None),
                Ok((entries, lost)) => (
                    entries,
                    Some(format!(
                        "{lost} entries were discarded before the end, so the counts of messages are too low"
                    )),
                ),
                Err(error) => {
                    // A carrier that has restarted keeps no journal.
                    unreachable = Some(name);
                    (Vec::new(), Some(error.to_string()))
                }
            };
            journals.push(entries);
            if let Some(why) = unread {
                let text = format!("the journal of {name} is incomplete: {why}");
                progress.print_always(&text);
                driver.engine.warn(text);
            }
        }
        let mut outage =
            (self.nats.connects() != connects).then(|| Outage::lost_connection("the test"));
        let known = KnownNames::new(names, &journals);
        let mut errors = NodeErrors::default();
        let mut caveats = Vec::new();
        let mut violation = None;
        for (node, (name, after)) in names.iter().zip(after).enumerate() {
            let NodeRecord {
                restarts,
                remarks: diagnostics,
                mishap: failure,
                was_disconnected,
                ..
            } = match after {
                Ok(record) => record,
                Err(error) => {
                    caveats.push(format!("the errors of {name} are unknown: {error}"));
                    unreachable = Some(name);
                    continue;
                }
            };
            if let ends @ 1.. = restarts.saturating_sub(before[node].restarts) {
                driver.engine.note_outside_loss();
                let ends = counted(ends as usize, "time");
                caveats.push(format!(
                    "{name} ended by itself {ends}; see the log of its carrier"
                ));
            }
            output::add_errors(&mut errors, name, &diagnostics);
            if let Some(kind) = known.violation(&diagnostics, &journals[node]) {
                violation.get_or_insert(Problem::of(name.as_str(), kind));
            }
            if was_disconnected {
                outage.get_or_insert(Outage::lost_connection(&format!("the carrier of {name}")));
            }
            if let Some(failure) = failure {
                driver.handle_failure(node, failure);
            }
        }
        let mut run = Run::of(driver.engine, errors, Timing::Elsewhere);
        run.doubts.extend(caveats);
        // The final reads may lack a value only because of the loss.
        run.lacks_final_phase |= driver.has_lost_messages;
        // Under `glomer test`, the line would have ended the run before any other problem.
        run.problem = violation.or(run.problem);
        let exchanges = Exchanges::from_events(run.journal.events());
        let merged = journal::merged(journals, zero, &exchanges);
        run.count_observed(&merged);
        run.journal.merge(merged);
        outage = outage.or(noticed);
        // After a problem, a carrier may have ended, or dropped the missing messages itself.
        if outage.is_none() && run.problem.is_none() {
            outage = match unreachable {
                Some(name) => Some(Outage::unreachable(name)),
                None => Outage::check_links(carriers, names).await.err(),
            };
        }
        if outage.is_none() && !interrupt.load(Ordering::Relaxed) {
            let outages = join_all(
                names
                    .iter()
                    .map(|name| Outage::check_services(carriers, name)),
            )
            .await;
            outage = outages.into_iter().flatten().next();
        }
        Ok((run, outage))
    }
}

/// The engine, and the connections to the nodes and their carriers.
struct LiveDriver {
    nats: Nats,
    /// How often the test had connected before the run.
    connects: u64,
    /// The start of the run.
    clock: Instant,
    engine: Engine,
    /// The channel for orders to each node.
    orders: Vec<mpsc::UnboundedSender<Order>>,
    reports: mpsc::UnboundedReceiver<Report>,
    /// The faults that the run requested from each carrier.
    requested: Vec<RequestedFaults>,
    /// The time of the last requests that extended them.
    renewed: Duration,
    /// The subject for requests to each node.
    subjects: Vec<String>,
    inbox: String,
    init_timeout: Duration,
    /// Whether a carrier lost a message that no fault asked for.
    has_lost_messages: bool,
}

/// The faults that the run requested from a carrier.
#[derive(Clone, Default)]
struct RequestedFaults {
    links: Option<LinkState>,
    is_killed: bool,
    is_paused: bool,
}

impl RequestedFaults {
    fn faults(&self) -> Option<Request> {
        let links = self.links.as_ref()?;
        Some(Request::Faults(Faults {
            cut: links.cut.iter().cloned().collect(),
            loss: links.loss,
            duplicate: links.duplicate,
            latency: links.latency,
            for_ms: LEASE,
        }))
    }
}

impl LiveDriver {
    async fn drive(
        &mut self,
        answers: &mut async_nats::Subscriber,
        progress: &mut Progress,
    ) -> Result<()> {
        let mut refusals = self.nats.refusals();
        loop {
            if self.nats.connects() != self.connects {
                self.engine.note_outside_loss();
            }
            self.engine.tick(self.clock.elapsed());
            self.perform_actions(progress).await?;
            self.renew();
            if self.engine.is_over() {
                return Ok(());
            }
            if progress.is_live() {
                let status = self.engine.status(self.clock.elapsed());
                progress.show(&status);
            }
            let look = self.clock.elapsed() + Progress::INTERVAL;
            let due = self.engine.deadline().unwrap_or(look).min(look);
            tokio::select! {
                answer = answers.next() => match answer {
                    Some(answer) => self.handle_reply(&answer),
                    None => return Err("the connection to NATS is closed".into()),
                },
                refusal = refusals.next() => return Err(refusal.into()),
                Some(report) = self.reports.recv() => self.handle_report(report),
                () = sleep_until((self.clock + due).into()) => {}
            }
        }
    }

    /// Executes the actions that the engine requests.
    async fn perform_actions(&mut self, progress: &Progress) -> Result<()> {
        for action in self.engine.actions() {
            match action {
                // The clients send `init` after the start.
                Action::Spawn(node) => {
                    self.requested[node].is_killed = false;
                    self.order(node, Order::Ask(Request::Start));
                }
                Action::Deliver {
                    node, src, body, ..
                } => {
                    let request: RequestHeader = serde_json::from_str(&body)?;
                    if request.kind == "init" {
                        let client = src.to_string();
                        let msg_id = request.msg_id;
                        self.order(
                            node,
                            Order::Start {
                                client,
                                msg_id,
                                timeout: self.init_timeout,
                            },
                        );
                    } else {
                        let reply = format!("{}.{node}.{src}", self.inbox);
                        let subject = self.subjects[node].clone();
                        let body = body.to_string().into();
                        let client = &self.nats.client;
                        client.publish_with_reply(subject, reply, body).await?;
                    }
                }
                Action::Kill(node) => {
                    self.requested[node].is_killed = true;
                    // A kill ends a pause, and the engine resumes only nodes that are still paused.
                    self.requested[node].is_paused = false;
                    self.order(node, Order::Ask(Request::Kill { for_ms: LEASE }));
                }
                Action::Pause(node) => {
                    self.requested[node].is_paused = true;
                    self.order(node, Order::Ask(Request::Pause { for_ms: LEASE }));
                }
                Action::Resume(node) => {
                    self.requested[node].is_paused = false;
                    self.order(node, Order::Ask(Request::Resume));
                }
                // The command refuses these faults before the run.
                Action::Wipe(_)
                | Action::Rate(..)
                | Action::Leap(..)
                | Action::SetWallClock(..)
                | Action::CompleteCrash(_)
                | Action::DiskHealth(..)
                | Action::DiskLatency(..) => {}
                Action::Log(line) | Action::Warn(line) => progress.print_always(&line),
            }
        }
        self.nats.client.flush().await?;
        for node in 0..self.requested.len() {
            let links = self.engine.links(node);
            if self.requested[node].links.as_ref() != Some(&links) {
                self.requested[node].links = Some(links);
                if let Some(faults) = self.requested[node].faults() {
                    self.order(node, Order::Ask(faults));
                }
                // A probe that overtook the cut would pass without a failover.
                if self.engine.has_cut_off_node() {
                    let (confirm, confirmed) = oneshot::channel();
                    self.order(node, Order::Confirm(confirm));
                    confirmed.await?;
                }
            }
        }
        Ok(())
    }

    /// Extends the reservations and the faults before their carriers end them.
    fn renew(&mut self) {
        let now = self.clock.elapsed();
        if now < self.renewed + RENEWAL {
            return;
        }
        self.renewed = now;
        self.watch();
        for (node, requested) in self.requested.iter().enumerate() {
            self.order(node, Order::Reserve);
            let kill = requested
                .is_killed
                .then_some(Request::Kill { for_ms: LEASE });
            let pause = requested
                .is_paused
                .then_some(Request::Pause { for_ms: LEASE });
            for request in [requested.faults(), kill, pause].into_iter().flatten() {
                self.order(node, Order::Ask(request));
            }
        }
    }

    /// Asks all carriers to report failures. The reports arrive among the replies to clients, so
    /// the run ends before clients see a failure's effects.
    fn watch(&self) {
        for node in 0..self.orders.len() {
            self.order(
                node,
                Order::Watch(format!("{}.{node}.{CARRIER}", self.inbox)),
            );
        }
    }

    fn handle_failure(&mut self, node: usize, failure: RunFailure) {
        let kind = match failure {
            // The advice for a node that is not ready is about the directory of `glomer test`.
            RunFailure::Crashed { status } => ProblemKind::Crashed {
                status,
                ready: true,
            },
            RunFailure::Dropped { text } => {
                self.has_lost_messages = true;
                ProblemKind::DroppedByCarrier { headline: text }
            }
        };
        self.engine.failed(node, kind);
    }

    fn order(&self, node: usize, order: Order) {
        // A task that has ended has reported its error.
        let _ = self.orders[node].send(order);
    }

    fn handle_report(&mut self, report: Report) {
        match report {
            Report::Started {
                node,
                client,
                msg_id,
            } => {
                let body = json!({"type": "init_ok", "in_reply_to": msg_id});
                self.line(node, &client, &body.to_string());
            }
            Report::Failed { node, kind } => self.engine.failed(node, kind),
        }
    }

    /// Handles a message to a client, or a carrier's failure report.
    fn handle_reply(&mut self, answer: &Message) {
        let mut names = answer.subject.rsplit('.');
        let client = names.next();
        let node = names.next();
        let node = node.and_then(|node| node.parse().ok());
        // Without a subscriber, NATS itself answers with a status. Checkers would blame the node for the error
        // of its carrier, so the client times out, as under `glomer test`.
        let is_answer = answer.status.is_none()
            && answer
                .headers
                .as_ref()
                .is_none_or(|headers| headers.get(BY_CARRIER).is_none());
        if let (Some(client), Some(node), true) = (client, node, is_answer) {
            if client != CARRIER {
                self.line(node, client, &String::from_utf8_lossy(&answer.payload));
            } else if let Ok(failure) = serde_json::from_slice(&answer.payload) {
                self.handle_failure(node, failure);
            }
        }
    }

    fn line(&mut self, node: usize, client: &str, body: &str) {
        let src = self.engine.node_name(node);
        let line = format!(
            r#"{{"src":{},"dest":"{client}","body":{body}}}"#,
            json!(src)
        );
        self.engine
            .line(self.clock.elapsed(), node, line.as_bytes());
    }
}

/// The required fields of a request.
#[derive(Deserialize)]
struct RequestHeader {
    #[serde(rename = "type")]
    kind: String,
    msg_id: u64,
}
