//! Fits output into the terminal: lines end behind a word. Files and pipes get whole lines.

use std::fmt::Display;
use std::io;
use std::os::fd::AsFd;

use glomer_test::internal::report::blocks::Blocks;
use terminal_size::{Width, terminal_size_of};

use crate::drivers::terminal;

/// Width of diagrams in files and pipes.
const WIDTH: usize = 100;

/// Prints prose or blocks to standard output.
///
/// # Errors
/// If the text cannot be written.
pub(crate) fn print(text: impl Into<Blocks>) -> io::Result<()> {
    terminal::print_blocks(&text.into(), width_of(io::stdout()))
}

/// Prints prose to standard error.
pub(crate) fn print_error(text: &impl Display) {
    terminal::print_error(&fitted(text));
}

/// Returns prose for standard error, where [`Progress`](crate::drivers::progress::Progress) prints it.
pub(crate) fn fitted(text: impl Display) -> String {
    Blocks::from(text.to_string()).within(width_of(io::stderr()))
}

/// Prints blocks to standard error.
pub(crate) fn print_error_blocks(blocks: &Blocks) {
    terminal::print_error_blocks(blocks, width_of(io::stderr()));
}

/// Returns the width of diagrams.
pub(crate) fn width() -> usize {
    let terminal = width_of(io::stdout()).or_else(|| width_of(io::stderr()));
    terminal.unwrap_or(WIDTH)
}

/// Returns the width of the terminal that shows an output, if one does.
fn width_of(output: impl AsFd) -> Option<usize> {
    terminal_size_of(output).map(|(Width(columns), _)| columns.into())
}
