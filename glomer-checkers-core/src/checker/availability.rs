//! Checks how many of the clients' operations succeeded.

use std::fmt;
use std::str::FromStr;

use crate::edn::Edn;
use crate::history::{History, Op, OpType, lacks_result};
use crate::verdict::name::Name;

use super::Verdict;

/// The share of operations that must succeed.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Availability {
    /// All operations.
    Total,
    /// At least this fraction, from 0 to 1.
    Fraction(f64),
}

/// Shows the value as `--availability` takes it.
impl fmt::Display for Availability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Total => f.write_str("total"),
            Self::Fraction(fraction) => write!(f, "{fraction}"),
        }
    }
}

impl FromStr for Availability {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "total" {
            return Ok(Self::Total);
        }
        text.parse()
            .ok()
            .filter(|fraction| (0.0..=1.0).contains(fraction))
            .map(Self::Fraction)
            .ok_or_else(|| {
                format!("`{text}` is neither `total` nor a number between 0 and 1, such as 0.95")
            })
    }
}

/// Returns the fraction of operations that succeeded (`ok-fraction`), and whether it meets the
/// expectation. Without an expectation, every fraction is valid.
///
/// The workbench checks every run with it. The expectation comes from the option `--availability`,
/// from `Test::availability`, or from the workload. The arithmetic is that of Maelstrom's
/// `availability-checker`, so this checker reads the recorded history of any workload.
///
/// ```
/// use glomer_checkers::checker::{Availability, availability};
/// use glomer_checkers::history::{History, Op, OpType, Process};
/// use glomer_checkers::verdict::Validity;
///
/// let read = |kind| Op::new(kind, Process::Client(0), "read", 7.into());
/// let history: History = [
///     read(OpType::Invoke),
///     read(OpType::Ok),
///     read(OpType::Invoke),
///     read(OpType::Fail),
/// ]
/// .into_iter()
/// .collect();
///
/// let half = availability(&history, Some(Availability::Fraction(0.5)));
/// assert_eq!(half.validity(), Validity::True);
/// let total = availability(&history, Some(Availability::Total));
/// assert_eq!(total.validity(), Validity::False);
/// assert_eq!(total.reasons()[0].headline(), "too few operations succeeded");
/// ```
pub fn availability(history: &History, expected: Option<Availability>) -> Verdict {
    let count = |kind| history.0.iter().filter(|op| op.kind == kind).count();
    let oks = count(OpType::Ok) + history.0.iter().filter(|op| lacks_result(op)).count();
    let invocations = count(OpType::Invoke);
    // Like Maelstrom, use single precision, and print a bare 1 for a history without operations.
    let fraction = oks as f32 / invocations as f32;
    let (shown, fraction) = if invocations == 0 {
        (Edn::Int(1), 1.0)
    } else {
        (Edn::float32(fraction), f64::from(fraction))
    };
    let least = match expected {
        None => 0.0,
        Some(Availability::Total) => 1.0,
        Some(Availability::Fraction(least)) => least,
    };
    let verdict = Verdict::new(least <= fraction).figure("ok-fraction", shown);
    if least <= fraction {
        return verdict;
    }
    let text = format!(
        "{oks} of {invocations} succeeded; at least {} % must.",
        100.0 * least
    );
    let reason = Name::Unavailable
        .reason("too few operations succeeded")
        .because(text, []);
    verdict.because(match history.client_ops().filter(|op| found_no_data(op)).count() {
        0 => reason,
        count => {
            let text = format!(
                "As under Maelstrom, errors 20 (no such key) and 22 (precondition failed) count as failures, \
                 even where they are the right answer. They account for {count} of the {} failures.",
                invocations.saturating_sub(oks)
            );
            reason.because(text, [])
        }
    })
}

fn found_no_data(op: &Op) -> bool {
    let name = op.error.as_ref().and_then(|error| {
        error
            .as_seq()
            .and_then(<[Edn]>::first)
            .unwrap_or(error)
            .name()
    });
    matches!(name, Some("key-does-not-exist" | "precondition-failed"))
}
