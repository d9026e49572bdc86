//! Sends messages, and routes those that arrive to nodes, services and clients.

use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;
use glomer_runtime::sim::{Address, Delivery, Dropped, Fate, Passage, Role};

use super::clients::{Clients, Expired, Owner};
use super::journal::{EventKind, NetEvent};
use super::net::foreign::foreign_kind;
use super::net::inboxes::Sender;
use super::watch::Event;
use super::{Action, Engine, NodeState, Phase, nanos, wire};
use crate::faults::LinkKind;
use crate::workloads::client_task::{ClientEvent, ClientRequest};
use crate::workloads::received::ReceivedReply;
use crate::workloads::text::excerpt;

/// The first message of a new connection.
const RECONNECTED: &str = r#"{"type":"reconnected"}"#;

fn sender_of(src: Address, clients: &Clients) -> Sender {
    match clients.owner(src) {
        Some(Owner::Thread(thread)) => Sender::Thread(thread),
        Some(Owner::Init(_) | Owner::Setup(_)) => Sender::SetUp,
        None => Sender::Other(src),
    }
}

impl Engine {
    pub(super) fn address(&self, node: usize) -> Address {
        // Nodes were the first on the network, in their order.
        self.network
            .lookup(&self.names[node])
            .expect("every node is on the network")
    }

    pub(super) fn open(&mut self, owner: Owner) -> Address {
        let address = self.clients.open(&mut self.network, owner);
        self.names.push(self.network.name(address).into());
        address
    }

    pub(super) fn request(
        &mut self,
        now: Duration,
        client: Address,
        request: ClientRequest,
        timeout: Duration,
    ) {
        let ClientRequest {
            number,
            node,
            mut body,
            timeout: own_timeout,
        } = request;
        self.watch.observe(now, &self.network, Event::Request);
        let deadline = match self.restart_timeout(client) {
            Some(_) if own_timeout.is_none() => Duration::MAX,
            _ => now.saturating_add(own_timeout.unwrap_or(timeout)),
        };
        self.clients
            .request(client, number, node, &mut body, deadline);
        if let Some(follow) = &self.plan.experiment.follow
            && let operation = self.journal.operation_of(self.next_message_id())
            && operation.is_none_or(|index| !follow.unmarked.contains(&index))
        {
            self.plan.workload.mark(&mut body, &follow.markers);
        }
        let body = body.to_string();
        self.allowance.add_request(&body);
        self.send(now, Role::Client, client, self.address(node), body.into());
    }

    /// Returns the number that the next message gets.
    pub(super) fn next_message_id(&self) -> u64 {
        self.network.sent()
    }

    pub(super) fn send(
        &mut self,
        now: Duration,
        writer: Role,
        src: Address,
        dest: Address,
        body: Arc<str>,
    ) {
        let chosen = &self.plan.experiment.prompt;
        let is_prompt = self
            .prompt_messages
            .count(chosen, &self.names, (src, dest), &body);
        let id = if is_prompt {
            self.network.send_promptly(now, src, dest, body.clone())
        } else if self.loses_reply(now, dest) {
            self.network.send_lost(now, src, dest, body.clone())
        } else if self.faults.last_single_message().is_none() {
            self.network.send(now, src, dest, body.clone())
        } else {
            let kind = wire::type_of(&body);
            let foreign =
                foreign_kind(&body).filter(|kind| self.network.is_arranged(src, dest, kind));
            let kind = foreign.as_deref().or(kind.as_deref()).unwrap_or_default();
            self.network.send_as(now, src, dest, kind, body.clone())
        };
        self.uses_services |= self.network.role(dest) == Role::Service;
        self.allowance.add_in_flight(&body);
        self.record(now, EventKind::Send, id, src, dest, &body);
        let event = Event::Sent {
            id,
            writer,
            src,
            dest,
            body,
        };
        self.watch.observe(now, &self.network, event);
    }

    /// Returns whether the loss of messages drops a reply to this client, which no other fault reaches.
    fn loses_reply(&self, now: Duration, client: Address) -> bool {
        let is_exposed = self.plan.setting.loses_replies && matches!(self.phase, Phase::Load);
        if is_exposed
            && !self.workload.clients_retry()
            && let Some(Owner::Thread(thread)) = self.clients.owner(client)
        {
            let [thread, time] = [thread as i64, self.history_time(now)].map(|n| n.to_string());
            let rng = Rng::named(self.plan.seed, &["replies", &thread, &time]);
            return rng.chance(self.network.loss());
        }
        false
    }

    pub(super) fn record(
        &mut self,
        now: Duration,
        kind: EventKind,
        id: u64,
        src: Address,
        dest: Address,
        body: &Arc<str>,
    ) {
        if self.epilogue.cut.is_none() {
            self.impact
                .count_message(&self.network, kind, (src, dest), &mut self.hits);
        }
        let src = &self.names[src.index()];
        let dest = &self.names[dest.index()];
        let label = match kind {
            EventKind::Send if self.plan.log_net_send => Some("send"),
            EventKind::Recv if self.plan.log_net_recv => Some("recv"),
            _ => None,
        };
        if let Some(label) = label {
            let mut line = Vec::new();
            wire::write(&mut line, id, src, dest, body);
            let line = String::from_utf8_lossy(&line);
            let log = Action::Log(format!("{label} {}", line.trim_end()));
            self.actions.push(log);
        }
        let time = nanos(now) - nanos(self.origin.unwrap_or_default());
        let mut event = NetEvent::new(time, kind, id, [src, dest, body].map(Arc::clone));
        event.is_late = kind == EventKind::Send && self.network.last_treatment().is_late;
        self.journal.record(event);
    }

    /// Records that a message was received or dropped.
    pub(super) fn record_end(&mut self, now: Duration, kind: EventKind, end: &Passage<Arc<str>>) {
        self.allowance.remove_in_flight(&end.message);
        self.record(now, kind, end.id, end.src, end.dest, &end.message);
        let event = if kind == EventKind::Recv {
            Event::Received(end)
        } else {
            Event::Dropped(end)
        };
        self.watch.observe(now, &self.network, event);
    }

    pub(super) fn arrived(&mut self, now: Duration, mut passage: Passage<Arc<str>>) {
        self.crashes.note_arrival(now, passage.id);
        if self.leads_client_to_lost_node(passage.src, passage.dest) {
            passage.fate = Fate::Dropped(Dropped::Partition);
        }
        if self.crashes.is_abandoned(passage.src) {
            passage.fate = Fate::Dropped(Dropped::Down);
        }
        if let Some(timeout) = self.restart_timeout(passage.src) {
            self.clients.start_timeouts(passage.src, now + timeout);
            // The wait behind slow messages does not count for the whole set-up either.
            if let Some(Owner::Setup(node)) = self.clients.owner(passage.src) {
                self.startup
                    .extend_deadline(node, now.saturating_sub(passage.sent));
            }
        }
        if let Fate::Dropped(why) = passage.fate {
            if self.network.role(passage.dest) == Role::Client {
                self.note_stray_reply(now, passage.dest, &passage.message);
            }
            return self.record_end(now, EventKind::Drop(why), &passage);
        }
        match self.network.role(passage.dest) {
            Role::Server => self.reach_inbox(now, passage),
            Role::Client => self.reach_client(now, passage),
            Role::Service => self.reach_service(now, &passage),
        }
    }

    fn reach_inbox(&mut self, now: Duration, message: Passage<Arc<str>>) {
        let src = message.src;
        let node = message.dest.index();
        if src != message.dest && self.network.role(src) == Role::Server {
            self.nemesis.note_message(src.index());
        }

        let has_latency = !self.network.latency().mean().is_zero();
        let may_meet_timer = has_latency && self.inboxes.is_exact();
        let extra = self.watch.delay(message.id, node, may_meet_timer);
        let sender = sender_of(src, &self.clients);
        let due = self.inboxes.end_of_delay(now, (sender, node), extra, || {
            [
                sender.name(&self.names, &self.cast),
                self.names[node].to_string(),
            ]
        });

        // Without latency, no message waits behind another one. Senders then race for the node, as their
        // threads do under Maelstrom, and only that race shows a read from a copy that lags behind.
        let keeps_order = self.schedule.modes.keeps_order
            && self.plan.delivery == Delivery::InTurn
            && has_latency;
        self.inboxes.add(message, due, keeps_order);
    }

    /// Lets a node handle the messages that have waited for the end of its pause.
    pub(super) fn open_inbox(&mut self, node: usize) {
        if self.schedule.shuffles_links_now() {
            self.inboxes.shuffle(node, |src| {
                let sender = sender_of(src, &self.clients);
                // Shrinking removes other messages and pauses, so only the two ends decide the order of a link.
                let name = sender.name(&self.names, &self.cast);
                let rng = Rng::named(self.plan.seed, &["pause", &name, &self.names[node]]);
                (sender != Sender::SetUp).then_some(rng)
            });
        }
        self.inboxes.resume(node);
    }

    /// Delivers the messages that nodes handle now.
    pub(super) fn deliver_due(&mut self, now: Duration) {
        while let Some(message) = self
            .inboxes
            .take_due(now, |node| self.nodes[node] == NodeState::Paused)
        {
            self.record_end(now, EventKind::Recv, &message);
            self.note_received(now, &message);
            self.journal.count_delivery();
            self.act(Action::Deliver {
                node: message.dest.index(),
                id: message.id,
                src: self.names[message.src.index()].clone(),
                body: message.message,
                due: message.due,
            });
        }
    }

    /// Drops the messages that a node had not handled when it ended.
    pub(super) fn drop_inbox(&mut self, now: Duration, node: usize) {
        for message in self.inboxes.take_all(node) {
            self.record_end(now, EventKind::Drop(Dropped::Down), &message);
        }
    }

    fn reach_service(&mut self, now: Duration, request: &Passage<Arc<str>>) {
        self.record_end(now, EventKind::Recv, request);
        let Passage { src, dest, .. } = *request;
        let sender = &self.names[src.index()];
        let stored = self.services.stored_bytes();
        if let Some(problem) = self
            .allowance
            .check_services(sender, stored, &request.message)
        {
            return self.stop(problem);
        }

        if let Some(reply) = self.services.answer(now, request, &self.names)
            && self.admits(src.index(), &reply)
        {
            self.watch.observe(now, &self.network, Event::Served(dest));
            self.send(now, Role::Service, dest, src, reply.into());
        }
    }

    fn reach_client(&mut self, now: Duration, passage: Passage<Arc<str>>) {
        let Passage { src, dest, .. } = passage;
        self.record_end(now, EventKind::Recv, &passage);
        let body = match &self.plan.experiment.follow {
            Some(follow) => follow.markers.unmark(&passage.message).into(),
            None => passage.message,
        };
        let Some(owner) = self.clients.waiting(dest) else {
            return self.note_stray_reply(now, dest, &body);
        };
        if let Some(problem) = self.allowance.add_reply(&self.names[src.index()], &body) {
            return self.stop(problem);
        }
        let read = match Edn::from_json(&body) {
            Ok(read) => read,
            Err(error) => {
                let name = &self.names[src.index()];
                let text = excerpt(body.as_bytes());
                let text = format!("{name} sent a client {text}: {error}");
                return self.warn_of_malformed_reply(None, text);
            }
        };
        if let Some(request) = self.clients.take_request(dest, &read) {
            let reply = ReceivedReply {
                from: self.names[src.index()].clone(),
                text: body,
                body: read,
            };
            self.handle_reply(now, dest, owner, request, reply);
        } else {
            self.note_stray_reply(now, dest, &body);
            // The reply to a copy repeats an `in_reply_to`.
            if !self.workload.clients_retry() || self.hits.duplicated == 0 {
                self.clients.note_mismatch(dest, src.index(), &read);
            }
        }
    }

    fn handle_reply(
        &mut self,
        now: Duration,
        client: Address,
        owner: Owner,
        (number, kind): (u64, String),
        reply: ReceivedReply,
    ) {
        match owner {
            Owner::Init(node) => self.end_init(now, client, node, &reply.body),
            Owner::Setup(node) => {
                self.continue_set_up(now, client, node, ClientEvent::Reply(number, reply))
            }
            Owner::Thread(thread) => self.continue_operation(now, thread, number, kind, reply),
        }
    }

    /// Notes a message for which its client does not wait. If it is a late reply, its node is making progress.
    fn note_stray_reply(&mut self, now: Duration, client: Address, body: &str) {
        self.epilogue.has_late_replies |= self.epilogue.cut.is_some();
        if self.replies.take_late(client, body) {
            self.renew_deadline(now);
        }
    }

    /// Continues a client whose sleep has ended, or gives it up at its deadline.
    pub(super) fn wake(&mut self, now: Duration, client: Address, owner: Owner) {
        match owner {
            Owner::Init(_) => {}
            Owner::Setup(node) => self.wake_set_up(now, client, node),
            Owner::Thread(thread) => self.wake_operation(now, thread),
        }
    }

    pub(super) fn expired(&mut self, now: Duration, expired: Expired) {
        let client = expired.client;
        match expired.owner {
            Owner::Init(node) => self.time_out_init(client, node),
            Owner::Setup(node) => {
                self.continue_set_up(now, client, node, ClientEvent::Timeout(expired.number))
            }
            Owner::Thread(thread) => {
                let mismatch = self.clients.take_mismatch(client);
                self.time_out_request(now, thread, &expired, mismatch);
            }
        }
    }

    /// Opens the connections that can open now.
    pub(super) fn reconnect(&mut self, now: Duration) {
        if self.plan.setting.links == LinkKind::Unordered {
            return;
        }
        // A node that still starts would refuse the first messages.
        let pairs = self
            .network
            .reconnect(|node| self.startup.is_ready(node.index()));
        if self.plan.setting.links != LinkKind::Tcp {
            return;
        }
        // If the loss applied to these messages, connections could break and open without end in one moment.
        let loss = self.network.loss();
        self.network.set_loss(0.0);
        for (one, other) in pairs {
            self.send(now, Role::Server, one, other, RECONNECTED.into());
            self.send(now, Role::Server, other, one, RECONNECTED.into());
        }
        self.network.set_loss(loss);
    }
}
