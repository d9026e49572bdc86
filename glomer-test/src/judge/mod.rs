//! The judge: a pure function from the findings of a run to its verdict.
//!
//! The checks report what happened. The judge gives each finding a weight, from its [`Kind`], the [`Answers`] that
//! clients got, and the set of [`Denied`] names. The heaviest weight decides the verdict: valid, valid with a caveat,
//! inconclusive, unknown or invalid. The order of [`Kind`] ranks the reasons, so a safety violation is reported before
//! a liveness failure.
//!
//! Several findings may have one cause. After an early end, those that may merely follow from it,
//! such as missing replies, weigh nothing. A run in which too little succeeded is inconclusive and
//! ends no search; [`Tally`] decides whether all runs together examined enough.
//!
//! Invariant: the verdict depends only on those three inputs, never on a finding's wording or on who asked for the
//! run, and nothing changes it afterwards.

mod coverage;
mod demands;
pub mod ending;
pub mod recording;
mod scheduled;
mod search;
mod slowness;
mod trial;

use glomer_checkers_core::internal::Name;
use glomer_checkers_core::verdict::Validity;

pub use self::ending::{Ending, FAILURE};
pub use self::search::{Shortfall, Tally};
pub use self::slowness::Diagnosis;
pub use self::trial::Trial;
use crate::case::rules::Denied;
use crate::checks::answers::{Answers, Lack, Missing, Probes};
use crate::checks::finding::{Charge, Kind};

/// The verdict of a run. The numbers are indices of its findings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The verdict.
    pub validity: Validity,
    /// The verdict, or that the run was cut short.
    pub ending: Ending,
    /// The findings that explain the verdict, the highest rank first. Empty for a valid run.
    pub reasons: Vec<usize>,
    /// Those of the reasons that give the run its verdict.
    pub failures: Vec<usize>,
    /// The findings that a valid verdict would hide.
    pub caveats: Vec<usize>,
    /// Why the run is inconclusive, if nothing else keeps it from being valid. Such a run ends no
    /// search.
    pub inconclusive: Option<Inconclusive>,
}

/// Why a run is inconclusive: the checks found no bug, but had too little to examine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Inconclusive {
    /// Operations failed in a run with faults.
    Outage,
    /// The run had too few operations to find suitable data.
    NoData,
    /// Operations succeeded, but no two of them depend on each other.
    NoDependencies,
    /// Operations timed out or failed in a run without faults.
    NoReply,
    /// Nodes refused operations in a run without faults.
    Refused,
    /// The checker could not decide.
    Undecided,
    /// An invariant checked no state, for example because nodes show one only when they commit.
    NoState,
}

/// What a finding does to a verdict, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Nothing,
    Caveat,
    /// Unknown, and a search continues.
    Inconclusive,
    Unknown,
    Invalid,
}

/// A finding with its weight.
#[derive(Clone, Copy, Debug)]
struct Weighed {
    index: usize,
    kind: Kind,
    weight: Weight,
}

/// Decides the verdict of a run from its findings.
pub(crate) fn judge(findings: &[Charge], answers: &Answers, denied: &Denied) -> Judgement {
    let ranked = weigh_and_rank(findings, answers, denied);
    let worst = ranked
        .iter()
        .map(|finding| finding.weight)
        .max()
        .unwrap_or(Weight::Nothing);
    let validity = match worst {
        Weight::Nothing | Weight::Caveat => Validity::True,
        Weight::Inconclusive | Weight::Unknown => Validity::Unknown,
        Weight::Invalid => Validity::False,
    };
    let is_cut_short = findings
        .iter()
        .any(|finding| matches!(finding.kind, Kind::CutShort | Kind::RefusedStart));
    let ending = if is_cut_short {
        Ending::Broken
    } else {
        Ending::of(None, validity)
    };

    let reasons = if validity == Validity::True {
        Vec::new()
    } else {
        select_reasons(&ranked, answers, denied)
    };
    // An early end is the failure, even if a guarantee was violated before it.
    let early_ends = ranked.iter().filter(|finding| finding.kind.ends_the_run());
    let heaviest = reasons
        .iter()
        .filter(|reason| reason.weight == worst && !reason.kind.ends_the_run());
    let caveats = ranked
        .iter()
        .filter(|finding| finding.weight == Weight::Caveat);

    let has_idle_invariant = reasons
        .iter()
        .any(|reason| reason.kind == Kind::IdleInvariant);
    Judgement {
        validity,
        ending,
        reasons: indices(reasons.iter()),
        failures: indices(early_ends.chain(heaviest)),
        caveats: indices(caveats),
        inconclusive: (worst == Weight::Inconclusive).then(|| {
            if has_idle_invariant {
                Inconclusive::NoState
            } else {
                why_inconclusive(answers)
            }
        }),
    }
}

fn indices<'a>(findings: impl Iterator<Item = &'a Weighed>) -> Vec<usize> {
    findings.map(|finding| finding.index).collect()
}

/// Returns the findings with their weights, the highest rank first. Findings of one kind keep their order.
fn weigh_and_rank(findings: &[Charge], answers: &Answers, denied: &Denied) -> Vec<Weighed> {
    let ended_early = findings.iter().any(|finding| finding.kind.ends_the_run());
    let mut ranked = Vec::new();
    for (index, &finding) in findings.iter().enumerate() {
        let weight = if ended_early && may_follow_from_early_end(finding, answers) {
            Weight::Nothing
        } else {
            weigh(finding, answers, denied)
        };
        ranked.push(Weighed {
            index,
            kind: finding.kind,
            weight,
        });
    }
    ranked.sort_by_key(|finding| finding.kind);
    ranked
}

/// Returns the findings that explain a verdict other than valid.
fn select_reasons(ranked: &[Weighed], answers: &Answers, denied: &Denied) -> Vec<Weighed> {
    // The kinds that rank below `FailedCheck` say that the run examined too little, and not what a node did wrong.
    let exposes_bug = ranked
        .iter()
        .any(|finding| finding.weight == Weight::Invalid && finding.kind <= Kind::FailedCheck);
    let is_reason = |finding: &Weighed| match finding.kind {
        // These may have caused the failure, even if they are only caveats by themselves.
        Kind::NodeError | Kind::Panic | Kind::InheritedData => finding.weight > Weight::Nothing,
        // A run that exposes a bug is conclusive. Shrinking removes operations on purpose.
        Kind::NeverSucceeded if exposes_bug && !is_hopeless(answers, denied) => false,
        Kind::NothingChecked | Kind::NoOperation | Kind::UnusedOption if exposes_bug => false,
        // Operations that failed cannot depend on each other.
        Kind::NothingChecked
            if answers.lack == Some(Lack::Dependencies) && !answers.failed.is_empty() =>
        {
            false
        }
        _ => finding.weight > Weight::Caveat,
    };
    ranked.iter().copied().filter(is_reason).collect()
}

/// Returns whether an early end of the run may be the only cause of a finding.
fn may_follow_from_early_end(finding: Charge, answers: &Answers) -> bool {
    match finding.kind {
        // A checker may reject a history only because nothing succeeded in it.
        Kind::BrokenPromise => answers.checked_no_success(),
        Kind::FailedCheck | Kind::Misconduct | Kind::InheritedData => false,
        // The kinds up to `RefusedStart` are the early ends themselves, and the errors of nodes.
        kind => kind > Kind::RefusedStart,
    }
}

fn weigh(finding: Charge, answers: &Answers, denied: &Denied) -> Weight {
    let Charge {
        name,
        kind,
        is_excused,
    } = finding;
    // No design excuses a stuck node while some function works nowhere.
    let lost_excuse = kind == Kind::NoProgress && is_hopeless(answers, denied);
    if is_excused && !lost_excuse && !denied.contains(&name) {
        return if name.is_warning() {
            Weight::Nothing
        } else {
            Weight::Caveat
        };
    }

    let too_little = if rests_on_probes(answers) {
        Weight::Nothing
    } else {
        Weight::Inconclusive
    };
    match kind {
        // Checkers may reject a history only because nothing succeeded in it.
        Kind::BrokenPromise if answers.checked_no_success() => too_little,
        Kind::NeverSucceeded if is_hopeless(answers, denied) => Weight::Invalid,
        Kind::NothingChecked if answers.is_rejected() => Weight::Unknown,
        Kind::NeverSucceeded | Kind::NothingChecked | Kind::NoOperation => too_little,
        // Another run may have states, or nodes may offer the option in it.
        Kind::IdleInvariant | Kind::UnusedOption => Weight::Inconclusive,
        Kind::CutShort
        | Kind::RefusedStart
        | Kind::Unreadable
        | Kind::DelayedLoop
        | Kind::OutsideData => Weight::Unknown,
        Kind::BrokenInvariant
        | Kind::BrokenProtocol
        | Kind::NodeError
        | Kind::Panic
        | Kind::UnusableRequest
        | Kind::BrokenPromise
        | Kind::NoProgress
        | Kind::Misconduct
        | Kind::TooFewSucceeded
        | Kind::FailedCheck
        | Kind::InheritedData => Weight::Invalid,
    }
}

/// Returns whether a function that never succeeded would not succeed in a longer run either.
fn is_hopeless(answers: &Answers, denied: &Denied) -> bool {
    answers.is_rejected()
        || answers.probes == Probes::Failed && denied.contains(&Name::NeverSucceeded)
}

/// Returns whether the run is a replay whose probes have examined the nodes. Once its bug is fixed, the few operations
/// of a smallest run show little, and its faults often make correct nodes refuse them.
fn rests_on_probes(answers: &Answers) -> bool {
    // Without a result of the final phase or of the checker, nobody can see whether the failure is gone.
    answers.is_replay
        && answers.probes == Probes::Passed
        && !answers.lacks_final
        && why_inconclusive(answers) != Inconclusive::Undecided
}

fn why_inconclusive(answers: &Answers) -> Inconclusive {
    match (answers.missing, answers.lack) {
        (Some(Missing::NoData), _) => Inconclusive::NoData,
        (Some(_), _) if answers.has_faults => Inconclusive::Outage,
        (Some(Missing::Refused), _) => Inconclusive::Refused,
        (Some(_), _) => Inconclusive::NoReply,
        (None, _) if answers.succeeded.is_empty() => Inconclusive::NoData,
        (None, Some(Lack::Dependencies)) => Inconclusive::NoDependencies,
        (None, Some(Lack::Results)) => Inconclusive::NoData,
        (None, None) => Inconclusive::Undecided,
    }
}

#[cfg(test)]
mod tests;
