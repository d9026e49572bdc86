//! A search with awkward types, kills and panics. Each acknowledged change must be on every replica
//! exactly once, and each refusal must name its cause.

mod raft;
mod spread;
mod values;

use glomer_runtime::Rng;
use glomer_runtime::sim::{Cluster, ms, secs};

use self::values::FUSE;
use super::support::{NODES, builder};

/// The number of changes in a run.
const CHANGES: u64 = 40;

/// Calls `change` with each id, between faults. Returns the cluster after it has healed.
fn run<S: Default + 'static>(
    seed: u64,
    mut change: impl FnMut(&mut Cluster<S>, &str, u64, &Rng),
) -> Cluster<S> {
    FUSE.set(0);
    let rng = Rng::seeded(seed);
    let mut cluster = builder::<S>().seed(seed).tolerate_panics().start();
    cluster.run_for(secs(3));
    for id in 0..CHANGES {
        let [victim, node] = [(); 2].map(|()| *rng.choose(&NODES).unwrap());
        match rng.below(12) {
            0 => cluster.crash(victim),
            1 | 2 => FUSE.set(rng.range(1..16)),
            3 | 4 => revive(&mut cluster),
            _ => {}
        }
        if NODES.iter().filter(|node| is_down(&cluster, node)).count() > 1 {
            revive(&mut cluster);
        }
        if !is_down(&cluster, node) {
            change(&mut cluster, node, id, &rng);
        }
        cluster.run_for(ms(rng.below(400)));
    }
    FUSE.set(0);
    revive(&mut cluster);
    cluster.run_for(secs(20));
    cluster
}

fn is_down<S: 'static>(cluster: &Cluster<S>, node: &str) -> bool {
    cluster.state_text(node).is_none()
}

/// Restarts the nodes that were killed or have ended.
fn revive<S: 'static>(cluster: &mut Cluster<S>) {
    // A cluster treats a failed `init` as a bug in the test.
    let fuse = FUSE.take();
    for node in NODES {
        if is_down(cluster, node) {
            cluster.restart(node);
        }
    }
    FUSE.set(fuse);
}

/// Returns the view that all nodes have, even after all of them restart.
fn agreed<S: 'static, V: PartialEq + std::fmt::Debug>(
    cluster: &mut Cluster<S>,
    view: fn(&S) -> V,
) -> V {
    let first = cluster.state("n0", view);
    for node in NODES {
        assert_eq!(cluster.state(node, view), first, "{node}");
        cluster.restart(node);
    }
    cluster.run_for(secs(10));
    for node in NODES {
        assert_eq!(cluster.state(node, view), first, "{node} after its restart");
    }
    first
}

fn names_a_cause(text: &str) -> bool {
    [
        "cannot store",
        "could not load",
        "loads as another value",
        "the drawn panic",
    ]
    .iter()
    .any(|cause| text.contains(cause))
}
