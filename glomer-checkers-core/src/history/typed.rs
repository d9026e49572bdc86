//! Typed histories, which checkers read: whole operations in the types of their workload.

pub(crate) mod cast;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use self::cast::{Cast, sent_to};
use crate::edn::Edn;
use crate::history::notation::{Notation, NotedOp, NotedOutput};
use crate::history::typed::cast::TypedHistoryExt;
use crate::history::{self, Op as Entry, OpType, Process};
use crate::verdict::phrase::{Part, Phrase};

/// The position of an invocation or a completion in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Moment {
    /// The index in the recorded history, which counts invocations, completions and faults. The
    /// smaller index came first, even if the times are equal.
    pub index: usize,
    /// The time since the start of the run.
    pub time: Duration,
}

/// Prints the time in seconds: `1.784 s`.
impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.time.as_secs_f64())
    }
}

/// The outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome<Output> {
    /// The operation took effect and returned this.
    Ok(Output),
    /// The operation did not take effect and never will.
    Fail,
    /// The outcome is unknown: the operation may take effect at any time, or never.
    Info,
}

/// An operation of a client: the invocation and its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Operation<Op, Output> {
    /// The process that did the operation. A process does one operation at a time. If it continues
    /// after an operation with an unknown outcome, that operation may take effect after its later ones.
    pub process: u64,
    /// The operation itself, in the type of the workload.
    pub op: Op,
    /// The time of the invocation.
    pub invoked: Moment,
    /// The time of the completion; `None` if the run ended first.
    pub completed: Option<Moment>,
    /// The outcome; [`Outcome::Info`] if the run ended first.
    pub outcome: Outcome<Output>,
    /// The error of an operation that did not succeed, from the recorded history.
    pub error: Option<Edn>,
    /// The result of an operation that did not succeed. Only some histories of other tools contain
    /// it.
    pub partial: Option<Output>,
    /// Whether the operation belongs to the final phase, after recovery.
    pub is_final: bool,
    /// The node that got the request, if that is not the node of the process.
    #[doc(hidden)]
    pub sent_to: Option<Box<str>>,
}

impl<Op, Output> Operation<Op, Output> {
    /// Creates an operation that began at this time and has not ended. The history assigns the
    /// indices when it is collected.
    pub fn new(process: u64, op: Op, time: Duration) -> Self {
        Self {
            process,
            op,
            invoked: Moment { index: 0, time },
            completed: None,
            outcome: Outcome::Info,
            error: None,
            partial: None,
            is_final: false,
            sent_to: None,
        }
    }

    /// Sets the end and the outcome of the operation.
    pub fn ended(self, time: Duration, outcome: Outcome<Output>) -> Self {
        Self {
            completed: Some(Moment { index: 0, time }),
            outcome,
            ..self
        }
    }

    /// Returns the result, if the operation took effect.
    pub fn output(&self) -> Option<&Output> {
        match &self.outcome {
            Outcome::Ok(output) => Some(output),
            Outcome::Fail | Outcome::Info => None,
        }
    }

    /// Returns whether this operation ended before the other one began.
    pub fn precedes(&self, other: &Self) -> bool {
        self.completed.is_some_and(|end| end < other.invoked)
    }

    /// Returns the operation in the types of a model, without its error.
    pub(crate) fn with<O, P>(&self, op: O, output: impl FnOnce(&Output) -> P) -> Operation<O, P> {
        Operation {
            process: self.process,
            op,
            invoked: self.invoked,
            completed: self.completed,
            outcome: match &self.outcome {
                Outcome::Ok(value) => Outcome::Ok(output(value)),
                Outcome::Fail => Outcome::Fail,
                Outcome::Info => Outcome::Info,
            },
            error: None,
            partial: None,
            is_final: self.is_final,
            sent_to: self.sent_to.clone(),
        }
    }
}

/// All operations of a run, in the order in which they began.
///
/// The workbench creates it for the checker of a workload. In a test, collect it from operations in
/// any order:
///
/// ```
/// use std::time::Duration;
/// use glomer_checkers::history::typed::{TypedHistory, Operation, Outcome};
///
/// let ms = Duration::from_millis;
/// let history: TypedHistory<&str, u64> = [
///     Operation::new(1, "read", ms(2)).ended(ms(5), Outcome::Ok(7)),
///     Operation::new(0, "write", ms(0)).ended(ms(3), Outcome::Info),
/// ]
/// .into_iter()
/// .collect();
///
/// let read = &history.operations()[1];
/// assert_eq!(read.output(), Some(&7));
/// assert_eq!((read.invoked.index, read.completed.unwrap().index), (1, 3));
/// assert!(!history.operations()[0].precedes(read));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TypedHistory<Op, Output> {
    operations: Vec<Operation<Op, Output>>,
    cast: Cast,
    /// The names of clients by process, sorted.
    clients: Vec<(u64, Edn)>,
    /// Whether values are taken literally, so that a string never stands for a number.
    pub(crate) is_literal: bool,
}

impl<Op, Output> TypedHistory<Op, Output> {
    /// Returns the operations, in the order in which they began.
    pub fn operations(&self) -> &[Operation<Op, Output>] {
        &self.operations
    }

    /// Creates a history of other operations by the same processes.
    pub(crate) fn same_cast<O, P>(&self, operations: Vec<Operation<O, P>>) -> TypedHistory<O, P> {
        TypedHistory {
            operations,
            cast: self.cast.clone(),
            clients: self.clients.clone(),
            is_literal: self.is_literal,
        }
    }

    /// Returns whether another tool recorded this history. The verdicts on runs of the workbench
    /// are those of Maelstrom, which accepts more.
    pub(crate) fn is_foreign(&self) -> bool {
        self.cast.threads() == 0
    }

    /// Returns the node that a process belongs to, if known. Its client may also send requests to other
    /// nodes; see [`node_of`](TypedHistory::node_of).
    pub fn node(&self, process: u64) -> Option<&str> {
        self.cast.node(process)
    }

    /// Returns the node that got the request of an operation, if known. Of several requests, the last one
    /// counts. If the operation did not succeed, the last one that failed counts.
    pub fn node_of<'a, O, P>(&'a self, operation: &'a Operation<O, P>) -> Option<&'a str> {
        let sent_to = operation.sent_to.as_deref();
        sent_to.or_else(|| self.node(operation.process))
    }

    /// Returns the node that got all requests of a process, if there is one.
    pub(crate) fn only_node(&self, process: u64) -> Option<&str> {
        self.cast.only_node(process)
    }

    /// Returns [`node_of`](TypedHistory::node_of) as a phrase.
    pub(crate) fn who_got<O, P>(&self, operation: &Operation<O, P>) -> Phrase {
        match self.node_of(operation) {
            Some(node) => node.into(),
            None => self.node_phrase(operation.process),
        }
    }

    /// Returns the node that got the requests of a process, for use in a sentence: `n2`. Returns `the node of
    /// process 7` if it is unknown, as in histories of other tools, and `a node` if there were several.
    pub fn who(&self, process: u64) -> String {
        match self.node(process) {
            Some(_) => self.node_phrase(process).to_string(),
            None => format!("the node of {}", self.node_or_client(process)),
        }
    }

    /// Returns who answered the requests of a process. A log does not say whether its system has nodes.
    pub(crate) fn node_phrase(&self, process: u64) -> Phrase {
        match (self.only_node(process), self.node(process)) {
            (Some(node), _) => node.into(),
            (None, Some(_)) => "a node".into(),
            (None, None) => "the store".into(),
        }
    }

    /// Returns the node of a process if that is known, and otherwise its client.
    pub(crate) fn node_or_client(&self, process: u64) -> Phrase {
        match (self.node(process), self.client(process)) {
            (Some(_), _) => self.node_phrase(process),
            (None, Some(Edn::String(name))) => format!("client {name}").into(),
            (None, Some(name)) => format!("client {name}").into(),
            (None, None) => Part::Process(process).into(),
        }
    }

    /// Returns the first process of the client that this process belongs to.
    pub(crate) fn first_process(&self, process: u64) -> u64 {
        let Some(client) = self.client(process) else {
            return process;
        };
        let first = self.clients.iter().find(|(_, other)| other == client);
        first.map_or(process, |(first, _)| *first)
    }

    /// Returns the client that a process belongs to, if the history names it. A client that sends
    /// several requests at once has several processes.
    pub(crate) fn client(&self, process: u64) -> Option<&Edn> {
        let index = self
            .clients
            .binary_search_by_key(&process, |(process, _)| *process);
        Some(&self.clients[index.ok()?].1)
    }

    /// Iterates over the operations, in the order in which they began.
    pub fn iter(&self) -> std::slice::Iter<'_, Operation<Op, Output>> {
        self.operations.iter()
    }
}

impl<Op: NotedOp, Output: NotedOutput> TypedHistory<Op, Output> {
    /// Reads the operations of clients from a recorded history, in the types of their workload.
    ///
    /// # Errors
    /// Returns an error if an operation or a result does not have these types. The message says
    /// where.
    pub fn read(record: &history::History) -> Result<Self, String> {
        let prepared = Op::prepare(record);
        let record = prepared.as_ref().unwrap_or(record);
        let mut operations = Vec::new();
        let pairs = record.pairs();
        let clients = clients(&pairs);
        for (invocation, completion) in pairs {
            operations.extend(Operation::of_entries(invocation, completion)?);
        }
        Ok(Self {
            clients,
            ..Self::of(operations)
        })
    }
}

impl<Op: NotedOp, Output: NotedOutput> Operation<Op, Output> {
    /// Reads an operation from its entries. Returns `None` for one of the nemesis.
    #[doc(hidden)]
    pub fn of_entries(
        invocation: &Entry,
        completion: Option<&Entry>,
    ) -> Result<Option<Self>, String> {
        let moment = |op: &Entry| Moment {
            index: op.index,
            time: Duration::from_nanos(op.time.max(0).unsigned_abs()),
        };
        let wrong = |error, op: &Entry| {
            let located = format!("{error}, in operation {}", invocation.index);
            // Such an entry was converted from a line of a log, and its user would not recognize it.
            if invocation.extra(history::LITERAL).is_some() {
                return located;
            }
            format!("{located}: {}", op.to_edn())
        };
        let Process::Client(process) = invocation.process else {
            return Ok(None);
        };
        let op = Op::read(&Notation {
            f: invocation.f.clone(),
            value: invocation.value.clone(),
            extra: invocation.extra.clone(),
        })
        .map_err(|error| wrong(error, invocation))?;
        let output = match completion {
            Some(completion) => {
                Output::told(completion).map_err(|error| wrong(error, completion))?
            }
            None => None,
        };
        let (outcome, partial) = match (completion.map(|completion| completion.kind), output) {
            (Some(OpType::Ok), Some(output)) => (Outcome::Ok(output), None),
            (Some(OpType::Fail), output) => (Outcome::Fail, output),
            (_, output) => (Outcome::Info, output),
        };
        Ok(Some(Operation {
            process,
            op,
            invoked: moment(invocation),
            completed: completion.map(moment),
            outcome,
            error: completion.and_then(|op| op.error.clone()),
            partial,
            is_final: invocation.is_final || completion.is_some_and(|op| op.is_final),
            sent_to: completion.and_then(sent_to).map(Into::into),
        }))
    }
}

/// Returns the client of each process that names one, by ascending process.
fn clients(pairs: &[(&Entry, Option<&Entry>)]) -> Vec<(u64, Edn)> {
    let mut clients: BTreeMap<u64, Edn> = BTreeMap::new();
    for (op, _) in pairs {
        if let (Process::Client(process), Some(client)) = (&op.process, op.client()) {
            clients.entry(*process).or_insert_with(|| client.clone());
        }
    }
    clients.into_iter().collect()
}

impl<'a, Op, Output> IntoIterator for &'a TypedHistory<Op, Output> {
    type Item = &'a Operation<Op, Output>;
    type IntoIter = std::slice::Iter<'a, Operation<Op, Output>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// Sorts the operations and numbers invocations and completions by time. Those at the same time
/// keep the given order.
impl<Op, Output> FromIterator<Operation<Op, Output>> for TypedHistory<Op, Output> {
    fn from_iter<T: IntoIterator<Item = Operation<Op, Output>>>(operations: T) -> Self {
        let mut operations: Vec<_> = operations.into_iter().collect();
        let mut moments: Vec<&mut Moment> = operations
            .iter_mut()
            .flat_map(|operation| {
                [Some(&mut operation.invoked), operation.completed.as_mut()]
                    .into_iter()
                    .flatten()
            })
            .collect();
        moments.sort_by_cached_key(|moment| moment.time);
        for (index, moment) in moments.into_iter().enumerate() {
            moment.index = index;
        }
        operations.sort_by_cached_key(|operation| operation.invoked);
        Self::of(operations)
    }
}
