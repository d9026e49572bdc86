//! Selects the facts of a reason, and decides which of them the terminal shows.

use std::mem::discriminant;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Prominence;
use glomer_runtime::Error;

use super::experiments::{Cause, ErrorKind, Experiments};
use super::facts::Fact;

/// Maximum number of possible causes of one kind.
const MAX_ALIKE: usize = 2;

/// Keeps the facts that say something new, in their order.
pub(super) fn select<'a>(
    mut candidates: Vec<Fact<'a>>,
    experiments: &Experiments,
) -> Vec<(Fact<'a>, Prominence)> {
    // Harmless facts must not take the room of the others.
    candidates.sort_by_key(|fact| is_harmless(fact, experiments));
    let mut kept: Vec<Fact<'_>> = Vec::new();
    for fact in candidates {
        if is_wanted(&fact, &kept, experiments) && !kept.iter().any(|earlier| fact.repeats(earlier))
        {
            kept.push(fact);
        }
    }

    let prominences = Vec::from_iter(kept.iter().map(|fact| {
        if is_harmless(fact, experiments) || is_displaced(fact, &kept, experiments) {
            Prominence::Detail
        } else {
            Prominence::Main
        }
    }));
    kept.into_iter().zip(prominences).collect()
}

fn is_wanted(fact: &Fact<'_>, earlier: &[Fact<'_>], experiments: &Experiments) -> bool {
    let alike = earlier
        .iter()
        .filter(|other| discriminant(*other) == discriminant(fact));
    let has_room = alike.count() < MAX_ALIKE;
    match fact {
        Fact::Suspect(suspect) => experiments.causes.contains(&suspect.cause()),
        Fact::FreshReads => experiments.causes.contains(&Cause::StaleReads),
        // A trail shows by itself what a plain restart lost.
        Fact::Restart(_) => experiments.trails.is_empty(),
        // A routine error still matters if it is the fate of a cited message.
        Fact::Error(event, delivery) => {
            let is_routine = experiments.routine_errors.contains(&ErrorKind::new(event));
            has_room && (delivery.is_some() || !is_routine)
        }
        Fact::StaleRead(_)
        | Fact::CopiedRequest(_)
        | Fact::Repeated { .. }
        | Fact::RestartChanges(_)
        | Fact::TurnedTo(_)
        | Fact::PassedOn { .. } => has_room,
        _ => true,
    }
}

/// Returns whether the run failed even without this fact.
fn is_harmless(fact: &Fact<'_>, experiments: &Experiments) -> bool {
    let cause = fact.possible_cause();
    cause.is_some_and(|cause| experiments.harmless.contains(&cause))
}

/// Returns whether another fact is nearer to the cause.
fn is_displaced(fact: &Fact<'_>, all: &[Fact<'_>], experiments: &Experiments) -> bool {
    // A timeout that was passed on only says that another node is stuck, too.
    let timeout = Edn::Int(Error::TIMEOUT.into());
    let passes_on = all.iter().any(|fact| matches!(fact, Fact::PassedOn { error, .. } if error.body.field("code") != Some(&timeout)));
    let repeats = all.iter().any(|fact| matches!(fact, Fact::Repeated { .. }));
    // A poll may be harmless, so only a refused write explains why the handler of a request waits.
    let is_refused = |node: &str| {
        all.iter().any(|fact| {
            matches!(fact, Fact::Repeated { requests, reply: Some(reply) }
            if *reply.sent.dest == *node && reply.kind == "error" && requests[0].kind != "read")
        })
    };
    match fact {
        Fact::Tries(..) => passes_on || repeats,
        Fact::States(..) => (passes_on || repeats) && experiments.turns.is_whole,
        Fact::PassedOn { .. } => repeats && !passes_on,
        // A message in vain may be harmless, so it does not replace the fate of the request.
        Fact::Repeated { reply: None, .. } | Fact::FirstFailure(..) => passes_on,
        Fact::LastEvent {
            message,
            unanswered,
            ..
        } => passes_on || unanswered.is_none() && is_refused(&message.sent.dest),
        Fact::Crash(event) | Fact::Restart(event) => all.iter().any(
            |other| matches!(other, Fact::RestartChanges(restart) if restart.node == event.node),
        ) && event.crash.lost.is_empty()
            && event.crash.unsynced.is_empty(),
        _ => false,
    }
}

impl Fact<'_> {
    fn repeats(&self, earlier: &Fact<'_>) -> bool {
        match (self, earlier) {
            (Fact::Suspect(one), Fact::Suspect(other)) => one.is_like(other),
            (Fact::Error(one, _), Fact::Error(other, _)) => {
                ErrorKind::new(one) == ErrorKind::new(other)
            }
            (Fact::PassedOn { call: one, .. }, Fact::PassedOn { call: other, .. }) => {
                (&one.sent.dest, one.body.field("key"))
                    == (&other.sent.dest, other.body.field("key"))
            }
            (
                Fact::Repeated { requests: one, .. },
                Fact::Repeated {
                    requests: other, ..
                },
            ) => one[0].kind == other[0].kind,
            (Fact::RestartChanges(one), Fact::RestartChanges(other)) => {
                let mut paths = one.fields.iter().map(|(path, _)| path);
                paths.all(|path| other.fields.iter().any(|(known, _)| known == path))
            }
            (Fact::TurnedTo(one), Fact::TurnedTo(other)) => one.kind == other.kind,
            (
                Fact::LastLine(_, last),
                Fact::UnusualLines(_, lines) | Fact::LogAfterWrite(_, lines),
            ) => lines.iter().any(|line| line.text == *last),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests;
