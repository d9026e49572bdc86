//! A test over NATS has the verdict of `glomer test`.

use super::{Trial, agreement, correct, idle};
use crate::laws::case::Case;
use crate::laws::folder::CaseFolder;
use crate::laws::stored::Stored;
use crate::laws::tally::{Check, Tally};

/// Runs a case over NATS, and checks the laws that need no virtual time.
pub(super) fn check(case: &Case, sandbox: &CaseFolder, tally: &mut Tally) {
    let outcome = &crate::laws::nats::run(case, sandbox);
    let trial = &Trial {
        case,
        sandbox,
        outcome,
    };
    correct::check(trial, tally);
    agreement::check(trial, tally);
    idle::check(trial, tally);

    let mut local = case.clone();
    local
        .options
        .retain(|name, _| !["fresh", "runs"].contains(name));
    local.set("bin", case.node.program());
    local.set("nodes", case.nodes.join(","));
    local.set("clock", "virtual");
    local.set("no-shrink", "");
    let local = sandbox.run_case(&local);
    // Whether a `cas` ever succeeds is a matter of chance.
    let lacks: bool = local.runs.iter().any(Stored::lacks_a_function);
    if outcome
        .runs
        .iter()
        .all(|run| run.lacks_a_function() == lacks)
    {
        tally.check(
            Check::NatsAgreesOnVerdict,
            outcome.code == local.code,
            || format!("{}\n{}", outcome.shown(), local.shown()),
        );
    }
}
