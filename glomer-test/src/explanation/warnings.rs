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
        // The run has its own warnings for that.
        Kind::NodeError => None,
        // Any other run has these among its reasons.
        Kind::Panic | Kind::InheritedData if trial.judgement.validity != Validity::True => None,
        _ => Some(finding.warning(run, plan)),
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
