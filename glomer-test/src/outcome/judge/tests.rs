//! The rules of the judge, as tables. No test here needs a run.

use super::Kind::*;
use super::*;
use crate::verdict::Reason;

const ROLES: [Role; 3] = [Role::Alone, Role::Search, Role::Replay];

/// Returns the answers of a run in which reads succeeded, and these writes did not.
fn some(operations: u64, missing: Missing) -> Answers {
    Answers {
        operations,
        has_success: true,
        succeeded: ["read".to_owned()].into(),
        failed: (missing != Missing::default())
            .then(|| "write".to_owned())
            .into_iter()
            .collect(),
        missing,
        ..Answers::default()
    }
}

/// Returns the answers of a run in which nothing succeeded.
fn none(operations: u64, missing: Missing) -> Answers {
    Answers {
        has_success: false,
        succeeded: [].into(),
        ..some(operations, missing)
    }
}

fn all() -> Answers {
    some(500, Missing::default())
}

macro_rules! missing {
    ($($cause:ident: $count:expr),*) => { Missing { $($cause: $count,)* ..Missing::default() } };
}

fn of_role(role: Role) -> Rules {
    Rules {
        role,
        ..Rules::default()
    }
}

fn judged(kinds: &[Kind], answers: &Answers, rules: Rules) -> Judgement {
    let finding = |kind: &Kind| Finding::new(*kind, Reason::new("any words"));
    let findings: Vec<Finding> = kinds.iter().map(finding).collect();
    judge(&findings, answers, rules)
}

fn verdict(kinds: &[Kind], answers: &Answers, rules: Rules) -> &'static str {
    let judgement = judged(kinds, answers, rules);
    let is_valid: bool = judgement.validity == Validity::True;
    assert_eq!(judgement.reasons.is_empty(), is_valid, "{kinds:?}");
    assert_eq!(judgement.failures.is_empty(), is_valid, "{kinds:?}");
    match judgement.ending {
        Ending::Valid if judgement.caveats.is_empty() => "valid",
        Ending::Valid => "but",
        Ending::Unknown if judgement.inconclusive.is_some() => "nothing",
        Ending::Unknown => "unknown",
        Ending::Invalid => "invalid",
        Ending::Broken if judgement.validity == Validity::False => "cut+invalid",
        Ending::Broken => "cut",
    }
}

#[test]
fn each_role_gives_its_verdict() {
    let never: &[Kind] = &[NeverSucceeded];
    #[rustfmt::skip]
    let table: Vec<(&[Kind], Answers, &str)> = vec![
        // findings, answers, verdicts alone, in a search and in a replay
        (&[], all(), "valid valid valid"),
        (&[BrokenInvariant], all(), "invalid invalid invalid"),
        (&[BrokenProtocol], all(), "invalid invalid invalid"),
        (&[BrokenPromise], all(), "invalid invalid invalid"),
        (&[NoProgress], all(), "invalid invalid invalid"),
        (&[TooFewSucceeded], all(), "invalid invalid invalid"),
        (&[FailedCheck, NoOperation], none(0, missing!()), "invalid invalid invalid"),
        (&[IdleInvariant], all(), "unknown unknown unknown"),
        (&[IdleInvariant, NoOperation], none(0, missing!()), "unknown unknown unknown"),
        (&[Unreadable], all(), "unknown unknown unknown"),
        (&[NodeError], all(), "but but but"),
        (&[SilentNode], all(), "but but but"),
        (&[LastRequestsTimedOut], all(), "valid valid valid"),
        (&[Doubt], all(), "but but but"),
        (&[UnusedOption], all(), "but but but"),
        // An early end explains what is missing, but no broken promise.
        (&[CutShort], all(), "cut cut cut"),
        (&[RefusedStart, NodeError], none(0, missing!()), "cut cut cut"),
        (&[CutShort, NeverSucceeded, TooFewSucceeded], some(9, missing!(no_data: 1)), "cut cut cut"),
        (&[CutShort, BrokenPromise], none(1, missing!(unexplained: 1)), "cut cut cut"),
        (&[CutShort, BrokenPromise], all(), "cut+invalid cut+invalid cut+invalid"),
        // A function never succeeded.
        (never, some(9, missing!(rejected: 1)), "invalid invalid invalid"),
        (never, some(9, missing!(no_data: 2)), "nothing nothing but"),
        (never, none(2, missing!(no_data: 2)), "nothing nothing but"),
        (never, none(2, missing!(refused: 2)), "invalid nothing but"),
        (never, none(1, missing!(unexplained: 1)), "invalid nothing nothing"),
        (never, none(2, missing!(unexplained: 1, no_data: 1)), "invalid nothing but"),
        (never, none(5, missing!(unexplained: 4, no_data: 1)), "invalid nothing nothing"),
        (never, some(9, missing!(unexplained: 3)), "invalid nothing but"),
        (never, some(9, missing!(unexplained: 4)), "invalid nothing nothing"),
        (never, some(40, missing!(cut_off: 20)), "nothing nothing but"),
        (never, some(40, missing!(no_data: 7, under_faults: 3)), "nothing nothing but"),
        (never, some(40, missing!(no_data: 7, under_faults: 4)), "invalid nothing but"),
        (never, none(10, missing!(under_faults: 10)), "invalid nothing but"),
        (never, none(11, missing!(cut_off: 11)), "nothing nothing nothing"),
        (never, none(11, missing!(refused: 11)), "invalid nothing nothing"),
        (never, none(11, missing!(no_data: 11)), "invalid nothing nothing"),
        (never, none(507, missing!(refused: 507)), "invalid nothing nothing"),
        (never, none(507, missing!(cut_off: 507)), "nothing nothing nothing"),
        (never, some(51, missing!(no_data: 1)), "nothing nothing nothing"),
        (&[BrokenPromise, NeverSucceeded], none(99, missing!(cut_off: 99)), "invalid nothing nothing"),
        // The checker found too little.
        (&[NothingChecked], all(), "unknown nothing nothing"),
        (&[NothingChecked], some(2, missing!()), "unknown nothing but"),
        (&[NothingChecked], some(2, missing!(unexplained: 1, has_final: true)), "unknown nothing nothing"),
        (&[NothingChecked], some(2, missing!(rejected: 1, has_final: true)), "unknown unknown unknown"),
        (&[NothingChecked, NeverSucceeded], none(9, missing!(cut_off: 9)), "nothing nothing but"),
        (&[NoOperation], none(0, missing!()), "but nothing but"),
    ];
    for (kinds, answers, expected) in table {
        let found = ROLES.map(|role| verdict(kinds, &answers, of_role(role)));
        assert_eq!(found.join(" "), expected, "{kinds:?}, {answers:?}");
    }
}

#[test]
fn rules_decide_what_errors_and_silent_nodes_mean() {
    for (errors, expected) in [
        (ErrorRule::Warn, "but"),
        (ErrorRule::Fail, "invalid"),
        (ErrorRule::Tolerate, "valid"),
    ] {
        let rules = Rules {
            errors,
            ..Rules::default()
        };
        assert_eq!(verdict(&[NodeError], &all(), rules), expected);
    }
    let rules = Rules {
        needs_all_nodes: true,
        ..Rules::default()
    };
    assert_eq!(verdict(&[SilentNode], &all(), rules), "invalid");
    assert_eq!(verdict(&[LastRequestsTimedOut], &all(), rules), "invalid");
    assert_eq!(verdict(&[Doubt], &all(), rules), "but");
}

#[test]
fn a_smallest_run_of_any_size_may_show_too_little_unless_nothing_succeeds() {
    let rules = Rules {
        is_shrunk: true,
        ..of_role(Role::Replay)
    };
    let verdict = |answers: Answers| verdict(&[NeverSucceeded], &answers, rules);
    assert_eq!(verdict(some(84, missing!(no_data: 4))), "but");
    assert_eq!(verdict(none(40, missing!(cut_off: 40))), "but");
    assert_eq!(verdict(none(84, missing!(cut_off: 84))), "nothing");
}

#[test]
fn reasons_have_their_rank_and_the_failure_is_what_decides() {
    let by_chance = some(3, missing!(no_data: 1));
    let mute = some(99, missing!(unexplained: 50));
    let independent = Answers {
        lack: Some(Lack::Dependencies),
        ..mute.clone()
    };
    #[rustfmt::skip]
    let table: [(&[Kind], &Answers, &[Kind], Kind); 8] = [
        // findings, answers, reasons, failure
        (&[NoProgress, BrokenPromise], &mute, &[BrokenPromise, NoProgress], BrokenPromise),
        (&[BrokenPromise, NodeError, Doubt], &mute, &[NodeError, BrokenPromise], BrokenPromise),
        (&[NodeError, BrokenInvariant, NoProgress], &mute, &[BrokenInvariant, NodeError], BrokenInvariant),
        (&[RefusedStart, NodeError], &mute, &[NodeError, RefusedStart], RefusedStart),
        (&[NeverSucceeded, BrokenPromise], &by_chance, &[BrokenPromise], BrokenPromise),
        (&[NeverSucceeded, BrokenPromise], &mute, &[BrokenPromise, NeverSucceeded], BrokenPromise),
        (&[NothingChecked, FailedCheck], &by_chance, &[FailedCheck], FailedCheck),
        (&[NothingChecked, NeverSucceeded], &independent, &[NeverSucceeded], NeverSucceeded),
    ];
    for (kinds, answers, reasons, failure) in table {
        let judgement = judged(kinds, answers, of_role(Role::Search));
        let found: Vec<Kind> = judgement.reasons.iter().map(|it| kinds[*it]).collect();
        assert_eq!((&*found, kinds[judgement.failures[0]]), (reasons, failure));
    }
}

#[test]
fn an_inconclusive_run_has_its_main_cause() {
    let lacking = |lack: Lack| Answers {
        lack: Some(lack),
        ..all()
    };
    #[rustfmt::skip]
    let table = [
        (some(99, missing!(cut_off: 2, unexplained: 1)), Inconclusive::Outage),
        (some(99, missing!(under_faults: 2, unexplained: 2)), Inconclusive::NoReply),
        (none(99, missing!(refused: 99)), Inconclusive::Refused),
        (some(99, missing!(no_data: 2)), Inconclusive::NoData),
        (lacking(Lack::Results), Inconclusive::NoData),
        (lacking(Lack::Dependencies), Inconclusive::NoDependencies),
        (all(), Inconclusive::Undecided),
    ];
    for (answers, cause) in table {
        let judgement = judged(&[NothingChecked], &answers, of_role(Role::Search));
        assert_eq!(judgement.inconclusive, Some(cause), "{answers:?}");
    }
}
