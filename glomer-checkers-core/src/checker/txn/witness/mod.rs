//! Proves a consistency model by finding a witness: an execution that explains the history.
//!
//! [`versions`] matches reads with writes, [`search`] orders the writes, and [`replay`] checks the
//! result against the definition. If no order exists, [`proof`] says why.
//!
//! A model that [`rules`] lacks lies between exact ones: a witness for a stronger model proves it, and
//! the refutation of a weaker one refutes it. Otherwise, it remains unproved.

mod history;
mod known_edges;
mod proof;
mod replay;
mod rules;
mod schedule;
mod search;
mod versions;
mod visibility;

pub(super) use self::history::CompactHistory;
use self::known_edges::known_edges;
use self::proof::Proof;
use self::rules::{EXACT, Isolation, NECESSARY};
use self::schedule::Cause;
use self::search::{Outcome, cites, search};
use self::versions::{Mismatch, Versions};
use super::clean::Order;
use super::isolation_of;
use super::sessions::Guarantee;
use super::why::Evidence;
use crate::checker::ConsistencyModel;
use crate::words::not_proved;

const OUT_OF_STEPS: &str =
    "the search reached its step limit. Try a shorter history, or fewer clients";

/// The proof that a history violates a model.
pub(super) struct Refutation {
    pub(super) model: &'static str,
    pub(super) evidence: Evidence,
}

/// The result of the search for all models.
pub(super) enum Searched {
    /// Each model has a witness, and transactions depend on each other.
    Proved,
    Refuted(Refutation),
    Open(Unproved),
}

/// A sentence for each model that has neither a witness nor a refutation.
#[derive(Default)]
pub(super) struct Unproved {
    /// The models whose check is never exact.
    pub(super) inexact: Vec<String>,
    /// The models whose exact check gave up.
    pub(super) given_up: Vec<String>,
}

enum Decision {
    Proved,
    Refuted(Refutation),
    OutOfSteps,
    /// The history does not show enough, for this reason.
    Open(String),
    /// No history would show enough, for this reason.
    Inexact(&'static str),
}

/// A model's name and definition.
type Rule = (&'static str, Isolation, Order);

/// Searches for a witness of each model.
pub(super) fn prove(history: &CompactHistory, models: &[ConsistencyModel]) -> Searched {
    // For lists, `sessions` is exact.
    let is_open =
        |model: &&ConsistencyModel| !history.has_lists || Guarantee::named(model.name()).is_none();
    let prover = Prover::new(history);
    let mut unproved = Unproved::default();
    for model in models.iter().filter(is_open) {
        let decision = prover.decide(isolation_of(model.name()));
        let claim = format!("the history is {model}");
        match decision {
            Decision::Proved => {}
            Decision::Refuted(refutation) => return Searched::Refuted(refutation),
            Decision::Inexact(why) => unproved.inexact.push(not_proved(&claim, why)),
            Decision::Open(why) => unproved.given_up.push(not_proved(&claim, &why)),
            Decision::OutOfSteps => unproved.given_up.push(not_proved(&claim, OUT_OF_STEPS)),
        }
    }
    let is_proved = unproved.inexact.is_empty() && unproved.given_up.is_empty();
    match &prover.versions {
        Ok(versions) if is_proved && versions.has_dependencies(history) => Searched::Proved,
        _ => Searched::Open(unproved),
    }
}

fn implies(stronger: &str, weaker: &str) -> bool {
    // Elle's hierarchy lacks this link between transactions and single operations.
    let stronger: &[&str] = match stronger {
        "strong-session-serializable" => &[stronger, "sequential"],
        _ => &[stronger],
    };
    adya::model::implied_models(stronger).contains(weaker)
}

struct Prover<'a> {
    history: &'a CompactHistory,
    versions: Result<Versions, Mismatch>,
}

impl<'a> Prover<'a> {
    fn new(history: &'a CompactHistory) -> Self {
        let versions = Versions::new(history);
        Self { history, versions }
    }

    fn decide(&self, model: &str) -> Decision {
        if let Some(exact) = EXACT.into_iter().find(|(name, ..)| *name == model) {
            return self.decide_by_rule(exact);
        }
        let stronger = EXACT.into_iter().find(|(name, ..)| implies(name, model));
        if let Some(Decision::Proved) = stronger.map(|rule| self.decide_by_rule(rule)) {
            return Decision::Proved;
        }
        let weaker = EXACT
            .into_iter()
            .chain(NECESSARY)
            .rfind(|(name, ..)| implies(model, name));
        match weaker.map(|rule| self.decide_by_rule(rule)) {
            Some(refuted @ Decision::Refuted(_)) => refuted,
            _ => Decision::Inexact("the check of this model is not exact"),
        }
    }

    /// Decides the whole history. If that is too hard, decides each part with keys of its own.
    fn decide_by_rule(&self, rule: Rule) -> Decision {
        let whole = self.decide_whole(rule);
        if !matches!(whole, Decision::OutOfSteps) {
            return whole;
        }
        let parts = self.history.parts();
        if parts.len() == 1 {
            return whole;
        }
        // The executions of the parts can follow each other, unless sessions or real time link them.
        let (.., order) = rule;
        let mut is_proved = order == Order::Any;
        for part in &parts {
            match Prover::new(part).decide_whole(rule) {
                refuted @ Decision::Refuted(_) => return refuted,
                decision => is_proved &= matches!(decision, Decision::Proved),
            }
        }
        if is_proved { Decision::Proved } else { whole }
    }

    /// If clocks disagree, times mislead the search. Most stores keep the order of each session even
    /// where the model does not demand it, so that order is the second guide.
    fn decide_whole(&self, rule @ (.., order): Rule) -> Decision {
        match self.search(rule, order) {
            Decision::OutOfSteps if order == Order::Any => self.search(rule, Order::Process),
            decision => decision,
        }
    }

    /// Searches among the executions that keep the order `kept`, which includes that of the rule.
    fn search(&self, (model, isolation, order): Rule, kept: Order) -> Decision {
        let history = self.history;
        let refuted = |evidence| Decision::Refuted(Refutation { model, evidence });
        let versions = match &self.versions {
            Ok(versions) => versions,
            Err(Mismatch::Ambiguous(why)) => return Decision::Open(why.clone()),
            Err(Mismatch::Impossible(why)) => return refuted(Evidence::Text(why.clone())),
        };
        if let Some(Mismatch::Impossible(why)) = &versions.interleaved
            && isolation > Isolation::ReadCommitted
        {
            return refuted(Evidence::Text(why.clone()));
        }
        // For these models, the replay trusts `visibility`, which saw no skipped read. A serial
        // execution satisfies them all.
        let trusts_visibility =
            isolation > Isolation::ReadCommitted && !isolation.reads_snapshots();
        let replayed = if trusts_visibility && versions.skipped.is_some() {
            Isolation::Serial
        } else {
            isolation
        };
        // Even a store without real-time guarantees lags only so far. Assuming a bound keeps wrong
        // guesses local. With it, a stale replica's history of 20,000 transactions needed 3 reversals.
        // Without it, one of 10,000 reached the step limit after 21,000 reversals.
        let mut lag = (order == Order::RealTime || isolation.reads_snapshots()).then_some(0);
        loop {
            let outcome = match known_edges(history, versions, isolation, kept, lag) {
                Ok(schedule) => search(history, versions, isolation, schedule),
                Err(cycle) => Outcome::Refuted(cycle, Vec::new()),
            };
            let assumed = if order == Order::RealTime { None } else { lag };
            match (outcome, assumed) {
                (Outcome::Refuted(cycle, choices), Some(assumed))
                    if cites(Cause::RealTime, &cycle, &choices) =>
                {
                    lag = Some((4 * assumed).max(16));
                }
                (Outcome::Refuted(cycle, choices), _)
                    if kept != order && cites(Cause::Session, &cycle, &choices) =>
                {
                    return Decision::OutOfSteps;
                }
                (Outcome::Refuted(cycle, choices), _) => {
                    return refuted(
                        Proof {
                            history,
                            versions,
                            choices: &choices,
                        }
                        .evidence(cycle),
                    );
                }
                (Outcome::Found(_), _) if versions.interleaved.is_some() => {
                    return Decision::Inexact(
                        "a transaction wrote a key, and then read another's value",
                    );
                }
                (Outcome::Found(events), _)
                    if replay::explains(&events, history, replayed, order) =>
                {
                    return Decision::Proved;
                }
                (Outcome::Found(_), _) => {
                    let why = versions.skipped.as_deref();
                    let why = why.unwrap_or("the execution that it found failed its replay");
                    return Decision::Open(why.to_owned());
                }
                (Outcome::OutOfSteps, _) => return Decision::OutOfSteps,
            }
        }
    }
}
