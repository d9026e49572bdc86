//! Reads people's own logs: whole operations, one an entry, or their starts and ends.

use rustc_hash::FxHashMap;

use super::HistoryError;
use super::clock::Clock;
use super::collect::{Collected, ordered_by_time, sort_by_time};
use super::entry::{Op, OpType, Process, is_transaction, plain_name};
use super::excerpt::Excerpt;
use super::fields::{Field, Fields, Phase};
use super::order::{CLIENT, Whole, in_order};
use crate::edn::Edn;

/// The functions whose results repeat the request. That of a `cas` says whether it took effect.
const WRITES: [&str; 11] = [
    "write",
    "put",
    "set",
    "append",
    "cas",
    "add",
    "enqueue",
    "transfer",
    "delete",
    "broadcast",
    "release",
];

/// The form of a log.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// Each entry is a whole operation with its start and end.
    Whole,
    /// Each entry is the start or the end of an operation.
    StartsAndEnds,
    /// Each entry is the end of an operation. Their starts are unknown.
    Ends,
}

/// The operations of a log.
pub(super) struct Requests {
    fields: Fields,
    form: Form,
    clock: Clock,
    /// The processes of clients, unless these are numbers.
    clients: FxHashMap<Edn, u64>,
    /// Whether the first client has a number, which then is its process.
    has_numbers: Option<bool>,
    /// The entries so far: for starts and ends, each with its identifier.
    ops: Vec<(Op, Edn)>,
    whole: Vec<Whole>,
    /// The first entry, for messages.
    first: String,
    read: usize,
    has_times: bool,
}

impl Requests {
    pub(super) fn new(fields: Fields, sample: &[Edn]) -> Requests {
        let has_starts = sample
            .iter()
            .any(|entry| fields.phase(entry) == Some(Phase::Invoke));
        let has_both =
            fields.has(Field::End) && (fields.has(Field::Start) || fields.has(Field::Time));
        let form = match (has_starts, has_both) {
            (true, _) => Form::StartsAndEnds,
            (false, true) => Form::Whole,
            (false, false) => Form::Ends,
        };
        Requests {
            fields,
            form,
            clock: Clock::with_dates(),
            clients: FxHashMap::default(),
            has_numbers: None,
            ops: Vec::new(),
            whole: Vec::new(),
            first: sample
                .first()
                .map(|entry| Excerpt(entry).to_string())
                .unwrap_or_default(),
            read: 0,
            has_times: true,
        }
    }

    pub(super) fn push(&mut self, entry: &Edn) -> Result<(), HistoryError> {
        let position = self.read;
        self.read += 1;
        let wrong = |message: String| {
            let message = format!("{} {message}", Excerpt(entry));
            HistoryError::Op { position, message }
        };
        if !matches!(entry, Edn::Map(_)) {
            let message = format!("expected an operation, found {}", Excerpt(entry));
            return Err(HistoryError::Op { position, message });
        }
        let phase = self.fields.phase(entry);
        let is_start = self.form == Form::StartsAndEnds && phase == Some(Phase::Invoke);
        let f = match self.fields.f(entry) {
            Some(f) => f,
            None if self.fields.is_transaction(entry) => "txn".to_owned(),
            // The end may repeat nothing of the start.
            None if self.form == Form::StartsAndEnds && !is_start => String::new(),
            None => return Err(wrong("has no :f, the operation".to_owned())),
        };
        let mut op = Op::new(OpType::Invoke, self.process(entry), f, Edn::Nil);
        if let Some(client) = self.fields.get(Field::Process, entry)
            && op.process != Process::Nemesis
            && Edn::from(op.process) != *client
        {
            op.extra.push((CLIENT.to_owned(), client.clone()));
        }
        if let Some(key) = self.fields.get(Field::Key, entry) {
            op.extra.push(("key".to_owned(), key.clone()));
        }
        op.value = argument(&self.fields, entry).unwrap_or_default();
        let time = if self.form == Form::Whole && self.fields.has(Field::Start) {
            Field::Start
        } else {
            Field::Time
        };
        op.time = match self.fields.get(time, entry).filter(|time| !time.is_nil()) {
            Some(value) => {
                let time = self.clock.read(value);
                time.ok_or_else(|| wrong(format!("has the time {value}, which is not one")))?
            }
            None if self.form == Form::Whole => return Err(wrong("has no start".to_owned())),
            None => {
                self.has_times = false;
                0
            }
        };
        self.correct_times();
        let end = match self.fields.get(Field::End, entry) {
            Some(value) if self.form == Form::Whole && !value.is_nil() => {
                let end = self.clock.read(value);
                Some(end.ok_or_else(|| wrong(format!("has the end {value}, which is no time")))?)
            }
            _ => None,
        };
        // The end may be the first time that shows the unit.
        op.time = op.time.saturating_mul(self.correct_times());
        // Some logs have 0 for an operation that never ended.
        let end = end.filter(|end| *end != 0 || op.time <= 0);
        if end.is_some_and(|end| end < op.time) {
            return Err(wrong("ends before it starts".to_owned()));
        }
        if is_start {
            let id = self.fields.get(Field::Id, entry).cloned();
            self.ops.push((op, id.unwrap_or_default()));
            return Ok(());
        }
        let completion = self.completion(entry, &op, phase);
        match self.form {
            Form::Whole => self.whole.push(Whole {
                start: op.time,
                end: end.unwrap_or(i64::MAX),
                invocation: op,
                completion: end.map(|end| Op {
                    time: end,
                    ..completion
                }),
            }),
            Form::StartsAndEnds | Form::Ends => {
                let id = self.fields.get(Field::Id, entry).cloned();
                self.ops.push((completion, id.unwrap_or_default()));
            }
        }
        Ok(())
    }

    /// Returns the end of an operation, with its outcome and result.
    fn completion(&self, entry: &Edn, op: &Op, phase: Option<Phase>) -> Op {
        let fields = &self.fields;
        let result = fields.get(Field::Result, entry).map(inner);
        let error = fields.get(Field::Error, entry).filter(|error| {
            let is_none = matches!(error, Edn::Nil | Edn::Bool(false) | Edn::Int(0));
            !is_none && error.name() != Some("")
        });
        let mut completion = op.clone();
        completion.kind = match (phase, result) {
            (Some(Phase::Fail), _) => OpType::Fail,
            (Some(Phase::Info), _) => OpType::Info,
            (_, Some(Edn::Bool(false))) if op.f == "cas" => OpType::Fail,
            // An error may have come too late.
            _ if error.is_some() => OpType::Info,
            _ => OpType::Ok,
        };
        completion.error = error.cloned();
        if let Some(result) = result
            && !WRITES.contains(&op.f.as_str())
        {
            completion.value = result.clone();
        }
        completion
    }

    fn process(&mut self, entry: &Edn) -> Process {
        let Some(client) = self.fields.get(Field::Process, entry) else {
            return Process::Client(0);
        };
        if plain_name(client) == Some("nemesis") {
            return Process::Nemesis;
        }
        let number = match client {
            Edn::Int(number @ 0..) => Some(number.unsigned_abs()),
            _ => None,
        };
        let has_numbers = *self.has_numbers.get_or_insert(number.is_some());
        if let Some(number) = number.filter(|_| has_numbers) {
            return Process::Client(number);
        }
        let first = if has_numbers { 1 << 32 } else { 0 };
        let next = first + self.clients.len() as u64;
        Process::Client(*self.clients.entry(client.clone()).or_insert(next))
    }

    /// Corrects the times of earlier entries if their unit is known only now. Returns the factor.
    fn correct_times(&mut self) -> i64 {
        let Some(factor) = self.clock.correction() else {
            return 1;
        };
        for (op, _) in &mut self.ops {
            op.time = op.time.saturating_mul(factor);
        }
        for operation in &mut self.whole {
            operation.start = operation.start.saturating_mul(factor);
            operation.invocation.time = operation.start;
            if let Some(completion) = &mut operation.completion {
                operation.end = operation.end.saturating_mul(factor);
                completion.time = operation.end;
            }
        }
        factor
    }

    /// Returns the history, and warnings.
    pub(super) fn finish(mut self) -> Result<Collected, HistoryError> {
        let mut warnings = Vec::new();
        if self.form == Form::Ends {
            let ops = numbered(self.ops.into_iter().map(|(op, _)| op).collect());
            return match are_finished_transactions(&ops) {
                true => Ok((ops, warnings)),
                false => Err(HistoryError::Op {
                    position: 0,
                    message: format!(
                        "{} {}. {NO_STARTS}",
                        self.first,
                        match self.fields.has(Field::Type) {
                            true => "is the end of an operation, and no entry is a start",
                            false => "has no :type, and no times of a start and an end",
                        }
                    ),
                }),
            };
        }
        let mut others = Vec::new();
        if self.form == Form::StartsAndEnds {
            let mut pairs = self.ops.windows(2);
            let back = pairs.position(|pair| pair[1].0.time < pair[0].0.time);
            let back = back.filter(|_| self.has_times);
            if let Some(back) = back {
                warnings.push(ordered_by_time(back + 1));
                sort_by_time(&mut self.ops);
            }
            (self.whole, others) = paired(self.ops, back.is_some())?;
        }
        let first = self.whole.iter().map(|operation| operation.invocation.time);
        let first = first.min().unwrap_or_default();
        let mut ops = in_order(self.whole, others);
        if !self.fields.has(Field::Key) {
            name_gets(&mut ops);
        }
        // Dates become times since the start.
        if first > 1_000_000_000_000_000_000 {
            for op in &mut ops {
                op.time -= first;
            }
        }
        Ok((numbered(ops), warnings))
    }
}

const NO_STARTS: &str = "If other keys say it, name them: `--field type=KEY`, or \
    `--field start=KEY --field end=KEY`";

/// Returns whether these are only the ends of transactions, without their starts. Some consistency
/// models can be checked without real time.
pub(super) fn are_finished_transactions(ops: &[Op]) -> bool {
    let mut ops = ops.iter().filter(|op| op.process != Process::Nemesis);
    let is_end = |op: &Op| op.kind != OpType::Invoke && is_transaction(&op.value);
    ops.clone().next().is_some() && ops.all(is_end)
}

/// Numbers the entries from 0.
pub(super) fn numbered(mut ops: Vec<Op>) -> Vec<Op> {
    for (index, op) in ops.iter_mut().enumerate() {
        op.index = index;
    }
    ops
}

/// Returns the argument of an operation. A `cas` and a transfer may have theirs in fields of their
/// own.
fn argument(fields: &Fields, entry: &Edn) -> Option<Edn> {
    let f = fields.f(entry).unwrap_or_default();
    if let Some(value) = fields.get(Field::Value, entry) {
        return Some(value.clone());
    }
    let field = |names: &[&str]| {
        let mut names = names.iter();
        names.find_map(|name| entry.get(name)).cloned()
    };
    match f.as_str() {
        "cas" => {
            let from = field(&["from", "old", "expected", "expect", "prev"])?;
            Some(Edn::vector([
                from,
                field(&["to", "new", "desired", "update"])?,
            ]))
        }
        "transfer" => Some(Edn::map([
            ("from", field(&["from"])?),
            ("to", field(&["to"])?),
            ("amount", field(&["amount"])?),
        ])),
        _ => None,
    }
}

/// Returns the value in a map of results.
fn inner(result: &Edn) -> &Edn {
    let Edn::Map(fields) = result else {
        return result;
    };
    let names = ["value", "Value", "val", "Val", "v", "result", "Result"];
    let named = names.iter().find_map(|name| result.get(name));
    match (named, fields.as_slice()) {
        (Some(value), _) => value,
        (None, [(Edn::String(_), value)]) => value,
        _ => result,
    }
}

/// Renames the reads of a single register to `get`: null then means that it has no value, and not an
/// unknown one, as in histories of Knossos.
fn name_gets(ops: &mut [Op]) {
    let is_write = |op: &Op| ["write", "put", "set", "cas"].contains(&op.f.as_str());
    if ops.iter().any(is_write) {
        for op in ops.iter_mut().filter(|op| op.f == "read") {
            op.f = "get".to_owned();
        }
    }
}

/// Whole operations, and other entries with their times.
type Paired = (Vec<Whole>, Vec<(i64, Op)>);

/// Finds the start of each end: the one with the same identifier, if the log has identifiers that fit,
/// or else that of the same process.
pub(super) fn paired(entries: Vec<(Op, Edn)>, by_time: bool) -> Result<Paired, HistoryError> {
    let use_ids = ids_fit(&entries);
    let mut whole: Vec<Whole> = Vec::with_capacity(entries.len() / 2);
    let mut others = Vec::new();
    let mut open: FxHashMap<(Process, Edn), usize> = FxHashMap::default();
    for (position, (mut op, id)) in entries.into_iter().enumerate() {
        let at = if by_time { op.time } else { position as i64 };
        if op.process == Process::Nemesis {
            others.push((at, op));
            continue;
        }
        let name = match use_ids {
            true => (Process::Nemesis, id),
            false => (op.process, Edn::Nil),
        };
        let wrong = |op: &Op, message: &str| HistoryError::Op {
            position,
            message: format!("{message}: {}", Excerpt(&op.to_edn())),
        };
        if op.kind == OpType::Invoke {
            if let Some(before) = open.insert(name, whole.len()) {
                let earlier = &whole[before].invocation;
                let who = who(earlier);
                let message = format!(
                    "{who} still has an operation in flight. If a client sends several requests at \
                     once, each needs an identifier: `--field id=KEY`"
                );
                return Err(wrong(&op, &message));
            }
            whole.push(Whole {
                start: at,
                end: i64::MAX,
                invocation: op,
                completion: None,
            });
            continue;
        }
        let Some(number) = open.remove(&name) else {
            let message = format!("{} ends an operation that has no start", who(&op));
            return Err(wrong(&op, &message));
        };
        let operation = &mut whole[number];
        let start = &operation.invocation;
        if op.f.is_empty() {
            op.f.clone_from(&start.f);
        }
        if op.value.is_nil() && WRITES.contains(&start.f.as_str()) {
            op.value = start.value.clone();
        }
        op.process = start.process;
        op.extra.clone_from(&start.extra);
        operation.end = at;
        operation.completion = Some(op);
    }
    Ok((whole, others))
}

fn who(op: &Op) -> String {
    match op.client() {
        Some(client) => format!(
            "client {}",
            client
                .name()
                .map_or_else(|| client.to_string(), str::to_owned)
        ),
        None => format!("process {}", op.process),
    }
}

/// Returns whether each end has the identifier of one start before it.
pub(super) fn ids_fit(entries: &[(Op, Edn)]) -> bool {
    let mut open: FxHashMap<&Edn, ()> = FxHashMap::default();
    entries.iter().all(|(op, id)| {
        if op.process == Process::Nemesis {
            return true;
        }
        !id.is_nil()
            && match op.kind {
                OpType::Invoke => open.insert(id, ()).is_none(),
                _ => open.remove(id).is_some(),
            }
    })
}
