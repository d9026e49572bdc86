//! A node of chitchat: it owns some keys, and learns those of the other nodes by gossip.

mod transport;

use std::collections::BTreeMap;
use std::fmt;
use std::mem;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use chitchat::{
    ChitchatConfig, ChitchatHandle, ChitchatId, ChitchatMessage, NodeState, ProtocolVersion,
};
use glomer_runtime::Foreign;
use glomer_runtime::prelude::*;

use self::transport::{End, Ticket};
use crate::paused::Paused;
use crate::{node_name, node_number};

/// The state of a node. `None` before `init`.
#[derive(Default)]
pub struct Node(Option<Server>);

struct Server {
    tokio: Paused,
    handle: ChitchatHandle,
    socket: End,
    /// Number of messages that this server has sent.
    sent: u64,
}

/// The keys of a node, with their values.
pub type Keys = BTreeMap<String, String>;

impl Node {
    /// Returns the keys of each node, as this node sees them. Of a restarted node, the last generation counts.
    pub fn view(&self) -> BTreeMap<String, Keys> {
        let Some(server) = &self.0 else {
            return BTreeMap::new();
        };
        let library = server.handle.chitchat();
        let library = library.try_lock().expect("all tasks wait between turns");
        let keys = |state: &NodeState| -> Keys {
            let pairs = state.key_values();
            pairs
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect()
        };
        let states = library.node_states().iter();
        states
            .map(|(id, state)| (id.node_id.to_string(), keys(state)))
            .collect()
    }

    /// Returns the server, after its timers have run.
    fn server(&mut self, cx: &Context) -> &mut Server {
        let server = self.0.as_mut().expect("`init` starts the server");
        server.flush(cx, false);
        server
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view().fmt(f)
    }
}

impl Server {
    /// Lets the library work, and sends its messages. Its own rounds draw their peers from `rand::rng`, so
    /// only an exchange begins that the node has just requested.
    fn flush(&mut self, cx: &Context, mut is_requested: bool) {
        self.tokio.run(cx, async {});
        let has_ended = self.socket.sender.is_closed();
        assert!(!has_ended, "the task of chitchat has ended");
        while let Ok((to, envelope)) = self.socket.receiver.try_recv() {
            let begins = matches!(envelope.message, ChitchatMessage::Syn { .. });
            if begins && !mem::take(&mut is_requested) {
                continue;
            }
            self.sent += 1;
            let id = self.handle.chitchat_id();
            let ticket = (id.gossip_advertise_addr.port(), id.generation_id, self.sent);
            let message = transport::deposit(ticket, envelope);
            cx.send(node_name(to.port().into()), Gossip { message });
        }
    }
}

/// Returns the address by which chitchat knows a node. No socket has it.
fn address(node: &str) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, node_number(node) as u16).into()
}

#[handler("init")]
fn init(node: &mut Node, cx: &Context) -> Result<(), Error> {
    let generation = cx.disk().append("starts", &());
    let own = address(cx.node_id());
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(cx.node_id(), generation, own),
        cluster_id: "glomer".to_owned(),
        gossip_interval: Duration::from_millis(500),
        listen_addr: own,
        seed_nodes: Vec::new(),
        failure_detector_config: Default::default(),
        marked_for_deletion_grace_period: Duration::from_secs(cx.choose("grace_period", [3600, 1])),
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V0,
    };
    let tokio = Paused::new(cx);
    let (socket, transport) = transport::connect(own);
    let started = tokio.run(cx, chitchat::spawn_chitchat(config, Vec::new(), &transport));
    let handle = started.map_err(|error| Error::abort(error.to_string()))?;
    node.0 = Some(Server {
        tokio,
        handle,
        socket,
        sent: 0,
    });
    Ok(())
}

/// Sets a key of this node, or deletes it.
#[handler("put")]
pub fn put(node: &mut Node, cx: &Context, key: String, value: Option<u64>) {
    let server = node.server(cx);
    let change = server.handle.with_chitchat(|library| match value {
        Some(value) => library.self_node_state().set(&key, value),
        None => library.self_node_state().delete(&key),
    });
    server.tokio.run(cx, change);
}

/// Begins an exchange with a random peer.
#[every("500ms")]
fn round(node: &mut Node, cx: &Context) {
    let server = node.server(cx);
    let peers = Vec::from_iter(cx.peers());
    if let Some(peer) = cx.rng().choose(&peers) {
        server.handle.gossip(address(peer)).unwrap();
        server.flush(cx, true);
    }
}

#[handler("gossip", from = nodes)]
fn gossip(node: &mut Node, cx: &Context, message: Foreign<Ticket>) {
    let server = node.server(cx);
    if let Some(envelope) = transport::redeem(message.value) {
        let packet = (address(cx.sender()), envelope);
        server.socket.sender.send(packet).unwrap();
        server.flush(cx, false);
    }
}
