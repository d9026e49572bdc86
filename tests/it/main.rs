//! Tests that need several crates. `../README.md` lists the subjects.

mod challenge;
mod command;
#[allow(dead_code, unreachable_pub)]
#[path = "../../glomer-test/tests/it/replica/crdts.rs"]
mod crdts;
mod disks;
mod explain;
mod laws;
mod manual;
// Not a library: its invariants would link `Test` into the node program `planted`.
#[path = "../nodes/planted/protocols/mod.rs"]
mod nodes;
#[allow(dead_code, unreachable_pub)]
#[path = "../../glomer-test/tests/it/replica/or_set.rs"]
mod or_set;
mod output;
mod planted;
mod search;
mod slow;
#[path = "../nodes/spin_lock.rs"]
mod spin_lock;
mod stdio;
mod stored;
mod verdicts;
