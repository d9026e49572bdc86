//! The ending of a run, a search or a check: its exit code and its last line.

use std::process::ExitCode;

use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::engine::problem::Problem;

/// Exit code for wrong usage, and for runs that could not be completed.
pub const FAILURE: u8 = 255;

/// The reader of an output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader {
    /// A person at a terminal or a browser.
    Person,
    /// A pipe or a file, in which scripts for Maelstrom look for its words.
    Script,
}

/// The ending of a run or a check, from best to worst, with its exit code.
///
/// | code | ending |
/// | --- | --- |
/// | 0 | valid |
/// | 1 | invalid: something that no correct node does |
/// | 2 | unknown: no anomaly, but not everything could be checked |
/// | 255 | wrong usage, or a run that was cut short: a node crashed, did not start or did not answer its `init`, or the user interrupted |
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// No anomaly was found.
    Valid,
    /// No anomaly was found, but not everything could be checked.
    Unknown,
    /// An anomaly was found, or a node broke the protocol.
    Invalid,
    /// The run could not be completed, for any other reason.
    Broken,
}

impl Ending {
    /// The exit codes, for the help text.
    pub const EXIT_CODES: &str = "Exit codes: 0 valid, 1 invalid (the nodes \
        have a bug), 2 unknown, 255 wrong usage or a run that was cut short";

    /// What lists and pages show in place of the verdict of a [broken](Ending::Broken) run.
    pub const NOT_COMPLETED: &str = "not completed";

    /// Returns the ending for the problem that ended the run early, if any, and the verdict.
    pub fn of(problem: Option<&Problem>, validity: Validity) -> Ending {
        match (problem, validity) {
            (Some(problem), _) if !problem.is_violation() => Ending::Broken,
            (_, Validity::True) => Ending::Valid,
            (_, Validity::Unknown) => Ending::Unknown,
            (_, Validity::False) => Ending::Invalid,
        }
    }

    /// Returns the last line of the output. `caveat` is what a valid verdict would hide. The words are those
    /// of Maelstrom, if it has any, without its faces, whose characters many fonts lack.
    pub fn closing(self, caveat: Option<&str>, reader: Reader) -> String {
        let line = match (self, caveat, reader) {
            (Ending::Valid, Some(caveat), _) => return format!("Valid, but {caveat}."),
            (Ending::Valid, None, _) => "Everything looks good!",
            (Ending::Unknown, _, Reader::Person) => {
                "Unknown: no anomaly was found, but the checks could not decide."
            }
            (Ending::Unknown, _, Reader::Script) => {
                "Errors occurred during analysis, but no anomalies found."
            }
            (Ending::Invalid, ..) => "Analysis invalid!",
            (Ending::Broken, ..) => "The run could not be completed.",
        };
        line.to_owned()
    }

    /// Returns the exit code.
    pub fn exit_code(self) -> ExitCode {
        match self {
            Ending::Valid => ExitCode::SUCCESS,
            Ending::Invalid => ExitCode::from(1),
            Ending::Unknown => ExitCode::from(2),
            Ending::Broken => ExitCode::from(FAILURE),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_engine::internal::engine::problem::ProblemKind;
    use glomer_engine::internal::engine::wire::LineError;

    use super::*;

    #[test]
    fn every_problem_and_verdict_has_its_exit_code() {
        let text = String::new;
        let broke_the_protocol = [
            ProblemKind::Line {
                line: text(),
                error: LineError::NotJson(text()),
            },
            ProblemKind::Stranger {
                line: text(),
                field: "dest",
                name: text(),
            },
            ProblemKind::LineTooLong { limit: 1 },
        ];
        let cut_short = [
            ProblemKind::Crashed {
                status: text(),
                ready: true,
            },
            ProblemKind::ClosedOutput,
            ProblemKind::NotStarted { error: text() },
            ProblemKind::NoInit {
                after: Duration::ZERO,
                instead: None,
            },
            ProblemKind::InitFailed { answer: text() },
            ProblemKind::SetupFailed {
                request: text(),
                problem: text(),
            },
            ProblemKind::NotReading { waiting: 1 },
            ProblemKind::Flood { bytes: 1 },
            ProblemKind::LargeHistory { limit: 1 },
            ProblemKind::Interrupted,
        ];
        let code = |kind: Option<&ProblemKind>, verdict: Validity| {
            let problem = kind.map(|kind| Problem::of("n1", kind.clone()));
            Ending::of(problem.as_ref(), verdict).exit_code()
        };
        let verdicts = [
            (Validity::True, 0),
            (Validity::False, 1),
            (Validity::Unknown, 2),
        ];
        for (verdict, expected) in verdicts {
            assert_eq!(code(None, verdict), ExitCode::from(expected));
            for kind in &cut_short {
                assert_eq!(code(Some(kind), verdict), ExitCode::from(255), "{kind:?}");
            }
        }
        for kind in &broke_the_protocol {
            assert_eq!(
                code(Some(kind), Validity::False),
                ExitCode::from(1),
                "{kind:?}"
            );
        }
    }
}
