//! Says how to turn a failed test into a regression test.

use std::any::type_name;
use std::panic::Location;
use std::path::Path;
use std::{env, fs};

use glomer_checkers_core::internal::listed;

use super::Test;
use crate::case::Style;
use crate::report::Report;
use crate::report::blocks::Blocks;
use crate::report::keep::KeptSchedule;

/// How a regression test differs from the test that failed.
pub(super) struct Recipe {
    /// The methods that `regression` replaces. They would have no effect, or reduce the number of variants.
    replaced: Vec<&'static str>,
    /// Whether the schedule has all of the test but its state type.
    is_plain: bool,
    /// The state type, if the test called `run`.
    pub(super) state: Option<StateType>,
}

pub(super) struct StateType {
    name: &'static str,
    call: &'static Location<'static>,
}

impl StateType {
    #[track_caller]
    pub(super) fn new<S>() -> StateType {
        StateType {
            name: type_name::<S>(),
            call: Location::caller(),
        }
    }

    /// Returns the type as the test wrote it, because the compiler's name may be a private path.
    fn as_written<'a>(&self, code: &'a str) -> Option<&'a str> {
        let line = code.lines().nth(self.call.line() as usize - 1)?;
        let (written, _) = line.split_once("run::<")?.1.split_once(">()")?;
        // A type parameter means nothing outside of its function.
        (written.rsplit("::").next() == self.name.rsplit("::").next()).then_some(written)
    }
}

impl Recipe {
    pub(super) fn new(test: &Test) -> Recipe {
        let case = &test.case;
        let has_custom_fault = case.faults().any(|fault| !fault.is_offered());
        let others = [
            ("nemesis", case.nemesis.is_some() && !has_custom_fault),
            ("swarm", case.swarm),
            ("seeds", test.seeds.is_some()),
            ("exhaustive", test.deviations.is_some()),
            (
                "schedule",
                case.schedule.is_some() && test.schedule_file.is_none(),
            ),
            ("schedule_file", test.schedule_file.is_some()),
        ];
        let others = others
            .into_iter()
            .filter_map(|(name, is_called)| is_called.then_some(name));
        Recipe {
            replaced: case.replaced_by_any_schedule().chain(others).collect(),
            is_plain: test.checks.is_empty()
                && test.invariants.is_empty()
                && !has_custom_fault
                && !case.rules.tolerates_unknown,
            state: None,
        }
    }

    pub(super) fn advice(&self, failed: &Report, kept: &KeptSchedule) -> Blocks {
        if let Some(advice) = self.whole_test(failed, kept) {
            return advice;
        }

        // Only a copy has the nodes, the invariants and the custom faults.
        let names: Vec<String> = self
            .replaced
            .iter()
            .map(|name| Style::Calls.name(name))
            .collect();
        let without = match &Vec::from_iter(names.iter().map(String::as_str))[..] {
            [] => String::new(),
            names => format!(" without {}", listed(names)),
        };
        let sentence = format!(
            "To keep it as a test, run this command, and call .regression({:?}) in a copy of this test{without}:",
            kept.file
        );
        Blocks::command(sentence, kept.command.clone())
    }

    fn whole_test(&self, failed: &Report, kept: &KeptSchedule) -> Option<Blocks> {
        if !self.is_plain {
            return None;
        }
        let state = self.state.as_ref()?;
        // The path begins at the workspace, and a test runs in its package.
        let here = env::current_dir().ok()?;
        let mut files = here.ancestors().map(|dir| dir.join(state.call.file()));
        let code = files.find_map(|file| fs::read_to_string(file).ok())?;

        // Both crates have `Test`, and the package may depend on only one.
        let library = ["glomer_test", "glomer_workbench"]
            .into_iter()
            .find(|name| code.contains(&format!("{name}::")))?;
        let line = failed.case.as_test(
            &failed.plan.workload,
            state.as_written(&code)?,
            Path::new(&kept.file),
        )?;
        let sentence = "To keep it as a test, run this command, and add the test beside this one:";
        Some(kept.advice(
            sentence.to_owned(),
            &format!("{library}::{{Test, workloads}}"),
            &line,
        ))
    }
}
