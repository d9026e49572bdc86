//! Prints the `#[test]` that keeps a failure of the command.

use std::fs;
use std::path::Path;

use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::Purpose;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::keep::KeptSchedule;
use glomer_test::internal::stored::folder::SCHEDULE;

use super::job::Job;
use crate::command::options::workspace::source_of;
use crate::drivers::NodeKind;

impl Job<'_> {
    /// Returns whether the node is written with Glomer. Programs in other languages may speak the clock protocol, too.
    pub(crate) fn uses_glomer(&self) -> bool {
        let NodeKind::Processes(launch) = self.nodes else {
            return false;
        };
        self.clock.speaks_protocol() && is_built_by_cargo(&launch.program)
    }

    /// Returns the lines that keep the failure in `dir` as a test, if the node is written with Glomer.
    pub(super) fn way_to_test(&self, report: &Report, dir: &Path) -> Option<Blocks> {
        let NodeKind::Processes(launch) = self.nodes else {
            return None;
        };
        let is_of_glomer = is_built_by_cargo(&launch.program) && !self.clock.takes_long();
        // A test cannot run the program of `--always` or `--eventually`, and would pass.
        if !is_of_glomer || self.case.state_checks().next().is_some() || self.needs_tracer(report) {
            return None;
        }

        let source = source_of(&launch.program);
        let package = source
            .as_ref()
            .map_or(Path::new(""), |source| &source.package);
        let kept = KeptSchedule::new(&dir.join(SCHEDULE), package);
        let code = source
            .as_ref()
            .and_then(|source| fs::read_to_string(&source.file).ok());
        let state = code.as_deref().and_then(state_type);

        let mut step = match &source {
            Some(source) => format!("append the test to {}", source.file.display()),
            None => "add the test to the node's crate".to_owned(),
        };
        if state.is_none() {
            step += ", with the node's state type for `State`";
        }
        if source.is_some_and(|source| !source.has_glomer_test) {
            step += ". It needs glomer-test in [dev-dependencies]";
        }

        let state = state.unwrap_or("State");
        let line = report
            .case
            .as_test(&self.workload, state, Path::new(&kept.file))?;
        // With the glob, the state type also resolves inside a module of tests.
        let imports = match state {
            "()" => "glomer_test::{Test, workloads}",
            _ => "{crate::*, glomer_test::{Test, workloads}}",
        };
        let sentence = format!("To keep it as a test, run this command, and {step}:");
        Some(kept.advice(sentence, imports, &line))
    }

    /// Returns whether a failure goes away without the tracer, as it would in a test.
    fn needs_tracer(&self, report: &Report) -> bool {
        if report.case.traced != Some(true) {
            return false;
        }
        let case = Case {
            traced: None,
            ..report.case.clone()
        };
        let untraced = self
            .lab()
            .run(case, report.plan.clone(), Purpose::Experiment);
        untraced.is_ok_and(|trial| !trial.has_failed())
    }
}

/// Returns `S` if the code has a single call of `glomer_runtime::run::<S>()`. The name that the compiler gives a type may
/// be a private path, so only the source has one that a test can use.
fn state_type(code: &str) -> Option<&str> {
    let lines = code
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"));
    let mut types = lines.filter_map(|line| {
        let (before, rest) = line.split_once("run::<")?;
        let is_main = before.ends_with("glomer_runtime::") || before.trim().is_empty();
        let (state, _) = rest.split_once(">()")?;
        is_main.then_some(state)
    });
    let first = types.next()?;
    types.next().is_none().then_some(first)
}

/// Returns whether a program is in the folder where Cargo builds programs or examples.
fn is_built_by_cargo(program: &Path) -> bool {
    let mut folders = program.ancestors().skip(1).take(2);
    folders.any(|folder| folder.join(".cargo-lock").exists())
}

#[cfg(test)]
mod tests {
    use super::state_type;

    #[test]
    fn the_state_type_is_that_of_the_only_run() {
        for (code, expected) in [
            ("    glomer_runtime::run::<()>()", Some("()")),
            (
                "    run::<Vec<u64>>()\n    test.run::<Other>();",
                Some("Vec<u64>"),
            ),
            (
                "// glomer_runtime::run::<Old>()\nglomer_runtime::run::<a::B>()",
                Some("a::B"),
            ),
            (
                "glomer_runtime::run::<A>()\nglomer_runtime::run::<B>()",
                None,
            ),
            ("glomer_runtime::run_with(State::new)", None),
        ] {
            assert_eq!(state_type(code), expected, "{code}");
        }
    }
}
