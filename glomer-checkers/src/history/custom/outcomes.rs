//! Decides the outcome of each operation from the words of its entry, and from its function.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::HistoryError;
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::{FxHashMap, FxHashSet};

use super::conditions::is_conditional;
use super::guess::{Effect, Guess, Reading, option};
use super::mapping::{Dropped, Mapping};
use super::names::Field;
use super::survey::Column;
use super::words::{self, Meaning, is_blank, is_delete, is_reader, plain, text};
use crate::history::entry::{
    EXPECTED_VERSION, HAD_NO_VALUE, HAD_VALUE, LITERAL, Op, OpType, REFUSED,
};
use crate::history::origins::{Location, Origins};
use crate::history::pairing::repeats_request;

/// The number of words that the mapping shows for each outcome.
const SHOWN: usize = 4;
/// The number of similar words that get a question each. More of them get one, with a pattern.
const SIMILAR: usize = 8;

/// The name of an outcome in `--word`, and the case in which it is right.
type Sense = (&'static str, &'static str);

const OK: Sense = ("ok", "it means success");
const NIL: Sense = ("nil", "the key had no value");
pub(super) const FAIL: Sense = ("fail", "the operation had no effect");
pub(super) const INFO: Sense = ("info", "the outcome is unknown");

/// A word under a key, and how the operations with it ended.
#[derive(Clone)]
struct Signal<'a> {
    key: &'a str,
    word: String,
    meaning: Meaning,
    is_result: bool,
    /// The number of operations by [`Ending`].
    endings: [usize; 4],
    functions: FxHashSet<String>,
    /// Whether a read with the word returned a value.
    has_value: bool,
    /// The first operation whose outcome is a guess, and the word without its numbers and its key.
    guess: Option<(Location, String)>,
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
    /// The result, if it is a flag.
    answer: Option<bool>,
    /// The field `found`. Go omits `false`, so `found_nothing` may hold without it.
    found: Option<bool>,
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
    /// The strings that clients write, if the log has results.
    written: FxHashSet<Edn>,
    /// The first deletion whose result counts as whether it found a value.
    first_deletion: Option<Location>,
    /// Whether the field `found` is true for any deletion. Go writes `false` into all other entries.
    has_found_deletion: bool,
    /// Whether a read without a value is marked as a success.
    has_nil_success: bool,
    /// The number of operations by [`Ending`].
    endings: [usize; 4],
    without_end: usize,
    /// The ends of each `cas` whose error may be a refusal.
    unclear: Vec<Location>,
    /// The ends of each `cas` that counts as done or refused, by its answer.
    answers: FxHashMap<Option<bool>, Vec<Location>>,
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
            written: FxHashSet::default(),
            first_deletion: None,
            has_found_deletion: false,
            has_nil_success: false,
            endings: [0; 4],
            without_end: 0,
            unclear: Vec::new(),
            answers: FxHashMap::default(),
        }
    }

    /// Returns the number of a word under a key. `meaning` runs once for each.
    fn signal(&mut self, column: &'a Column, word: &str, meaning: impl Fn() -> Meaning) -> u32 {
        let key = column.name.as_str();
        *self
            .numbers
            .entry((key, word.to_owned()))
            .or_insert_with(|| {
                let mut results = self.mapping.all(Field::Result);
                self.signals.push(Signal {
                    key,
                    word: word.to_owned(),
                    meaning: meaning(),
                    is_result: results.any(|results| std::ptr::eq(results, column)),
                    endings: [0; 4],
                    functions: FxHashSet::default(),
                    has_value: false,
                    guess: None,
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

    /// Returns whether an entry has a word for success, and no error.
    pub(super) fn says_success(&self, entry: &Edn) -> bool {
        let mapping = self.mapping;
        let word = mapping.get(Field::Outcome, entry).map(whole_text);
        word.is_some_and(|word| mapping.named.outcome(&word) == Meaning::Ok)
            && mapping.get(Field::Error, entry).is_none_or(is_blank)
    }

    /// Reads the words, the error and the result of an entry into its end.
    pub(super) fn read(&mut self, entry: &Edn, end: &mut Op) {
        let mapping = self.mapping;
        let named = self.mapping.named;
        let mut said = Said::default();
        for column in mapping.all(Field::Type).chain(mapping.all(Field::Outcome)) {
            let word = column.value_in(entry).map(whole_text).unwrap_or_default();
            let may_lack = self
                .only_success
                .is_some_and(|only| std::ptr::eq(only, column));
            if word.is_empty() && !may_lack {
                continue;
            }
            let signal = self.signal(column, &word, || match word.as_str() {
                "" => named
                    .given_meaning("")
                    .filter(|meaning| *meaning != Meaning::Nil)
                    .unwrap_or(Meaning::Absent),
                word => named.outcome(word),
            });
            self.hear(&mut said, signal);
        }
        for column in mapping.all(Field::Error) {
            if let Some(error) = column.value_in(entry).filter(|error| !is_blank(error)) {
                let word = whole_text(error);
                let signal = self.signal(column, &word, || named.error(&word));
                let meaning = self.meaning(Some(signal));
                if matches!(meaning, Meaning::Info | Meaning::UnclearError)
                    && self.meaning(said.signal) == Meaning::Fail
                {
                    // The user's word for the outcome settles it, and leaves no error to ask about.
                    let outcome = said.signal.map(|signal| &self.signals[signal as usize]);
                    if outcome.is_some_and(|outcome| named.given_meaning(&outcome.word).is_some()) {
                        continue;
                    }
                    // Otherwise the user's word for the error decides.
                    if (named.patterned_meaning(&word)).is_some_and(|given| given != Meaning::Fail)
                    {
                        said.signal = None;
                    }
                }
                self.hear(&mut said, signal);
                if meaning != Meaning::Ok {
                    end.error = Some(error.clone());
                }
            }
        }
        if let Some((column, result)) = mapping.result(entry, &end.f) {
            said.answer = result.as_bool();
            match self.result_as_outcome(column, result) {
                Some(signal) => self.hear(&mut said, signal),
                None => (end.value, said.has_result) = (result.clone(), true),
            }
        }
        if let Some(column) = mapping.column(Field::Found) {
            let omits = !column.words.contains_key("false") && is_blank(&end.value);
            said.found = mapping
                .get(Field::Found, entry)
                .map(|found| !is_blank(found));
            said.found_nothing = said.found.map_or(omits, |found| !found);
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
        self.has_found_deletion |= is_delete(&end.f) && said.found == Some(true);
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

    /// Notes the value of a start, which a write may return later as the one that it replaced.
    pub(super) fn observe_start(&mut self, start: &Op) {
        let value = start.value.as_seq().and_then(<[Edn]>::last);
        let value = value.unwrap_or(&start.value);
        if self.mapping.has(Field::Result) && value.name().is_some() {
            self.written.insert(value.clone());
        }
    }

    /// Returns whether the value of an end comes from the field for results.
    pub(super) fn has_result(&self, end: &Op) -> bool {
        self.said[end.index].has_result
    }

    /// Returns the result of a `cas`, if that is a flag.
    pub(super) fn answer(&self, end: &Op) -> Option<bool> {
        if is_conditional(end) {
            self.said[end.index].answer
        } else {
            None
        }
    }

    pub(super) fn count_without_end(&mut self) {
        self.without_end += 1;
        self.endings[Ending::Info as usize] += 1;
    }

    /// Sets the type and the value of an end.
    pub(super) fn settle(
        &mut self,
        start: &mut Op,
        end: &mut Op,
        origins: &Origins,
        dropped: &mut Dropped,
    ) -> Result<(), HistoryError> {
        let mut said = self.said[end.index];
        let location = origins.location(end.index);
        if said.found == Some(true) && end.value.name() == Some("") {
            start.extra.push((LITERAL.to_owned(), true.into()));
        }
        let argument = &mut start.value;
        if is_reader(&end.f) && !said.has_result && self.with_results.contains(&end.f) {
            let signal = said.signal.map(|signal| &self.signals[signal as usize]);
            if let Some(Signal { key, .. }) =
                signal.filter(|signal| signal.is_result && signal.meaning == Meaning::Ok)
            {
                return Err(location.error(format!(
                    "`{key}` has an outcome here, and other words for other reads: add `{}`",
                    option("field", &format!("outcome={key}"))
                )));
            }
            end.value = Edn::Nil;
        }
        let f = &if is_conditional(end) { "cas" } else { &end.f }.to_owned();
        let is_argument_unused =
            is_delete(f) || is_reader(f) && said.has_result && end.value != *argument;
        if is_argument_unused && !is_blank(argument) && argument.as_seq().is_none() {
            dropped.insert((Field::Value, end.f.clone()));
        }
        if is_delete(f) && !self.has_found_deletion && said.found.take().is_some() {
            dropped.insert((Field::Found, end.f.clone()));
        }
        let found = if is_delete(f) && argument.as_seq().is_none() {
            self.found_by_deletion(said, end, location)
        } else {
            None
        };
        if said.has_result && !is_reader(f) && (found.is_none() || said.found.is_some()) {
            let is_heard = self.hear_result(&mut said, argument, f, &end.value);
            if !is_heard && repeats_request(f) {
                dropped.insert((Field::Result, end.f.clone()));
            }
        }
        if repeats_request(&end.f) {
            if argument.is_nil() && !said.has_result {
                argument.clone_from(&end.value)
            } else {
                end.value.clone_from(argument)
            }
        }
        if f == "cas" {
            self.note_answer(said, location);
        }
        let assumed = self.mapping.named.assumed.endings.get(&location);
        let meaning = assumed.copied().unwrap_or(self.meaning(said.signal));
        let (ending, is_guessed) = self.ending(meaning, f);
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
            end.value = Edn::Nil;
            end.error = None;
        }
        // A key without a value differs from any expectation but an empty one.
        let expected = end.extra(EXPECTED_VERSION);
        let expected = expected.or_else(|| argument.as_seq()?.first());
        let is_missed = meaning == Meaning::Nil && expected.is_some_and(|value| !is_blank(value));
        if f == "cas" && (meaning == Meaning::Declined || is_missed) {
            end.error = Some(Edn::vector([Edn::kw(REFUSED)]));
        }
        if let Some(found) = found
            && end.kind == OpType::Ok
        {
            end.value = Edn::kw(if found { HAD_VALUE } else { HAD_NO_VALUE });
        } else if said.found == Some(true) && !is_reader(f) && end.kind == OpType::Ok {
            dropped.insert((Field::Found, end.f.clone()));
        }
        if end.kind == OpType::Ok && !self.done.contains(f) {
            self.done.insert(f.clone());
        }
        self.endings[ending as usize] += 1;
        if let Some(signal) = said.signal.map(|signal| &mut self.signals[signal as usize]) {
            signal.endings[ending as usize] += 1;
            signal.has_value |= is_reader(f) && !is_blank(&end.value);
            if is_guessed && signal.guess.is_none() {
                signal.guess = Some((location, pattern(&signal.word, end.key())));
            }
            if !signal.functions.contains(f) {
                signal.functions.insert(f.clone());
            }
        }
        Ok(())
    }

    /// Notes whether a `cas` may have been refused, which would show that its register had another value.
    fn note_answer(&mut self, said: Said, location: Location) {
        let word = said
            .signal
            .map_or("", |signal| &self.signals[signal as usize].word);
        let is_given = self.mapping.named.given_meaning(word).is_some();
        match self.meaning(said.signal) {
            Meaning::Ok | Meaning::Declined if !said.has_result => {
                self.answers.entry(said.answer).or_default().push(location)
            }
            Meaning::False | Meaning::UnclearError => self.unclear.push(location),
            Meaning::Fail if word == "false" || said.answer == Some(false) => {
                self.unclear.push(location)
            }
            Meaning::Info
                if !is_given && (word.starts_with('4') || plain(word).starts_with("fail")) =>
            {
                self.unclear.push(location)
            }
            _ => {}
        }
    }

    /// Returns the guesses about each `cas` that does not say whether it was refused.
    fn guesses_about_refusals(&self) -> impl Iterator<Item = Guess> {
        // Go omits `false`.
        let has = |answer| self.answers.contains_key(&Some(answer));
        let silent = if has(true) && !has(false) {
            self.answers.get(&None)
        } else {
            None
        };
        let groups = [
            (Some(&self.unclear), Effect::Tightens),
            (silent, Effect::Changes),
        ];
        groups.into_iter().filter_map(|(locations, effect)| {
            let first = locations?.first()?;
            let description = format!("a `cas` (first in {first}) may have been refused, because its register had another value");
            Some(Guess::new(description, vec![Reading::assuming(effect, Meaning::Declined, locations?)]))
        })
    }

    /// Returns whether a deletion found a value, if its entry says so.
    fn found_by_deletion(&mut self, said: Said, end: &Op, location: Location) -> Option<bool> {
        let signal = said.signal.map(|signal| &self.signals[signal as usize]);
        if said.found.is_some() || self.meaning(said.signal) == Meaning::Nil {
            return said.found.or(Some(false));
        }
        let result = if said.has_result {
            text(&end.value)?
        } else {
            signal
                .filter(|signal| signal.is_result)?
                .word
                .as_str()
                .into()
        };
        let is_open =
            self.mapping.lacks(Field::Found) || self.mapping.is_within(Field::Found, Field::Result);
        if !is_open || self.mapping.named.given_meaning(&result).is_some() {
            return None;
        }
        let found = match &*result {
            "1" | "true" => true,
            "0" | "false" => false,
            _ => return None,
        };
        self.first_deletion.get_or_insert(location);
        Some(found)
    }

    /// Reads the result of an operation that is not a read as its outcome. Returns `false` if the result
    /// says something else.
    fn hear_result(&mut self, said: &mut Said, argument: &Edn, f: &str, result: &Edn) -> bool {
        if result == argument || result.name() == Some("") {
            return true;
        }
        let may_decline = matches!(f, "cas" | "acquire");
        if !may_decline && !repeats_request(f) {
            return false;
        }
        let (Some(column), Some(word)) = (self.mapping.column(Field::Result), text(result)) else {
            return false;
        };
        let named = self.mapping.named;
        let given = named
            .given_meaning(&word)
            .or(named.patterned_meaning(&word));
        let meaning = match (given, result) {
            (Some(given), _) if given != Meaning::Nil => given,
            (_, Edn::Bool(true)) => Meaning::Ok,
            (_, Edn::Bool(false)) if may_decline => Meaning::Declined,
            _ if f == "cas" => Meaning::Unclear,
            // Another write may return the value that it replaced, a length or a revision.
            _ if self.written.contains(result) => match words::usual_meaning(&word) {
                None | Some(Meaning::Ok) => return false,
                Some(_) => Meaning::Unclear,
            },
            _ if f != "acquire" && words::http_meaning(&word) == Some(Meaning::Info) => {
                Meaning::Unclear
            }
            _ if result.name().is_some_and(words::is_phrase) => Meaning::Unclear,
            _ => return false,
        };
        let signal = self.signal(column, &words::tidy(&word), || meaning);
        self.hear(said, signal);
        true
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
            Meaning::Declined if is_delete(f) => (
                Ending::Ok,
                !self.mapping.is_within(Field::Found, Field::Result),
            ),
            Meaning::Declined if f == "add" => (Ending::Ok, true),
            Meaning::Declined | Meaning::False if may_be_nil && !self.has_nil_success => {
                (Ending::Nil, true)
            }
            Meaning::UnclearError => (Ending::Info, true),
            Meaning::Nil if may_be_nil => (Ending::Nil, false),
            Meaning::Nil if is_delete(f) => (Ending::Ok, false),
            Meaning::Nil if f == "cas" => (Ending::Fail, false),
            Meaning::Fail => (Ending::Fail, false),
            _ => (Ending::Info, false),
        }
    }

    /// Returns the outcomes that rest on a guess.
    pub(super) fn guesses(&self) -> Vec<Guess> {
        let guessed = self.signals.iter();
        let guessed = guessed
            .filter_map(|signal| Some((signal, (signal.key, signal.guess.as_ref()?.1.as_str()))));
        let mut similar: FxHashMap<(&str, &str), Vec<&Signal<'_>>> = FxHashMap::default();
        for (signal, group) in guessed.clone() {
            similar.entry(group).or_default().push(signal);
        }
        let guesses = guessed.filter_map(|(signal, group)| match similar[&group].as_slice() {
            all if all.len() <= SIMILAR || !group.1.contains(char::is_alphabetic) => {
                self.guess(signal)
            }
            all @ [first, ..] if std::ptr::eq(*first, signal) => self.guess(&Signal {
                word: group.1.to_owned(),
                functions: all
                    .iter()
                    .flat_map(|member| member.functions.clone())
                    .collect(),
                has_value: all.iter().any(|member| member.has_value),
                ..signal.clone()
            }),
            _ => None,
        });
        guesses
            .chain(self.guesses_about_refusals())
            .chain(self.guess_about_deletions())
            .collect()
    }

    /// Returns the guess about a word, with each meaning that it can have.
    fn guess(&self, signal: &Signal<'_>) -> Option<Guess> {
        let any = |test: &dyn Fn(&str) -> bool| signal.functions.iter().any(|f| test(f));
        let when = |holds: bool, effect: Effect| if holds { effect } else { Effect::None };
        let writes = any(&|f| !is_reader(f) || f == "dequeue");
        let is_of_cas = signal.functions.contains("cas");
        let may_be_nil = any(&|f| may_find_nothing(f) || is_delete(f));
        let nil = may_be_nil.then_some((when(!signal.has_value, Effect::Tightens), NIL));
        let (counts_as, readings) = match signal.meaning {
            Meaning::UnclearError => {
                // If no such write succeeded, the word may mean "no error".
                let is_on_all = any(&|f| words::needs_argument(f) && !self.done.contains(f));
                let ok = is_on_all.then_some((Effect::Changes, OK));
                let fail = (when(writes, Effect::Tightens), FAIL);
                (
                    "an unknown outcome",
                    [Some((Effect::None, INFO)), nil, Some(fail), ok],
                )
            }
            _ if signal.endings[Ending::Nil as usize] > 0 && signal.meaning > Meaning::Unclear => {
                let nil = (Effect::None, NIL);
                let info = (Effect::Relaxes, INFO);
                ("a read of no value", [Some(nil), Some(info), None, None])
            }
            meaning => {
                let is_unclear = meaning == Meaning::Unclear;
                let ok = (Effect::None, OK);
                let info = (Effect::Relaxes, INFO);
                let fail = (
                    when(writes && is_unclear || is_of_cas, Effect::Changes),
                    FAIL,
                );
                let nil = if is_unclear { nil } else { None };
                ("success", [Some(ok), Some(info), Some(fail), nil])
            }
        };
        let readings = readings.into_iter().flatten();
        let readings = readings.map(|(effect, (name, case))| {
            // No option says that a `cas` was refused, and the empty word is that of all other entries, too.
            let misleads = is_of_cas && (name == FAIL.0 || signal.word.is_empty());
            Reading::new(effect, if misleads { "" } else { case }).word(name, &signal.word)
        });
        let label = signal.label();
        let (first, _) = signal.guess.as_ref()?;
        Some(
            Guess::new(
                format!("{label} (first in {first}) counts as {counts_as}"),
                readings.collect(),
            )
            .with_warning(),
        )
    }

    /// Returns the guess about results such as 1 and `true`, which may only mean success.
    fn guess_about_deletions(&self) -> Option<Guess> {
        if !self.mapping.lacks(Field::Found) {
            return None;
        }
        let first = self.first_deletion?;
        let name = &self.mapping.column(Field::Result)?.name;
        Some(Guess::new(
            format!(
                "the result of a deletion (first in {first}) counts as whether the key had a value"
            ),
            vec![
                Reading::new(Effect::None, "that is right").field("found", name),
                Reading::new(Effect::Relaxes, "it says nothing about the value").field("found", ""),
            ],
        ))
    }

    /// Returns the words that stand for no value.
    pub(super) fn nil_words(&self) -> impl Iterator<Item = Edn> {
        let signals = self.signals.iter();
        let signals = signals.filter(|signal| signal.endings[Ending::Nil as usize] > 0);
        signals.map(|signal| signal.word.as_str().into())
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
            if labels.is_empty() {
                format!("{count} {name}")
            } else {
                format!("{count} {name} ({})", labels.join(", "))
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
    fn label(&self) -> String {
        let key = words::some_of([self.key]);
        let word = &self.word;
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
pub(super) fn whole_text(value: &Edn) -> String {
    text(value).map_or_else(|| value.to_string(), |word| words::tidy(&word))
}

/// Returns a word with `*` for each part that has a digit, and for the key of its operation.
pub(super) fn pattern(word: &str, key: Option<&Edn>) -> String {
    let key = key.and_then(text).filter(|key| !key.is_empty());
    let parts = word.split(' ').map(|part| {
        let is_key = key.as_deref() == Some(part.trim_matches(|c| "\"'`:,.()".contains(c)));
        if is_key || part.contains(|c: char| c.is_ascii_digit()) {
            "*"
        } else {
            part
        }
    });
    parts.collect::<Vec<&str>>().join(" ")
}

fn may_find_nothing(f: &str) -> bool {
    matches!(f, "read" | "get" | "dequeue")
}
