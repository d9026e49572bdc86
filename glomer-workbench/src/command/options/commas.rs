//! Finds lists that have a space in place of a comma, as in `--nemesis partition kill`.
//!
//! As under Maelstrom, the word after the space is an argument for the nodes, so the parser accepts it.

use glomer_checkers_core::checker::ConsistencyModel;
use glomer_runtime::driver::NodeName;
use glomer_test::internal::case::{Case, forms};

/// Says whether a word can be an item of a list.
type Fits = fn(&str) -> bool;

/// A list that lacks some of its items.
pub(in crate::command) struct MissingCommas {
    /// The words that were meant as items.
    words: String,
    option: String,
    /// The list with these items.
    list: String,
}

impl MissingCommas {
    /// Returns the lists of a case into which some of the bare words would fit.
    pub(in crate::command) fn find(case: &Case, bare: &[String]) -> Vec<MissingCommas> {
        let single = |names: &Option<Vec<String>>| names.clone().filter(|names| names.len() == 1);
        let lists: [(Case, Fits); 4] = [
            (
                Case {
                    nemesis: case.nemesis.clone(),
                    ..Case::default()
                },
                |item| forms::fault_set(item).is_ok(),
            ),
            (
                Case {
                    consistency_models: case.consistency_models.clone(),
                    ..Case::default()
                },
                |item| item.parse::<ConsistencyModel>().is_ok(),
            ),
            (
                Case {
                    nodes: single(&case.nodes),
                    ..Case::default()
                },
                is_node_name,
            ),
            (
                Case {
                    client_nodes: single(&case.client_nodes),
                    ..Case::default()
                },
                is_node_name,
            ),
        ];

        let mut bare: Vec<&str> = bare.iter().map(String::as_str).collect();
        let mut found = Vec::new();
        for (given, fits) in lists {
            let [option, list] = &given.options()[..] else {
                continue;
            };
            let words: Vec<&str> = bare
                .extract_if(.., |word| items(word, fits).is_some())
                .collect();
            let added: Vec<&str> = words
                .iter()
                .filter_map(|word| items(word, fits))
                .flatten()
                .collect();
            if !added.is_empty() {
                found.push(MissingCommas {
                    words: words.join(" "),
                    option: option.clone(),
                    list: format!("{list},{}", added.join(",")),
                });
            }
        }
        found
    }

    pub(in crate::command) fn error(&self) -> String {
        let MissingCommas {
            words,
            option,
            list,
        } = self;
        format!(
            "`{words}` is not part of {option}, so it would not be tested. Type {option} {list}, with commas and \
             without spaces. If it is an argument for the nodes, put it after `--`."
        )
    }
}

/// Returns the items of a word if each fits a list, perhaps without the `s` of a plural.
fn items(word: &str, fits: Fits) -> Option<Vec<&str>> {
    let spelt = |item| {
        let singular = str::strip_suffix(item, 's');
        [item].into_iter().chain(singular).find(|item| fits(item))
    };
    word.split(',')
        .filter(|item| !item.is_empty())
        .map(spelt)
        .collect()
}

fn is_node_name(item: &str) -> bool {
    item.parse::<NodeName>().is_ok()
}
