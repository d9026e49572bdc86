//! The rules of the judge, as tables. No test here needs a run.

use super::Kind::*;
use super::Missing::*;
use super::*;

/// What a run denies by default.
const DEFAULT: [Name; 4] = [
    Name::NodeError,
    Name::DirtyWrite,
    Name::Unsupported,
    Name::NeverSucceeded,
];

const STUCK: Charge = excused(Name::Stuck, NoProgress);
const NODE_ERROR: Charge = excused(Name::NodeError, NodeError);
const LATE: Charge = excused(Name::Late, Misconduct);
const LOST: Charge = plain(BrokenPromise);
const NEVER: Charge = plain(NeverSucceeded);
const UNCHECKED: Charge = plain(NothingChecked);
const CUT: Charge = plain(CutShort);

const fn excused(name: Name, kind: Kind) -> Charge {
    Charge {
        name,
        kind,
        is_excused: true,
    }
}

/// Without an excuse, the name does not matter.
const fn plain(kind: Kind) -> Charge {
    Charge {
        name: Name::CustomCheck,
        kind,
        is_excused: false,
    }
}

/// Returns the answers of a run without faults and probes, in which reads succeeded. Writes ended in this way.
fn some(operations: u64, missing: impl Into<Option<Missing>>) -> Answers {
    let missing: Option<Missing> = missing.into();
    Answers {
        operations,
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

fn verdict(findings: &[Charge], answers: &Answers, denied: &Denied) -> &'static str {
    let judgement = judge(findings, answers, denied);
    let is_valid = judgement.validity == Validity::True;
    assert_eq!(judgement.reasons.is_empty(), is_valid, "{findings:?}");
    assert_eq!(judgement.failures.is_empty(), is_valid, "{findings:?}");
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
    let never = &[NEVER];
    #[rustfmt::skip]
    let runs: &[(&str, &[Charge], Answers)] = &[
        ("no finding", &[], all()),
        ("broken-invariant", &[plain(BrokenInvariant)], all()),
        ("broken-protocol", &[plain(BrokenProtocol)], all()),
        ("lost-value", &[LOST], all()),
        ("stuck", &[plain(NoProgress)], all()),
        ("stuck, with an excuse", &[STUCK], all()),
        ("unavailable", &[plain(TooFewSucceeded)], all()),
        ("failed-check, no operation", &[plain(FailedCheck), plain(NoOperation)], none(0, None)),
        ("node-error", &[NODE_ERROR], all()),
        ("logged-panic", &[excused(Name::LoggedPanic, Panic)], all()),
        ("dirty-write", &[excused(Name::DirtyWrite, Misconduct)], all()),
        ("late", &[LATE], all()),
        ("unanswered", &[excused(Name::Unanswered, Misconduct)], all()),
        ("message-loop", &[excused(Name::MessageLoop, Misconduct)], all()),
        ("inherited-data", &[excused(Name::InheritedData, InheritedData)], all()),
        ("outside-data", &[plain(OutsideData)], all()),
        ("delayed-loop", &[plain(DelayedLoop)], all()),
        ("unreadable", &[plain(Unreadable)], all()),
        ("idle-invariant", &[plain(IdleInvariant)], all().probed(Probes::Passed)),
        ("unused-choice", &[plain(UnusedOption)], all().probed(Probes::Passed)),
        // An early end explains what is missing, but not a safety violation.
        ("cut-short", &[CUT], all()),
        ("cut-short, node-error", &[plain(RefusedStart), NODE_ERROR], none(0, None)),
        ("cut-short, unavailable", &[CUT, NEVER, plain(TooFewSucceeded)], some(9, NoData)),
        ("cut-short, lost-value", &[CUT, LOST], all()),
        ("cut-short, lost-value, no success", &[CUT, LOST], none(1, Failed)),
        // A function never succeeded, and its probes decide.
        ("write is not supported", never, some(9, Rejected)),
        ("all fail, probes pass", never, none(507, Failed).probed(Probes::Passed)),
        ("faults stop writes, probes pass", never, some(9, Refused).with_faults().probed(Probes::Passed)),
        ("all refused, probes fail", &[STUCK, NEVER], none(1, Refused).probed(Probes::Failed)),
        ("no data, stuck follower", &[STUCK, NEVER], some(9, NoData).probed(Probes::Passed)),
        ("no data, no probes", never, some(9, NoData)),
        ("no data, no probes, long", never, some(51, NoData)),
        ("all refused, no probes", never, none(2, Refused)),
        ("all fail, no probes", never, none(1, Failed)),
        ("writes fail, no probes", never, some(9, Failed)),
        ("faults stop writes, no probes", never, some(40, Failed).with_faults()),
        ("lost-value, no success", &[LOST, NEVER], none(99, Failed).with_faults()),
        // The checker found too little.
        ("undecided, probes pass", &[UNCHECKED], all().probed(Probes::Passed)),
        ("undecided, no probes", &[UNCHECKED], some(2, None)),
        ("no dependencies, probes pass", &[UNCHECKED], all().lacking(Lack::Dependencies).probed(Probes::Passed)),
        ("final reads fail", &[UNCHECKED], some(2, Failed).in_the_end().probed(Probes::Passed)),
        ("final reads are not supported", &[UNCHECKED], some(2, Rejected).in_the_end()),
        ("no-operation, probes pass", &[plain(NoOperation)], none(0, None).probed(Probes::Passed)),
        ("no-operation, no probes", &[plain(NoOperation)], none(0, None)),
    ];
    let default = Denied::from(DEFAULT);
    let without = |names: &[Name]| &default - &names.iter().copied().collect();
    let columns = [
        ("default", false, default.clone()),
        ("replay", true, default.clone()),
        ("tolerant", false, without(&[Name::NeverSucceeded])),
        (
            "lenient",
            false,
            without(&[Name::NodeError, Name::DirtyWrite]),
        ),
        (
            "deny stuck",
            false,
            DEFAULT.into_iter().chain([Name::Stuck]).collect(),
        ),
        (
            "deny caveats",
            false,
            DEFAULT.into_iter().chain(Name::caveats()).collect(),
        ),
    ];

    let row = |name: &str, cells: &[&str]| {
        let cells: String = cells.iter().map(|cell| format!("{cell:<14}")).collect();
        format!("{name:<36}{}\n", cells.trim_end())
    };
    let mut table = row("run", &columns.each_ref().map(|(name, ..)| *name));
    for (name, findings, answers) in runs {
        let cells = columns.each_ref().map(|(_, is_replay, denied)| {
            let answers = Answers {
                is_replay: *is_replay,
                ..answers.clone()
            };
            verdict(findings, &answers, denied)
        });
        table += &row(name, &cells);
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
    let table: [(&[Charge], &Answers, &[Kind], Kind); 8] = [
        // findings, answers, reasons, failure
        (&[plain(NoProgress), LOST], &mute, &[BrokenPromise, NoProgress], BrokenPromise),
        (&[LOST, NODE_ERROR, LATE], &mute, &[NodeError, BrokenPromise], BrokenPromise),
        (&[NODE_ERROR, plain(BrokenInvariant), plain(NoProgress)], &mute, &[BrokenInvariant, NodeError], BrokenInvariant),
        (&[plain(RefusedStart), NODE_ERROR], &mute, &[NodeError, RefusedStart], RefusedStart),
        (&[NEVER, LOST], &by_chance, &[BrokenPromise], BrokenPromise),
        (&[NEVER, LOST], &mute, &[BrokenPromise, NeverSucceeded], BrokenPromise),
        (&[UNCHECKED, plain(FailedCheck)], &by_chance, &[FailedCheck], FailedCheck),
        (&[UNCHECKED, NEVER], &independent, &[NeverSucceeded], NeverSucceeded),
    ];
    for (findings, answers, reasons, failure) in table {
        let judgement = judge(findings, answers, &[Name::NeverSucceeded].into());
        let kind = |index: &usize| findings[*index].kind;
        let found: Vec<Kind> = judgement.reasons.iter().map(kind).collect();
        assert_eq!((&*found, kind(&judgement.failures[0])), (reasons, failure));
    }
}

#[test]
fn an_inconclusive_run_has_its_main_cause() {
    #[rustfmt::skip]
    let table = [
        (some(99, Failed).with_faults(), Inconclusive::Outage),
        (some(99, Failed), Inconclusive::NoReply),
        (none(99, Refused), Inconclusive::Refused),
        (some(99, NoData), Inconclusive::NoData),
        (all().lacking(Lack::Results), Inconclusive::NoData),
        (all().lacking(Lack::Dependencies), Inconclusive::NoDependencies),
        (all(), Inconclusive::Undecided),
    ];
    for (answers, cause) in table {
        let judgement = judge(&[UNCHECKED], &answers, &DEFAULT.into());
        assert_eq!(judgement.inconclusive, Some(cause), "{answers:?}");
    }
}
