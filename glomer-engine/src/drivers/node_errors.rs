//! Errors that nodes report on their standard error.
//!
//! A line that starts with `glomer error: ` reports an error. Glomer nodes write such a line when a
//! handler panics or a reply cannot be written. Nodes in any language may do the same:
//!
//! ```text
//! glomer error: `broadcast` at src/main.rs:24 panicked at src/main.rs:25:9: no such key
//! glomer error: `read` at node.py:12: KeyError: 'x'
//! ```
//!
//! Errors are counted by node and cause. The cause is the text up to the first source location in
//! the line (`file:line` or `file:line:column`, followed by a colon and a blank). The text after it
//! may differ each time. In a line without a location, the cause is the whole text with its numbers
//! replaced. Of all other lines, the last ones are kept.

use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::internal::LogLine;
use glomer_runtime::log::CaughtPanic;
use memchr::{memchr_iter, memmem, memrchr_iter};

/// Maximum number of causes of a node. Further ones are counted together.
const MAX_CAUSES: usize = 20;
/// Maximum number of bytes that are read of a line.
const LINE_BYTES: usize = 1_024;
/// Maximum length and number of the other lines that are kept.
const TAIL_CHARS: usize = 200;
const TAIL_LINES: usize = 3;
/// Maximum number of causes that the terminal shows.
const CAUSES_SHOWN: usize = 5;

/// Errors that nodes reported, and their other lines on standard error.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeErrors {
    /// The errors, grouped by node.
    pub causes: Vec<Cause>,
    /// The other lines, by node.
    pub others: Vec<OtherLines>,
    /// The warnings of nodes about functions that keep waking themselves or block their thread, each once.
    pub wasteful: Vec<String>,
    /// For each source location, the first panic that a handler or its library caught, with the
    /// node's name.
    pub caught_panics: Vec<(String, CaughtPanic)>,
    /// The nodes in this process that ended after a panic, as their disk, `end_on_panic` or a part demands. A
    /// process that ends so ends its run.
    pub ended: Vec<String>,
}

/// The errors of a node that have the same cause.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct Cause {
    /// Name of the node.
    pub node: String,
    /// The common part of the errors: the handler and its location.
    pub cause: String,
    /// Number of these errors.
    pub count: u64,
    /// The whole text of the first of these errors.
    pub sample: String,
}

impl Cause {
    /// Returns the handler and its location, if the errors name a source location.
    pub fn place(&self) -> Option<&str> {
        let last = self.cause.rsplit(' ').next()?;
        is_location(last).then_some(&self.cause)
    }
}

/// The lines on a node's standard error that report no error in the known form.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OtherLines {
    /// Name of the node.
    pub node: String,
    /// Number of lines.
    pub count: u64,
    /// The last lines, shortened if they are long.
    pub tail: Vec<String>,
}

impl NodeErrors {
    /// Reads the log of a node's standard error. A missing file counts as empty.
    ///
    /// # Errors
    /// If the file cannot be read.
    #[doc(hidden)]
    pub fn read(&mut self, node: &str, log: &Path) -> io::Result<()> {
        match File::open(log) {
            Ok(file) => self.take(node, BufReader::new(file)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Reads the standard error of a node.
    ///
    /// # Errors
    /// If it cannot be read.
    #[doc(hidden)]
    pub fn take(&mut self, node: &str, mut stderr: impl BufRead) -> io::Result<()> {
        let mut line = Vec::new();
        let mut skipped = 0;
        while next_line(&mut stderr, &mut line)? {
            self.add_line(node, &String::from_utf8_lossy(&line));
            skipped += skip_plain_lines(&mut stderr, TAIL_LINES).0;
        }
        if let Some(lines) = self.others.iter_mut().find(|lines| lines.node == node) {
            lines.count += skipped;
        }
        Ok(())
    }

    /// Adds a line of a node's standard error. The lines of a node stay together.
    #[doc(hidden)]
    pub fn add_line(&mut self, node: &str, line: &str) {
        match LogLine::read(line) {
            LogLine::Error(error) => return self.report(node, error),
            LogLine::CaughtPanic(panic) => self.add_caught(node, &panic),
            LogLine::SelfWaking(warning) | LogLine::Blocks(warning) => self.add_wasteful(warning),
            _ => {}
        }
        self.note(node, line.trim_end());
    }

    /// Adds a panic that a handler caught, unless its source location is already listed.
    #[doc(hidden)]
    pub fn add_caught(&mut self, node: &str, panic: &CaughtPanic) {
        let known = &mut self.caught_panics;
        if known.len() < MAX_CAUSES && known.iter().all(|(_, seen)| seen.place != panic.place) {
            known.push((node.to_owned(), panic.clone()));
        }
    }

    pub(super) fn add_wasteful(&mut self, warning: &str) {
        if self.wasteful.len() < MAX_CAUSES && !self.wasteful.iter().any(|known| known == warning) {
            self.wasteful.push(warning.to_owned());
        }
    }

    /// Adds a line that reports no error.
    pub(super) fn note(&mut self, node: &str, line: &str) {
        let known = self.others.iter().position(|lines| lines.node == node);
        let index = known.unwrap_or_else(|| {
            self.others.push(OtherLines {
                node: node.to_owned(),
                count: 0,
                tail: Vec::new(),
            });
            self.others.len() - 1
        });
        let lines = &mut self.others[index];
        lines.count += 1;
        if lines.tail.len() == TAIL_LINES {
            lines.tail.remove(0);
        }
        lines.tail.push(line.chars().take(TAIL_CHARS).collect());
    }

    /// Adds an error that a node reported, without the start of the line. The errors of a node stay
    /// together.
    #[doc(hidden)]
    pub fn report(&mut self, node: &str, error: &str) {
        let mut nodes = self.causes.iter().map(|cause| &cause.node);
        let first = nodes.position(|other| other == node);
        self.count(first.unwrap_or(self.causes.len()), node, error);
    }

    /// Counts an error of the node whose causes start at index `first`.
    fn count(&mut self, first: usize, node: &str, error: &str) {
        let cause = cause(error);
        let known = &mut self.causes[first..];
        let room = known.len() < MAX_CAUSES;
        let same = known.iter().position(|known| known.cause == cause);
        match same.or((!room).then_some(MAX_CAUSES)) {
            Some(index) if index < known.len() => known[index].count += 1,
            _ => self.causes.push(Cause {
                node: node.to_owned(),
                cause: if room {
                    cause
                } else {
                    "other causes".to_owned()
                },
                count: 1,
                sample: error.to_owned(),
            }),
        }
    }

    /// Returns the number of errors.
    pub fn total(&self) -> u64 {
        self.causes.iter().map(|cause| cause.count).sum()
    }

    /// Returns the value for the results; `None` if no node wrote to standard error.
    pub fn to_edn(&self) -> Option<Edn> {
        if self.causes.is_empty() && self.others.is_empty() {
            return None;
        }
        let causes = self.causes.iter().map(|cause| {
            Edn::map([
                ("node", cause.node.as_str().into()),
                ("cause", cause.cause.as_str().into()),
                ("count", cause.count.into()),
                ("sample", cause.sample.as_str().into()),
            ])
        });
        let others = self.others.iter().map(|lines| {
            Edn::map([
                ("node", lines.node.as_str().into()),
                ("count", lines.count.into()),
                ("last", lines.tail.clone().into()),
            ])
        });
        Some(Edn::map([
            ("count", self.total().into()),
            ("causes", Edn::vector(causes)),
            ("other-lines", Edn::vector(others)),
        ]))
    }
}

/// Shows the errors, a line for each cause; nothing without errors.
impl fmt::Display for NodeErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut often: Vec<&Cause> = self.causes.iter().collect();
        often.sort_by_key(|cause| std::cmp::Reverse(cause.count));
        for (number, cause) in often.iter().take(CAUSES_SHOWN).enumerate() {
            let Cause {
                node,
                count,
                sample,
                ..
            } = cause;
            let times = if *count == 1 {
                "an error".to_owned()
            } else {
                format!("{count} errors, such as")
            };
            let end = if number > 0 { "\n" } else { "" };
            write!(f, "{end}{node} reported {times}: {sample}")?;
        }
        if often.len() > CAUSES_SHOWN {
            let more = often.len() - CAUSES_SHOWN;
            write!(f, "\nand {more} more, under :node-errors in the results")?;
        }
        Ok(())
    }
}

/// Returns the common part of an error and others of its kind.
fn cause(error: &str) -> String {
    let ends = error.match_indices(": ").map(|(end, _)| end);
    let location_ends = ends.filter(|end| {
        let word = error[..*end].rsplit(' ').next().unwrap_or_default();
        is_location(word)
    });
    match location_ends.min() {
        Some(end) => error[..end].to_owned(),
        None => {
            let mut text = String::new();
            for c in error.chars() {
                let c = if c.is_ascii_digit() { '#' } else { c };
                if c != '#' || !text.ends_with('#') {
                    text.push(c);
                }
            }
            text
        }
    }
}

/// Returns whether a word is `file:line` or `file:line:column`.
fn is_location(word: &str) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    let Some((file, number)) = word.rsplit_once(':').filter(|(_, line)| is_number(line)) else {
        return false;
    };
    let file = match file.rsplit_once(':') {
        Some((file, line)) if is_number(line) => file,
        _ => file,
    };
    !number.is_empty() && file.contains('.')
}

/// Skips the buffered lines before the next error or warning, except for the last `kept`. Returns the number of
/// skipped lines and of their bytes. A log may have 30 million lines, which take seconds one by one.
pub(super) fn skip_plain_lines(log: &mut dyn BufRead, kept: usize) -> (u64, u64) {
    // The next read reports an error.
    let bytes = log.fill_buf().unwrap_or_default();
    let plain: &[u8] = &bytes[..memmem::find(bytes, b"glomer ").unwrap_or(bytes.len())];
    let length = memrchr_iter(b'\n', plain)
        .nth(kept)
        .map_or(0, |end| end + 1);
    let lines = memchr_iter(b'\n', &plain[..length]).count();
    log.consume(length);
    (lines as u64, length as u64)
}

/// Reads the start of a line, and skips the rest. A long line starts just before its error, if it has one. Returns
/// false at the end of the input.
fn next_line(input: &mut impl BufRead, line: &mut Vec<u8>) -> io::Result<bool> {
    let mark = LogLine::ERROR.as_bytes();
    line.clear();
    let mut any = false;
    while input.take(LINE_BYTES as u64).read_until(b'\n', line)? > 0 {
        any = true;
        let is_whole = line.pop_if(|byte| *byte == b'\n').is_some();
        if line.len() > LINE_BYTES {
            match memmem::find(line, mark) {
                Some(start) => drop(line.drain(..start.saturating_sub(1))),
                // The end may be the beginning of a mark.
                None => drop(line.drain(LINE_BYTES..LINE_BYTES.max(line.len() - mark.len()))),
            }
            line.truncate(2 * LINE_BYTES);
        }
        if is_whole {
            break;
        }
    }
    line.truncate(LINE_BYTES);
    Ok(any)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(stderr: &str) -> NodeErrors {
        let mut errors = NodeErrors::default();
        errors.take("n1", stderr.as_bytes()).unwrap();
        errors
    }

    fn counted(stderr: &str) -> Vec<(String, u64)> {
        let causes = read(stderr).causes.into_iter();
        causes.map(|cause| (cause.cause, cause.count)).collect()
    }

    #[test]
    fn errors_at_one_location_are_one_cause() {
        let panics: String = (0..150)
            .map(|n| {
                format!(
                    "glomer error: `put` at src/main.rs:24 panicked at src/main.rs:25:9: {n}: {n}\n"
                )
            })
            .collect();
        let errors = read(&panics);
        let expected = Cause {
            node: "n1".to_owned(),
            cause: "`put` at src/main.rs:24 panicked at src/main.rs:25:9".to_owned(),
            count: 150,
            sample: "`put` at src/main.rs:24 panicked at src/main.rs:25:9: 0: 0".to_owned(),
        };
        assert_eq!(errors.causes, [expected]);
        assert_eq!(
            errors.to_string(),
            "n1 reported 150 errors, such as: `put` at src/main.rs:24 panicked at \
             src/main.rs:25:9: 0: 0"
        );
        let python = "glomer error: `read` at node.py:12: KeyError: 'x'\nglomer error: `read` at node.py:12: KeyError: 'y'";
        assert_eq!(counted(python), [("`read` at node.py:12".to_owned(), 2)]);
    }

    #[test]
    fn without_a_location_numbers_make_no_difference() {
        let lines = "glomer error: line 17 refused\nglomer error: line 9 refused\nglomer error: at 12:30: no\n";
        let expected = [
            ("line # refused".to_owned(), 2),
            ("at #:#: no".to_owned(), 1),
        ];
        assert_eq!(counted(lines), expected);
    }

    #[test]
    fn other_lines_are_counted_and_their_end_is_kept() {
        let errors = read("one\ntwo\nglomer warn: three\nfour\n");
        assert_eq!(errors.causes, []);
        assert_eq!(errors.to_string(), "");
        let [lines] = &errors.others[..] else {
            panic!("{errors:?}");
        };
        assert_eq!((lines.count, lines.tail.len()), (4, 3));
        assert_eq!(lines.tail, ["two", "glomer warn: three", "four"]);
        assert_eq!(read("").to_edn(), None);
    }

    #[test]
    fn plain_lines_are_skipped_at_once_and_still_counted() {
        let log = "\n".repeat(1_000) + "a\nb\nc\nglomer error: broken\n";
        assert_eq!(skip_plain_lines(&mut log.as_bytes(), 1), (1_002, 1_004));
        for capacity in [1, 7, 1_009, 8_192] {
            let mut errors = NodeErrors::default();
            errors
                .take("n1", BufReader::with_capacity(capacity, log.as_bytes()))
                .unwrap();
            assert_eq!((errors.total(), errors.others[0].count), (1, 1_003));
            assert_eq!(errors.others[0].tail, ["a", "b", "c"]);
        }
    }

    #[test]
    fn the_size_of_errors_and_lines_has_a_limit() {
        let endless = "x".repeat(10 << 20);
        let errors = read(&endless);
        assert_eq!(errors.others[0].tail, ["x".repeat(TAIL_CHARS)]);
        let many: String = (0..1_000)
            .map(|n| format!("glomer error: a.rs:{n}: {}\n", "y".repeat(5_000)))
            .collect();
        let errors = read(&many);
        assert_eq!(errors.total(), 1_000);
        assert_eq!(errors.causes.len(), MAX_CAUSES + 1);
        assert_eq!(errors.causes[MAX_CAUSES].cause, "other causes");
        assert!(errors.causes.iter().all(|c| c.sample.len() <= LINE_BYTES));
    }
}
