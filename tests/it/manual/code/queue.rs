// The node of docs/how-to/write-a-workload.md: a job queue on one node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;

const LEASE: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
struct Lease {
    job: u64,
    token: u64,
}

#[derive(Debug, Default)]
struct Queue {
    jobs: BTreeSet<u64>,
    /// The token and the end of each job's last lease. A crash ends all leases.
    leases: BTreeMap<u64, (u64, Duration)>,
    /// A planted bug.
    forgets_to_store: bool,
}

#[handler("init")]
fn init(queue: &mut Queue, cx: &Context) -> Result<(), Error> {
    queue.jobs = cx.disk().load("jobs")?.unwrap_or_default();
    Ok(())
}

#[handler("enqueue")]
fn enqueue(queue: &mut Queue, cx: &Context, job: u64) {
    queue.jobs.insert(job);
    if !queue.forgets_to_store {
        cx.disk().put("jobs", &queue.jobs);
    }
}

#[handler("claim", reply = "lease")]
fn claim(queue: &mut Queue, cx: &Context) -> Option<Lease> {
    let is_free = |job: &u64| queue.leases.get(job).is_none_or(|(_, end)| *end <= cx.now());
    let job = queue.jobs.iter().copied().find(is_free)?;
    let token = cx.rng().below(1 << 32);
    queue.leases.insert(job, (token, cx.now() + LEASE));
    Some(Lease { job, token })
}

#[handler("ack")]
fn ack(queue: &mut Queue, cx: &Context, token: u64) -> Result<(), Error> {
    let lease = queue.leases.iter().find(|(_, (given, _))| *given == token);
    let job = *lease.ok_or(Error::precondition_failed("the lease is gone"))?.0;
    queue.leases.remove(&job);
    queue.jobs.remove(&job);
    cx.disk().put("jobs", &queue.jobs);
    Ok(())
}
