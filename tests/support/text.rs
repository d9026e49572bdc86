//! The output of programs as text.

use std::process::Output;

/// Returns the standard error of a program as text.
pub fn stderr(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).unwrap()
}

/// Returns the standard output of a program as text.
pub fn stdout(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).unwrap()
}

/// Returns the standard error of a program, and then its standard output.
pub fn printed(output: &Output) -> String {
    stderr(output) + &stdout(output)
}

/// Returns the text with single spaces between its words.
pub fn in_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A Python program that runs a command in a terminal of 24 rows, and prints its output. Its first argument is the
/// number of columns.
pub const TERMINAL: &str = "
import contextlib, fcntl, os, pty, struct, sys, termios
child, terminal = pty.fork()
if child == 0:
    fcntl.ioctl(1, termios.TIOCSWINSZ, struct.pack('HHHH', 24, int(sys.argv[1]), 0, 0))
    os.execv(sys.argv[2], sys.argv[2:])
# At the end, a read fails on Linux, and is empty on macOS.
with contextlib.suppress(OSError):
    while output := os.read(terminal, 4096):
        sys.stdout.buffer.write(output)
";
