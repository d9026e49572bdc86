//! `glomer check`: checks a recorded history of Glomer, Maelstrom, Jepsen or another tool.

mod shown;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::parser::ValueSource;
use glomer_checkers::input::history_in;

use super::layout::{print, print_error};
use super::stored_options::CheckOptions;
use crate::checker::{Availability, Bank, ConsistencyModel};
use crate::drivers::terminal;
use crate::edn::Edn;
use crate::history::{History, Reader};
use crate::objects::{self, Expected, Object};
use crate::outcome::explanation::Explanation;
use crate::outcome::results::Ending;
use crate::outcome::verdicts::{Verdicts, check_history, with_verdict};
use crate::workloads::{LinKv, Setting, Workload, Workloads};

/// The options of `glomer check`. Options with the same names in `glomer test` have the same
/// meaning.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = Ending::EXIT_CODES)]
pub struct Args {
    /// Workload of the history. Default: the one that fits its operations
    #[arg(short, long, value_name = "NAME")]
    pub workload: Option<String>,

    /// Fraction of operations that must succeed: a number from 0 to 1, or total
    #[arg(long, value_name = "EXPECTED")]
    pub availability: Option<Availability>,

    /// Consistency models that transactions must satisfy, separated by commas
    #[arg(
        long,
        value_name = "MODELS",
        value_delimiter = ',',
        default_value = ConsistencyModel::STRICT_SERIALIZABLE.name()
    )]
    pub consistency_models: Vec<ConsistencyModel>,

    /// Total of all accounts of a bank. Default: the total that most reads have
    #[arg(long, value_name = "AMOUNT", allow_negative_numbers = true)]
    pub total_amount: Option<i64>,

    /// Allow balances below zero in a bank
    #[arg(long)]
    pub allow_negative_balances: bool,

    /// Value of each register at the start. Default: none
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial_value: Option<String>,

    /// Key of a field in the entries of the file, such as f=action or value=request.body
    #[arg(long, value_name = "NAME=KEY")]
    pub field: Vec<String>,

    /// Word of the file for an operation or an outcome, such as read=GET or ok=200
    #[arg(long, value_name = "NAME=WORD")]
    pub word: Vec<String>,

    /// Print the results as JSON, with all cases of each anomaly
    #[arg(long)]
    pub json: bool,

    /// File with the history: operations in EDN, JSON or CSV, or a log of Jepsen, also compressed with
    /// gzip. A folder with such a file works, too; - reads standard input
    #[arg(value_name = "FILE")]
    pub history: PathBuf,

    /// Whether the user did not choose the consistency models.
    #[arg(skip)]
    has_default_models: bool,
}

/// Limits the values of `--workload` to the names of these workloads, and of further objects that
/// have a checker.
pub(super) fn with_names(command: clap::Command, workloads: &Workloads) -> clap::Command {
    let own = workloads.iter();
    let own = own.map(|workload| (workload.name(), workload.about()));
    let others = Object::all().iter();
    let others = others.map(|object| (object.name(), object.about()));
    let others = others.filter(|(name, _)| workloads.get(name).is_err());
    let names = own.chain(others).map(|(name, about)| {
        let value = PossibleValue::new(name).help(about);
        match Object::named(name) {
            Ok(object) => value.aliases(object.other_names()),
            Err(_) => value,
        }
    });
    let names: Vec<PossibleValue> = names.collect();
    command.mut_arg("workload", |arg| {
        arg.value_parser(PossibleValuesParser::new(names))
    })
}

impl Args {
    /// Notes which options have their defaults. The options of a stored run replace only these.
    pub(super) fn note_defaults(&mut self, matches: &clap::ArgMatches) {
        let source = matches.value_source("consistency_models");
        self.has_default_models = source == Some(ValueSource::DefaultValue);
    }

    /// Adds the options of the run in a folder that the user did not give, and prints them.
    fn with_options_of_run(mut self, dir: &Path) -> io::Result<Args> {
        let mut stored = CheckOptions::of_folder(dir)?;
        stored
            .consistency_models
            .take_if(|_| !self.has_default_models);
        stored.availability.take_if(|_| self.availability.is_some());
        let words = stored.to_args();
        if !words.is_empty() {
            let (words, file) = (words.join(" "), dir.join(stored.file));
            print_error(&format!("Checking with {words}, from {}", file.display()));
        }
        if let Some(models) = stored.consistency_models {
            self.consistency_models = models;
        }
        self.availability = self.availability.or(stored.availability);
        Ok(self)
    }

    fn expected(&self) -> Expected {
        let mut bank = match self.total_amount {
            Some(total) => Bank::new().total(total),
            None => Bank::new(),
        };
        if self.allow_negative_balances {
            bank = bank.with_negative_balances();
        }
        let mut expected = Expected::default();
        expected
            .consistency_models
            .clone_from(&self.consistency_models);
        expected.bank = bank;
        if let Some(value) = &self.initial_value {
            expected.initial_value = match Edn::parse(value) {
                Ok(Edn::Symbol(_)) | Err(_) => value.as_str().into(),
                Ok(value) => value,
            };
        }
        expected
    }

    fn reader(&self) -> Result<Reader, String> {
        let mut fields = self.field.iter();
        let reader = fields.try_fold(Reader::new(), |reader, field| reader.field(field));
        let mut words = self.word.iter();
        words.try_fold(reader?, |reader, word| reader.word(word))
    }

    /// Checks a history with the workload of this name or, if the command has none, with the
    /// checker for the object of this name. `is_run` says whether the history is that of a run, whose
    /// verdict must stay the same.
    fn check(
        &self,
        name: &str,
        is_run: bool,
        history: &History,
        workloads: &Workloads,
    ) -> Result<Verdicts, String> {
        let object = Object::named(name);
        let workload = workloads.get(name).or_else(|error| match &object {
            Ok(object) => workloads.get(object.name()),
            Err(_) => Err(error),
        });
        if history.client_ops().next().is_none() {
            return Ok(with_verdict(objects::nothing(), history, None));
        }
        match (workload, object) {
            // The checker of the object also knows what stores do that are no nodes.
            (Ok(_), Ok(object)) if object.name() == LinKv::NAME && !is_run => {
                let verdict = object.check(history, &self.expected());
                Ok(with_verdict(verdict, history, self.availability))
            }
            (Ok(workload), _) => {
                let mut setting = Setting::new(1);
                setting.consistency_models = self.consistency_models.clone();
                // A history does not say which process sent its requests to which node.
                setting.concurrency = 0;
                Ok(check_history(
                    workload,
                    &setting,
                    history,
                    self.availability,
                ))
            }
            (Err(_), Ok(object)) => {
                let verdict = object.check(history, &self.expected());
                Ok(with_verdict(verdict, history, self.availability))
            }
            (Err(error), Err(_)) => Err(error),
        }
    }
}

/// Checks the history and prints the results.
///
/// # Errors
/// If the history cannot be read, or the results cannot be written.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let file = history_in(&args.history)?;
    if file != args.history {
        print_error(&format!("Checking {}", file.display()));
    }
    let args = match file.parent().filter(|_| args.history.is_dir()) {
        Some(dir) => &args.clone().with_options_of_run(dir)?,
        None => args,
    };
    let reader = args.reader().map_err(io::Error::other)?;
    let recording = reader.open(&file)?;
    for warning in &recording.warnings {
        print_error(&format!("Warning: {warning}."));
    }
    let mut history = recording.history;
    let run = workload_of_run(&file, workloads);
    let name = match (&args.workload, run) {
        (Some(name), _) => name,
        (None, Some(name)) => name,
        (None, None) => match (objects::guess(&history), history.client_ops().next()) {
            (Some(name), _) => name,
            (None, None) => "",
            (None, Some(op)) => {
                return Err(io::Error::other(format!(
                    "no workload fits the operations of the history, such as `{}`: name the workload \
                     with `--workload`, or the operations with `--word`",
                    op.f
                )));
            }
        },
    };
    if args.workload.is_none() && !name.is_empty() {
        print_error(&format!("Checking as {name}"));
    }
    let object = Object::named(name);
    if object.is_ok_and(|object| object.name() == LinKv::NAME)
        && let Some(key) = key_of(&file)
    {
        objects::with_key(&mut history, &key);
    }
    let checked = args.check(name, run.is_some(), &history, workloads);
    let checked = checked.map_err(io::Error::other)?;
    let mut results = checked.to_edn(&history);
    if args.json {
        terminal::print(&serde_json::to_string_pretty(&results)?)?;
    } else {
        if let Some(note) = shown::shorten(&mut results) {
            print_error(&note);
        }
        print(&results.shown(Edn::RESULTS_WIDTH))?;
    }
    for warning in checked.warnings() {
        print_error(&format!("Warning: {warning}."));
    }
    let why = Explanation::of_history(checked.by_importance()).brief();
    if !why.is_empty() {
        print_error(&why);
    }
    if let Some(error) = checked.workload.error() {
        print_error(&format!("Unknown: {error}."));
    }
    Ok(Ending::of(None, checked.validity()).exit_code())
}

/// Returns the workload of a run in a store, `store/WORKLOAD/TIME/history.edn`.
fn workload_of_run<'a>(path: &Path, workloads: &'a Workloads) -> Option<&'a str> {
    let path = path.canonicalize().ok()?;
    let folder = path.parent()?.parent()?.file_name()?.to_str()?;
    let workload = workloads.get(folder).ok()?;
    Some(workload.name())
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
