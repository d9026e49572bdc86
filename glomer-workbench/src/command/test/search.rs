//! Prints a search of many seeds in virtual time, and stores the runs that fail.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use glomer_checkers_core::internal::capital;
use glomer_test::internal::checks::finding::Identity;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::failed_operations::Failures;
use glomer_test::internal::report::summary::{Repeated, Summary};
use glomer_test::internal::search::{Event, Investigation, Search, Seeds};

use super::job::Job;
use super::saving::Saver;
use super::seeds::while_wanted;
use crate::command::options::Selection;
use crate::command::terminal::brief::print_verdict;
use crate::command::terminal::layout::{fitted, print_error_blocks};
use crate::drivers::progress::Progress;
use crate::drivers::terminal;
use crate::report::store;

/// Maximum number of runs in the store for each kind of failure. The others can be reproduced from
/// their seeds.
const MAX_PER_KIND: u64 = 10;

/// A search until the first failure ends after this many runs if a function has succeeded in none.
const RUNS_WITHOUT_SUCCESS: u64 = 30;

/// Maximum number of kinds of warnings that are shown.
const WARNINGS_SHOWN: usize = 5;

pub(super) fn run(job: &Job<'_>, selection: &Selection, seeds: &Seeds) -> io::Result<Ending> {
    let faults = job.case.nemesis.clone().unwrap_or_default();
    let mut search = job.search(
        Summary::allowing_unreached(&selection.allow_unreached).drawing(&faults),
        selection.until_failure,
    );
    search.shown_per_kind = MAX_PER_KIND;
    let is_in_vain =
        |runs: &Summary| runs.total() >= RUNS_WITHOUT_SUCCESS && runs.tally.shortfall().is_some();
    let indices = while_wanted(seeds)
        .take_while(|_| !selection.until_failure || !is_in_vain(&search.summary()));
    let mut printer = Printer {
        saver: Saver::new(job),
        search: &search,
        total: seeds.total(),
        began: Instant::now(),
        shown: Instant::now(),
        needs_advice: false,
        last_failure: None,
        first_of_kind: BTreeMap::new(),
    };
    let inputs = |index: u64| job.input(seeds.at(index));
    let ended = search.run(indices, &inputs, &mut |event| printer.follow(event));
    let took = printer.began.elapsed();
    let strength =
        ended.and_then(|last| search.strength(&job.case, last.as_ref(), seeds.indices(), &inputs));
    job.progress.clear();
    let strength = strength.inspect_err(|_| printer.flush())?;
    let mut summary = search.summary().clone();
    if summary.tally.is_interrupted {
        job.progress.print_always(&fitted(interruption(&summary)));
        // Ctrl-C is how a search without a limit ends, so it lacks no run.
        summary.tally.is_interrupted = false;
        summary.tally.is_interrupted = seeds.has_limit() || summary.ending() != Ending::Valid;
    }
    job.progress
        .print_always(&fitted(totals(&summary, took).join("\n")));
    printer.explain_shortfall()?;
    if printer.needs_advice {
        job.advise_on_workload()?;
    }
    printer.flush();
    if let Some(strength) = strength {
        job.progress.print_always(&fitted(strength.to_string()));
    }
    if let Some(both) = summary.mixed_failures() {
        job.progress.print_always(&fitted(both));
    }
    if !job.output.json {
        print_verdict(summary.ending(), summary.caveat().as_deref())?;
    }
    Ok(summary.ending())
}

struct Printer<'a> {
    saver: Saver<'a>,
    search: &'a Search<'a>,
    /// Number of runs; `None` without a limit.
    total: Option<u64>,
    began: Instant,
    /// When the progress line last changed.
    shown: Instant,
    /// Whether the nodes may speak another workload.
    needs_advice: bool,
    /// The text of the last kind of failure. It waits for the next kind, so that the search can end with it.
    last_failure: Option<Blocks>,
    /// The folder of the first run of each kind of failure.
    first_of_kind: BTreeMap<Option<Identity>, PathBuf>,
}

fn is_stored(run: &Investigation) -> bool {
    (1..=MAX_PER_KIND).contains(&run.of_its_kind)
}

impl Printer<'_> {
    fn follow(&mut self, mut event: Event<'_>) -> io::Result<()> {
        let job = self.saver.job;
        let is_for_saver = match &event {
            Event::NewKind { .. } => {
                self.flush();
                true
            }
            Event::Judged(run) => is_stored(run),
            Event::Investigated(run) => {
                if job.output.json {
                    terminal::print(&serde_json::to_string(&run.report.results.map)?)?;
                }
                run.of_its_kind == 1
            }
            _ => true,
        };
        if is_for_saver {
            self.saver.follow(&mut event)?;
        }

        let Event::Investigated(run) = event else {
            return Ok(());
        };
        if run.report.has_failed() {
            self.needs_advice |= job.may_speak_another_workload(&run.report);
            self.print_failure(run);
            self.count_unstored(run)?;
        }
        if self.shown.elapsed() >= Progress::INTERVAL || run.report.has_failed() {
            self.shown = Instant::now();
            job.progress.set_activity(self.progress_line());
        }
        Ok(())
    }

    /// Counts a failure for which the store has no room, in the folder of the first one of its kind.
    fn count_unstored(&mut self, run: &Investigation) -> io::Result<()> {
        let first = self.first_of_kind.entry(run.report.identity());
        let first = first.or_insert_with(|| self.saver.dir.clone());
        // The user may have deleted the first run.
        if run.of_its_kind > MAX_PER_KIND && first.exists() {
            store::write_unstored(first, run.of_its_kind - MAX_PER_KIND)?;
        }
        Ok(())
    }

    fn print_failure(&mut self, run: &Investigation) {
        let job = self.saver.job;
        let report = &run.report;
        let is_first = run.of_its_kind == 1;
        let print = |text: String| job.progress.print_always(&fitted(text));
        let problem = match &report.run.problem {
            Some(problem) if report.fails_with_any_seed() => Some(problem),
            _ => None,
        };
        if let Some(problem) = problem {
            print(format!("\n{problem}"));
        }
        if !job.output.quiet {
            let mut line = format!("{}: {}", seed(report), report.main_failure());
            if is_stored(run) {
                line += &format!(", in {}", self.saver.dir.display());
            }
            print(line);
        }
        if is_first && let Some(why) = &report.inquiry.unrepeatable {
            print(format!("seed {}: {why}", report.seed));
        }

        if is_first && problem.is_none() && !job.output.json {
            // The lines of other runs may come in between.
            let failure = self.saver.failure.take();
            self.last_failure = failure.map(|failure| {
                let mut text = Blocks::from(format!("The failure of seed {}:", report.seed));
                text.push(failure);
                text
            });
        }
    }

    fn flush(&mut self) {
        if let Some(failure) = self.last_failure.take() {
            let progress = &self.saver.job.progress;
            progress.above(|| {
                print_error_blocks(&"".into());
                print_error_blocks(&failure);
            });
        }
    }

    /// Prints why the search fails although no run did, and stores a run that shows it.
    fn explain_shortfall(&mut self) -> io::Result<()> {
        let job = self.saver.job;
        let shown = self
            .search
            .show_shortfall(&|seed| job.input(seed), &|event| job.show(&event));
        let Some((shortfall, inquiry)) = shown? else {
            return Ok(());
        };
        let mut lines = vec![format!("\n{}", shortfall.sentence("search"))];
        if let Some(mut report) = inquiry.map(Report::new) {
            let (dir, _) = job.store(&mut report)?;
            self.needs_advice |= job.may_speak_another_workload(&report);
            lines.push(format!("{}, in {}", seed(&report), dir.display()));
            lines.push(Failures::of(&report.run.history).to_string());
            self.last_failure = Some(job.layout(&report, None, &[], &dir));
        }
        for line in lines {
            job.progress.print_unless_empty(&fitted(line));
        }
        Ok(())
    }

    fn progress_line(&self) -> String {
        let runs = self.search.summary();
        let done = runs.total();
        let counts = runs.counts();
        let rate = done as f64 / self.began.elapsed().as_secs_f64();
        let Some(total) = self.total else {
            return format!("{done} runs | {counts} | {rate:.1} per s");
        };
        let left = total.saturating_sub(done) as f64 / rate;
        format!("{done} of {total} runs | {counts} | {rate:.1} per s | {left:.0} s left")
    }
}

/// Says that the search was interrupted, and in which runs.
fn interruption(summary: &Summary) -> String {
    let mut lines = vec![String::new()];
    for (seed, warning) in &summary.interrupted {
        let warning = warning.as_ref().map(|warning| format!(": {warning}"));
        lines.push(format!(
            "seed {seed} was still running{}",
            warning.unwrap_or_default()
        ));
    }
    lines.push("The search was interrupted. Its results until then:".to_owned());
    lines.join("\n")
}

/// Names the seed of a run, with what it drew.
fn seed(report: &Report) -> String {
    let drawn = report.case.drawn.iter().cloned();
    match Vec::from_iter(drawn.chain(report.run.described_choices())).join(", ") {
        drawn if drawn.is_empty() => format!("seed {}", report.seed),
        drawn => format!("seed {} ({drawn})", report.seed),
    }
}

/// Returns the lines with the number of runs, the effects of faults, the warnings, and the kinds of failures.
fn totals(summary: &Summary, took: Duration) -> Vec<String> {
    let seconds = took.as_secs_f64();
    let rate = summary.total() as f64 / seconds;
    let mut lines = vec![
        format!("{summary} ({seconds:.1} s, {rate:.1} per s)"),
        format!("Fault effects: {}", summary.hits),
    ];
    // The first failure may have ended the search before a fault could take effect.
    if summary.failures.is_empty() {
        lines.push(summary.evidence());
        lines.extend(
            summary
                .way_to_services()
                .map(|advice| format!("{}.", capital(advice))),
        );
        lines.extend(summary.untested_syncs().map(str::to_owned));
        lines.extend(
            summary
                .warnings()
                .iter()
                .map(|warning| format!("Warning: {warning}")),
        );
    }
    let warnings = summary.warnings_of_runs();
    lines.extend(
        warnings
            .iter()
            .take(WARNINGS_SHOWN)
            .map(|warning| format!("Warning {warning}")),
    );
    if let more @ 1.. = warnings.len().saturating_sub(WARNINGS_SHOWN) {
        lines.push(format!(
            "{more} more warnings; run a single seed with --seed to see all of its warnings"
        ));
    }
    if let Some(Repeated {
        runs, seed, text, ..
    }) = &summary.unrepeatable
    {
        lines.push(format!(
            "Seeds that may not reproduce their runs: {runs}, first {seed}: {text}"
        ));
    }
    if !summary.failures.is_empty() {
        lines.push(format!("\n{}", summary.kinds_of_failure()));
    }
    lines
}
