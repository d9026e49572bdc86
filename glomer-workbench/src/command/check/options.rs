//! The options of `glomer check`.

use std::io;
use std::path::{Path, PathBuf};

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::parser::ValueSource;
use glomer_checkers::history::Reader;
use glomer_checkers_core::checker::{Availability, Bank, ConsistencyModel};
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::objects::{Expected, NilRead, Object};
use glomer_engine::internal::Workloads;
use glomer_engine::workloads::{LinKv, Workload};
use glomer_test::internal::case::{Case, forms};
use glomer_test::internal::judge::Ending;

use super::checker::Requirements;
use crate::command::stored::settings::CheckOptions;
use crate::command::terminal::layout::print_error;

/// The options of `glomer check`. Options with the same names in `glomer test` have the same
/// meaning.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = Ending::EXIT_CODES)]
pub struct Args {
    /// Workload to check against. Default: inferred from the operations
    #[arg(short, long, value_name = "NAME")]
    pub workload: Option<String>,

    /// Fraction of operations that must succeed: a number from 0 to 1, a ratio such as 9/10, or total
    #[arg(long, value_name = "EXPECTED", value_parser = forms::availability)]
    pub availability: Option<Availability>,

    /// Consistency models that transactions or registers must satisfy, separated by commas. For a
    /// queue, linearizable checks the order
    #[arg(
        long,
        value_name = "MODELS",
        value_delimiter = ',',
        default_value = ConsistencyModel::STRICT_SERIALIZABLE.name()
    )]
    pub consistency_models: Vec<ConsistencyModel>,

    /// Expected sum of all bank balances. Default: the sum in the first read
    #[arg(long, value_name = "AMOUNT", allow_negative_numbers = true)]
    pub total_amount: Option<i64>,

    /// Allow negative bank balances
    #[arg(long)]
    pub allow_negative_balances: bool,

    /// Initial value of each register. Default: none
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial_value: Option<String>,

    /// Let each register begin with any value, as in a store that was not empty
    #[arg(long, conflicts_with = "initial_value")]
    pub unknown_initial_values: bool,

    /// What a read of nil from a register means: the register was empty, or the result is unknown, as in
    /// Knossos. Default: ask if the history leaves that open and the verdict depends on it
    #[arg(long, value_name = "MEANING", value_parser = nil_read())]
    pub nil_reads: Option<NilRead>,

    /// Accept only the strict format, one JSON line per whole operation, and guess nothing
    #[arg(long, conflicts_with_all = ["field", "word"])]
    pub(super) strict: bool,

    /// Map a field to its key in the file's entries, such as f=action or value=request.body
    #[arg(long, value_name = "NAME=KEY")]
    pub field: Vec<String>,

    /// Map an operation or outcome to the file's word for it, such as read=GET or ok=200
    #[arg(long, value_name = "NAME=WORD")]
    pub word: Vec<String>,

    /// Print the results as JSON, with all cases of each anomaly
    #[arg(long)]
    pub json: bool,

    /// Write an HTML report with the explanation and each client's operations to this directory
    #[arg(long, value_name = "DIR")]
    pub report: Option<PathBuf>,

    /// History file: EDN, JSON, CSV or a Jepsen log, optionally gzipped. May also be a directory
    /// that contains such a file, or - for standard input
    #[arg(value_name = "FILE")]
    pub history: PathBuf,

    /// Whether the user did not choose the consistency models.
    #[arg(skip)]
    pub(super) has_default_models: bool,
}

fn nil_read() -> impl TypedValueParser<Value = NilRead> {
    PossibleValuesParser::new(["empty", "unknown"]).map(|meaning| match meaning.as_str() {
        "empty" => NilRead::Empty,
        _ => NilRead::Unknown,
    })
}

/// Limits the values of `--workload` to the names of these workloads, and of further objects that
/// have a checker.
pub(in crate::command) fn with_names(
    command: clap::Command,
    workloads: &Workloads,
) -> clap::Command {
    let registered = workloads.iter();
    let registered = registered.map(|workload| (workload.name(), workload.about()));
    let others = Object::all().iter();
    let others = others.map(|object| (object.name(), object.about()));
    let others = others.filter(|(name, _)| workloads.get(name).is_err());
    let names = registered.chain(others).map(|(name, about)| {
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
    pub(in crate::command) fn note_defaults(&mut self, matches: &clap::ArgMatches) {
        let source = matches.value_source("consistency_models");
        self.has_default_models = source == Some(ValueSource::DefaultValue);
    }

    /// Returns whether an option asks for a check that no run of this workload makes.
    pub(super) fn needs_other_checker(&self, workload: &str) -> bool {
        !self.has_default_models && workload == LinKv::NAME
            || self.total_amount.is_some()
            || self.allow_negative_balances
            || self.initial_value.is_some()
            || self.unknown_initial_values
            || self.nil_reads.is_some()
            || self.strict
            || !self.field.is_empty()
            || !self.word.is_empty()
    }

    /// Returns the given options that replace those of a run.
    pub(super) fn given(&self) -> Case {
        Case {
            availability: self.availability,
            consistency_models: (!self.has_default_models).then(|| self.consistency_models.clone()),
            ..Case::default()
        }
    }

    /// Adds the options of the run in a folder that the user did not give, and prints them.
    pub(super) fn with_options_of_run(mut self, dir: &Path) -> io::Result<Args> {
        let stored = CheckOptions::from_dir(dir, &self.given())?;
        let words = stored.case().options();
        if !words.is_empty() {
            let words = words.join(" ");
            let file = dir.join(stored.file);
            print_error(&format!("Checking with {words}, from {}", file.display()));
        }
        if let Some(models) = stored.consistency_models {
            self.consistency_models = models;
        }
        self.availability = self.availability.or(stored.availability);
        Ok(self)
    }

    /// `is_run` says whether the history belongs to a stored run that names its workload.
    pub(super) fn requirements(&self, is_run: bool) -> Requirements {
        Requirements {
            expected: self.expected(),
            availability: self.availability,
            has_models: !self.has_default_models,
            has_bank: self.total_amount.is_some() || self.allow_negative_balances,
            is_run,
            is_guessed: self.workload.is_none() && !is_run,
        }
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
        expected.nil_reads = self.nil_reads;
        expected.unknown_initial_values = self.unknown_initial_values;
        expected.is_initial_value_given = self.initial_value.is_some();
        if let Some(value) = &self.initial_value {
            expected.initial_value = match Edn::parse(value) {
                _ if value == "null" => Edn::Nil,
                Ok(Edn::Symbol(_)) | Err(_) => value.as_str().into(),
                Ok(value) => value,
            };
        }
        expected
    }

    pub(super) fn reader(&self) -> Result<Reader, String> {
        if self.strict {
            return Ok(Reader::strict());
        }
        let mut fields = self.field.iter();
        let reader = fields.try_fold(Reader::new(), |reader, field| reader.field(field));
        let mut words = self.word.iter();
        words.try_fold(reader?, |reader, word| reader.word(word))
    }
}
