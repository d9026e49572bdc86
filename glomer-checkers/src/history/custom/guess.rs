//! The guesses of the reader, each with the other readings that the file allows.
//!
//! Most readings are a set of options, so their advice is known to work. The others assume what only the
//! strict form can say.

use std::fmt;

use glomer_checkers_core::verdict::Validity;

use super::names::{Assumed, Named};
use super::words::Meaning;
use crate::history::origins::Location;

/// The number of guesses that a message names.
const MAX_SHOWN: usize = 20;
/// The number of readings that are tried one by one, and the number that are tried in pairs.
const MAX_SINGLES: usize = 64;
const MAX_PAIRED: usize = 6;

/// What another reading can do to a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// Nothing: the reader chose this reading, or the file speaks against it.
    None,
    /// It assumes less, so it can only make an invalid history valid.
    Relaxes,
    /// It assumes more, so it can only make a valid history invalid.
    Tightens,
    /// It is so unlikely that it only counts if it explains an invalid history.
    Explains,
    /// It only counts if it makes an invalid history valid, because nonsense makes any history unknown.
    Proves,
    /// It can change any verdict.
    Changes,
    /// It may hide an anomaly in a way that no trial shows, so a valid history gets no verdict.
    Hides,
}

/// One way to read a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    effect: Effect,
    /// The case in which the reading is right: `it means success`. Empty if advice does not offer it.
    case: &'static str,
    fields: Vec<String>,
    words: Vec<String>,
    pub(super) assumed: Assumed,
}

impl Reading {
    pub(super) fn new(effect: Effect, case: &'static str) -> Reading {
        Reading {
            effect,
            case,
            fields: Vec::new(),
            words: Vec::new(),
            assumed: Assumed::default(),
        }
    }

    pub(super) fn field(mut self, name: &str, key: &str) -> Reading {
        self.fields.push(format!("{name}={key}"));
        self
    }

    pub(super) fn word(mut self, name: &str, word: &str) -> Reading {
        self.words.push(format!("{name}={word}"));
        self
    }

    /// Creates the reading in which the operations that end at these locations have one outcome.
    pub(super) fn assuming(effect: Effect, meaning: Meaning, locations: &[Location]) -> Reading {
        let mut reading = Reading::new(effect, "");
        reading.assumed.endings = locations
            .iter()
            .map(|location| (*location, meaning))
            .collect();
        reading
    }
}

impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fields = self.fields.iter().map(|field| option("field", field));
        let words = self.words.iter().map(|word| option("word", word));
        let options: Vec<String> = fields.chain(words).collect();
        write!(f, "`{}` if {}", options.join(" "), self.case)
    }
}

/// Returns an option as a shell needs it.
pub(super) fn option(name: &str, value: &str) -> String {
    let value = value.replace(char::is_control, " ");
    if value
        .chars()
        .all(|c| c.is_alphanumeric() || "=_-.:/".contains(c))
    {
        format!("--{name} {value}")
    } else {
        format!("--{name} '{}'", value.replace('\'', r"'\''"))
    }
}

/// A guess of the reader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::history) struct Guess {
    description: String,
    readings: Vec<Reading>,
    /// Whether the guess needs a warning even if the verdict does not depend on it.
    pub(super) needs_warning: bool,
}

impl Guess {
    pub(super) fn new(description: String, readings: Vec<Reading>) -> Guess {
        Guess {
            description,
            readings,
            needs_warning: false,
        }
    }

    pub(super) fn with_warning(mut self) -> Guess {
        self.needs_warning = true;
        self
    }

    /// Returns whether another reading is worth a trial.
    pub(super) fn is_open(&self) -> bool {
        let mut readings = self.readings.iter();
        readings.any(|reading| reading.effect != Effect::None)
    }
}

impl fmt::Display for Guess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let offers = self
            .readings
            .iter()
            .filter(|reading| !reading.case.is_empty());
        let offers: Vec<String> = offers.map(Reading::to_string).collect();
        let add = if offers.is_empty() { "" } else { ". Add " };
        write!(f, "{}{add}{}", self.description, offers.join(", or "))
    }
}

/// Other readings of one or more guesses, to be tried together.
type Trial<'a> = Vec<(&'a Guess, &'a Reading)>;

/// Returns an error if other readings overturn a verdict. `check` judges the log with other names.
pub(in crate::history) fn overturned(
    guesses: &[Guess],
    named: &Named,
    is_invalid: bool,
    check: impl Fn(&Named) -> Option<Validity>,
) -> Result<(), String> {
    let with = |effects: &[Effect]| -> Trial<'_> {
        let all = guesses
            .iter()
            .flat_map(|guess| guess.readings.iter().map(move |reading| (guess, reading)));
        all.filter(|(_, reading)| effects.contains(&reading.effect))
            .collect()
    };
    let hiding = with(&[Effect::Hides]);
    if !is_invalid && !hiding.is_empty() {
        return Err(refusal("it depends on a guess", &hiding, guesses));
    }
    let (monotone, others) = if is_invalid {
        (
            with(&[Effect::Relaxes]),
            [
                with(&[Effect::Explains, Effect::Changes]),
                with(&[Effect::Proves]),
            ]
            .concat(),
        )
    } else {
        (with(&[Effect::Tightens]), with(&[Effect::Changes]))
    };
    if monotone.len() + others.len() > MAX_SINGLES {
        return Err(refusal(
            "the log needs too many guesses",
            &monotone,
            guesses,
        ));
    }
    for trial in trials(&monotone, &others, is_invalid) {
        let mut named = named.clone();
        for (_, reading) in &trial {
            let mut fields = reading.fields.iter();
            let mut words = reading.words.iter();
            fields.try_for_each(|field| named.add_field(field))?;
            words.try_for_each(|word| named.add_word(word))?;
            named.assumed.endings.extend(&reading.assumed.endings);
            named.assumed.keys.extend(reading.assumed.keys.clone());
        }
        let overturns = |validity| match validity {
            Validity::Unknown
                if trial
                    .iter()
                    .any(|(_, reading)| reading.effect == Effect::Proves) =>
            {
                false
            }
            validity => (validity == Validity::False) != is_invalid,
        };
        if check(&named).is_some_and(overturns) {
            return Err(refusal("it depends on a guess", &trial, guesses));
        }
    }
    Ok(())
}

/// Returns the trials that could overturn a verdict, the simplest first.
fn trials<'a>(monotone: &Trial<'a>, others: &Trial<'a>, is_invalid: bool) -> Vec<Trial<'a>> {
    let mut trials: Vec<Trial<'a>> = others.iter().map(|other| vec![*other]).collect();
    if !monotone.is_empty() {
        trials.push(monotone.clone());
        trials.extend(
            others
                .iter()
                .map(|other| [&[*other], &monotone[..]].concat()),
        );
    }
    // Of two readings of one word, the first counts.
    if monotone.windows(2).any(|pair| pair[0].0 == pair[1].0) {
        trials.push(monotone.iter().rev().copied().collect());
    }
    // A log with one unusual name often has another, and only both together may explain it.
    let firsts = &others[..others.len().min(MAX_PAIRED)];
    if is_invalid {
        for (position, one) in firsts.iter().enumerate() {
            let partners = firsts[..position].iter().filter(|other| other.0 != one.0);
            trials.extend(partners.map(|other| [&[*other, *one], &monotone[..]].concat()));
        }
    }
    trials
}

/// Names all guesses, first those of a trial, so that one answer can settle them all.
fn refusal(because: &str, trial: &Trial<'_>, guesses: &[Guess]) -> String {
    let mut tried: Vec<&Guess> = trial
        .iter()
        .map(|(guess, _)| *guess)
        .take(MAX_SHOWN)
        .collect();
    tried.dedup();
    let others = guesses.iter().filter(|guess| !tried.contains(guess));
    let mut text = format!("no verdict, because {because}:");
    for (guess, number) in tried.iter().copied().chain(others).zip(0..MAX_SHOWN) {
        if number > 0 && number == tried.len() {
            text += "\nThese guesses may matter, too:";
        }
        text += &format!("\n  {guess}.");
    }
    if let Some(more @ 1..) = guesses.len().checked_sub(MAX_SHOWN) {
        text += &format!("\n  And {more} more.");
    }
    text
}
