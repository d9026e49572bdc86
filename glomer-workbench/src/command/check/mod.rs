//! `glomer check`: checks a recorded history of Glomer, Maelstrom, Jepsen or another tool.
//!
//! A run that Glomer stored is judged as a whole, with its nodes and probes (`stored`). Any other
//! input, or a run with options that need another checker, is judged by its history file alone
//! (`check_file`).

mod caveats;
pub(super) mod checker;
mod options;
mod page;
mod shown;
mod stored;

use std::fs;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::process::ExitCode;

use glomer_checkers::history::Recording;
use glomer_checkers::input::history_in;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::{Name, VerdictExt};
use glomer_checkers_core::objects::{self, Object};
use glomer_engine::internal::{AnyWorkload, Workloads};
use glomer_engine::workloads::{LinKv, Workload};
use glomer_test::internal::checks::verdicts::{Verdicts, WHY};
use glomer_test::internal::explanation::Explanation;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::stored::summary::RunSummary;

use self::checker::Checker;
use self::page::Page;
use crate::command::stored::settings::{self, CheckOptions};
use crate::command::stored::upgrade::maelstrom_crash;
use crate::command::terminal::brief::print_verdict;
use crate::command::terminal::layout::{print, print_error};
use crate::command::terminal::speed::note_if_unoptimised;
use crate::drivers::terminal;

pub use self::options::Args;
pub(super) use self::options::with_names;
pub(super) use self::page::is_of_check;

/// Size of a history file from which an unoptimised check takes seconds.
const LONG_HISTORY_BYTES: u64 = 1 << 20;

/// Checks the history and prints the results.
///
/// # Errors
/// If the history cannot be read, its verdict depends on a guess, or the results cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    if let Some(dir) = &args.report {
        page::require_free(dir)?;
    }
    let size = history_in(&args.history).and_then(fs::metadata);
    if size.is_ok_and(|file| file.len() >= LONG_HISTORY_BYTES) {
        note_if_unoptimised();
    }

    if let Some((dir, report)) = stored::run_of(args, workloads)? {
        return stored::check(&dir, &report, args);
    }
    let file = history_in(&args.history)?;
    if file != args.history {
        print_error(&format!("Checking {}", file.display()));
    }
    let folder = if args.history.is_dir() {
        file.parent()
    } else {
        None
    };
    match folder {
        Some(dir) if page::is_report(dir) => Err(io::Error::other(format!(
            "{}: this is a report of `glomer check`. Check the log itself, or show the report \
             with `glomer explain`",
            dir.display()
        ))),
        Some(dir) => check_file(&file, &args.clone().with_options_of_run(dir)?, workloads),
        None => check_file(&file, args, workloads),
    }
}

/// Reads a history file, chooses its checker, checks it, and reports the verdict.
fn check_file(file: &Path, args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let Input {
        recording,
        workload,
        is_run,
        lacks_final_phase,
    } = Input::read(file, args, workloads)?;

    let checker = Checker::new(workload, args.requirements(is_run), &recording, workloads)
        .map_err(io::Error::other)?;
    let mut mapping = recording.mapping();
    mapping.insert(0, ("model", checker.model(&recording.history)));
    if recording.history.client_ops().next().is_some() {
        print_mapping(&format!("Checking as {workload}"), &mapping);
    }

    let mut verdicts = checker.check(&recording.history);
    // The reader may have guessed what a field means. No verdict may depend on such a guess.
    let confirmation = checker.confirm(&recording, &verdicts);
    if lacks_final_phase {
        stored::excuse(&mut verdicts);
    }

    let mut warnings = recording.warnings.clone();
    let run_dir = if is_run || args.history.is_dir() {
        file.parent()
    } else {
        None
    };
    let mut crash = run_dir.map(maelstrom_crash).transpose()?.flatten();
    if let Some(crash) = crash.take_if(|_| !args.history.is_dir()) {
        warnings.push(format!(
            "this verdict is only about the history. Its run was not completed, because {}",
            crash.headline()
        ));
    }
    if let Some(crash) = &crash {
        stored::add_crash(&mut verdicts, crash);
    }
    let ending = Ending::of(crash.as_ref(), verdicts.validity());
    if let Err(error) = &confirmation {
        // The error already quotes the warning about its guess.
        warnings.retain(|warning| !error.contains(warning));
    }
    print_warnings(&warnings);
    let hint = confirmation.map_err(|error| file_error(file, &error))?;

    // A run's page numbers its operations, so its reasons cite these numbers instead of the file.
    let cites_file = !is_run;
    print_answer(
        args,
        &recording,
        &verdicts,
        ending,
        hint.as_slice(),
        cites_file,
    )?;
    if let Some(dir) = &args.report {
        warnings.extend(hint);
        let page = Page {
            file,
            workload,
            mapping,
            warnings,
        };
        let path = page.write(dir, recording, &verdicts)?;
        print_error(&format!("Full report: {}", path.display()));
    }
    if is_run && let Some(dir) = file.parent() {
        warn_if_stored_verdict_differs(dir, &verdicts);
    }
    Ok(ending.exit_code())
}

/// A parsed history file, and what the options and the files beside it say about it.
struct Input<'a> {
    recording: Recording,
    /// From `--workload`, or else from the stored run, or else inferred from the operations.
    workload: &'a str,
    /// Whether the file belongs to a stored run that names its workload.
    is_run: bool,
    /// Whether the run ended early, so that values may still have been in flight.
    lacks_final_phase: bool,
}

impl<'a> Input<'a> {
    fn read(file: &Path, args: &'a Args, workloads: &'a Workloads) -> io::Result<Self> {
        let mut recording = args.reader().map_err(io::Error::other)?.open(file)?;
        let is_custom_log = recording.is_own_log();
        let stored_workload = if is_custom_log {
            None
        } else {
            workload_of_run(file, args, workloads)
        };
        let is_run = stored_workload.is_some();
        if is_run && recording.is_cut() {
            let error = "the history of this run is truncated: copy the whole file";
            return Err(file_error(file, error));
        }
        let lacks_final_phase = stored::lacks_final_phase(file, &recording.history)?;

        let named = args.workload.as_deref().or(stored_workload);
        let Some(workload) = named.or_else(|| guess(&recording.history)) else {
            print_mapping("Read", &recording.mapping());
            print_warnings(&recording.warnings);
            return Err(file_error(file, &no_workload(args, &recording)));
        };

        // A run records only definite failures, and a custom workload reads its own keys.
        if is_run || workloads.get(workload).is_ok_and(AnyWorkload::is_custom) {
            recording.trust();
        }
        // In Jepsen's per-key histories, only the directory name has the key.
        if !is_custom_log
            && Object::named(workload).is_ok_and(|object| object.name() == LinKv::NAME)
            && let Some(key) = key_of(file)
        {
            objects::with_key(&mut recording.history, &key);
        }
        Ok(Input {
            recording,
            workload,
            is_run,
            lacks_final_phase,
        })
    }
}

fn file_error(file: &Path, error: &str) -> io::Error {
    io::Error::other(format!("{}: {error}", file.display()))
}

fn warn_if_stored_verdict_differs(dir: &Path, verdicts: &Verdicts) {
    if let Some(stored) = RunSummary::read(dir).verdict
        && stored != verdicts.validity().to_string()
    {
        print_warnings(&[format!(
            "this verdict is only about the history. The whole run, with its nodes and probes, was \
             {stored}; see `glomer explain`"
        )]);
    }
}

fn print_mapping(heading: &str, mapping: &[(&str, String)]) {
    let lines: Vec<String> = mapping
        .iter()
        .map(|(label, text)| format!("{label}: {text}"))
        .collect();
    print_error(&format!("{heading}\n  {}", lines.join("\n  ")));
}

fn print_warnings(warnings: &[String]) {
    for warning in warnings {
        print_error(&format!("Warning: {warning}."));
    }
}

/// Prints the reasons. Standard output gets the results for a program, or a sentence for a person.
fn print_answer(
    args: &Args,
    recording: &Recording,
    checked: &Verdicts,
    ending: Ending,
    hints: &[String],
    cites_file: bool,
) -> io::Result<()> {
    let cited = |text: &str| {
        if cites_file {
            recording.cite(text)
        } else {
            text.to_owned()
        }
    };
    let explanation = Explanation::of_history(checked.by_importance());
    let why = if cites_file {
        let cited = explanation
            .clone()
            .map_reasons(|reason| recording.cite_reason(reason));
        cited.brief()
    } else {
        explanation.brief()
    };
    let results = || {
        let mut results = checked.to_edn(&recording.history);
        if cites_file {
            recording.cite_times(&mut results);
            let annotated = explanation.map_reasons(|reason| recording.annotate_reason(reason));
            if let Some(why) = annotated.to_edn() {
                results.insert(WHY, why);
            }
        }
        results
    };
    let is_for_person = io::stdout().is_terminal() && !args.json;
    let is_explained =
        ending == Ending::Valid || !why.is_empty() || checked.workload.error().is_some();
    if args.json {
        terminal::print(&serde_json::to_string_pretty(&results())?)?;
    } else if !is_for_person || !is_explained {
        let mut results = results();
        if let Some(note) = shown::shorten(&mut results) {
            print_error(&note);
        }
        print(results.shown(Edn::RESULTS_WIDTH))?;
    }
    print_warnings(&checked.warnings().map(cited).collect::<Vec<String>>());
    if !why.is_empty() {
        print_error(&why);
    }
    if let Some(error) = checked.workload.error() {
        print_error(&format!("Unknown: {}.", cited(error)));
    }
    print_warnings(hints);
    if !is_for_person {
        return Ok(());
    }
    print_verdict(ending, caveat(recording, checked).as_deref())
}

/// Returns what a valid verdict would hide.
fn caveat(recording: &Recording, checked: &Verdicts) -> Option<String> {
    let of_checker = checked.stats.warnings().first().map(String::as_str);
    Some(Name::UnclearLog.after(of_checker.or(recording.caveat())?))
}

/// Returns the workload that fits the operations. Any workload fits a history without operations.
fn guess(history: &History) -> Option<&'static str> {
    let is_empty = history.client_ops().next().is_none();
    objects::guess(history).or(is_empty.then_some(LinKv::NAME))
}

fn no_workload(args: &Args, recording: &Recording) -> String {
    let words = if args.strict {
        ", and keep only its operations"
    } else {
        ", or the operations with `--word NAME=WORD`. `--word fault=WORD` leaves an operation out"
    };
    let history = &recording.history;
    let mut ops = history.client_ops();
    let unknown = ops.find(|op| !objects::is_known_function(&op.f));
    let example = unknown.or(history.client_ops().next()).map(|op| {
        let location = recording.cite(&format!("(operation {})", op.index));
        format!("`{}` {location}", op.f)
    });
    format!(
        "no workload fits the operations of the history, such as {}: name the workload with \
         `--workload`{words}{}",
        example.unwrap_or_default(),
        recording.questions()
    )
}

/// Returns the workload if the file is the history of a run, whose other files name the workload.
fn workload_of_run<'a>(file: &Path, args: &Args, workloads: &'a Workloads) -> Option<&'a str> {
    let file = file.canonicalize().ok()?;
    let dir = file.parent()?;
    let name = file.file_name()?.to_str()?;
    if !name.starts_with("history.") || page::is_report(dir) {
        return None;
    }
    let summary = RunSummary::open(dir).ok().flatten().unwrap_or_default();
    let name = (summary.workload.clone())
        .or_else(|| Some(settings::schedule(dir).ok()?.workload))
        .or_else(|| CheckOptions::from_dir(dir, &args.given()).ok()?.workload)?;
    let workload = workloads.get(&name).ok()?;
    (summary.has_workload(&name, workloads)).then_some(workload.name())
}

/// Returns the key of a history that Jepsen's independent checker stored in a directory for each
/// key.
fn key_of(path: &Path) -> Option<Edn> {
    let path = path.canonicalize().ok()?;
    let mut above = path.parent()?.components().rev();
    let key = above.next()?.as_os_str().to_str()?;
    let kept = above.next()?.as_os_str() == "independent";
    kept.then(|| Edn::parse(key).unwrap_or_else(|_| key.into()))
}
