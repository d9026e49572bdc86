//! Counters in a key-value store.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::{Test, faults, workloads};

use super::Failure;

#[derive(Clone, Copy, Debug)]
enum Counter {
    /// Tries again after any error, so an addition counts twice after a timeout.
    Retrying,
    /// Reads and then writes.
    Racing,
    /// Has the sum in memory, and writes it after each addition.
    Caching(u64),
    /// Takes a timeout for a definite failure.
    Refusing,
}

#[handler("add")]
async fn add(counter: &Shared<Counter>, cx: &Context, delta: u64) -> Result<(), Error> {
    let kv = cx.seq_kv();
    let counter: Counter = counter.with(|counter| {
        if let Counter::Caching(sum) = counter {
            *sum += delta;
        }
        *counter
    });
    match counter {
        Counter::Retrying => loop {
            if let Ok(sum) = kv.read_or("n0", 0u64).await
                && kv.cas_or_create("n0", sum, sum + delta).await.is_ok()
            {
                return Ok(());
            }
        },
        Counter::Refusing => {
            let sum: u64 = kv.read_or("n0", 0).await?;
            let swapped = kv.cas_or_create("n0", sum, sum + delta).await;
            swapped.map_err(|_| Error::temporarily_unavailable("try again"))
        }
        Counter::Racing => kv.write("n0", kv.read_or("n0", 0u64).await? + delta).await,
        Counter::Caching(sum) => kv.write("n0", sum).await,
    }
}

#[handler("read", reply = "value")]
async fn read(_: &Shared<Counter>, cx: &Context) -> Result<u64, Error> {
    cx.seq_kv().write("sync", cx.rng().next_u64()).await?;
    let mut sum: u64 = 0;
    for node in cx.node_ids() {
        sum += cx.seq_kv().read_or(node, 0u64).await?;
    }
    Ok(sum)
}

#[test]
fn a_timeout_and_its_late_reply_are_drawn_and_named() {
    let test = Test::new(workloads::GCounter)
        .nodes(3)
        .rate(10.0)
        .time_limit(secs(20));
    let failure = Failure::new(
        test.nemesis(faults::network())
            .partition_services(false)
            .run_with(|_| Counter::Retrying),
    );
    failure.assert_shows(
        &[
            "other final read",
            "the timeout of its request #",
            "cas_ok delivered after",
        ],
        &[
            "The cas #",
            "timed out at",
            "But seq-kv handled it",
            "arrived only at",
        ],
    );
}

fn busy() -> Test {
    let test = Test::new(workloads::GCounter)
        .nodes(1)
        .concurrency(3)
        .rate(100.0);
    test.latency(Latency::exponential(ms(20)))
        .time_limit(secs(1))
}

#[test]
fn a_lost_update_shows_both_reads_before_the_second_write() {
    let failure = Failure::new(busy().run_with(|_| Counter::Racing));
    let read = r#" read key="n0""#;
    let write = r#" write key="n0""#;
    failure.assert_shows(&[read, read, write], &["too low"]);
    failure.assert_shows(&[write, write], &[]);
}

#[test]
fn an_overtaken_write_is_named_and_the_page_opens_there() {
    let failure = Failure::new(busy().run_with(|_| Counter::Caching(0)));
    failure.assert_shows(&[], &["The write #", "had overtaken it."]);
    let page: String = failure.page();
    let (before, _) = page.split_once("had overtaken").unwrap();
    let (_, link) = before.rsplit_once("#moment-").unwrap();
    let (step, _) = link.split_once('"').unwrap();
    assert!(page.contains(&format!("\"opening\":{step},\"conflict\":[]")));
}

#[test]
fn the_timeout_of_a_refused_addition_is_named() {
    let test = busy()
        .rate(3.0)
        .time_limit(secs(8))
        .latency(Latency::exponential(ms(300)));
    let failure = Failure::new(test.run_with(|_| Counter::Refusing));
    failure.assert_shows(&[], &["definite error", "The cas #", "timed out at"]);
}

mod claiming {
    use glomer_runtime::prelude::*;

    /// Claims each id in `lin-kv`. It retries reads. The bug: a `cas` that timed out counts as a success.
    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("generate", reply = "id")]
    async fn generate(_: &Shared<State>, cx: &Context) -> u64 {
        loop {
            let Ok(id) = cx.lin_kv().read_or("next", 0u64).await else {
                continue;
            };
            match cx.lin_kv().cas_or_create("next", id, id + 1).await {
                Err(error) if error.code() != Error::TIMEOUT => {}
                _ => return id,
            }
        }
    }
}

#[test]
fn the_latest_timeout_without_which_the_run_passes_is_named() {
    let test = Test::new(workloads::UniqueIds)
        .nodes(2)
        .rate(5.0)
        .time_limit(secs(5));
    let test = test.latency(Latency::exponential(ms(300)));
    let mut named = Vec::new();
    for seed in 0..40 {
        let tests = test.clone().seeds([seed]).run::<claiming::State>();
        let lines = tests
            .smallest()
            .and_then(|smallest| smallest.outcome.results.why.decisive_reason());
        let lines = lines.into_iter().flat_map(|reason| reason.lines());
        named.extend(lines.filter(|line| line.contains(" timed out at ")));
    }
    assert!(named.len() >= 10, "{named:#?}");
    // A read remains if the retry of the `cas` times out, too.
    let reads = named.iter().filter(|line| line.starts_with("The read #"));
    assert!(reads.count() <= named.len() / 10, "{named:#?}");
}
