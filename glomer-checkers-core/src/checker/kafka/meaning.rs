//! The meaning of the figures.

use crate::checker::txn;

/// Returns the meaning of a figure or an anomaly.
pub fn meaning(name: &str) -> Option<&'static str> {
    Some(match name {
        "bad-error-types" => "the kinds of errors that make this invalid",
        "duplicate" => "one value is at more than one offset",
        "inconsistent-offsets" => "one offset had more than one value",
        "int-nonmonotonic-poll" => "within one poll the offsets of a key do not rise",
        "int-nonmonotonic-send" => {
            "within one transaction the offsets of sends to a key do not rise"
        }
        "int-poll-skip" => "one poll skips offsets that exist",
        "lost-write" => "acknowledged and never polled, although a later message was polled",
        "nonmonotonic-poll" => "a client's poll went back behind its previous poll",
        "nonmonotonic-send" => "a client's send got an offset below its previous send",
        "poll-skip" => "between two polls, a client skips offsets that exist",
        "uncommitted-offset" => {
            "a node returned a committed offset that no client had committed, so clients skip messages"
        }
        "undelivered" => "acknowledged, but one node never delivered it to its clients",
        "unseen" => "acknowledged, and in no poll",
        "worst-realtime-lag" => {
            "for how many seconds a client's polls lacked an acknowledged message"
        }
        _ => return txn::meaning(name),
    })
}
