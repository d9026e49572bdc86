//! Selects the facts and the errors of a reason.

use super::experiments::{ErrorKind, Experiments};
use super::facts::{Fact, Suspect, UnseenError};

/// Maximum number of errors that a reason lists.
const MAX_ERRORS: usize = 2;

/// Keeps the evidence, and the confirmed suspects that say something new, in their order.
pub(super) fn facts<'a>(candidates: Vec<Fact<'a>>, experiments: &Experiments) -> Vec<Fact<'a>> {
    let mut kept = Vec::new();
    for fact in candidates {
        let is_wanted = match &fact {
            Fact::Evidence(_) => true,
            Fact::Suspect(suspect) => {
                experiments.causes.contains(&suspect.cause())
                    && !is_shown(suspect, &kept, experiments)
            }
        };
        if is_wanted {
            kept.push(fact);
        }
    }
    kept
}

/// Returns whether a trail or an earlier fact already shows the suspect.
fn is_shown(suspect: &Suspect<'_>, earlier: &[Fact<'_>], experiments: &Experiments) -> bool {
    let mut earlier_changes = earlier.iter().filter_map(|fact| match fact {
        Fact::Suspect(Suspect::RestartChanges(restart)) => Some(restart),
        _ => None,
    });
    match suspect {
        Suspect::Restart(event) => {
            !experiments.trails.is_empty() || earlier_changes.any(|other| other.node == event.node)
        }
        Suspect::RestartChanges(restart) => earlier_changes.any(|other| {
            let mut paths = restart.fields.iter().map(|(path, _)| path);
            paths.all(|path| other.fields.iter().any(|(known, _)| known == path))
        }),
        _ => false,
    }
}

/// Keeps the first error of each kind. A kind that passing runs have, too, matters only as the fate of a cited message.
pub(super) fn errors<'a>(
    candidates: Vec<UnseenError<'a>>,
    experiments: &Experiments,
) -> Vec<UnseenError<'a>> {
    let mut kept: Vec<UnseenError<'_>> = Vec::new();
    for error in candidates {
        let kind = ErrorKind::new(error.event);
        let is_routine = error.delivery.is_none() && experiments.routine_errors.contains(&kind);
        let is_new = kept.iter().all(|other| ErrorKind::new(other.event) != kind);
        if is_new && !is_routine && kept.len() < MAX_ERRORS {
            kept.push(error);
        }
    }
    kept
}

#[cfg(test)]
mod tests;
