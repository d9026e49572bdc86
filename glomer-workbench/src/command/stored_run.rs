//! Reads the data of a stored run, and checks the run again.
//!
//! The folder may come from another person: this module runs nothing in it and writes nothing to it.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers::input::history_in;
use glomer_runtime::driver::NodeName;
use hdrhistogram::Histogram;

use super::attempt::CheckedRun;
use super::check::checker::confirm_log;
use super::options::TestOptions;
use super::recorded_messages::{self, RecordedMessages};
use super::stored_options::{self, CheckOptions};
use super::stored_probes;
use super::this_program::shell_command;
use crate::drivers::logs::LOG;
use crate::drivers::node_errors::NodeErrors;
use crate::drivers::run::{Run, Timing};
use crate::edn::Edn;
use crate::engine::journal::Journal;
use crate::engine::problem::Problem;
use crate::faults::plan::Plan;
use crate::history::{History, OpType};
use crate::internal::{ReasonExt, Workloads};
use crate::objects::{self, Expected, Object};
use crate::outcome::case::Case;
use crate::outcome::checks::FailedCheck;
use crate::outcome::finding::Kind;
use crate::outcome::results::{self, Results};
use crate::outcome::tested::Tested;
use crate::outcome::verdicts::{WARNINGS, WHY};
use crate::outcome::what_if;
use crate::report::events::{self, StoredFault};
use crate::report::exports::JEPSEN_LOG;
use crate::report::node_output::NodeOutput;
use crate::report::store::{self, NODE_LOGS, SCHEDULE};
use crate::report::summary::{RunSummary, parse_file, stored_verdict};
use crate::report::{stand_in, stored};
use crate::verdict::{Reason, Validity, Verdict};

/// A stored run, and what its page says of its options.
pub(super) struct StoredRun {
    pub(super) attempt: CheckedRun,
    pub(super) options: Vec<(String, String)>,
    /// The command that repeats the run; empty if it is not known.
    pub(super) replay: String,
    /// The faults, if the run has them as events. Otherwise, they follow from the history.
    pub(super) faults: Option<Vec<StoredFault>>,
}

/// Figures of the original run that do not follow from its files. Logs may lack errors of nodes.
const MEASURED: [&str; 4] = ["net", "lateness", "clock", "node-errors"];

/// Returns whether `dir` has the files of a run, also of one of Maelstrom or of a damaged one.
pub(super) fn is_run(dir: &Path) -> bool {
    let files = [
        RunSummary::FILE,
        SCHEDULE,
        results::FILE,
        "history.edn",
        "history.jsonl",
    ];
    files.iter().any(|file| dir.join(file).is_file()) || store::is_unfinished(dir)
}

/// Reads the run in `dir`, which any version of Glomer, Maelstrom or another tool wrote, and checks it
/// with today's checkers. Writes the logs and states of its nodes to `logs`, a new folder. Without
/// that folder, writes nothing, and the run lacks its messages. `workload` is for a run that does not name
/// its own.
///
/// # Errors
/// If a file is missing, cut, damaged or of a newer version. The error names the file.
pub(super) fn read(
    dir: &Path,
    workload: Option<&str>,
    workloads: &Workloads,
    logs: Option<&Path>,
) -> io::Result<StoredRun> {
    logs.map(store::make_dir).transpose()?;
    let folder = Folder {
        dir,
        workloads,
        logs,
    };
    let mut run = match RunSummary::open(dir)? {
        Some(summary) if summary.glomer.is_some() && summary.case.is_none() => {
            folder.read_unscheduled(summary)?
        }
        Some(summary) => folder.read_scheduled(summary)?,
        None if dir.join(events::FILE).exists() => {
            return Err(store::missing(dir, RunSummary::FILE));
        }
        None if dir.join(SCHEDULE).exists() => {
            let run = folder.read_scheduled(RunSummary::default())?;
            // Only the first versions had no such file. It has the objections of a test.
            if stored_verdict(dir)? > Some(run.attempt.validity()) {
                return Err(store::missing(dir, RunSummary::FILE));
            }
            run
        }
        None => folder.read_history(workload)?,
    };
    let own = run.attempt.plan.workload.name().to_owned();
    if let Some(given) = workload.filter(|given| *given != own) {
        let warning =
            format!("-w {given} has no effect, because the run names its workload: {own}.");
        warn(&mut run.attempt.results, warning);
    }
    let stored = RunSummary::read(dir);
    let today = run.attempt.validity().to_string();
    let warning = match (stored.verdict, stored.reason) {
        (Some(then), reason) if then != today => {
            let reason = reason.map(|it| format!(" ({it})")).unwrap_or_default();
            format!(
                "This run was {then} when it was stored{reason}, and is {today} by today's checkers."
            )
        }
        (None, Some(error)) => format!("The stored verdict is not known: {error}"),
        _ => return Ok(run),
    };
    warn(&mut run.attempt.results, warning);
    Ok(run)
}

/// The folder of a run, and what is needed to read it.
struct Folder<'a> {
    dir: &'a Path,
    workloads: &'a Workloads,
    /// The new folder for the logs and states.
    logs: Option<&'a Path>,
}

impl Folder<'_> {
    /// Reads a run of the command or of a `Test`.
    fn read_scheduled(&self, summary: RunSummary) -> io::Result<StoredRun> {
        let (dir, file) = (self.dir, self.dir.join(SCHEDULE));
        let mut schedule = stored_options::schedule(dir)?.schedule;
        let recorded = read_results(self.dir)?;
        let history = self.whole_history(&summary, &recorded)?;
        let is_known = summary.has_workload(&schedule.workload, self.workloads);
        let mut workloads = self.workloads.clone();
        if !is_known {
            let verdict = recorded_verdict(&recorded, &summary);
            workloads.add(stand_in::workload(&schedule.workload, verdict));
        }
        let mut options = stored_options::of_run(dir, &schedule, &workloads)?;
        options.use_recorded_delay(&schedule);
        options.schedule = Some(file.clone());
        let is_of_test = options.program.is_empty();
        // Nothing follows this plan, so it needs no second copy of the operations.
        let operations = std::mem::take(&mut schedule.operations);
        let mut known = schedule.clone();
        schedule.operations = operations;
        // A test may have faults that the command lacks. The history shows them, too.
        known
            .faults
            .retain(|it| crate::internal::replayed(&it.fault).is_ok());
        let plan = options.replay(&workloads, &Arc::new(known));
        let plan = plan.map_err(io::Error::other)?;
        let (journal, faults) = match summary.glomer {
            Some(_) => self.events()?,
            None => (self.read_page(&plan.setting.nodes)?, None),
        };
        let mut run = Run {
            node_errors: self.add_logs(&plan.setting.nodes)?,
            problem: recorded.get("problem").map(Problem::of_results),
            lacks_final_phase: lacks_final_phase(&summary, &recorded),
            timing: timing(&recorded),
            impact: summary.impact.clone().unwrap_or_default(),
            schedule,
            ..Run::recorded(history, journal)
        };
        for reply in &summary.missing_replies {
            run.journal.add_missing_reply(reply.clone());
        }
        if let Some(findings) = summary.findings.clone() {
            options.rules = findings.restore(&mut run);
        }
        match summary
            .findings
            .as_ref()
            .and_then(|it| it.epilogue.as_ref())
        {
            Some(epilogue) => stored_probes::read(dir, epilogue.entries, &mut run)?,
            None => {
                let warnings = items(&recorded, WARNINGS).filter_map(Edn::name);
                run.epilogue.former_doubts = Some(
                    warnings
                        .filter(|it| stored_probes::is_former_doubt(it))
                        .map(str::to_owned)
                        .collect(),
                );
            }
        }
        let facts = StoredFacts {
            summary: &summary,
            recorded: &recorded,
            has_checker: is_known,
        };
        let (mut attempt, is_judged) = facts.judge(plan, run, options);
        if let Some(remedy) = summary.remedy.as_ref().filter(|_| is_judged) {
            let found = what_if::SavingChange::named(&attempt, remedy);
            if let Some(found) = found {
                let found = if is_of_test {
                    found
                } else {
                    found.with_option()
                };
                found.explain(&mut attempt.results);
            }
        }
        if is_known {
            add_recorded(&mut attempt.results, &recorded);
        } else {
            let warning = format!(
                "This command lacks the workload {} of this run, so it shows the stored results. To check \
                 the run again, use `cargo glomer explain` in the crate of the workload.",
                attempt.plan.workload
            );
            warn(&mut attempt.results, warning);
        }
        Ok(StoredRun {
            options: attempt.described(),
            replay: match is_of_test {
                true => test_command(&summary),
                false => attempt.command(Some(&file)),
            },
            attempt,
            faults,
        })
    }

    /// Reads a run whose verdict cannot be computed again: that of a `Cluster` or of `glomer check`, or
    /// one that has not ended.
    fn read_unscheduled(&self, summary: RunSummary) -> io::Result<StoredRun> {
        let recorded = read_results(self.dir)?;
        let history = self.whole_history(&summary, &recorded)?;
        let (journal, faults) = self.events()?;
        let mut run = Run::recorded(history, journal);
        if let Some(findings) = summary.findings.clone() {
            findings.restore(&mut run);
        }
        run.node_errors = self.add_logs(&summary.node_names)?;
        let name = summary.workload.as_deref().unwrap_or_default();
        let mut workloads = self.workloads.clone();
        if workloads.get(name).is_err() {
            workloads.add(stand_in::workload(
                name,
                recorded_verdict(&recorded, &summary),
            ));
        }
        let options = TestOptions::of_case(name, Case::default());
        let mut plan = plan_of_history(&options, &workloads, &summary.node_names)?;
        plan.seed = summary.seed.unwrap_or_default();
        let facts = StoredFacts {
            summary: &summary,
            recorded: &recorded,
            has_checker: false,
        };
        let (attempt, _) = facts.judge(plan, run, options);
        let nodes = summary
            .nodes
            .map(|count| ("nodes".to_owned(), count.to_string()));
        let clock = summary
            .clock
            .clone()
            .map(|clock| ("clock".to_owned(), clock));
        Ok(StoredRun {
            attempt,
            replay: test_command(&summary),
            options: nodes
                .into_iter()
                .chain(clock)
                .chain(summary.options)
                .collect(),
            faults,
        })
    }

    /// Reads a run of Maelstrom or of another tool: a history, and perhaps messages and logs.
    fn read_history(&self, workload: Option<&str>) -> io::Result<StoredRun> {
        let dir = self.dir;
        let file = history_in(dir)
            .ok()
            .filter(|file| file.parent() == Some(dir));
        let file = file.ok_or_else(|| {
            let latest = dir.join("latest");
            let advice = match is_run(&latest) {
                true => format!("Its newest run is {}", latest.display()),
                false => "For a single file, use `glomer check FILE`".to_owned(),
            };
            io::Error::other(format!(
                "{}: not the folder of a run, since it has neither {SCHEDULE} nor a history such as \
                 history.edn. {advice}",
                dir.display()
            ))
        })?;
        let history = self.history(&file)?;
        if history.0.is_empty() {
            let text = "the history has no entries, so the run cannot be checked";
            return Err(store::named(&file)(io::Error::other(text)));
        }
        let stored = CheckOptions::of_folder(dir)?;
        let has_messages = store::has_file(dir, recorded_messages::FILE)?;
        let parent = dir.canonicalize()?;
        let parent = parent.parent().and_then(|it| it.file_name()?.to_str());
        let guessed = objects::guess(&history).map(str::to_owned);
        let name = workload
            .or(stored.workload.as_deref())
            .or(parent.filter(|name| self.workloads.get(name).is_ok()))
            // The messages of a tool may be those of a workload that only resembles a known one.
            .or(guessed.as_deref().filter(|_| !has_messages));
        let name = name.ok_or_else(|| {
            io::Error::other(format!(
                "{}: name the workload of this run with -w",
                dir.display()
            ))
        })?;
        let mut workloads = self.workloads.clone();
        if let (Err(_), Ok(object)) = (workloads.get(name), Object::named(name)) {
            let mut expected = Expected::default();
            if let Some(models) = &stored.consistency_models {
                expected.consistency_models.clone_from(models);
            }
            workloads.add(stand_in::workload(name, object.check(&history, &expected)));
        }
        workloads.get(name).map_err(io::Error::other)?;
        let options = TestOptions::of_case(name, stored.case());
        let RecordedMessages { mut journal, nodes } = match has_messages {
            true => recorded_messages::read(dir)?,
            false => RecordedMessages {
                journal: Journal::default(),
                nodes: self.nodes_with_logs(),
            },
        };
        if !has_messages && stored::has_messages(dir) {
            journal = stored::journal(dir)?;
        }
        let mut described = vec![("workload".to_owned(), name.to_owned())];
        if !nodes.is_empty() {
            described.push(("nodes".to_owned(), nodes.len().to_string()));
        }
        for option in stored.to_args().chunks_exact(2) {
            described.push((
                option[0].trim_start_matches('-').to_owned(),
                option[1].clone(),
            ));
        }
        let run = Run {
            node_errors: self.add_logs(&nodes)?,
            ..Run::recorded(history, journal)
        };
        let plan = plan_of_history(&options, &workloads, &nodes)?;
        let mut attempt = CheckedRun::of(plan, run, options);
        // Only the reasons of the run cite its messages.
        if stored.workload.is_none()
            && let Some(why) = confirm_log(&file, name, attempt.validity(), self.workloads)?
            && !has_messages
        {
            attempt.results.why = why;
        }
        Ok(StoredRun {
            attempt,
            options: described,
            replay: String::new(),
            faults: None,
        })
    }

    fn history(&self, file: &Path) -> io::Result<History> {
        store::has_file(self.dir, file.file_name().unwrap_or_default())?;
        History::open(file)
    }

    /// Reads the history of a run of Glomer, which must have the size that other files state.
    fn whole_history(&self, summary: &RunSummary, recorded: &Edn) -> io::Result<History> {
        let is_own =
            |file: &PathBuf| file.parent() == Some(self.dir) && !file.ends_with(JEPSEN_LOG);
        let file = history_in(self.dir).ok().filter(is_own);
        let file = file.ok_or_else(|| store::missing(self.dir, "history.edn"))?;
        let history = match summary.entries {
            // Readers of histories take an empty file for a mistake.
            Some(0) => History(Vec::new()),
            _ => self.history(&file)?,
        };
        require_whole(&file, &history, summary, recorded)?;
        Ok(history)
    }

    /// Reads the messages and faults, and writes the logs and states.
    fn events(&self) -> io::Result<(Journal, Option<Vec<StoredFault>>)> {
        let Some(logs) = self.logs else {
            return Ok((Journal::default(), None));
        };
        events::read(self.dir, logs).map(|(journal, faults)| (journal, Some(faults)))
    }

    /// Reads the messages, logs and states of a run that an earlier version stored without events.
    fn read_page(&self, nodes: &[String]) -> io::Result<Journal> {
        let Some(logs) = self.logs else {
            return Ok(Journal::default());
        };
        let journal = stored::journal(self.dir)?;
        // Some versions stored the times of log lines only in the page.
        let times = stored::log_times(self.dir)?;
        for node in node_names(nodes) {
            let mut output = NodeOutput::read(self.dir, Path::new(NODE_LOGS), &node)?;
            if let Some((_, times)) = times.iter().find(|(name, _)| name == node.as_str()) {
                output.add_times(times);
            }
            output.write(logs, &node)?;
        }
        Ok(journal)
    }

    /// Links the logs that are not events, such as large ones. Returns the errors in all logs.
    fn add_logs(&self, nodes: &[String]) -> io::Result<NodeErrors> {
        let mut errors = NodeErrors::default();
        for node in node_names(nodes) {
            let name = node.file(Path::new(NODE_LOGS), LOG);
            let written = self.logs.map(|logs| node.file(logs, LOG));
            if let Some(log) = written.as_ref().filter(|log| log.exists()) {
                errors.read(node.as_str(), log)?;
            } else if store::has_file(self.dir, &name)? {
                let stored = self.dir.join(name).canonicalize()?;
                errors.read(node.as_str(), &stored)?;
                written.map(|log| symlink(stored, log)).transpose()?;
            }
        }
        Ok(errors)
    }

    /// Returns the names of the nodes that have a log.
    fn nodes_with_logs(&self) -> Vec<String> {
        let files = fs::read_dir(self.dir.join(NODE_LOGS))
            .into_iter()
            .flatten()
            .flatten();
        let names = files.filter_map(|file| {
            let name = file.file_name().into_string().ok()?;
            let name = name.strip_suffix(LOG)?.strip_suffix('.')?;
            NodeName::of_test(&[name]).is_ok().then(|| name.to_owned())
        });
        let mut names: Vec<String> = names.collect();
        names.sort();
        names
    }
}

/// What a run stored that its history does not show.
struct StoredFacts<'a> {
    summary: &'a RunSummary,
    recorded: &'a Edn,
    /// Whether this command can check the run again. Otherwise, the stored results stay.
    has_checker: bool,
}

impl StoredFacts<'_> {
    /// Judges the run. Nothing else decides the verdict of a run that Glomer stored. Also returns whether
    /// the results are today's.
    fn judge(&self, plan: Plan, run: Run, options: TestOptions) -> (CheckedRun, bool) {
        let mut tested = Tested::of(plan, run, options.availability, options.rules);
        // The checks of a test cannot be repeated without its code.
        let (checks, notes) = self.of_test(&tested);
        tested = tested.with_failed_checks(checks);
        notes.into_iter().for_each(|note| tested.note(note));
        let is_judged: bool = self.has_checker && !self.keeps_results(&tested);
        if !is_judged {
            tested = with_stored_results(tested, self.recorded, self.summary);
        }
        let run = CheckedRun {
            tested,
            options,
            original: None,
        };
        (run, is_judged)
    }

    /// Returns whether the stored verdict rests on something that today's checks cannot repeat: a check of the
    /// entries after the cut, or the rules of progress of an earlier version.
    fn keeps_results(&self, tested: &Tested) -> bool {
        if self.summary.verdict.is_none() {
            return false;
        }
        let checker: Option<Validity> = self.recorded.get("workload").and_then(Validity::of);
        match self
            .summary
            .findings
            .as_ref()
            .and_then(|it| it.epilogue.as_ref())
        {
            Some(epilogue) => epilogue.is_refuted,
            None => {
                Validity::of(self.recorded) != Some(tested.validity())
                    && checker == Some(tested.results.checked.workload.validity())
            }
        }
    }

    /// Returns the failed checks of the test that stored the run, and its notes.
    fn of_test(&self, tested: &Tested) -> (Vec<FailedCheck>, Vec<String>) {
        let observations = self.summary.findings.as_ref();
        if let Some(both) = observations.and_then(|it| it.of_test.clone()) {
            return both;
        }
        // Earlier versions stored one list, which also repeats the problem and the errors of nodes.
        let objections: Vec<String> = self.summary.objections.clone();
        if Validity::of(self.recorded) == Some(Validity::False)
            && tested.validity() != Validity::False
        {
            let check = |text: String| FailedCheck { text, place: None };
            return (objections.into_iter().map(check).collect(), Vec::new());
        }
        let repeated: usize = usize::from(tested.run.problem.is_some())
            + usize::from(tested.failures().any(|it| it.kind == Kind::NodeError));
        (Vec::new(), objections.into_iter().skip(repeated).collect())
    }
}

/// Returns whether `glomer test` or a `Test` stored the run in `dir`.
pub(super) fn is_scheduled(dir: &Path) -> bool {
    dir.join(SCHEDULE).exists() || RunSummary::read(dir).case.is_some()
}

/// Compares a history with the other files of the run in `dir`, as far as they exist. Returns whether the
/// run ended before its final phase was over.
///
/// # Errors
/// If the history is cut, or another file is damaged. The error names the file.
pub(super) fn confirm_history(dir: &Path, file: &Path, history: &History) -> io::Result<bool> {
    let summary = RunSummary::open(dir)?.unwrap_or_default();
    let recorded = match store::has_file(dir, results::FILE)? {
        true => read_results(dir)?,
        false => Edn::Nil,
    };
    require_whole(file, history, &summary, &recorded)?;
    Ok(lacks_final_phase(&summary, &recorded))
}

/// Reads the results that the run in `dir` had when it was stored.
fn read_results(dir: &Path) -> io::Result<Edn> {
    let parse = |text: &str| results::validity(text).and_then(|_| Edn::from_json(text));
    let results = parse_file(dir, results::FILE, parse)?;
    results.ok_or_else(|| store::missing(dir, results::FILE))
}

fn lacks_final_phase(summary: &RunSummary, recorded: &Edn) -> bool {
    let has_ended_early = recorded.get("problem").is_some();
    summary.lacks_final_phase.unwrap_or(has_ended_early)
}

/// Checks that the history in a file has the size that the other files of its run state.
fn require_whole(
    file: &Path,
    history: &History,
    summary: &RunSummary,
    recorded: &Edn,
) -> io::Result<()> {
    let counted = recorded
        .get("stats")
        .and_then(|it| it.get("count")?.as_int());
    let completed = history
        .client_ops()
        .filter(|op| op.kind != OpType::Invoke)
        .count();
    let (what, found, other, stated) = match (summary.entries, counted) {
        (Some(stated), _) => ("entries", history.0.len(), RunSummary::FILE, stated as i64),
        (None, Some(stated)) => ("completed operations", completed, results::FILE, stated),
        (None, None) => return Ok(()),
    };
    if found as i64 == stated {
        return Ok(());
    }
    let verdict = Validity::of(recorded).unwrap_or(Validity::Unknown);
    Err(io::Error::other(format!(
        "{}: the file is cut or changed: it has {found} {what}, but {other} counts {stated}. The \
         stored verdict is {verdict}. To check the file as it is, copy it out of the folder",
        file.display()
    )))
}

/// Returns the names that files can have.
fn node_names(nodes: &[String]) -> impl Iterator<Item = NodeName> {
    nodes.iter().filter_map(|name| name.parse().ok())
}

/// Returns the plan for the check of a history without a schedule.
fn plan_of_history(
    options: &TestOptions,
    workloads: &Workloads,
    nodes: &[String],
) -> io::Result<Plan> {
    let workload = workloads.get(&options.workload).map_err(io::Error::other)?;
    let mut plan = Plan::of(workload.clone(), 1);
    if !nodes.is_empty() {
        plan.setting.nodes = nodes.to_vec();
    }
    // A history does not say which process sent its requests to which node.
    plan.setting.concurrency = 0;
    plan.setting
        .consistency_models
        .clone_from(&options.consistency_models);

    Ok(plan)
}

/// Returns the stored command of a test with each word quoted. Returns an empty text for anything else.
fn test_command(summary: &RunSummary) -> String {
    let words = summary.test_command.as_deref().and_then(shlex::split);
    let words = words.unwrap_or_default();
    let mut quoted = Vec::new();
    for (place, word) in words.iter().enumerate() {
        match word.split_once('=') {
            Some((name @ ("GLOMER_SEED" | "GLOMER_WHAT_IF"), value)) => {
                quoted.push(format!("{name}={}", shell_command(&[value.to_owned()])));
            }
            _ if words[place..].starts_with(&["cargo", "test"].map(str::to_owned)) => {
                quoted.push(shell_command(&words[place..]));
                return quoted.join(" ");
            }
            _ => break,
        }
    }
    String::new()
}

fn timing(recorded: &Edn) -> Timing {
    let clock = recorded.get("clock");
    let text = |key: &str| clock?.get(key)?.name();
    if text("time") != Some("virtual") {
        let lateness = Histogram::new(1).expect("one digit is enough");
        return Timing::Real { lateness };
    }
    let most = clock.and_then(|clock| clock.get("turn-latency-ms")?.as_seq()?.last());
    let most: f64 = most.map_or(0.0, |most| most.to_string().parse().unwrap_or(0.0));
    let turns = clock.and_then(|clock| clock.get("turns")?.as_int());
    Timing::Virtual {
        turn_latency: Duration::try_from_secs_f64(most / 1_000.0).unwrap_or_default(),
        turns: turns.unwrap_or_default().unsigned_abs(),
        unrepeatable: text("unrepeatable").map(str::to_owned),
    }
}

/// Returns the items of the list under a key.
fn items<'a>(map: &'a Edn, key: &str) -> impl Iterator<Item = &'a Edn> + use<'a> {
    map.get(key)
        .and_then(Edn::as_seq)
        .unwrap_or_default()
        .iter()
}

/// Returns the verdict and the reasons in stored results.
fn recorded_verdict(recorded: &Edn, summary: &RunSummary) -> Verdict {
    let mut verdict = Verdict::new(Validity::of(recorded).unwrap_or(Validity::Unknown));
    for (place, stored) in items(recorded, WHY).enumerate() {
        let mut reason = Reason::new(stored.get("what").and_then(Edn::name).unwrap_or_default());
        let operations = items(stored, "operations");
        reason = reason.citing(operations.filter_map(|it| usize::try_from(it.as_int()?).ok()));
        let mut subjects = summary.subjects.get(place).into_iter().flatten();
        for line in items(stored, "because").filter_map(Edn::name) {
            let own = subjects.next().into_iter().flatten();
            reason = reason.because(line, []).about(own.copied());
        }
        reason.name_nodes(items(stored, "nodes").filter_map(Edn::name));
        reason.mark(summary.marked.get(place).into_iter().flatten().copied());
        verdict = verdict.because(reason);
    }
    verdict
}

/// Returns a run with its stored results.
fn with_stored_results(tested: Tested, recorded: &Edn, summary: &RunSummary) -> Tested {
    let mut tested = tested.with_given_verdict(&recorded_verdict(recorded, summary));
    let results = &mut tested.results;
    results.map = recorded.clone();
    results.map.remove("version");
    let warnings = items(recorded, WARNINGS).filter_map(Edn::name);
    results.warnings = warnings.map(str::to_owned).collect();
    tested
}

/// Adds the measured figures and the warnings of the original run.
fn add_recorded(results: &mut Results, recorded: &Edn) {
    for key in MEASURED {
        if let Some(figures) = recorded.get(key) {
            results.map.insert(key, figures.clone());
        }
    }
    let today = std::mem::take(&mut results.warnings);
    let stored = items(recorded, WARNINGS).filter_map(Edn::name);
    for warning in stored.map(str::to_owned).chain(today) {
        warn(results, warning);
    }
}

/// Adds a warning, unless the results have it.
pub(super) fn warn(results: &mut Results, warning: String) {
    if !results.warnings.contains(&warning) {
        results.warnings.push(warning);
    }
    let shown = Edn::vector(results.warnings.iter().map(String::as_str));
    results.map.insert(WARNINGS, shown);
}
