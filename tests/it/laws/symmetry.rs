//! Renaming the nodes changes no verdict of a symmetric node. These cases have their own draw, and run in this
//! process.

use glomer_runtime::Rng;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::{Test, workloads};
use glomer_tests::mirror::Mirror;

use crate::laws::case::pick;
use crate::laws::tally::{Check, Tally};

/// The share of the seeds that have a case.
const SHARE: f64 = 0.1;

/// Gives the clients to each node in turn. Returns the case in words, or `None` if the seed has none.
pub(crate) fn check(seed: u64) -> Option<(String, Tally)> {
    let rng = &Rng::named(seed, &["symmetry"]);
    if !rng.chance(SHARE) {
        return None;
    }
    let habits = pick(rng, "correct locks locks");
    let nodes = rng.range(2..5) as usize;
    let clients = 2 * rng.range(1..3) as usize;
    // Random delays follow from the names of nodes, so the runs have none.
    let test = Test::new(workloads::LinKv::default())
        .seeds([seed])
        .nodes(nodes)
        .concurrency(clients)
        .rate(10.0)
        .time_limit(secs(3))
        .latency(Latency::constant(ms(1)))
        .disk_latency(Latency::constant(ms(1)))
        .turn_latency(ms(0))
        .require_progress()
        .shrink(secs(0));

    let verdict = |node: usize| {
        let name = format!("n{node}");
        let test = test.clone().client_nodes([&name]);
        let tests = test.run_programs(|_| Program::with(move |_| Mirror::with(habits)));
        let why = tests.refused().and_then(|run| run.reasons().next());
        let why = why.map(|why| why.headline().replace(&name, "the client node"));
        format!("{tests}: {why:?}")
    };
    let verdicts: Vec<String> = (0..nodes).map(verdict).collect();

    let mut tally = Tally::default();
    let is_same = verdicts.iter().all(|other| *other == verdicts[0]);
    tally.check(Check::NamesKeepVerdict, is_same, || verdicts.join("\n"));
    let case = format!("Mirror that is {habits:?}, on {nodes} nodes with {clients} clients");
    Some((case, tally))
}
