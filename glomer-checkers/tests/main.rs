//! Tests of the checkers, of the histories that they read, and of the notation of these.

mod citations;
mod clean_transactions;
mod coarse_times;
mod edn;
mod history;
mod independent;
mod input;
mod isolation;
mod log_forms;
mod log_meanings;
mod log_support;
mod logs;
mod missing_results;
mod notation;
mod objects;
mod oracles;
mod order;
mod queue;
mod searches_agree;
mod sessions;
mod strict;
mod strict_verdicts;
mod tables;
mod verdict;
