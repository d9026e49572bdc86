//! The guesses of the reader, each with the other readings that the file allows.
//!
//! A reading is a set of options. So the command can try it, and its advice is known to work.

use std::fmt;

use super::names::Named;

/// The number of guesses that are tried one by one, and the number that a message names.
const SINGLES: usize = 6;

/// What another reading can do to a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// Nothing: the reader chose this reading, or the file speaks against it.
    None,
    /// It promises less, so it can only make an invalid history valid.
    Relaxes,
    /// It promises more, so it can only make a valid history invalid.
    Tightens,
    /// It is so unlikely that it only counts if it explains an invalid history.
    Explains,
    /// It can change any verdict.
    Changes,
}

/// One way to read a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    effect: Effect,
    /// The case in which the reading is right: `it means success`.
    case: &'static str,
    fields: Vec<String>,
    words: Vec<String>,
}

impl Reading {
    pub(super) fn new(effect: Effect, case: &'static str) -> Reading {
        Reading {
            effect,
            case,
            fields: Vec::new(),
            words: Vec::new(),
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
    match value
        .chars()
        .all(|c| c.is_alphanumeric() || "=_-.:/".contains(c))
    {
        true => format!("--{name} {value}"),
        false => format!("--{name} '{}'", value.replace('\'', r"'\''")),
    }
}

/// A guess of the reader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::history) struct Doubt {
    /// The guess, in a sentence.
    pub(super) guess: String,
    pub(super) readings: Vec<Reading>,
    /// Whether the guess needs a warning even if the verdict does not depend on it.
    pub(super) needs_warning: bool,
}

impl Doubt {
    /// Returns whether another reading is worth a trial.
    pub(super) fn is_open(&self) -> bool {
        let mut readings = self.readings.iter();
        readings.any(|reading| reading.effect != Effect::None)
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let readings: Vec<String> = self.readings.iter().map(Reading::to_string).collect();
        write!(f, "{}. Add {}", self.guess, readings.join(", or "))
    }
}

/// Other readings of one or more guesses, to be tried together.
#[derive(Clone)]
pub(in crate::history) struct Trial<'a>(Vec<(&'a Doubt, &'a Reading)>);

impl Trial<'_> {
    /// Returns the user's options with those of the readings.
    pub(in crate::history) fn applied_to(&self, named: &Named) -> Result<Named, String> {
        let mut named = named.clone();
        for (_, reading) in &self.0 {
            reading
                .fields
                .iter()
                .try_for_each(|field| named.add_field(field))?;
            reading
                .words
                .iter()
                .try_for_each(|word| named.add_word(word))?;
        }
        Ok(named)
    }
}

impl fmt::Display for Trial<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("no verdict, because it depends on a guess:")?;
        let mut doubts = self.0.iter().take(SINGLES);
        doubts.try_for_each(|(doubt, _)| write!(f, "\n  {doubt}."))
    }
}

/// Returns the trials that could overturn a verdict, the simplest first.
pub(in crate::history) fn trials(doubts: &[Doubt], is_invalid: bool) -> Vec<Trial<'_>> {
    let with = |effects: &[Effect]| -> Vec<(&Doubt, &Reading)> {
        let all = doubts
            .iter()
            .flat_map(|doubt| doubt.readings.iter().map(move |reading| (doubt, reading)));
        all.filter(|(_, reading)| effects.contains(&reading.effect))
            .collect()
    };
    let (monotone, others) = match is_invalid {
        true => (
            with(&[Effect::Relaxes]),
            with(&[Effect::Explains, Effect::Changes]),
        ),
        false => (with(&[Effect::Tightens]), with(&[Effect::Changes])),
    };
    let singles = monotone.iter().take(SINGLES).chain(&others);
    let mut trials: Vec<Trial<'_>> = singles.map(|single| Trial(vec![*single])).collect();
    if monotone.len() > 1 {
        trials.push(Trial(monotone.clone()));
    }
    if !monotone.is_empty() {
        trials.extend(
            others
                .iter()
                .map(|other| Trial([&[*other], monotone.as_slice()].concat())),
        );
    }
    // A log with one unusual name often has another, and only both together may explain it.
    let firsts = &others[..others.len().min(SINGLES)];
    for (position, one) in firsts.iter().enumerate().filter(|_| is_invalid) {
        let partners = firsts[..position]
            .iter()
            .filter(|other| !std::ptr::eq(other.0, one.0));
        trials.extend(partners.map(|other| Trial([&[*other, *one], monotone.as_slice()].concat())));
    }
    trials
}
