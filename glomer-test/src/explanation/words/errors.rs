//! The claims for assertions, for the errors that nodes report, and for the panics in their logs.

use std::cmp::Reverse;

use glomer_checkers_core::internal::{ReasonExt, counted};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::node_errors::Cause;
use glomer_engine::internal::engine::stderr::Panic;

/// Maximum number of causes of errors.
const MAX_CAUSES: usize = 5;
/// Maximum number of further source locations of panics.
const MAX_PANICS: usize = 3;

/// Returns the reason for the message of an assertion. The first paragraph becomes the headline, followed by
/// `origin`. Further paragraphs keep their lines.
pub(crate) fn assertion_reason(message: &str, origin: &str) -> Reason {
    let (first, details) = message.split_once("\n\n").unwrap_or((message, ""));
    let lines: Vec<&str> = first.lines().map(str::trim).collect();
    let details = details.lines().filter(|line| !line.is_empty());
    details.fold(Reason::new(lines.join("; ") + origin), |reason, line| {
        reason.because(line, [])
    })
}

/// Returns the reason for the errors that nodes reported.
pub(crate) fn errors_reason(causes: &[Cause]) -> Reason {
    let errors = errors_by_cause(causes.iter());
    let mut lines = errors.lines();
    let reason = Reason::new(lines.next().unwrap_or_default().trim_end_matches('.'));
    lines.fold(reason, |reason, line| reason.because(line, []))
}

/// Describes errors with one line for each cause, however many nodes have it. The most frequent cause comes first.
pub(crate) fn errors_by_cause<'a>(causes: impl Iterator<Item = &'a Cause>) -> String {
    let mut groups: Vec<Vec<&Cause>> = Vec::new();
    for cause in causes {
        match groups
            .iter_mut()
            .find(|group| group[0].cause == cause.cause)
        {
            Some(group) => group.push(cause),
            None => groups.push(vec![cause]),
        }
    }
    let total = |group: &[&Cause]| group.iter().map(|cause| cause.count).sum::<u64>();
    groups.sort_by_key(|group| Reverse(total(group)));

    let lines = groups.iter().take(MAX_CAUSES).map(|group| {
        let Cause { node, sample, .. } = group[0];
        let who = match group.len() {
            1 => node.clone(),
            count => format!("{node} and {}", counted(count - 1, "other node")),
        };
        match total(group) {
            1 => format!("{who} reported an error: {sample}"),
            count => format!("{who} reported {count} errors, such as: {sample}"),
        }
    });
    let more = groups.len().saturating_sub(MAX_CAUSES);
    let more = (more > 0).then(|| format!("and {more} more, under `node-errors` in the results"));
    without_backtraces(&Vec::from_iter(lines.chain(more)).join("\n"))
}

/// Removes the backtraces from node errors, since each has hundreds of lines.
pub fn without_backtraces(errors: &str) -> String {
    let is_frame = |line: &&str| {
        let words = line.trim_start();
        let number = words.trim_start_matches(|c: char| c.is_ascii_digit());
        let is_indented = words.len() < line.len();
        is_indented && (words.starts_with("at ") || number != words && number.starts_with(": "))
    };
    let lines = errors
        .lines()
        .filter(|line| !line.is_empty() && !is_frame(line));
    lines.collect::<Vec<_>>().join("\n")
}

/// Says what happened, and where: `n0 panicked at src/main.rs:16:59`.
pub(crate) fn panicked(panic: &Panic) -> String {
    let verb = if panic.is_exception {
        "had an uncaught exception"
    } else {
        "panicked"
    };
    match &panic.place {
        Some(place) => format!("{} {verb} at {place}", panic.node),
        None => format!("{} {verb}", panic.node),
    }
}

fn described(panic: &Panic) -> String {
    let text = format!("{}: {}", panicked(panic), panic.message);
    text.trim_end_matches(['.', ':', ' ']).to_owned()
}

/// Returns the reason for the panics of a run, which begins with `first`.
pub(crate) fn panics_reason(first: &Panic, panics: &[Panic]) -> Reason {
    let mut reason = Reason::new(described(first));
    let mut places = vec![&first.place];
    for panic in panics {
        if places.len() <= MAX_PANICS && !places.contains(&&panic.place) {
            places.push(&panic.place);
            reason = reason.because(format!("{}.", described(panic)), []);
        }
    }
    let log = format!("node-logs/{}.log", first.node);
    let end = match panics.iter().map(|panic| panic.count).sum::<usize>() {
        1 => format!("See {log}."),
        count if first.is_exception => format!("The logs have {count} exceptions; see {log}."),
        count => format!("The logs have {count} panics; see {log}."),
    };
    reason.name_nodes([first.node.as_str()]);
    reason.because(end, [])
}
