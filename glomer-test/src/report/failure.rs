//! The layout of a failure in the terminal, for `Test` and for all commands.
//!
//! Each failure has the same sections: the size of the run, its faults, what happened, *Why* with its trail, and what to
//! do next. From the size on, they describe only the [`shown`] run. `glomer explain` prints what they leave out.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Name, shortened};
use glomer_checkers_core::verdict::Validity;

use crate::case::millis;
use crate::checks::finding::{Finding, Kind};
use crate::explanation::words::errors::errors_by_cause;
use crate::inquiry::shrink::Smallest;
use crate::judge::Ending;
use crate::report::Report;
use crate::report::blocks::{Block, Blocks, Tone};
use crate::report::diagram::Diagram;

/// Number of rows up to which further messages fill a diagram.
const DIAGRAM_ROWS: usize = 20;
/// Maximum number of characters of a line of *Why*, such as that of an assertion on two large values.
const MAX_LINE: usize = 2_000;
/// Maximum number of characters of the reason that precedes shrinking.
const MAX_HEADLINE: usize = 200;
/// Maximum number of figures of a checker that gives no reason.
const MAX_FIGURES: usize = 12;

/// A run that is not valid.
#[derive(Debug)]
pub struct Layout<'a> {
    /// The run.
    pub whole: &'a Report,
    /// The result of shrinking it, if any.
    pub smallest: Option<&'a Smallest<Report>>,
    /// Whether the failure begins with the size of the smallest run. It helps no learner to find the bug.
    pub shows_size: bool,
    /// The settings that the failure needs beyond those of Maelstrom's command, each in a few words.
    pub needed_load: &'a [String],
    /// The sentence that follows the messages which the diagram leaves out.
    pub way_to_all: Blocks,
    /// Number of columns of the diagram and the trails.
    pub width: usize,
}

/// Says why a run has failed, so that the user can begin to look while it shrinks.
pub fn announcement(report: &Report) -> String {
    let verdict = match report.ending() {
        Ending::Broken => "could not be completed".to_owned(),
        _ => format!("is {}", report.validity()),
    };
    let reason = report.decisive_reason().map_or_else(
        || report.main_failure(),
        |reason| reason.headline().to_owned(),
    );
    let reason = shortened(reason.lines().next().unwrap_or_default(), MAX_HEADLINE);
    format!(
        "The run with seed {} {verdict}: {}. Shrinking it.",
        report.seed,
        reason.trim_end_matches(['.', ':'])
    )
}

/// Says that a run fails only because of `deny`.
pub fn denial(name: Name) -> String {
    format!("The run fails because the caveat `{name}` is denied.")
}

/// Returns the run that a failure shows: the smallest one, or else the whole one.
pub fn shown<'a>(whole: &'a Report, smallest: Option<&'a Smallest<Report>>) -> &'a Report {
    match smallest {
        Some(Ok(smallest)) => &smallest.outcome,
        _ => whole,
    }
}

impl Layout<'_> {
    fn shown(&self) -> &Report {
        shown(self.whole, self.smallest)
    }

    /// Returns all sections but the last one, which says what to do next.
    pub fn blocks(&self) -> Blocks {
        let why = &self.shown().results.why;
        let paragraphs = [
            (!why.is_unwritten).then(|| self.heading().into()),
            self.faults_and_diagram().map(with_short_lines),
            (!why.shows_bug()).then(|| with_short_lines(self.turns().into())),
            self.end_of_node().map(Blocks::from),
            self.figures().map(Blocks::from),
            Some(self.shown().inquiry.notes.join("\n").into()),
            Some(with_short_lines(self.why().into()).in_tone(Tone::Failure)),
        ];
        let mut blocks = Blocks::default();
        for paragraph in paragraphs.into_iter().flatten() {
            if !paragraph.to_string().is_empty() {
                blocks.extend([paragraph, "".into()]);
            }
        }
        blocks
    }

    fn heading(&self) -> String {
        let size = match self.smallest {
            Some(Ok(smallest)) if self.shows_size => {
                Some(format!("Smallest run: {}", smallest.brief()))
            }
            Some(Err(not_shrunk)) if self.shows_size => Some(not_shrunk.to_string()),
            _ => None,
        };
        let heading = [self.errors_of_whole_run(), size, self.settings()];
        Vec::from_iter(heading.into_iter().flatten()).join("\n")
    }

    /// Names the settings that the user left to the seed. A smallest run has its own clients, keys and faults.
    fn settings(&self) -> Option<String> {
        let shown = self.shown();
        let mut settings = Vec::new();
        if !matches!(self.smallest, Some(Ok(_))) {
            settings.extend_from_slice(&shown.case.drawn);
            settings.extend(shown.run.described_choices());
        } else if self.whole.case.draws {
            settings.push(format!("latency {} ms", millis(shown.plan.latency.mean())));
        }
        if shown.shows_only_errors() && shown.run.journal.faults().is_empty() {
            settings.clear();
        }
        settings.splice(0..0, self.needed_load.iter().cloned());
        (!settings.is_empty()).then(|| format!("Settings: {}", settings.join(", ")))
    }

    /// Returns the end of the log of a node with a problem. After a panic, returns only what *Why* lacks: the directory of
    /// a node that cannot start, or a log that continues after its exception.
    fn end_of_node(&self) -> Option<String> {
        if let Some((_, log)) = self.shown().problem_as_why() {
            return Some(log);
        }
        let finding = self.shown().failures().next()?;
        let problem = self.shown().run.problem.as_ref()?;
        if !matches!(finding, Finding::EarlyEnd { panic: Some(_), .. }) {
            return None;
        }
        if problem.is_before_start() {
            return Some(problem.to_string().trim_end().to_owned());
        }

        let last_line = problem.stderr.last().map_or("", String::as_str);
        let has_later_lines = finding
            .exception()
            .is_some_and(|class| !last_line.contains(class));
        has_later_lines.then(|| problem.quoted_log().trim_end().to_owned())
    }

    /// Returns the errors and the panic that the whole run had, and that shrinking has removed.
    fn errors_of_whole_run(&self) -> Option<String> {
        let kept = &self.shown().run.node_errors.causes;
        let causes = self.whole.run.node_errors.causes.iter();
        let removed = causes.filter(|cause| kept.iter().all(|other| other.cause != cause.cause));
        let mut lines = Vec::new();
        if self.whole.has_reason(Kind::NodeError) {
            lines.push(errors_by_cause(removed));
        }
        if self.shown().run.stderr.panics.is_empty() {
            lines.extend(self.whole.panic());
        }
        lines.retain(|line| !line.is_empty());
        (!lines.is_empty()).then(|| format!("In the whole run, {}", lines.join("\n")))
    }

    fn faults_and_diagram(&self) -> Option<Blocks> {
        let shown = self.shown();
        let has_order = shown.case.is_virtual() && !shown.fails_with_any_seed() && !shown.hangs();
        if shown.is_obvious() || !has_order && shown.run.journal.faults().is_empty() {
            return None;
        }

        let mut diagram = Diagram::of(shown, self.width);
        // A failure that needs further clients may come from their equal ids.
        diagram.shows_client_ids = !self.needed_load.is_empty();
        // Steps have the same messages. A run that examined too little has no event that leads to a bug.
        let why = &shown.results.why;
        let has_steps = why.turns.is_whole || !why.turns.is_empty();
        let has_bug = shown.validity() == Validity::False || shown.run.problem.is_some();
        let is_drawn =
            has_order && has_bug && !has_steps && !why.shows_bug() && diagram.adds_to_reason();
        Some(if is_drawn {
            diagram.in_lines(DIAGRAM_ROWS, &self.way_to_all)
        } else {
            diagram.fault_listing().into()
        })
    }

    fn turns(&self) -> String {
        let text = self.shown().results.why.turns.lines(self.width);
        text.trim_start().to_owned()
    }

    /// Returns the figures of a checker that gives no reason.
    fn figures(&self) -> Option<String> {
        let shown = self.shown();
        let workload = &shown.results.checked.workload;
        if workload.validity() != Validity::False || !workload.reasons().is_empty() {
            return None;
        }
        let Edn::Map(figures) = workload.to_edn(&shown.run.history) else {
            return None;
        };
        let lines = figures
            .iter()
            .take(MAX_FIGURES)
            .filter_map(|(name, value)| {
                let value = serde_json::to_string(&value.shortened()).ok()?;
                Some(format!("\n  {}: {value}", name.name()?))
            });
        Some(format!(
            "The checker's figures:{}",
            String::from_iter(lines)
        ))
    }

    fn why(&self) -> String {
        let shown = self.shown();
        let explanation = &shown.results.why;
        let mut why = match (shown.problem_as_why(), shown.missed_target()) {
            (Some((why, _)), _) => why,
            // One missed target does not follow from another.
            (None, Some(_)) => explanation.to_string(),
            (None, _) => explanation.for_screen(),
        };
        why.extend(
            explanation
                .main_trails()
                .map(|trail| format!("\n{}", trail.brief(self.width))),
        );
        why
    }
}

fn with_short_lines(mut blocks: Blocks) -> Blocks {
    for block in &mut blocks.0 {
        if let Block::Prose(text) = block {
            let lines: Vec<String> = text.lines().map(|line| shortened(line, MAX_LINE)).collect();
            *text = lines.join("\n");
        }
    }
    blocks
}
