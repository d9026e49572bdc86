//! Reads histories in every known form.

use std::path::Path;
use std::{fmt, io};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, HistoryError};
use glomer_checkers_core::internal::entries::Parsers;

use super::collect::{Collected, Collector};
use super::custom::{self, Named, Survey, jepsen};
use super::entry::{OpType, is_transaction, plain_name};
use super::recording::Recording;
use super::source::Source;
use super::{etcd, jepsen_log};
use crate::input;

/// The maximum number of lines before the first operation of a log of Jepsen.
const LOG_HEAD: usize = 10_000;

/// Reads histories, also in the notation of other programs.
///
/// The reader knows the notation of Jepsen, and the usual names of fields in other logs. Name the
/// others:
///
/// ```
/// use glomer_checkers::history::Reader;
/// use glomer_checkers::objects::{Expected, Object};
/// use glomer_checkers::verdict::Validity;
///
/// let log = r#"
///     {"who": "anna", "did": "PUT", "what": 1, "start": 0, "end": 10}
///     {"who": "ben", "did": "GET", "what": 2, "start": 20, "end": 30}"#;
/// let reader = Reader::new()
///     .field("f=did")?
///     .field("value=what")?
///     .word("write=PUT")?
///     .word("read=GET")?;
/// let recording = reader.read(log)?;
/// let verdict = Object::named("lin-kv")?.check(&recording.history, &Expected::default());
/// assert_eq!(verdict.validity(), Validity::False);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// The [`Recording`] says what the reader understood in `mapping`, and tries the other readings in `confirm`. Its `cite` and
/// `cite_reason` rewrite a string in the terms of the file. `History::open` and `str::parse` return only the most likely reading.
///
/// # Forms that the reader guesses
///
/// `--field` and `--word` are the options of `glomer check` for [`Reader::field`] and [`Reader::word`].
///
/// The reader trusts only exact matches of known words, and these options. For any other word or key, the command checks
/// each possible meaning, and gives no verdict if the verdicts differ.
///
/// - The usual field names are known in any spelling, even in nested objects. A table may use commas, tabs or semicolons.
///   A file may be UTF-8, or UTF-16 with a byte-order mark.
/// - Lines about faults, lines of plain text and a truncated last line are left out, each with a warning.
/// - If the values of an unread key such as `node` differ, a valid log gets no verdict, because it might be invalid
///   when checked separately for each value. `--field ignore=node` says that the key does not matter.
/// - An error beside the outcome `fail` may be a timeout. If the verdict depends on that, the command asks.
/// - Only the strict form settles whether a `cas` with an error was refused, whether 7 and `"7"` are one key, and whether
///   a missing key is the 0 that Go omits.
/// - If a client sends several requests at once and logs their starts and ends separately, each needs an `id`.
/// - `value`, `result` and `end` may be under different keys for different operations: `--field value=delta --field value=value`.
/// - An empty key says that the log lacks the field. With `--field key=`, the value `[1, 2]` is a pair in one register, and
///   not a key with its value.
/// - `--word nil=null` says that only null stands for no value.
/// - A `cas` has the pair `[old, new]` as its value, or `expected` beside `value` or `new`.
/// - If a `cas` has the result `false`, the register must have had another value.
/// - A write with `expected` is a `cas`. If no such write omits the key, null or 0 is a condition only with `--word cas=null`
///   or `--word cas=0`. `--word write=0` says that it is none.
/// - A deletion with the result 1 or `true` found a value, and one with 0, `false` or `not found` found none.
/// - The only key of an enum is its word, as serde writes it: `"Read"`, `{"Write": {"value": 1}}`, `{"Ok": 1}`. The content
///   of an enum under `op` is called `op.value`, or `op.key` for a field `key`.
/// - Beside a field for results, the arguments may be a list: `["cart"]` for a `get`, `["cart", 1]` for a `put`, and
///   `["cart", 1, 2]` for a `cas`. A single register needs no key in the list.
/// - A cell of a table is text unless its number prints back the same, so `1.10` differs from `1.1`, and `007` from `7`.
/// - If all writes of registers have a key, the reads need one, too. If no `get` has a key that a write has, the
///   verdict is unknown. For `cas`, `delete` and `release`, the command then ends with "Valid, but …".
/// - If no `read` or `dequeue` has a key, all keys share one counter, set or queue.
/// - A fencing token is the result of an `acquire`. If it has a key of its own, name it: `--field result=token`.
/// - A read of `1.0` or `"1"` from a register counts as the written `1`, with a warning.
/// - If a read returned a value that no whole line wrote, a log with a truncated last line gets no verdict.
///
/// # Versions
///
/// `--field version=KEY` names the version that a write expects, or that a read returns. A key without a value has version 0,
/// and each write raises it by one. A write with the result `false` or the error `ErrVersion` must have found another version.
///
/// If writes return their new versions, add `--field expected=KEY`, or `--field expected=` if they expect none. Versions
/// then need only grow, as etcd's revisions do.
///
/// # Times
///
/// - Times are numbers in any unit, or timestamps such as `2026-12-24T01:51:44.125Z`. A timestamp may end with an
///   offset, such as `+02:00`, `GMT +2` or `UTC-5:30`. Default zone: UTC. The month may be an English name, as in
///   `24 Dec 2026 01:51:44`, `Dec 24, 2026 1:51:44 AM` or `24-Dec-26 01:51`.
/// - A date such as `3/14/2026 10:00:01` is read if its column shows which number is the day, or if the log has only one day.
///   A column with `3/4/2026` and `3/5/2026` is refused. In a spreadsheet, give it the format `yyyy-mm-dd hh:mm:ss.000`.
/// - Beside a duration, a time is an interval: `10:00:01` is any moment in that second. The same holds for whole minutes,
///   and for the last digit of any other time or duration. Whole numbers without a unit are exact. A column has the resolution
///   of its finest time, because many programs omit trailing zeros.
/// - If a client's operations never overlap as written, they keep their order. For equal times, that is the order of the
///   lines, if the file is chronological.
/// - A name may have the unit: `call_ns`, `startMs`, `duration_us`. A duration may have its own: `"1.5ms"`.
/// - The command recognises the unit of times since 1970. Other starts and ends count as having the same unit.
/// - If the times of separate starts and ends go back, the command sorts them, with a warning.
/// - Beside a timestamp or a duration, the unit may matter. Then the command asks for it: `--field start=begin:ms`. The units
///   are `s`, `ms`, `us` and `ns`.
/// - An operation never ended if its end is missing, null, 0, -1, `Infinity`, the greatest integer or Go's zero time.
///   The reader refuses such an entry if its outcome is a success, and any entry with the duration `NaN`.
///
/// # What Jepsen's notation may omit
///
/// | missing | consequence |
/// | --- | --- |
/// | `:index` | The entries keep their order, unless their times decrease. Then they are sorted by `:time`. |
/// | `:time`, or the `:f` of a transaction | None. |
/// | `:process` | None, if it is clear which entry completes which, as when a result repeats the steps of one transaction. |
/// | the invocations of transactions, as in the README of Elle | Models with real time, such as `strict-serializable`, are unknown at best. |
/// | the invocation of an `:info` entry, if no workload has its `:f` and no client invokes it | The entry is left out, with a warning. |
/// | the last element of `[:r key nil]` | None, as in Elle. |
/// | the `:value` of an `:ok` `read`, `get`, `txn`, `send`, `poll`, `dequeue`, `drain`, `generate` or `echo` | The operation is checked like a timeout, and a valid history gets no verdict. A `txn` that only writes has taken effect. |
/// | the messages of an `:ok` `poll`, as in `[[:poll]]` | It may have returned any message sent so far. If no other poll returned such a message, the verdict is unknown at best. |
/// | the reply of an `:ok` `echo`, whose value is `nil` or only its request | The verdict is unknown at best. |
///
/// With the `[key value]` pairs of `jepsen.independent`, the invocations must have the keys, too, as in a read of `[key nil]`.
/// Alternatively, `:key` names the register, set, counter, queue or lock of an entry.
///
/// The reader makes two guesses in this notation, too: that an error beside `:fail` is no timeout, and that a further key of
/// the invocations, such as `:table`, does not name their object. `:node` is the server, and a key that never repeats
/// identifies the request, if it is `:id` or has more than 64 values. The file
/// keeps its notation if the options only answer these guesses, or rename operations.
#[derive(Clone, Debug, Default)]
pub struct Reader {
    named: Named,
    is_strict: bool,
}

impl Reader {
    /// Creates a reader that knows the usual names.
    pub fn new() -> Reader {
        Reader::default()
    }

    /// Creates a reader of the strict form, which has a line of JSON for each whole operation. It
    /// refuses any other key, word or type, and takes no fields or words. The page "Check your own log"
    /// of the manual describes the form.
    ///
    /// ```
    /// use glomer_checkers::history::Reader;
    ///
    /// let line = r#"{"process": 1, "f": "read", "key": "a", "result": 2, "outcome": "ok", "start": 0, "end": 5}"#;
    /// assert_eq!(Reader::strict().read(line)?.history.pairs().len(), 1);
    /// assert!(Reader::strict().read(&line.replace("read", "GET")).is_err());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn strict() -> Reader {
        Reader {
            is_strict: true,
            ..Reader::default()
        }
    }

    /// Names the key of a field, such as `f=action`. For a value in a nested map, name all keys:
    /// `value=request.body`.
    ///
    /// | field | content |
    /// | --- | --- |
    /// | `f` | the operation, such as `read` |
    /// | `value`, `key` | its argument, or the result of a read; its key |
    /// | `result` | the result, if it is not in the field of the argument |
    /// | `expected`, `new` | the old and the new value of a `cas`, or of a write with a condition |
    /// | `version` | the version that a read returned, or that a write expected |
    /// | `outcome`, `error`, `found` | whether it succeeded; its error; whether a read or a deletion found a value |
    /// | `process` | the client |
    /// | `start`, `end`, `duration` | the times of a whole operation; a unit may follow the key: `duration=took:ms` |
    /// | `type`, `time`, `id` | for entries that are a start or an end: which of them, when, and of which request |
    /// | `ignore` | a key that does not matter |
    ///
    /// # Errors
    /// Returns an error if this is not a known field with a key.
    pub fn field(mut self, mapping: &str) -> Result<Reader, String> {
        self.named.add_field(mapping)?;
        Ok(self)
    }

    /// Translates a word of the log, such as `read=GET`, `ok=200` or `invoke=sending`. `nil=WORD`
    /// names the word for no value, and `fault=WORD` marks entries that are not operations. In a word
    /// for an outcome, `*` stands for any text: `nil=no such key: *`. `cas=0` says that a write that
    /// expects 0 has a condition, and `write=0` that it has none; the same holds for `null` and `""`.
    ///
    /// # Errors
    /// Returns an error if the text has no `=`.
    pub fn word(mut self, mapping: &str) -> Result<Reader, String> {
        self.named.add_word(mapping)?;
        Ok(self)
    }

    /// Reads the history in a file or a folder, like [`History::open`]. Results that a `history.edn` lacks
    /// come from the `history.txt` beside it, with a warning.
    ///
    /// # Errors
    /// Returns an error if the path has no readable history. The message names the file and says
    /// what to do.
    pub fn open(&self, path: impl AsRef<Path>) -> io::Result<Recording> {
        read_file(path.as_ref(), |text, file| self.read_from(text, Some(file)))
    }

    /// Reads EDN, JSON (if the first key is a string), a log of Jepsen, or a table with the names of its
    /// columns, such as CSV.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`History::from_edn`], and if a log lacks a field that
    /// its operations need.
    pub fn read(&self, text: &str) -> Result<Recording, HistoryError> {
        self.read_from(text, None)
    }

    fn read_from(&self, text: &str, file: Option<&Path>) -> Result<Recording, HistoryError> {
        match (self.is_strict, self.named.is_empty()) {
            (true, true) => return Recording::from_strict(text),
            (true, false) => {
                return Err(HistoryError::Json(
                    "the strict form has fixed names: remove the fields and words".to_owned(),
                ));
            }
            (false, _) => {}
        }
        let source = Source::new(text);
        let named = &self.named;
        let may_be_jepsens = jepsen::takes(named);
        if may_be_jepsens && is_jepsens_log(&source, text) {
            return jepsen_log(text, named);
        }
        match read_entries(&source, named, file, may_be_jepsens) {
            // The words may explain what Jepsen's notation does not allow, such as the type `timeout`.
            Err(_) if may_be_jepsens && !named.is_empty() => {
                read_entries(&source, named, file, false)
            }
            read => read,
        }
    }
}

inventory::submit! {
    Parsers {
        file: |path| read_file(path, |text, file| parse(text, Some(file))),
        text: |text| parse(text, None),
        edn: |text| history_of(&Source::edn(text), None),
        jsonl: |text| history_of(&Source::json(text), None),
        log: |text| Ok(jepsen_log(text, &Named::default())?.history),
    }
}

/// Reads EDN, JSON (if the first key is a string), a table, or a log of Jepsen.
fn parse(text: &str, file: Option<&Path>) -> Result<History, HistoryError> {
    let source = Source::new(text).whole();
    if is_jepsens_log(&source, text) {
        Ok(jepsen_log(text, &Named::default())?.history)
    } else {
        history_of(&source, file)
    }
}

fn read_file<T>(
    path: &Path,
    read: impl Fn(&str, &Path) -> Result<T, HistoryError>,
) -> io::Result<T> {
    let file = input::history_in(path)?;
    let named = |kind, error: &dyn fmt::Display| {
        io::Error::new(kind, format!("{}: {error}", file.display()))
    };
    let text = input::read(&file).map_err(|error| named(error.kind(), &error))?;
    read(&text, &file).map_err(|error| named(io::ErrorKind::InvalidData, &error))
}

/// Reads a history for a caller that gets no warnings.
fn history_of(source: &Source<'_>, file: Option<&Path>) -> Result<History, HistoryError> {
    Ok(read_entries(source, &Named::default(), file, true)?.history)
}

fn is_jepsens_log(source: &Source<'_>, text: &str) -> bool {
    !source.is_json()
        && input::lines(text)
            .take(LOG_HEAD)
            .any(jepsen_log::is_operation)
}

/// Reads the operations in a log of Jepsen.
fn jepsen_log(text: &str, named: &Named) -> Result<Recording, HistoryError> {
    let collected = jepsen_log::read(text, named)?;
    if !jepsen::has_named_keys(&collected.ops, named) {
        let message =
            "a log of Jepsen has no keys that `--field` could name: check its history.edn";
        return Err(HistoryError::Json(message.to_owned()));
    }
    Ok(Recording::from_jepsen(collected, None, named))
}

/// The entries of a file so far, in the notation that the first one has.
enum Entries<'a> {
    Jepsen(Box<Collector<'a>>),
    Etcd(Vec<Edn>),
    Custom(Survey),
}

fn read_entries(
    source: &Source<'_>,
    named: &Named,
    file: Option<&Path>,
    may_be_jepsens: bool,
) -> Result<Recording, HistoryError> {
    if named.is_empty()
        && source.is_json()
        && let Ok(recording) = Recording::from_strict(source.original())
    {
        return Ok(recording);
    }
    let mut entries = None;
    let left_out = source.each(&mut |location, entry| {
        if entries.is_none() && is_results(&entry) {
            return Err(HistoryError::Json(
                "this file has the results of a run, but no history. The history is in history.edn, \
                 in the folder of the run"
                    .to_owned(),
            ));
        }
        let entries = entries.get_or_insert_with(|| {
            if named.is_empty() && etcd::is_operation(&entry) {
                Entries::Etcd(Vec::new())
            } else if may_be_jepsens && is_jepsens(&entry) {
                Entries::Jepsen(Box::new(Collector::new(source.original(), named.clone())))
            } else {
                Entries::Custom(Survey::default())
            }
        });
        match entries {
            Entries::Jepsen(entries) => entries.push(location, entry)?,
            Entries::Etcd(operations) => operations.push(entry),
            Entries::Custom(survey) => survey.add(location, &entry)?,
        }
        Ok(())
    })?;
    let mut recording = match entries {
        None => Recording::default(),
        Some(Entries::Custom(survey)) => Recording::from_custom_log(source, &survey, named)?,
        Some(Entries::Etcd(operations)) => {
            let ops = etcd::history(&operations)
                .map_err(|(position, message)| HistoryError::Op { position, message })?;
            Recording::from_tool("etcd", Collected::new(ops, Default::default()))
        }
        Some(Entries::Jepsen(entries)) => {
            let collected = entries.finish()?;
            if custom::only_resembles_jepsens(&collected.ops, source.is_edn(), named)
                || !jepsen::has_named_keys(&collected.ops, named)
            {
                drop(collected);
                Recording::from_custom_log(source, &Survey::new(source)?, named)?
            } else {
                Recording::from_jepsen(collected, file, named)
            }
        }
    };
    recording.warn_about_skipped(&left_out);
    Ok(recording)
}

/// Returns whether an entry is the map of `results.edn`, with which Glomer's `jepsen.log` begins, too.
fn is_results(entry: &Edn) -> bool {
    entry.get("valid?").is_some() && entry.get("stats").is_some()
}

/// Returns whether an entry is in the notation of Jepsen.
fn is_jepsens(entry: &Edn) -> bool {
    let entry = match entry {
        Edn::Tagged(_, entry) => entry,
        entry => entry,
    };
    let Edn::Map(fields) = entry else {
        return false;
    };
    let field = |name| {
        let mut fields = fields.iter();
        fields.find_map(|(key, value)| (plain_name(key) == Some(name)).then_some(value))
    };
    let kind = field("type")
        .and_then(plain_name)
        .and_then(OpType::from_name);
    let has_function = field("f").is_some() || field("value").is_some_and(is_transaction);
    let has_client = field("client").is_some() && field("process").is_none();
    let is_whole = kind != Some(OpType::Invoke) && custom::has_end(entry);
    kind.is_some() && has_function && !has_client && !is_whole
}
