//! Output to the user. All text passes through [`printable`], so only the tones of [`Blocks`] can affect the terminal.

use std::fmt::Display;
use std::io::{self, Write};
use std::os::fd::AsFd;

use glomer_test::internal::printable;
use glomer_test::internal::report::blocks::Blocks;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

/// Returns whether the reader of standard output is gone. A search may write nothing for hours.
pub(crate) fn is_output_closed() -> bool {
    let stdout = io::stdout();
    let mut fds = [PollFd::new(stdout.as_fd(), PollFlags::POLLOUT)];
    let closed = PollFlags::POLLERR | PollFlags::POLLHUP;
    poll(&mut fds, PollTimeout::ZERO).is_ok()
        && fds[0]
            .revents()
            .is_some_and(|events| events.intersects(closed))
}

/// Writes a line to standard output.
///
/// # Errors
/// If the line cannot be written. A reader that closed the pipe is not an error.
pub fn print(line: &str) -> io::Result<()> {
    print_blocks(&line.into(), None)
}

/// Writes blocks to standard output, in lines of this width.
///
/// # Errors
/// See [`print()`].
pub(crate) fn print_blocks(blocks: &Blocks, width: Option<usize>) -> io::Result<()> {
    let line = blocks.painted(width, &io::stdout()) + "\n";
    match io::stdout().write_all(line.as_bytes()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

/// Writes a line to standard error, and ignores a failure to write.
pub fn print_error(text: &impl Display) {
    print_error_blocks(&text.to_string().into(), None);
}

/// The same for blocks, in lines of this width.
pub(crate) fn print_error_blocks(blocks: &Blocks, width: Option<usize>) {
    let _ = writeln!(io::stderr(), "{}", blocks.painted(width, &io::stderr()));
}

/// Writes a question to standard error, and returns the line that the user types.
///
/// # Errors
/// If the terminal cannot be written or read.
pub fn ask(question: &str) -> io::Result<String> {
    write!(io::stderr(), "{} ", printable(question))?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(answer)
}
