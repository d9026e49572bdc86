//! Starts nodes: first `init`, and then the workload's set-up.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Address;
use serde_json::json;

use super::clients::Owner;
use super::problem::{NonReply, Problem, ProblemKind};
use super::{Action, Engine, NodeState, Phase};
use crate::workloads::client_task::{ClientEvent, ClientRequest, Wait};
use crate::workloads::received::is_error;
use crate::workloads::run::SetUp;
use crate::workloads::text::json_text;

impl Engine {
    pub(super) fn start_node(&mut self, now: Duration, node: usize) {
        self.nodes[node] = NodeState::Up;
        self.startup.begin_init(node);
        self.crashes.note_start(node);
        self.network.bring_up(self.address(node));
        self.act(Action::Spawn(node));
        let client = self.open(Owner::Init(node));
        self.inboxes.wait_for_init(node, client);
        let init = json!({
            "type": "init",
            "node_id": &*self.names[node],
            "node_ids": self.plan.setting.nodes,
        });
        let request = ClientRequest {
            number: 0,
            node,
            body: init,
            timeout: None,
        };
        self.request(now, client, request, self.plan.setting.init_timeout);
    }

    pub(super) fn end_init(&mut self, now: Duration, client: Address, node: usize, reply: &Edn) {
        self.clients.close(&mut self.network, client);
        if reply.get("type").and_then(Edn::name) != Some("init_ok") {
            let answer = json_text(reply);
            return self.failed(node, ProblemKind::InitFailed { answer });
        }
        self.unread_nodes.read_init_reply(node, reply);
        match self.phase {
            // At the start of the run, all nodes wait for each other.
            Phase::Starting => self.startup.end(node),
            _ => self.set_up_node(now, node),
        }
    }

    pub(super) fn time_out_init(&mut self, client: Address, node: usize) {
        let mismatch = self.clients.take_mismatch(client);
        let instead = mismatch.map(|mismatch| json_text(&mismatch.body));
        let problem = ProblemKind::NoInit {
            after: self.plan.setting.init_timeout,
            instead: instead.map(|body| NonReply::NoReply { body }),
        };
        self.failed(node, problem);
    }

    /// Sets up a node for the workload.
    pub(super) fn set_up_node(&mut self, now: Duration, node: usize) {
        let client = self.open(Owner::Setup(node));
        self.startup
            .begin_set_up(node, now.saturating_add(self.grace()));
        self.workload
            .set_up(node, self.names[client.index()].clone());
        self.continue_set_up(now, client, node, ClientEvent::Wake);
    }

    /// Sends the next requests of a set-up, or ends it.
    pub(super) fn continue_set_up(
        &mut self,
        now: Duration,
        client: Address,
        node: usize,
        event: ClientEvent,
    ) {
        let last = match &event {
            ClientEvent::Reply(_, reply) => Some(reply.body.clone()),
            _ => None,
        };
        match self.workload.continue_set_up(now, node, event) {
            SetUp::Wait(Wait { requests, wake }) => {
                let deadline = self.startup.deadline(node);
                let alarm = wake.map_or(deadline, |wake| wake.min(deadline));
                self.clients.set_alarm(client, Some(alarm));
                for request in requests {
                    let kind = request.body["type"].as_str().unwrap_or_default();
                    self.startup.note_request(node, kind);
                    self.request(now, client, request, self.workload.timeout());
                }
            }
            SetUp::Done => {
                self.clients.close(&mut self.network, client);
                self.startup.end(node);
            }
            SetUp::TimedOut => {
                let mut problem = format!("no reply within {:?}", self.workload.timeout());
                if let Some(mismatch) = self.clients.take_mismatch(client) {
                    problem += &format!("; {mismatch}");
                }
                self.clients.close(&mut self.network, client);
                self.setup_failed(node, problem);
            }
            SetUp::Failed(problem) => {
                self.clients.close(&mut self.network, client);
                let problem = match &last {
                    None => problem,
                    Some(body) if is_error(body) => format!("it replied with {}", json_text(body)),
                    Some(body) => format!("it replied with {}, but {problem}", json_text(body)),
                };
                self.setup_failed(node, problem);
            }
        }
    }

    /// Continues a set-up after a sleep, or gives it up at its deadline.
    pub(super) fn wake_set_up(&mut self, now: Duration, client: Address, node: usize) {
        if now < self.startup.deadline(node) {
            return self.continue_set_up(now, client, node, ClientEvent::Wake);
        }
        self.clients.close(&mut self.network, client);
        let (awaited, progress) = self.workload.give_up_set_up(node);
        let request = self.startup.request(node).to_owned();
        let problem = format!("`set_up` did not end within {:?}: {progress}", self.grace());
        self.failed(awaited, ProblemKind::SetupFailed { request, problem });
    }

    fn setup_failed(&mut self, node: usize, problem: String) {
        let request = self.startup.request(node).to_owned();
        self.failed(node, ProblemKind::SetupFailed { request, problem });
    }

    /// Returns the timeout of a client that starts or sets up a node after a restart. It runs from the arrival
    /// of a request, which may wait in turn behind a slow message of a peer.
    pub(super) fn restart_timeout(&self, client: Address) -> Option<Duration> {
        self.origin?;
        match self.clients.owner(client)? {
            Owner::Init(_) => Some(self.plan.setting.init_timeout),
            Owner::Setup(_) => Some(self.workload.timeout()),
            Owner::Thread(_) => None,
        }
    }

    /// Names the request of the set-up during which a node crashed, or says that it crashed in a restart.
    pub(super) fn add_set_up(&self, problem: &mut Problem) {
        let mut nodes = self.plan.setting.nodes.iter();
        if let ProblemKind::Crashed { status, ready } = &mut problem.kind
            && let Some(node) = nodes.position(|name| Some(name) == problem.node.as_ref())
            && let request = self.startup.request(node)
            && !request.is_empty()
        {
            *status += &format!(", after the `{request}` message");
            *ready = true;
        }
        // The advice for a program that does not start would mislead, because this one has run before.
        if let ProblemKind::Crashed {
            status,
            ready: ready @ false,
        } = &mut problem.kind
            && self.origin.is_some()
        {
            *status += ", while it restarted";
            *ready = true;
        }
    }
}
