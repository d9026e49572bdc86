//! Explains in words why a run or a history is not valid.
//!
//! ```text
//! run -> index -> collect -> select -> words
//! ```
//!
//! Checkers return [`Reason`]s, which refer to operations. For a run, `collect` makes a draft of each finding, with
//! all facts that may explain it. `select` keeps the evidence and the confirmed causes, and `words` writes their
//! sentences. Neither of these two sees the run.

pub(crate) mod collect;
mod differences;
pub(crate) mod draft;
mod error_codes;
pub mod experiments;
pub(crate) mod facts;
pub mod index;
pub mod saving_change;
mod select;
pub mod text;
pub mod trail;
pub mod turns;
pub(crate) mod warnings;
pub(crate) mod words;

use std::collections::BTreeSet;
use std::fmt::{self, Write};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Name, Prominence, ReasonExt, Subject, shortened};
use glomer_checkers_core::verdict::{Reason, Validity, Verdict};
use glomer_engine::faults::MessageChange;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::engine::journal::CrashEvent;
use glomer_engine::internal::engine::problem::Problem;

use self::draft::{Draft, Drafts, MAX_REASONS};
use self::experiments::Experiments;
use self::facts::{Evidence, Fact, Suspect};
use self::index::Index;
use self::trail::{Row, Sight, Trail};
use self::turns::Turns;
pub use self::words::errors::without_backtraces;
use self::words::sentences::{with_errors, with_fact};
use crate::checks::finding::Finding;
use crate::judge::Trial;

/// Number of columns of the turns, where the terminal is not known.
const WIDTH: usize = 100;
/// Maximum number of lines in a terminal.
const LINES: usize = 8;
/// Maximum number of reasons that have only their headline in a terminal, and of its characters.
const HEADLINES: (usize, usize) = (3, 200);

/// The reasons why a run or a history is not valid, the most important first.
///
/// As text, the first reason starts with `Why: `, and the others with `Also: `.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    reasons: Vec<Reason>,
    /// Number of first reasons that a brief explanation shows whole.
    leading: usize,
    /// Whether that must include the first one, because the run explains itself.
    is_first_whole: bool,
    /// Number of further reasons.
    left_out: usize,
    /// The errors that the first reason quotes.
    pub(crate) quoted: Vec<ErrorEvent>,
    /// The index of the first reason that gives the run its verdict. Tolerated errors of handlers may come before it.
    #[doc(hidden)]
    pub decisive: usize,
    /// Whether the first reason says that all nodes were killed at once.
    pub(crate) names_kill_of_all: bool,
    /// The name of the bug, if a fact of the decisive reason says more than the name of its finding.
    cause: Option<Name>,
    /// Whether the decisive reason is a handler that is still `todo!()`.
    #[doc(hidden)]
    pub is_unwritten: bool,
    /// The crashes that the reasons name.
    pub(crate) crashes: Vec<CrashEvent>,
    /// The message that a newer one overtook, if that reason names it.
    #[doc(hidden)]
    pub race: Option<Subject>,
    /// A change to a message with which the run would have been valid.
    #[doc(hidden)]
    pub remedy: Option<MessageChange>,
    /// The trails of the writes that the decisive reason cites.
    #[doc(hidden)]
    pub trails: Vec<Trail>,
    /// The turns that led to the decisive reason.
    #[doc(hidden)]
    pub turns: Turns,
}

impl Explanation {
    /// Explains the verdicts on a history. The verdicts have names, and the most important one
    /// comes first.
    #[doc(hidden)]
    pub fn of_history<'v>(
        verdicts: impl IntoIterator<Item = (&'static str, &'v Verdict)>,
    ) -> Explanation {
        let verdicts = verdicts.into_iter().map(|(_, verdict)| verdict);
        let wrong = verdicts.filter(|verdict| verdict.validity() != Validity::True);
        let mut reasons = wrong.flat_map(|verdict| verdict.reasons());
        Explanation {
            reasons: reasons.by_ref().take(MAX_REASONS).cloned().collect(),
            left_out: reasons.count(),
            ..Explanation::default()
        }
    }

    /// Replaces each reason, for example by one in the terms of a file.
    #[must_use]
    #[doc(hidden)]
    pub fn map_reasons(mut self, new: impl Fn(&Reason) -> Reason) -> Explanation {
        self.reasons = self.reasons.iter().map(new).collect();
        self
    }

    /// Explains the verdict of a run, with what experiments have confirmed.
    pub(crate) fn new(trial: &Trial, experiments: &Experiments) -> Explanation {
        let stuck = trial
            .at(&trial.judgement.reasons)
            .find_map(Finding::first_symptom);
        let index = Index::of_trial(trial, stuck);
        let drafts = collect::collect(trial, experiments, &index);
        let mut why = Explanation::from_drafts(drafts, experiments);
        let is_of_errors = why
            .decisive_reason()
            .is_some_and(|reason| reason.finding() == Name::NodeError);
        why.is_unwritten =
            is_of_errors && collect::unwritten::reason(&trial.run, &trial.plan).is_some();
        if let Some(Finding::EarlyEnd { panic: Some(_), .. }) = trial.failures().next() {
            why.cause = Some(Name::LoggedPanic);
        }
        why.is_first_whole = trial.run.explains_itself();
        if why.is_first_whole {
            why.leading = why.leading.max(1).min(why.reasons.len());
        }
        if trial.validity() == Validity::False {
            why.trails.clone_from(&experiments.trails);
        }
        why.turns.clone_from(&experiments.turns);
        why
    }

    /// Returns the reasons of a stored run, with the trails and the turns of this explanation.
    #[doc(hidden)]
    #[must_use]
    pub fn replaced_by(self, stored: Explanation) -> Explanation {
        Explanation {
            leading: usize::from(self.is_first_whole).min(stored.reasons.len()),
            trails: self.trails,
            turns: self.turns,
            ..stored
        }
    }

    /// Returns the reason that gives the run its verdict. Node errors may come before it.
    #[doc(hidden)]
    pub fn decisive_reason(&self) -> Option<&Reason> {
        self.reasons.get(self.decisive)
    }

    /// Returns the most telling name for the failure. A `todo!()` needs none.
    #[doc(hidden)]
    pub fn lesson(&self) -> Option<Name> {
        if self.is_unwritten {
            return None;
        }
        self.cause.or(self.decisive_reason().map(Reason::finding))
    }

    /// Returns whether the decisive reason has the faulty handler with its bug, so that no other event helps.
    pub(crate) fn shows_bug(&self) -> bool {
        self.is_unwritten || self.cause == Some(Name::LostUpdate)
    }

    /// Returns whether a further reason only follows from the decisive one.
    fn follows(&self, further: &Reason) -> bool {
        match (
            self.decisive_reason().map(Reason::finding),
            further.finding(),
        ) {
            (Some(Name::MalformedReply | Name::MissingReply | Name::Unsupported), _)
            | (Some(Name::NodeError), Name::Stuck | Name::Unavailable)
            | (_, Name::NeverSucceeded | Name::Inconclusive) => true,
            _ => self.shows_bug(),
        }
    }

    fn from_drafts(drafts: Drafts<'_>, experiments: &Experiments) -> Explanation {
        let mut why = Explanation {
            leading: drafts.leading,
            left_out: drafts.left_out,
            decisive: drafts.decisive,
            ..Explanation::default()
        };
        for (position, draft) in drafts.all.into_iter().enumerate() {
            let facts = select::facts(draft.candidates, experiments);
            let errors = select::errors(draft.errors, experiments);
            let mut reason = draft.reason;
            for fact in &facts {
                why.note(fact);
                if position == drafts.decisive {
                    why.cause = why.cause.or(fact.cause());
                }
                reason = with_fact(reason, fact, experiments);
            }
            reason = with_errors(reason, &errors);
            why.quoted
                .extend(errors.iter().map(|error| error.event.clone()));

            // The facts follow the evidence of a checker, and a brief explanation must not truncate them.
            if position == drafts.leading
                && facts.len() + errors.len() > 0
                && reason.lines().len() + 1 >= LINES
            {
                why.leading += 1;
            }
            why.reasons.push(reason);
        }
        why
    }

    /// Keeps what the diagram, the page and the experiments need to know of a selected fact.
    fn note(&mut self, fact: &Fact<'_>) {
        match fact {
            Fact::Evidence(Evidence::FinalCrash(..) | Evidence::KillOfAll) => {
                self.names_kill_of_all = true
            }
            Fact::Suspect(Suspect::Crash { event, .. }) => self.crashes.push((*event).clone()),
            Fact::Suspect(Suspect::Overtaken { old, .. }) => {
                self.race = Some(Subject::Sent(old.sent.id))
            }
            _ => {}
        }
    }

    /// Removes the sentence that Maelstrom would accept the run.
    pub(crate) fn forget_maelstrom(&mut self) {
        self.reasons.iter_mut().for_each(Reason::forget_maelstrom);
    }

    /// Adds sentences to the reason at this position. A brief explanation does not truncate them.
    pub(crate) fn amend(&mut self, position: usize, add: impl FnOnce(Reason) -> Reason) {
        let Some(reason) = self.reasons.get_mut(position) else {
            return;
        };
        *reason = add(reason.clone());
        if reason.lines().len() + 1 >= LINES {
            self.leading = self.leading.max(position + 1);
        }
    }

    /// Returns whether the explanation has no reasons.
    pub fn is_empty(&self) -> bool {
        self.reasons.is_empty()
    }

    /// Returns the reasons, the most important first.
    pub fn reasons(&self) -> &[Reason] {
        &self.reasons
    }

    /// Returns the numbers of the messages that the reasons refer to.
    pub fn messages(&self) -> BTreeSet<u64> {
        let reasons = self.reasons.iter();
        reasons.flat_map(Reason::messages).copied().collect()
    }

    /// Returns the value for the results; `None` without a reason.
    pub fn to_edn(&self) -> Option<Edn> {
        let shown = self.reasons.iter().map(|reason| {
            let operations = reason.operations().iter().map(|index| Edn::from(*index));
            Edn::map([
                ("name", reason.name().into()),
                ("what", reason.headline().into()),
                ("because", Edn::vector(reason.lines())),
                ("operations", Edn::vector(operations)),
                ("messages", Edn::vector(reason.named_messages())),
                (
                    "nodes",
                    Edn::vector(reason.nodes().iter().map(String::as_str)),
                ),
            ])
        });
        (!self.is_empty()).then(|| Edn::vector(shown))
    }

    /// Returns the rows of all trails.
    pub(crate) fn trail_rows(&self) -> impl Iterator<Item = &Row> {
        self.trails.iter().flat_map(|trail| &trail.rows)
    }

    /// Returns the trails and the turns as text, each after a line break.
    #[doc(hidden)]
    pub fn trail_lines(&self) -> String {
        let trails = self.trails.iter().map(|trail| format!("\n{trail}"));
        trails.chain([self.turns.lines(WIDTH)]).collect()
    }

    /// Returns the trails for the end of a failure. A trail of messages only repeats the turns, if these have states.
    pub(crate) fn main_trails(&self) -> impl Iterator<Item = &Trail> {
        let trails = self.trails.iter();
        trails.filter(|trail| {
            !self.shows_bug() && (!self.turns.is_whole || trail.sight != Sight::Messages)
        })
    }

    /// Returns the text for the end of a failure: the main lines of the reasons up to the decisive one, and the
    /// headlines of further kinds.
    pub(crate) fn for_screen(&self) -> String {
        let count = self.decisive + 1;
        let (shown, hidden) = self.reasons.split_at(count.min(self.reasons.len()));
        let mut main = Explanation {
            reasons: shown.to_vec(),
            leading: self.leading.min(shown.len()),
            ..Explanation::default()
        };
        main.forget_maelstrom();
        let is_in_trail = |subject: &Subject| {
            let mut operations = self.main_trails().flat_map(Trail::operations);
            operations.any(|index| *subject == Subject::Operation(index))
        };
        for reason in &mut main.reasons {
            reason.retain_lines(|prominence, subjects| match prominence {
                Prominence::Main => true,
                Prominence::Timeline => !subjects.iter().all(is_in_trail),
                Prominence::Detail => false,
            });
        }
        let mut lines = vec![main.brief()];
        let further = new_kinds(shown, hidden).into_iter();
        lines.extend(further.filter(|reason| !self.follows(reason)).map(also));
        lines.join("\n")
    }

    /// Returns the text: the leading reasons, eight lines of the others, and the headlines of further kinds.
    pub fn brief(&self) -> String {
        let mut paragraphs =
            (self.reasons.iter().enumerate()).map(|(number, reason)| paragraph(number, reason));
        let leading: Vec<String> = paragraphs.by_ref().take(self.leading).collect();
        let others = &self.reasons[self.leading..];
        let mut lines: Vec<String> = Vec::new();
        let mut shown_reasons = 0;
        for (number, text) in paragraphs.enumerate() {
            let new: Vec<&str> = text.lines().collect();
            // The last line says how many reasons are left out.
            let more_follow = number + 1 < others.len() || self.left_out > 0;
            let room = LINES - lines.len() - usize::from(more_follow);
            if new.len() <= room || number == 0 && others[0].is_whole() {
                lines.extend(new.into_iter().map(str::to_owned));
            } else if number == 0 {
                lines.extend(new.iter().take(LINES - 1).map(|line| (*line).to_owned()));
            } else {
                break;
            }
            shown_reasons += 1;
            if lines.len() + 1 >= LINES {
                break;
            }
        }
        let (shown, hidden) = self.reasons.split_at(self.leading + shown_reasons);
        let named = new_kinds(shown, hidden);
        lines.extend(named.iter().copied().map(also));
        let left = hidden.len() - named.len() + self.left_out;
        let is_too_long = |first: &Reason| !first.is_whole() && first.lines().len() + 1 > LINES;
        let is_truncated = others.first().is_some_and(is_too_long)
            || named.iter().any(|reason| !reason.lines().is_empty());
        match (left, is_truncated) {
            (0, false) => {}
            (0, true) => lines.push("  The report and the results have the rest.".to_owned()),
            (1, _) => lines.push("The report and the results have one more reason.".to_owned()),
            (left, _) => {
                lines.push(format!(
                    "The report and the results have {left} more reasons."
                ));
            }
        }
        [leading, lines].concat().join("\n")
    }
}

impl Finding {
    /// Returns the sentences for a caveat or a warning, and their subjects.
    pub fn reason(&self, run: &Run, plan: &Plan) -> Reason {
        let index = Index::new(run, plan, self.first_symptom());
        single(collect::findings::draft(self, &index, true))
    }

    /// Returns the finding as a warning, in one line with its name.
    pub(crate) fn warning(&self, run: &Run, plan: &Plan) -> String {
        let reason = self.reason(run, plan);
        let mut warning = reason.headline().to_owned();
        for line in reason.lines() {
            let mut letters = line.trim_end_matches('.').chars();
            warning.push_str("; ");
            warning.extend(letters.next().map(|first| first.to_ascii_lowercase()));
            warning.extend(letters);
        }
        self.name().after(&warning)
    }
}

/// Returns the reason for the problem that ended a run without a judge.
pub(crate) fn problem_reason(run: &Run, problem: &Problem) -> Reason {
    single(collect::incident::problem(run, problem, None))
}

fn single(draft: Draft<'_>) -> Reason {
    let drafts = Drafts {
        all: vec![draft],
        ..Drafts::default()
    };
    Explanation::from_drafts(drafts, &Experiments::default())
        .reasons
        .remove(0)
}

/// Returns the first hidden reason of each kind that no shown one has.
fn new_kinds<'a>(shown: &[Reason], hidden: &'a [Reason]) -> Vec<&'a Reason> {
    let mut kinds: BTreeSet<String> = shown.iter().map(Reason::kind).collect();
    let of_new_kind = hidden.iter().filter(|reason| kinds.insert(reason.kind()));
    of_new_kind.take(HEADLINES.0).collect()
}

fn also(reason: &Reason) -> String {
    format!("Also: {}.", shortened(reason.headline(), HEADLINES.1))
}

fn paragraph(number: usize, reason: &Reason) -> String {
    let begin = if number == 0 { "Why" } else { "Also" };
    format!("{begin}: {reason}")
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, reason) in self.reasons.iter().enumerate() {
            if number > 0 {
                f.write_char('\n')?;
            }
            f.write_str(&paragraph(number, reason))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn why(lines: &[usize]) -> Explanation {
        let reasons = lines.iter().enumerate().map(|(number, lines)| {
            (0..*lines).fold(
                Reason::new(format!("value {number} is lost")),
                |reason, line| reason.because(format!("Line {line}."), []),
            )
        });
        Explanation {
            reasons: reasons.collect(),
            ..Explanation::default()
        }
    }

    #[test]
    fn a_brief_explanation_has_at_most_eight_lines() {
        let count = |lines: &[usize]| why(lines).brief().lines().count();
        assert_eq!(count(&[]), 0);
        assert_eq!(count(&[2, 2]), 6);
        for first in 0..12 {
            for others in 0..12 {
                let mut lines = vec![first];
                lines.extend((0..others).map(|n| n % 4));
                assert!(count(&lines) <= LINES, "{}", why(&lines).brief());
            }
        }
    }

    #[test]
    fn the_line_about_maelstrom_can_be_removed_after_another_sentence() {
        let mut why = Explanation::default();
        why.reasons
            .push(Reason::new("a sum is wrong").accepted_by_maelstrom());
        why.amend(0, |reason| reason.conclude("A read was stale."));
        let text = "Why: a sum is wrong.\n  A read was stale.";
        assert_eq!(
            why.brief(),
            format!("{text}\n  Maelstrom would accept this.")
        );
        why.forget_maelstrom();
        assert_eq!(why.brief(), text);
    }

    #[test]
    fn a_reason_of_another_kind_keeps_its_headline() {
        let mut why = why(&[6, 3]);
        let differ = Reason::new("the sets differ").because("State of n0: {}", []);
        why.reasons.push(differ);
        let end =
            "  Line 5.\nAlso: the sets differ.\nThe report and the results have one more reason.";
        assert!(why.brief().ends_with(end), "{}", why.brief());
        why.reasons.remove(1);
        let end = "  Line 5.\nAlso: the sets differ.\n  The report and the results have the rest.";
        assert!(why.brief().ends_with(end), "{}", why.brief());
    }

    #[test]
    fn reasons_that_do_not_fit_are_counted() {
        assert_eq!(
            why(&[2, 3, 1]).brief(),
            "Why: value 0 is lost.\n  Line 0.\n  Line 1.\nAlso: value 1 is lost.\n  Line 0.\n  \
             Line 1.\n  Line 2.\nThe report and the results have one more reason."
        );
        let long = why(&[9]).brief();
        assert!(
            long.ends_with("  The report and the results have the rest."),
            "{long}"
        );
        let many = why(&[4, 4, 4]).brief();
        assert!(
            many.ends_with("The report and the results have 2 more reasons."),
            "{many}"
        );
    }
}
