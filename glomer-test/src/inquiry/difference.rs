//! Finds the first difference between two runs with the same seed.

use std::collections::BTreeSet;
use std::env::consts::{ARCH, OS};
use std::fmt::{self, Display};
use std::fs;
use std::path::Path;

use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{Journal, NetEvent};
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::internal::text::excerpt;
use glomer_runtime::driver::NodeName;
use serde_json::Value;

/// Returns the usual sources of nondeterminism in a Glomer node, and the remedies that work on this system.
pub fn causes() -> String {
    causes_on(OS, ARCH)
}

/// Returns the sources of nondeterminism in a process, which may be written in any language.
pub fn causes_in_process(is_traced: bool) -> String {
    if is_traced {
        return "look for input from the network or from files outside of the run, random numbers of the processor \
            (`RDRAND`), and ids of threads or child processes in messages"
            .to_owned();
    }
    let causes = "look for random numbers and clocks of the system (in Rust, `thread_rng` and `Instant::now`), \
        files, threads, and iteration over hash tables (in Rust, use a BTreeMap or BTreeSet)";
    if has_tracer(OS, ARCH) {
        format!("{causes}. With --traced, these follow from the seed")
    } else {
        causes.to_owned()
    }
}

fn has_tracer(system: &str, processor: &str) -> bool {
    matches!((system, processor), ("linux", "x86_64" | "aarch64"))
}

fn causes_on(system: &str, processor: &str) -> String {
    let causes = "look for random numbers of the system (`thread_rng`, `rand::rng`, `getrandom`), system clocks \
        (use `cx.now()`), files, threads, `static` variables, and iteration over a HashMap or HashSet (use a BTreeMap or BTreeSet)";
    if has_tracer(system, processor) {
        format!(
            "{causes}. If a library has them, run the node with `glomer test --clock virtual --traced`; in a \
             `Test`, the feature `seeded-hashes` fixes the order of hash tables"
        )
    } else {
        causes.to_owned()
    }
}

/// Returns the cause and its remedy, if the first message in which two runs differ only has its items in another order.
pub fn in_order_of_items(first: &Run, second: &Run) -> Option<String> {
    let mut events = first.journal.all().zip(second.journal.all());
    let (one, other) = events.find(|(one, other)| one != other)?;
    let [one_body, other_body] =
        [&one, &other].map(|event| serde_json::from_str(&event.body).ok().map(sorted));
    let body =
        one_body.filter(|body| Some(body) == other_body.as_ref() && one.body != other.body)?;
    Some(format!(
        "the order of items in `{}` varies; replace a HashSet or HashMap with a BTreeSet or BTreeMap",
        excerpt(body.get("type")?.as_str()?.as_bytes())
    ))
}

fn sorted(value: Value) -> Value {
    match value {
        Value::Array(items) => {
            let mut items: Vec<Value> = items.into_iter().map(sorted).collect();
            items.sort_by_cached_key(Value::to_string);
            Value::Array(items)
        }
        Value::Object(fields) => fields
            .into_iter()
            .map(|(key, value)| (key, sorted(value)))
            .collect(),
        other => other,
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
                let clients = run.journal.clients();
                let servers = run.journal.servers();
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
        let one = text(one);
        let other = text(other);
        format!("The runs ended differently: first {one}; then {other}.")
    })
}

fn events_differ(first: &Journal, second: &Journal) -> Option<String> {
    let mut first = first.all();
    let mut second = second.all();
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
        ..
    } = event;
    let seconds = (*time).max(0) as f64 / 1e9;
    let kind = format!("{kind:?}").to_lowercase();
    format!("{kind} of {src} → {dest} #{id} at {seconds:.6} s: {body}")
}

/// Describes the first difference between the standard error of nodes in two runs, each with the folder of its
/// logs. With `are_truncated`, a log may end anywhere, so only the lines that both have count.
pub fn between_logs(
    nodes: &[NodeName],
    runs: [(&Run, &Path); 2],
    are_truncated: bool,
) -> Option<String> {
    nodes.iter().find_map(|node| {
        let logs = runs.map(|(_, logs)| fs::read(node.file(logs, "log")).unwrap_or_default());
        let whole_lines = |log: &[u8]| memchr::memchr_iter(b'\n', log).count();
        let common = whole_lines(&logs[0]).min(whole_lines(&logs[1]));
        let logs = logs.each_ref().map(|log| String::from_utf8_lossy(log));
        let [first, second] = [0, 1].map(|index| {
            let ids = &runs[index].0.stderr.ids;
            let lines = logs[index].lines().map(move |text| LogLine { text, ids });
            lines.take(if are_truncated { common } else { usize::MAX })
        });
        first_difference(&format!("in {node}.log, line"), first, second)
    })
}

/// A line of a log. Lines are equal if they differ only in the ids of threads and child processes.
struct LogLine<'a> {
    text: &'a str,
    ids: &'a BTreeSet<u32>,
}

impl LogLine<'_> {
    /// Splits the line into numbers and the text between them.
    fn parts(&self) -> impl Iterator<Item = &[u8]> {
        let bytes = self.text.as_bytes();
        bytes.chunk_by(|one, next| one.is_ascii_digit() == next.is_ascii_digit())
    }

    fn is_id(&self, part: &[u8]) -> bool {
        let number = str::from_utf8(part).ok().and_then(|part| part.parse().ok());
        number.is_some_and(|number| self.ids.contains(&number))
    }
}

impl PartialEq for LogLine<'_> {
    fn eq(&self, other: &Self) -> bool {
        let is_same = |(one, two)| one == two || self.is_id(one) && other.is_id(two);
        self.text == other.text
            || self.parts().count() == other.parts().count()
                && self.parts().zip(other.parts()).all(is_same)
    }
}

impl Display for LogLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text)
    }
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
    let one = text(one);
    let other = text(other);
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
