//! The entries of a history: invocations and completions.

use std::fmt;

use super::clock::Clock;
use super::excerpt::Excerpt;
use crate::edn::Edn;

/// The name under which an entry has the key of its object.
pub(super) const KEY: &str = "key";

/// The name of the error of a `cas` that returned `false`, because the register had another value.
pub(crate) const REFUSED: &str = "returned-false";

/// The keywords that a deletion returns if its key had a value, and if it had none.
pub(crate) const HAD_VALUE: &str = "had-a-value";
pub(crate) const HAD_NO_VALUE: &str = "had-no-value";

/// The names under which an entry has the version that its operation expected, and the version that it
/// returned.
pub(crate) const EXPECTED_VERSION: &str = "expected-register-version";
pub(crate) const RETURNED_VERSION: &str = "returned-register-version";

/// The type of a history entry.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OpType {
    /// The operation began.
    Invoke,
    /// The operation took effect.
    Ok,
    /// The operation did not take effect and never will.
    Fail,
    /// The outcome is unknown: the operation may take effect at any time, or never.
    Info,
}

impl OpType {
    /// Returns the name that histories use, without a colon.
    pub fn name(self) -> &'static str {
        match self {
            Self::Invoke => "invoke",
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Info => "info",
        }
    }

    pub(super) fn from_name(name: &str) -> Option<Self> {
        [Self::Invoke, Self::Ok, Self::Fail, Self::Info]
            .into_iter()
            .find(|kind| kind.name() == name)
    }
}

/// The process that did an operation.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Process {
    /// A client. A process has at most one operation in flight.
    Client(u64),
    /// The nemesis, which injects the faults.
    Nemesis,
}

impl From<Process> for Edn {
    fn from(process: Process) -> Self {
        match process {
            Process::Client(number) => number.into(),
            Process::Nemesis => Self::kw("nemesis"),
        }
    }
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Client(number) => write!(f, "{number}"),
            Self::Nemesis => f.write_str("nemesis"),
        }
    }
}

/// An entry of a history: the invocation or the completion of an operation.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Op {
    /// The position in the history, from 0.
    pub index: usize,
    /// Nanoseconds since the start of the test.
    pub time: i64,
    /// The type of the entry.
    pub kind: OpType,
    /// The process that did the operation.
    pub process: Process,
    /// The function: `read`, `broadcast`, `txn`, ….
    pub f: String,
    /// The argument of an invocation, or the result in a completion.
    pub value: Edn,
    /// The reason of a failure.
    pub error: Option<Edn>,
    /// Whether the operation belongs to the final phase, after recovery.
    pub is_final: bool,
    /// Further keys of the operation map, such as `:poll-ms`, in order.
    pub extra: Vec<(String, Edn)>,
}

impl Op {
    /// Creates an entry without error and further keys, at index and time 0.
    pub fn new(kind: OpType, process: Process, f: impl Into<String>, value: Edn) -> Self {
        Self {
            index: 0,
            time: 0,
            kind,
            process,
            f: f.into(),
            value,
            error: None,
            is_final: false,
            extra: Vec::new(),
        }
    }

    /// Returns the operation map, as histories contain it.
    pub fn to_edn(&self) -> Edn {
        let mut map = Edn::map([
            ("index", self.index.into()),
            ("time", self.time.into()),
            ("type", Edn::kw(self.kind.name())),
            ("process", self.process.into()),
            ("f", Edn::kw(&self.f)),
            ("value", self.value.clone()),
        ]);
        if self.is_final {
            map.insert("final?", true.into());
        }
        for (key, value) in &self.extra {
            map.insert(key, value.clone());
        }
        if let Some(error) = &self.error {
            map.insert("error", error.clone());
        }
        map
    }

    /// Returns the key that the entry has beside its value, if any.
    pub(crate) fn key(&self) -> Option<&Edn> {
        self.beside(KEY)
    }

    /// Returns what the entry has under a name beside its value.
    pub(crate) fn beside(&self, name: &str) -> Option<&Edn> {
        let mut extra = self.extra.iter();
        extra.find_map(|(other, value)| (other == name).then_some(value))
    }

    /// Returns the operation as results print it: `#jepsen.history.Op{…}`.
    pub fn to_tagged(&self) -> Edn {
        Edn::Tagged("jepsen.history.Op".to_owned(), Box::new(self.to_edn()))
    }

    /// Reads an operation from its map, and returns which fields the map has.
    ///
    /// Defaults: `default_index` for a missing `:index`, and 0 for a missing `:time`.
    pub(super) fn from_edn(
        map: Edn,
        default_index: usize,
        clock: &mut Clock,
    ) -> Result<(Self, Found), String> {
        let map = match map {
            Edn::Tagged(_, map) => *map,
            map => map,
        };
        let Edn::Map(entries) = &map else {
            return Err(format!(
                "expected an operation map, found {}",
                Excerpt(&map)
            ));
        };
        let mut op = Self::new(OpType::Invoke, Process::Client(0), "", Edn::Nil);
        op.index = default_index;
        let (mut kind, mut found, mut f) = (None, Found::default(), None);
        for (key, value) in entries {
            let wrong =
                |expected| format!("{key} of {} is {value}, expected {expected}", Excerpt(&map));
            match key_name(key)? {
                "index" | "time" if value.is_nil() => {}
                "index" => {
                    found.index = true;
                    op.index = whole(value)
                        .and_then(|index| usize::try_from(index).ok())
                        .ok_or_else(|| wrong("a number from 0"))?;
                }
                "time" => {
                    found.time = true;
                    op.time = clock.read(value).ok_or_else(|| wrong("a time"))?;
                }
                "type" => {
                    kind = Some(
                        plain_name(value)
                            .and_then(OpType::from_name)
                            .ok_or_else(|| wrong(":invoke, :ok, :fail or :info"))?,
                    );
                }
                "process" if !value.is_nil() => {
                    found.process = true;
                    op.process = match (whole(value), plain_name(value)) {
                        (Some(number @ 0..), _) => Process::Client(number.unsigned_abs()),
                        (None, Some("nemesis")) => Process::Nemesis,
                        (None, Some(name)) => {
                            found.client = Some(name.to_owned());
                            Process::Client(0)
                        }
                        _ => return Err(wrong("a number from 0 or a name")),
                    };
                }
                "f" if !value.is_nil() => {
                    f = Some(
                        plain_name(value)
                            .ok_or_else(|| wrong("a keyword"))?
                            .to_owned(),
                    );
                }
                _ => {}
            }
        }
        let missing = |key| format!("{} has no {key}", Excerpt(&map));
        op.kind = kind.ok_or_else(|| missing(":type"))?;
        let is_transaction = || map.get("value").is_some_and(is_transaction);
        op.f = match f {
            Some(f) => f,
            // Elle ignores `:f`, and its examples omit it.
            None if is_transaction() => "txn".to_owned(),
            None => return Err(missing(":f")),
        };
        if let Edn::Map(entries) = map {
            for (key, value) in entries {
                match key_name(&key)? {
                    "index" | "time" | "type" | "process" | "f" => {}
                    "value" => op.value = value,
                    "error" => op.error = (!value.is_nil()).then_some(value),
                    "final?" => op.is_final = value.as_bool() == Some(true),
                    other => op.extra.push((other.to_owned(), value)),
                }
            }
        }
        Ok((op, found))
    }
}

/// The fields that an entry has.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) process: bool,
    pub(super) index: bool,
    pub(super) time: bool,
    /// The process, if it has a name and not a number.
    pub(super) client: Option<String>,
}

fn key_name(key: &Edn) -> Result<&str, String> {
    plain_name(key).ok_or_else(|| format!("the key {key} is not a keyword"))
}

/// Reads an integer. Some JSON writers quote it or add a decimal point.
fn whole(value: &Edn) -> Option<i64> {
    match value {
        Edn::Int(number) => Some(*number),
        Edn::Float(number) if number.fract() == 0.0 && number.abs() < 9.0e15 => {
            Some(*number as i64)
        }
        Edn::String(text) => text.parse().ok(),
        _ => None,
    }
}

/// Returns a name, without the leading colon that some JSON writers keep.
pub(super) fn plain_name(value: &Edn) -> Option<&str> {
    let name = value.name()?;
    Some(name.strip_prefix(':').unwrap_or(name))
}

/// Returns whether a value is a list of micro-operations: `[[:append 1 2] [:r 1 nil]]`.
pub(crate) fn is_transaction(value: &Edn) -> bool {
    let is_micro_operation = |mop: &Edn| match mop.as_seq() {
        Some([f, _, _]) => f.name().is_some(),
        _ => false,
    };
    value
        .as_seq()
        .is_some_and(|mops| mops.iter().all(is_micro_operation))
}
