//! The rules of the judge, as tables. No test here needs a run.

use super::Kind::*;
use super::Missing::*;
use super::*;

const ROLES: [Role; 3] = [Role::Alone, Role::Search, Role::Replay];

/// Returns the answers of a run without faults and probes, in which reads succeeded. Writes ended in this way.
fn some(operations: u64, missing: impl Into<Option<Missing>>) -> Answers {
    let missing: Option<Missing> = missing.into();
    Answers {
        operations,
        has_answer: true,
        succeeded: ["read".to_owned()].into(),
        failed: missing.map(|_| "write".to_owned()).into_iter().collect(),
        missing,
        ..Answers::default()
    }
}

/// Returns the answers of such a run in which nothing succeeded.
fn none(operations: u64, missing: impl Into<Option<Missing>>) -> Answers {
    let answers = some(operations, missing);
    Answers {
        has_answer: answers.missing == Some(NoData),
        succeeded: [].into(),
        ..answers
    }
}

fn all() -> Answers {
    some(500, None)
}

impl Answers {
    fn with_faults(self) -> Answers {
        Answers {
            has_faults: true,
            ..self
        }
    }

    fn probed(self, probes: Probes) -> Answers {
        Answers { probes, ..self }
    }

    /// Lets only the final operations fail.
    fn in_the_end(self) -> Answers {
        Answers {
            lacks_final: true,
            failed: [].into(),
            ..self
        }
    }
}

fn rules_for(role: Role) -> Rules {
    Rules {
        role,
        ..Rules::default()
    }
}

fn judged(kinds: &[Kind], answers: &Answers, rules: Rules) -> Judgement {
    judge(kinds, answers, rules)
}

fn verdict(kinds: &[Kind], answers: &Answers, rules: Rules) -> &'static str {
    let judgement = judged(kinds, answers, rules);
    let is_valid = judgement.validity == Validity::True;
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
        (&[FailedCheck, NoOperation], none(0, None), "invalid invalid invalid"),
        (&[IdleInvariant], all(), "unknown nothing unknown"),
        (&[IdleInvariant, NoOperation], none(0, None), "unknown nothing unknown"),
        (&[Unreadable], all(), "unknown unknown unknown"),
        (&[NodeError], all(), "invalid invalid invalid"),
        (&[Misconduct], all(), "invalid invalid invalid"),
        (&[Stuck], all(), "but but but"),
        (&[Doubt], all(), "but but but"),
        (&[UnusedOption], all(), "unknown nothing unknown"),
        (&[Stuck, NeverSucceeded], none(3, Failed).with_faults(), "nothing nothing nothing"),
        // An early end explains what is missing, but not a safety violation.
        (&[CutShort], all(), "cut cut cut"),
        (&[RefusedStart, NodeError], none(0, None), "cut+invalid cut+invalid cut+invalid"),
        (&[CutShort, NeverSucceeded, TooFewSucceeded], some(9, NoData), "cut cut cut"),
        (&[CutShort, BrokenPromise], none(1, Failed), "cut cut cut"),
        (&[CutShort, BrokenPromise], all(), "cut+invalid cut+invalid cut+invalid"),
        // A function never succeeded, and its probes decide.
        (never, some(9, Rejected), "invalid invalid invalid"),
        (never, none(507, Failed).probed(Probes::Passed), "nothing nothing but"),
        (never, some(9, Refused).with_faults().probed(Probes::Passed), "nothing nothing but"),
        (&[Stuck, NeverSucceeded], none(1, Refused).probed(Probes::Failed), "invalid invalid invalid"),
        (&[Stuck, NeverSucceeded], some(99, Failed).with_faults().probed(Probes::Failed), "invalid invalid invalid"),
        (&[Stuck, NeverSucceeded], some(9, NoData).probed(Probes::Passed), "nothing nothing but"),
        // Without probes, only a run without faults has Maelstrom's verdict.
        (never, some(9, NoData), "nothing nothing but"),
        (never, none(2, NoData), "nothing nothing but"),
        (never, none(2, Refused), "invalid nothing but"),
        (never, none(1, Failed), "invalid nothing nothing"),
        (never, some(9, Failed), "invalid nothing but"),
        (never, some(40, Failed).with_faults(), "nothing nothing but"),
        (never, none(507, Refused), "invalid nothing nothing"),
        (never, none(507, Failed).with_faults(), "nothing nothing nothing"),
        (never, some(51, NoData), "nothing nothing nothing"),
        (&[BrokenPromise, NeverSucceeded], none(99, Failed).with_faults(), "invalid nothing nothing"),
        // The checker found too little.
        (&[NothingChecked], all(), "unknown nothing nothing"),
        (&[NothingChecked], all().probed(Probes::Passed), "unknown nothing nothing"),
        (&[NothingChecked], some(2, None), "unknown nothing but"),
        (&[NothingChecked], some(2, Failed).in_the_end(), "unknown nothing nothing"),
        (&[NothingChecked], some(2, Rejected).in_the_end(), "unknown unknown unknown"),
        (&[NothingChecked, NeverSucceeded], none(9, Failed).with_faults(), "nothing nothing but"),
        (&[NoOperation], none(0, None), "but nothing but"),
    ];
    for (kinds, answers, expected) in table {
        let found = ROLES.map(|role| verdict(kinds, &answers, rules_for(role)));
        assert_eq!(found.join(" "), expected, "{kinds:?}, {answers:?}");
    }
}

#[test]
fn rules_decide_what_errors_and_failed_probes_mean() {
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
        tolerates_unknown: true,
        ..Rules::default()
    };
    let dead = none(9, Failed).probed(Probes::Failed);
    assert_eq!(verdict(&[Stuck, NeverSucceeded], &dead, rules), "nothing");
    assert_eq!(
        verdict(&[NoProgress, NeverSucceeded], &dead, rules),
        "invalid"
    );
}

#[test]
fn a_smallest_run_of_any_size_may_show_too_little_unless_nodes_are_mute() {
    let rules = Rules {
        is_shrunk: true,
        ..rules_for(Role::Replay)
    };
    let verdict = |answers: Answers| verdict(&[NeverSucceeded], &answers, rules);
    assert_eq!(verdict(some(84, NoData)), "but");
    assert_eq!(verdict(none(40, Failed).with_faults()), "but");
    assert_eq!(verdict(none(84, Failed)), "nothing");
}

#[test]
fn reasons_have_their_rank_and_the_failure_is_what_decides() {
    let by_chance = some(3, NoData);
    let mute = some(99, Failed).probed(Probes::Failed);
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
        let judgement = judged(
            kinds,
            answers,
            Rules {
                role: Role::Search,
                ..Rules::lenient()
            },
        );
        let found: Vec<Kind> = judgement
            .reasons
            .iter()
            .map(|index| kinds[*index])
            .collect();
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
        (some(99, Failed).with_faults(), Inconclusive::Outage),
        (some(99, Failed), Inconclusive::NoReply),
        (none(99, Refused), Inconclusive::Refused),
        (some(99, NoData), Inconclusive::NoData),
        (lacking(Lack::Results), Inconclusive::NoData),
        (lacking(Lack::Dependencies), Inconclusive::NoDependencies),
        (all(), Inconclusive::Undecided),
    ];
    for (answers, cause) in table {
        let judgement = judged(&[NothingChecked], &answers, rules_for(Role::Search));
        assert_eq!(judgement.inconclusive, Some(cause), "{answers:?}");
    }
}
