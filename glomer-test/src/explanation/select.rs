//! Selects the facts of a reason, and decides which of them the terminal shows.

use std::mem::discriminant;

use glomer_checkers_core::internal::Prominence;

use super::experiments::{ErrorKind, Experiments};
use super::facts::Fact;

/// Maximum number of possible causes of one kind.
const MAX_ALIKE: usize = 2;

/// Keeps the facts that say something new, in their order.
pub(super) fn select<'a>(
    candidates: Vec<Fact<'a>>,
    experiments: &Experiments,
) -> Vec<(Fact<'a>, Prominence)> {
    let mut kept: Vec<Fact<'_>> = Vec::new();
    for fact in candidates {
        if is_wanted(&fact, &kept, experiments) && !kept.iter().any(|earlier| fact.repeats(earlier))
        {
            kept.push(fact);
        }
    }

    let prominences = Vec::from_iter(kept.iter().map(|fact| {
        if is_detail(fact, &kept, experiments) {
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
        // A trail shows by itself what a plain restart lost.
        Fact::Restart(_) => experiments.trails.is_empty(),
        // A routine error still matters if it is the fate of a cited message.
        Fact::Error(event, delivery) => {
            let is_routine = experiments.routine_errors.contains(&ErrorKind::new(event));
            has_room && (delivery.is_some() || !is_routine)
        }
        Fact::TurnedTo(_) | Fact::PassedOn { .. } => has_room,
        _ => true,
    }
}

/// A cause makes the general facts of a stuck node details.
fn is_detail(fact: &Fact<'_>, all: &[Fact<'_>], experiments: &Experiments) -> bool {
    let passes_on = all.iter().any(|fact| matches!(fact, Fact::PassedOn { .. }));
    let has_cause = passes_on || all.iter().any(|fact| matches!(fact, Fact::SentInVain(_)));
    match fact {
        Fact::Tries(..) | Fact::States(..) => has_cause,
        // A message in vain may be harmless, so it does not replace the fate of the request.
        Fact::SentInVain(_) | Fact::FirstFailure(..) | Fact::LastEvent { .. } => passes_on,
        Fact::Crash(event) | Fact::Restart(event) => {
            let restart = experiments.stall.restart.as_ref();
            restart.is_some_and(|restart| restart.node == event.node)
                && event.crash.lost.is_empty()
                && event.crash.unsynced.is_empty()
        }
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
            (Fact::TurnedTo(one), Fact::TurnedTo(other)) => one.kind == other.kind,
            (Fact::LastLine(_, last), Fact::UnusualLines(_, lines)) => {
                lines.iter().any(|line| line.text == *last)
            }
            _ => false,
        }
    }
}
