//! Summarizes a run in a few lines for a terminal.

use std::fmt::Write;
use std::io::{self, IsTerminal};

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::set_full;
use glomer_runtime::driver::is_service;
use glomer_test::internal::judge::ending::{Ending, Reader};
use glomer_test::internal::report::Report;
use glomer_test::internal::report::blocks::{Block, Blocks, Tone};

use super::layout::{print, print_error};

/// Prints reasons, with the headline of each in bold.
pub(crate) fn print_why(why: impl Into<Blocks>) -> io::Result<()> {
    why.into().0.into_iter().try_for_each(|block| {
        let Block::Prose(text) = block else {
            return print(Blocks(vec![block]));
        };
        text.split('\n').try_for_each(|line| {
            if line.starts_with(' ') {
                print(line)
            } else {
                print(Blocks::from(line).in_tone(Tone::Heading))
            }
        })
    })
}

/// Prints the last line of a run, in the color of its verdict.
pub(crate) fn print_closing(report: &Report) -> io::Result<()> {
    print_verdict(report.ending_alone(), report.results.caveat.as_deref())
}

/// Prints the last line for an ending. `caveat` is what a valid verdict would hide.
pub(crate) fn print_verdict(ending: Ending, caveat: Option<&str>) -> io::Result<()> {
    let tone = match ending {
        Ending::Valid if caveat.is_none() => Tone::Success,
        Ending::Valid | Ending::Unknown => Tone::Caveat,
        Ending::Invalid | Ending::Broken => Tone::Failure,
    };
    let reader = if io::stdout().is_terminal() {
        Reader::Person
    } else {
        Reader::Script
    };
    print(Blocks::from(ending.closing(caveat, reader)).in_tone(tone))
}

/// Says why a valid run fails the command, if it is the only run.
pub(crate) fn print_denial(report: &Report) {
    if let Some(denied) = report.denied_alone() {
        print_error(&denied.sentence("run"));
    }
}

/// Names those whose messages the figure of the servers counts.
fn servers(report: &Report) -> &'static str {
    let mut events = report.run.journal.events().iter();
    if events.any(|event| is_service(&event.dest)) {
        "nodes and services"
    } else {
        "nodes"
    }
}

/// Returns the main figures of a run: the results of its operations, and the messages between
/// nodes.
pub(crate) fn brief(report: &Report) -> String {
    let mut functions: Vec<(&str, [usize; 3])> = Vec::new();
    for op in report.run.history.client_ops() {
        let outcome = match op.kind {
            OpType::Invoke => continue,
            OpType::Ok => 0,
            OpType::Fail => 1,
            OpType::Info => 2,
        };
        let known = functions.iter().position(|(name, _)| *name == op.f);
        let index = known.unwrap_or_else(|| {
            functions.push((&op.f, [0; 3]));
            functions.len() - 1
        });
        functions[index].1[outcome] += 1;
    }
    let mut text = String::new();
    let width = functions.iter().map(|(name, _)| name.len()).max();
    let width = width.unwrap_or(0).max("messages".len());
    for (name, [ok, failed, unknown]) in &functions {
        let _ = write!(text, "  {name:width$}  {ok:>6} ok");
        for (count, outcome) in [(failed, "failed"), (unknown, "without a result")] {
            if *count > 0 {
                let _ = write!(text, ", {count} {outcome}");
            }
        }
        text.push('\n');
    }
    let operations: usize = functions.iter().flat_map(|(_, counts)| counts).sum();
    let sent = report.run.journal.servers().sent;
    let each = sent as f64 / operations.max(1) as f64;
    // A history alone says nothing about messages.
    if report.run.journal.total() > 0 {
        let _ = writeln!(
            text,
            "  {:width$}  {sent:>6} between {}, {each:.2} per operation",
            "messages",
            servers(report)
        );
    }
    if report.run.journal.total() > 0 && !report.plan.has_probes() {
        let _ = writeln!(
            text,
            "  {:width$}  {:>6} so progress was not examined",
            "probes", "none,"
        );
    }
    let epilogue = &report.run.epilogue;
    if epilogue.failovers > 0 {
        let _ = writeln!(
            text,
            "  {:width$}  {:>6} served while a node was cut off",
            "failover",
            format!("{} ×", epilogue.failovers)
        );
    }
    if epilogue.drops_unsynced {
        let _ = writeln!(
            text,
            "  {:width$}  {:>6} lost by all nodes, right after a write",
            "power", "1 ×"
        );
    } else if epilogue.power_loss.is_some() {
        let _ = writeln!(
            text,
            "  {:width$}  {:>6} of all nodes, right after a write",
            "kill", "1 ×"
        );
    }
    if let Some(states) = report.run.checked_states.iter().flatten().max() {
        let _ = writeln!(
            text,
            "  {:width$}  {states:>6} checked by an invariant",
            "states"
        );
    }
    let stable = |quantile| set_full::latency(&report.results.checked.workload, quantile);
    if let (Some(median), Some(max)) = (stable(0.5), stable(1.0)) {
        let _ = writeln!(
            text,
            "  {:width$}  {median:>6} ms median, {max} ms maximum, until a value is in every read",
            "latency"
        );
    }
    text
}
