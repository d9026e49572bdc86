//! Tests of the checkers, of the histories that they read, and of the notation of these.

mod citations;
mod clean_transactions;
mod edn;
mod history;
mod independent;
mod input;
mod isolation;
mod logs;
mod notation;
mod objects;
mod oracles;
mod order;
mod queue;
mod recorded;
mod searches_agree;
mod sessions;
mod slow;
mod stats;
mod strict;
mod strict_verdicts;
mod support;
mod tables;
mod verdict;
