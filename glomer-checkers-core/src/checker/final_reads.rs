//! Runs whose final phase was inconclusive.

use std::collections::BTreeSet;

use crate::history::typed::TypedHistory;
use crate::verdict::Reason;
use crate::verdict::name::Name;
use crate::words::listed;

/// Maximum number of nodes that the reason names.
const MAX_NAMED: usize = 8;

/// Returns the reason for a history whose final reads all failed. Such a history does not show what
/// the nodes hold in the end.
pub(super) fn all_failed<Op, Output>(history: &TypedHistory<Op, Output>) -> Option<Reason> {
    let mut asked = Vec::new();
    for read in history.iter().filter(|operation| operation.is_final) {
        if read.output().is_some() {
            return None;
        }
        asked.push(read.process);
    }
    if asked.is_empty() {
        return None;
    }
    let nodes = BTreeSet::from_iter(asked.iter().map(|process| history.who(*process)));
    let mut named: Vec<&str> = nodes.iter().map(String::as_str).collect();
    let others = named.split_off(named.len().min(MAX_NAMED)).len();
    let others = format!("{others} others");
    if nodes.len() > MAX_NAMED {
        named.push(&others);
    }
    Some(Name::Inconclusive.reason("no final read succeeded").because(
        format!(
            "The final reads from {} all failed, so the run does not show what the nodes hold.",
            listed(&named)
        ),
        [],
    ))
}
