//! Requests and replies on standard output, and the network of openraft on top of them.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, MutexGuard};

use libraries::front::TIMEOUT;
use libraries::node_name;
use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{EmptyNode, RaftNetwork, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio::time::error::Elapsed;

use crate::types::Types;

/// Returns a number that also an earlier incarnation of the node has not used. JSON keeps 53 bits.
pub(crate) fn random_id() -> u64 {
    RandomState::new().hash_one(()) >> 11
}

/// The calls in flight, by the ids of their messages.
type Calls = BTreeMap<u64, oneshot::Sender<Value>>;

#[derive(Clone)]
pub(crate) struct Network {
    name: String,
    calls: Arc<Mutex<Calls>>,
}

impl Network {
    pub(crate) fn new(name: &str) -> Network {
        Network {
            name: name.to_owned(),
            calls: Arc::default(),
        }
    }

    pub(crate) fn reply(&self, to: &str, request: &Value, mut reply: Value) {
        reply["in_reply_to"] = request["msg_id"].clone();
        self.send(to, reply);
    }

    /// Sends a request to a node, and returns the body of its reply.
    pub(crate) async fn call(
        &self,
        to: u64,
        kind: &str,
        request: impl Serialize,
    ) -> Result<Value, Elapsed> {
        let id = random_id();
        let (sender, receiver) = oneshot::channel();
        self.calls().retain(|_, sender| !sender.is_closed());
        self.calls().insert(id, sender);
        let body = json!({"type": kind, "msg_id": id, "request": request});
        self.send(&node_name(to), body);
        let reply = tokio::time::timeout(TIMEOUT, receiver).await?;
        Ok(reply.expect("the sender stays until it sends"))
    }

    /// Passes a reply to its call, unless that has ended.
    pub(crate) fn complete(&self, id: u64, reply: Value) {
        if let Some(sender) = self.calls().remove(&id) {
            _ = sender.send(reply);
        }
    }

    fn send(&self, to: &str, body: Value) {
        println!("{}", json!({"src": self.name, "dest": to, "body": body}));
    }

    fn calls(&self) -> MutexGuard<'_, Calls> {
        self.calls.lock().expect("a panic ends the process")
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, _: &EmptyNode) -> Peer {
        let network = self.clone();
        Peer { id, network }
    }
}

pub(crate) struct Peer {
    id: u64,
    network: Network,
}

type RpcResult<T, E = RaftError<u64>> = Result<T, RPCError<u64, EmptyNode, E>>;

impl Peer {
    #[expect(clippy::result_large_err, reason = "openraft defines the error")]
    async fn rpc<T: DeserializeOwned>(&self, kind: &str, request: impl Serialize) -> RpcResult<T> {
        let reply = self.network.call(self.id, kind, request).await;
        let reply = reply.map_err(|error| Unreachable::new(&error))?;
        let result = Result::<T, RaftError<u64>>::deserialize(&reply["result"]);
        let result = result.expect("peers reply with a result");
        Ok(result.map_err(|error| RemoteError::new(self.id, error))?)
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<AppendEntriesResponse<u64>> {
        self.rpc("append_entries", request).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        _: RPCOption,
    ) -> RpcResult<VoteResponse<u64>> {
        self.rpc("vote", request).await
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>> {
        unreachable!("snapshots are off")
    }
}
