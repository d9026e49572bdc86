//! Tests of the command with many runs: all challenges, and searches over seeds. They take minutes.

mod challenges;
mod seeds;
mod wrong_nodes;
