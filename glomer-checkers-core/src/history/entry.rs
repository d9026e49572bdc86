//! The entries of a history: invocations and completions.

use std::fmt;

use crate::edn::Edn;

/// The name under which an entry has the key of its object.
pub const KEY: &str = "key";

/// The key of an entry that names the client of its process, if they differ.
pub const CLIENT: &str = "client";

/// The name of the error of a `cas` that returned `false`, because the register had another value.
pub const REFUSED: &str = "returned-false";

/// The error of an operation that succeeded, but whose result the file lacks.
pub const NO_RESULT: &str = "result-not-recorded";

/// The keyword that a deletion returns if its key had a value.
pub const HAD_VALUE: &str = "had-a-value";
/// The keyword that a deletion returns if its key had no value.
pub const HAD_NO_VALUE: &str = "had-no-value";

/// The name under which an entry has the version that its operation expected.
pub const EXPECTED_VERSION: &str = "expected-register-version";
/// The name under which an entry has the version that its operation returned.
pub const RETURNED_VERSION: &str = "returned-register-version";

/// The name of the mark of a start whose value and result mean just what they say. The habits of other
/// tools then do not apply, such as null for an unknown value, or `""` for no value.
pub const LITERAL: &str = "literal?";

/// The type of a history entry.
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

    /// Returns the type with this name in a history, such as `ok`.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Invoke, Self::Ok, Self::Fail, Self::Info]
            .into_iter()
            .find(|kind| kind.name() == name)
    }
}

/// The process that did an operation.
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
    pub fn key(&self) -> Option<&Edn> {
        self.extra(KEY)
    }

    /// Returns the value of a further key of the operation map, such as `poll-ms`.
    pub fn extra(&self, name: &str) -> Option<&Edn> {
        let mut extra = self.extra.iter();
        extra.find_map(|(other, value)| (other == name).then_some(value))
    }

    /// Returns the operation as results print it: `#jepsen.history.Op{…}`.
    pub fn to_tagged(&self) -> Edn {
        Edn::Tagged("jepsen.history.Op".to_owned(), Box::new(self.to_edn()))
    }

    /// Returns the name of the client that the process belongs to, if it has one.
    pub fn client(&self) -> Option<&Edn> {
        self.extra(CLIENT)
    }
}

/// Returns whether an entry has the error [`NO_RESULT`].
pub fn lacks_result(op: &Op) -> bool {
    op.error.as_ref().and_then(Edn::name) == Some(NO_RESULT)
}

/// Returns whether a value is a list of micro-operations: `[[:append 1 2] [:r 1 nil]]`.
pub fn is_transaction(value: &Edn) -> bool {
    let mops = value.as_seq();
    mops.is_some_and(|mops| mops.iter().all(|mop| step(mop).is_some()))
}

/// Returns the function, key and value of a micro-operation. As in Elle, `[:r key]` is `[:r key nil]`.
pub fn step(mop: &Edn) -> Option<(&str, &Edn, &Edn)> {
    let (f, rest) = mop.as_seq()?.split_first()?;
    match (f.name()?.trim_start_matches(':'), rest) {
        ("r", [key]) => Some(("r", key, &Edn::Nil)),
        ("read", [key, value]) => Some(("r", key, value)),
        ("write", [key, value]) => Some(("w", key, value)),
        (f, [key, value]) => Some((f, key, value)),
        _ => None,
    }
}
