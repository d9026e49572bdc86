//! Nodes that crash while their disks write.

use glomer_runtime::sim::{Health, ms};

use crate::journal::{Add, Read, cluster};

/// Crashes a node under load. Returns the acknowledged entries, and those that it has afterwards.
fn killed(seed: u64, health: Health) -> (u64, Vec<u64>, u64) {
    let mut cluster = cluster(seed);
    cluster.set_disk_health("n0", health);
    let adds: Vec<_> = (0..40)
        .map(|value| {
            cluster.run_for(ms(seed % 7));
            cluster.invoke("n0", Add { value })
        })
        .collect();
    cluster.run_for(ms(seed % 11));
    cluster.crash("n0");
    let results = adds.into_iter().filter_map(|add| cluster.result(add));
    let acknowledged = results.map(|result| result.unwrap()).max().unwrap_or(0);
    cluster.restart("n0");
    let count = cluster.state("n0", |state| state.count);
    (acknowledged, cluster.call("n0", Read {}).unwrap(), count)
}

#[test]
#[ignore = "slow"]
fn acknowledged_entries_survive_a_crash_at_any_time() {
    let mut lost = 0;
    let mut more = 0;
    for seed in 0..3_000 {
        let (acknowledged, entries, count) = killed(seed, Health::Well);
        assert!(entries.len() as u64 >= acknowledged, "seed {seed}");
        assert!(
            entries.iter().copied().eq(0..count),
            "seed {seed}: the entries of whole turns, in order"
        );
        lost += usize::from(entries.len() < 40);
        more += usize::from(entries.len() as u64 > acknowledged);
    }
    assert!(
        lost > 1_000 && more > 500,
        "{lost} runs lost entries, {more} kept unacknowledged ones"
    );
}

#[test]
#[ignore = "slow"]
fn a_lying_disk_loses_acknowledged_entries() {
    let lost = (0..100).filter(|seed| {
        let (acknowledged, entries, count) = killed(*seed, Health::Lying);
        assert!(entries.iter().copied().eq(0..count), "seed {seed}");
        (entries.len() as u64) < acknowledged
    });
    assert!(lost.count() > 50);
}
