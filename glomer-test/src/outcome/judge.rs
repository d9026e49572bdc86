//! The judge: a pure function from the findings of a run to its verdict. It serves `Test`, the commands
//! and stored runs, and nothing changes a verdict after it.

use super::answers::{Answers, Lack, Missing};
use super::ending::Ending;
use super::finding::{Finding, Kind};
use super::rules::{ErrorRule, Role, Rules};
use crate::verdict::Validity;

/// Maximum number of operations of a replay that may be too small to show anything.
const SMALL: u64 = 50;

/// Up to this number of operations may all find no data, or no leader, by chance.
const REFUSED_BY_CHANCE: u64 = 10;

/// Up to this number of operations may fail for no known cause, if others have a result.
pub(super) const FAILED_BY_CHANCE: u64 = 3;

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
    /// Why the run shows nothing, if that is all that keeps it from being valid. It then ends no search.
    pub inconclusive: Option<Inconclusive>,
}

/// The reason why a run shows nothing, although nothing is wrong in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Inconclusive {
    /// Faults kept operations from succeeding.
    Outage,
    /// The run had too few operations to find suitable data.
    NoData,
    /// Operations succeeded, but no two of them depend on each other.
    NoDependencies,
    /// Operations timed out or failed while no fault was active.
    NoReply,
    /// Nodes refused operations while no fault was active.
    Refused,
    /// The checker could not decide.
    Undecided,
}

/// What a finding does to a verdict, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Nothing,
    Caveat,
    /// Unknown, and a search goes on.
    Inconclusive,
    Unknown,
    Invalid,
}

/// Decides the verdict of a run.
pub fn judge(findings: &[Finding], answers: &Answers, rules: Rules) -> Judgement {
    let has = |kinds: fn(Kind) -> bool| findings.iter().any(|it| kinds(it.kind));
    let ended_early: bool = has(Kind::ends_the_run);
    let kind = |index: usize| findings[index].kind;
    let weight = |index: usize| match ended_early && may_follow_from_early_end(kind(index), answers)
    {
        true => Weight::Nothing,
        false => weigh(kind(index), answers, rules),
    };
    let mut ranked: Vec<usize> = (0..findings.len()).collect();
    ranked.sort_by_key(|index| kind(*index));
    let select = |is_wanted: &dyn Fn(usize) -> bool| -> Vec<usize> {
        ranked.iter().copied().filter(|it| is_wanted(*it)).collect()
    };

    let worst = ranked.iter().map(|index| weight(*index)).max();
    let worst: Weight = worst.unwrap_or(Weight::Nothing);
    let validity = match worst {
        Weight::Nothing | Weight::Caveat => Validity::True,
        Weight::Inconclusive | Weight::Unknown => Validity::Unknown,
        Weight::Invalid => Validity::False,
    };
    let is_cut_short: bool = has(|kind| matches!(kind, Kind::CutShort | Kind::RefusedStart));
    let is_wrong =
        |index: usize| weight(index) == Weight::Invalid && kind(index) < Kind::SilentNode;
    let shows_a_mistake: bool = ranked.iter().any(|index| is_wrong(*index));
    let is_reason = |index: usize| match kind(index) {
        Kind::NodeError => weight(index) > Weight::Nothing,
        // A run with a mistake does show something. Shrinking removes operations on purpose.
        Kind::NeverSucceeded if shows_a_mistake && is_by_chance(answers) => false,
        Kind::NothingChecked | Kind::NoOperation if shows_a_mistake => false,
        // Operations that failed cannot depend on each other.
        Kind::NothingChecked
            if answers.lack == Some(Lack::Dependencies) && !answers.failed.is_empty() =>
        {
            false
        }
        _ => weight(index) > Weight::Caveat,
    };
    let reasons = select(&|index| validity != Validity::True && is_reason(index));
    // An early end is the failure, also if a promise broke before it.
    let mut failures = select(&|index| kind(index).ends_the_run());
    failures.extend(select(&|index| {
        weight(index) == worst && reasons.contains(&index) && !kind(index).ends_the_run()
    }));
    Judgement {
        validity,
        ending: match is_cut_short {
            true => Ending::Broken,
            false => Ending::of(None, validity),
        },
        reasons,
        failures,
        caveats: select(&|index| weight(index) == Weight::Caveat),
        inconclusive: (worst == Weight::Inconclusive).then(|| why_inconclusive(answers)),
    }
}

fn may_follow_from_early_end(kind: Kind, answers: &Answers) -> bool {
    match kind {
        Kind::BrokenPromise => answers.succeeded.is_empty(),
        Kind::FailedCheck | Kind::Doubt | Kind::UnusedOption => false,
        _ => kind > Kind::RefusedStart,
    }
}

fn weigh(kind: Kind, answers: &Answers, rules: Rules) -> Weight {
    let is_alone: bool = rules.role == Role::Alone;
    let shows_nothing: Weight = match rules.role {
        Role::Replay if is_too_small(answers, rules) => Weight::Caveat,
        _ => Weight::Inconclusive,
    };
    match kind {
        Kind::BrokenInvariant
        | Kind::BrokenProtocol
        | Kind::NoProgress
        | Kind::TooFewSucceeded
        | Kind::FailedCheck => Weight::Invalid,
        Kind::CutShort | Kind::RefusedStart | Kind::IdleInvariant | Kind::Unreadable => {
            Weight::Unknown
        }
        Kind::NodeError => match rules.errors {
            ErrorRule::Fail => Weight::Invalid,
            ErrorRule::Warn => Weight::Caveat,
            ErrorRule::Tolerate => Weight::Nothing,
        },
        // Checkers may reject a history only because nothing succeeded in it.
        Kind::BrokenPromise if !is_alone && answers.succeeded.is_empty() => shows_nothing,
        Kind::BrokenPromise => Weight::Invalid,
        Kind::SilentNode | Kind::LastRequestsTimedOut if rules.needs_all_nodes => Weight::Invalid,
        Kind::LastRequestsTimedOut => Weight::Nothing,
        Kind::NeverSucceeded if answers.missing.rejected > 0 => Weight::Invalid,
        Kind::NeverSucceeded | Kind::NothingChecked
            if is_alone && !answers.failed.is_empty() && could_not_succeed(answers) =>
        {
            Weight::Inconclusive
        }
        Kind::NeverSucceeded if is_alone => Weight::Invalid,
        Kind::NothingChecked if is_alone || answers.missing.rejected > 0 => Weight::Unknown,
        Kind::NoOperation if is_alone => Weight::Caveat,
        Kind::NeverSucceeded | Kind::NothingChecked | Kind::NoOperation => shows_nothing,
        Kind::SilentNode | Kind::Doubt | Kind::UnusedOption => Weight::Caveat,
    }
}

/// Returns whether no correct node could have given the missing results.
pub(super) fn could_not_succeed(answers: &Answers) -> bool {
    let missing: Missing = answers.missing;
    // Lost or slow messages stop a few operations of nodes that otherwise work.
    let is_excused: bool = missing.under_faults == 0 || answers.has_success;
    missing.rejected + missing.refused + missing.unexplained == 0
        && is_excused
        && missing.no_data + missing.under_faults <= REFUSED_BY_CHANCE
}

/// Returns whether faults or chance explain all missing results.
pub(super) fn is_by_chance(answers: &Answers) -> bool {
    let missing: Missing = answers.missing;
    // A node that finds no data works, as one that reads a missing key does.
    let allowed: u64 = match answers.has_success || missing.no_data > 0 {
        true => FAILED_BY_CHANCE,
        false => 0,
    };
    missing.rejected == 0
        && !missing.has_final
        && missing.no_data + missing.refused <= REFUSED_BY_CHANCE
        && missing.unexplained <= allowed
}

/// Returns whether a replay is a smallest run, which shows nothing once its failure is gone. Schedules
/// that people copied or wrote do not say so, so their size counts, too.
fn is_too_small(answers: &Answers, rules: Rules) -> bool {
    let most: u64 = match (rules.is_shrunk, answers.has_success) {
        (true, true) => u64::MAX,
        (true, false) | (false, true) => SMALL,
        (false, false) => REFUSED_BY_CHANCE,
    };
    answers.operations <= most && is_by_chance(answers)
}

fn why_inconclusive(answers: &Answers) -> Inconclusive {
    let missing: Missing = answers.missing;
    let with_faults: u64 = missing.cut_off + missing.under_faults;
    let without: u64 = missing.refused + missing.unexplained;
    if without > 0 && without >= with_faults {
        match missing.unexplained {
            0 => Inconclusive::Refused,
            _ => Inconclusive::NoReply,
        }
    } else if with_faults > 0 {
        Inconclusive::Outage
    } else if missing.no_data > 0 || answers.succeeded.is_empty() {
        Inconclusive::NoData
    } else {
        match answers.lack {
            Some(Lack::Dependencies) => Inconclusive::NoDependencies,
            Some(Lack::Results) => Inconclusive::NoData,
            None => Inconclusive::Undecided,
        }
    }
}

#[cfg(test)]
mod tests;
