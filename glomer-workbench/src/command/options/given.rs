//! Asks clap which options the user gave.

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches, Id};
use glomer_test::internal::case::{Style, option};

use super::{CaseOptions, Output, Selection, TimeOptions};

/// The options that no printed or stored command repeats as they were typed. `glomer-nats` adds its server without
/// the login, and its cluster even if the environment named it.
const OMITTED: [&str; 3] = ["password", "server", "cluster"];

/// The options that the user gave.
#[derive(Clone, Debug)]
pub struct Given {
    /// Those that describe a run.
    pub case: CaseOptions,
    /// The words of those that neither describe nor select runs, such as `--store`, or `--fresh` of
    /// `glomer-nats`. The command that reproduces a run keeps them.
    pub others: Vec<String>,
}

impl Args for Given {
    fn augment_args(command: Command) -> Command {
        CaseOptions::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        CaseOptions::augment_args_for_update(command)
    }
}

impl FromArgMatches for Given {
    fn from_arg_matches(all: &ArgMatches) -> Result<Given, clap::Error> {
        let of_runs = Selection::augment_args(CaseOptions::augment_args(Command::new("")));
        let (given, others) = typed(all, |id| {
            !has_option(&of_runs, id) && !OMITTED.contains(&id)
        });
        let case = CaseOptions::from_arg_matches(&given)?;
        Ok(Given { case, others })
    }

    fn update_from_arg_matches(&mut self, all: &ArgMatches) -> Result<(), clap::Error> {
        Given::from_arg_matches(all).map(|given| *self = given)
    }
}

/// The options of `glomer test` that say how to run, as opposed to what to test.
#[derive(Clone, Debug)]
pub(in crate::command) struct SharedOptions {
    pub(in crate::command) time: TimeOptions,
    pub(in crate::command) output: Output,
    /// The words of the `output` that the user gave, for printed commands.
    pub(in crate::command) kept: Vec<String>,
}

impl Args for SharedOptions {
    fn augment_args(command: Command) -> Command {
        Output::augment_args(TimeOptions::augment_args(command))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Output::augment_args_for_update(TimeOptions::augment_args_for_update(command))
    }
}

impl FromArgMatches for SharedOptions {
    fn from_arg_matches(all: &ArgMatches) -> Result<SharedOptions, clap::Error> {
        let of_output = Output::augment_args(Command::new(""));
        // The command in a grader's JSON is for a person.
        let (given, kept) = typed(all, |id| has_option(&of_output, id) && id != "json");
        Ok(SharedOptions {
            time: TimeOptions::from_arg_matches(&given)?,
            output: Output::from_arg_matches(all)?,
            kept,
        })
    }

    fn update_from_arg_matches(&mut self, all: &ArgMatches) -> Result<(), clap::Error> {
        SharedOptions::from_arg_matches(all).map(|options| *self = options)
    }
}

fn has_option(command: &Command, id: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_id() == id)
}

/// Returns the matches without their defaults, and the words of the given options that are kept.
fn typed(all: &ArgMatches, is_kept: impl Fn(&str) -> bool) -> (ArgMatches, Vec<String>) {
    let mut given = all.clone();
    let mut kept = Vec::new();
    for id in all.ids().map(Id::as_str) {
        if all.value_source(id) != Some(ValueSource::CommandLine) {
            given.try_clear_id(id).expect("the matches have this id");
        } else if is_kept(id) {
            kept.extend(words(all, id));
        }
    }
    (given, kept)
}

/// Returns the words of a given option. A group of options has none.
fn words(all: &ArgMatches, id: &str) -> Vec<String> {
    if all.try_get_many::<Id>(id).is_ok() {
        return Vec::new();
    }
    if all.try_get_one::<bool>(id).is_ok() {
        return vec![Style::Options.name(id)];
    }
    let values = all.get_raw(id).into_iter().flatten();
    values
        .flat_map(|value| option(id, value.display()))
        .collect()
}

#[cfg(test)]
mod tests {
    use glomer_engine::internal::AnyWorkload;
    use glomer_engine::workloads::TxnListAppend;
    use glomer_test::internal::case::Case;
    use serde_json::to_value;

    use super::*;
    use crate::command::options::TestOptions;

    fn parse(line: &str) -> Given {
        let command = TestOptions::augment_args(Command::new("test"));
        Given::from_arg_matches(&command.get_matches_from(line.split(' '))).unwrap()
    }

    #[test]
    fn options_are_known_however_they_are_typed() {
        let given = parse(
            "test -qw echo --bin b --rate=5 -nn1 -n n2 --test-count 3 --store=-s -- --rate 7 --",
        );
        assert_eq!(given.case.workload.as_deref(), Some("echo"));
        assert_eq!(given.others, ["--quiet", "--store=-s"]);
        let case = given.case.to_case().unwrap();
        assert_eq!(case.options().join(" "), "--bin b --nodes n1,n2 --rate 5");
        assert_eq!(case.args, ["--rate", "7", "--"]);
    }

    #[test]
    fn the_defaults_of_the_help_are_those_of_a_plan() {
        let matches =
            TestOptions::augment_args(Command::new("test")).get_matches_from(["test", "--bin=b"]);
        let of_help = CaseOptions::from_arg_matches(&matches)
            .unwrap()
            .to_case()
            .unwrap();
        let workload = AnyWorkload::new(TxnListAppend::default());
        let [shown, mut used] =
            [of_help, Case::default()].map(|case| case.plan(&workload, 1).unwrap());
        // An omitted --concurrency or --recovery-time differs from a given default, as their help explains.
        used.setting.concurrency = 5;
        used.limits_recovery = true;
        assert_eq!(format!("{shown:?}"), format!("{used:?}"));
    }

    #[test]
    fn a_stored_case_and_its_command_give_the_same_plan_and_the_same_case() {
        let all = "test -w txn-list-append --bin=-node --clock virtual --traced --turn-latency 7.5 \
            --latency 0.3 --latency-dist uniform --delivery on-time --links tcp --nemesis kill,loss \
            --nemesis-interval 1.14 --recovery-time 0.7 --require-progress --require-failover --p-loss 0.1 --p-duplicate 0.25 \
            --rate 33.3 --topology line --key-count 3 --max-txn-length 7 --max-writes-per-key 9 \
            --consistency-models serializable --availability total --always check.sh \
            --partition-services --lose-replies --client-timeout 2.5 --probes false --init-timeout 12 --eventually agree.sh --what-if drop:n1:n2:3 -- --rate 1";
        let workload = AnyWorkload::new(TxnListAppend::default());
        let plan = |case: &Case| format!("{:?}", case.plan(&workload, 1).unwrap());
        for command in [
            all,
            "test --package p",
            "test --package p --nemesis wipe,all,kill",
        ] {
            let given = parse(command).case.to_case().unwrap();
            let stored = to_value(&given).unwrap();
            let read: Case = serde_json::from_value(stored.clone()).unwrap();
            let printed = parse(&read.arguments(&workload, &[]).join(" "));
            for case in [printed.case.to_case().unwrap(), read] {
                assert_eq!(plan(&case), plan(&given));
                assert_eq!(to_value(case).unwrap(), stored);
            }
        }
    }
}
