//! The second step of reading a log: applies the mapping to each entry.

use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::FxHashMap;

use super::advice::advice;
use super::arguments::split_arguments;
use super::conditions::{Conditions, is_conditional, versions};
use super::guess::Guess;
use super::keys::{assume_keys, omitted_zero, require_keys, spellings};
use super::mapping::{Dropped, Form, Mapping, TRANSFER};
use super::names::Field;
use super::outcomes::Outcomes;
use super::resolution::Resolution;
use super::times::{duration_with_unit, is_never};
use super::unread::Unread;
use super::values::{find_nil, increments, require_values, settle_pairs};
use super::words::{FAULT, is_known, is_write, some_of, text};
use crate::history::clock::{Time, time_text};
use crate::history::collect::Collected;
use crate::history::entry::{
    EXPECTED_VERSION, KEY, Op, OpType, Process, RETURNED_VERSION, is_transaction, plain_name,
};
use crate::history::order::{
    CLIENT, Ties, Whole, end_timeouts, hidden_order, in_order, lack_of_order, ties,
};
use crate::history::origins::{Location, Origins};
use crate::history::pairing::{ordered_by_time, paired, sort_by_time};

/// What the reader understood of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::history) struct Log {
    /// The description of the mapping, in lines.
    pub(in crate::history) mapping: Vec<(&'static str, String)>,
    pub(in crate::history) has_clients: bool,
    /// Whether the log shows the unit of its times.
    pub(in crate::history) has_unit: bool,
    /// The values that the reader took for no value.
    pub(in crate::history) nil_words: Vec<Edn>,
    pub(in crate::history) guesses: Vec<Guess>,
    /// Appended to the error if the log gets no verdict.
    pub(in crate::history) advice: String,
}

/// A time in nanoseconds, and in the words of the file.
type Moment = (i64, String);

/// The operations of a log so far. The index of each start and end is its origin.
pub(super) struct Operations<'a> {
    mapping: &'a Mapping<'a>,
    outcomes: Outcomes<'a>,
    unread: Vec<Unread<'a>>,
    conditions: Conditions,
    dropped: Dropped,
    origins: Origins,
    /// The process of each client.
    clients: FxHashMap<Edn, u64>,
    /// Whether the first client has a number, which then is its process.
    has_numbers: Option<bool>,
    /// The starts and ends that are separate entries, each with its identifier.
    halves: Vec<(Op, Edn)>,
    whole: Vec<Whole>,
    /// The number of entries that are not operations, and the first of them.
    left_out: Option<(usize, Location)>,
    /// The first start or end without a time.
    timeless: Option<Location>,
    /// Whether the times give the order, and not the lines.
    is_ordered_by_time: bool,
    resolution: Resolution,
}

impl<'a> Operations<'a> {
    pub(super) fn new(mapping: &'a Mapping<'a>) -> Operations<'a> {
        Operations {
            mapping,
            outcomes: Outcomes::new(mapping),
            unread: Unread::all(mapping),
            conditions: Conditions::default(),
            dropped: Dropped::default(),
            origins: Origins::default(),
            clients: FxHashMap::default(),
            has_numbers: None,
            halves: Vec::new(),
            whole: Vec::new(),
            left_out: None,
            timeless: None,
            is_ordered_by_time: mapping.form == Form::Whole,
            resolution: Resolution::default(),
        }
    }

    pub(super) fn push(&mut self, location: Location, entry: &Edn) -> Result<(), HistoryError> {
        let mapping = self.mapping;
        let wrong = |message: String| location.error(format!("{} {message}", Excerpt(entry)));
        let word = |field| mapping.get(field, entry).and_then(text).unwrap_or_default();
        let f_word = word(Field::F);
        let type_word = word(Field::Type);
        let is_start = mapping.form == Form::StartsAndEnds && mapping.is_start(&type_word);
        let is_end = mapping.form == Form::StartsAndEnds && !is_start;
        // The end may repeat nothing of the start.
        let f = if is_end && f_word.is_empty() {
            None
        } else {
            mapping.named.function(&f_word)
        };
        if self.is_about_fault(entry, f.as_deref(), &type_word) {
            self.left_out.get_or_insert((0, location)).0 += 1;
            return Ok(());
        }
        let f = match f {
            Some(f) => f,
            None if mapping.get(Field::Value, entry).is_some_and(is_transaction) => {
                "txn".to_owned()
            }
            None if is_end => String::new(),
            None => {
                let message = "has no :f, the operation. If further keys have operations, repeat \
                               `--field f=KEY`. `--word fault=` leaves out entries without one";
                let message = if f_word.is_empty() {
                    message.to_owned()
                } else {
                    format!("has no :f, because the operation `{f_word}` is not known")
                };
                return Err(wrong(message));
            }
        };
        let mut op = self.request(entry, f);
        if mapping.form == Form::Whole {
            let (start, end) = self.span(entry).map_err(wrong)?;
            if end.is_none() && self.outcomes.says_success(entry) {
                let message = "succeeded, but has no end or duration. Add the time, or log its outcome as unknown";
                return Err(wrong(message.to_owned()));
            }
            op.time = start.0;
            op.index = self.origins.push(location, Some(&start.1));
            self.conditions.watch(mapping, entry, op.index);
            let completion = end.map(|(time, as_written)| {
                let index = self.origins.push(location, Some(&as_written));
                let mut end = Op {
                    time,
                    index,
                    ..op.clone()
                };
                self.outcomes.read(entry, &mut end);
                end
            });
            let last = completion.as_ref().unwrap_or(&op).index;
            self.unread
                .iter_mut()
                .for_each(|unread| unread.watch(entry, last));
            self.whole.push(Whole::new(op, completion));
            return Ok(());
        }
        let time = self.moment(Field::Time, entry).map_err(wrong)?;
        if time.is_none() {
            self.timeless.get_or_insert(location);
        }
        op.index = self.origins.push(
            location,
            time.as_ref().map(|(_, as_written)| as_written.as_str()),
        );
        op.time = time.map_or(0, |(time, _)| time);
        self.conditions.watch(mapping, entry, op.index);
        if !is_start {
            op.kind = OpType::Ok;
            self.outcomes.read(entry, &mut op);
        }
        self.unread
            .iter_mut()
            .for_each(|unread| unread.watch(entry, op.index));
        let id = mapping.get(Field::Id, entry).cloned().unwrap_or_default();
        match mapping.form {
            Form::Ends => self.whole.push(Whole::new(op.clone(), Some(op))),
            _ => self.halves.push((op, id)),
        }
        Ok(())
    }

    /// Returns whether an entry is not an operation: it has neither a known function, nor data, nor
    /// the client and the time of an operation.
    fn is_about_fault(&self, entry: &Edn, f: Option<&str>, type_word: &str) -> bool {
        let mapping = self.mapping;
        let has = |field| {
            mapping
                .get(field, entry)
                .is_some_and(|value| value.name() != Some(""))
        };
        let is_marked =
            !type_word.is_empty() && mapping.named.names_of(type_word).any(|name| name == FAULT);
        if is_marked
            || f == Some(FAULT)
            || mapping.get(Field::Process, entry).and_then(plain_name) == Some("nemesis")
        {
            return true;
        }
        if f.is_some_and(is_known)
            || [Field::Key, Field::Value, Field::Result]
                .into_iter()
                .any(has)
        {
            return false;
        }
        let is_of_client = has(Field::Process) || f.is_some() && !mapping.has(Field::Process);
        match mapping.form {
            Form::Whole => !(is_of_client && (has(Field::Start) || has(Field::End))),
            Form::Ends => !is_of_client,
            Form::StartsAndEnds => {
                let is_bare_end = f.is_none() && mapping.named.known_meaning(type_word).is_some();
                !(is_of_client || is_bare_end || has(Field::Id))
            }
        }
    }

    /// Returns the start of an operation, without its time.
    fn request(&mut self, entry: &Edn, f: String) -> Op {
        let client = self.mapping.get(Field::Process, entry);
        let process = self.process(client);
        let value = self.argument(entry, &f);
        let mut op = Op::new(OpType::Invoke, process, f, value);
        op.is_final = entry.get("final?") == Some(&Edn::Bool(true));
        let client = client.filter(|client| Edn::from(process) != **client);
        let extra = [(CLIENT, client.cloned()), (KEY, self.mapping.key(entry))];
        op.extra
            .reserve_exact(extra.iter().filter(|(_, value)| value.is_some()).count());
        op.extra.extend(
            extra
                .into_iter()
                .filter_map(|(name, value)| Some((name.to_owned(), value?))),
        );
        op
    }

    fn process(&mut self, client: Option<&Edn>) -> Process {
        // Go omits the number 0.
        let client = client.unwrap_or(&Edn::Int(0));
        if let Some(process) = self.clients.get(client) {
            return Process::Client(*process);
        }
        let number = client
            .as_int()
            .and_then(|number| u64::try_from(number).ok());
        let count = self.clients.len() as u64;
        let process = if *self.has_numbers.get_or_insert(number.is_some()) {
            number.unwrap_or((1 << 32) + count)
        } else {
            count
        };
        self.clients.insert(client.clone(), process);
        Process::Client(process)
    }

    /// Returns the argument of an operation. A transfer may have it in several fields.
    fn argument(&self, entry: &Edn, f: &str) -> Edn {
        let value = self.mapping.get(Field::Value, entry).cloned();
        match f {
            "transfer" if value.is_none() => {
                let parts = TRANSFER
                    .into_iter()
                    .map(|key| Some((key, self.mapping.part(key, entry)?.clone())));
                parts
                    .collect::<Option<Vec<(&str, Edn)>>>()
                    .map(Edn::map)
                    .unwrap_or_default()
            }
            _ => value.unwrap_or_default(),
        }
    }

    /// Returns a time or a duration of an entry. Returns `None` if it is missing or means "never".
    fn moment(&mut self, field: Field, entry: &Edn) -> Result<Option<Moment>, String> {
        let mut columns = self.mapping.all(field);
        let cell = columns.find_map(|column| Some((column, column.value_in(entry)?)));
        let is_nan = |value: &Edn| time_text(value).parse().is_ok_and(f64::is_nan);
        let is_given = |value: &Edn| !is_never(value) || field == Field::Duration && is_nan(value);
        let Some((column, value)) = cell.filter(|(_, value)| is_given(value)) else {
            return Ok(None);
        };
        let time = match Time::from_edn(value).or_else(|| column.times.dates.read(value)) {
            // A negative number means "never", and may overflow in a large unit.
            Some(Time::Whole(..0)) if field == Field::End => Time::from_edn(value).map(|time| {
                time.nanoseconds(self.mapping.unit(field))
                    .unwrap_or(i64::MIN)
            }),
            Some(time) => time.nanoseconds(self.mapping.unit(field)),
            None if field == Field::Duration => value.name().and_then(duration_with_unit),
            None => None,
        };
        let time = time.ok_or_else(|| match field {
            Field::Duration => format!("has the duration {value}, which is not a time. Write a number, or null if the operation never ended"),
            _ => format!(
                "cannot be read: {}",
                column.times.refusal(&column.name, value)
            ),
        })?;
        let unit = self.mapping.shown_unit(field);
        let text = match unit {
            Some(unit) if field == Field::Duration && Time::from_edn(value).is_some() => {
                format!("{} {unit}", time_text(value))
            }
            _ => time_text(value).into_owned(),
        };
        self.resolution.observe(self.mapping, field, time, &text);
        Ok(Some((time, text)))
    }

    /// Returns the start and the end of a whole operation.
    fn span(&mut self, entry: &Edn) -> Result<(Moment, Option<Moment>), String> {
        let start = self.moment(Field::Start, entry)?;
        let end = self.moment(Field::End, entry)?;
        let duration = self
            .moment(Field::Duration, entry)?
            .filter(|(duration, _)| *duration >= 0);
        let (start, end) = match (start, end, duration) {
            (Some(start), None, Some(duration)) => {
                self.resolution.derives_ends = true;
                let end = (
                    start.0.saturating_add(duration.0),
                    format!("{} + {}", start.1, duration.1),
                );
                (start, Some(end))
            }
            (None, Some(end), Some(duration)) => {
                self.resolution.derives_starts = true;
                let start = (
                    end.0.saturating_sub(duration.0),
                    format!("{} - {}", end.1, duration.1),
                );
                (start, Some(end))
            }
            (Some(start), end, _) => (start, end),
            (None, ..) if !self.mapping.has(Field::Start) => {
                let message = "lacks its end or its duration, which together give its start. If it has \
                               a start, add `--field start=KEY`";
                return Err(message.to_owned());
            }
            (None, ..) => {
                return Err("has no start. Each operation needs one, even if it is 0".to_owned());
            }
        };
        match end {
            Some((end, _)) if end < start.0 && end <= 0 => Ok((start, None)),
            Some((end, _)) if end < start.0 => Err(
                "ends before it starts. If the end is a duration, add `--field duration=KEY`"
                    .to_owned(),
            ),
            end => Ok((start, end)),
        }
    }

    pub(super) fn finish(mut self) -> Result<(Collected, Log), HistoryError> {
        let mapping = self.mapping;
        let mut warnings = Vec::new();
        let changes = self
            .halves
            .windows(2)
            .filter(|pair| pair[0].0.process != pair[1].0.process);
        let is_by_client = self.clients.len() > 1 && changes.count() < self.clients.len();
        if mapping.form == Form::StartsAndEnds {
            warnings.extend(self.pair()?);
            let unread = mapping.unread_times();
            warnings
                .extend(unread.map(|why| format!("the order of the file counts, because {why}")));
        }
        let arguments = split_arguments(&mut self.whole, mapping, |end| {
            self.outcomes.has_result(end)
        });
        self.conditions
            .apply(&mut self.whole, mapping, &self.origins, &mut self.dropped)?;
        self.settle()?;
        require_values(&self.whole, mapping, &self.unread, &self.origins)?;
        require_keys(&self.whole, mapping, &self.origins)?;
        assume_keys(&mut self.whole, &mapping.named.assumed.keys);
        let (mut nil_words, nil_guesses) = find_nil(&mut self.whole, mapping, &self.origins);
        let mut guesses = self.outcomes.guesses();
        guesses.extend(nil_guesses);
        guesses.extend(versions(mapping));
        guesses.extend(self.conditions.guess_about_empty(mapping));
        guesses.extend(self.conditions.guess_about_unwritten(&self.whole, mapping));
        guesses.extend(settle_pairs(&mut self.whole, mapping));
        guesses.extend(increments(&self.whole, mapping));
        guesses.extend(spellings(&self.whole));
        guesses.extend(omitted_zero(&self.whole));
        for key in &self.unread {
            guesses.extend(key.guess(
                mapping,
                &self.whole,
                &self.outcomes,
                &self.origins,
                is_by_client,
            ));
        }

        let mut to_warn = guesses.iter().filter(|guess| guess.needs_warning);
        warnings.extend(to_warn.by_ref().take(4).map(Guess::to_string));
        if let more @ 1.. = to_warn.count() {
            warnings.push(format!("the reader made {more} more such guesses"));
        }
        guesses.retain(Guess::is_open);
        let mut caveats = Vec::new();
        let description = self.describe(arguments, &nil_words);
        warnings.extend(self.left_out.map(|(count, first)| match count {
            1 => format!("left out {first}, which is not an operation of a client"),
            _ => format!(
                "left out {count} entries that are not operations of clients; the first is {first}"
            ),
        }));
        warnings.extend(mapping.unused_words());
        nil_words.extend(self.outcomes.nil_words());

        let mut ops = self.take_ordered(&mut caveats);
        name_gets(&mut ops);
        // Dates become times since the start.
        let first = ops.iter().map(|op| op.time).min().unwrap_or_default();
        if first > 1_000_000_000_000_000_000 {
            ops.iter_mut().for_each(|op| op.time -= first);
        }
        self.origins.unit = self.timeless.is_none().then_some(1);
        self.origins.renumber(&mut ops);
        let log = Log {
            mapping: description,
            has_clients: mapping.has(Field::Process),
            has_unit: mapping.has_unit(),
            nil_words,
            guesses,
            advice: advice(mapping),
        };
        let collected = Collected {
            ops,
            origins: self.origins,
            warnings,
            caveats,
        };
        Ok((collected, log))
    }

    /// Returns the entries in order, and adds the caveats about that order.
    fn take_ordered(&mut self, caveats: &mut Vec<String>) -> Vec<Op> {
        let mut operations = std::mem::take(&mut self.whole);
        if self.mapping.form == Form::Ends {
            return operations
                .into_iter()
                .flat_map(|operation| operation.completion)
                .collect();
        }

        if self.mapping.has_unit() {
            caveats.extend(self.resolution.widen_coarse_ends(&mut operations));
        }
        let has_clients = self.mapping.has(Field::Process);
        if has_clients {
            end_timeouts(&mut operations);
        }
        self.resolution.widen(&mut operations, has_clients);
        let tick = self.resolution.tick();
        // Within a tick, only a common client orders two operations.
        let ties = if has_clients || tick == 1 {
            ties(&operations)
        } else {
            Ties::default()
        };

        caveats.extend(lack_of_order(&operations));
        let ops = in_order(operations, &ties, Vec::new());
        if self.is_ordered_by_time {
            caveats.extend(hidden_order(&ops, tick));
        }
        ops
    }

    /// Joins starts and ends. Returns a warning if the order is not the expected one.
    fn pair(&mut self) -> Result<Option<String>, HistoryError> {
        let mut halves = std::mem::take(&mut self.halves);
        let back = halves
            .windows(2)
            .find(|pair| pair[1].0.time < pair[0].0.time);
        let back = if self.timeless.is_none() {
            back.map(|pair| self.origins.location(pair[1].0.index))
        } else {
            None
        };
        if back.is_some() {
            self.is_ordered_by_time = true;
            sort_by_time(&mut halves);
        }
        (self.whole, _) = paired(halves, back.is_some()).map_err(|(origin, message)| {
            let advice = "If the entry is not an operation, name its word: `--word fault=WORD`";
            self.origins
                .location(origin)
                .error(format!("{message}. {advice}"))
        })?;
        let timeless = if self.mapping.has(Field::Time) {
            self.timeless
        } else {
            None
        };
        let timeless = timeless
            .map(|location| format!("{location} has no time, so the order of the file counts"));
        Ok(back.map(ordered_by_time).or(timeless))
    }

    /// Gives each end its outcome.
    fn settle(&mut self) -> Result<(), HistoryError> {
        for operation in &self.whole {
            self.outcomes.observe_start(&operation.invocation);
            operation
                .completion
                .iter()
                .for_each(|end| self.outcomes.observe(end));
        }
        let outcomes = &mut self.outcomes;
        let origins = &self.origins;
        let dropped = &mut self.dropped;
        for operation in &mut self.whole {
            match &mut operation.completion {
                Some(end) => outcomes.settle(&mut operation.invocation, end, origins, dropped)?,
                None => outcomes.count_without_end(),
            }
        }
        Ok(())
    }

    /// Returns the fields that no operation of the log uses.
    fn idle_fields(&self) -> Vec<Field> {
        let any = |test: fn(&Op) -> bool| {
            self.whole
                .iter()
                .any(|operation| test(&operation.invocation))
        };
        let mut idle = vec![Field::Ignore];
        if !any(is_conditional) {
            idle.extend([Field::Expected, Field::New]);
        }
        if !any(|op| {
            op.extra(EXPECTED_VERSION)
                .or(op.extra(RETURNED_VERSION))
                .is_some()
        }) {
            idle.push(Field::Version);
        }
        idle
    }

    fn describe(
        &self,
        arguments: Option<String>,
        nil_words: &[Edn],
    ) -> Vec<(&'static str, String)> {
        let mut functions: BTreeMap<&str, usize> = BTreeMap::new();
        for operation in &self.whole {
            *functions.entry(&operation.invocation.f).or_default() += 1;
        }
        let functions = functions.iter().map(|(f, count)| format!("{count} {f}"));
        let idle = self.idle_fields();
        let mut lines = vec![("fields", self.mapping.describe(&idle))];
        lines.extend(arguments.map(|text| ("arguments", text)));
        lines.extend([
            ("operations", some_of(functions)),
            ("outcomes", self.outcomes.describe()),
        ]);
        if !nil_words.is_empty() {
            lines.push(("no value", some_of(nil_words.iter().map(Edn::to_string))));
        }
        let unused = idle.iter().flat_map(|field| self.mapping.all(*field));
        let unread = self.mapping.unread().into_iter().chain(unused);
        let unread = unread.map(|column| column.name.clone());
        let dropped = self
            .dropped
            .iter()
            .filter(|(field, _)| !idle.contains(field));
        let dropped = dropped.map(|(field, f)| format!("the field `{}` of `{f}`", field.name()));
        let unread = some_of(unread.chain(dropped));
        if unread.is_empty() {
            lines.push(("not read", "nothing".to_owned()));
        } else {
            lines.push(("not read", unread));
        }
        lines
    }
}

/// Renames the reads of a register without a key to `get`: null then means that it has no value, and
/// not an unknown one, as in histories of Knossos.
fn name_gets(ops: &mut [Op]) {
    if ops.iter().any(|op| is_write(&op.f) || op.f == "cas") {
        let keyless = ops
            .iter_mut()
            .filter(|op| op.f == "read" && op.key().is_none_or(Edn::is_nil));
        keyless.for_each(|op| "get".clone_into(&mut op.f));
    }
}
