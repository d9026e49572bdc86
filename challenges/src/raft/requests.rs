//! Takes the requests of clients to the leader.

use std::time::Duration;

use glomer_runtime::prelude::*;

use super::protocol::{Execute, Raft, Request};
use super::replica::StateMachine;

impl<M: StateMachine> Raft<M> {
    /// Applies a change at most once, and returns its answer.
    ///
    /// # Errors
    ///
    /// If there is no answer within `timeout`. The error is definite if no leader was known.
    pub async fn change(
        this: &Shared<Self>,
        cx: &Context,
        change: M::Change,
        timeout: Duration,
    ) -> Result<M::Answer, Error> {
        let order = this.with(|raft| raft.orders.begin(change));
        let id = order.id;
        let answer = Self::ask_leader(this, cx, Request::Order(order), timeout).await;
        this.with(|raft| raft.orders.end(id));
        answer
    }

    /// Answers a query from a state that contains all earlier changes.
    ///
    /// # Errors
    ///
    /// If there is no answer within `timeout`.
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
        request: Request<M::Change, M::Query>,
        timeout: Duration,
    ) -> Result<M::Answer, Error> {
        let mut error = Error::temporarily_unavailable("there is no leader");
        let attempts = async {
            loop {
                if let Some(leader) = this.read(Self::leader) {
                    // From now on, the request may take effect at any time.
                    error = Error::timeout(format!("no answer from the leader {leader}"));
                    let request = request.clone();
                    let answer = if leader == cx.node_id() {
                        Self::execute(this, cx, request).await
                    } else {
                        cx.rpc(leader, Execute::<M> { request }).await
                    };
                    match answer {
                        Ok(answer) => return answer,
                        Err(cause) => error = Error::timeout(format!("the leader: {cause}")),
                    }
                }
                let pause = Duration::from_millis(cx.rng().range(20..60));
                cx.sleep(pause).await;
            }
        };
        let answer = cx.timeout(timeout, attempts).await;
        answer.or(Err(error))
    }
}
