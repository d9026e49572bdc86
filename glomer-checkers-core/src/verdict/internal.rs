//! The methods of reasons and verdicts that only the crates of Glomer call.

use std::panic::Location;

use serde::{Deserialize, Serialize};

use super::name::Name;
use super::phrase::{Phrase, phrase};
use super::{Carried, ERROR, JEPSEN_ACCEPTS, Lack, Line, Reason, Validity, Verdict};
use crate::edn::Edn;

/// Something in a run that a line of a [`Reason`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    /// An operation, by the index of its invocation.
    Operation(usize),
    /// The sending of the message with this number.
    Sent(u64),
    /// The delivery or the loss of a message. The time in ns tells its copies apart.
    Ended(u64, i64),
    /// The turn in which an invariant broke, or a node reported its first error.
    FailedTurn,
}

impl Subject {
    /// Returns the number of the message, if the subject has one.
    pub fn message(self) -> Option<u64> {
        match self {
            Subject::Sent(message) | Subject::Ended(message, _) => Some(message),
            Subject::Operation(_) | Subject::FailedTurn => None,
        }
    }
}

/// A field of messages and its value, which name the thing that a [`Reason`] is [about](Reason::about).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// The name of the field.
    pub field: String,
    /// The value.
    pub value: Edn,
}

/// A line of a [`Reason`], with its subjects. The main subject comes first.
pub type Sentence = (String, Vec<Subject>);

/// Whether the end of a failure in the terminal shows a line. `glomer explain` and the report show all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prominence {
    /// The line may lead to the faulty handler.
    Main,
    /// The line says only how its operations ended, which a trail with these operations shows, too.
    Timeline,
    /// The line only completes the picture.
    Detail,
}

/// The methods of [`Reason`] that are not part of the API.
pub trait ReasonExt {
    /// Adds a line after the evidence. A line about Maelstrom stays the last, so it can still be removed.
    #[must_use]
    fn conclude(self, sentence: &str) -> Reason;

    /// Replaces the name.
    #[must_use]
    fn named(self, name: Name) -> Reason;

    /// Returns the [name](Reason::name) as a value.
    fn finding(&self) -> Name;

    /// Calls the missing value of the reason late, because it arrived after the checked history.
    #[must_use]
    fn of_late_value(self) -> Reason;

    /// Says that the reason is a write that the last reads lack. Nodes that are only slow give it, too.
    #[must_use]
    fn of_convergence(self) -> Reason;

    /// Returns whether the reason is [such a write](Self::of_convergence).
    fn is_of_convergence(&self) -> bool;

    /// Returns whether the reason is a special case of the kind of another one.
    fn is_case_of(&self, other: &Reason) -> bool;

    /// Adds subjects to the last line.
    #[must_use]
    fn with_subjects(self, subjects: impl IntoIterator<Item = Subject>) -> Reason;

    /// Returns what the reason is [about](Reason::about).
    fn topics(&self) -> &[Topic];

    /// Sets the prominence of the last line.
    #[must_use]
    fn ranked(self, prominence: Prominence) -> Reason;

    /// Keeps the lines that meet a condition.
    fn retain_lines(&mut self, keep: impl Fn(Prominence, &[Subject]) -> bool);

    /// Returns the [`lines`](Reason::lines), each with its subjects. The main subject comes first.
    fn lines_with_subjects(&self) -> Vec<(Phrase, &[Subject])>;

    /// Adds the number of further things with the same error: `18 other` and the plural, or
    /// `another` and the singular. Adds nothing if `count` is 0.
    #[must_use]
    fn and_others(self, count: usize, singular: &str) -> Reason;

    /// Rewrites the headline and the lines.
    #[must_use]
    fn rewritten(self, write: impl Fn(&Phrase) -> Phrase) -> Reason;

    /// Returns whether the last line says that Maelstrom would accept this.
    fn is_accepted_by_maelstrom(&self) -> bool;

    /// Removes that line.
    fn forget_maelstrom(&mut self);

    /// Lets that line name Jepsen instead.
    fn compare_with_jepsen(&mut self);

    /// Marks the lines as one argument, which a terminal must show to its end.
    #[must_use]
    fn whole(self) -> Reason;

    /// Returns whether the lines are one argument.
    fn is_whole(&self) -> bool;

    /// Returns the source location that created the reason, unless it has an explicit kind.
    fn place(&self) -> Option<&'static Location<'static>>;

    /// Returns the first value that a node lacks, and the index of the line on its messages among
    /// [`lines`](Reason::lines), if there is such a line.
    fn missing(&self) -> Option<(&Carried, Option<usize>)>;

    /// Returns the values whose lines are still open.
    fn carried_values(&self) -> Vec<Carried>;

    /// Replaces each [`Carried`] by the line that `describe` returns for it, if any, and cites the
    /// messages that it returns.
    fn with_messages(self, describe: impl Fn(&Carried) -> (Option<Sentence>, Vec<u64>)) -> Reason;

    /// Returns whether the evidence may rest on this key of the cited operations.
    fn concerns(&self, key: &Edn) -> bool;

    /// Returns the written value that the evidence names, if the cited operations alone do not tell.
    fn written(&self) -> Option<&Edn>;

    /// Cites further messages.
    fn mark(&mut self, messages: impl IntoIterator<Item = u64>);

    /// Adds nodes that the reason is about.
    fn name_nodes<'n>(&mut self, nodes: impl IntoIterator<Item = &'n str>);
}

impl Verdict {
    /// Makes a valid verdict unknown, because the checker gave up for this reason.
    pub(crate) fn given_up(self, why: String) -> Verdict {
        if self.validity != Validity::True {
            return self;
        }
        let reason = Name::GaveUp.reason(why).of_kind("the checker gave up");
        self.undecided().because(reason)
    }
}

impl Reason {
    /// Drops the values that no journal has explained, and joins the sentence on further cases to its line.
    fn end_evidence(&mut self) {
        self.lines.retain(|line| matches!(line, Line::Said(..)));
        let Some(others) = self.others.take() else {
            return;
        };
        let (text, subjects) = match self.lines.pop() {
            Some(Line::Said(last, subjects, _)) => (phrase!("{} {}", last, others), subjects),
            _ => (others.into(), Vec::new()),
        };
        self.lines
            .push(Line::Said(text, subjects, Prominence::Main));
    }
}

impl ReasonExt for Reason {
    fn named(self, name: Name) -> Reason {
        Reason { name, ..self }
    }

    fn finding(&self) -> Name {
        self.name
    }

    fn of_late_value(mut self) -> Reason {
        let carried = self
            .lines
            .iter()
            .find(|line| matches!(line, Line::Carried(_)));
        if let Some(Line::Carried(what)) = carried {
            self.headline = format!("value {} is late", crate::history::Excerpt(&what.value));
        }
        self.named(Name::Late).of_kind("a value is late")
    }

    fn conclude(mut self, sentence: &str) -> Reason {
        self.end_evidence();
        self.with_line(Phrase::parse(sentence), Vec::new())
    }

    fn with_subjects(mut self, subjects: impl IntoIterator<Item = Subject>) -> Reason {
        if let Some(Line::Said(_, existing, _)) = self.lines.last_mut() {
            existing.extend(subjects);
        }
        self
    }

    fn topics(&self) -> &[Topic] {
        &self.topics
    }

    fn ranked(mut self, prominence: Prominence) -> Reason {
        if let Some(Line::Said(.., existing)) = self.lines.last_mut() {
            *existing = prominence;
        }
        self
    }

    fn retain_lines(&mut self, keep: impl Fn(Prominence, &[Subject]) -> bool) {
        self.end_evidence();
        self.lines.retain(
            |line| matches!(line, Line::Said(_, subjects, prominence) if keep(*prominence, subjects)),
        );
    }

    fn lines_with_subjects(&self) -> Vec<(Phrase, &[Subject])> {
        let said = self.lines.iter().filter_map(|line| match line {
            Line::Said(text, subjects, _) => Some((text.clone(), subjects.as_slice())),
            Line::Carried(_) => None,
        });
        let mut lines: Vec<(Phrase, &[Subject])> = said.collect();
        if let Some(others) = &self.others {
            match lines.last_mut() {
                Some((last, _)) => last.0.extend(phrase!(" {}", &**others).0),
                None => lines.push((others.clone().into(), &[])),
            }
        }
        if let Some(line) = self.acceptance {
            lines.push((line.into(), &[]));
        }
        lines
    }

    fn and_others(self, count: usize, singular: &str) -> Reason {
        match count {
            0 => self,
            1 => self.same_for(format!("another {singular}")),
            count => self.same_for(format!("{count} other {singular}s")),
        }
    }

    fn rewritten(mut self, write: impl Fn(&Phrase) -> Phrase) -> Reason {
        self.headline = write(&Phrase::parse(&self.headline)).to_string();
        for line in &mut self.lines {
            if let Line::Said(phrase, ..) = line {
                *phrase = write(phrase);
            }
        }
        self
    }

    fn is_accepted_by_maelstrom(&self) -> bool {
        self.acceptance.is_some()
    }

    fn forget_maelstrom(&mut self) {
        self.acceptance = None;
    }

    fn compare_with_jepsen(&mut self) {
        self.acceptance = self.acceptance.and(Some(JEPSEN_ACCEPTS));
    }

    fn whole(mut self) -> Reason {
        self.is_whole = true;
        self
    }

    fn of_convergence(mut self) -> Reason {
        self.is_of_convergence = true;
        self
    }

    fn is_of_convergence(&self) -> bool {
        self.is_of_convergence
    }

    fn is_case_of(&self, other: &Reason) -> bool {
        self.general_kind.is_some_and(|kind| kind == other.kind())
    }

    fn is_whole(&self) -> bool {
        self.is_whole
    }

    fn place(&self) -> Option<&'static Location<'static>> {
        self.kind.is_none().then_some(self.source.0)
    }

    fn missing(&self) -> Option<(&Carried, Option<usize>)> {
        self.missing.as_ref().map(|(value, line)| (value, *line))
    }

    fn carried_values(&self) -> Vec<Carried> {
        let values = self.lines.iter().filter_map(|line| match line {
            Line::Carried(value) => Some(value.clone()),
            Line::Said(..) => None,
        });
        values.collect()
    }

    fn with_messages(
        mut self,
        describe: impl Fn(&Carried) -> (Option<Sentence>, Vec<u64>),
    ) -> Reason {
        for line in std::mem::take(&mut self.lines) {
            match line {
                Line::Said(..) => self.lines.push(line),
                Line::Carried(what) => {
                    let (text, messages) = describe(&what);
                    let index = text.as_ref().map(|_| self.lines.len());
                    self.missing.get_or_insert((what, index));
                    let line = text.map(|(text, subjects)| {
                        Line::Said(Phrase::parse(&text), subjects, Prominence::Main)
                    });
                    self.lines.extend(line);
                    self.messages.extend(messages);
                }
            }
        }
        self
    }

    fn concerns(&self, key: &Edn) -> bool {
        self.keys.is_empty() || self.keys.contains(key)
    }

    fn written(&self) -> Option<&Edn> {
        self.written.as_ref()
    }

    fn mark(&mut self, messages: impl IntoIterator<Item = u64>) {
        self.messages.extend(messages);
        self.messages.sort();
        self.messages.dedup();
    }

    fn name_nodes<'n>(&mut self, nodes: impl IntoIterator<Item = &'n str>) {
        self.nodes.extend(nodes.into_iter().map(str::to_owned));
        self.nodes.sort();
        self.nodes.dedup();
    }
}

/// The methods of [`Verdict`] that are not part of the API.
pub trait VerdictExt {
    /// Returns the reason why the checker could not decide, if any.
    fn error(&self) -> Option<&str>;

    /// Returns whether the history only lacks operations that depend on each other, as short runs of
    /// correct nodes do.
    fn lacks_dependencies(&self) -> bool;

    /// Changes `invalid` to `unknown`, for a history without the final phase of its workload. Nodes
    /// have time to agree before that phase, so without it, missing values may still be in flight.
    fn without_final_phase(self) -> Verdict;
}

impl VerdictExt for Verdict {
    fn error(&self) -> Option<&str> {
        if self.validity != Validity::Unknown {
            return None;
        }
        self.get(ERROR).and_then(Edn::name)
    }

    fn lacks_dependencies(&self) -> bool {
        self.is_inconclusive() && self.lack == Some(Lack::Dependencies)
    }

    fn without_final_phase(mut self) -> Verdict {
        if self.validity != Validity::False {
            return self;
        }
        self.validity = Validity::Unknown;
        self.warn(
            "the run ended before the nodes had time to agree, so it does not show whether they lose \
             values",
        )
    }
}
