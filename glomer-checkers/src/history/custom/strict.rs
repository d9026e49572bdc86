//! Reads the strict form: a line of JSON for each whole operation. It leaves nothing to guess.

pub(super) mod functions;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::FxHashMap;

use self::functions::{FUNCTIONS, Kind};
use super::operations::Log;
use super::times::{TimeRange, any_unit};
use super::words::among;
use crate::history::clock::{Time, time_text};
use crate::history::collect::Collected;
use crate::history::entry::{
    CLIENT, HAD_NO_VALUE, HAD_VALUE, KEY, LITERAL, Op, OpType, Process, REFUSED,
};
use crate::history::order::{Whole, end_timeouts, hidden_order, in_order, lack_of_order, ties};
use crate::history::origins::{Location, Origins};

const KEYS: &str = "process f key value expected result outcome start end final?";

/// The operations so far. The index of each start and end is its origin.
#[derive(Default)]
pub(in crate::history) struct Strict {
    operations: Vec<(Op, Option<Op>)>,
    origins: Origins,
    /// By origin. Only all times together show which unit keeps their order.
    times: Vec<Time>,
    range: TimeRange,
    processes: FxHashMap<Edn, u64>,
}

impl Strict {
    pub(in crate::history) fn read(text: &str) -> Result<(Collected, Log), HistoryError> {
        let mut strict = Strict::default();
        let lines = crate::input::lines(text).zip((1..).map(Location::Line));
        for (line, location) in lines.filter(|(line, _)| !line.trim().is_empty()) {
            strict
                .push(line, location)
                .map_err(|problem| location.error(problem))?;
        }
        let unit = any_unit(&[&strict.range]);
        let mut origins = strict.origins;
        let mut operations = Vec::new();
        for (mut invocation, mut completion) in strict.operations {
            let location = origins.location(invocation.index);
            for op in completion.iter_mut().chain([&mut invocation]) {
                let time = strict.times[op.index].nanoseconds(unit);
                op.time = time.ok_or_else(|| location.error("a time is too large"))?;
            }
            let operation = Whole::new(invocation, completion);
            if operation.end < operation.start {
                return Err(location.error("`end` is before `start`"));
            }
            operations.push(operation);
        }
        end_timeouts(&mut operations);
        let ties = ties(&operations);
        let log = Log {
            has_clients: true,
            has_unit: strict.range.has_stamps,
            ..Log::default()
        };
        let mut caveats = Vec::from_iter(lack_of_order(&operations));
        let mut ops = in_order(operations, &ties, Vec::new());
        caveats.extend(hidden_order(&ops, 1));
        origins.unit = Some(1);
        origins.renumber(&mut ops);
        let collected = Collected {
            caveats,
            ..Collected::new(ops, origins)
        };
        Ok((collected, log))
    }

    fn push(&mut self, line: &str, location: Location) -> Result<(), String> {
        let is_object = line.trim_start().starts_with('{');
        let entry = is_object.then(|| Edn::from_json(line).ok()).flatten();
        let entry = entry.ok_or("expected one whole object of JSON, as `jq -c` prints it")?;
        let (f, outcome) = validate(&entry)?;
        let field = |name| entry.get(name).cloned().unwrap_or_default();
        let next = self.processes.len() as u64;
        let process = Process::Client(*self.processes.entry(field("process")).or_insert(next));
        let mut start = Op::new(OpType::Invoke, process, f, field("value"));
        if f == "cas" {
            start.value = Edn::vector([field("expected"), field("value")]);
        }
        start.is_final = field("final?") == Edn::Bool(true);
        start.extra.push((CLIENT.to_owned(), field("process")));
        let key = Some(field(KEY)).filter(|key| !key.is_nil());
        let first = self.operations.first();
        if first.is_some_and(|(first, _)| first.key().is_some() != key.is_some()) {
            return Err("either each line needs a `key`, or none".to_owned());
        }
        start.extra.extend(key.map(|key| (KEY.to_owned(), key)));
        start.index = self.origin(location, "start", &field("start"))?;
        let mut end = None;
        if outcome != OpType::Info || !field("end").is_nil() {
            let end = end.insert(completion(&start, outcome, field("result")));
            end.index = self.origin(location, "end", &field("end"))?;
        }
        start.extra.push((LITERAL.to_owned(), true.into()));
        self.operations.push((start, end));
        Ok(())
    }

    /// Notes a start or an end, and returns its origin.
    fn origin(&mut self, location: Location, name: &str, value: &Edn) -> Result<usize, String> {
        let is_stamp = (value.name()).is_some_and(|text| text.parse::<jiff::Timestamp>().is_ok());
        let time = if is_stamp || value.name().is_none() {
            Time::from_edn(value)
        } else {
            None
        };
        let time = time.ok_or_else(|| wrong(name, value, "a number or a timestamp of RFC 3339"))?;
        if !self.times.is_empty() && self.range.has_stamps != is_stamp {
            return Err("either all times must be numbers, or all timestamps".to_owned());
        }
        self.range.add(value);
        self.times.push(time);
        Ok(self.origins.push(location, Some(&time_text(value))))
    }
}

/// Returns the function and the outcome of an entry, if it has the fields that these need, and no other.
fn validate(entry: &Edn) -> Result<(&'static str, OpType), String> {
    let mut keys = entry
        .as_map()
        .unwrap_or_default()
        .iter()
        .map(|pair| &pair.0);
    if let Some(key) = keys.find(|key| !key.name().is_some_and(|key| among(key, KEYS))) {
        let known = KEYS.replace(' ', ", ");
        return Err(format!(
            "unknown key {}, expected one of: {known}",
            Excerpt(key)
        ));
    }
    let field = |name| entry.get(name).unwrap_or(&Edn::Nil);
    if !matches!(field("process"), Edn::Int(_) | Edn::String(_)) {
        return Err(wrong("process", field("process"), "an integer or a string"));
    }
    let row = FUNCTIONS
        .iter()
        .find(|row| field("f").name() == Some(row.0));
    let names = || format!("one of: {}", FUNCTIONS.map(|row| row.0).join(", "));
    let &(f, [key, value, result]) = row.ok_or_else(|| wrong("f", field("f"), &names()))?;
    let outcome = field("outcome").name().and_then(OpType::from_name);
    let outcome = outcome.filter(|outcome| *outcome != OpType::Invoke);
    let outcome = outcome.ok_or_else(|| wrong("outcome", field("outcome"), "ok, fail or info"))?;
    let only_if = |holds: bool, kind: Kind| if holds { kind } else { Kind::Null };
    for (name, kind) in [
        (KEY, key),
        ("value", value),
        ("expected", only_if(f == "cas", Kind::Any)),
        ("result", only_if(outcome == OpType::Ok, result)),
        ("final?", only_if(f == "read", Kind::NullOr(&Kind::Flag))),
    ] {
        let error = match (entry.get(name), kind.test(field(name))) {
            (_, (false, expected)) => wrong(name, field(name), expected),
            (None, _) if kind == Kind::Any && name != KEY => {
                format!("`{name}` is missing. Write null for no value")
            }
            _ => continue,
        };
        let outcome = outcome.name();
        return Err(format!("in this `{f}` with the outcome {outcome}, {error}"));
    }
    let lacks_value = |step: &&Edn| matches!(step.as_seq(), Some([f, _]) if f.name() == Some("r"));
    let steps = field("value").as_seq().unwrap_or_default();
    if matches!(f, "txn" | "send" | "poll")
        && outcome == OpType::Ok
        && let Some(read) = steps.iter().find(lacks_value)
    {
        return Err(format!(
            "in this `{f}` with the outcome ok, the read {} lacks its result. Write null for no value",
            Excerpt(read)
        ));
    }
    Ok((f, outcome))
}

fn wrong(name: &str, value: &Edn, expected: &str) -> String {
    match value {
        Edn::Nil => format!("`{name}` is null or missing, but must be {expected}"),
        value => format!("`{name}` is {}, but must be {expected}", Excerpt(value)),
    }
}

/// Returns the end of an operation as the checkers read it.
fn completion(start: &Op, outcome: OpType, result: Edn) -> Op {
    let mut end = start.clone();
    end.kind = outcome;
    match (start.f.as_str(), result) {
        ("cas", Edn::Bool(false)) => {
            end.kind = OpType::Fail;
            end.error = Some(Edn::vector([Edn::kw(REFUSED)]));
        }
        ("delete", Edn::Bool(true)) => end.value = Edn::kw(HAD_VALUE),
        ("delete", Edn::Bool(false)) => end.value = Edn::kw(HAD_NO_VALUE),
        ("echo", result) => end.value = Edn::map([("echo", result)]),
        ("incr", result) => end.value = result,
        ("cas", _) | (_, Edn::Nil) => {}
        (_, result) => end.value = result,
    }
    end
}
