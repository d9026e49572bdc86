//! Nodes with one small mistake each, for every workload. Runs with the options of a challenge must
//! show each mistake, and must never blame the correct node.
//!
//! Each module has a node, which makes the mistake that its state names, and a table of mistakes.
//! Mistakes that depend on a place stand there twice, mirrored: at the first and at the last node,
//! earlier and later.

mod counters;
mod kafka;
mod lin_kv;
mod replies;
mod sets;
mod support;
mod transactions;
