//! The warnings that follow from the findings of a run.

use glomer_checkers_core::verdict::Validity;

use super::error_codes;
use super::words::sentences;
use crate::case::rules::ErrorRule;
use crate::checks::finding::Kind;
use crate::judge::Trial;

pub(crate) fn warnings(trial: &Trial) -> Vec<String> {
    let Trial { run, plan, .. } = trial;
    let caveats = trial.at(&trial.judgement.caveats);
    let caveats = caveats.filter_map(|finding| match finding.kind() {
        // The run has its own warnings for these.
        Kind::NodeError | Kind::UnusedOption => None,
        // Any other run has these among its reasons.
        Kind::Panic | Kind::InheritedData if trial.judgement.validity != Validity::True => None,
        // The probes alone can expose a bug.
        Kind::NoOperation if trial.judgement.validity == Validity::False => None,
        Kind::Panic
        | Kind::InheritedData
        | Kind::Misconduct
        | Kind::Stuck
        | Kind::Unanswered
        | Kind::SlowReplies
        | Kind::Doubt
        | Kind::NoOperation => Some(finding.warning(run, plan)),
        _ => (trial.judgement.validity == Validity::True).then(|| {
            let what = finding.reason(run, plan).headline().to_owned();
            format!("{what}; in a replay, that can happen to correct nodes")
        }),
    });
    let ended = if trial.rules.errors == ErrorRule::Tolerate {
        run.node_errors.ended.as_slice()
    } else {
        &[]
    };
    let ended = ended.iter().map(|node| {
            format!(
                "{node} ended after a panic, as its disk, `end_on_panic` or a part demands; it stays down \
                 unless a fault restarts it, and checks of states skip it"
            )
        });
    let wasteful = run.node_errors.wasteful.iter().cloned();
    let codes = error_codes::warnings(run, plan);
    // Any other run has this in its explanation.
    let shortcuts = match trial.judgement.validity {
        Validity::True => trial.suspected_shortcuts(),
        _ => None,
    };
    wasteful
        .chain(ended)
        .chain(caveats)
        .chain(shortcuts.map(sentences::shortcut_advice))
        .chain(codes)
        .collect()
}
