//! `glomer explain`: explains a stored run again, even one from another version or machine.

mod steps;

use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use glomer_engine::internal::Workloads;
use glomer_test::internal::case::option;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::report::blocks::Blocks;
use glomer_test::internal::report::diagram::Diagram;
use glomer_test::internal::stored::folder::{self, SCHEDULE, SMALLEST};
use glomer_test::internal::stored::steps::DATA as STEPS;

use crate::command::stored::page::PageOf;
use crate::command::stored::{self, StoredRun, has_related};
use crate::command::terminal::brief::{brief, print_closing, print_denial, print_why};
use crate::command::terminal::layout::{self, print, print_error};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::command::test::saving;
use crate::drivers::terminal;
use crate::report::store::RunDir;

/// Subdirectory of a run for the page that this version builds.
pub(super) const EXPLAINED: &str = "explained";

/// Number of lines up to which further messages fill a diagram.
const DIAGRAM_LINES: usize = 40;

/// The options of `glomer explain`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = Ending::EXIT_CODES)]
pub struct Args {
    /// Run directory, written by any version of Glomer or by Maelstrom. The node program is not
    /// needed
    #[arg(value_name = "DIR", default_value = "store/latest")]
    pub dir: PathBuf,

    /// Workload of a run that another tool recorded. Such a run consists of a history and,
    /// optionally, messages.jsonl
    #[arg(short, long, value_name = "NAME")]
    pub workload: Option<String>,

    /// Print the results as JSON, or with --steps, each step as a line of JSON
    #[arg(long)]
    pub json: bool,

    /// Print all operations, faults and messages, not only those that explain the failure
    #[arg(long, conflicts_with = "json")]
    pub all: bool,

    /// Print only the steps of the nodes, each with all its changes, messages and log lines
    #[arg(long, conflicts_with_all = ["all", "workload"])]
    pub steps: bool,

    /// Print only the steps of this node
    #[arg(long, value_name = "NAME", requires = "steps")]
    pub node: Option<String>,

    /// Print only the steps that changed this field, a part of it or a value around it, such as machine.seq or orders
    #[arg(long, value_name = "PATH", requires = "steps")]
    pub field: Option<String>,

    /// Print only the steps of this function, and of the tasks that it spawned
    #[arg(long, value_name = "NAME", requires = "steps")]
    pub handler: Option<String>,
}

/// Checks a stored run, prints its results with their explanation, and writes its page.
///
/// # Errors
/// If a file of the run cannot be read.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    if args.steps {
        return steps::print(args).map(|()| ExitCode::SUCCESS);
    }
    let (run, page) = read(&args.dir, args.workload.as_deref(), workloads)?;
    let report = run.report;
    let ending = report.ending_alone();
    if args.json {
        terminal::print(&serde_json::to_string(&report.results.map)?)?;
        return Ok(ending.exit_code());
    }
    for warning in &report.results.warnings {
        print_error(warning);
    }
    print(brief(&report))?;
    let why = &report.results.why;
    if let Some(problems) = report.problems() {
        print(&problems)?;
    }
    if args.all {
        print(format!("\n{}\n", Diagram::whole(&report, layout::width())))?;
    }
    if !why.is_empty() {
        if !args.all && report.missed_target().is_none() {
            let diagram = Diagram::of(&report, layout::width());
            print_paragraph(diagram.in_lines(DIAGRAM_LINES, &way_to_all(&args.dir)))?;
        }
        print_paragraph(
            why.turns
                .lines(layout::width())
                .trim_start_matches('\n')
                .into(),
        )?;
        if args.dir.join(STEPS).exists() {
            print_paragraph(Blocks::command(
                "To see all steps:",
                command(&args.dir, &["--steps"]),
            ))?;
        }
        print_why(why.brief())?;
        for trail in &why.trails {
            print_why(trail.to_string())?;
        }
        if let Some(way) = report.way_to_remedy(&std::path::absolute(args.dir.join(SCHEDULE))?) {
            print(&way)?;
        } else if let Some(change) = &why.remedy {
            let command =
                saving::command(&report, &report.case, &args.dir, &option("what_if", change));
            print(Blocks::command("Try it:", command))?;
        }
        print("")?;
    }
    if has_related(&args.dir, SMALLEST) {
        let command = command(&args.dir.join(SMALLEST), &[]);
        print_paragraph(Blocks::command(
            "To see the smallest run that fails in the same way:",
            command,
        ))?;
    }
    print_denial(&report);
    print_closing(&report)?;
    if let Some(page) = page {
        print_error(&format!("Full report: {}", page.display()));
    }
    Ok(ending.exit_code())
}

/// Prints text and an empty line, unless the text is empty.
fn print_paragraph(mut text: Blocks) -> io::Result<()> {
    if text.to_string().is_empty() {
        return Ok(());
    }
    text.push("");
    print(text)
}

/// Says how to see all messages of the run in `dir`.
pub(super) fn way_to_all(dir: &Path) -> Blocks {
    Blocks::command("To see all:", command(dir, &["--all"]))
}

/// Returns the command that explains the run in `dir`.
fn command(dir: &Path, options: &[&str]) -> String {
    let mut words = this_program();
    words.extend(["explain".to_owned(), dir.display().to_string()]);
    words.extend(options.iter().map(|option| (*option).to_owned()));
    shell_command(&words)
}

/// Reads a stored run. Returns it with the path of its page: in its folder, or else in the temporary
/// directory. If neither can be written, the run has no page.
fn read(
    dir: &Path,
    workload: Option<&str>,
    workloads: &Workloads,
) -> io::Result<(StoredRun, Option<PathBuf>)> {
    stored::require_folder(dir, "explain")?;
    let pages = Pages {
        dir,
        workload,
        workloads,
    };
    let refusal = match pages.write_within_run() {
        Err(error) if is_refused_write(&error) => error,
        written => return written.map(|(run, page)| (run, Some(page))),
    };

    match pages.write_elsewhere() {
        Ok((run, page)) => {
            let page_shown = page.display();
            print_error(&format!(
                "The folder of the run cannot be written ({refusal}), so the report is {page_shown}"
            ));
            Ok((run, Some(page)))
        }
        Err(error) if is_refused_write(&error) => {
            let run = stored::load(dir, workload, workloads, None)?;
            print_error(&format!(
                "The run gets no report, and its reasons lack its messages: {error}. Set TMPDIR to a \
                 folder with free space."
            ));
            Ok((run, None))
        }
        Err(error) => Err(error),
    }
}

/// Returns whether an error may go away in another folder.
fn is_refused_write(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::ReadOnlyFilesystem
            | ErrorKind::PermissionDenied
            | ErrorKind::StorageFull
            | ErrorKind::QuotaExceeded
            | ErrorKind::FileTooLarge
    )
}

/// The pages of a run. They go into a separate directory, because an earlier version's page may be
/// the only record of the run's messages.
struct Pages<'a> {
    dir: &'a Path,
    workload: Option<&'a str>,
    workloads: &'a Workloads,
}

impl Pages<'_> {
    fn write_within_run(&self) -> io::Result<(StoredRun, PathBuf)> {
        // A new folder has no links of another person, and a damaged run keeps its last pages.
        let mut new = tempfile::Builder::new();
        let new = new
            .prefix(".glomer-")
            .permissions(Permissions::from_mode(0o777));
        let new = new.tempdir_in(self.dir)?;
        let run = self.write(new.path(), Path::new(".."))?;
        let explained = RunDir::within(self.dir.join(EXPLAINED))?;
        fs::rename(new.path(), explained.path()).map_err(folder::with_path(explained.path()))?;
        Ok((run, explained.path().join("index.html")))
    }

    fn write_elsewhere(&self) -> io::Result<(StoredRun, PathBuf)> {
        let new = tempfile::TempDir::with_prefix("glomer-")?;
        let run = self.write(new.path(), &self.dir.canonicalize()?)?;
        Ok((run, new.keep().join("index.html")))
    }

    /// Writes the pages to `into`, from where `to_run` leads to the run.
    fn write(&self, into: &Path, to_run: &Path) -> io::Result<StoredRun> {
        let page = PageOf {
            dir: self.dir,
            into,
            to_run,
            workloads: self.workloads,
        };
        let run = page.write(self.workload)?;
        for related in [page.write_comparison(&run), page.write_smallest()] {
            if let Err(error) = related {
                print_error(&format!("The report lacks a related run: {error}"));
            }
        }
        Ok(run)
    }
}
