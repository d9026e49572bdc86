//! Very many clients.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, ms, secs};

#[derive(Default)]
struct Notes {
    count: u64,
}

#[handler("note")]
fn note(state: &mut Notes, n: u64) {
    assert_eq!(n, state.count);
    state.count += 1;
}

#[test]
#[ignore = "slow"]
fn many_clients_can_send_requests_at_the_same_time() {
    const CLIENTS: u64 = 260_000;
    let mut cluster = Cluster::<Notes>::new(1)
        .latency(Latency::constant(ms(1)))
        .start();
    for n in 0..CLIENTS {
        cluster.invoke("n0", Note { n });
    }
    // All replies and all timeouts come at one moment, too.
    cluster.run_for(secs(6));
    assert_eq!(cluster.state("n0", |state| state.count), CLIENTS);
}
