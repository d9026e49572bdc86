//! Takes the requests of clients to the leader.

use std::time::Duration;

use glomer_runtime::{Disk, prelude::*};
use serde_json::value::{RawValue, to_raw_value};

use super::protocol::{Execute, Raft, Request};
use super::replica::{Data, StateMachine};

/// The maximum length of a change in bytes, so that its message is within the line limit of a node.
const MAX_CHANGE: usize = 15 * 1024 * 1024;

impl<M: StateMachine> Raft<M> {
    /// Applies a change at most once, and returns its answer.
    ///
    /// Dropping the future ends the retries, and lets the nodes forget the answer. The change may still
    /// take effect, at most once.
    ///
    /// # Errors
    ///
    /// - If there is no answer within `timeout`. The error is definite if no leader was known. If the
    ///   cluster has lost too many votes, the error names them.
    /// - Error 14 abort if a node could not load the change again: it fails [`Disk::reload`], nests more
    ///   than 119 arrays and objects, or has more than 15 MiB of JSON.
    pub async fn change(
        this: &Shared<Self>,
        cx: &Context,
        change: M::Change,
        timeout: Duration,
    ) -> Result<M::Answer, Error> {
        let change = encode(&change)?;
        let (order, _open) = this.with(|raft| raft.orders.begin(change));
        Self::ask_leader(this, cx, Request::Order(order), timeout).await
    }

    /// Answers a query from a state that contains all earlier changes.
    ///
    /// Dropping the future ends the retries. A query has no other effect.
    ///
    /// # Errors
    ///
    /// - If there is no answer within `timeout`.
    /// - Error 14 abort if another node leads, and the query fails [`Disk::reload`].
    pub async fn query(
        this: &Shared<Self>,
        cx: &Context,
        query: M::Query,
        timeout: Duration,
    ) -> Result<M::Answer, Error> {
        Self::ask_leader(this, cx, Request::Query(query), timeout).await
    }

    /// Sends a request to the leader, and repeats it if the leader is unknown or changes.
    async fn ask_leader(
        this: &Shared<Self>,
        cx: &Context,
        request: Request<M::Query>,
        timeout: Duration,
    ) -> Result<M::Answer, Error> {
        let cx = this.read(|raft| cx.of(raft));
        let mut error = Error::temporarily_unavailable("there is no leader");
        let attempts = async {
            let mut earlier = String::new();
            loop {
                if let Some(leader) = this.read(Self::leader) {
                    // From now on, the request may take effect at any time.
                    error = Error::timeout(format!("no answer from the leader {leader}{earlier}"));
                    let cluster = this.read(Self::cluster);
                    let request = request.clone();
                    let answer = if leader == cx.node_id() {
                        Self::execute(this, cx, cluster, request).await
                    } else {
                        if let Request::Query(query) = &request {
                            Disk::reload(query)?;
                        }
                        cx.rpc(leader, Execute::<M> { cluster, request }).await
                    };
                    match answer {
                        Ok(answer) => return Ok(answer),
                        Err(cause) => {
                            error = Error::timeout(format!("the leader: {cause}"));
                            earlier = format!("; the attempt before: {cause}");
                        }
                    }
                }
                let pause = Duration::from_millis(cx.rng().range(20..60));
                cx.sleep(pause).await;
            }
        };
        let answer = cx.timeout(timeout, attempts).await;
        answer.unwrap_or_else(|_| match this.read(|raft| raft.stopped.clone()) {
            Some(cause) if error.is_definite() => Err(Error::temporarily_unavailable(cause)),
            Some(cause) => Err(Error::timeout(format!("{}. {cause}", error.text()))),
            None => Err(error),
        })
    }
}

/// Returns the JSON of a change, unless it would keep a node from starting or from reading its messages.
fn encode<C: Data>(change: &C) -> Result<Box<RawValue>, Error> {
    // Entries, messages and snapshots nest the data of a change up to eight levels deeper.
    if Disk::check(&[[[[[[[[change]]]]]]]]).is_err() {
        Disk::check(change)?;
        let text = "the change nests more than 119 arrays and objects; flatten it";
        return Err(Error::abort(text));
    }
    let json = to_raw_value(change).or_abort()?;
    if json.get().len() > MAX_CHANGE {
        return Err(Error::abort(format!(
            "the change has {} bytes, but the limit is {MAX_CHANGE}; split it",
            json.get().len()
        )));
    }
    let loaded = serde_json::from_str::<C>(json.get()).map(|_| json);
    loaded.map_err(|error| Error::abort(format!("a node could not load the change: {error}")))
}
