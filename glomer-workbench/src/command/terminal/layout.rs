//! Fits output into the terminal: lines end behind a word. Files and pipes get whole lines.

use std::fmt::Display;
use std::io;
use std::os::fd::AsFd;

use clap::builder::styling::Style;
use glomer_test::internal::explanation::text::broken;
use terminal_size::{Width, terminal_size_of};

use super::shell::{shell_command, this_program};
use crate::drivers::terminal;

/// Width of diagrams in files and pipes.
const WIDTH: usize = 100;

/// Prints text to standard output.
///
/// # Errors
/// If the text cannot be written.
pub(crate) fn print(text: &str) -> io::Result<()> {
    print_styled(text, Style::new())
}

pub(super) fn print_styled(text: &str, style: Style) -> io::Result<()> {
    terminal::print_styled(&fit(text, width_of(io::stdout())), style)
}

/// Prints text to standard error.
pub(crate) fn print_error(text: &impl Display) {
    terminal::print_error(&fitted(text));
}

/// Returns text for standard error, where [`Progress`](crate::drivers::progress::Progress) prints it.
pub(crate) fn fitted(text: impl Display) -> String {
    fit(&text.to_string(), width_of(io::stderr()))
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

fn fit(text: &str, width: Option<usize>) -> String {
    let Some(width) = width else {
        return text.to_owned();
    };
    let program = shell_command(&this_program()) + " ";
    let lines = text.split('\n').map(|line| fit_line(line, width, &program));
    lines.collect::<Vec<_>>().join("\n")
}

/// Breaks a line. A command of `program`, or the one that keeps a schedule, stays one for a shell.
fn fit_line(line: &str, width: usize, program: &str) -> String {
    let words = line.trim_start_matches(' ');
    let is_command = words.starts_with(program) || words.starts_with("mkdir ");
    let is_quoted = is_command && words.contains(['\'', '"']);
    if is_quoted {
        return line.to_owned();
    }
    let end = if is_command { " \\" } else { "" };
    // The code that reproduces a run in `cargo test` has hardly any spaces.
    let is_code = words.starts_with("Test::new(");
    broken(line, width, if is_code { &[')'] } else { &[' '] }, end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broken_lines_are_indented_and_commands_stay_commands() {
        let text = "Why: a value is lost.\n  n1 sent it to n2.\n  glomer test --bin a --rate 5";
        let lines = text.split('\n');
        let fitted: Vec<String> = lines.map(|line| fit_line(line, 18, "glomer ")).collect();
        let expected = "Why: a value is\n  lost.\n  n1 sent it to\n    n2.\n  glomer test \\\n    \
                        --bin a \\\n    --rate 5";
        assert_eq!(fitted.join("\n"), expected);
        let code = "  Test::new(Echo).run::<State>().assert_valid();";
        let broken = "  Test::new(Echo)\n    .run::<State>()\n    .assert_valid();";
        assert_eq!(fit_line(code, 20, "glomer "), broken);
        let quoted = "  glomer test --bin 'my node'";
        assert_eq!(fit_line(quoted, 18, "glomer "), quoted);
    }
}
