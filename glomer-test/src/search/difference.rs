//! Finds the first difference between two runs with the same seed.

use std::env::consts::{ARCH, OS};
use std::fmt::Display;
use std::fs;
use std::path::Path;

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{Journal, NetEvent};
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::internal::text::excerpt;
use glomer_runtime::driver::NodeName;

/// Returns the usual sources of nondeterminism, and the remedies that work on this system.
pub fn causes() -> String {
    causes_on(OS, ARCH)
}

fn causes_on(system: &str, processor: &str) -> String {
    let causes = "look for random numbers of the system (`thread_rng`, `rand::rng`, `getrandom`), system clocks \
        (use `cx.now()`), files, threads, `static` variables, and iteration over a HashMap or HashSet (use a BTreeMap or BTreeSet)";
    match (system, processor) {
        ("linux", "x86_64" | "aarch64") => format!(
            "{causes}. If a library has them, run the node with `glomer test --clock virtual --traced`; in a \
             `Test`, the feature `seeded-hashes` fixes the order of hash tables"
        ),
        _ => causes.to_owned(),
    }
}

/// Describes the first difference between two runs.
pub fn between(first: &Run, second: &Run) -> Option<String> {
    let found = events_differ(&first.journal, &second.journal)
        .or_else(|| {
            let ops = [first, second].map(|run| run.history.0.iter());
            let [ops, others] = ops.map(|ops| ops.map(|op| op.to_edn()));
            first_difference("history entry", ops, others)
        })
        .or_else(|| {
            let sent = |run: &Run| {
                let (clients, servers) = (run.journal.clients(), run.journal.servers());
                (clients, servers, run.journal.dropped())
            };
            let differ = sent(first) != sent(second);
            differ.then(|| "The runs sent or lost different numbers of messages.".to_owned())
        });
    let ends = [first, second].map(|run| run.problem.as_ref().map(Problem::headline));
    let both: Vec<String> = ends_differ(ends).into_iter().chain(found).collect();
    (!both.is_empty()).then(|| both.join(" "))
}

/// Describes how the ends of two runs differ: with these problems, if any.
fn ends_differ([one, other]: [Option<String>; 2]) -> Option<String> {
    let text = |problem: Option<String>| problem.unwrap_or_else(|| "without a problem".to_owned());
    (one != other).then(|| {
        let (one, other) = (text(one), text(other));
        format!("The runs ended differently: first {one}; then {other}.")
    })
}

fn events_differ(first: &Journal, second: &Journal) -> Option<String> {
    let (mut first, mut second) = (first.all(), second.all());
    for number in 1.. {
        match (first.next(), second.next()) {
            (None, None) => break,
            (one, other) if one == other => {}
            events => {
                let [one, other] =
                    [events.0, events.1].map(|event| event.map(|event| describe(&event)));
                return Some(difference("network event", number, one, other));
            }
        }
    }
    None
}

fn describe(event: &NetEvent) -> String {
    let NetEvent {
        time,
        kind,
        id,
        src,
        dest,
        body,
    } = event;
    let seconds = *time as f64 / 1e9;
    format!("{kind:?} of {src} → {dest} #{id} at {seconds:.6} s: {body}").to_lowercase()
}

/// Describes the first difference between the standard error of nodes in two runs. With
/// `are_truncated`, a log may end anywhere, so only the common length counts.
pub fn between_logs(
    nodes: &[NodeName],
    first: &Path,
    second: &Path,
    are_truncated: bool,
) -> Option<String> {
    nodes.iter().find_map(|node| {
        let logs = [first, second].map(|logs| fs::read(node.file(logs, "log")).unwrap_or_default());
        let common = logs[0].len().min(logs[1].len());
        let [first, second] = logs.map(|mut bytes| {
            if are_truncated {
                bytes.truncate(common);
            }
            String::from_utf8_lossy(&bytes).into_owned()
        });
        first_difference(
            &format!("line of {node}.log"),
            first.lines(),
            second.lines(),
        )
    })
}

fn first_difference<T: Display + PartialEq>(
    what: &str,
    mut first: impl Iterator<Item = T>,
    mut second: impl Iterator<Item = T>,
) -> Option<String> {
    for number in 1.. {
        match (first.next(), second.next()) {
            (None, None) => break,
            (one, other) if one == other => {}
            (one, other) => {
                return Some(difference(what, number, one, other));
            }
        }
    }
    None
}

fn difference<T: Display>(what: &str, number: usize, one: Option<T>, other: Option<T>) -> String {
    let text = |item: Option<T>| match item {
        Some(item) => excerpt(item.to_string().as_bytes()),
        None => "nothing".to_owned(),
    };
    let (one, other) = (text(one), text(other));
    format!("The first difference is {what} {number}: first {one}; then {other}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn remedies_are_named_only_where_they_work() {
        let named = |system, processor| {
            let text = causes_on(system, processor);
            ["BTreeMap", "--traced", "seeded-hashes"].map(|remedy| text.contains(remedy))
        };
        assert_eq!(named("linux", "x86_64"), [true, true, true]);
        assert_eq!(named("macos", "aarch64"), [true, false, false]);
        assert_eq!(named("linux", "riscv64"), [true, false, false]);
    }

    #[test]
    fn a_problem_of_one_run_is_named() {
        assert_eq!(ends_differ([None, None]), None);
        let text = ends_differ([None, Some("node n0 crashed".to_owned())]).unwrap();
        assert_eq!(
            text,
            "The runs ended differently: first without a problem; then node n0 crashed."
        );
    }

    #[test]
    fn an_early_end_is_a_difference() {
        let differ = |one: &[&str], other: &[&str]| {
            first_difference("line", one.iter().copied(), other.iter().copied())
        };
        assert_eq!(differ(&["a", "b"], &["a", "b"]), None);
        let text = differ(&["a", "b", "c"], &["a", "x", "y"]).unwrap();
        assert_eq!(text, "The first difference is line 2: first b; then x.");
        let text = differ(&["a"], &["a", "b"]).unwrap();
        assert_eq!(
            text,
            "The first difference is line 2: first nothing; then b."
        );
    }
}
