//! Clients with names that the test chooses.

use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::cluster::Cluster;
use super::history::Pending;
use crate::message::{Error, Message};

/// # Named clients
impl<S> Cluster<S> {
    /// Returns the client with this name. Only requests through this client use the name.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    /// use glomer_runtime::sim::Cluster;
    ///
    /// #[derive(Default)]
    /// struct Lock {
    ///     holder: Option<String>,
    /// }
    ///
    /// #[handler("acquire", reply = "granted")]
    /// fn acquire(state: &mut Lock, cx: &Context) -> bool {
    ///     let holder = state.holder.get_or_insert(cx.sender().to_owned());
    ///     holder == cx.sender()
    /// }
    ///
    /// let mut cluster = Cluster::<Lock>::new(1).start();
    /// assert_eq!(cluster.client("c7").call("n0", Acquire {}), Ok(true));
    /// assert_eq!(cluster.client("c8").call("n0", Acquire {}), Ok(false));
    /// assert_eq!(cluster.client("c7").call("n0", Acquire {}), Ok(true));
    /// ```
    ///
    /// # Panics
    /// If a node or a service has this name.
    #[track_caller]
    pub fn client(&mut self, name: &str) -> Client<'_, S> {
        let index = match self.simulation.network.lookup(name) {
            None => self.simulation.add_client(name),
            Some(address) => {
                let client = address
                    .index()
                    .checked_sub(self.simulation.starter.index() + 1);
                client.unwrap_or_else(|| panic!("{name:?} is not a client; choose another name"))
            }
        };
        self.simulation.idle.remove(&index);
        self.simulation.clients[index].named = true;
        Client {
            cluster: self,
            index,
        }
    }
}

/// A client with a name that the test chose; see [`Cluster::client`].
pub struct Client<'a, S: 'static> {
    pub(super) cluster: &'a mut Cluster<S>,
    pub(super) index: usize,
}

impl<S> fmt::Debug for Client<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client")
            .field("index", &self.index)
            .finish_non_exhaustive()
    }
}

impl<S> Client<'_, S> {
    /// Sends a request from this client and waits for the reply, like [`Cluster::call`].
    ///
    /// # Errors
    /// As [`Cluster::call`].
    ///
    /// # Panics
    /// If an earlier request of this client is still pending.
    #[track_caller]
    pub fn call<M>(&mut self, node: &str, message: M) -> Result<M::Reply, Error>
    where
        M: Message<Reply: DeserializeOwned> + Serialize,
    {
        let pending = self.invoke(node, message);
        self.cluster.wait(pending)
    }

    /// Sends a request from this client without waiting, like [`Cluster::invoke`].
    ///
    /// # Panics
    /// If an earlier request of this client is still pending.
    #[track_caller]
    pub fn invoke<M: Message + Serialize>(&mut self, node: &str, message: M) -> Pending<M> {
        self.cluster.simulation.invoke_as(self.index, node, message)
    }
}
