//! Unique ids, which nodes generate without communication.
//!
//! An id consists of the name of the node, a random number, and a count. The count starts again
//! when the node restarts, so the node draws a new random number at each start.

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    run: u64,
    count: u64,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) {
    state.run = cx.rng().next_u64();
}

#[handler("generate", reply = "id")]
fn generate(state: &mut State, cx: &Context) -> String {
    state.count += 1;
    format!("{}-{:016x}-{}", cx.node_id(), state.run, state.count)
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::workloads::UniqueIds;
    use glomer_test::{Test, faults};

    fn test(nodes: usize) -> Test {
        Test::new(UniqueIds)
            .nodes(nodes)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            .seeds(0..20)
    }

    #[test]
    fn challenge_2_partitions() {
        test(3)
            .nemesis(faults::Partition)
            .run::<super::State>()
            .assert_valid();
    }

    /// This goes beyond the challenge: nodes also crash and restart, so a counter begins again.
    #[test]
    fn beyond_the_challenge_crashes() {
        test(3)
            .nemesis(faults::all())
            .run::<super::State>()
            .assert_valid();
    }
}
