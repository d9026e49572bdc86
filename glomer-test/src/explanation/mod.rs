//! Explains in words why a run or a history is not valid.
//!
//! Checkers return [`Reason`]s, which refer to operations. For a run, collectors such as `stuck` and `crashes` read
//! typed facts from its `index`. `facts` selects among them, and `sentences` adds the words to a reason.

mod copied_requests;
pub(crate) mod crashes;
pub(crate) mod error_codes;
pub(crate) mod facts;
pub mod fields;
mod findings;
pub mod incident;
pub mod index;
pub mod journal_body;
mod messages;
mod neighbours;
mod outages;
mod replies;
pub(crate) mod sentences;
pub(crate) mod slice;
mod stale_reads;
pub mod stall;
pub(crate) mod states;
pub(crate) mod stderr;
mod store_calls;
mod stuck;
pub mod suspects;
pub(crate) mod traffic;
pub mod trail;
pub mod unhandled;
pub mod wrap;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::{self, Write};
use std::ops::RangeInclusive;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Prominence, ReasonExt, Subject, shortened};
use glomer_checkers_core::verdict::{Reason, Validity, Verdict};
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::{Faults, MessageChange};
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::drivers::unhandled::ErrorEvent;
use glomer_engine::internal::{AnyWorkload, SettingExt};
use glomer_engine::workloads::Setting;

use self::copied_requests::CopiedRequest;
use self::facts::Fact;
use self::fields::ValueFields;
use self::index::{Experiments, Index};
use self::messages::Messages;
use self::stale_reads::StaleRead;
use self::suspects::Suspect;
use self::traffic::Traffic;
use self::trail::{Row, Trail};
use crate::checks::finding::{Finding, Kind};

/// Maximum number of lines in a terminal.
const LINES: usize = 8;
/// Maximum number of reasons that have only their headline in a terminal, and of its characters.
const HEADLINES: (usize, usize) = (3, 200);
/// Maximum number of reasons.
const MAX_REASONS: usize = 50;
/// In a run with at most this many operations, as after shrinking, each of them may cause the failure.
const FEW_OPERATIONS: usize = 10;
/// Of a journal with more events, only the messages around the subjects are read.
pub(crate) const MAX_EVENTS: usize = 50_000;

/// The reasons why a run or a history is not valid, the most important first.
///
/// As text, the first reason starts with `Why: `, and the others with `Also: `.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    reasons: Vec<Reason>,
    /// Number of first reasons that a brief explanation shows whole.
    leading: usize,
    /// Number of further reasons.
    left_out: usize,
    /// The errors that the first reason quotes.
    pub(crate) quoted: Vec<ErrorEvent>,
    /// The index of the first reason that gives the run its verdict. Tolerated errors come before it.
    #[doc(hidden)]
    pub decisive: usize,
    /// Whether the first reason says that all nodes were killed at once.
    pub(crate) names_kill_of_all: bool,
    /// The message that a newer one overtook, if that reason names it.
    #[doc(hidden)]
    pub race: Option<Subject>,
    /// A change to a message with which the run would have been valid.
    #[doc(hidden)]
    pub remedy: Option<MessageChange>,
    /// The trails of the writes that the decisive reason cites.
    #[doc(hidden)]
    pub trails: Vec<Trail>,
}

impl Explanation {
    /// Explains the verdicts on a history. The verdicts have names, and the most important one
    /// comes first.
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
    pub fn map_reasons(mut self, new: impl Fn(&Reason) -> Reason) -> Explanation {
        self.reasons = self.reasons.iter().map(new).collect();
        self
    }

    /// Explains the verdicts on a run, and adds what happened to messages.
    #[doc(hidden)]
    pub fn of_run<'v>(
        verdicts: impl IntoIterator<Item = (&'static str, &'v Verdict)>,
        run: &Run,
        workload: &AnyWorkload,
        setting: &Setting,
        _: &Faults,
    ) -> Explanation {
        let verdicts: Vec<(&str, &Verdict)> = verdicts.into_iter().collect();
        let is_unavailable = verdicts
            .iter()
            .any(|(name, verdict)| *name == "availability" && verdict.validity() != Validity::True);
        let why = Explanation::of_history(verdicts);
        let plan = Plan {
            setting: setting.clone(),
            ..Plan::of(workload.clone(), 1)
        };
        why.with_messages(
            &Index::new(run, &plan, &Experiments::default(), None),
            is_unavailable,
        )
    }

    /// Explains the findings of the checkers in a run, and adds what happened to messages.
    pub(super) fn from_findings(findings: &[&Finding], index: &Index<'_>) -> Explanation {
        let reasons = findings
            .iter()
            .take(MAX_REASONS)
            .map(|finding| finding.explained(index));
        let why = Explanation {
            reasons: reasons.collect(),
            left_out: findings.len().saturating_sub(MAX_REASONS),
            ..Explanation::default()
        };
        let is_unavailable = findings
            .iter()
            .any(|finding| finding.kind() == Kind::TooFewSucceeded);
        why.with_messages(index, is_unavailable)
    }

    /// `is_unavailable` says whether too few operations succeeded.
    fn with_messages(self, index: &Index<'_>, is_unavailable: bool) -> Explanation {
        let mut why = self;
        if why.reasons.is_empty() {
            return why;
        }
        let run = index.run;
        let cast = index.plan.setting.cast();
        let missing = replies::missing(run, is_unavailable);
        let malformed = replies::malformed(&run.history, &cast, is_unavailable);
        // After an early end, operations lack replies anyway.
        if run.problem.is_none() {
            why.reasons
                .splice(0..0, missing.into_iter().chain(malformed));
        }
        follow_values(&mut why.reasons, run, &index.plan.workload);
        let cited = why.reasons.iter().flat_map(Reason::operations);
        let numbers = Traffic::numbers_by_operation(run, &cited.copied().collect());
        let pairs = run.pairs();
        for reason in &mut why.reasons {
            let nodes = reason.operations().iter().filter_map(|index| {
                let pair = pairs.binary_search_by_key(index, |(begun, _)| begun.index);
                let (begun, ended) = pairs[pair.ok()?];
                cast.node_of(begun, ended)
            });
            reason.name_nodes(nodes.collect::<Vec<&str>>());
            let of_operations = reason.operations().iter();
            let of_operations: Vec<u64> = of_operations
                .filter_map(|index| numbers.get(index))
                .flatten()
                .copied()
                .collect();
            reason.mark(of_operations);
        }
        let stale = StaleRead::find(&why.reasons[0], index).map(Fact::StaleRead);
        let copied = CopiedRequest::find(&why.reasons[0], index)
            .map(Box::new)
            .map(Fact::CopiedRequest);
        why.add_facts(0, stale.into_iter().chain(copied).collect(), index);
        why
    }

    /// Adds a reason before all others. A brief explanation shows all its lines.
    pub(crate) fn lead(&mut self, reason: Reason) {
        self.reasons.insert(0, reason);
        self.leading += 1;
    }

    /// Lets a brief explanation show all lines of the first reason.
    pub(crate) fn keep_first_whole(&mut self) {
        self.leading = self.leading.max(1).min(self.reasons.len());
    }

    /// Returns whether the explanation says that Maelstrom would accept the run.
    pub(crate) fn names_maelstrom(&self) -> bool {
        self.reasons.iter().any(Reason::is_accepted_by_maelstrom)
    }

    /// Removes the sentence that Maelstrom would accept the run.
    pub(crate) fn forget_maelstrom(&mut self) {
        self.reasons.iter_mut().for_each(Reason::forget_maelstrom);
    }

    /// Adds the circumstances of a failure: its crash, the errors that no client saw, and its confirmed causes.
    pub(crate) fn add_circumstances(&mut self, index: &Index<'_>, is_invalid: bool) {
        let run = index.run;
        // The reason of a broken invariant has its own crash.
        if let Some(decisive) = self.reasons.get(self.decisive)
            && (is_invalid || crashes::ended_by_itself(run).is_some())
            && run.violation.is_none()
            && !run.explains_itself()
        {
            self.add_facts(self.decisive, crashes::facts(decisive, run), index);
        }
        if let Some(first) = self.reasons.first() {
            self.add_facts(0, unhandled::facts(first, run), index);
        }
        if is_invalid && !index.experiments.causes.is_empty() {
            let suspects = self.suspects(index).into_iter().map(Fact::Suspect);
            self.add_facts(self.decisive, suspects.collect(), index);
        }
    }

    /// Adds the selected facts to the reason at this position, and notes those that the diagram and the page need.
    pub(crate) fn add_facts(&mut self, position: usize, facts: Vec<Fact<'_>>, index: &Index<'_>) {
        for (fact, prominence) in facts::select(facts, index.experiments) {
            match &fact {
                Fact::FinalCrash(_) | Fact::KillOfAll => self.names_kill_of_all = true,
                Fact::Error(event, _) => self.quoted.push((*event).clone()),
                Fact::Suspect(Suspect::Overtaken { old, .. }) => {
                    self.race = Some(Subject::Sent(old.sent.id));
                }
                _ => {}
            }
            self.amend(position, |reason| {
                fact.add_to(reason, prominence, index.run, index.experiments)
            });
        }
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

    /// Returns the trails as text, each after a line break.
    #[doc(hidden)]
    pub fn trail_lines(&self) -> String {
        self.trails
            .iter()
            .map(|trail| format!("\n{trail}"))
            .collect()
    }

    /// Returns the text for the end of a failure: the main lines of the reasons up to the decisive one, and the
    /// headlines of further kinds. With `only_first`, the others merely follow from the first reason.
    pub(crate) fn for_screen(&self, only_first: bool) -> String {
        let count = if only_first { 1 } else { self.decisive + 1 };
        let (shown, hidden) = self.reasons.split_at(count.min(self.reasons.len()));
        let mut main = Explanation {
            reasons: shown.to_vec(),
            leading: self.leading.min(shown.len()),
            ..Explanation::default()
        };
        main.forget_maelstrom();
        let is_in_trail = |subject: &Subject| {
            let mut operations = self.trails.iter().flat_map(Trail::operations);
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
        if !only_first {
            lines.extend(new_kinds(shown, hidden).into_iter().map(also));
        }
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
            (0, true) => lines.push("  The report and --json have the rest.".to_owned()),
            (1, _) => lines.push("The report and --json have one more reason.".to_owned()),
            (left, _) => {
                lines.push(format!("The report and --json have {left} more reasons."));
            }
        }
        [leading, lines].concat().join("\n")
    }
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

/// Adds to reasons what happened to the messages that carried their missing values.
fn follow_values(reasons: &mut [Reason], run: &Run, workload: &AnyWorkload) {
    let wanted = RefCell::new(Vec::new());
    for reason in &*reasons {
        let _ = reason.clone().with_messages(|what| {
            wanted.borrow_mut().push(what.clone());
            (None, Vec::new())
        });
    }
    if wanted.borrow().is_empty() {
        return;
    }
    let fields = ValueFields::new(workload.value_fields(), &run.journal);
    // One search for all values reads a long journal once.
    let messages = Messages::new(
        &run.journal,
        &fields,
        run.journal.faults(),
        wanted.into_inner(),
    );
    for reason in reasons {
        let named = RefCell::new(Vec::new());
        let describe = |what: &_| messages.describe(what, &mut named.borrow_mut());
        *reason = reason.clone().with_messages(describe);
        reason.name_nodes(named.into_inner().iter().map(String::as_str));
    }
}

pub(crate) fn is_small(run: &Run) -> bool {
    !run.schedule.nodes.is_empty() && run.schedule.operations.len() <= FEW_OPERATIONS
}

/// Returns the times from the first to the last operation that a reason cites, or all times if it cites none.
fn cited_times(reason: &Reason, run: &Run) -> RangeInclusive<i64> {
    let mut cited = run.pairs();
    cited.retain(|(begun, _)| reason.operations().contains(&begun.index));
    let start = cited.iter().map(|(begun, _)| begun.time).min();
    let ends = cited
        .iter()
        .map(|(_, ended)| ended.map_or(i64::MAX, |op| op.time));
    start.unwrap_or(i64::MIN)..=ends.max().unwrap_or(i64::MAX)
}

/// Nodes start before the clock of the history does. For a reader, that is the beginning of the run.
pub(crate) fn seconds(ns: i64) -> String {
    format!("{:.3} s", ns.max(0) as f64 / 1e9)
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
        why.lead(Reason::new("a sum is wrong").accepted_by_maelstrom());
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
        let end = "  Line 5.\nAlso: the sets differ.\nThe report and --json have one more reason.";
        assert!(why.brief().ends_with(end), "{}", why.brief());
        why.reasons.remove(1);
        let end = "  Line 5.\nAlso: the sets differ.\n  The report and --json have the rest.";
        assert!(why.brief().ends_with(end), "{}", why.brief());
    }

    #[test]
    fn reasons_that_do_not_fit_are_counted() {
        assert_eq!(
            why(&[2, 3, 1]).brief(),
            "Why: value 0 is lost.\n  Line 0.\n  Line 1.\nAlso: value 1 is lost.\n  Line 0.\n  \
             Line 1.\n  Line 2.\nThe report and --json have one more reason."
        );
        let long = why(&[9]).brief();
        assert!(
            long.ends_with("  The report and --json have the rest."),
            "{long}"
        );
        let many = why(&[4, 4, 4]).brief();
        assert!(
            many.ends_with("The report and --json have 2 more reasons."),
            "{many}"
        );
    }
}
