//! Sets the options of nodes that a seed would draw.

use std::fmt::Debug;

use super::Test;

impl Test {
    /// Sets the value of an option that nodes ask for with [`choose`](glomer_runtime::Context::choose).
    /// Default: each seed draws one of the option's values.
    pub fn choose(mut self, name: &str, value: impl Debug) -> Test {
        self.plan
            .setting
            .choices
            .insert(name.to_owned(), format!("{value:?}"));
        self
    }
}
