//! Adapters for libraries from crates.io. The folder `tests` has the searches, and `docs/findings.md` their
//! results.
//!
//! - Consensus: [`on_omnipaxos`] and [`on_raft`] are Glomer nodes that share the part [`front::Front`]. The
//!   program `openraft-node` is an ordinary tokio process.
//! - Replicated data: [`on_yrs`], [`on_y_octo`], [`on_automerge`] and [`on_crdts`] implement the trait `Replica`.
//! - On tokio: [`on_chitchat`] is a Glomer node with a [`paused`] runtime.

pub mod document;
pub mod front;
pub mod on_automerge;
pub mod on_chitchat;
pub mod on_crdts;
pub mod on_omnipaxos;
pub mod on_raft;
pub mod on_y_octo;
pub mod on_yrs;
pub mod paused;
pub mod registers;

/// Returns the number of a node. The libraries reserve 0, so `n0` has the number 1.
///
/// # Panics
/// If the name is not `n` and a number.
pub fn node_number(name: &str) -> u64 {
    let index = name
        .strip_prefix('n')
        .and_then(|digits| digits.parse::<u64>().ok());
    index.expect("names of nodes are n0, n1 and so on") + 1
}

/// Returns the name of the node with this [number](node_number).
pub fn node_name(number: u64) -> String {
    format!("n{}", number - 1)
}
