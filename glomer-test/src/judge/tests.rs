//! The rules of the judge, as tables. No test here needs a run.

use super::Kind::*;
use super::Missing::*;
use super::*;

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

    fn lacking(self, lack: Lack) -> Answers {
        Answers {
            lack: Some(lack),
            ..self
        }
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
        Ending::Valid => "caveat",
        Ending::Unknown if judgement.inconclusive.is_some() => "inconclusive",
        Ending::Unknown => "unknown",
        Ending::Invalid => "invalid",
        Ending::Broken if judgement.validity == Validity::False => "cut+invalid",
        Ending::Broken => "cut",
    }
}

#[test]
fn each_finding_has_its_verdict_under_each_rule() {
    let never: &[Kind] = &[NeverSucceeded];
    #[rustfmt::skip]
    let runs: Vec<(&str, &[Kind], Answers)> = vec![
        ("no finding", &[], all()),
        ("broken-invariant", &[BrokenInvariant], all()),
        ("broken-protocol", &[BrokenProtocol], all()),
        ("lost-value", &[BrokenPromise], all()),
        ("stuck", &[NoProgress], all()),
        ("stuck, with an excuse", &[Stuck], all()),
        ("unavailable", &[TooFewSucceeded], all()),
        ("failed-check, no operation", &[FailedCheck, NoOperation], none(0, None)),
        ("node-error", &[NodeError], all()),
        ("logged-panic", &[Panic], all()),
        ("dirty-write", &[Misconduct], all()),
        ("late", &[Doubt], all()),
        ("unanswered", &[Unanswered], all()),
        ("inherited-data", &[InheritedData], all()),
        ("outside-data", &[OutsideData], all()),
        ("delayed-loop", &[DelayedLoop], all()),
        ("unreadable", &[Unreadable], all()),
        ("idle-invariant", &[IdleInvariant], all().probed(Probes::Passed)),
        ("unused-choice", &[UnusedOption], all().probed(Probes::Passed)),
        // An early end explains what is missing, but not a safety violation.
        ("cut-short", &[CutShort], all()),
        ("cut-short, node-error", &[RefusedStart, NodeError], none(0, None)),
        ("cut-short, unavailable", &[CutShort, NeverSucceeded, TooFewSucceeded], some(9, NoData)),
        ("cut-short, lost-value", &[CutShort, BrokenPromise], all()),
        ("cut-short, lost-value, no success", &[CutShort, BrokenPromise], none(1, Failed)),
        // A function never succeeded, and its probes decide.
        ("write is not supported", never, some(9, Rejected)),
        ("all fail, probes pass", never, none(507, Failed).probed(Probes::Passed)),
        ("faults stop writes, probes pass", never, some(9, Refused).with_faults().probed(Probes::Passed)),
        ("all refused, probes fail", &[Stuck, NeverSucceeded], none(1, Refused).probed(Probes::Failed)),
        ("no data, stuck follower", &[Stuck, NeverSucceeded], some(9, NoData).probed(Probes::Passed)),
        ("no data, no probes", never, some(9, NoData)),
        ("no data, no probes, long", never, some(51, NoData)),
        ("all refused, no probes", never, none(2, Refused)),
        ("all fail, no probes", never, none(1, Failed)),
        ("writes fail, no probes", never, some(9, Failed)),
        ("faults stop writes, no probes", never, some(40, Failed).with_faults()),
        ("lost-value, no success", &[BrokenPromise, NeverSucceeded], none(99, Failed).with_faults()),
        // The checker found too little.
        ("undecided, probes pass", &[NothingChecked], all().probed(Probes::Passed)),
        ("undecided, no probes", &[NothingChecked], some(2, None)),
        ("no dependencies, probes pass", &[NothingChecked], all().lacking(Lack::Dependencies).probed(Probes::Passed)),
        ("final reads fail", &[NothingChecked], some(2, Failed).in_the_end().probed(Probes::Passed)),
        ("final reads are not supported", &[NothingChecked], some(2, Rejected).in_the_end()),
        ("no-operation, probes pass", &[NoOperation], none(0, None).probed(Probes::Passed)),
        ("no-operation, no probes", &[NoOperation], none(0, None)),
    ];
    let search = rules_for(Role::Search);
    let replay = rules_for(Role::Replay);
    #[rustfmt::skip]
    let columns = [
        ("alone", rules_for(Role::Alone)),
        ("search", search),
        ("replay", replay),
        ("smallest", Rules { is_shrunk: true, ..replay }),
        ("regression", Rules { is_shrunk: true, tries_neighbours: true, ..replay }),
        ("tolerant", Rules { tolerates_unknown: true, ..search }),
        ("lenient", Rules { role: Role::Search, ..Rules::lenient() }),
    ];

    let row = |name: &str, cells: &[&str]| {
        let cells: String = cells.iter().map(|cell| format!("{cell:<14}")).collect();
        format!("{name:<36}{}\n", cells.trim_end())
    };
    let mut table = row("run", &columns.map(|(name, _)| name));
    for (name, kinds, answers) in runs {
        table += &row(
            name,
            &columns.map(|(_, rules)| verdict(kinds, &answers, rules)),
        );
    }
    insta::assert_snapshot!("verdicts", table);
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
