//! Nodes that serve `lin-kv` on consensus libraries from crates.io.
//!
//! [`on_omnipaxos`] and [`on_raft`] are Glomer nodes that share the part [`front::Front`]. The program
//! `openraft-node` is an ordinary tokio process. The folder `tests` has the searches, and
//! `docs/findings.md` their results.

pub mod front;
pub mod on_omnipaxos;
pub mod on_raft;
pub mod registers;

/// Returns the number of a node. The libraries reserve 0, so `n0` has the number 1.
///
/// # Panics
/// If the name is not `n` and a number.
pub fn node_number(name: &str) -> u64 {
    let index = name.strip_prefix('n').and_then(|it| it.parse::<u64>().ok());
    index.expect("names of nodes are n0, n1 and so on") + 1
}

/// Returns the name of the node with this [number](node_number).
pub fn node_name(number: u64) -> String {
    format!("n{}", number - 1)
}
