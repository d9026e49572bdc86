//! Decides the outcome of each operation from the words of its entry, and from its function.

use rustc_hash::{FxHashMap, FxHashSet};

use super::doubt::{Doubt, Effect, Reading, option};
use super::evidence::transient_errors;
use super::mapping::Mapping;
use super::names::Field;
use super::survey::Column;
use super::words::{self, Meaning, is_blank, is_delete, is_reader, is_write, text};
use crate::edn::Edn;
use crate::history::entry::{Op, OpType, REFUSED};
use crate::history::error::HistoryError;
use crate::history::excerpt::Excerpt;
use crate::history::order::Whole;
use crate::history::origins::{Origins, Place};
use crate::history::pairing::repeats_request;
use crate::words::without_numbers;

/// The number of words that the mapping shows for each outcome.
const SHOWN: usize = 4;

/// The name of an outcome in `--word`, and the case in which it is right.
type Sense = (&'static str, &'static str);

const OK: Sense = ("ok", "it means success");
const NIL: Sense = ("nil", "the key had no value");
const FAIL: Sense = ("fail", "the operation had no effect");
const INFO: Sense = ("info", "the outcome is unknown");

/// A word under a key, and how the operations with it ended.
struct Signal<'a> {
    key: &'a str,
    word: String,
    meaning: Meaning,
    is_result: bool,
    /// The first operation that had the word.
    first: Option<Place>,
    /// The number of operations by [`Ending`].
    endings: [usize; 4],
    functions: FxHashSet<String>,
    /// Whether an operation with the word counts as done although it may have failed.
    is_guessed: bool,
}

/// How an operation ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Ok,
    /// It succeeded, and found no value.
    Nil,
    Fail,
    Info,
}

/// What the entry of an end says.
#[derive(Clone, Copy, Default)]
struct Said {
    signal: Option<u32>,
    /// Whether the value of the end comes from the field for results.
    has_result: bool,
    found_nothing: bool,
}

/// The outcomes of a log. An end may lack its function, so they are read first, and settled once
/// each end has its start.
pub(super) struct Outcomes<'a> {
    mapping: &'a Mapping<'a>,
    signals: Vec<Signal<'a>>,
    numbers: FxHashMap<(&'a str, String), u32>,
    /// By the origin of the end.
    said: Vec<Said>,
    /// The field that only ever says "success", so that a failure may lack it.
    only_success: Option<&'a Column>,
    /// The functions that have their results in the field for results.
    with_results: FxHashSet<String>,
    /// The functions that succeeded by a known word.
    successes: FxHashSet<String>,
    /// The functions that count as done at least once.
    done: FxHashSet<String>,
    /// The signals of the writes that count as done, each with its number of writes.
    of_writes: FxHashMap<Option<u32>, usize>,
    /// The same for the reads that returned a value.
    of_results: FxHashMap<Option<u32>, usize>,
    /// Whether a read without a value is marked as a success.
    has_nil_success: bool,
    /// Whether any read found no value, which shows how the log says that.
    has_nil_read: bool,
    /// The number of operations by [`Ending`].
    endings: [usize; 4],
    without_end: usize,
}

impl<'a> Outcomes<'a> {
    pub(super) fn new(mapping: &'a Mapping<'a>) -> Outcomes<'a> {
        let is_success = |word: &str| word.is_empty() || mapping.named.outcome(word) == Meaning::Ok;
        let mut outcomes = mapping.all(Field::Outcome);
        Outcomes {
            mapping,
            signals: Vec::new(),
            numbers: FxHashMap::default(),
            said: Vec::new(),
            only_success: outcomes.find(|column| column.count_words(is_success) == column.count),
            with_results: FxHashSet::default(),
            successes: FxHashSet::default(),
            done: FxHashSet::default(),
            of_writes: FxHashMap::default(),
            of_results: FxHashMap::default(),
            has_nil_success: false,
            has_nil_read: false,
            endings: [0; 4],
            without_end: 0,
        }
    }

    /// Returns the number of a word under a key. `meaning` runs once for each.
    fn signal(&mut self, column: &'a Column, word: &str, meaning: impl Fn() -> Meaning) -> u32 {
        let key = column.name.as_str();
        *self
            .numbers
            .entry((key, word.to_owned()))
            .or_insert_with(|| {
                let results = self.mapping.column(Field::Result);
                self.signals.push(Signal {
                    key,
                    word: word.to_owned(),
                    meaning: meaning(),
                    is_result: results.is_some_and(|results| std::ptr::eq(results, column)),
                    first: None,
                    endings: [0; 4],
                    functions: FxHashSet::default(),
                    is_guessed: false,
                });
                self.signals.len() as u32 - 1
            })
    }

    fn meaning(&self, signal: Option<u32>) -> Meaning {
        signal.map_or(Meaning::Ok, |signal| self.signals[signal as usize].meaning)
    }

    /// Keeps the word that says more.
    fn hear(&self, said: &mut Said, signal: u32) {
        if self.meaning(Some(signal)) >= self.meaning(said.signal) {
            said.signal = Some(signal);
        }
    }

    /// Reads the words, the error and the result of an entry into its end.
    pub(super) fn read(&mut self, entry: &Edn, end: &mut Op) {
        let (mapping, named) = (self.mapping, self.mapping.named);
        let mut said = Said::default();
        for column in mapping.all(Field::Type).chain(mapping.all(Field::Outcome)) {
            let word = column.of(entry).map(whole_text).unwrap_or_default();
            let may_lack = self
                .only_success
                .is_some_and(|only| std::ptr::eq(only, column));
            if word.is_empty() && !may_lack {
                continue;
            }
            let signal = self.signal(column, &word, || match named.outcome(&word) {
                _ if word.is_empty() => named
                    .given_meaning("")
                    .filter(|meaning| *meaning != Meaning::Nil)
                    .unwrap_or(Meaning::Absent),
                // A word of all entries distinguishes nothing.
                Meaning::Unclear if column.words.get(&word) == Some(&mapping.survey.entries()) => {
                    Meaning::Ok
                }
                meaning => meaning,
            });
            self.hear(&mut said, signal);
        }
        for column in mapping.all(Field::Error) {
            if let Some(error) = column.of(entry).filter(|error| !is_blank(error)) {
                let word = whole_text(error);
                let signal = self.signal(column, &word, || named.error(&word));
                self.hear(&mut said, signal);
                if self.meaning(Some(signal)) != Meaning::Ok {
                    end.error = Some(error.clone());
                }
            }
        }
        if let (Some(column), Some(result)) = (mapping.column(Field::Result), mapping.result(entry))
        {
            match self.result_as_outcome(column, result) {
                Some(signal) => self.hear(&mut said, signal),
                None => (end.value, said.has_result) = (result.clone(), true),
            }
        }
        if let Some(column) = mapping.column(Field::Found) {
            // Go omits `false`.
            let omits = !column.words.contains_key("false") && is_blank(&end.value);
            said.found_nothing = column.of(entry).map_or(omits, is_blank);
        }
        self.said.resize(end.index + 1, Said::default());
        self.said[end.index] = said;
    }

    /// Returns the signal of a result such as `"OK"` or `false`, unless clients write such values.
    fn result_as_outcome(&mut self, column: &'a Column, result: &Edn) -> Option<u32> {
        let named = self.mapping.named;
        let word = text(result).filter(|word| word.starts_with(char::is_alphabetic))?;
        if let Some(signal) = self.numbers.get(&(column.name.as_str(), word.to_string())) {
            return Some(*signal);
        }
        let meaning = named.known_meaning(&word).or(match result {
            Edn::Bool(true) => Some(Meaning::Ok),
            Edn::Bool(false) => Some(Meaning::Declined),
            _ => None,
        })?;
        let is_value = self.mapping.is_written(&word)
            || !self.mapping.has(Field::Value)
                && result.as_bool().is_none()
                && meaning == Meaning::Ok;
        (!is_value).then(|| self.signal(column, &word, || meaning))
    }

    /// Notes what an end shows about its function. Call it for all ends before [`settle`](Self::settle).
    pub(super) fn observe(&mut self, end: &Op) {
        let said = self.said[end.index];
        if said.has_result && !self.with_results.contains(&end.f) {
            self.with_results.insert(end.f.clone());
        }
        if said.signal.is_some() && self.meaning(said.signal) == Meaning::Ok {
            self.has_nil_success |= is_reader(&end.f) && (said.found_nothing || end.value.is_nil());
            if !self.successes.contains(&end.f) {
                self.successes.insert(end.f.clone());
            }
        }
    }

    /// Returns whether the value of an end comes from the field for results.
    pub(super) fn has_result(&self, end: &Op) -> bool {
        self.said[end.index].has_result
    }

    pub(super) fn count_without_end(&mut self) {
        self.without_end += 1;
        self.endings[Ending::Info as usize] += 1;
    }

    /// Sets the type and the value of an end. `argument` is the value of its start.
    pub(super) fn settle(
        &mut self,
        argument: &mut Edn,
        end: &mut Op,
        origins: &Origins,
    ) -> Result<(), HistoryError> {
        let mut said = self.said[end.index];
        let place = origins.place(end.index);
        if is_reader(&end.f) && !said.has_result && self.with_results.contains(&end.f) {
            let signal = said.signal.map(|signal| &self.signals[signal as usize]);
            if let Some(Signal { key, .. }) =
                signal.filter(|it| it.is_result && it.meaning == Meaning::Ok)
            {
                return Err(place.error(format!(
                    "`{key}` has an outcome here, and other words for other reads: add `{}`",
                    option("field", &format!("outcome={key}"))
                )));
            }
            end.value = Edn::Nil;
        }
        if said.has_result && !is_reader(&end.f) {
            self.hear_result(&mut said, argument, end);
        }
        if repeats_request(&end.f) {
            match argument.is_nil() && !said.has_result {
                true => argument.clone_from(&end.value),
                false => end.value.clone_from(argument),
            }
        }
        let meaning = self.meaning(said.signal);
        let (ending, is_guessed) = self.ending(meaning, &end.f);
        let ending = match ending {
            Ending::Ok if said.found_nothing && is_reader(&end.f) => Ending::Nil,
            ending => ending,
        };
        end.kind = match ending {
            Ending::Ok | Ending::Nil => OpType::Ok,
            Ending::Fail => OpType::Fail,
            Ending::Info => OpType::Info,
        };
        if ending == Ending::Nil {
            (end.value, end.error) = (Edn::Nil, None);
        }
        if meaning == Meaning::Declined && end.f == "cas" {
            end.error = Some(Edn::vector([Edn::kw(REFUSED)]));
        }
        self.has_nil_read |=
            !is_guessed && end.kind == OpType::Ok && may_find_nothing(&end.f) && end.value.is_nil();
        if end.kind == OpType::Ok && !self.done.contains(&end.f) {
            self.done.insert(end.f.clone());
        }
        if ending == Ending::Ok && is_write(&end.f) {
            *self.of_writes.entry(said.signal).or_default() += 1;
        } else if ending == Ending::Ok && is_reader(&end.f) && !is_blank(&end.value) {
            *self.of_results.entry(said.signal).or_default() += 1;
        }
        self.endings[ending as usize] += 1;
        if let Some(signal) = said.signal.map(|signal| &mut self.signals[signal as usize]) {
            signal.endings[ending as usize] += 1;
            if is_guessed && !signal.is_guessed {
                (signal.first, signal.is_guessed) = (Some(place), true);
            }
            signal.first.get_or_insert(place);
            if !signal.functions.contains(&end.f) {
                signal.functions.insert(end.f.clone());
            }
        }
        Ok(())
    }

    /// Reads the result of an operation that is not a read as its outcome, where it can be one.
    fn hear_result(&mut self, said: &mut Said, argument: &Edn, end: &Op) {
        let (Some(column), Some(word)) = (self.mapping.column(Field::Result), text(&end.value))
        else {
            return;
        };
        let is_conditional = matches!(end.f.as_str(), "cas" | "acquire");
        if word.is_empty() || end.value == *argument || !is_conditional && !repeats_request(&end.f)
        {
            return;
        }
        let meaning = match (self.mapping.named.given_meaning(&word), &end.value) {
            (Some(given), _) if given != Meaning::Nil => given,
            (_, Edn::Bool(true)) => Meaning::Ok,
            // Another write may return the value that it replaced.
            (_, Edn::Bool(false)) if is_conditional => Meaning::Declined,
            _ if self.mapping.is_written(&word) && end.f != "cas" => return,
            _ => match words::meaning_of_part(&word) {
                Some(Meaning::Info) => Meaning::Info,
                _ if end.f == "cas" || !word.contains(|c: char| c.is_ascii_digit()) => {
                    Meaning::Unclear
                }
                _ => match words::http_meaning(&word) {
                    Some(Meaning::Info) if end.f != "acquire" => Meaning::Unclear,
                    _ => return,
                },
            },
        };
        let signal = self.signal(column, &word, || meaning);
        self.hear(said, signal);
    }

    /// Returns how an operation with such a word ended, and whether that is a guess.
    fn ending(&self, meaning: Meaning, f: &str) -> (Ending, bool) {
        let may_be_nil = may_find_nothing(f);
        match meaning {
            Meaning::Ok => (Ending::Ok, false),
            Meaning::Absent => (Ending::Ok, self.successes.contains(f)),
            Meaning::Unclear => (Ending::Ok, true),
            Meaning::Declined if matches!(f, "cas" | "acquire" | "release") => {
                (Ending::Fail, false)
            }
            // The key was absent already, or the element present.
            Meaning::Declined if is_delete(f) || f == "add" => (Ending::Ok, true),
            Meaning::Declined | Meaning::False if may_be_nil && !self.has_nil_success => {
                (Ending::Nil, true)
            }
            Meaning::MaybeNil if may_be_nil => (Ending::Nil, true),
            Meaning::Nil if may_be_nil => (Ending::Nil, false),
            Meaning::Nil if is_delete(f) => (Ending::Ok, false),
            Meaning::Nil if f == "cas" => (Ending::Fail, false),
            Meaning::Fail => (Ending::Fail, false),
            _ => (Ending::Info, false),
        }
    }

    /// Returns the outcomes that rest on a guess.
    /// `are_complete` says that no other key may have outcomes.
    pub(super) fn doubts(&self, operations: &[Whole], are_complete: bool) -> Vec<Doubt> {
        let signals = self.signals.iter().zip(0..);
        let guessed = signals.filter(|(signal, _)| signal.is_guessed);
        let mut doubts: Vec<Doubt> = guessed
            .filter_map(|(signal, number)| self.doubt_of_success(signal, number))
            .collect();
        // If a read that found nothing may have failed, it does not show how the log says "no value".
        if !(self.has_nil_read && are_complete) {
            doubts.extend(self.errors_of_reads(operations));
        }
        doubts.extend(self.errors_of_all_writes());
        doubts
    }

    /// Returns the doubt about a word whose operations count as done.
    fn doubt_of_success(&self, signal: &Signal<'_>, number: u32) -> Option<Doubt> {
        if signal.endings[Ending::Nil as usize] > 0 && signal.meaning > Meaning::Unclear {
            let readings = [(Effect::None, NIL), (Effect::Relaxes, INFO)];
            return signal.doubt("a read of no value", &readings);
        }
        let is_unclear = signal.meaning == Meaning::Unclear;
        let (info, fail) = if is_unclear && self.is_on_all_successes(number) {
            (Effect::None, Effect::None)
        } else if is_unclear
            && !signal.is_result
            && (!self.successes.is_empty() || self.has_rival(signal))
        {
            (Effect::Relaxes, Effect::Tightens)
        } else {
            // Without a known word for success, this word may well be that one.
            (Effect::Relaxes, Effect::None)
        };
        Some(Doubt {
            needs_warning: !signal.is_result || !is_unclear,
            ..signal.doubt("success", &[(Effect::None, OK), (info, INFO), (fail, FAIL)])?
        })
    }

    /// Returns whether reads returned values, and all of them or all writes have a signal. A single
    /// operation shows nothing.
    fn is_on_all_successes(&self, signal: u32) -> bool {
        let is_on_all = |counts: &FxHashMap<Option<u32>, usize>| {
            counts.len() == 1 && counts.get(&Some(signal)).is_some_and(|count| *count > 1)
        };
        is_on_all(&self.of_results) || !self.of_results.is_empty() && is_on_all(&self.of_writes)
    }

    /// Returns whether no read has a word, and reads share another one with the same writes. That
    /// other word then is the likely one for success.
    fn has_rival(&self, signal: &Signal<'_>) -> bool {
        let has_reads = |signal: &Signal<'_>| signal.functions.iter().any(|f| is_reader(f));
        !has_reads(signal)
            && self.signals.iter().any(|other| {
                other.key == signal.key
                    && has_reads(other)
                    && !other.functions.is_disjoint(&signal.functions)
            })
    }

    /// Returns whether a word counts as an error only because of the key that has it.
    fn is_unknown_error(&self, signal: &Signal<'_>) -> bool {
        let word = &signal.word;
        let known = self.mapping.named.known_meaning(word);
        signal.meaning == Meaning::Info
            && word != "true"
            && known
                .or(words::meaning_of_part(word))
                .or(words::http_meaning(word))
                .is_none()
    }

    /// Returns the doubts about unknown errors of writes that never succeeded, because these may mean
    /// "no error".
    fn errors_of_all_writes(&self) -> impl Iterator<Item = Doubt> {
        let never_succeeded =
            |f: &String| words::needs_argument(f) && f != "cas" && !self.done.contains(f);
        let signals = self.signals.iter().filter(move |signal| {
            signal.functions.iter().any(never_succeeded) && self.is_unknown_error(signal)
        });
        signals.filter_map(|signal| {
            signal.doubt(
                "an unknown outcome, but then no such write succeeded",
                &[(Effect::None, INFO), (Effect::Tightens, OK)],
            )
        })
    }

    /// Returns the words that stand for no value.
    pub(super) fn nil_words(&self) -> impl Iterator<Item = Edn> {
        let signals = self.signals.iter();
        let signals = signals.filter(|it| it.endings[Ending::Nil as usize] > 0);
        signals.map(|signal| signal.word.as_str().into())
    }

    /// Returns the doubts about unknown errors that only reads have, because these may mean "no value".
    fn errors_of_reads(&self, operations: &[Whole]) -> Vec<Doubt> {
        let is_of_write = |signal: &&Signal<'_>| {
            signal
                .functions
                .iter()
                .any(|f| !is_reader(f) && !is_delete(f) && f != "cas")
        };
        let of_writes = self.signals.iter().filter(is_of_write);
        let of_writes: FxHashSet<String> = of_writes.map(|it| without_numbers(&it.word)).collect();
        let signals = self.signals.iter().filter(|signal| {
            signal.functions.iter().any(|f| may_find_nothing(f))
                && !of_writes.contains(&without_numbers(&signal.word))
                && self.is_unknown_error(signal)
        });
        let signals: Vec<&Signal<'_>> = signals.collect();
        if signals.is_empty() {
            return Vec::new();
        }
        let transient = transient_errors(operations, |end| {
            let signal = &self.signals[self.said[end.index].signal? as usize];
            (end.kind == OpType::Info && may_find_nothing(&end.f))
                .then(|| without_numbers(&signal.word))
        });
        let doubts = signals.into_iter().filter_map(|signal| {
            let nil = match transient.contains(&without_numbers(&signal.word)) {
                true => Effect::None,
                false => Effect::Tightens,
            };
            signal.doubt(
                "an unknown outcome, but no write has it",
                &[(Effect::None, INFO), (nil, NIL)],
            )
        });
        doubts.collect()
    }

    /// Describes how many operations have each outcome, and by which words.
    pub(super) fn describe(&self) -> String {
        let part = |ending: Ending, name: &str| {
            let signals = self
                .signals
                .iter()
                .filter(|signal| signal.endings[ending as usize] > 0);
            let mut labels: Vec<String> = signals.take(SHOWN + 1).map(Signal::label).collect();
            if let Some(further) = labels.get_mut(SHOWN) {
                "…".clone_into(further);
            }
            if ending == Ending::Info && self.without_end > 0 {
                labels.push("no end".to_owned());
            }
            let count = self.endings[ending as usize];
            match labels.is_empty() {
                true => format!("{count} {name}"),
                false => format!("{count} {name} ({})", labels.join(", ")),
            }
        };
        let mut parts = vec![part(Ending::Ok, "ok")];
        if self.endings[Ending::Nil as usize] > 0 {
            parts.push(part(Ending::Nil, "ok without a value"));
        }
        parts.extend([part(Ending::Fail, "failed"), part(Ending::Info, "unknown")]);
        parts.join(", ")
    }
}

impl Signal<'_> {
    /// Returns the doubt whether the word rightly counts as something.
    fn doubt(&self, counts_as: &str, readings: &[(Effect, Sense)]) -> Option<Doubt> {
        let readings = readings
            .iter()
            .map(|&(effect, (name, case))| Reading::new(effect, case).word(name, &self.word));
        Some(Doubt {
            guess: format!(
                "{} (first in {}) counts as {counts_as}",
                self.label(),
                self.first?
            ),
            readings: readings.collect(),
            needs_warning: true,
        })
    }

    fn label(&self) -> String {
        let (key, word) = (words::some_of([self.key]), &self.word);
        match word.as_str() {
            "" => format!("an entry without {key}"),
            _ if word == "true" || word == "false" || word.parse::<i64>().is_ok() => {
                format!("{key} {word}")
            }
            _ => format!("{key} {}", Excerpt(&word.as_str().into())),
        }
    }
}

/// Returns the text of any value, also of an error that is a map.
fn whole_text(value: &Edn) -> String {
    text(value).map_or_else(|| value.to_string(), |word| word.trim().to_owned())
}

fn may_find_nothing(f: &str) -> bool {
    matches!(f, "read" | "get" | "dequeue")
}
