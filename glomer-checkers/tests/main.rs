//! Tests of the checkers, of the histories that they read, and of the notation of these.

mod edn;
mod history;
mod input;
mod log_forms;
mod log_meanings;
mod log_support;
mod logs;
mod objects;
mod order;
mod queue;
mod sessions;
mod tables;
