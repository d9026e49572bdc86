//! Whole challenges.

mod command;
mod solutions;
mod wrong_nodes;
