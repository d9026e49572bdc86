//! What a node says to a search over many seeds.

use std::fmt::Debug;

use super::Context;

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
        let chosen = self.core.choices.get().map_or(Ok(0), |choices| {
            let texts: Vec<String> = values.iter().map(|value| format!("{value:?}")).collect();
            choices.choose(name, &texts)
        });
        match chosen {
            Ok(index) => values.swap_remove(index),
            Err(error) => panic!("{error}"),
        }
    }

    /// Names a case that a search must reach at least once, and says whether this call reaches it.
    ///
    /// A `Test` and a search of `glomer test` in virtual time count the runs that reached each case.
    /// They fail if no run reached it. Elsewhere, including in a `Cluster`, the call does nothing.
    ///
    /// A search knows only the cases whose calls ran. If the call is in code that may never run, also
    /// call it with `false` in the `init` handler.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[handler("append")]
    /// fn append(log: &mut Vec<u64>, cx: &Context, after: usize, entry: u64) {
    ///     cx.sometimes("a follower truncated its log", after < log.len());
    ///     log.truncate(after);
    ///     log.push(entry);
    /// }
    /// ```
    #[inline]
    pub fn sometimes(&self, case: &'static str, is_reached: bool) {
        if let Some(cases) = self.core.cases.get() {
            cases.note(case, is_reached);
        }
    }
}
