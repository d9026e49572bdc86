//! A cluster in virtual time: its nodes, network, services and clients.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::marker::PhantomData;
use std::rc::Rc;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;

use super::caller::Caller;
use super::changes::MessageChange;
use super::failure::{self, FailedCluster};
use super::history::{Operation, Pending};
use super::host::Host;
use super::idle_faults::{Awaited, IdleFaults};
use super::invariant::{Invariant, Violation};
use super::journal::Journal;
use super::network::{Delivery, Network, Role};
use super::outages::{OutageKind, Outages};
use super::packet::Packet;
use super::passage::{Address, Fate};
use super::recorder::{RecordedEvent, Recorder};
use super::traffic::Counters;
use super::warning::warn;
use super::world::World;
use super::{check, search};
use crate::core::{Action, Outgoing, Output};
use crate::disk::crash::Crash;
use crate::hooks::StepRecord;
use crate::latency::Latency;
use crate::log::{Level, Record};
use crate::message::decode::decode_error;
use crate::message::read::Envelope;
use crate::message::{Error, Init, Message};
use crate::node::program::Program;
use crate::rng::Rng;
use crate::services::simulated::Service;
use crate::sim::host::HostExt;
use crate::sim::invariant::HostInvariants;

/// The limit for the replies to `init`, as in Maelstrom.
const INIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The limit of events at one moment, in addition to those that requests may cause. More events
/// mean that messages cause each other without end.
const EVENTS_AT_ONCE: u64 = 250_000;

/// The number of further events allowed for each message that is in flight at that moment, or that
/// a timer sends then.
const EVENTS_PER_MESSAGE: u64 = 16;

/// The number of events that a failing test shows.
const TRACE: usize = 60;

/// The number of log records that a cluster keeps.
const KEPT_LOG: usize = 10_000;
/// The number of changes of states, of timers, and of crashes that a cluster keeps.
const KEPT_STATES: usize = 1_000;

/// The settings of a cluster.
pub(super) struct Options {
    pub(super) programs: Vec<Program>,
    pub(super) seed: u64,
    pub(super) latency: Latency,
    pub(super) delivery: Delivery,
    pub(super) timeout: Duration,
    pub(super) log_level: Level,
    pub(super) tolerate_panics: bool,
    pub(super) record_all: bool,
    pub(super) invariants: Vec<Invariant>,
    pub(super) services: BTreeMap<String, Box<dyn Service>>,
    pub(super) disk_latency: Latency,
}

/// A running cluster, for any state type.
pub(super) struct Simulation {
    pub(super) seed: u64,
    /// The names of all nodes as JSON.
    pub(super) node_ids: String,
    pub(super) log_level: Level,
    pub(super) tolerate_panics: bool,
    /// The source locations of the panics that handlers have caught. Each gets one warning.
    caught_panics: BTreeSet<String>,
    pub(super) timeout: Duration,
    pub(super) now: Duration,
    /// The number of events that are still possible before time must advance.
    pub(super) allowance: u64,
    /// When each node last had a tick.
    pub(super) ticked: Vec<Option<Duration>>,
    pub(super) last_sent: Duration,
    pub(super) network: Network<Packet>,
    // Addresses are in this order: members, services, the starter, clients.
    pub(super) host: Host,
    /// The addresses of the nodes.
    pub(super) members: Vec<Address>,
    pub(super) services: Vec<Attached>,
    pub(super) starter: Address,
    /// The nodes that have not replied to `init`, by the `msg_id` of the request.
    pub(super) starting: BTreeMap<u64, usize>,
    pub(super) inits: u64,
    pub(super) clients: Vec<Caller>,
    /// The number in the name of the newest client.
    pub(super) named: u64,
    pub(super) idle: BTreeSet<usize>,
    pub(super) operations: Vec<Operation>,
    /// The timeouts of requests, as time, client and operation. They are in order, since all
    /// clients have the same timeout.
    pub(super) timeouts: VecDeque<(Duration, usize, usize)>,
    pub(super) counters: Counters,
    pub(super) recorder: Recorder,
    pub(super) outages: Outages,
    pub(super) log: VecDeque<(Duration, Address, Record)>,
    /// The last changes of states, with the indices of their nodes.
    changed_states: VecDeque<(Duration, usize, String)>,
    /// The last steps of timers, with the indices of their nodes.
    timers: VecDeque<(Duration, usize, StepRecord)>,
    /// The last ends of nodes, with the indices of the nodes.
    crashes: VecDeque<(Duration, usize, Crash)>,
    violation: Option<Violation>,
    /// A buffer that each node reuses.
    pub(super) output: Output,
    pub(super) idle_faults: IdleFaults,
}

/// A service on the network.
pub(super) struct Attached {
    address: Address,
    service: Box<dyn Service>,
    rng: Rng,
}

impl Simulation {
    /// Starts the nodes, and waits until each has replied to `init`.
    #[track_caller]
    pub(super) fn start(options: Options) -> Simulation {
        let rng = Rng::seeded(options.seed);
        let mut network = Network::new(options.latency, rng.fork());
        network.set_delivery(options.delivery);

        let node_seeds = rng.next_u64();
        let nodes = options.programs.into_iter().enumerate();
        let nodes = nodes.map(|(number, program)| (format!("n{number}"), program));
        let mut host = Host::new(node_seeds, nodes);
        host.set_known_seed(options.seed);
        host.set_invariants(options.invariants);
        if failure::is_reported() && !search::searching() {
            host.follow_states(check::state_budget());
        }
        // A cluster needs errors even if its log does not keep them.
        host.set_log_level(options.log_level.max(Level::Error));
        for node in 0..host.names().len() {
            host.set_disk_latency(node, options.disk_latency);
        }

        let members = host.names().iter();
        let members = members
            .map(|name| network.add(name, Role::Server))
            .collect();
        for change in MessageChange::of_test(host.names()) {
            network.change(change);
        }
        let services = options
            .services
            .into_iter()
            .map(|(name, service)| Attached {
                address: network.add(&name, Role::Service),
                service,
                rng: rng.fork(),
            });
        let services = services.collect();
        let starter = network.add("c0", Role::Client);

        let mut simulation = Simulation {
            seed: options.seed,
            node_ids: json!(host.names()).to_string(),
            log_level: options.log_level,
            tolerate_panics: options.tolerate_panics,
            caught_panics: BTreeSet::new(),
            timeout: options.timeout,
            now: Duration::ZERO,
            allowance: EVENTS_AT_ONCE,
            ticked: vec![None; host.names().len()],
            last_sent: Duration::ZERO,
            network,
            host,
            members,
            services,
            starter,
            starting: BTreeMap::new(),
            inits: 0,
            clients: Vec::new(),
            named: 0,
            idle: BTreeSet::new(),
            operations: Vec::new(),
            timeouts: VecDeque::new(),
            counters: Counters::default(),
            outages: Outages::default(),
            recorder: Recorder::new(options.record_all),
            log: VecDeque::new(),
            changed_states: VecDeque::new(),
            timers: VecDeque::new(),
            crashes: VecDeque::new(),
            violation: None,
            output: Output::default(),
            idle_faults: IdleFaults::default(),
        };

        let has_slow_disks = !options.disk_latency.mean().is_zero();
        simulation.watch("disk_latency", Awaited::Sync(None), has_slow_disks);
        simulation.boot_all();
        simulation
    }

    /// Starts all nodes, and runs until each has answered `init`.
    fn boot_all(&mut self) {
        for index in 0..self.members.len() {
            self.boot(index);
        }
        while !self.starting.is_empty() && self.step(INIT_TIMEOUT) {}
        if let Some(index) = self.starting.values().next() {
            panic!(
                "node n{index} did not answer `init` within {INIT_TIMEOUT:?}; what does its \
                 `init` handler wait for?"
            );
        }

        // Each node has had a turn by now.
        let mut checked = self.host.checked_states().into_iter();
        if let Some(why) = checked.find_map(Result::err) {
            panic!("an invariant would check no state: {why}");
        }
    }

    // Names.

    #[track_caller]
    pub(super) fn address(&self, name: &str) -> Address {
        match self.network.lookup(name) {
            Some(address) => address,
            None => panic!("no one is called {name:?}; {}", self.known_names()),
        }
    }

    #[track_caller]
    pub(super) fn member(&self, name: &str) -> usize {
        let index = self.address(name).index();
        assert!(
            index < self.members.len(),
            "{name:?} is not a node; {}",
            self.known_names()
        );
        index
    }

    #[track_caller]
    pub(super) fn addresses(&self, names: impl IntoIterator<Item: AsRef<str>>) -> Vec<Address> {
        let mut addresses = Vec::new();
        for name in names {
            addresses.push(self.address(name.as_ref()));
        }
        addresses
    }

    pub(super) fn names(&self, addresses: &[Address]) -> String {
        let names = addresses.iter().map(|address| self.network.name(*address));
        names.collect::<Vec<_>>().join(" ")
    }

    fn known_names(&self) -> String {
        let services = self.services.iter().map(|service| service.address);
        let services = self.names(&services.collect::<Vec<_>>());
        match self.members.len() {
            0 => format!("the cluster has no nodes, and the services {services}"),
            1 => format!("the cluster has the node n0 and the services {services}"),
            many => format!(
                "the cluster has the nodes n0 to n{} and the services {services}",
                many - 1
            ),
        }
    }

    /// Sends a request from a client.
    #[track_caller]
    pub(super) fn invoke_as<M: Message + Serialize>(
        &mut self,
        client: usize,
        node: &str,
        message: M,
    ) -> Pending<M> {
        let dest = self.address(node);
        let index = self.operations.len();
        let caller = &mut self.clients[client];
        let (line, name) = caller.ask(node, &message, index);
        let src = caller.address;
        let packet = Packet::new(line.trim_ascii_end());
        self.operations.push(Operation {
            client: name,
            node: self.network.name(dest).into(),
            invoked: self.now,
            completed: None,
            request: packet.body_text().into(),
            result: None,
        });
        let deadline = self.now.saturating_add(self.timeout);
        self.timeouts.push_back((deadline, client, index));
        self.allow_more();
        self.send(src, dest, M::TYPE, packet);
        Pending {
            index,
            message: PhantomData,
        }
    }

    // The record of events.

    pub(super) fn journal(&self) -> Journal<'_> {
        Journal {
            recorder: &self.recorder,
            network: &self.network,
        }
    }

    pub(super) fn trace(&self, last: usize) -> String {
        format!(
            "simulation with seed {} at {:?}, after {} events:\n{}",
            self.seed,
            self.now,
            self.recorder.count(),
            self.journal().trace(last)
        )
    }

    /// Returns the current states of the first nodes, one on each line, for a failing test.
    fn states(&self) -> String {
        const NODES: usize = 10;
        const LENGTH: usize = 300;
        let mut text = String::new();
        for (index, name) in self.host.names().iter().enumerate().take(NODES) {
            let Some(state) = self.host.state_text(index) else {
                continue;
            };
            let overflow = state.char_indices().nth(LENGTH);
            let shown = overflow.map_or(&*state, |(end, _)| &state[..end]);
            let end = if overflow.is_some() { "…" } else { "" };
            text += &format!("{name}: {shown}{end}\n");
        }
        text
    }

    // Events.

    /// Delivers or drops the next message.
    fn next_message(&mut self) {
        self.count_event();
        if let Some(event) = self.network.poll(self.now) {
            self.arrive(event);
        }
    }

    /// Lets a node do what is due.
    fn tick(&mut self, index: usize) {
        self.count_event();
        let sent = self.network.sent();
        self.host.tick(self.now, index);
        self.collect_output(index);
        if self.ticked[index].replace(self.now) != Some(self.now) {
            self.allowance += EVENTS_PER_MESSAGE * (self.network.sent() - sent);
        }
    }

    pub(super) fn advance(&mut self, now: Duration) {
        if now > self.now {
            self.now = now;
            let in_flight = self.network.in_flight() as u64;
            self.allowance = EVENTS_AT_ONCE + EVENTS_PER_MESSAGE * in_flight;
        }
    }

    /// Counts an event that may cause others.
    fn count_event(&mut self) {
        let Some(allowance) = self.allowance.checked_sub(1) else {
            panic!(
                "time stands still at {:?}: messages, timers or tasks cause each other at this moment \
                 without end; let loops sleep, or give messages a latency, as in \
                 `.latency(Latency::constant(ms(1)))`",
                self.now
            );
        };
        self.allowance = allowance;
    }

    /// Allows more events, since a request may cause messages between all pairs of nodes at the
    /// same moment.
    pub(super) fn allow_more(&mut self) {
        self.allowance += 100 * (self.members.len() as u64).pow(2);
    }

    pub(super) fn record(&mut self, event: RecordedEvent) {
        self.recorder.record(self.now, event);
    }

    /// Notes the start of a partition between two groups.
    pub(super) fn note_partition(
        &mut self,
        kind: fn([Vec<String>; 2]) -> OutageKind,
        groups: [&[Address]; 2],
    ) {
        let name = |address: &Address| self.network.name(*address).to_owned();
        let groups = groups.map(|group| group.iter().map(name).collect());
        self.outages.begin(self.now, kind(groups));
    }

    /// Notes the start or the end of a fault, so that the cluster warns if it has no effect.
    pub(super) fn watch(&mut self, method: &'static str, awaited: Awaited, begins: bool) {
        if begins {
            self.idle_faults
                .begin(method, awaited, &self.host, self.now)
        } else {
            self.idle_faults.end(method, awaited, &self.host, self.now)
        }
    }

    pub(super) fn fault(&mut self, text: String) {
        self.record(RecordedEvent::Fault(text));
    }

    fn send(&mut self, src: Address, dest: Address, kind: &str, packet: Packet) {
        let roles = (self.network.role(src), self.network.role(dest));
        self.counters
            .sent((src, roles.0), roles.1, kind, packet.len());
        self.last_sent = self.now;
        let message = packet.clone();
        let id = self.network.send_as(self.now, src, dest, kind, message);
        self.record(RecordedEvent::Sent {
            id,
            src,
            dest,
            packet,
        });
    }

    fn arrive(&mut self, event: super::passage::Passage<Packet>) {
        let is_client = |address| self.network.role(address) == Role::Client;
        let involves_client = is_client(event.src) || is_client(event.dest);
        self.idle_faults.note_message(&event, involves_client);
        let super::passage::Passage {
            id,
            src,
            dest,
            message: packet,
            fate,
            ..
        } = event;
        self.counters.ended(dest, fate, packet.len());
        self.record(RecordedEvent::Arrived {
            id,
            src,
            dest,
            packet: packet.clone(),
            fate,
        });
        if fate == Fate::Delivered {
            match self.network.role(dest) {
                Role::Server => self.receive(dest.index(), packet),
                Role::Service => self.serve(dest, src, &packet),
                Role::Client => self.take_answer(dest, &packet),
            }
        }
    }

    // Nodes.

    /// Starts a node and sends it `init`.
    pub(super) fn boot(&mut self, index: usize) {
        if let Err(error) = self.host.start(index) {
            panic!("{error}");
        }
        self.record_crash(index);
        let dest = self.members[index];
        self.network.bring_up(dest);
        self.outages.end(self.now, &OutageKind::Down(index));
        self.allow_more();
        self.inits += 1;
        self.starting.insert(self.inits, index);
        let line = format!(
            r#"{{"src":"c0","dest":"n{index}","body":{{"type":"init","msg_id":{},"node_id":"n{index}","node_ids":{}}}}}"#,
            self.inits, self.node_ids
        );
        self.send(self.starter, dest, Init::TYPE, Packet::new(line.as_bytes()));
        // Nodes take no time to start, so process all events of this moment first.
        while self.step(self.now) {}
    }

    pub(super) fn kill(&mut self, index: usize) {
        self.host.kill(index);
        self.note_down(index);
    }

    /// Records the end of a node, if it has just ended.
    pub(super) fn record_crash(&mut self, index: usize) {
        let Some(crash) = self.host.take_crash(index) else {
            return;
        };
        if crash.undid_something() {
            let node = self.members[index];
            let record = Record::new(Level::Warn, crash.to_string());
            self.record(RecordedEvent::Logged { node, record });
        }
        if self.crashes.len() == KEPT_STATES {
            self.crashes.pop_front();
        }
        self.crashes.push_back((self.now, index, crash));
    }

    fn note_down(&mut self, index: usize) {
        self.record_crash(index);
        self.network.take_down(self.members[index]);
        self.outages.end(self.now, &OutageKind::Paused(index));
        self.outages.begin(self.now, OutageKind::Down(index));
        self.starting.retain(|_, starting| *starting != index);
    }

    pub(super) fn receive(&mut self, index: usize, packet: Packet) {
        self.host.deliver(self.now, index, packet.line());
        self.collect_output(index);
    }

    /// Sends the messages of a node, and records its log.
    pub(super) fn collect_output(&mut self, index: usize) {
        let src = self.members[index];
        let steps = self
            .host
            .take_steps(index)
            .into_iter()
            .flat_map(|report| report.steps);
        for timer in steps.filter(|step| step.input.is_timer()) {
            if self.timers.len() == KEPT_STATES {
                self.timers.pop_front();
            }
            self.timers.push_back((self.now, index, timer));
        }
        self.record_log(index);

        let mut output = std::mem::take(&mut self.output);
        self.host.swap_output(self.now, index, &mut output);
        for action in output.actions() {
            match action {
                Action::Send(batch) => {
                    for (message, packet) in batch.messages().zip(Packet::from_batch(batch)) {
                        self.route(src, message, packet);
                    }
                }
                Action::Write(_) => unreachable!("the host has done it"),
            }
        }
        self.output = output;

        if !self.host.is_running(index) {
            self.record_log(index);
            self.note_down(index);
        }
        if let Some(state) = self.host.changed_state(index) {
            if self.changed_states.len() == KEPT_STATES {
                self.changed_states.pop_front();
            }
            self.changed_states
                .push_back((self.now, index, state.to_owned()));
        }
        self.check_invariants(index);
    }

    fn check_invariants(&mut self, index: usize) {
        let Err(violation) = self.host.check_invariants(self.now, index) else {
            return;
        };
        self.violation = Some(violation.clone());
        let Violation {
            message,
            place,
            node,
            step,
            ..
        } = violation;
        let step = step.map(|step| format!("\n{node} had just handled {step}"));
        let seen = self.crashes.iter().rfind(|(.., crash)| crash.was_seen);
        let undone = seen.map_or(String::new(), |(at, index, crash)| {
            format!(
                "\nAt {at:?}, {} {crash}.\n{}",
                self.host.names()[*index],
                Crash::ADVICE
            )
        });
        panic!(
            "{message} (an invariant at {place}, after a turn of {node} at {:?}, with seed {}){}{undone}",
            self.now,
            self.seed,
            step.unwrap_or_default()
        );
    }

    /// Records the new log records of a node.
    fn record_log(&mut self, index: usize) {
        for record in self.host.take_log(index) {
            self.record_entry(self.members[index], record);
        }
    }

    /// Records one log record of a node.
    fn record_entry(&mut self, node: Address, record: Record) {
        if record.level <= self.log_level || record.is_from_handler {
            if self.log.len() == KEPT_LOG {
                self.log.pop_front();
            }
            self.log.push_back((self.now, node, record.clone()));
            let record = record.clone();
            self.record(RecordedEvent::Logged { node, record });
        }
        if let Some(panic) = &record.caught_panic
            && self.caught_panics.insert(panic.place.clone())
        {
            warn(&format!("{} {panic}", self.network.name(node)));
        }
        if record.level == Level::Error && !self.tolerate_panics {
            panic!(
                "{} reported an error at {:?}, with seed {}: {}\n\
                 if the test expects this, call \
                 `.tolerate_panics()` before `.start()`",
                self.network.name(node),
                self.now,
                self.seed,
                record.text
            );
        }
    }

    /// Sends a message of a node to its receiver.
    fn route(&mut self, src: Address, message: Outgoing<'_>, packet: Packet) {
        let Outgoing { dest, kind, line } = message;
        match self.network.lookup(dest) {
            Some(dest) => self.send(src, dest, kind, packet),
            // The sender of an injected line may not exist. Drop the reply to it.
            None if packet.envelope().body.in_reply_to.is_some() => {}
            None => panic!(
                "{} sent a message to {dest:?}, which does not exist; {}; the message: {}",
                self.network.name(src),
                self.known_names(),
                String::from_utf8_lossy(line)
            ),
        }
    }

    // Services.

    fn serve(&mut self, address: Address, src: Address, packet: &Packet) {
        let Attached { service, rng, .. } =
            &mut self.services[address.index() - self.members.len()];
        let body = packet.body_text();
        let me = self.network.name(address);
        let caller = self.network.name(src);
        if let Some(body) = service.answer(self.now, caller, body, rng) {
            let line = format!(
                r#"{{"src":{},"dest":{},"body":{body}}}"#,
                json!(me),
                json!(caller)
            );
            let packet = Packet::new(line.as_bytes());
            let shared = packet.clone();
            let kind = shared.envelope().body.kind;
            self.send(address, src, kind.as_deref().unwrap_or_default(), packet);
        }
    }

    // Clients.

    pub(super) fn add_client(&mut self, name: &str) -> usize {
        let address = self.network.add(name, Role::Client);
        self.clients.push(Caller::new(address, name));
        self.clients.len() - 1
    }

    fn take_answer(&mut self, address: Address, packet: &Packet) {
        let Envelope { body, .. } = packet.envelope();
        let Some(msg_id) = body.in_reply_to.and_then(|digits| digits.parse().ok()) else {
            return;
        };
        let result = match body.kind.as_deref() {
            Some("error") => Err(decode_error(&body)),
            _ => Ok(packet.body_text().into()),
        };
        if address == self.starter {
            let started = self.starting.remove(&msg_id);
            if let (Some(index), Err(error)) = (started, result) {
                panic!("node n{index} answered `init` with error {error}");
            }
            return;
        }
        let client = address.index() - self.starter.index() - 1;
        let caller = &mut self.clients[client];
        if let Some(operation) = caller.answered(msg_id) {
            if !caller.named {
                self.idle.insert(client);
            }
            self.complete(operation, result);
        }
    }

    /// Ends a request after its timeout, if it is still pending.
    fn give_up(&mut self, client: usize, operation: usize) {
        let caller = &mut self.clients[client];
        if !caller.gave_up(operation) {
            return;
        }
        let name = Rc::clone(&caller.name);
        let node = &self.operations[operation].node;
        let error = format!("no reply from {node} within {:?}", self.timeout);
        let text = format!("{name} gives up on {node}");
        self.fault(text);
        self.complete(operation, Err(Error::timeout(error)));
    }

    fn complete(&mut self, operation: usize, result: Result<Box<str>, Error>) {
        let operation = &mut self.operations[operation];
        operation.completed = Some(self.now);
        operation.result = Some(result);
    }
}

/// One event after the other, so that invariants are checked after each message.
impl World for Simulation {
    fn next_event(&self) -> Option<Duration> {
        let turn = self.host.deadline().map(|(due, _)| due);
        self.network.next_due().into_iter().chain(turn).min()
    }

    fn next_timeout(&self) -> Option<Duration> {
        self.timeouts.front().map(|(due, ..)| *due)
    }

    fn set_time(&mut self, now: Duration) {
        self.advance(now);
    }

    fn perform(&mut self, with_timeouts: bool) {
        if with_timeouts {
            if let Some((_, client, operation)) = self.timeouts.pop_front() {
                self.give_up(client, operation);
            }
        } else if self.network.next_due().is_some_and(|due| due <= self.now) {
            self.next_message();
        } else if let Some((_, index)) = self.host.deadline() {
            self.tick(index);
        }
    }
}

impl Drop for Simulation {
    fn drop(&mut self) {
        for unused in self.network.unused_changes() {
            eprintln!("warning: {unused}");
        }
        if !std::thread::panicking() {
            self.idle_faults
                .finish(&self.host, self.network.handlings());
        }

        if std::thread::panicking() && !search::searching() && self.recorder.count() > 0 {
            eprint!("{}{}", self.trace(TRACE), self.states());
            let nodes = self.host.names();
            let last = (0..nodes.len())
                .filter_map(|node| Some((self.now, node, self.host.state_text(node)?)));
            let states = self.changed_states.iter().cloned().chain(last);
            failure::report(&FailedCluster {
                seed: self.seed,
                now: self.now,
                nodes,
                journal: self.journal(),
                operations: &self.operations,
                outages: self.outages.to_vec(),
                states: states.collect(),
                timers: self.timers.iter().cloned().collect(),
                crashes: self.crashes.iter().cloned().collect(),
                violation: self.violation.as_ref(),
                panic: crate::panic::take_uncaught(),
            });
        }
    }
}
