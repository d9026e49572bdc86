//! Output to the user.

use std::fmt::Display;
use std::io::{self, Write};

/// Writes a line to standard output.
///
/// # Errors
/// If the line cannot be written. A reader that closed the pipe is not an error.
pub fn print(line: &str) -> io::Result<()> {
    print_all(format!("{line}\n").as_bytes())
}

/// Writes text to standard output.
///
/// # Errors
/// See [`print`].
pub fn print_all(text: &[u8]) -> io::Result<()> {
    match io::stdout().write_all(text) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

/// Writes a line to standard error, and ignores a failure to write.
pub fn print_error(text: &impl Display) {
    let _ = writeln!(io::stderr(), "{text}");
}
