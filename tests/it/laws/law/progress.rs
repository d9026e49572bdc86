//! A stuck node never looks good, a slow node violates no safety property, and a fault that cannot affect a node changes
//! nothing. These laws run the case of a correct node again, inside `nodes/wrapper.rs`.

use glomer_runtime::Rng;

use super::Trial;
use crate::bin;
use crate::laws::case::{Case, Way, pick};
use crate::laws::catalogue::{Behaviour, Source};
use crate::laws::folder::Outcome;
use crate::laws::stored::Stored;
use crate::laws::tally::{Check, Tally};
use crate::laws::terminal;

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let mut case: Case = trial.case.clone();
    if case.way != Way::Run || case.is_plain || case.node.behaviour != Behaviour::Correct {
        return;
    }
    let dropped = [
        "probes",
        "require-progress",
        "require-failover",
        "recovery-time",
        "traced",
        "json",
        "results",
    ];
    case.options.retain(|name, _| !dropped.contains(name));
    let rng: Rng = trial.rng("progress");
    let node: &str = match rng.choose(case.client_nodes()) {
        Some(node) if rng.chance(0.7) => node,
        _ => "all",
    };
    let is_stuck = rng.chance(0.6);
    let flaw: String = if is_stuck {
        // The checker of registers takes error 20 for a result.
        let codes: &str = match case.node.workload {
            "lin-kv" => "never never 11 13 14",
            _ => "never never 11 13 20 22",
        };
        format!(
            "stuck:{}:{}:{}",
            pick(&rng, "1 2 3 6 12"),
            pick(&rng, "node function key"),
            pick(&rng, codes)
        )
    } else {
        let what = pick(&rng, "replies messages");
        // This solution answers polls from memory, which it fills through RPCs with a timeout of 1 s. If all
        // of them time out, the node is cut off rather than slow, and really never delivers.
        let delays = match (case.node.name, what) {
            ("kafka_efficient", "messages") => "50 400",
            _ => "50 400 2000 7000",
        };
        format!("slow:{what}:{}", pick(&rng, delays))
    };
    case.wrapper = vec![node.to_owned(), flaw, case.node.program().to_owned()];
    case.set("bin", bin("wrapper"));
    let outcome = trial.sandbox.run_case(&case);
    assert!(outcome.code != 255, "{}", outcome.shown());
    if is_stuck {
        check_stuck(trial, case.clone(), &outcome, tally);
        check_harmless_fault(trial, case, &outcome, tally);
    } else {
        tally.check(
            Check::SlowIsSafe,
            !outcome.runs[0].violates_safety(),
            || outcome.shown(),
        );
    }
}

fn check_stuck(trial: &Trial<'_>, mut case: Case, outcome: &Outcome, tally: &mut Tally) {
    let run: &Stored = &outcome.runs[0];
    // A restart ends the flaw for some requests.
    let is_stuck = |node: &String| {
        let log: String = run.read(&format!("node-logs/{node}.log"));
        log.rfind("withheld\n") > log.rfind("wrapped\n")
    };
    if !run.nodes.iter().any(is_stuck) {
        return;
    }
    let is_named = terminal::calls_stuck(&outcome.text) && run.stuck().iter().any(is_stuck);
    let holds = !terminal::is_all_clear(&outcome.text)
        && (is_named
            || run.violates_safety()
            || !run.stuck().is_empty() && trial.case.node.has_idle_backups());
    tally.check(Check::StuckIsNamed, holds, || outcome.shown());
    let is_silent: bool = case.wrapper[1].ends_with("never");
    case.set("require-progress", "true");
    let required = trial.sandbox.run_case(&case);
    let fails = required.code == 1 && (outcome.code == 1 || !is_silent);
    tally.check(Check::StuckFailsIfRequired, fails, || {
        format!("{}\n{}", outcome.shown(), required.shown())
    });
}

/// Adds wrong clocks to a node without timers.
fn check_harmless_fault(trial: &Trial<'_>, mut case: Case, outcome: &Outcome, tally: &mut Tally) {
    let faults: Vec<&str> = trial
        .case
        .get("nemesis")
        .into_iter()
        .flat_map(|names| names.split(','))
        .collect();
    // One more fault would move those that share their time.
    let shares_time: bool = matches!(case.get("nemesis-timing"), Some("shared" | "rounds"))
        || faults
            .iter()
            .any(|fault| ["network", "all"].contains(fault));
    if case.node.source != Source::Witness
        || case.node.must_catch_up()
        || shares_time
        || faults.contains(&"skew")
    {
        return;
    }
    case.set("nemesis", [&faults[..], &["skew"]].concat().join(","));
    let skewed = trial.sandbox.run_case(&case);
    let is_same = skewed.code == outcome.code
        && skewed.stdout.lines().last() == outcome.stdout.lines().last();
    tally.check(Check::HarmlessFaultChangesNothing, is_same, || {
        format!("{}\n{}", outcome.shown(), skewed.shown())
    });
}
