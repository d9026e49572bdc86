//! `glomer explain`: explains a stored run again, also one of another version or machine.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use glomer_runtime::driver::NodeName;

use super::brief::{Paint, brief};
use super::layout::{self, print, print_error};
use super::recorded_messages;
use super::stored_run::{self, StoredRun};
use crate::drivers::logs::{LOG, TIMES};
use crate::drivers::terminal;
use crate::outcome::diagram::diagram_within;
use crate::outcome::results::Ending;
use crate::outcome::summary::Summary;
use crate::report::store::NODE_LOGS;
use crate::report::store::SCHEDULE;
use crate::report::{self, store};
use crate::workloads::Workloads;

/// Folder of today's page, in that of the run.
const EXPLAINED: &str = "explained";

/// Maximum number of network events of a run whose messages appear in the terminal.
const SHORT: usize = 40;

/// The options of `glomer explain`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = Ending::EXIT_CODES)]
pub struct Args {
    /// Directory of the run, of any version of Glomer. The program of the nodes is not needed
    #[arg(value_name = "DIR", default_value = "store/latest")]
    pub dir: PathBuf,

    /// Workload of a run that another tool recorded: a history, and its messages in messages.jsonl
    #[arg(short, long, value_name = "NAME")]
    pub workload: Option<String>,

    /// Print the results as JSON
    #[arg(long)]
    pub json: bool,
}

/// Checks a stored run, prints its results with their explanation, and writes its page.
///
/// # Errors
/// If a file of the run cannot be read, or the page cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let dir = &args.dir;
    let run = match &args.workload {
        Some(workload) if !dir.join(SCHEDULE).exists() => {
            stored_run::read_recorded(dir, workload, workloads)?
        }
        None if dir.join(recorded_messages::FILE).exists() => {
            let text = format!("{}: name the workload of this run with -w", dir.display());
            return Err(io::Error::other(text));
        }
        _ => stored_run::read(dir, workloads)?,
    };
    let page = write_page(dir, &run)?;
    let attempt = run.attempt;
    let ending = attempt.ending();
    if args.json {
        terminal::print(&serde_json::to_string(&attempt.results.map)?)?;
        return Ok(ending.exit_code());
    }
    for warning in &attempt.results.warnings {
        print_error(warning);
    }
    print(&brief(&attempt))?;
    let paint = Paint::of_stdout();
    let why = &attempt.results.why;
    if let Some(problems) = attempt.problems() {
        print(&problems)?;
    }
    if !why.is_empty() {
        print(&format!("{}\n", paint.why(&why.brief())))?;
        if attempt.run.journal.since(0).nth(SHORT).is_none()
            && let Some(diagram) = diagram_within(layout::width(), &attempt.run, &why.messages())
        {
            print(&format!("{diagram}\n"))?;
        }
    }
    print(&paint.closing(&Summary::of(&attempt)))?;
    print_error(&format!("Full report: {}", page.display()));
    Ok(ending.exit_code())
}

/// Writes today's page of a stored run to a folder of its own, since the earlier page is the only
/// place of some messages. Returns the path of the new page.
fn write_page(run: &Path, stored: &StoredRun) -> io::Result<PathBuf> {
    let StoredRun {
        attempt,
        options,
        replay,
    } = stored;
    let has_page = run.join("index.html").exists();
    if has_page {
        add_log_times(run)?;
    }
    let dir = run.join(EXPLAINED);
    store::make_dir(&dir)?;
    attempt.write_report(&dir, "../", options, replay)?;
    if has_page {
        report::copy_links(run, &dir)?;
    }
    Ok(dir.join("index.html"))
}

/// Adds the files with the times of log lines, which some versions stored only in the page.
fn add_log_times(run: &Path) -> io::Result<()> {
    for (node, times) in report::stored::log_times(run)? {
        let Ok(node) = node.parse::<NodeName>() else {
            continue;
        };
        let logs = run.join(NODE_LOGS);
        let file = node.file(&logs, TIMES);
        if file.exists() {
            continue;
        }
        let log = fs::read(node.file(&logs, LOG))?;
        let lines = log.split_inclusive(|byte| *byte == b'\n');
        let ends = lines.scan(0, |end, line| {
            *end += line.len();
            Some(*end)
        });
        let ends: Vec<usize> = ends.collect();
        let last = ends.len().saturating_sub(times.len());
        let marks = times.iter().zip(&ends[last..]);
        let marks: String = marks.map(|(time, end)| format!("{time} {end}\n")).collect();
        store::write(&file, &marks)?;
    }
    Ok(())
}

/// Returns the path of today's page of the run in `dir`, if another version of Glomer wrote its page
/// and the run can be read.
///
/// # Errors
/// If the page cannot be read, or the new one cannot be written.
pub(super) fn todays_page(dir: &Path, workloads: &Workloads) -> io::Result<Option<PathBuf>> {
    let page = dir.join(EXPLAINED).join("index.html");
    let is_current =
        |page: &Path| Ok::<_, io::Error>(report::is_current(&fs::read_to_string(page)?));
    if is_current(&dir.join("index.html"))? || !dir.join(SCHEDULE).exists() {
        return Ok(None);
    }
    if page.exists() && is_current(&page)? {
        return Ok(Some(page));
    }
    write_page(dir, &stored_run::read(dir, workloads)?).map(Some)
}
