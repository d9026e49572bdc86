//! Searches for the mistakes of a table, and checks that the correct node passes.

use std::fmt;
use std::time::Duration;

use glomer_runtime::Init;
use glomer_runtime::sim::{Delivery, Program};
use glomer_test::verdict::Validity;
use glomer_test::{Test, Tested};

/// The nodes that make a mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum At {
    Every,
    First,
    Last,
}

/// How a run shows a mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    /// The run is invalid, and its explanation contains this text.
    Invalid(&'static str),
    /// The run is unknown, and its explanation contains this text.
    Unknown(&'static str),
    /// The run is valid, and a warning contains this text.
    Warning(&'static str),
}

/// A row of a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mistake {
    pub(crate) name: &'static str,
    pub(crate) at: At,
    pub(crate) shown: Shown,
}

/// Creates a row whose mistake makes runs invalid.
pub(crate) const fn mistake(name: &'static str, at: At, why: &'static str) -> Mistake {
    Mistake {
        name,
        at,
        shown: Shown::Invalid(why),
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {:?}", self.name, self.at)
    }
}

/// The mistake of one node, if it makes any.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Planted(Option<&'static str>);

impl Planted {
    /// Returns whether the node makes the mistake of this name.
    pub(crate) fn is(self, name: &str) -> bool {
        self.0 == Some(name)
    }

    fn new(mistake: Option<Mistake>, init: &Init) -> Planted {
        let is_here = |mistake: &Mistake| match mistake.at {
            At::Every => true,
            At::First => init.node_ids.first() == Some(&init.node_id),
            At::Last => init.node_ids.last() == Some(&init.node_id),
        };
        Planted(mistake.filter(is_here).map(|mistake| mistake.name))
    }
}

fn program<S: 'static>(make: fn(Planted) -> S, mistake: Option<Mistake>) -> Program {
    Program::with(move |init| make(Planted::new(mistake, init)))
}

/// Returns whether the run shows the mistake.
fn shows(tested: &Tested, shown: Shown) -> bool {
    match shown {
        Shown::Invalid(part) => {
            tested.validity() == Validity::False && tested.to_string().contains(part)
        }
        Shown::Unknown(part) => {
            tested.validity() == Validity::Unknown && tested.to_string().contains(part)
        }
        Shown::Warning(part) => {
            let mut warnings = tested.results.warnings.iter();
            tested.validity() == Validity::True && warnings.any(|warning| warning.contains(part))
        }
    }
}

/// Searches up to 20 seeds for each mistake. Messages arrive in Maelstrom's order, and a late value
/// counts as lost, as with `glomer challenge`.
///
/// # Panics
/// If a mistake was not found. The message lists all of these.
pub(crate) fn assert_found<S: 'static>(test: &Test, make: fn(Planted) -> S, mistakes: &[Mistake]) {
    let mut hidden = Vec::new();
    for mistake in mistakes {
        let shown = mistake.shown;
        let test = (test.clone().seeds(0..20).shrink(Duration::ZERO)).delivery(Delivery::InTurn);
        let found = test
            .recovery_time(Duration::from_secs(10))
            .max_writes_per_key(16)
            // A warning alone ends no search.
            .judge(move |tested| match shown {
                Shown::Warning(_) => assert!(!shows(tested, shown), "it shows the warning"),
                Shown::Invalid(_) | Shown::Unknown(_) => {}
            })
            .run_programs(|_| program(make, Some(*mistake)));
        match found.refused() {
            Some(tested) if matches!(shown, Shown::Warning(_)) || shows(tested, shown) => {
                println!("{mistake}: seed {}", tested.seed);
            }
            Some(tested) => hidden.push(format!("{mistake}: {shown:?} expected, not {tested}")),
            None => hidden.push(format!("{mistake}: hidden in 20 runs")),
        }
    }
    assert!(hidden.is_empty(), "{}", hidden.join("\n\n"));
}

/// Checks that the correct node passes each of these tests, with as many seeds as they have.
pub(crate) fn assert_correct_passes<S: 'static>(
    tests: impl IntoIterator<Item = Test>,
    make: fn(Planted) -> S,
) {
    for test in tests {
        test.run_programs(|_| program(make, None)).assert_valid();
    }
}
