//! Rewords stored warnings. Today's checks repeat many of them, and only those with equal headlines merge into one.

/// Former phrases, and today's.
const PHRASES: [(&str, &str); 7] = [
    ("stuck on a write that never shows", "still missing a write"),
    ("waiting for a write that is stuck", "still missing a write"),
    ("n a calm network", "n a healed network"),
    ("so the run shows nothing", "so the run is inconclusive"),
    (
        "so the history shows nothing",
        "so the history is inconclusive",
    ),
    (
        "promises that nothing changed",
        "guarantees that nothing changed",
    ),
    ("may not repeat its run", "may not reproduce its run"),
];

pub(in crate::command::stored) fn reworded(warning: &str) -> String {
    PHRASES
        .iter()
        .fold(warning.to_owned(), |text, (former, current)| {
            text.replace(former, current)
        })
}
