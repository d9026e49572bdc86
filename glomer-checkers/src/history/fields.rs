//! Finds the fields of people's own logs: which key has the operation, the client, the times.
//!
//! The user may name them. Otherwise, this module knows the usual names, in any spelling: `client_id`,
//! `ClientId` and `clientId` are the same. It looks into maps too, because many logs keep the request
//! in a map of its own. The values must fit: a `type` can be the type of an entry or the operation.

use crate::edn::Edn;

/// What a field of an entry means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Type,
    F,
    Process,
    Start,
    End,
    Time,
    Id,
    Key,
    Result,
    Value,
    Error,
    Index,
}

/// The usual names of results.
const RESULTS: [&str; 10] = [
    "result", "output", "out", "returned", "return", "response", "resp", "reply", "ret", "read",
];

/// The fields in the order in which they are found, the names for users, and the usual names.
const FIELDS: [(Field, &str, &[&str]); 12] = [
    (
        Field::Type,
        "type",
        &[
            "type", "kind", "phase", "event", "stage", "status", "state", "outcome", "result",
            "op", "action", "msg", "message",
        ],
    ),
    (
        Field::F,
        "f",
        &[
            "f",
            "op",
            "operation",
            "function",
            "func",
            "fn",
            "method",
            "action",
            "command",
            "cmd",
            "request",
            "req",
            "type",
            "kind",
            "name",
            "event",
        ],
    ),
    (
        Field::Process,
        "process",
        &[
            "process",
            "client",
            "clientid",
            "clientname",
            "worker",
            "workerid",
            "thread",
            "threadid",
            "session",
            "sessionid",
            "connection",
            "conn",
            "proc",
            "processid",
            "pid",
            "user",
            "node",
            "who",
        ],
    ),
    (
        Field::Start,
        "start",
        &[
            "start",
            "starttime",
            "startedat",
            "started",
            "startts",
            "startns",
            "startms",
            "call",
            "calltime",
            "begin",
            "begintime",
            "began",
            "invoke",
            "invoketime",
            "invoked",
            "invokedat",
            "requesttime",
            "sent",
            "sentat",
        ],
    ),
    (
        Field::End,
        "end",
        &[
            "end",
            "endtime",
            "endedat",
            "ended",
            "endts",
            "endns",
            "endms",
            "return",
            "returntime",
            "returned",
            "returnedat",
            "finish",
            "finishtime",
            "finished",
            "finishedat",
            "complete",
            "completed",
            "completedat",
            "completetime",
            "done",
            "stop",
            "responsetime",
            "received",
            "receivedat",
        ],
    ),
    (
        Field::Time,
        "time",
        &[
            "time",
            "timestamp",
            "ts",
            "at",
            "when",
            "t",
            "date",
            "datetime",
            "now",
            "timens",
        ],
    ),
    (
        Field::Id,
        "id",
        &[
            "id",
            "opid",
            "operationid",
            "requestid",
            "reqid",
            "callid",
            "msgid",
            "messageid",
            "traceid",
            "correlationid",
        ],
    ),
    (Field::Key, "key", &["key", "k", "register", "item"]),
    (Field::Result, "result", &RESULTS),
    (
        Field::Value,
        "value",
        &[
            "value",
            "val",
            "v",
            "arg",
            "args",
            "argument",
            "arguments",
            "input",
            "params",
            "data",
            "element",
            "txn",
            "ops",
        ],
    ),
    (
        Field::Error,
        "error",
        &["error", "err", "exception", "failure"],
    ),
    (Field::Index, "index", &["index"]),
];

/// The place of a value in an entry: a key, or the keys of nested maps.
pub(super) type Path = Vec<String>;

/// The fields and words that the user named.
#[derive(Clone, Debug, Default)]
pub(super) struct Named {
    fields: Vec<(Field, Path)>,
    /// The words of the file, each with the one that Glomer knows.
    words: Vec<(String, String)>,
}

impl Named {
    /// Adds a field, such as `f=action` or `value=request.body`.
    pub(super) fn add_field(&mut self, text: &str) -> Result<(), String> {
        let (name, key) = text
            .split_once('=')
            .ok_or_else(|| format!("`{text}` is not NAME=KEY, such as f=action"))?;
        let known = FIELDS.iter().find(|(_, known, _)| *known == name.trim());
        let Some((field, ..)) = known else {
            let names: Vec<&str> = FIELDS.iter().map(|(_, name, _)| *name).collect();
            return Err(format!(
                "unknown field `{}`, expected one of: {}",
                name.trim(),
                names.join(", ")
            ));
        };
        let path = key.trim().split('.').map(str::to_owned);
        self.fields.push((*field, path.collect()));
        Ok(())
    }

    /// Adds a word, such as `read=GET`.
    pub(super) fn add_word(&mut self, text: &str) -> Result<(), String> {
        let (name, word) = text
            .split_once('=')
            .ok_or_else(|| format!("`{text}` is not NAME=WORD, such as read=GET"))?;
        let (name, word) = (name.trim().to_owned(), word.trim().to_owned());
        self.words.push((word, name));
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.fields.is_empty() && self.words.is_empty()
    }
}

/// The type of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Invoke,
    Ok,
    Fail,
    Info,
}

/// Returns what a word says about an entry. Only `fail` says that an operation did not happen: an
/// error may have come too late.
fn phase(word: &str) -> Option<Phase> {
    Some(match plain(word).as_str() {
        "invoke" | "invoked" | "invocation" | "call" | "called" | "start" | "started" | "begin"
        | "began" | "request" | "req" | "sent" => Phase::Invoke,
        "ok" | "return" | "returned" | "response" | "success" | "succeeded" | "complete"
        | "completed" | "done" | "end" | "ended" | "finish" | "finished" | "reply" => Phase::Ok,
        "fail" => Phase::Fail,
        "info" | "error" | "failed" | "failure" | "timeout" | "timedout" | "unknown"
        | "indeterminate" => Phase::Info,
        _ => return None,
    })
}

/// Returns a name without case and punctuation.
fn plain(name: &str) -> String {
    let letters = name.chars().filter(|c| c.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

/// Returns the value at a place.
pub(super) fn at<'a>(entry: &'a Edn, path: &[String]) -> Option<&'a Edn> {
    path.iter().try_fold(entry, |value, key| value.get(key))
}

/// The fields of a log, and the places where its entries have them.
#[derive(Debug)]
pub(super) struct Fields {
    places: Vec<(Field, Path)>,
    words: Vec<(String, String)>,
}

impl Fields {
    /// Finds the fields in the first entries of a log.
    ///
    /// # Errors
    /// Returns an error that names the keys if no key has the operation.
    pub(super) fn find(entries: &[Edn], named: &Named) -> Result<Fields, String> {
        let mut paths: Vec<Path> = Vec::new();
        for entry in entries {
            add_paths(entry, &mut Vec::new(), &mut paths);
        }
        paths.sort_by_key(Vec::len);
        let mut fields = Fields {
            places: named.fields.clone(),
            words: named.words.clone(),
        };
        for (field, _, names) in &FIELDS {
            if named.fields.iter().any(|(other, _)| other == field) {
                continue;
            }
            let found = names.iter().find_map(|name| {
                let mut same = paths.iter().filter(|path| {
                    let last = path.last().map(|key| plain(key));
                    last.as_deref() == Some(*name)
                });
                same.find(|path| fields.fit(*field, path, entries))
            });
            if let Some(path) = found {
                fields.places.push((*field, path.clone()));
            }
        }
        if fields.has(Field::F) || entries.iter().all(|entry| fields.is_transaction(entry)) {
            return Ok(fields);
        }
        let keys: Vec<String> = paths.iter().map(|path| path.join(".")).collect();
        Err(format!(
            "has no :f, the operation, such as read or write. Name the key that has it, \
             `--field f=KEY`: the keys are {}",
            keys.join(", ")
        ))
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.places.iter().any(|(other, _)| *other == field)
    }

    /// Returns a field of an entry, if it has the field.
    pub(super) fn get<'a>(&self, field: Field, entry: &'a Edn) -> Option<&'a Edn> {
        let (_, path) = self.places.iter().find(|(other, _)| *other == field)?;
        at(entry, path)
    }

    /// Returns whether all entries have a value of the right kind for a field at a place that no
    /// other field has.
    fn fit(&self, field: Field, path: &Path, entries: &[Edn]) -> bool {
        let is_used = self.places.iter().any(|(_, used)| used == path);
        // A map of results has no part of the request.
        let is_in_result = path.len() > 1 && RESULTS.contains(&plain(&path[0]).as_str());
        if is_used || is_in_result && !matches!(field, Field::Result | Field::Error) {
            return false;
        }
        let mut values = entries.iter().filter_map(|entry| at(entry, path));
        let mut values = values.by_ref().filter(|value| !value.is_nil()).peekable();
        if values.peek().is_none() {
            return matches!(field, Field::Value | Field::Result | Field::Error);
        }
        values.all(|value| match field {
            Field::Type => self.phase_of(value).is_some(),
            Field::F => self.function(value).is_some(),
            Field::Process | Field::Id | Field::Key => !matches!(value, Edn::Map(_)),
            Field::Start | Field::End | Field::Time => {
                super::clock::Clock::with_dates().read(value).is_some()
            }
            Field::Index => matches!(value, Edn::Int(0..)),
            // The map around other fields is no value.
            Field::Value | Field::Result | Field::Error => {
                let within = |other: &Path| other.len() > path.len() && other.starts_with(path);
                !self.places.iter().any(|(_, other)| within(other))
            }
        })
    }

    fn word(&self, value: &Edn) -> Option<String> {
        let text = match value {
            Edn::Int(number) => number.to_string(),
            Edn::Bool(value) => value.to_string(),
            value => value.name()?.trim_start_matches(':').to_owned(),
        };
        let known = self.words.iter().find(|(word, _)| *word == text);
        match (known, value) {
            (Some((_, name)), _) => Some(name.clone()),
            (None, Edn::Int(_) | Edn::Bool(_)) => None,
            (None, _) => Some(text),
        }
    }

    fn phase_of(&self, value: &Edn) -> Option<Phase> {
        match value {
            // Porcupine's events have `"Kind": false` for a call.
            Edn::Bool(false) => Some(Phase::Invoke),
            Edn::Bool(true) => Some(Phase::Ok),
            value => phase(&self.word(value)?),
        }
    }

    /// Returns the type of an entry, if it has one.
    pub(super) fn phase(&self, entry: &Edn) -> Option<Phase> {
        self.phase_of(self.get(Field::Type, entry)?)
    }

    fn function(&self, value: &Edn) -> Option<String> {
        let word = self.word(value)?;
        if word.is_empty() || word.len() > 40 || word.contains(char::is_whitespace) {
            return None;
        }
        let word = if self.words.iter().any(|(_, name)| *name == word) {
            word
        } else {
            word.to_lowercase()
        };
        Some(match plain(&word).as_str() {
            "r" => "read".to_owned(),
            "w" => "write".to_owned(),
            "compareandset" | "compareandswap" | "compareexchange" => "cas".to_owned(),
            _ => word,
        })
    }

    /// Returns the function of an entry.
    pub(super) fn f(&self, entry: &Edn) -> Option<String> {
        self.function(self.get(Field::F, entry)?)
    }

    pub(super) fn is_transaction(&self, entry: &Edn) -> bool {
        let value = self.get(Field::Value, entry);
        value.is_some_and(super::entry::is_transaction)
    }
}

/// Adds the places of all values in an entry, also in maps of maps.
fn add_paths(entry: &Edn, before: &mut Path, paths: &mut Vec<Path>) {
    let Edn::Map(fields) = entry else {
        return;
    };
    for (key, value) in fields {
        let Some(key) = key.name() else { continue };
        before.push(key.to_owned());
        if !paths.contains(before) {
            paths.push(before.clone());
        }
        if before.len() < 3 {
            add_paths(value, before, paths);
        }
        before.pop();
    }
}
