//! The arguments of a command, as data from which the commands for other runs are made.

use std::env;

use clap::{Args as _, Command};

use super::TestOptions;
use crate::outcome::case::Case;

/// Separates the options from the arguments of the node.
const END: &str = "--";

/// The arguments of a command, as the user typed them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GivenArguments {
    /// The words before the first option, such as `test`.
    command: Vec<String>,
    options: Vec<GivenOption>,
    /// The arguments of the node.
    node: Vec<String>,
}

/// An option with its value, if it has one.
#[derive(Clone, Debug, PartialEq, Eq)]
struct GivenOption {
    /// The long name of the option, such as `--workload` for `-w`.
    name: String,
    words: Vec<String>,
}

impl GivenArguments {
    /// Reads the arguments of this process.
    pub fn of_this_process() -> GivenArguments {
        GivenArguments::read(env::args().skip(1))
    }

    /// Reads the arguments of a valid command.
    pub(in crate::command) fn read(words: impl IntoIterator<Item = String>) -> GivenArguments {
        let known = TestOptions::augment_args(Command::new(""));
        let mut words = words.into_iter();
        let mut read = GivenArguments::default();
        for word in words.by_ref().take_while(|word| word != END) {
            if word.starts_with('-') {
                read.options.push(GivenOption {
                    name: long_name(&known, &word),
                    words: vec![word],
                });
            } else if let Some(option) = read.options.last_mut() {
                option.words.push(word);
            } else {
                read.command.push(word);
            }
        }
        read.node = words.collect();
        read
    }

    /// Returns the arguments with which a user would repeat a case.
    pub(super) fn of_case(workload: &str, case: &Case) -> GivenArguments {
        let mut arguments = GivenArguments {
            command: vec!["test".to_owned()],
            options: Vec::new(),
            node: case.args.clone(),
        };
        arguments.add("--workload", workload);
        for (name, value) in case.options() {
            arguments.add(&format!("--{name}"), value);
        }
        arguments
    }

    /// Returns the words of the command.
    pub(in crate::command) fn to_words(&self) -> Vec<String> {
        let options = self.options.iter().flat_map(|option| &option.words);
        let mut words: Vec<String> = self.command.iter().chain(options).cloned().collect();
        if !self.node.is_empty() {
            words.push(END.to_owned());
            words.extend_from_slice(&self.node);
        }
        words
    }

    /// Returns the long names of the options.
    pub(in crate::command) fn names(&self) -> impl Iterator<Item = &str> {
        self.options.iter().map(|option| option.name.as_str())
    }

    /// Adds an option with its value.
    pub(in crate::command) fn add(&mut self, name: &str, value: impl ToString) {
        let value = value.to_string();
        self.options.push(GivenOption {
            name: name.to_owned(),
            words: match value.starts_with('-') {
                true => vec![format!("{name}={value}")],
                false => vec![name.to_owned(), value],
            },
        });
    }

    /// Removes these options with their values.
    pub(in crate::command) fn remove(&mut self, names: &[&str]) {
        self.options
            .retain(|option| !names.contains(&option.name.as_str()));
    }
}

/// Returns the long name of the option with which a word starts: `-n` and `-nn1` are `--node`.
fn long_name(known: &Command, word: &str) -> String {
    let mut known = known.get_arguments();
    let found = match word.strip_prefix("--") {
        Some(long) => {
            let long = long.split('=').next().unwrap_or_default();
            let mut aliased = known.filter(|arg| arg.get_all_aliases().is_some());
            let has_alias = |arg: &&clap::Arg| {
                let aliases = arg.get_all_aliases().unwrap_or_default();
                aliases.contains(&long)
            };
            aliased
                .find(has_alias)
                .and_then(clap::Arg::get_long)
                .unwrap_or(long)
        }
        None => {
            let short = word.chars().nth(1);
            let arg = known.find(|arg| short.is_some() && arg.get_short() == short);
            arg.and_then(clap::Arg::get_long).unwrap_or_default()
        }
    };
    format!("--{found}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(command: &str) -> GivenArguments {
        GivenArguments::read(command.split(' ').map(str::to_owned))
    }

    #[test]
    fn options_are_known_by_their_long_names_and_stay_as_typed() {
        let command = "test -w echo --rate=5 -nn1 -n n2 --test-count 3 --quiet -- --rate 7 --";
        let mut arguments = read(command);
        assert_eq!(arguments.to_words().join(" "), command);
        let names = [
            "--workload",
            "--rate",
            "--node",
            "--node",
            "--runs",
            "--quiet",
        ];
        assert!(arguments.names().eq(names));

        arguments.remove(&["--node", "--rate", "--runs"]);
        arguments.add("--seed", 7);
        let changed = "test -w echo --quiet --seed 7 -- --rate 7 --";
        assert_eq!(arguments.to_words().join(" "), changed);
    }
}
