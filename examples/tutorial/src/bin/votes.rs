//! Chapter 7 of the tutorial: a node that keeps its votes after a crash.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;

#[derive(Debug, Default)]
struct State {
    by_term: BTreeMap<u64, String>,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) -> Result<(), Error> {
    state.by_term = cx.disk().load("votes")?.unwrap_or_default();
    Ok(())
}

#[handler("vote", reply = "granted")]
fn vote(state: &mut State, cx: &Context, term: u64) -> bool {
    let candidate = cx.sender().to_owned();
    let vote = state.by_term.entry(term).or_insert(candidate.clone());
    let granted = *vote == candidate;
    cx.disk().put("votes", &state.by_term);
    granted
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use glomer_runtime::sim::{Cluster, Latency, check, ms};

    #[test]
    fn a_killed_node_does_not_vote_twice() {
        check(0..100, |seed| {
            let mut cluster = Cluster::<State>::new(1)
                .seed(seed)
                .disk_latency(Latency::exponential(ms(5)))
                .start();
            let first = cluster.client("c7").call("n0", Vote { term: 1 });
            cluster.crash("n0");
            cluster.restart("n0");
            let second = cluster.client("c8").call("n0", Vote { term: 1 });
            assert_ne!(first, second);
        });
    }
}
