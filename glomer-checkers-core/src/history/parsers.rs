//! The functions of [`History`] that read text.
//!
//! Methods must be in the crate of their type, but the reader is in `glomer-checkers`, so that tests of
//! nodes need not build it. That crate registers its functions here.

use std::io;
use std::path::Path;
use std::str::FromStr;

use super::{History, HistoryError};

type Parser = fn(&str) -> Result<History, HistoryError>;

/// The functions that read histories.
#[derive(Debug)]
pub struct Parsers {
    /// Reads a file or a folder.
    pub file: fn(&Path) -> io::Result<History>,
    /// Reads any known form.
    pub text: Parser,
    /// Reads EDN.
    pub edn: Parser,
    /// Reads JSON.
    pub jsonl: Parser,
    /// Reads a log of Jepsen.
    pub log: Parser,
}

inventory::collect!(Parsers);

fn parsers() -> Result<&'static Parsers, HistoryError> {
    let registered = inventory::iter::<Parsers>.into_iter().next();
    registered.ok_or_else(|| {
        HistoryError::Json(
            "this program has no reader of histories: add the crate glomer-checkers, and use \
             `glomer_checkers::history::History`"
                .to_owned(),
        )
    })
}

impl History {
    /// Reads the history in a file or a folder. The module `input` lists the supported files.
    /// For a log with a notation of its own, use `Reader`, which also returns its guesses.
    ///
    /// # Errors
    /// Returns an error if the path has no readable history. The message names the file and says
    /// what to do. Always returns an error if the program does not use the crate `glomer-checkers`, which has the
    /// reader: `glomer-test` alone is not enough.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        (parsers().map_err(io::Error::other)?.file)(path.as_ref())
    }

    /// Reads a `history.edn`: a sequence of operation maps, or one vector or list of them.
    ///
    /// # Errors
    /// Returns an error in these cases:
    ///
    /// - the program does not use the crate `glomer-checkers`, as for [`open`](Self::open)
    /// - the text is not EDN
    /// - an entry is not an operation
    /// - indices repeat or decrease
    /// - a process completes an operation that it did not invoke
    /// - a process invokes an operation while another one of it is in flight
    pub fn from_edn(text: &str) -> Result<Self, HistoryError> {
        (parsers()?.edn)(text)
    }

    /// Reads a `history.jsonl`: a sequence of JSON objects, or one array of them. Also reads the
    /// operations that etcd's robustness tests keep, of one client or several.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`History::from_edn`].
    pub fn from_jsonl(text: &str) -> Result<Self, HistoryError> {
        (parsers()?.jsonl)(text)
    }

    /// Reads the operations in a log of Jepsen: lines such as `0 :invoke :read nil`, separated by
    /// tabs. Skips all other lines.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`History::from_edn`], and if no line has an
    /// operation.
    pub fn from_log(text: &str) -> Result<Self, HistoryError> {
        (parsers()?.log)(text)
    }
}

/// Reads EDN, JSON (if the first key is a string), a table, or a log of Jepsen.
impl FromStr for History {
    type Err = HistoryError;

    fn from_str(text: &str) -> Result<Self, HistoryError> {
        (parsers()?.text)(text)
    }
}
