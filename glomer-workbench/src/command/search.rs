//! Runs many seeds in virtual time, on all cores, and searches for failures.

use std::collections::BTreeMap;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use std::{fs, io, thread};

use super::attempt::{CheckedRun, RunSetup};
use super::brief::Paint;
use super::layout::{fitted, print};
use super::scratch::Scratch;
use super::search_summary::{SearchSummary, failure_in_words};
use super::seeds::Seeds;
use super::test;
use crate::drivers::process::{cores, stay_on_one_core};
use crate::drivers::progress::Progress;
use crate::drivers::terminal;
use crate::engine::problem::Problem;
use crate::outcome::failures::Failures;
use crate::outcome::results::Ending;
use crate::outcome::search::{Step, Threads, search as run_seeds};
use crate::outcome::summary::{Shortfall, Summary};

/// Maximum number of runs in the store for each kind of failure. The others can be repeated from
/// their seeds.
const MOST_OF_A_KIND: u64 = 10;

/// A search until the first failure ends after this many runs if a function has succeeded in none.
const RUNS_WITHOUT_SUCCESS: u64 = 30;

/// Runs these seeds, stores the runs that fail, and prints the kinds of failures.
///
/// # Errors
/// If the options do not fit together, or files cannot be written or read.
pub(super) fn run(job: &RunSetup<'_>, seeds: &Seeds) -> io::Result<ExitCode> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let jobs = job.options.jobs.unwrap_or(cores);
    let progress = Progress::new(job.options.quiet);
    let search = SeedSearch {
        job,
        progress: &progress,
        summary: Mutex::new(SearchSummary::new(
            seeds.total(),
            Summary::allowing_unreached(&job.options.allow_unreached)
                .drawing(&job.options.faults()),
        )),
        shown: Mutex::new(Instant::now()),
        stored: Mutex::default(),
        needs_advice: AtomicBool::new(false),
        repeated: seeds.get(0),
    };
    let folders = (0..jobs).map(|_| Scratch::new());
    let folders: Vec<Scratch> = folders.collect::<io::Result<_>>()?;
    let places = 0..seeds.total().unwrap_or(u64::MAX);
    let places =
        places.take_while(|_| !job.interrupt.load(Ordering::Relaxed) && !search.is_in_vain());
    let last = run_seeds(
        &search.summary,
        Threads::New(jobs),
        places,
        |thread, place| {
            stay_on_one_core(thread);
            match seeds.get(place) {
                Some(seed) => search.run_seed(seed, folders[thread].path()),
                None => Ok(Step::Skip),
            }
        },
    );
    let ended = last.and_then(|last| {
        last.map_or(Ok(()), |(thread, mut last)| {
            search.add(&mut last, folders[thread].path())
        })
    });
    progress.clear();
    ended?;
    let summary = locked(&search.summary);
    let is_interrupted = job.interrupt.load(Ordering::Relaxed);
    if is_interrupted {
        progress.print_always("\nThe search was interrupted. Its results until then:");
    }
    progress.print_always(&fitted(&summary));
    if let Some(shortfall) = summary.runs.shortfall().filter(|_| !is_interrupted) {
        search.explain(&shortfall, folders[0].path())?;
    }
    drop(folders);
    if search.needs_advice.load(Ordering::Relaxed)
        && let Some(advice) = job.advice_on_workload()?
    {
        progress.print_always(&fitted(advice));
    }
    let (ending, closing) = match is_interrupted {
        true => (
            Ending::Broken,
            Paint::of_stdout().verdict(Ending::Broken, None),
        ),
        false => (
            summary.runs.ending(),
            Paint::of_stdout().closing(&summary.runs),
        ),
    };
    if !job.options.json {
        print(&closing)?;
    }
    Ok(ending.exit_code())
}

/// Returns the settings that the seed drew, for the line of a run.
fn drawn(attempt: &CheckedRun) -> String {
    let settings = Some(attempt.drawn()).filter(|drawn| !drawn.is_empty());
    let all = settings.into_iter().chain(attempt.run.described_choices());
    match all.collect::<Vec<_>>().join(", ") {
        drawn if drawn.is_empty() => drawn,
        drawn => format!(" ({drawn})"),
    }
}

/// Returns the directory of a stored run, for its line.
fn place(dir: Option<PathBuf>) -> String {
    dir.map_or_else(String::new, |dir| format!(", in {}", dir.display()))
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// State that the threads of a search share.
struct SeedSearch<'a> {
    job: &'a RunSetup<'a>,
    progress: &'a Progress,
    summary: Mutex<SearchSummary>,
    /// When the progress line last changed.
    shown: Mutex<Instant>,
    /// Number of runs in the store for each kind of failure.
    stored: Mutex<BTreeMap<String, u64>>,
    /// Whether the nodes may speak another workload.
    needs_advice: AtomicBool,
    /// The seed that runs twice, also if it passes.
    repeated: Option<u64>,
}

impl SeedSearch<'_> {
    /// Returns whether a search until the first failure should end, because its runs show nothing.
    fn is_in_vain(&self) -> bool {
        let runs = &locked(&self.summary).runs;
        self.job.options.until_failure
            && runs.total() >= RUNS_WITHOUT_SUCCESS
            && runs.shortfall().is_some()
    }

    /// Prints why the search fails although no run did, and stores a run that shows it.
    fn explain(&self, shortfall: &Shortfall, logs: &Path) -> io::Result<()> {
        if logs.exists() {
            fs::remove_dir_all(logs)?;
        }
        let mut attempt = self.job.attempt(shortfall.seed, logs, None)?;
        let (_, dir) = self.store(&mut attempt, &shortfall.text, logs)?;
        let needs_advice = self.job.may_speak_another_workload(&attempt);
        self.needs_advice.fetch_or(needs_advice, Ordering::Relaxed);
        let lines = [
            format!("\nThe search fails because {}.", shortfall.text),
            format!("seed {}{}", shortfall.seed, drawn(&attempt) + &place(dir)),
            Failures::of(&attempt.run.history).to_string(),
            attempt.why(),
        ];
        for line in lines {
            self.progress.print_unless_empty(&fitted(line));
        }
        Ok(())
    }

    /// Runs a seed. Unless the run ends the search, prints and stores it.
    fn run_seed(&self, seed: u64, logs: &Path) -> io::Result<Step<CheckedRun>> {
        if logs.exists() {
            fs::remove_dir_all(logs)?;
        }
        let mut progress = self.progress.of_seed(seed);
        let mut attempt = self.job.attempt(seed, logs, Some(&mut progress))?;
        if Some(seed) == self.repeated && !attempt.has_failed() {
            self.job.repeat(&mut attempt, logs)?;
        }
        let problem = attempt.run.problem.as_ref();
        if problem.is_some_and(Problem::is_interruption) {
            return Ok(Step::Skip);
        }
        if attempt.has_failed() && self.job.options.until_failure
            || self.job.fails_with_any_seed(&attempt.run)
        {
            return Ok(Step::Last(attempt));
        }
        self.add(&mut attempt, logs)?;
        Ok(Step::Next(attempt))
    }

    /// Counts a run. Prints it if it failed, or with `--json`.
    fn add(&self, attempt: &mut CheckedRun, logs: &Path) -> io::Result<()> {
        let failure = match attempt.has_failed() {
            true => (self.store_failure(attempt, logs))
                .inspect_err(|_| test::print_verdict(attempt, self.progress))?,
            false => Vec::new(),
        };
        if attempt.has_failed() && self.job.may_speak_another_workload(attempt) {
            self.needs_advice.store(true, Ordering::Relaxed);
        }
        // The lock also keeps the lines of a run together.
        let mut summary = locked(&self.summary);
        summary.count(attempt);
        if self.job.options.json {
            terminal::print(&serde_json::to_string(&attempt.results.map)?)?;
        }
        for text in failure {
            self.progress.print_always(&fitted(text));
        }
        let mut shown = locked(&self.shown);
        if shown.elapsed() >= Progress::INTERVAL {
            *shown = Instant::now();
            self.progress.set_activity(summary.line());
        }
        Ok(())
    }

    /// Stores a failed run, and shrinks the first run of each kind of failure. Returns the texts to print.
    fn store_failure(&self, attempt: &mut CheckedRun, logs: &Path) -> io::Result<Vec<String>> {
        let (options, seed, kind) = (self.job.options, attempt.seed, attempt.main_failure());
        let is_new: bool = !locked(&self.stored).contains_key(&kind);
        if is_new && self.job.can_shrink(attempt) {
            test::announce(attempt, self.progress);
        }
        let (count, dir) = self.store(attempt, &kind, logs)?;
        let smallest = match &dir {
            Some(dir) if count == 1 => self.smallest(attempt, logs, dir)?,
            _ => None,
        };
        let (kind, drawn, place) = (failure_in_words(attempt), drawn(attempt), place(dir));
        let problem = attempt
            .run
            .problem
            .as_ref()
            .filter(|problem| !problem.depends_on_the_seed());
        // The first run of each kind has its reason, also if it could not be shrunk.
        let why = (count == 1 && problem.is_none()).then(|| attempt.why());
        let smallest = smallest.or(why).filter(|_| !options.json);
        let unrepeatable = attempt.run.timing.unrepeatable();
        let texts = [
            problem.map(|problem| format!("\n{problem}")),
            (!options.quiet).then(|| format!("seed {seed}{drawn}: {kind}{place}")),
            smallest.map(|smallest| format!("\n{smallest}\n")),
            unrepeatable.map(|why| format!("seed {seed}: {why}")),
        ];
        Ok(texts.into_iter().flatten().collect())
    }

    /// Stores a run, unless the store has enough of its kind. Returns the number of stored runs of
    /// this kind, and the directory of this one.
    fn store(
        &self,
        attempt: &mut CheckedRun,
        kind: &str,
        logs: &Path,
    ) -> io::Result<(u64, Option<PathBuf>)> {
        // Create one directory at a time, since their names come from the time.
        let mut stored = locked(&self.stored);
        let count = stored.entry(kind.to_owned()).or_insert(0);
        if *count >= MOST_OF_A_KIND {
            return Ok((*count, None));
        }
        *count += 1;
        let dir = self.job.create_dir()?;
        attempt.copy_logs_to(logs, &dir.logs())?;
        attempt.save(&dir, &attempt.command(None))?;
        Ok((*count, Some(dir.path().to_owned())))
    }

    /// Shrinks a run, and describes the smallest one that fails in the same way.
    fn smallest(
        &self,
        attempt: &CheckedRun,
        logs: &Path,
        dir: &Path,
    ) -> io::Result<Option<String>> {
        let threads = if self.job.options.until_failure {
            self.job.options.jobs.unwrap_or_else(cores)
        } else {
            1
        };
        let logs = logs.with_extension("shrink");
        let progress = Progress::new(true);
        let found = self.job.shrink(attempt, &logs, threads, &progress)?;
        self.job.save_smallest(attempt, found, &logs, dir)
    }
}
