//! Locks with leases that depend on clocks. For each lock, one node is the *grantor*. The node that a
//! client asks gets a lease from the grantor, and accepts writes of that client as long as the lease
//! lasts, without asking anybody.
//!
//! Clocks may be too fast or too slow, but only by a known factor. So a holder lets its lease end
//! early enough by its own clock.

pub mod invariants;

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

/// Duration of a lease by the clock of the grantor.
const LEASE: Duration = Duration::from_secs(1);
/// A clock is at most this many times too fast or too slow.
pub const CLOCK_ERROR: f64 = 1.1;
/// Maximum time that a node needs to notice the end of a lease.
const REACTION: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mistake {
    /// A holder uses the whole lease, as if all clocks were right.
    IgnoresClockError,
    /// A holder counts its lease from the reply of the grantor, not from its own request.
    CountsFromReply,
    /// The grantor renews an old lease, although the lock has another holder.
    RevivesLease,
    /// The holder of an old lease can release the lock of another holder, as with a lock in Redis that
    /// clients delete without comparing its value.
    ReleasesForOthers,
    /// After a restart, the grantor does not wait for the leases that it granted before.
    ForgetsLeases,
}

/// A lock as the grantor sees it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Granted {
    /// Number of the last lease.
    token: u64,
    #[serde(skip)]
    until: Duration,
}

#[derive(Default)]
pub struct Leases {
    mistake: Option<Mistake>,
    granted: BTreeMap<u64, Granted>,
    /// For each lock that a client of this node holds, the token and the end of the lease.
    held: BTreeMap<u64, (u64, Duration)>,
}

impl Leases {
    /// Creates a node with a mistake, or the correct node.
    pub fn new(mistake: Mistake, fixed: bool) -> Leases {
        Leases {
            mistake: (!fixed).then_some(mistake),
            ..Leases::default()
        }
    }

    fn has(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn holds(&self, cx: &Context, lock: u64, token: u64) -> bool {
        let held = self.held.get(&lock);
        held.is_some_and(|(held, until)| *held == token && cx.now() < *until)
    }

    /// Starts to use a lease that this node requested at the time `asked`.
    fn hold(&mut self, cx: &Context, lock: u64, token: u64, asked: Duration) {
        let lease = if self.has(Mistake::IgnoresClockError) {
            LEASE
        } else {
            // The own clock may be slow, and that of the grantor fast.
            LEASE.div_f64(CLOCK_ERROR * CLOCK_ERROR) - REACTION
        };
        let begin = if self.has(Mistake::CountsFromReply) {
            cx.now()
        } else {
            asked
        };
        let until = begin + lease;
        if cx.now() < until {
            self.held.insert(lock, (token, until));
            cx.after(until - cx.now(), Expire {});
        }
    }
}

fn grantor(cx: &Context, lock: u64) -> &str {
    let nodes = cx.node_ids();
    &nodes[lock as usize % nodes.len()]
}

#[handler("init")]
fn init(leases: &mut Leases, cx: &Context) -> Result<(), Error> {
    leases.granted = cx.disk().load("granted")?.unwrap_or_default();
    if !leases.has(Mistake::ForgetsLeases) {
        for granted in leases.granted.values_mut() {
            granted.until = cx.now() + LEASE;
        }
    }
    Ok(())
}

#[handler("acquire", reply = "token")]
async fn acquire(leases: &Shared<Leases>, cx: &Context, lock: u64) -> Result<Option<u64>, Error> {
    let asked = cx.now();
    let token = cx.rpc(grantor(cx, lock), Grant { lock }).await?;
    if let Some(token) = token {
        leases.with(|leases| leases.hold(cx, lock, token, asked));
    }
    Ok(token)
}

#[handler("grant", reply = "token")]
fn grant(leases: &mut Leases, cx: &Context, lock: u64) -> Option<u64> {
    let granted = leases.granted.entry(lock).or_default();
    if cx.now() < granted.until {
        return None;
    }
    granted.token += 1;
    granted.until = cx.now() + LEASE;
    let token = granted.token;
    cx.disk().put("granted", &leases.granted);
    Some(token)
}

/// Accepts a write during the lease. If the lease has ended, the node tries to renew it first.
#[handler("write", reply = "accepted")]
async fn write(
    leases: &Shared<Leases>,
    cx: &Context,
    lock: u64,
    token: u64,
) -> Result<bool, Error> {
    if leases.with(|leases| leases.holds(cx, lock, token)) {
        return Ok(true);
    }
    let asked = cx.now();
    let renewed = cx.rpc(grantor(cx, lock), Renew { lock, token }).await?;
    Ok(leases.with(|leases| {
        if renewed {
            leases.hold(cx, lock, token, asked);
        }
        leases.holds(cx, lock, token)
    }))
}

/// Renews the last lease, which is possible until the lock has another holder.
#[handler("renew", reply = "renewed")]
fn renew(leases: &mut Leases, cx: &Context, lock: u64, token: u64) -> bool {
    let revives = leases.has(Mistake::RevivesLease);
    let granted = leases.granted.entry(lock).or_default();
    let renewed = granted.token == token || revives;
    if renewed {
        granted.until = cx.now() + LEASE;
    }
    renewed
}

#[handler("release")]
fn release(leases: &mut Leases, cx: &Context, lock: u64, token: u64) {
    if leases.holds(cx, lock, token) {
        leases.held.remove(&lock);
    }
    cx.send(grantor(cx, lock), End { lock, token });
}

#[handler("end")]
fn end(leases: &mut Leases, cx: &Context, lock: u64, token: u64) {
    let releases_any = leases.has(Mistake::ReleasesForOthers);
    let granted = leases.granted.entry(lock).or_default();
    if granted.token == token || releases_any {
        granted.until = cx.now();
    }
}

/// Forgets the leases that have ended.
#[handler("expire")]
fn expire(leases: &mut Leases, cx: &Context) {
    leases.held.retain(|_, (_, until)| cx.now() < *until);
}
