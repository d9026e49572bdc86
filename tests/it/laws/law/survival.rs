//! A run tests what the cluster claims to survive: the loss of any one node, and a crash of all nodes.

use super::Trial;
use crate::laws::case::Way;
use crate::laws::catalogue::{Behaviour, Source};
use crate::laws::phrases::CANNOT_DO_WITHOUT;
use crate::laws::stored::Stored;
use crate::laws::tally::{Check, Tally};

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let Trial { case, outcome, .. } = trial;
    if case.node.needs_first_node() {
        let name = format!("{CANNOT_DO_WITHOUT}{}:", case.nodes[0]);
        let is_named = |run: &Stored| run.results["why"].to_string().contains(&name);
        tally.check(
            Check::OwnerIsNamed,
            outcome.code == 1 && trial.runs().any(is_named),
            || outcome.shown(),
        );
    }
    check_smallest_cluster(trial, tally);
    if case.way != Way::Run {
        return;
    }
    let run = &outcome.runs[0];
    let epilogue = &run.summary["findings"]["epilogue"];
    let spared = case.get("spare");
    let spares_for_all = spared.is_some_and(|spared| !spared.contains('='));
    let spares_from_kill =
        spares_for_all || spared.is_some_and(|spared| spared.starts_with("kill="));
    if outcome.code == 0 && case.get("require-failover") == Some("true") {
        tally.check(
            Check::PassHadFailovers,
            epilogue["failovers"] == 2 * (run.nodes.len() - usize::from(spares_for_all)),
            || outcome.shown(),
        );
    }
    let mut faults = case.get("nemesis").unwrap_or_default().split(',');
    if outcome.code == 0
        && faults.any(|fault| fault == "kill" || fault == "all")
        && run.has_probes()
        && run.stuck().is_empty()
    {
        let spares_majority =
            case.get("nemesis-targets") == Some("minority") && run.nodes.len() > 2;
        tally.check(
            Check::PassHadPowerLoss,
            epilogue["power_loss"].is_null() == (spares_majority || spares_from_kill),
            || outcome.shown(),
        );
    }
    check_memory(trial, tally);
}

/// In a smaller cluster, a node that faults target might inherit the role of the spared one, which is the last.
fn check_smallest_cluster(trial: &Trial<'_>, tally: &mut Tally) {
    let Trial { case, outcome, .. } = trial;
    let needed = match case.get("min-nodes") {
        _ if case.has("spare") => case.nodes.len(),
        Some(count) => count.parse().unwrap(),
        None => return,
    };
    for smallest in outcome.runs.iter().flat_map(|run| &run.smallest) {
        tally.check(
            Check::SmallestRunKeepsNodes,
            smallest.nodes.len() >= needed,
            || outcome.shown(),
        );
    }
}

/// Kills a witness that keeps its data in memory. Without operations, only the crash of all nodes can expose it.
fn check_memory(trial: &Trial<'_>, tally: &mut Tally) {
    let mut case = trial.case.clone();
    let node = case.node;
    if node.source != Source::Witness
        || node.behaviour != Behaviour::Correct
        || node.faults().contains(&"kill")
    {
        return;
    }
    case.options
        .retain(|name, _| !["probes", "nemesis-targets", "p-loss"].contains(name));
    case.set("nemesis", "kill");
    case.set("rate", 0);
    let outcome = trial.sandbox.run_case(&case);
    tally.check(
        Check::MemoryFailsPowerLoss,
        outcome.code == 1 && outcome.runs[0].violates_safety(),
        || outcome.shown(),
    );
}
