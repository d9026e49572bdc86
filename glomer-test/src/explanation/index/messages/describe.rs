//! Describes what happened to a value on its way to a node that lacks it.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Sentence, Subject, capital, counted, listed};
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_engine::internal::period::Change;
use glomer_runtime::driver::is_client;
use glomer_runtime::sim::Dropped;

use super::{Messages, ValueMessage, until};
use crate::explanation::text::seconds;

/// Maximum number of messages that are marked for a value. If there are more, the marked ones are
/// those that first brought the value to a node, and those to the node that lacks it.
const MAX_MARKED: usize = 1_000;

/// What happened to a message that did not arrive. A sentence lists the fates in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fate {
    /// The fault with this index dropped it, through a partition or through loss.
    Fault(usize),
    Disconnected,
    /// A partition dropped it, and no known fault was active on its link.
    Partitioned,
    /// The network lost it, and no known fault that loses messages was active.
    Lost,
    /// Its receiver was down.
    Down,
    InFlight,
}

/// The messages and nodes that sentences speak of.
#[derive(Default)]
struct Named {
    messages: Vec<u64>,
    nodes: Vec<String>,
}

impl Named {
    fn add(&mut self, sent: &NetEvent) {
        self.messages.push(sent.id);
        let nodes = [&sent.src, &sent.dest]
            .into_iter()
            .filter(|name| !is_client(name));
        self.nodes.extend(nodes.map(|node| node.to_string()));
    }
}

/// The path of a value to a node that lacks it.
struct Path<'m> {
    node: &'m str,
    /// The time of the read that showed that, in ns.
    until: i64,
    /// The nodes that clients sent the value to.
    origins: BTreeSet<&'m str>,
    /// The messages between nodes and services that carried the value until then.
    carrying: Vec<&'m ValueMessage<'m>>,
    /// The first later message that carried the value to the node.
    too_late: Option<&'m NetEvent>,
}

impl Messages<'_> {
    /// Describes what happened to a value on its way to a node that lacks it, if the journal shows
    /// that. Also returns the numbers of the messages that carried the value, and adds the nodes that the
    /// sentences speak of to `nodes`.
    pub(in crate::explanation) fn describe(
        &self,
        what: &Carried,
        nodes: &mut Vec<String>,
    ) -> (Option<Sentence>, Vec<u64>) {
        let until = until(what);
        let Some((_, all)) = self.carrying.iter().find(|(value, _)| value == what) else {
            return (None, Vec::new());
        };
        nodes.push(what.node.clone());
        let (all, too_late) =
            all.split_at(all.partition_point(|message| message.sent.time <= until));
        let (requests, carrying): (Vec<_>, Vec<_>) =
            all.iter().partition(|message| message.is_request());
        let origins: BTreeSet<&str> = requests.iter().map(|message| &*message.sent.dest).collect();
        let ids = marked(&what.node, &requests, &carrying);
        let Some(first) = requests.first() else {
            let text = self.journal_end.map(|journal_end| {
                format!(
                    "Its fate is unknown: the journal has only the first {} events of the network, \
                     up to {}.",
                    self.journal.count(),
                    seconds(journal_end)
                )
            });
            return (text.map(|text| (text, Vec::new())), ids);
        };
        if carrying.is_empty() {
            // The value may travel in a form that only the nodes understand.
            let later = self.journal.since(first.sent.time);
            let mut later = later.take_while(|event| event.time <= until);
            let elsewhere = later.any(|event| {
                event.kind == EventKind::Send
                    && is_client(&event.dest)
                    && !origins.contains(&*event.src)
                    && self.has(&event, &what.value)
            });
            if elsewhere {
                return (None, ids);
            }
        }
        let path = Path {
            node: &what.node,
            until,
            origins,
            carrying,
            too_late: too_late.first().map(|message| &*message.sent),
        };
        let mut named = Named::default();
        let described = self.describe_path(&what.value, &path, &requests, &mut named);
        nodes.append(&mut named.nodes);
        let sentence = described.map(|(text, main)| {
            let others = named
                .messages
                .iter()
                .filter(|id| Some(**id) != main.message());
            (
                text,
                [main]
                    .into_iter()
                    .chain(others.map(|id| Subject::Sent(*id)))
                    .collect(),
            )
        });
        (sentence, ids)
    }

    fn describe_path(
        &self,
        value: &Edn,
        path: &Path<'_>,
        requests: &[&ValueMessage<'_>],
        named: &mut Named,
    ) -> Option<(String, Subject)> {
        let node = path.node;
        let until = path.until;
        let carrying = &path.carrying;
        let to_node: Vec<&ValueMessage<'_>> = carrying
            .iter()
            .copied()
            .filter(|message| &*message.sent.dest == node && !message.is_reply)
            .collect();
        let own = requests
            .iter()
            .copied()
            .filter(|message| &*message.sent.dest == node);
        let times = |message| {
            let message: &ValueMessage<'_> = message;
            let times = message.received.iter().filter(|time| **time <= until);
            times.map(move |time| (*time, message))
        };
        let mut arrivals: Vec<(i64, &ValueMessage<'_>)> =
            own.chain(to_node.iter().copied()).flat_map(times).collect();
        arrivals.sort_by_key(|arrival| arrival.0);
        let Some((last, message)) = arrivals.last().copied() else {
            return Some(if carrying.is_empty() {
                (
                    self.in_no_message(path, requests[0], named),
                    requests[0].arrival(),
                )
            } else if to_node.is_empty() {
                self.never_sent(path, named)
            } else {
                let text = format!(
                    "{} {}",
                    self.attempts(node, until, &to_node, named),
                    self.not_sent_again(path, named)
                );
                (text, to_node[0].sending())
            });
        };
        // The node still had the value when it sent it.
        let was_killed = self.kills(node, last, until).next().is_some();
        let sent = was_killed.then(|| self.last_sent_by(node, value, last, until));
        let last_had = sent.flatten().unwrap_or(last);
        let Some(killed) = self.kills(node, last_had, until).min() else {
            named.add(&message.sent);
            let source = &message.sent.src;
            let text = format!(
                "{node} received it from {source} at {}, but its read lacks it.",
                seconds(last)
            );
            return (!message.is_request())
                .then_some((text, Subject::Ended(message.sent.id, last)));
        };
        // An earlier kill may have lost what arrived before it.
        let since = self.kills(node, i64::MIN, last - 1).max();
        let first = arrivals
            .iter()
            .find(|(time, _)| since.is_none_or(|kill| *time > kill));
        let (arrived_at, message) = first.copied().unwrap_or((last, message));
        named.add(&message.sent);
        let source = if message.is_request() {
            "a client"
        } else {
            &message.sent.src
        };
        // Messages do not show which of these kills lost the value, if any did.
        let kills: BTreeSet<i64> = self.kills(node, last_had, until).collect();
        let in_restarts = self.kills_in_restarts(node, killed, until);
        let kills: Vec<i64> = kills.into_iter().chain(in_restarts).collect();
        let when = match kills.iter().max().filter(|_| kills.len() > 1) {
            Some(last) => format!("{} times, last at {}", kills.len(), seconds(*last)),
            None => format!("at {}", seconds(killed)),
        };
        let mut text = format!(
            "{node} received it from {source} at {}, and was killed {when}. ",
            seconds(arrived_at)
        );
        let arrival = Subject::Ended(message.sent.id, arrived_at);
        let in_vain = to_node.into_iter().filter(|message| {
            let mut dropped = message.dropped.iter();
            message.received.is_empty() && dropped.all(|(time, _)| *time >= killed)
        });
        let in_vain: Vec<&ValueMessage<'_>> = in_vain.collect();
        if !in_vain.is_empty() {
            text += &format!("{} ", self.attempts(node, until, &in_vain, named));
        }
        Some((text + &self.not_sent_again(path, named), arrival))
    }

    /// Describes what a node sent after a request with a value that no message between nodes shows.
    /// The messages may have the value in a form that only the nodes understand.
    fn in_no_message(
        &self,
        path: &Path<'_>,
        request: &ValueMessage<'_>,
        named: &mut Named,
    ) -> String {
        let node = path.node;
        let until = path.until;
        let origin = &*request.sent.dest;
        named.add(&request.sent);
        if let Some(text) = path.sent_too_late("", named) {
            return text;
        }
        let mut has_sent = false;
        let mut to_node = BTreeSet::new();
        let mut dropped = Vec::new();
        let later = self.journal.since(request.sent.time);
        for event in later.take_while(|event| event.time <= until) {
            if &*event.src != origin || is_client(&event.dest) {
                continue;
            }
            has_sent |= event.kind == EventKind::Send;
            match event.kind {
                EventKind::Send if &*event.dest == node => drop(to_node.insert(event.id)),
                EventKind::Drop(_) if to_node.contains(&event.id) => dropped.push(event.id),
                _ => {}
            }
        }
        named.messages.extend(dropped.first().or(to_node.first()));
        let dropped = dropped.len();
        let sent = match (to_node.len(), dropped) {
            (0, _) => format!("no message to {node}"),
            (1, 1) => format!("1 message to {node}, which was dropped"),
            (count, 0) => format!("{} to {node}", counted(count, "message")),
            (count, _) => format!("{count} messages to {node}, with {dropped} dropped"),
        };
        let mut text = if has_sent {
            format!(
                "No message between nodes shows it in plain form. {}",
                self.within_journal(until, &format!("{origin} then sent {sent}."))
            )
        } else {
            self.within_journal(until, &format!("{origin} sent it to no other node."))
        };
        if let Some(killed) = self.kills(origin, request.sent.time, until).max() {
            text += &format!(" {origin} was killed at {}.", seconds(killed));
        }
        text
    }

    /// Explains that no message carried the value to the node.
    fn never_sent(&self, path: &Path<'_>, named: &mut Named) -> (String, Subject) {
        let node = path.node;
        let until = path.until;
        let carrying = &path.carrying;
        let receivers: BTreeSet<&str> = carrying
            .iter()
            .filter(|message| !message.received.is_empty())
            .map(|message| &*message.sent.dest)
            .collect();
        named
            .nodes
            .extend(receivers.iter().map(|receiver| (*receiver).to_owned()));
        let too_late = path.sent_too_late("", named);
        let nobody = self.within_journal(
            until,
            &format!("no message to {node} shows it in plain form."),
        );
        let text = if receivers.is_empty() {
            let then = too_late.unwrap_or(capital(&nobody));
            format!("No other node got it, either. {then}")
        } else {
            let nobody = too_late.unwrap_or(nobody);
            let receivers: Vec<&str> = receivers.iter().copied().collect();
            format!("{} got it; {nobody}", listed(&receivers))
        };
        let arrived = carrying.iter().find(|message| !message.received.is_empty());
        // Nodes need not follow the topology, so any node that missed the value might have passed it on.
        let missed = carrying.iter().find(|message| {
            let dest: &str = &message.sent.dest;
            !message.dropped.is_empty() && !receivers.contains(dest) && !path.origins.contains(dest)
        });
        let Some(missed) = missed else {
            return (text, arrived.unwrap_or(&carrying[0]).arrival());
        };
        let mut in_vain = carrying.clone();
        in_vain.retain(|message| message.sent.dest == missed.sent.dest);
        let attempts = self.attempts(&missed.sent.dest, until, &in_vain, named);
        (format!("{attempts} {text}"), missed.sending())
    }

    /// Describes what happened to messages to the node, none of which arrived.
    fn attempts(
        &self,
        node: &str,
        until: i64,
        messages: &[&ValueMessage<'_>],
        named: &mut Named,
    ) -> String {
        let count = messages.len();
        let first = &messages[0].sent;
        let last = &messages[count - 1].sent;
        named.add(first);
        named.add(last);
        let until_last = seconds(last.time);
        let more = match count {
            1 => String::new(),
            2 if first.src == last.src => format!(" and at {until_last}"),
            2 => format!(", and {} did at {until_last}", last.src),
            _ => format!(
                ", and {} more messages followed until {until_last}",
                count - 1
            ),
        };
        let mut by_fate: BTreeMap<Fate, Vec<&ValueMessage<'_>>> = BTreeMap::new();
        for &message in messages {
            by_fate
                .entry(self.fate(node, until, message))
                .or_default()
                .push(message);
        }
        let mut fates = Vec::new();
        for (fate, alike) in by_fate {
            let what = match (count, alike.len()) {
                (1, _) => "the message".to_owned(),
                (2, 2) => "both messages".to_owned(),
                (all, times) if all == times => "all of them".to_owned(),
                (_, times) => format!("{times} of them"),
            };
            fates.push(self.describe_fate(fate, node, until, alike[0], &what));
        }
        let fates: Vec<&str> = fates.iter().map(String::as_str).collect();
        format!(
            "{} sent it to {node} at {}{more}, but {}.",
            first.src,
            seconds(first.time),
            listed(&fates)
        )
    }

    /// Returns what happened to a message that did not arrive.
    fn fate(&self, node: &str, until: i64, message: &ValueMessage<'_>) -> Fate {
        let Some((time, why)) = first_drop(message, until) else {
            return Fate::InFlight;
        };
        let sent = &message.sent;
        match why {
            Dropped::Partition => self
                .faults
                .iter()
                .position(|fault| fault.covers(time) && fault.cuts(&sent.src, node))
                .map_or(Fate::Partitioned, Fate::Fault),
            Dropped::Connection => Fate::Disconnected,
            Dropped::Down => Fate::Down,
            _ => self
                .faults
                .iter()
                .position(|fault| fault.covers(sent.time) && fault.changes.contains(&Change::Loss))
                .map_or(Fate::Lost, Fate::Fault),
        }
    }

    /// Describes the fate of some messages, with the details of the first one. `what` stands for them in the sentence.
    fn describe_fate(
        &self,
        fate: Fate,
        node: &str,
        until: i64,
        first: &ValueMessage<'_>,
        what: &str,
    ) -> String {
        let dropped = first_drop(first, until);
        match fate {
            Fate::Fault(index) => {
                let fault = self.faults[index].words();
                match dropped {
                    Some((_, Dropped::Partition)) => format!("{fault} dropped {what}"),
                    _ => format!("the network lost {what} during {fault}"),
                }
            }
            Fate::Disconnected => format!("a broken connection lost {what}"),
            Fate::Partitioned => format!("a partition dropped {what}"),
            Fate::Lost => format!("the network lost {what}"),
            Fate::Down => {
                let killed = dropped.and_then(|(time, _)| self.kills(node, i64::MIN, time).max());
                let killed = killed.map(|at| format!(", killed at {},", seconds(at)));
                format!(
                    "{node}{} was down when {what} arrived",
                    killed.unwrap_or_default()
                )
            }
            Fate::InFlight => format!("{what} had not arrived by {}", seconds(until)),
        }
    }

    /// Says that no later message had the value in time. Nodes may have repaired it in a form that only they understand.
    fn not_sent_again(&self, path: &Path<'_>, named: &mut Named) -> String {
        let never = format!("no later message to {} shows it in plain form.", path.node);
        let too_late = path.sent_too_late(" again", named);
        too_late.unwrap_or_else(|| capital(&self.within_journal(path.until, &never)))
    }

    /// Returns a sentence about something that did not happen, with the end of the journal if that
    /// matters.
    fn within_journal(&self, until: i64, sentence: &str) -> String {
        match self.journal_end {
            Some(journal_end) if journal_end < until => {
                format!(
                    "up to {}, as far as messages are kept, {sentence}",
                    seconds(journal_end)
                )
            }
            _ => sentence.to_owned(),
        }
    }

    /// Returns when a node was killed between two times.
    fn kills(&self, node: &str, from: i64, until: i64) -> impl Iterator<Item = i64> {
        let kills = self.faults.iter().filter(move |fault| fault.killed(node));
        let times = kills.map(|fault| fault.start);
        times.filter(move |time| (from..=until).contains(time))
    }

    /// Returns the times at which a node was killed while it restarted. No fault begins then.
    fn kills_in_restarts(&self, node: &str, from: i64, until: i64) -> impl Iterator<Item = i64> {
        let crashes = self.journal.crashes().iter();
        crashes
            .filter(move |event| event.node == node && event.crash.in_restart)
            .map(|event| event.time)
            .filter(move |time| (from..=until).contains(time))
    }
}

impl Path<'_> {
    /// Names the message that carried the value to the node too late, if one did.
    fn sent_too_late(&self, again: &str, named: &mut Named) -> Option<String> {
        let sent = self.too_late?;
        named.add(sent);
        Some(format!(
            "{} sent it to {}{again} only at {}, after the read had begun.",
            sent.src,
            self.node,
            seconds(sent.time)
        ))
    }
}

/// Returns when and why a message was first dropped, if that was by this time.
fn first_drop(message: &ValueMessage<'_>, until: i64) -> Option<(i64, Dropped)> {
    message
        .dropped
        .iter()
        .copied()
        .find(|(time, _)| *time <= until)
}

/// Returns the numbers of the messages to mark for a value that a node lacks.
fn marked(node: &str, requests: &[&ValueMessage<'_>], carrying: &[&ValueMessage<'_>]) -> Vec<u64> {
    let mut informed: BTreeSet<&str> = BTreeSet::new();
    let mut ids: Vec<u64> = requests.iter().map(|message| message.sent.id).collect();
    for message in carrying {
        let dest = &*message.sent.dest;
        let matters = carrying.len() <= MAX_MARKED
            || dest == node
            || !message.received.is_empty() && informed.insert(dest);
        if matters {
            ids.push(message.sent.id);
        }
    }
    ids.truncate(2 * MAX_MARKED);
    ids
}
