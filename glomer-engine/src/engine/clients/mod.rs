//! The clients on the network: their names, the numbers of their messages, and the requests in
//! flight.
//!
//! Invariant: each request ends once, by its reply, its timeout, or the end of its client's wait.

pub(super) mod load;
pub(super) mod operations;
mod replay_clock;
pub(super) mod replies;
pub(super) mod startup;

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::{Address, Network, Role};
use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::Value;

use crate::workloads::text::json_text;

/// The purpose of a client. A number stands for a node or a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// Sends `init` to a node.
    Init(usize),
    /// Sets up a node for the workload.
    Setup(usize),
    /// Performs the operations of a thread.
    Thread(usize),
}

struct OpenClient {
    owner: Owner,
    last_id: u64,
    /// Requests in flight, by their `msg_id`.
    waiting: FxHashMap<u64, PendingRequest>,
    /// Requests without a reply for which the client no longer waits. Their replies may be late.
    given_up: FxHashSet<u64>,
    /// What the client received instead of the reply to its last request that expired.
    mismatch: Option<Mismatch>,
    /// When its sleep ends, or its operation has to.
    alarm: Option<Duration>,
}

struct PendingRequest {
    /// Number that the owner gave the request.
    number: u64,
    /// Node that got the request.
    node: usize,
    /// Type of the request.
    kind: String,
    deadline: Duration,
    /// The last message from the node since the request that replies to no request.
    mismatch: Option<Edn>,
}

/// A message that a node sent to a client instead of a reply: its `in_reply_to` belongs to no
/// request of the client.
#[derive(Clone, Debug, PartialEq)]
pub struct Mismatch {
    /// Node that got the request.
    pub node: usize,
    /// Type of the request that had no reply.
    pub request: String,
    /// `msg_id` of the request.
    pub msg_id: u64,
    /// Body of the message.
    pub body: Edn,
}

/// Describes the message, and what to write instead.
impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A late reply is no mismatch, so an earlier request has had its reply.
        let id = self.msg_id;
        let replied = self.body.get("in_reply_to");
        if let Some(earlier) = replied.and_then(Edn::as_int)
            && (1..id as i64).contains(&earlier)
        {
            return write!(
                f,
                "it replied a second time to request {earlier}, and not to request {id}"
            );
        }
        match self.body.get("type").and_then(Edn::name) {
            Some(kind) => write!(f, "it wrote `{kind}`")?,
            None => f.write_str("it wrote a message without a type")?,
        }
        match replied {
            Some(id) => write!(f, ", whose in_reply_to is {}", json_text(id))?,
            None => f.write_str(", whose in_reply_to is missing")?,
        }
        write!(f, "; write the number {id}, the msg_id of the request")
    }
}

/// A request that has timed out.
pub(crate) struct Expired {
    pub(super) client: Address,
    pub(super) owner: Owner,
    pub(super) msg_id: u64,
    /// Number that the owner gave the request.
    pub(super) number: u64,
    pub(super) node: usize,
    /// The message type.
    pub(super) request: String,
}

/// All clients on the network.
#[derive(Default)]
pub struct Clients {
    opened: u64,
    open: FxHashMap<Address, OpenClient>,
    deadlines: BTreeSet<(Duration, Address, u64)>,
    alarms: BTreeSet<(Duration, Address)>,
}

impl fmt::Debug for Clients {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Clients")
            .field("opened", &self.opened)
            .field("deadlines", &self.deadlines)
            .finish_non_exhaustive()
    }
}

impl Clients {
    /// Adds a client to the network. Its name is `c0`, `c1`, ….
    pub fn open<T>(&mut self, network: &mut Network<T>, owner: Owner) -> Address {
        let address = network.add(&format!("c{}", self.opened), Role::Client);
        self.opened += 1;
        let client = OpenClient {
            owner,
            last_id: 0,
            waiting: FxHashMap::default(),
            given_up: FxHashSet::default(),
            mismatch: None,
            alarm: None,
        };
        self.open.insert(address, client);
        address
    }

    /// Removes a client from the network, which drops all further messages to it.
    pub fn close<T>(&mut self, network: &mut Network<T>, address: Address) {
        network.take_down(address);
        self.forget(address);
        self.open.remove(&address);
    }

    /// Closes the clients that start or set up a node, and returns them.
    pub fn close_starting<T>(&mut self, network: &mut Network<T>, node: usize) -> Vec<Address> {
        let starts = |client: &OpenClient| matches!(client.owner, Owner::Init(target) | Owner::Setup(target) if target == node);
        let open = self.open.iter().filter(|(_, client)| starts(client));
        let addresses: Vec<Address> = open.map(|(address, _)| *address).collect();
        for address in &addresses {
            self.close(network, *address);
        }
        addresses
    }

    /// Replaces the alarm of a client.
    pub(super) fn set_alarm(&mut self, address: Address, alarm: Option<Duration>) {
        let Some(client) = self
            .open
            .get_mut(&address)
            .filter(|client| client.alarm != alarm)
        else {
            return;
        };
        if let Some(old) = std::mem::replace(&mut client.alarm, alarm) {
            self.alarms.remove(&(old, address));
        }
        self.alarms.extend(alarm.map(|time| (time, address)));
    }

    /// Takes the next alarm that is due, and returns its client.
    pub(super) fn take_alarm(&mut self, now: Duration) -> Option<(Address, Owner)> {
        let (_, address) = *self.alarms.first().filter(|(time, _)| *time <= now)?;
        self.set_alarm(address, None);
        Some((address, self.owner(address)?))
    }

    /// Ends the waits of a client for replies and for its alarm.
    pub fn forget(&mut self, address: Address) {
        self.set_alarm(address, None);
        if let Some(client) = self.open.get_mut(&address) {
            for (id, wait) in std::mem::take(&mut client.waiting) {
                client.given_up.insert(id);
                self.deadlines.remove(&(wait.deadline, address, id));
            }
        }
    }

    /// Gives a request its `msg_id`, and waits for the reply until the deadline. `number`
    /// identifies the request for the owner of the client.
    ///
    /// # Panics
    /// If the client is closed.
    pub fn request(
        &mut self,
        address: Address,
        number: u64,
        node: usize,
        body: &mut Value,
        deadline: Duration,
    ) {
        let client = self
            .open
            .get_mut(&address)
            .expect("a request needs an open client");
        client.last_id += 1;
        let id = client.last_id;
        body["msg_id"] = id.into();
        client.waiting.insert(
            id,
            PendingRequest {
                number,
                node,
                kind: body["type"].as_str().unwrap_or_default().to_owned(),
                deadline,
                mismatch: None,
            },
        );
        self.deadlines.insert((deadline, address, id));
    }

    /// Sets the deadline of the requests of a client that have none yet.
    pub(super) fn start_timeouts(&mut self, address: Address, deadline: Duration) {
        let Some(client) = self.open.get_mut(&address) else {
            return;
        };
        let waits = client.waiting.iter_mut();
        for (id, wait) in waits.filter(|(_, wait)| wait.deadline == Duration::MAX) {
            self.deadlines.remove(&(wait.deadline, address, *id));
            self.deadlines.insert((deadline, address, *id));
            wait.deadline = deadline;
        }
    }

    /// Returns whether any client waits for a reply from this node.
    pub fn wait_for(&self, node: usize) -> bool {
        let mut waits = self
            .open
            .values()
            .flat_map(|client| client.waiting.values());
        waits.any(|wait| wait.node == node)
    }

    /// Returns the purpose of a client, if it is open.
    pub fn owner(&self, address: Address) -> Option<Owner> {
        self.open.get(&address).map(|client| client.owner)
    }

    /// Returns the purpose of a client, if it waits for a reply.
    pub fn waiting(&self, address: Address) -> Option<Owner> {
        let client = self.open.get(&address)?;
        (!client.waiting.is_empty()).then_some(client.owner)
    }

    /// Ends the wait for the request that this message replies to, and returns its number. Returns
    /// `None` if no client waits for this reply.
    pub fn answered(&mut self, address: Address, body: &Edn) -> Option<u64> {
        self.take_request(address, body).map(|(number, _)| number)
    }

    /// Like [`answered`](Self::answered), but also returns the request's type.
    pub(super) fn take_request(&mut self, address: Address, body: &Edn) -> Option<(u64, String)> {
        let client = self.open.get_mut(&address)?;
        let id = body.get("in_reply_to")?.as_int()?.try_into().ok()?;
        let request = client.waiting.remove(&id)?;
        self.deadlines.remove(&(request.deadline, address, id));
        Some((request.number, request.kind))
    }

    /// Notes a message from a node to a waiting client that replies to no request. A late reply does
    /// not count.
    pub fn note_mismatch(&mut self, address: Address, node: usize, body: &Edn) {
        let Some(client) = self.open.get_mut(&address) else {
            return;
        };
        let id = body.get("in_reply_to").and_then(Edn::as_int);
        let id = id.and_then(|id| u64::try_from(id).ok());
        if id.is_some_and(|id| client.given_up.contains(&id)) {
            return;
        }
        for request in client.waiting.values_mut() {
            if request.node == node {
                request.mismatch = Some(body.clone());
            }
        }
    }

    /// Returns what a client received instead of the reply to its last request that expired.
    pub fn take_mismatch(&mut self, address: Address) -> Option<Mismatch> {
        self.open.get_mut(&address)?.mismatch.take()
    }

    /// Returns the next client whose timeout has expired.
    pub fn expired(&mut self, now: Duration) -> Option<(Address, Owner)> {
        self.take_expired(now)
            .map(|expired| (expired.client, expired.owner))
    }

    /// Like [`expired`](Self::expired), but also describes the request.
    pub(super) fn take_expired(&mut self, now: Duration) -> Option<Expired> {
        let (deadline, address, id) = *self.deadlines.first()?;
        if deadline > now {
            return None;
        }
        self.deadlines.pop_first();
        let client = self.open.get_mut(&address)?;
        client.given_up.insert(id);
        let request = client.waiting.remove(&id)?;
        client.mismatch = request.mismatch.map(|body| Mismatch {
            node: request.node,
            request: request.kind.clone(),
            msg_id: id,
            body,
        });
        Some(Expired {
            client: address,
            owner: client.owner,
            msg_id: id,
            number: request.number,
            node: request.node,
            request: request.kind,
        })
    }

    /// Returns when the next timeout expires, or the next alarm is due.
    pub fn next_deadline(&self) -> Option<Duration> {
        let timeout = self.deadlines.first().map(|(deadline, ..)| *deadline);
        let alarm = self.alarms.first().map(|(time, _)| *time);
        timeout.into_iter().chain(alarm).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::Rng;
    use glomer_runtime::sim::Latency;
    use serde_json::json;

    fn body(value: Value) -> Edn {
        value.into()
    }

    #[test]
    fn a_client_receives_only_the_reply_to_its_request() {
        let mut network = Network::<()>::new(Latency::default(), Rng::seeded(1));
        let mut clients = Clients::default();
        let address = clients.open(&mut network, Owner::Thread(3));
        let second = Duration::from_secs(1);
        let mut request = json!({"type": "read"});
        clients.request(address, 7, 0, &mut request, second);
        assert_eq!(request["msg_id"], 1);
        assert_eq!(clients.expired(second / 2), None);
        assert_eq!(clients.expired(second), Some((address, Owner::Thread(3))));

        clients.request(address, 8, 0, &mut request, 2 * second);
        clients.request(address, 9, 0, &mut request, 2 * second);
        assert_eq!(request["msg_id"], 3);
        assert_eq!(clients.waiting(address), Some(Owner::Thread(3)));
        assert!(clients.wait_for(0));
        assert!(!clients.wait_for(1));
        for other in [
            json!({"in_reply_to": 1}),
            json!({"in_reply_to": 2.0}),
            json!({"in_reply_to": "2"}),
            json!({"in_reply_to": null}),
            json!({}),
        ] {
            assert_eq!(clients.answered(address, &body(other)), None);
        }
        for (id, number) in [(2, 8), (3, 9)] {
            let reply = body(json!({"in_reply_to": id}));
            assert_eq!(clients.answered(address, &reply), Some(number));
            assert_eq!(clients.answered(address, &reply), None);
        }
        assert_eq!(clients.waiting(address), None);
        assert!(!clients.wait_for(0));
        assert_eq!(clients.next_deadline(), None);
    }

    #[test]
    fn a_closed_client_waits_for_nothing() {
        let mut network = Network::<()>::new(Latency::default(), Rng::seeded(1));
        let mut clients = Clients::default();
        let address = clients.open(&mut network, Owner::Init(0));
        clients.request(address, 1, 0, &mut json!({}), Duration::ZERO);
        clients.close(&mut network, address);
        assert_eq!(clients.next_deadline(), None);
        assert_eq!(clients.expired(Duration::MAX), None);
        assert_eq!(
            clients.answered(address, &body(json!({"in_reply_to": 1}))),
            None
        );
        let next = clients.open(&mut network, Owner::Init(0));
        assert_eq!(network.name(next), "c1");
    }
}
