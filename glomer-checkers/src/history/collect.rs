//! Collects the entries of a history, and puts them in order.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::shortened;
use glomer_checkers_core::objects::is_known_function;
use rustc_hash::{FxHashMap, FxHashSet};

use super::clock::{Clock, time_text};
use super::custom::{Named, jepsen};
use super::entry::{self, Op, OpType, Process, is_transaction};
use super::missing_results;
use super::order::{CLIENT, end_timeouts, hidden_order, in_order, ties};
use super::origins::{Location, Origins};
use super::pairing::{are_finished_transactions, ids_fit, ordered_by_time, paired, sort_by_time};

/// The entries read so far.
#[derive(Debug)]
pub(super) struct Collector<'a> {
    /// The file, whose lines errors quote.
    text: &'a str,
    named: Named,
    ops: Vec<Op>,
    origins: Origins,
    clock: Clock,
    /// Whether the entries have a `:process`, according to the first one.
    has_processes: Option<bool>,
    /// Whether any entry has an `:index`. The indices then are the order.
    has_indices: bool,
    /// The last `:index` in the file.
    last_index: usize,
    /// Whether each entry has a `:time`.
    has_times: bool,
    /// The first entry whose time is before that of the entry before it.
    first_back: Option<usize>,
    /// The names of clients, with the numbers of their processes until the end of the file.
    names: FxHashMap<String, u64>,
}

/// A history, and the locations of its entries in the file.
#[derive(Default)]
pub(super) struct Collected {
    pub(super) ops: Vec<Op>,
    pub(super) origins: Origins,
    pub(super) warnings: Vec<String>,
    /// Further warnings, which say why a valid history may still hide an anomaly.
    pub(super) caveats: Vec<String>,
}

impl Collected {
    pub(super) fn new(ops: Vec<Op>, origins: Origins) -> Collected {
        Collected {
            ops,
            origins,
            ..Collected::default()
        }
    }
}

impl<'a> Collector<'a> {
    pub(super) fn new(text: &'a str, named: Named) -> Self {
        Collector {
            text,
            named,
            last_index: 0,
            ops: Vec::new(),
            origins: Origins::default(),
            clock: Clock::new(),
            has_processes: None,
            has_indices: false,
            has_times: true,
            first_back: None,
            names: FxHashMap::default(),
        }
    }

    /// Adds an entry in the notation of Jepsen.
    pub(super) fn push(&mut self, location: Location, map: Edn) -> Result<(), HistoryError> {
        // The history itself keeps the times that are whole numbers.
        let time = map.get("time").filter(|time| time.as_int().is_none());
        self.origins.push(location, time.map(time_text).as_deref());
        let position = self.ops.len();
        let next = self.ops.last().map_or(0, |op| op.index + 1);
        let (mut op, found) = entry::read(map, next, &mut self.clock).map_err(|message| {
            let message = format!("{message} ({location})");
            HistoryError::Op { position, message }
        })?;
        let last = std::mem::replace(&mut self.last_index, op.index);
        if op.index < last {
            let problem = format!("index {} after index {last}", op.index);
            return Err(self.error(position, &problem, "Sort the entries by :index"));
        }
        // Entries that share an index keep their order.
        op.index = op.index.max(next);
        if *self.has_processes.get_or_insert(found.process) != found.process {
            let lacking = if found.process { 0 } else { position };
            let remedy = "Give each entry a :process, or none";
            return Err(self.error(lacking, "the entry has no :process", remedy));
        }
        if let Some(name) = found.client {
            // Numbers of processes may follow, so these come from the other end.
            let new = u64::MAX - 1 - self.names.len() as u64;
            op.process = Process::Client(*self.names.entry(name.clone()).or_insert(new));
            op.extra.push((CLIENT.to_owned(), name.into()));
        }
        if let Some(factor) = self.clock.correction() {
            for op in &mut self.ops {
                op.time = op.time.saturating_mul(factor);
            }
        }
        jepsen::rename(&mut op, &self.named);
        if !found.value {
            missing_results::mark(&mut op);
        }
        self.has_indices |= found.index;
        self.has_times &= found.time;
        let last = self.ops.last().map_or(i64::MIN, |last| last.time);
        if op.time < last {
            self.first_back.get_or_insert(position);
        }
        self.ops.push(op);
        Ok(())
    }

    /// Returns an error that cites an entry as the file has it.
    fn error(&self, position: usize, problem: &str, remedy: &str) -> HistoryError {
        let location = self.origins.location(position);
        let line = match location {
            Location::Line(number) => crate::input::lines(self.text).nth(number as usize - 1),
            Location::Entry(_) => None,
        };
        let quote = line.map(|line| format!(": {}", shortened(line.trim(), 160)));
        let quote = quote.unwrap_or_default();
        let message = format!("{problem}, in {location}{quote}. {remedy}");
        HistoryError::Op { position, message }
    }

    pub(super) fn last_mut(&mut self) -> Option<&mut Op> {
        self.ops.last_mut()
    }

    /// Returns whether there are no entries.
    pub(super) fn is_empty(&self) -> bool {
        self.ops.is_empty()
    }

    /// Returns the history, and warnings.
    pub(super) fn finish(mut self) -> Result<Collected, HistoryError> {
        self.number_names();
        self.origins.unit = self.has_times.then_some(self.clock.unit());
        if are_finished_transactions(&self.ops) {
            if self.has_processes == Some(false) {
                let processes = self.ops.iter_mut().zip(0..);
                processes.for_each(|(op, number)| op.process = Process::Client(number));
            }
            return Ok(Collected::new(self.ops, self.origins));
        }
        if self.has_processes == Some(false) {
            find_processes(&mut self.ops).map_err(|position| {
                let problem = "the entry does not say which operation in flight it completes";
                self.error(
                    position,
                    problem,
                    "To say that, add a :process to each operation",
                )
            })?;
        }
        let mut warnings = Vec::from_iter(self.leave_out_notes());
        let back = if self.has_times && !self.has_indices {
            self.first_back
        } else {
            None
        };
        let wrong = self.check_processes();
        if back.is_none() && wrong.is_ok() {
            return Ok(Collected {
                warnings,
                ..Collected::new(self.ops, self.origins)
            });
        }
        let entries = self.ops.into_iter().enumerate();
        let mut entries: Vec<(Op, Edn)> = entries
            .map(|(index, op)| (id(&op), Op { index, ..op }))
            .map(|(id, op)| (op, id))
            .collect();
        if back.is_none() && !ids_fit(&entries) {
            wrong?;
        }
        if back.is_some() {
            sort_by_time(&mut entries);
        }
        let (mut operations, others) = paired(entries, back.is_some())
            .map_err(|(origin, message)| self.origins.location(origin).error(message))?;
        warnings.extend(back.map(|origin| ordered_by_time(self.origins.location(origin))));
        end_timeouts(&mut operations);
        let ties = ties(&operations);
        let mut ops = in_order(operations, &ties, others);
        self.origins.renumber(&mut ops);
        Ok(Collected {
            caveats: Vec::from_iter(back.and_then(|_| hidden_order(&ops, 1))),
            ops,
            origins: self.origins,
            warnings,
        })
    }

    /// Treats the `:info` entries of a function that nobody invokes like those of the nemesis, and returns a
    /// warning. Those of a known function stay, because a read may have seen their effect.
    fn leave_out_notes(&mut self) -> Option<String> {
        let starts = self.ops.iter().filter(|op| op.kind == OpType::Invoke);
        let invoked: FxHashSet<&str> = starts.map(|op| op.f.as_str()).collect();
        let is_note = |op: &Op| {
            op.kind == OpType::Info
                && op.process != Process::Nemesis
                && !invoked.contains(op.f.as_str())
                && !is_known_function(&op.f)
        };
        let positions = 0..self.ops.len();
        let notes: Vec<usize> = positions.filter(|&at| is_note(&self.ops[at])).collect();
        for &position in &notes {
            self.ops[position].process = Process::Nemesis;
        }
        let first = self.origins.location(*notes.first()?);
        let count = notes.len();
        Some(format!(
            "left out {count} of the :info entries, which have no :invoke; the first is {first}"
        ))
    }

    /// Checks that each process has one operation at a time.
    fn check_processes(&self) -> Result<(), HistoryError> {
        let mut in_flight = FxHashSet::default();
        for (position, op) in self.ops.iter().enumerate() {
            let Process::Client(number) = op.process else {
                continue;
            };
            let (problem, remedy) = match op.kind {
                OpType::Invoke if in_flight.insert(number) => continue,
                OpType::Invoke => (
                    "still has an operation in flight",
                    "End that one first, with :info if it timed out, or use another :process",
                ),
                _ if in_flight.remove(&number) => continue,
                _ => (
                    "completes an operation that it did not invoke",
                    "Log an :invoke before each end",
                ),
            };
            return Err(self.error(position, &format!("process {number} {problem}"), remedy));
        }
        Ok(())
    }

    /// Gives clients with names the smallest free numbers.
    fn number_names(&mut self) {
        if self.names.is_empty() {
            return;
        }
        let names = self.names.len() as u64;
        let is_named = |number: u64| number >= u64::MAX - names;
        let numbers = self.ops.iter().filter_map(|op| match op.process {
            Process::Client(number) if !is_named(number) => Some(number + 1),
            _ => None,
        });
        let first = numbers.max().unwrap_or(0);
        for op in &mut self.ops {
            if let Process::Client(number) = &mut op.process
                && is_named(*number)
            {
                *number = first + (u64::MAX - 1 - *number);
            }
        }
    }
}

/// Returns the identifier that an entry has beside the fields of Jepsen. A transaction needs none,
/// because its result repeats its request.
fn id(op: &Op) -> Edn {
    match op.extra("id") {
        Some(id) => id.clone(),
        None if is_transaction(&op.value) => Edn::vector([op.process.into(), request(op)]),
        None => Edn::Nil,
    }
}

/// Returns the value of an entry, without the results of a transaction's reads.
fn request(op: &Op) -> Edn {
    let mops = match op.value.as_seq() {
        Some(mops) if is_transaction(&op.value) => mops,
        _ => return op.value.clone(),
    };
    Edn::vector(mops.iter().map(|mop| match mop.as_seq() {
        Some([f, key, ..]) if f.name() == Some("r") => Edn::vector([f.clone(), key.clone()]),
        _ => mop.clone(),
    }))
}

/// Assigns processes to entries that have none. Each operation in flight gets a separate process.
///
/// # Errors
/// Returns the position of a completion that fits no invocation.
fn find_processes(ops: &mut [Op]) -> Result<(), usize> {
    let mut in_flight: FxHashSet<u64> = FxHashSet::default();
    let mut open: Vec<(u64, usize)> = Vec::new();
    for position in 0..ops.len() {
        let (before, rest) = ops.split_at_mut(position);
        let op = &mut rest[0];
        if op.kind == OpType::Invoke {
            let number = (0..).find(|number| !in_flight.contains(number));
            let number = number.unwrap_or_default();
            in_flight.insert(number);
            open.push((number, position));
            op.process = Process::Client(number);
            continue;
        }
        let same = |(_, invoked): &(u64, usize)| {
            let other = &before[*invoked];
            other.f == op.f && other.value == op.value
        };
        let is_request = |(_, invoked): &(u64, usize)| {
            let other = &before[*invoked];
            other.f == op.f && request(other) == request(op)
        };
        let slot = match open.as_slice() {
            [_] => Some(0),
            // Equal reads may have different results, so these do not show which read ended.
            open if open.iter().filter(|slot| is_request(slot)).count() == 1 => {
                open.iter().position(is_request)
            }
            open => open.iter().position(same),
        };
        let slot = slot.ok_or(position)?;
        let (number, _) = open.remove(slot);
        in_flight.remove(&number);
        op.process = Process::Client(number);
    }
    Ok(())
}
