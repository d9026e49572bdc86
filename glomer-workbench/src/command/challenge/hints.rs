//! The hint with which a challenge ends: the field's name for the bug, its usual cure, and the section of the tutorial.
//!
//! A hint must be true of each node that gets it. So it states what the challenge needs, or begins with "if".

use glomer_checkers_core::internal::Name;
use glomer_test::internal::report::blocks::{Block, Blocks};

use super::table::Challenge;

struct Hint {
    /// The starts of the names of the challenges. An empty list stands for all.
    challenges: &'static [&'static str],
    names: &'static [Name],
    text: &'static str,
    /// A further sentence for a node that is written with Glomer.
    api: &'static str,
    /// The anchor in the challenge's chapter of the tutorial.
    section: &'static str,
}

const ANY: Hint = Hint {
    challenges: &[],
    names: &[],
    text: "",
    api: "",
    section: "",
};

/// The first hint that fits counts.
#[rustfmt::skip]
const HINTS: &[Hint] = &[
    Hint { challenges: &["2"], names: &[Name::Duplicate],
        text: "ids must be unique without coordination. Combine the node's name with a counter that grows with each id, so that no two such pairs give the same id, as in the string \"n1-7\".",
        api: "`cx.node_id()` returns the name.", ..ANY },
    Hint { challenges: &["2", "6"], names: &[Name::Unavailable],
        text: "a totally available node answers each request by itself, even during a partition. Reply without waiting for another node, and never with an error.",
        ..ANY },

    Hint { challenges: &["3a"], names: &[Name::LostValue, Name::MissingWrite],
        text: "`read` must return each value that the node has received so far.", ..ANY },
    Hint { challenges: &["3b"], names: &[Name::LostValue, Name::MissingWrite],
        text: "in gossip, each value must reach each node. Store each new value and pass it on, even if it came from another node.",
        api: "`cx.peers()` names the other nodes.", ..ANY },
    Hint { challenges: &["3"], names: &[Name::LostValue, Name::MissingWrite, Name::Late], section: "resend-until-confirmed",
        text: "each value must reach each node, although a partition drops messages. Pass on each new value, and resend it every second or sooner until its receiver has confirmed it.",
        api: "`#[every(\"500ms\")]` runs a function periodically." },
    Hint { challenges: &["3"], names: &[Name::MissedTarget], section: "send-fewer-messages",
        text: "batching saves messages, and fewer hops save time. Send several values in one message, and not only along the suggested topology.",
        api: "" },

    Hint { challenges: &["4"], names: &[Name::LostUpdate], section: "update-with-compare-and-set",
        text: "this is a lost update. Write with `cas`, and read again if that fails.",
        api: "`cas_or_create` also creates a missing key." },
    Hint { challenges: &["4"], names: &[Name::StaleRead], section: "catch-up-before-a-read",
        text: "this is a stale read, which a sequentially consistent store allows. Before a read, write a new value to a spare key.",
        api: "" },
    Hint { challenges: &["4"], names: &[Name::LowSum, Name::MissingWrite, Name::Late], section: "make-retries-idempotent",
        text: "each acknowledged addition must reach the sum of each node. Check both sides: `add` must store the whole delta before it replies, and try again if that fails. `read` must include all that the nodes have stored, its own node too.",
        api: "" },
    Hint { challenges: &["4"], names: &[Name::WrongSum], section: "make-retries-idempotent",
        text: "each addition must count once, so whatever a node repeats must be idempotent. Keep one total for each node, and store or send that instead of the delta.",
        api: "" },

    Hint { challenges: &["5"], names: &[Name::LostUpdate], section: "append-with-compare-and-set",
        text: "this is a lost update. Write with `cas`, and read again if that fails.",
        api: "`cas_or_create` also creates a missing key." },
    Hint { challenges: &["5b", "5c"], names: &[Name::InconsistentOffsets], section: "append-with-compare-and-set",
        text: "the nodes must agree on one message for each offset. Claim an offset with a `cas` in lin-kv, or let one node own each key.",
        api: "" },
    Hint { challenges: &["5b", "5c"], names: &[Name::LostValue, Name::SkippedMessage], section: "poll-and-commit",
        text: "a poll at any node must return each message from the requested offset on, without a gap, even if another node took the message. Store it where all nodes find it before you reply, under the offset that `send` returns.",
        api: "" },
    Hint { challenges: &["5"], section: "poll-and-commit",
        names: &[Name::InconsistentOffsets, Name::Duplicate, Name::LostValue, Name::SkippedMessage, Name::Reordered, Name::UnwrittenValue],
        text: "each message keeps the one offset that `send` returned. `poll` must return the messages from the requested offset on, including that one, in order and without a gap.",
        api: "" },
    Hint { challenges: &["5"], names: &[Name::MissingWrite, Name::UncommittedOffset, Name::NotReplicated, Name::ProbeMiss], section: "poll-and-commit",
        text: "for each key of a request, a node should return what clients have sent, or the offset that they last committed. Handle all keys of a request, and keep the other keys as they are. Leave a key without data out of the reply.",
        api: "" },

    Hint { challenges: &["6"], names: &[Name::WrongResult, Name::InternalRead, Name::UnwrittenValue],
        text: "the reply repeats all operations of the request, in their order. A read gets the key's latest value, including the writes of its own transaction, or null.",
        ..ANY },
    Hint { challenges: &["6a"], names: &[Name::MissingWrite],
        text: "the node must store each write of a transaction, and a later write replaces an earlier one.", ..ANY },
    Hint { challenges: &["6"], names: &[Name::NotReplicated, Name::MissingWrite], section: "one-order-for-all-nodes",
        text: "each write must be stored, and replicated to the other nodes in the background. Resend it until they have it, and let a newer write replace an older one.",
        api: "" },
    Hint { challenges: &["6"], names: &[Name::ProbeMiss], section: "one-order-for-all-nodes",
        text: "replicas converge if the last writer wins. Give each transaction a Lamport timestamp, break ties by the node's name, and keep the later write of each key.",
        api: "" },
    Hint { challenges: &["6"], names: &[Name::DirtyWrite, Name::IntermediateRead, Name::AbortedRead, Name::CircularFlow], section: "what-it-guarantees",
        text: "a transaction must take effect as a whole. Apply and replicate its final writes together, and let all nodes order transactions in the same way, for example by Lamport timestamps.",
        api: "" },

    Hint { challenges: &["1"], names: &[Name::WrongResult],
        text: "the field `echo` of the reply must have the value of the request, unchanged.", ..ANY },
    Hint { names: &[Name::Unsupported],
        text: "the node must accept each request as clients send it: its type, and the names and types of its fields.",
        api: "A handler's parameters are these fields, and one that may be null is an `Option`.", ..ANY },
    Hint { names: &[Name::MalformedReply],
        text: "a reply must have the fields that the challenge names, each in its form.",
        api: "`reply = \"…\"` in the attribute names the field for the value that the handler returns.", ..ANY },
    Hint { names: &[Name::MissingReply, Name::Unanswered, Name::UnansweredAtStart, Name::DeferredReply],
        text: "each request needs a prompt reply, whose `in_reply_to` is the request's `msg_id`. Look for a path that returns without one, or that waits too long.",
        ..ANY },
    Hint { challenges: &["3"], names: &[Name::MessageLoop, Name::DelayedLoop],
        text: "this is a message loop: each message causes the next. Pass on a value only if it is new to the node, and resend only after a pause.",
        ..ANY },
    Hint { names: &[Name::MessageLoop, Name::DelayedLoop],
        text: "this is a message loop: each message causes the next. Pass on only what is new, and retry only what can succeed: a `cas` on a missing key needs `create_if_not_exists`.",
        api: "`cas_or_create` sets that.", ..ANY },
    Hint { challenges: &["4", "5b", "5c"], names: &[Name::Stuck, Name::NeverSucceeded],
        text: "each request must succeed in the end. Follow the first failed one through its handler, and look for a missing reply, an endless wait, or an error. Error 20 of a store means that nobody has written the key yet, and needs a default value.",
        api: "`read_or` takes that default.", ..ANY },
    Hint { names: &[Name::Stuck, Name::NeverSucceeded],
        text: "each request must succeed in the end. Follow the first failed one through its handler, and look for an error, a missing reply or an endless wait.",
        ..ANY },
    Hint { names: &[Name::NodeError, Name::LoggedPanic, Name::CrashReply],
        text: "no message may crash its handler. Open the line that the error names, and handle that case. A missing key or field usually needs a default value, and a timeout a retry.",
        ..ANY },
    Hint { names: &[Name::RefusedMessage],
        text: "a message between nodes needs a handler for its type, with the same fields as its sender gives it.", ..ANY },
];

impl Challenge {
    /// Returns the hint for a finding, or at least the chapter of the tutorial.
    pub(super) fn hint(&self, name: Option<Name>, uses_glomer: bool) -> Blocks {
        let is_for_challenge = |hint: &&Hint| {
            let mut starts = hint.challenges.iter();
            hint.challenges.is_empty() || starts.any(|start| self.name.starts_with(start))
        };
        let mut hints = HINTS.iter().filter(is_for_challenge);
        let Some(hint) = name.and_then(|name| hints.find(|hint| hint.names.contains(&name))) else {
            return format!("Tutorial: {}", self.chapter()).into();
        };

        let api = if uses_glomer { hint.api } else { "" };
        let link = format!("      {}#{}", self.chapter(), hint.section);
        Blocks(vec![
            Block::Prose(format!("Hint: {} {api}", hint.text).trim_end().to_owned()),
            Block::Whole(link.trim_end_matches('#').to_owned()),
        ])
    }

    fn chapter(&self) -> String {
        let chapter = match &self.name[..1] {
            "1" => "1-echo",
            "2" => "2-state",
            "3" => "3-broadcast",
            "4" => "4-requests",
            "5" => "5-logs",
            _ => "6-transactions",
        };
        format!("docs/tutorial/{chapter}.md")
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::super::table::CHALLENGES;
    use super::*;

    #[test]
    fn each_hint_leads_to_a_section_of_the_tutorial_and_names_the_api_only_to_glomer_nodes() {
        for challenge in &CHALLENGES {
            for name in Name::ALL {
                let hint = challenge.hint(Some(*name), false).to_string();
                assert!(!hint.contains("cx.") && !hint.contains("#["), "{hint}");

                let link = hint.rsplit(' ').next().unwrap();
                let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
                let page = fs::read_to_string(format!("{}/../{file}", env!("CARGO_MANIFEST_DIR")));
                let headings = page.unwrap().to_lowercase().replace(' ', "-");
                assert!(
                    anchor.is_empty() || headings.contains(&format!("\n##-{anchor}\n")),
                    "{link}"
                );
            }
        }
    }
}
