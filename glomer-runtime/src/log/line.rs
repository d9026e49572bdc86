//! Reads the lines that a node in another process writes to its standard error.

use super::{CaughtPanic, UnhandledError, self_waking};
use crate::watch::BLOCKS;

/// What a line of a log says.
#[derive(Debug)]
pub enum LogLine<'a> {
    /// An error, with its text.
    Error(&'a str),
    /// A handler or its library caught a panic.
    CaughtPanic(CaughtPanic),
    /// An error that no client saw.
    Unhandled(UnhandledError),
    /// A task keeps waking itself, as this warning says.
    SelfWaking(&'a str),
    /// A function blocks its thread, as this warning says.
    Blocks(&'a str),
    /// Any other line.
    Other,
}

impl LogLine<'_> {
    /// The start of a line with an error.
    pub const ERROR: &'static str = "glomer error: ";
    /// The start of a line with a warning.
    pub const WARNING: &'static str = "glomer warn: ";

    /// Returns a line from the report of a panic on. Output without a line break may precede that, such as dots. Any
    /// other error within a line may only be quoted.
    pub fn without_lead(line: &str) -> &str {
        let report = line.find(Self::ERROR).map(|start| &line[start..]);
        let is_panic =
            |report: &&str| report.contains(" panicked at ") && !line.starts_with(Self::WARNING);
        report.filter(is_panic).unwrap_or(line)
    }

    /// Reads a line, with or without its line break.
    pub fn read(line: &str) -> LogLine<'_> {
        let line = Self::without_lead(line);
        if let Some(error) = line.trim_end().strip_prefix(Self::ERROR) {
            return LogLine::Error(error);
        }
        let Some(warning) = line.trim_end_matches('\n').strip_prefix(Self::WARNING) else {
            return LogLine::Other;
        };
        if let Some(panic) = CaughtPanic::from_warning(warning) {
            LogLine::CaughtPanic(panic)
        } else if let Some(error) = UnhandledError::from_warning(warning) {
            LogLine::Unhandled(error)
        } else if warning.starts_with(self_waking::START) {
            LogLine::SelfWaking(warning)
        } else if warning.ends_with(BLOCKS) {
            LogLine::Blocks(warning)
        } else {
            LogLine::Other
        }
    }
}
