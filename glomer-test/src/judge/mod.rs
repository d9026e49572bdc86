//! The judge: a pure function from the findings of a run to its verdict.
//!
//! The checks report what happened, and know no rules. The judge gives each finding a weight, from
//! the finding's [`Kind`], the [`Answers`] that clients got, and the [`Rules`] of the run. The
//! heaviest weight decides the verdict: valid, valid with a caveat, inconclusive, unknown or
//! invalid. The order of [`Kind`] ranks the reasons, so a safety violation is reported before a
//! liveness failure.
//!
//! Several findings may have one cause. After an early end, those that may merely follow from it,
//! such as missing replies, weigh nothing. A run in which too little succeeded is inconclusive and
//! ends no search; [`Tally`] decides whether all runs together examined enough.
//!
//! Invariant: the verdict depends only on those three inputs, never on a finding's wording, and
//! nothing changes it afterwards. `Test`, the commands and stored runs all call [`judge`], so for
//! the same facts their verdicts differ only as their [`Rules`] do.

pub mod ending;
pub mod recording;
mod search;
mod slowness;
mod trial;

use glomer_checkers_core::verdict::Validity;

pub use self::ending::{Ending, FAILURE};
pub use self::search::{Shortfall, Tally};
pub use self::slowness::Diagnosis;
pub use self::trial::Trial;
use crate::case::rules::{ErrorRule, Role, Rules};
use crate::checks::answers::{Answers, Lack, Missing, Probes};
use crate::checks::finding::Kind;

/// Without probes, a replay of up to this many operations counts as a smallest run. A schedule that a person
/// copied or wrote does not say that it is one.
const SMALL: u64 = 50;

/// The verdict of a run. The numbers are indices of its findings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The verdict.
    pub validity: Validity,
    /// The verdict, or that the run was cut short.
    pub ending: Ending,
    /// Whether the run fails its search: it is not valid, not inconclusive, and the user does not accept it.
    pub has_failed: bool,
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

/// Decides the verdict of a run from the kinds of its findings.
pub fn judge(findings: &[Kind], answers: &Answers, rules: Rules) -> Judgement {
    let ranked = weigh_and_rank(findings, answers, rules);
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
    let is_cut_short = findings.contains(&Kind::CutShort) || findings.contains(&Kind::RefusedStart);
    let ending = if is_cut_short {
        Ending::Broken
    } else {
        Ending::of(None, validity)
    };

    let reasons = if validity == Validity::True {
        Vec::new()
    } else {
        select_reasons(&ranked, answers, rules)
    };
    // An early end is the failure, even if a guarantee was violated before it.
    let early_ends = ranked.iter().filter(|finding| finding.kind.ends_the_run());
    let heaviest = reasons
        .iter()
        .filter(|reason| reason.weight == worst && !reason.kind.ends_the_run());
    let caveats = ranked
        .iter()
        .filter(|finding| finding.weight == Weight::Caveat);

    // A user who accepts unknown runs still wants each invariant to check something.
    let has_idle_invariant = reasons
        .iter()
        .any(|reason| reason.kind == Kind::IdleInvariant);
    let is_tolerated = rules.tolerates_unknown && worst == Weight::Unknown && !has_idle_invariant;
    Judgement {
        validity,
        ending,
        has_failed: worst > Weight::Inconclusive && !is_tolerated,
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
fn weigh_and_rank(findings: &[Kind], answers: &Answers, rules: Rules) -> Vec<Weighed> {
    let ended_early = findings.iter().any(|kind| kind.ends_the_run());
    let is_stuck = findings.contains(&Kind::Stuck);
    let mut ranked = Vec::new();
    for (index, &kind) in findings.iter().enumerate() {
        let weight = if ended_early && may_follow_from_early_end(kind, answers) {
            Weight::Nothing
        } else {
            weigh(kind, answers, rules, is_stuck)
        };
        ranked.push(Weighed {
            index,
            kind,
            weight,
        });
    }
    ranked.sort_by_key(|finding| finding.kind);
    ranked
}

/// Returns the findings that explain a verdict other than valid.
fn select_reasons(ranked: &[Weighed], answers: &Answers, rules: Rules) -> Vec<Weighed> {
    // The kinds that rank below `Stuck` say that the run examined too little, and not what a node did wrong.
    let exposes_bug = ranked
        .iter()
        .any(|finding| finding.weight == Weight::Invalid && finding.kind <= Kind::Stuck);
    let is_reason = |finding: &Weighed| match finding.kind {
        // These may have caused the failure, even if they are only caveats by themselves.
        Kind::NodeError | Kind::Panic | Kind::InheritedData => finding.weight > Weight::Nothing,
        // A run that exposes a bug is conclusive. Shrinking removes operations on purpose.
        Kind::NeverSucceeded if exposes_bug && !is_hopeless(answers, rules) => false,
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
fn may_follow_from_early_end(kind: Kind, answers: &Answers) -> bool {
    match kind {
        // A checker may reject a history only because nothing succeeded in it.
        Kind::BrokenPromise => answers.checked_no_success(),
        Kind::FailedCheck | Kind::Doubt | Kind::InheritedData => false,
        // The kinds up to `RefusedStart` are the early ends themselves, and the errors of nodes.
        _ => kind > Kind::RefusedStart,
    }
}

fn weigh(kind: Kind, answers: &Answers, rules: Rules, is_stuck: bool) -> Weight {
    let is_alone = rules.role == Role::Alone;
    let inconclusive = match rules.role {
        Role::Replay if passes_as_replay(answers, rules, is_stuck) => {
            if rests_on_probes(answers, rules) {
                Weight::Nothing
            } else {
                Weight::Caveat
            }
        }
        _ => Weight::Inconclusive,
    };
    match kind {
        Kind::BrokenInvariant
        | Kind::BrokenProtocol
        | Kind::UnusableRequest
        | Kind::NoProgress
        | Kind::TooFewSucceeded
        | Kind::FailedCheck => Weight::Invalid,
        // Another run of the search may have states.
        Kind::IdleInvariant if rules.role == Role::Search => Weight::Inconclusive,
        Kind::CutShort
        | Kind::RefusedStart
        | Kind::IdleInvariant
        | Kind::Unreadable
        | Kind::DelayedLoop
        | Kind::OutsideData => Weight::Unknown,
        Kind::NodeError => match rules.errors {
            ErrorRule::Fail => Weight::Invalid,
            ErrorRule::Warn => Weight::Caveat,
            ErrorRule::Tolerate => Weight::Nothing,
        },
        Kind::Panic | Kind::InheritedData => Weight::Caveat,
        Kind::Misconduct | Kind::UnusedOption if rules.is_lenient => Weight::Caveat,
        Kind::Misconduct => Weight::Invalid,
        // Nodes may ask for the option in another run of the search.
        Kind::UnusedOption if rules.role == Role::Search => Weight::Inconclusive,
        Kind::UnusedOption => Weight::Unknown,
        // Checkers may reject a history only because nothing succeeded in it.
        Kind::BrokenPromise if !is_alone && answers.checked_no_success() => inconclusive,
        Kind::BrokenPromise => Weight::Invalid,
        Kind::Stuck if answers.probes == Probes::Failed && !rules.tolerates_unknown => {
            Weight::Invalid
        }
        Kind::NeverSucceeded
            if is_hopeless(answers, rules) || (is_alone && answers.is_unexplained()) =>
        {
            Weight::Invalid
        }
        Kind::NothingChecked
            if answers.is_rejected() || (is_alone && answers.failed.is_empty()) =>
        {
            Weight::Unknown
        }
        Kind::NoOperation if is_alone => Weight::Caveat,
        Kind::NeverSucceeded | Kind::NothingChecked | Kind::NoOperation => inconclusive,
        // A replay cannot tell whether a seed chose its latency.
        Kind::SlowReplies if rules.drew_latency || rules.role == Role::Replay => Weight::Nothing,
        Kind::Stuck | Kind::Unanswered | Kind::SlowReplies | Kind::Doubt => Weight::Caveat,
    }
}

/// Returns whether a function that never succeeded would not succeed in a longer run either.
fn is_hopeless(answers: &Answers, rules: Rules) -> bool {
    answers.is_rejected() || (answers.probes == Probes::Failed && !rules.tolerates_unknown)
}

/// Returns whether an otherwise inconclusive replay passes, as a smallest run must once its failure
/// is gone.
fn passes_as_replay(answers: &Answers, rules: Rules, is_stuck: bool) -> bool {
    // Without a result of the final phase, the checker cannot see whether the failure is gone.
    if answers.lacks_final {
        return false;
    }
    let is_small = rules.is_shrunk || answers.operations <= SMALL;
    match answers.probes {
        Probes::Passed => is_small || why_inconclusive(answers) != Inconclusive::Undecided,
        Probes::Absent => is_small && !is_mute(answers, is_stuck),
        Probes::Failed => false,
    }
}

/// Returns whether a replay passes without a caveat, because its probes have examined the nodes. A smallest run may
/// have no other operations. In a regression test, the faults often make correct nodes refuse the few that it has.
fn rests_on_probes(answers: &Answers, rules: Rules) -> bool {
    let lacks_only_operations = rules.is_shrunk && answers.missing.is_none();
    answers.probes == Probes::Passed && (lacks_only_operations || rules.tries_neighbours)
}

/// Returns whether the nodes answered nothing, and have no excuse. Nodes that do nothing must not pass a replay.
fn is_mute(answers: &Answers, is_stuck: bool) -> bool {
    if answers.has_answer {
        return false;
    }
    let fails_without_faults = !answers.has_faults && answers.missing > Some(Missing::Refused);
    is_stuck || fails_without_faults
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
