//! Chapter 4 of the tutorial: a counter on seq-kv, in which each node has a key of its own.

use glomer_runtime::{Backoff, prelude::*};

#[derive(Debug, Default)]
struct State {
    total: u64,
}

/// A compare-and-set fails with `PRECONDITION_FAILED` if it loses a race.
fn is_temporary(error: &Error) -> bool {
    let codes = [Error::PRECONDITION_FAILED, Error::TEMPORARILY_UNAVAILABLE];
    codes.contains(&error.code()) || !error.is_definite()
}

#[handler("add")]
async fn add(state: &Shared<State>, cx: &Context, delta: u64) -> Result<(), Error> {
    let kv = cx.seq_kv();
    let (before, total) = state.with(|state| {
        let before = state.total;
        state.total += delta;
        (before, state.total)
    });
    cx.retry_if(Backoff::default(), is_temporary, async || {
        match kv.cas_or_create(cx.node_id(), before, total).await {
            // An earlier try succeeded, or the total of an earlier addition is not stored yet.
            Err(error) if error.code() == Error::PRECONDITION_FAILED => {
                match kv.read::<u64>(cx.node_id()).await? {
                    stored if stored >= total => Ok(()),
                    _ => Err(error),
                }
            }
            result => result,
        }
    })
    .await
}

#[handler("read", reply = "value")]
async fn read(_: &Shared<State>, cx: &Context) -> Result<u64, Error> {
    let kv = cx.seq_kv();
    // After a write that changes the store, this node reads nothing older.
    let nonce = cx.rng().next_u64();
    let catch_up = || kv.write("nonce", nonce);
    cx.retry(Backoff::default(), catch_up).await?;
    let mut sum = 0;
    for node in cx.node_ids() {
        let total: u64 = cx.retry(Backoff::default(), || kv.read_or(node, 0)).await?;
        sum += total;
    }
    Ok(sum)
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::sim::secs;
    use glomer_test::faults::{Duplicate, Loss, Partition};
    use glomer_test::{Test, workloads};

    #[test]
    fn each_addition_counts_once() {
        Test::new(workloads::GCounter)
            .nodes(3)
            .rate(10.0)
            .time_limit(secs(20))
            .nemesis((Partition, Loss, Duplicate))
            .recovery_time(secs(10))
            .seeds(0..100)
            .run::<State>()
            .assert_valid();
    }
}
