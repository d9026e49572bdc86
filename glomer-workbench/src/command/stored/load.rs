//! Reads the data of a stored run, and checks the run again.
//!
//! The folder may come from another person: this module runs nothing in it and writes nothing to it.

use std::io;
use std::path::Path;
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::Workloads;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::Problem;
use glomer_test::internal::case::rules::Rules;
use glomer_test::internal::case::{Case, Style, numbered_nodes};
use glomer_test::internal::checks::FailedCheck;
use glomer_test::internal::checks::finding::Finding;
use glomer_test::internal::explanation::saving_change::SavingChange;
use glomer_test::internal::inquiry::{FurtherRuns, Inquiry};
use glomer_test::internal::judge::Trial;
use glomer_test::internal::report::Report;
use glomer_test::internal::stored::folder::{self, SCHEDULE};
use glomer_test::internal::stored::page_input::ReportInput;
use glomer_test::internal::stored::stand_in;
use glomer_test::internal::stored::steps;
use glomer_test::internal::stored::summary::RunSummary;

use super::results::StoredResults;
use super::{history, logs, results, settings, upgrade};
use crate::command::challenge;
use crate::command::terminal::shell::shell_command;
use crate::command::test::saving::command;

/// A stored run, and what its page says of its options.
pub(in crate::command) struct StoredRun {
    pub(in crate::command) report: Report,
    options: Vec<(String, String)>,
    /// The command that reproduces the run; empty if it is not known.
    replay: String,
    /// The command of its challenge.
    challenge: Option<String>,
    is_running: bool,
}

impl StoredRun {
    pub(in crate::command) fn page_input(&self) -> ReportInput<'_> {
        ReportInput {
            challenge: self.challenge.as_deref(),
            is_running: self.is_running,
            ..ReportInput::of(&self.report, &self.options, &self.replay)
        }
    }
}

/// The folder of a run, with the known workloads and a directory for its unpacked logs.
#[derive(Clone, Copy)]
pub(super) struct Folder<'a> {
    pub(super) dir: &'a Path,
    pub(super) workloads: &'a Workloads,
    /// The new folder for the logs and states.
    pub(super) logs: Option<&'a Path>,
    /// Settings of the checkers that replace those of a scheduled run.
    given: &'a Case,
}

/// All that a folder says of its run, in today's terms.
pub(super) struct Record {
    pub(super) summary: RunSummary,
    pub(super) case: Case,
    pub(super) plan: Plan,
    pub(super) run: Run,
    pub(super) stored: StoredResults,
    /// The failed checks of a test, and its notes.
    pub(super) of_test: (Vec<FailedCheck>, Vec<String>),
}

/// Reads the run in `dir`, which any version of Glomer, Maelstrom or another tool wrote, and checks it
/// with today's checkers. Writes the logs and states of its nodes to `logs`, a new folder. Without
/// that folder, writes nothing, and the run lacks its messages. `workload` is for a run that does not name
/// its own.
///
/// # Errors
/// If a file is missing, truncated, damaged or of a newer version. The error names the file.
pub(in crate::command) fn load(
    dir: &Path,
    workload: Option<&str>,
    workloads: &Workloads,
    logs: Option<&Path>,
) -> io::Result<StoredRun> {
    logs.map(folder::make_dir).transpose()?;
    let given = &Case::default();
    load_folder(
        Folder {
            dir,
            workloads,
            logs,
            given,
        },
        workload,
    )
}

/// Reads a scheduled run without its messages, and checks it with the `given` settings in place of its own.
///
/// # Errors
/// As [`load`].
pub(in crate::command) fn recheck(
    dir: &Path,
    given: &Case,
    workloads: &Workloads,
) -> io::Result<Report> {
    let logs = None;
    Ok(load_folder(
        Folder {
            dir,
            workloads,
            logs,
            given,
        },
        None,
    )?
    .report)
}

fn load_folder(folder: Folder<'_>, workload: Option<&str>) -> io::Result<StoredRun> {
    let dir = folder.dir;
    let record = match RunSummary::open(dir)? {
        Some(summary) => folder.record(summary)?,
        None => upgrade::without_summary(folder, workload)?,
    };
    let Record {
        summary,
        case,
        plan,
        run,
        mut stored,
        of_test: (failed_checks, notes),
    } = record;
    let recorded = plan.workload.name();
    if let Some(given) = workload.filter(|given| *given != recorded) {
        let warning =
            format!("-w {given} has no effect, because the run names its workload: {recorded}.");
        stored.warnings.push(warning);
    }
    let listed = RunSummary::read(dir);
    match (listed.verdict, listed.reason) {
        _ if !folder.given.options().is_empty() => {}
        (Some(verdict), reason) => stored.earlier = Some((verdict, reason)),
        (None, error) => {
            let warning = error.map(|error| format!("The stored verdict is not known: {error}"));
            stored.warnings.extend(warning);
        }
    }

    let seen = summary.findings.clone().unwrap_or_default();
    let trial = Trial::new(case, plan, run);
    let checks = failed_checks.into_iter().map(Finding::FailedCheck);
    let targets = seen.missed_targets.into_iter().map(Finding::MissedTarget);
    let mut trial = trial.with_findings(checks.chain(targets));
    if stored.earlier.is_some() && upgrade::had_other_rules(&stored.map, &trial) {
        let verdict = results::verdict(&stored.map, &summary);
        stored.verdict.get_or_insert(verdict);
    }
    if let Some(verdict) = &stored.verdict {
        trial = trial.with_stored_verdict(verdict.validity());
    }
    let mut inquiry = Inquiry::new(trial);
    inquiry.notes = notes;
    inquiry.original_passes_maelstrom = seen.original_passes_maelstrom;
    inquiry.experiments = summary.experiments();
    match steps::read(dir) {
        Ok(steps) => inquiry.experiments.all_turns = steps.into(),
        // No verdict depends on the steps.
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            stored
                .warnings
                .push(format!("The steps are left out: {error}"));
        }
        Err(error) => return Err(error),
    }
    inquiry.remedy =
        (summary.remedy.as_ref()).and_then(|text| SavingChange::named(&inquiry.trial, text));
    let is_of_challenge = summary.challenge.is_some()
        && summary.verdict == Some(inquiry.trial.validity().to_string());
    // Today's checks of this run cannot find these caveats again.
    if is_of_challenge || stored.verdict.is_some() {
        inquiry.further = Some(FurtherRuns {
            caveat: seen.caveat,
            names: results::names(&stored.map),
            ..FurtherRuns::default()
        });
    }
    let mut report = Report::new(inquiry);
    report.results = stored.complete(report.results);
    report.results.commands.clone_from(&summary.commands);

    let shared = report.case.shareable();
    Ok(StoredRun {
        options: match report.case.schedule {
            Some(_) => report.case.described(&report.plan),
            None => summary.described(),
        },
        replay: if report.case.program.is_empty() {
            test_command(&summary)
        } else {
            command(&report, &shared, dir, &[])
        },
        challenge: (summary.challenge.as_ref())
            .and_then(|run| challenge::command(run, &shared, &[])),
        is_running: summary.is_running,
        report,
    })
}

impl Folder<'_> {
    /// Reads a run of Glomer. Without a schedule or without its workload, the run keeps its stored results.
    pub(super) fn record(self, summary: RunSummary) -> io::Result<Record> {
        let schedule = upgrade::has_schedule(&summary).then(|| settings::schedule(self.dir));
        let mut schedule = schedule.transpose()?;
        let recorded = results::read(self.dir)?;
        let verdict = results::verdict(&recorded, &summary);
        let name = schedule.as_ref().map(|schedule| &schedule.workload);
        let name = name
            .or(summary.workload.as_ref())
            .cloned()
            .unwrap_or_default();
        let is_known = summary.has_workload(&name, self.workloads);
        let mut workloads = self.workloads.clone();
        if !is_known {
            workloads.add(stand_in::workload(&name, verdict.clone()));
        }
        let mut given = self.given.clone();
        match &summary.findings {
            Some(seen) => seen.rules.apply_to(&mut given),
            None => given.rules = Rules::lenient(),
        }
        let (case, mut plan) = match &mut schedule {
            Some(schedule) => plan_of_schedule(self.dir, schedule, &given, &workloads)?,
            None => plan_of_history(&name, given.without_settings(), &summary, &workloads)?,
        };
        let is_scheduled = schedule.is_some();
        let run = self.run(&summary, &recorded, &plan, schedule)?;

        let seen = summary.findings.clone().unwrap_or_default();
        plan.setting.choices.extend(seen.unused_options);
        let mut warnings = results::warnings(&recorded);
        if is_scheduled && !is_known && name != glomer_test::internal::REPLICA_WORKLOAD {
            warnings.push(format!(
                "This command lacks the workload {name} of this run, so it shows the stored results. To check \
                 the run again, use `cargo glomer explain` in the crate of the workload."
            ));
        }
        // Only the run itself could check the entries after its main phase.
        let is_refuted = seen.epilogue.is_some_and(|epilogue| epilogue.is_refuted);
        let given = self.given.options().join(" ");
        if !given.is_empty() && (!is_known || is_refuted) {
            return Err(io::Error::other(format!(
                "{given} would have no effect, because only the run itself could check all its operations. To check its history alone, name that file"
            )));
        }
        self.given
            .check_effects(&plan, Style::Options)
            .map_err(io::Error::other)?;
        let stored = StoredResults {
            map: recorded,
            verdict: (!is_scheduled || !is_known || is_refuted).then_some(verdict),
            warnings,
            ..StoredResults::default()
        };
        let record = Record {
            summary,
            case,
            plan,
            run,
            stored,
            of_test: seen.of_test.unwrap_or_default(),
        };
        if is_scheduled {
            upgrade::findings(self.dir, record)
        } else {
            Ok(record)
        }
    }

    fn run(
        self,
        summary: &RunSummary,
        recorded: &Edn,
        plan: &Plan,
        schedule: Option<Schedule>,
    ) -> io::Result<Run> {
        let followed = schedule.as_ref().map(|_| plan);
        let (history, verdict) = history::read(self.dir, summary, recorded, followed)?;
        let events = upgrade::events(self, summary, &plan.setting.nodes)?;
        let mut run = Run {
            node_errors: logs::link(self.dir, self.logs, &plan.setting.nodes)?,
            problem: recorded.get("problem").map(Problem::of_results),
            lacks_final_phase: upgrade::lacks_final_phase(summary, recorded),
            timing: results::timing(recorded, summary),
            impact: summary.impact.clone().unwrap_or_default(),
            schedule: schedule.unwrap_or_default(),
            ..Run::recorded(history, events.journal)
        };
        if let Some(verdict) = verdict {
            run.verdict = Some(verdict);
        }
        for reply in &summary.missing_replies {
            run.journal.add_missing_reply(reply.clone());
        }
        if let Some(seen) = summary.findings.clone() {
            let probes = seen
                .epilogue
                .as_ref()
                .map_or(0, |epilogue| epilogue.entries);
            seen.restore(&mut run);
            history::add_probes(self.dir, probes, &mut run)?;
        }
        if !events.has_causes {
            upgrade::add_causes(&mut run, &plan.faults, &plan.setting);
        } else if !events.has_amounts {
            upgrade::add_amounts(&mut run);
        }
        Ok(run)
    }
}

/// Returns the case and the plan of the run in `dir`.
fn plan_of_schedule(
    dir: &Path,
    schedule: &mut Schedule,
    given: &Case,
    workloads: &Workloads,
) -> io::Result<(Case, Plan)> {
    let (workload, mut case) = settings::workload_and_case(dir, schedule, workloads)?;
    case.rules = given.rules;
    case.add_denied(given.deny.iter().flatten().copied());
    case.availability = given.availability.or(case.availability);
    case.consistency_models = given.consistency_models.clone().or(case.consistency_models);
    // Nothing follows this plan, so it needs no second copy of the operations.
    let operations = std::mem::take(&mut schedule.operations);
    let mut known = schedule.clone();
    schedule.operations = operations;
    // A test may have faults that the command lacks. The journal has them, too.
    known
        .faults
        .retain(|entry| glomer_engine::internal::replayed(&entry.fault).is_ok());
    case.schedule = Some(Arc::new(known));
    let plan = case
        .plan(&workload, schedule.seed)
        .map_err(io::Error::other);
    Ok((case, plan.map_err(folder::with_path(&dir.join(SCHEDULE)))?))
}

/// Returns the case and the plan for the check of a history without a schedule.
pub(super) fn plan_of_history(
    workload: &str,
    case: Case,
    summary: &RunSummary,
    workloads: &Workloads,
) -> io::Result<(Case, Plan)> {
    let workload = workloads.get(workload).map_err(io::Error::other)?;
    let mut plan = case.unchecked_plan(workload, summary.seed.unwrap_or_default());
    plan.setting.nodes = match &*summary.node_names {
        [] => numbered_nodes(0..1),
        names => names.to_vec(),
    };
    // A history does not say which process sent its requests to which node.
    plan.setting.concurrency = 0;
    Ok((case, plan))
}

/// Returns the stored command of a test with each word quoted. Returns an empty string for anything
/// else.
fn test_command(summary: &RunSummary) -> String {
    let words = summary.test_command.as_deref().and_then(shlex::split);
    let words = words.unwrap_or_default();
    let mut quoted = Vec::new();
    for (index, word) in words.iter().enumerate() {
        match word.split_once('=') {
            Some((name @ ("GLOMER_SEED" | "GLOMER_WHAT_IF"), value)) => {
                quoted.push(format!("{name}={}", shell_command(&[value.to_owned()])));
            }
            _ if words[index..].starts_with(&["cargo", "test"].map(str::to_owned)) => {
                quoted.push(shell_command(&words[index..]));
                return quoted.join(" ");
            }
            _ => break,
        }
    }
    String::new()
}
