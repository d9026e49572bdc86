//! Chapter 5 of the tutorial: Kafka-style logs in lin-kv.

use std::collections::BTreeMap;

use glomer_runtime::{Backoff, prelude::*};
use serde_json::Value;

/// The messages of a key, each with the id of its `send`. The offset of a message is its index.
type Log = Vec<(String, Value)>;
type Offsets = BTreeMap<String, usize>;
type Messages = BTreeMap<String, Vec<(usize, Value)>>;

/// A compare-and-set fails with `PRECONDITION_FAILED` if it loses a race.
fn is_temporary(error: &Error) -> bool {
    let codes = [Error::PRECONDITION_FAILED, Error::TEMPORARILY_UNAVAILABLE];
    codes.contains(&error.code()) || !error.is_definite()
}

#[handler("send", reply = "offset")]
async fn send(cx: &Context, key: String, msg: Value) -> Result<usize, Error> {
    let kv = cx.lin_kv();
    let name = format!("log/{key}");
    let id = format!("{:016x}", cx.rng().next_u64());
    cx.retry_if(Backoff::default(), is_temporary, async || {
        let log: Log = kv.read_or(&name, Log::new()).await?;
        // An earlier try may have succeeded, although its reply was lost.
        if let Some(offset) = log.iter().position(|entry| entry.0 == id) {
            return Ok(offset);
        }
        let mut longer = log.clone();
        longer.push((id.clone(), msg.clone()));
        kv.cas_or_create(&name, &log, &longer).await?;
        Ok(log.len())
    })
    .await
}

#[handler("poll", reply = "msgs")]
async fn poll(cx: &Context, offsets: Offsets) -> Result<Messages, Error> {
    let mut msgs = Messages::new();
    for (key, from) in offsets {
        let name = format!("log/{key}");
        let log: Log = cx.lin_kv().read_or(name, Log::new()).await?;
        let messages = log.into_iter().map(|(_, msg)| msg);
        msgs.insert(key, messages.enumerate().skip(from).collect());
    }
    Ok(msgs)
}

#[handler("commit_offsets")]
async fn commit_offsets(cx: &Context, offsets: Offsets) -> Result<(), Error> {
    for (key, offset) in offsets {
        cx.lin_kv().write(format!("offset/{key}"), offset).await?;
    }
    Ok(())
}

#[handler("list_committed_offsets", reply = "offsets")]
async fn list_committed_offsets(cx: &Context, keys: Vec<String>) -> Result<Offsets, Error> {
    let mut offsets = Offsets::new();
    for key in keys {
        if let Some(offset) = cx.lin_kv().read_or(format!("offset/{key}"), None).await? {
            offsets.insert(key, offset);
        }
    }
    Ok(offsets)
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<()>()
}

#[cfg(test)]
mod tests {
    use glomer_runtime::sim::{Latency, ms, secs};
    use glomer_test::faults::{Duplicate, Loss};
    use glomer_test::{Test, workloads};

    #[test]
    fn each_message_keeps_one_offset() {
        Test::new(workloads::Kafka::default())
            .nodes(2)
            .latency(Latency::exponential(ms(5)))
            .time_limit(secs(10))
            .nemesis((Loss, Duplicate))
            .p_loss(0.1)
            .seeds(0..10)
            .run::<()>()
            .assert_valid();
    }
}
