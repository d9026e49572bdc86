//! The fields of custom logs, their usual names, and the names that the user gives.

use glomer_checkers_core::edn::Edn;
use heck::ToSnakeCase;
use rustc_hash::FxHashMap;

use super::words::{
    Meaning, STARTS, among, http_meaning, is_outcome_name, matches, meaning_of_name, plain,
    some_of, usual_meaning,
};
use crate::history::clock::SECOND;
use crate::history::origins::Location;

/// What a key of an entry means.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Field {
    /// Whether an entry is a start or an end.
    Type,
    F,
    Process,
    Start,
    End,
    Duration,
    Time,
    Id,
    Key,
    /// The old value of a `cas`.
    Expected,
    /// The new value of a `cas`.
    New,
    /// The version that a read returned, or that a write expected.
    Version,
    Outcome,
    Error,
    /// Whether a read or a deletion found a value.
    Found,
    Result,
    Value,
    Ignore,
}

/// Each field with its name in `--field`, and its usual names, the preferred first.
const FIELDS: [(Field, &str, &str); 18] = [
    (
        Field::Type,
        "type",
        "type kind phase event stage status state outcome result op action msg message variant",
    ),
    (
        Field::F,
        "f",
        "f op operation function func fn method action command cmd request req type kind name \
         event variant",
    ),
    (
        Field::Process,
        "process",
        "process client clientid clientname worker workerid thread threadid session sessionid \
         connection conn proc processid pid user node who",
    ),
    (
        Field::Start,
        "start",
        "start starttime startedat started startts startns startms call calltime begin \
         begintime began invoke invoketime invoked invokedat requesttime sent sentat",
    ),
    (
        Field::End,
        "end",
        "end endtime endedat ended endts endns endms return returntime returned returnedat \
         finish finishtime finished finishedat complete completed completedat completetime \
         done stop responsetime received receivedat",
    ),
    (
        Field::Duration,
        "duration",
        "duration latency elapsed took dur",
    ),
    (
        Field::Time,
        "time",
        "time timestamp ts at when t date datetime now timens",
    ),
    (
        Field::Id,
        "id",
        "id opid operationid requestid reqid callid msgid messageid traceid correlationid",
    ),
    (Field::Key, "key", "key k register item"),
    (
        Field::Expected,
        "expected",
        "from old expected expect prev oldvalue expectedvalue",
    ),
    (Field::New, "new", "to new desired update newvalue"),
    (Field::Version, "version", ""),
    (
        Field::Outcome,
        "outcome",
        "ok success succeeded status statuscode httpstatus outcome",
    ),
    (Field::Error, "error", "error err exception failure"),
    (Field::Found, "found", "found exists"),
    (
        Field::Result,
        "result",
        "result output out returned return response resp reply ret read",
    ),
    (
        Field::Value,
        "value",
        "value val v arg args argument arguments input params data element txn ops",
    ),
    (Field::Ignore, "ignore", ""),
];

/// The units of times, in nanoseconds, each with its spellings.
const UNITS: [(i64, &str); 4] = [
    (1, "ns nano nanos nanoseconds nsec"),
    (1_000, "us µs micro micros microseconds usec"),
    (1_000_000, "ms milli millis milliseconds msec"),
    (SECOND, "s sec secs seconds"),
];

impl Field {
    fn row(self) -> (&'static str, &'static str) {
        let row = FIELDS.iter().find(|(field, ..)| *field == self);
        row.map_or(("", ""), |(_, name, usual)| (name, usual))
    }

    /// Returns the name in `--field`.
    pub(super) fn name(self) -> &'static str {
        self.row().0
    }

    /// Lists the names of all fields.
    fn names() -> String {
        some_of(FIELDS.map(|(_, name, _)| name))
    }

    pub(super) fn is_time(self) -> bool {
        matches!(
            self,
            Field::Start | Field::End | Field::Duration | Field::Time
        )
    }

    /// Returns the rank of a key among the usual names of this field, from 0. The spelling does not
    /// matter, and the name of a time may have a unit.
    pub(super) fn rank(self, key: &str) -> Option<usize> {
        let position = |name: &str| {
            self.row()
                .1
                .split_whitespace()
                .position(|usual| usual == name)
        };
        position(&plain(key)).or_else(|| {
            let is_noise = |word: &String| {
                unit(word).is_some() || among(word, "t time timestamp ts at unix epoch utc mono")
            };
            let stem: String = words(key)
                .into_iter()
                .filter(|word| !is_noise(word))
                .collect();
            let rank = position(if stem.is_empty() { "time" } else { &stem });
            if self.is_time() {
                rank.map(|rank| rank + 100)
            } else {
                None
            }
        })
    }
}

/// Splits a name such as `start_ns`, `startNs` or `start (ns)` into words in lower case.
pub(super) fn words(name: &str) -> Vec<String> {
    name.to_snake_case()
        .split_terminator('_')
        .map(str::to_owned)
        .collect()
}

/// Returns the nanoseconds of the unit with this name.
fn unit(word: &str) -> Option<i64> {
    UNITS
        .iter()
        .find(|(_, names)| among(word, names))
        .map(|(unit, _)| *unit)
}

/// Returns the unit that a key names, as `start_ms` and `startms` do.
pub(super) fn unit_in(key: &str) -> Option<i64> {
    let plain = plain(key);
    let joined = || unit(plain.strip_prefix("start").or(plain.strip_prefix("end"))?);
    words(key)
        .iter()
        .rev()
        .find_map(|word| unit(word))
        .or_else(joined)
}

/// Returns the short name of a unit.
pub(super) fn unit_name(unit: i64) -> &'static str {
    let names = UNITS.iter().find(|(other, _)| *other == unit);
    names
        .and_then(|(_, names)| names.split(' ').next())
        .unwrap_or_default()
}

/// A field that the user named.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NamedField {
    pub(super) field: Field,
    /// The key, or the keys of nested maps with dots between them. Empty if the log lacks the field.
    pub(super) key: String,
    pub(super) unit: Option<i64>,
}

/// The assumptions of a trial that no option states.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Assumed {
    /// The outcomes of the operations that end at these locations.
    pub(super) endings: FxHashMap<Location, Meaning>,
    /// Keys, each with the key that it stands for. Null stands for a missing one.
    pub(super) keys: FxHashMap<Edn, Edn>,
}

/// The fields and words that the user named.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::history) struct Named {
    pub(super) fields: Vec<NamedField>,
    /// The words of the file, each with the one that Glomer knows.
    pub(super) words: Vec<(String, String)>,
    pub(super) assumed: Assumed,
}

impl Named {
    /// Adds a field, such as `f=action`, `value=request.body` or `duration=took:ms`.
    pub(in crate::history) fn add_field(&mut self, text: &str) -> Result<(), String> {
        let (name, key) = text
            .split_once('=')
            .ok_or_else(|| format!("`{text}` is not NAME=KEY, such as f=action"))?;
        let name = name.trim();
        let key = key.trim();
        let Some(&(field, ..)) = FIELDS.iter().find(|(_, known, _)| *known == name) else {
            return Err(format!(
                "unknown field `{name}`, expected one of: {}",
                Field::names()
            ));
        };
        let (key, unit) = match key.rsplit_once(':') {
            Some((key, name)) if field.is_time() && unit(name).is_some() => (key, unit(name)),
            _ => (key, None),
        };
        let key = key.to_owned();
        self.fields.push(NamedField { field, key, unit });
        Ok(())
    }

    /// Adds a word, such as `read=GET`.
    pub(in crate::history) fn add_word(&mut self, text: &str) -> Result<(), String> {
        let (name, word) = text
            .split_once('=')
            .ok_or_else(|| format!("`{text}` is not NAME=WORD, such as read=GET"))?;
        self.words
            .push((word.trim().to_owned(), name.trim().to_owned()));
        Ok(())
    }

    pub(in crate::history) fn is_empty(&self) -> bool {
        self.fields.is_empty() && self.words.is_empty()
    }

    pub(super) fn field(&self, field: Field) -> Option<&NamedField> {
        self.fields.iter().find(|named| named.field == field)
    }

    /// Returns the names that the user gave to a word.
    pub(super) fn names_of<'a>(&'a self, word: &'a str) -> impl Iterator<Item = &'a str> {
        let same = self
            .words
            .iter()
            .filter(move |(other, _)| other == word.trim());
        same.map(|(_, name)| name.as_str())
    }

    /// Returns the function that a word stands for, or `None` if it cannot be one.
    pub(super) fn function(&self, word: &str) -> Option<String> {
        let word = word.trim_start_matches(':');
        let is_function = |name: &&str| !is_outcome_name(name);
        let name = match self.names_of(word).find(is_function) {
            Some(name) => name.to_owned(),
            None => {
                let is_name = word.starts_with(|c: char| c.is_alphabetic() || "/_".contains(c))
                    && word.len() <= 40
                    && !word.contains(char::is_whitespace)
                    && !among(word, "true false");
                is_name.then(|| word.to_lowercase())?
            }
        };
        Some(match plain(&name).as_str() {
            "r" => "read".to_owned(),
            "w" => "write".to_owned(),
            "compareandset" | "compareandswap" | "compareexchange" => "cas".to_owned(),
            "lock" => "acquire".to_owned(),
            "unlock" => "release".to_owned(),
            _ => name,
        })
    }

    /// Returns whether a word marks the start of an operation.
    pub(super) fn is_start(&self, word: &str) -> bool {
        let is_usual = |word: &str| among(&plain(word), STARTS);
        self.names_of(word).any(is_usual) || is_usual(word) && self.given_meaning(word).is_none()
    }

    /// Returns the outcome that the user gave to a word.
    pub(super) fn given_meaning(&self, word: &str) -> Option<Meaning> {
        self.names_of(word).find_map(meaning_of_name)
    }

    /// Returns the outcome that the user gave to a pattern with `*` that fits a word.
    pub(super) fn patterned_meaning(&self, word: &str) -> Option<Meaning> {
        let mut fitting = self.words.iter().filter(|(given, _)| matches(given, word));
        fitting.find_map(|(_, name)| meaning_of_name(name))
    }

    /// Returns the outcome that the user gave to a word, or else its usual one.
    pub(super) fn known_meaning(&self, word: &str) -> Option<Meaning> {
        let known = self.given_meaning(word).or_else(|| usual_meaning(word));
        known.or_else(|| self.patterned_meaning(word))
    }

    /// Returns whether the user said that a word stands for no value.
    pub(super) fn is_nil(&self, word: &str) -> bool {
        self.names_of(word)
            .any(|name| meaning_of_name(name) == Some(Meaning::Nil))
    }

    /// Returns whether a write that expects this empty value has a condition, if the user said so.
    pub(super) fn is_condition(&self, empty: &str) -> Option<bool> {
        let name = self.names_of(empty).find(|name| among(name, "cas write"));
        name.map(|name| name == "cas")
    }

    /// Returns the meaning of a word in the field for outcomes.
    pub(super) fn outcome(&self, word: &str) -> Meaning {
        let known = self.known_meaning(word).or_else(|| http_meaning(word));
        known.unwrap_or(match word {
            "true" => Meaning::Ok,
            "false" => Meaning::False,
            _ => Meaning::Unclear,
        })
    }

    /// Returns the meaning of a string in the field for errors.
    pub(super) fn error(&self, word: &str) -> Meaning {
        if let Some(given) = self.given_meaning(word) {
            return given;
        }
        if word == "-" || among(&plain(word), "ok success none nil null nan na noerror") {
            return Meaning::Ok;
        }
        match usual_meaning(word).or_else(|| http_meaning(word)) {
            Some(Meaning::Fail) => Meaning::Info,
            // Of the words for success, only a status and those above mean "no error".
            Some(Meaning::Ok) if http_meaning(word).is_none() => Meaning::UnclearError,
            Some(meaning) => meaning,
            None if word == "true" => Meaning::Info,
            None => self
                .patterned_meaning(word)
                .unwrap_or(Meaning::UnclearError),
        }
    }
}
