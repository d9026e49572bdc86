//! The options of nodes whose values a search draws.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::rng::Rng;

/// # Options that a seed draws
impl Context {
    /// Returns the value of an option that each seed of a search draws. Outside of a search, returns the
    /// first value.
    ///
    /// An option has one value for the whole cluster and run, even across restarts. A failure names the
    /// values, as `Debug` prints them. The schedule keeps them, and shrinking tries the first value.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[derive(Default)]
    /// struct Config {
    ///     pre_vote: bool,
    ///     batch: usize,
    /// }
    ///
    /// #[handler("init")]
    /// fn init(config: &mut Config, cx: &Context) {
    ///     config.pre_vote = cx.choose("pre_vote", [false, true]);
    ///     config.batch = cx.choose("batch", [64, 1, 3]);
    /// }
    /// # assert_eq!(Context::mock("n1", ["n1"]).choose("batch", [64, 1, 3]), 64);
    /// ```
    ///
    /// # Panics
    ///
    /// If `values` is empty, or lacks the value that the option already has in this run: from the test,
    /// the schedule or another call.
    #[track_caller]
    pub fn choose<T: Debug>(&self, name: &str, values: impl IntoIterator<Item = T>) -> T {
        let mut values: Vec<T> = values.into_iter().collect();
        assert!(
            !values.is_empty(),
            "the option `{name}` has no values; give at least one"
        );
        let chosen = self.core.hooks.choices.get().map_or(Ok(0), |choices| {
            let texts: Vec<String> = values.iter().map(|value| format!("{value:?}")).collect();
            choices.choose(name, &texts)
        });
        match chosen {
            Ok(index) => values.swap_remove(index),
            Err(error) => panic!("{error}"),
        }
    }

    /// Returns whether to take a legal but rare path this time, such as an early election. Outside of a search,
    /// returns `false`.
    ///
    /// Each seed turns a site off, or on for a share of its calls. The site is an [option](Context::choose) with the
    /// values `off`, `1%`, `5%` and `25%`. So the schedule keeps it, shrinking tries to turn it off, and a smallest run
    /// names only the sites that it needs.
    ///
    /// Like faults, rare paths end with the load of a run. So a path may keep the node from serving for as long as
    /// the node takes it.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[derive(Default)]
    /// struct Log {
    ///     entries: Vec<u64>,
    /// }
    ///
    /// #[every("100ms")]
    /// fn compact(log: &mut Log, cx: &Context) {
    ///     if log.entries.len() > 10_000 || cx.buggify("early_snapshot") {
    ///         log.entries.clear();
    ///     }
    /// }
    /// # assert!(!Context::mock("n1", ["n1"]).buggify("early_snapshot"));
    /// ```
    ///
    /// # Panics
    ///
    /// If the test or the schedule gives the site another value.
    #[track_caller]
    pub fn buggify(&self, site: &str) -> bool {
        // Half of the seeds leave a site off. The shares suit sites in a frequent timer, and in a rare handler.
        let Share(percent) = self.choose(site, [0, 0, 0, 1, 5, 25].map(Share));
        let choices = self.core.hooks.choices.get();
        let has_load = choices.is_some_and(|choices| !choices.is_load_over.get());
        has_load && percent > 0 && self.rng().below(100) < percent
    }
}

/// The percentage of the calls in which a site of [`Context::buggify`] is true.
struct Share(u64);

impl Debug for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => f.write_str("off"),
            percent => write!(f, "{percent}%"),
        }
    }
}

/// The source of the values of [`Context::choose`](crate::Context::choose) in a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Chooser {
    /// The seed that draws the options without a given value; `None` for their first values.
    pub seed: Option<u64>,
    /// The given values by the names of their options, as `Debug` prints them.
    pub values: BTreeMap<String, String>,
}

impl Chooser {
    /// Returns the given value of an option, if the nodes did not take it.
    #[doc(hidden)]
    pub fn refused(&self, name: &str, chosen: &Chosen) -> Option<&str> {
        let given = self.values.get(name)?;
        let taken = position(std::slice::from_ref(&chosen.value), given);
        taken.is_none().then_some(given)
    }
}

/// The value that an option had in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chosen {
    /// The value, as `Debug` prints it.
    pub value: String,
    /// Whether it is the first value of the option.
    pub is_first: bool,
}

/// The options of a run, which all its nodes share.
#[derive(Default)]
pub(crate) struct Choices {
    chooser: Chooser,
    made: RefCell<BTreeMap<String, Chosen>>,
    pub(crate) is_load_over: Cell<bool>,
}

impl Choices {
    pub(crate) fn new(chooser: Chooser) -> Choices {
        Choices {
            chooser,
            ..Choices::default()
        }
    }

    /// Returns the index of an option's value among these, or why the run's value is not among them.
    fn choose(&self, name: &str, values: &[String]) -> Result<usize, String> {
        let mut made = self.made.borrow_mut();
        let earlier = made.get(name).map(|chosen| &chosen.value);
        let found: Result<usize, String> = match (self.chooser.values.get(name).or(earlier), self.chooser.seed) {
            (Some(value), _) => position(values, value).ok_or_else(|| {
                let mut offered = values.to_vec();
                offered.dedup();
                format!(
                    "the option `{name}` has the value {value} in this run, but `choose` offers only {}",
                    offered.join(", ")
                )
            }),
            (None, Some(seed)) => Ok(Rng::named(seed, &["option", name]).below(values.len() as u64) as usize),
            (None, None) => Ok(0),
        };
        // The driver recognises a refused value because the recorded one differs.
        let index = *found.as_ref().unwrap_or(&0);
        made.entry(name.to_owned()).or_insert_with(|| Chosen {
            value: values[index].clone(),
            is_first: values[index] == values[0],
        });
        found
    }

    /// Returns the options that nodes have asked for.
    pub(crate) fn made(&self) -> BTreeMap<String, Chosen> {
        self.made.borrow().clone()
    }
}

/// Returns the index of a value. A string may lack its quotes, because a shell removes them. And it may stand for
/// a value that a test cannot name, such as `off`.
fn position(values: &[String], value: &str) -> Option<usize> {
    let find = |text: &str| values.iter().position(|value| value == text);
    let unquoted = || find(value.strip_prefix('"')?.strip_suffix('"')?);
    find(value)
        .or_else(|| find(&format!("{value:?}")))
        .or_else(unquoted)
}
