//! `glomer explain`: explains a stored run again, also one of another version or machine.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::brief::{Paint, brief};
use super::layout::{self, print, print_error};
use super::stored_page::PageOf;
use super::stored_run::{StoredRun, is_run};
use crate::drivers::terminal;
use crate::internal::Workloads;
use crate::outcome::diagram::diagram_within;
use crate::outcome::results::Ending;
use crate::outcome::summary::Summary;
use crate::report::store::{self, RunDir};

/// Folder of today's page, in that of the run.
pub(super) const EXPLAINED: &str = "explained";

/// Maximum number of network events of a run whose messages appear in the terminal.
const SHORT: usize = 40;

/// The options of `glomer explain`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = Ending::EXIT_CODES)]
pub struct Args {
    /// Directory of the run, of any version of Glomer or of Maelstrom. The program of the nodes is not needed
    #[arg(value_name = "DIR", default_value = "store/latest")]
    pub dir: PathBuf,

    /// Workload of a run that another tool recorded: a history, and perhaps its messages in messages.jsonl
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
    let run = write_pages(&args.dir, args.workload.as_deref(), workloads)?;
    let page = args.dir.join(EXPLAINED).join("index.html");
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

/// Reads a stored run, and writes its pages to a folder of their own: the page of an earlier version is
/// the only place of its messages.
fn write_pages(dir: &Path, workload: Option<&str>, workloads: &Workloads) -> io::Result<StoredRun> {
    if !fs::metadata(dir).map_err(store::named(dir))?.is_dir() {
        let file = dir.display();
        let advice = match dir.parent().filter(|parent| is_run(parent)) {
            Some(run) if run != Path::new("") => {
                format!("For its run, use `glomer explain {}`", run.display())
            }
            _ => format!("For a single file, use `glomer check {file}`"),
        };
        return Err(io::Error::other(format!("{file}: not a folder. {advice}")));
    }
    // A new folder has no links of another person, and a damaged run keeps its last pages.
    let mut new = tempfile::Builder::new();
    let new = new
        .prefix(".glomer-")
        .permissions(Permissions::from_mode(0o777));
    let new = new.tempdir_in(dir)?;
    let page = PageOf {
        dir,
        into: new.path(),
        to_run: Path::new(".."),
        workloads,
    };
    let run = page.write(workload)?;
    for related in [page.write_comparison(&run), page.write_smallest()] {
        if let Err(error) = related {
            print_error(&format!("The report lacks a related run: {error}"));
        }
    }
    let explained = RunDir::within(dir.join(EXPLAINED))?;
    fs::rename(new.path(), explained.path()).map_err(store::named(explained.path()))?;
    Ok(run)
}
