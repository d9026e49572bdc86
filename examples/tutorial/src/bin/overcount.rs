//! Chapter 4 of the tutorial: a counter that counts some additions twice.

use glomer_runtime::{Backoff, prelude::*};

/// A compare-and-set fails with `PRECONDITION_FAILED` if it loses a race.
fn is_temporary(error: &Error) -> bool {
    let codes = [Error::PRECONDITION_FAILED, Error::TEMPORARILY_UNAVAILABLE];
    codes.contains(&error.code()) || !error.is_definite()
}

#[handler("add")]
async fn add(cx: &Context, delta: u64) -> Result<(), Error> {
    let kv = cx.lin_kv();
    cx.retry_if(Backoff::default(), is_temporary, async || {
        let sum: u64 = kv.read_or("sum", 0).await?;
        kv.cas_or_create("sum", sum, sum + delta).await
    })
    .await
}

#[handler("read", reply = "value")]
async fn read(cx: &Context) -> Result<u64, Error> {
    let kv = cx.lin_kv();
    cx.retry(Backoff::default(), || kv.read_or("sum", 0)).await
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<()>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::sim::{Cluster, Latency, ms, secs};

    #[test]
    fn a_lost_reply_makes_an_addition_count_twice() {
        let mut cluster = Cluster::<()>::new(3)
            .seed(1)
            .latency(Latency::exponential(ms(10)))
            .timeout(secs(60))
            .start();
        cluster.set_loss(0.2);
        for round in 0..100 {
            let node = format!("n{}", round % 3);
            cluster.call(&node, Add { delta: 1 }).unwrap();
        }
        assert!(cluster.call("n0", Read {}).unwrap() > 100);
    }
}
