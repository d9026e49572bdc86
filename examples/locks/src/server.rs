//! A node of the lock service.
//!
//! A client that acquires a lock gets a *token*, which is greater than the tokens of all earlier
//! holders. The client holds the lock for the duration of a lease. The nodes store the value that
//! the lock protects. The holder writes it with its token.
//!
//! Clients can use any node. That node asks all others, and follows the decision of a majority:
//!
//! - A node *promises* a lock if the token is greater than any token that it has promised or seen,
//!   and if the lease of the last holder has ended by its own clock.
//! - A node *accepts* a write if it has not promised or seen a greater token.
//!
//! Any two majorities share a node. So after a majority has accepted a write, no write with a
//! smaller token gets a majority, whatever the clocks show. That is the purpose of the token.
//! Clocks only decide how soon another client can get the lock, and they may be wrong. A node
//! stores its promises on its disk, because it must keep them after a crash.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::quorum;
use serde::{Deserialize, Serialize};

/// The duration of a lease.
pub const LEASE: Duration = Duration::from_secs(1);

/// The state of a node.
#[derive(Debug, Default)]
pub struct Server {
    locks: BTreeMap<u64, Lock>,
    /// Whether clients may write during their lease, by this node's clock, without asking other
    /// nodes. This is a deliberate bug, since clocks differ.
    trusts_its_clock: bool,
}

impl Server {
    /// Creates a node with the bug.
    pub fn trusting_its_clock() -> Server {
        Server {
            trusts_its_clock: true,
            ..Server::default()
        }
    }

    /// Returns the greatest token that the node has promised or seen, for each lock.
    pub fn tokens(&self) -> impl Iterator<Item = (u64, u64)> {
        self.locks.iter().map(|(lock, known)| (*lock, known.token))
    }
}

/// The state of a lock on a node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Lock {
    /// The greatest token that the node has promised or seen.
    token: u64,
    /// The last value written with a token.
    value: u64,
    /// The end of the lease for that token, by this node's clock.
    #[serde(skip)]
    leased_until: Duration,
    /// A greater token that another node has promised, if any.
    #[serde(skip)]
    elsewhere: u64,
    /// The token of a client of this node, and the end of its lease.
    #[serde(skip)]
    given: (u64, Duration),
}

/// Loads the locks from the disk. The elapsed time of leases is unknown, so they start again.
#[handler("init")]
fn init(server: &mut Server, cx: &Context) -> Result<(), Error> {
    server.locks = cx.disk().load("locks")?.unwrap_or_default();
    for lock in server.locks.values_mut() {
        lock.leased_until = cx.now() + LEASE;
    }
    Ok(())
}

/// Waits for the peers that make a majority with this node. This node has already written to its
/// disk, so an error is indefinite even if all peers refused.
async fn rest_of_majority<T>(
    cx: &Context,
    calls: impl Iterator<Item: Future<Output = Result<T, Error>>>,
) -> Result<Vec<T>, Error> {
    let replies = quorum(cx.node_ids().len() / 2, calls).await;
    replies.map_err(|error| Error::timeout(error.text().to_owned()))
}

/// Acquires a lock. Returns the token of the new holder, or null if the lock is not available.
#[handler("acquire", reply = "token")]
pub async fn acquire(
    server: &Shared<Server>,
    cx: &Context,
    lock: u64,
) -> Result<Option<u64>, Error> {
    let until = cx.now() + LEASE;
    let nodes = cx.node_ids().len() as u64;
    let index = cx.node_ids().iter().position(|id| id == cx.node_id());
    let token = server.with(|server| {
        let known = server.locks.entry(lock).or_default();
        // Nodes choose different tokens.
        let next = (known.token.max(known.elsewhere) / nodes + 1) * nodes;
        next + index.unwrap_or_default() as u64
    });
    // Promise the token here first, so that this node never chooses it again.
    if server.with(|server| promise(server, cx, lock, token)) != token {
        return Ok(None);
    }
    let calls = cx.peers().map(|peer| cx.rpc(peer, Promise { lock, token }));
    let others = rest_of_majority(cx, calls).await?;
    Ok(server.with(|server| {
        let known = server.locks.entry(lock).or_default();
        let greatest = others.into_iter().fold(token, u64::max);
        known.elsewhere = known.elsewhere.max(greatest);
        let given = greatest == token && known.token == token;
        if given {
            known.given = (token, until);
        }
        given.then_some(token)
    }))
}

/// Handles the request of another node for a promise. Returns the requested token if the lock is
/// promised, or a greater one.
#[handler("promise", reply = "token")]
fn promise(server: &mut Server, cx: &Context, lock: u64, token: u64) -> u64 {
    let known = server.locks.entry(lock).or_default();
    if known.token < token && known.leased_until <= cx.now() {
        known.token = token;
        known.leased_until = cx.now() + LEASE;
        cx.disk().put("locks", &server.locks);
        return token;
    }
    // Return another token than the requested one, which would mean a promise.
    known.token.max(token + 1)
}

/// Writes the protected value. Returns whether a majority confirmed the write. If not, the client
/// has lost the lock, and some nodes may still have the value.
#[handler("write", reply = "accepted")]
pub async fn write(
    server: &Shared<Server>,
    cx: &Context,
    lock: u64,
    token: u64,
    value: u64,
) -> Result<bool, Error> {
    if server.with(|server| server.trusts_its_clock) {
        return Ok(server.with(|server| {
            let (given, until) = server.locks.entry(lock).or_default().given;
            given == token && cx.now() < until
        }));
    }
    if !server.with(|server| accept(server, cx, lock, token, value)) {
        return Ok(false);
    }
    let calls = cx
        .peers()
        .map(|peer| cx.rpc(peer, Accept { lock, token, value }));
    let others = rest_of_majority(cx, calls).await?;
    Ok(others.into_iter().all(|accepted| accepted))
}

/// Handles the request of another node to accept a write.
#[handler("accept", reply = "accepted")]
fn accept(server: &mut Server, cx: &Context, lock: u64, token: u64, value: u64) -> bool {
    let known = server.locks.entry(lock).or_default();
    if token < known.token {
        return false;
    }
    if token > known.token {
        // This node did not get the request for the promise.
        known.leased_until = cx.now() + LEASE;
    }
    known.token = token;
    known.value = value;
    cx.disk().put("locks", &server.locks);
    true
}

/// Releases a lock before its lease ends.
#[handler("release")]
pub fn release(server: &mut Server, cx: &Context, lock: u64, token: u64) {
    for peer in cx.peers() {
        cx.send(peer, End { lock, token });
    }
    end(server, cx, lock, token);
}

/// Ends a lease. If this message is lost, the lease ends by itself.
#[handler("end")]
fn end(server: &mut Server, cx: &Context, lock: u64, token: u64) {
    let known = server.locks.entry(lock).or_default();
    if known.token == token {
        known.leased_until = cx.now();
        known.given = (0, Duration::ZERO);
    }
}
