//! Writes the files of a run, and the command that repeats it.

use std::fs;
use std::io;
use std::path::Path;

use glomer_runtime::driver::NodeName;
use jiff::Zoned;

use super::attempt::{CheckedRun, Original, RunSetup};
use super::options::{ClockKind, GivenArguments, TURN_LATENCY, TestOptions};
use super::smallest::Smallest;
use super::stored::page_cache;
use super::this_program::{shell_command, this_program};
use super::{consent, explain};
use crate::drivers::disks::Disks;
use crate::drivers::logs::{LOG, TIMES};
use crate::drivers::{NodeKind, node_names, spool, states};
use crate::faults::MessageChange;
use crate::internal::ScheduleExt;
use crate::outcome::shrink::NotShrunk;
use crate::report::store::{self, RunDir, SCHEDULE, SMALLEST};
use crate::report::summary::RunSummary;
use crate::report::{self, ReportInput, compare, save};

impl RunSetup<'_> {
    /// Returns whether the command replays the smallest run of an earlier command.
    pub(super) fn replays_smallest(&self) -> bool {
        self.options.is_smallest
    }

    /// Creates the directory of a run. If the command replays a smallest run, copies its schedule:
    /// the path that the user gave may begin with `latest`, and must still lead to the schedule.
    ///
    /// # Errors
    /// If the file system refuses.
    pub(super) fn create_dir(&self) -> io::Result<RunDir> {
        let options = self.options;
        if !options.is_stored {
            consent::remember(options);
        }
        let dir = RunDir::create(&options.store, &options.workload, &Zoned::now())?;
        store::mark_unfinished(dir.path())?;
        if let Some(schedule) = self.schedule.filter(|_| self.replays_smallest()) {
            let small = RunDir::within(dir.path().join(SMALLEST))?;
            small.write_with(SCHEDULE, |file| {
                schedule.write_json(schedule.command(), true, file)
            })?;
        }
        Ok(dir)
    }

    /// Writes the smallest run that [`shrink`](RunSetup::shrink) found to the directory of the original
    /// run, and describes it. Moves its logs there.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(super) fn save_smallest(
        &self,
        whole: &CheckedRun,
        found: Option<Smallest>,
        logs: &Path,
        dir: &Path,
    ) -> io::Result<Option<String>> {
        let text = match found {
            Some(Smallest::Found { size, mut attempt }) => {
                Some(self.save_found(&size, &mut attempt, logs, dir)?)
            }
            Some(Smallest::Whole(why)) => Some(self.describe_whole(&why, whole, dir)),
            None => None,
        };
        if logs.exists() {
            fs::remove_dir_all(logs)?;
        }
        Ok(text)
    }

    /// Describes a run of which shrinking could remove nothing.
    fn describe_whole(&self, why: &NotShrunk, attempt: &CheckedRun, dir: &Path) -> String {
        let mut text = format!("{why}\n{}{}", attempt.why(), explain::diagram(attempt, dir));
        text.push('\n');
        if !why.is_smallest {
            let limit = attempt
                .options
                .shrink_limit
                .saturating_mul(4)
                .max(30)
                .to_string();
            let words =
                ["shrink", &dir.display().to_string(), "--limit", &limit].map(str::to_owned);
            let command = shell_command(&[this_program(), words.to_vec()].concat());
            text += &format!("\nTo shrink it with a higher limit:\n  {command}");
        }
        let file = self.schedule.map(|_| dir.join(SCHEDULE));
        text + &format!(
            "\nTo repeat this run:\n  {}",
            attempt.command(file.as_deref())
        )
    }

    fn save_found(
        &self,
        size: &str,
        attempt: &mut CheckedRun,
        logs: &Path,
        dir: &Path,
    ) -> io::Result<String> {
        attempt.options.is_smallest = true;
        let small = RunDir::within(dir.join(SMALLEST))?;
        attempt.copy_logs_to(logs, &small.logs())?;
        let file = small.path().join(SCHEDULE);
        let replay = attempt.command(Some(&file));
        attempt.save(&small, &replay)?;
        report::link_smallest(dir, size)?;
        let diagram = explain::diagram(attempt, small.path());
        let mut text = format!("{size}\n{}{diagram}", attempt.why());
        let page = small.path().join("index.html");
        text += &format!(
            "\n\nReport: {}\nTo repeat this run:\n  {replay}",
            page.display()
        );
        // A test cannot run the program of `--always` or `--eventually`, and would pass.
        if let NodeKind::Processes(launch) = self.nodes
            && is_built_by_cargo(&launch.program)
            && attempt.options.state_checks().next().is_none()
            && let Some(test) = attempt
                .case()
                .as_test(&attempt.plan.workload, &file.canonicalize()?)
        {
            text += &format!("\nTo repeat it in `cargo test`:\n  {test}");
        }
        Ok(text)
    }
}

/// Options that select the runs of a command. A single run needs only its seed.
const RUN_SELECTION: [&str; 7] = [
    "--allow-unreached",
    "--jobs",
    "--runs",
    "--schedule",
    "--seed",
    "--seeds",
    "--until-failure",
];

/// Options that limit the nodes of a swarm.
const NODES: [&str; 4] = ["--node", "--node-count", "--nodes", "--nodes-file"];

const WHAT_IF: &str = "--what-if";

/// Options that the replay of a schedule does not need: the schedule has the seed, the nodes, the
/// operations, the faults and the changes to messages.
const IN_SCHEDULE: [&str; 12] = [
    "--seed",
    "--concurrency",
    "--nemesis-interval",
    "--nemesis-targets",
    "--nemesis-timing",
    "--node",
    "--node-count",
    "--nodes",
    "--nodes-file",
    "--rate",
    "--time-limit",
    WHAT_IF,
];

/// Returns whether a program is in the folder where Cargo builds programs or examples.
fn is_built_by_cargo(program: &Path) -> bool {
    let folders = program.ancestors().skip(1).take(2);
    folders
        .into_iter()
        .any(|folder| folder.join(".cargo-lock").exists())
}

fn copy_logs(nodes: &[NodeName], from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    Disks::new(from, nodes)?.copy(&Disks::new(to, nodes)?)?;
    for name in spool::FILES.iter().filter(|name| from.join(name).exists()) {
        fs::copy(from.join(name), to.join(name))?;
    }
    for node in nodes {
        for ending in [LOG, TIMES, states::FILE] {
            let file = node.file(from, ending);
            if file.exists() {
                fs::copy(file, node.file(to, ending))?;
            }
        }
    }
    Ok(())
}

impl TestOptions {
    /// Returns the options of the same run without changes to messages.
    pub(super) fn without_changes(&self) -> TestOptions {
        let mut arguments = self.arguments.clone();
        arguments.remove(&[WHAT_IF]);
        TestOptions {
            what_if: Vec::new(),
            arguments,
            ..self.clone()
        }
    }
}

impl Original {
    /// Writes the original run to the directory of the one with changes to messages, and the page
    /// that compares them. Returns where the runs differ.
    ///
    /// # Errors
    /// If a file cannot be written.
    fn save(&self, dir: &Path, changes: &[MessageChange]) -> io::Result<String> {
        let Original { attempt, logs, .. } = self;
        let original = RunDir::within(dir.join(compare::ORIGINAL))?;
        copy_logs(&node_names(&attempt.plan)?, logs, &original.logs())?;
        let file = original.path().join(SCHEDULE);
        let file = attempt.plan.schedule.as_ref().map(|_| file.as_path());
        attempt.save(&original, &attempt.command(file))?;
        fs::remove_dir_all(logs)?;
        let warning = self.warning();
        let difference = compare::write(dir, changes, warning.as_deref())?;
        Ok(warning
            .into_iter()
            .chain([difference])
            .collect::<Vec<_>>()
            .join("\n"))
    }

    /// Returns a warning if the original run has another verdict than when it was stored.
    fn warning(&self) -> Option<String> {
        let now = self.attempt.results.validity.to_string();
        let then = self.stored_verdict.as_ref().filter(|then| **then != now)?;
        Some(format!(
            "The original run was {then} when it was stored, and is {now} now: the program or the \
             schedule has changed since."
        ))
    }
}

impl CheckedRun {
    /// Copies the logs and disks of the nodes.
    ///
    /// # Errors
    /// If they cannot be read or written.
    pub(super) fn copy_logs_to(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let nodes = node_names(&self.plan)?;
        copy_logs(&nodes, from, to)?;
        if let Some(problem) = &mut self.run.problem
            && let Some(node) = nodes
                .iter()
                .find(|node| problem.node.as_deref() == Some(node.as_str()))
        {
            problem.log = Some(node.file(to, LOG).display().to_string());
        }
        Ok(())
    }

    /// Returns the arguments of the command for this run alone, without options that are drawn.
    pub(super) fn arguments(&self) -> GivenArguments {
        let mut arguments = self.options.arguments.clone();
        // Remove the options that select other runs.
        arguments.remove(&RUN_SELECTION);
        arguments.remove(&["--swarm"]);
        let drawn = self.options.drawn_by_search(self.plan.setting.concurrency);
        if self.options.swarm && !drawn.is_empty() {
            arguments.remove(&NODES);
        }
        // A seed that leaves out a fault also leaves out its probability.
        for (name, p) in [
            ("--p-loss", self.plan.p_loss),
            ("--p-duplicate", self.plan.p_duplicate),
        ] {
            if p.is_none() {
                arguments.remove(&[name]);
            }
        }
        for (name, value) in drawn {
            arguments.remove(&[&name]);
            arguments.add(&name, value);
        }
        for (name, chosen) in &self.run.choices {
            if self.plan.chooser().seed.is_some()
                && !chosen.is_first
                && !self.plan.setting.choices.contains_key(name)
            {
                arguments.add("--choose", format!("{name}={}", chosen.value));
            }
        }
        arguments.add("--seed", self.plan.seed);
        arguments
    }

    /// Returns the arguments that the schedule stores. They name the delay of nodes, so that another
    /// default in a later version does not change the run.
    fn stored_arguments(&self, mut arguments: GivenArguments) -> Vec<String> {
        if let Some(delay) = self.options.turn_latency(self.plan.seed)
            && !self.options.is_given(TURN_LATENCY)
        {
            arguments.add(TURN_LATENCY, delay.as_secs_f64() * 1_000.0);
        }
        arguments.to_words()
    }

    /// Returns the command that repeats the run, as the user typed it, or with the schedule in a
    /// file.
    pub(super) fn command(&self, schedule: Option<&Path>) -> String {
        let mut arguments = self.arguments();
        if let Some(file) = schedule {
            arguments.remove(&IN_SCHEDULE);
            arguments.remove(&["--clock"]);
            // The run also ends the faults that never began, and they limit --p-loss and the like.
            let begun = self.run.schedule.faults.iter();
            let has_begun = |name: &str| begun.clone().any(|it| it.fault == name);
            if self.options.faults().iter().all(|it| has_begun(it.name())) {
                arguments.remove(&["--nemesis"]);
            }
            arguments.add("--schedule", file.display());
            if self.options.clock == ClockKind::Virtual {
                arguments.add("--clock", "virtual");
            }
        }
        shell_command(&[this_program(), arguments.to_words()].concat())
    }

    /// Returns the content of `run.json`. `given` has the options that a list may show.
    fn summary(&self, given: Vec<(String, String)>) -> RunSummary {
        RunSummary {
            case: Some(self.case()),
            comparison_warning: self.original.as_ref().and_then(Original::warning),
            ..RunSummary::of(self, given)
        }
    }

    /// Writes all files of the run. Returns where it differs from the original run, if it has one.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(super) fn save(&self, dir: &RunDir, replay: &str) -> io::Result<Option<String>> {
        let (arguments, options) = (self.arguments(), self.described());
        let mut given = options.clone();
        given.retain(|(name, _)| {
            let flag = format!("--{name}");
            arguments.names().any(|given| given.starts_with(&flag))
        });
        let arguments = self.stored_arguments(arguments);
        save::schedule(
            dir.path(),
            &self.run.schedule,
            &arguments,
            self.options.is_smallest,
        )?;
        let input = ReportInput::of(self, &options, replay);
        save::run(dir.path(), &input, &self.summary(given))?;
        page_cache::keep(dir.path());
        let original = self.original.as_ref();
        original
            .map(|original| original.save(dir.path(), &self.options.what_if))
            .transpose()
    }
}
