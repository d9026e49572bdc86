//! Finds the messages that carried a value, and what happened to them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::{Sentence, Subject, capital, counted, listed};
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent, involves_client};
use glomer_engine::internal::period::{Change, FaultPeriod};
use glomer_runtime::driver::is_client;
use glomer_runtime::sim::Dropped;
use memchr::memmem;

use super::fields::ValueFields;
use super::journal_body::JournalBody;
use super::neighbours::NeighbourGraph;
use super::seconds;

/// Maximum number of messages that are marked for a value. If there are more, the marked ones are
/// those that first brought the value to a node, and those to the node that lacks it.
const MAX_MARKED: usize = 1_000;

/// The messages of a run.
pub(super) struct Messages<'a> {
    journal: &'a Journal,
    fields: &'a ValueFields,
    faults: &'a [FaultPeriod],
    /// The topology, if clients sent one to the nodes.
    neighbours: Option<NeighbourGraph>,
    /// The time of the last event in the journal, if later ones are missing.
    journal_end: Option<i64>,
    /// The values to explain, each with the messages that carried it.
    carrying: Vec<(Carried, Vec<ValueMessage<'a>>)>,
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

/// A message that carries a value.
struct ValueMessage<'a> {
    sent: Cow<'a, NetEvent>,
    /// When the message arrived. A duplicate arrives twice.
    received: Vec<i64>,
    dropped: Vec<(i64, Dropped)>,
    /// Whether the message replies to one of another type in which its receiver had sent the value,
    /// such as a confirmation.
    is_reply: bool,
}

impl ValueMessage<'_> {
    fn is_request(&self) -> bool {
        is_request(&self.sent)
    }

    fn sending(&self) -> Subject {
        Subject::Sent(self.sent.id)
    }

    /// Returns the first delivery or, without one, the sending.
    fn arrival(&self) -> Subject {
        let time = self.received.first();
        time.map_or(self.sending(), |time| Subject::Ended(self.sent.id, *time))
    }
}

fn is_request(event: &NetEvent) -> bool {
    is_client(&event.src)
}

/// Returns whether the text of a body may contain a value.
fn mentions(body: &str, value: &Edn) -> bool {
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == '-';
    match value {
        Edn::Int(number) => {
            let text = number.to_string();
            memmem::find_iter(body.as_bytes(), &text).any(|at| {
                !body[..at].ends_with(is_part) && !body[at + text.len()..].starts_with(is_part)
            })
        }
        // Programs may escape other characters.
        Edn::String(text) if text.chars().all(|c| c.is_ascii_alphanumeric()) => {
            memmem::find(body.as_bytes(), text.as_bytes()).is_some()
        }
        _ => true,
    }
}

/// Returns the time until which messages with a value matter, in ns.
fn until(what: &Carried) -> i64 {
    i64::try_from(what.until.as_nanos()).unwrap_or(i64::MAX)
}

impl<'a> Messages<'a> {
    /// Finds the messages that carried these values.
    pub(super) fn new(
        journal: &'a Journal,
        fields: &'a ValueFields,
        faults: &'a [FaultPeriod],
        wanted: Vec<Carried>,
    ) -> Self {
        let mut topologies = (journal.events().iter())
            .filter(|event| is_request(event) && event.body.contains("topology"));
        // Clients send the topology before everything else.
        let neighbours = topologies.next().and_then(|event| {
            NeighbourGraph::from_topology(JournalBody::parse(&event.body).field("topology")?)
        });
        let mut messages = Messages {
            journal,
            fields,
            faults,
            neighbours,
            journal_end: None,
            carrying: Vec::new(),
        };
        messages.carrying = messages.carrying(wanted);
        if journal.count() as u64 != journal.total() {
            messages.journal_end = Some(journal.last());
        }
        messages
    }

    /// Returns the messages with each value that were sent until its time: client requests, and
    /// messages between nodes and services. The first later one to the node that lacks the value
    /// follows.
    fn carrying(&self, wanted: Vec<Carried>) -> Vec<(Carried, Vec<ValueMessage<'a>>)> {
        let mut found: Vec<_> = wanted
            .into_iter()
            .map(|value| (value, Vec::new()))
            .collect();
        if found.is_empty() {
            return found;
        }
        // The indices of messages among those with the same value.
        let mut indices: HashMap<u64, Vec<(usize, usize)>> = HashMap::new();
        // The last message that each node received.
        let mut heard: HashMap<Arc<str>, u64> = HashMap::new();
        for event in self.journal.all() {
            match event.kind {
                EventKind::Send => {
                    let is_reply = involves_client(&event.src, &event.dest) && !is_request(&event);
                    if is_reply {
                        continue;
                    }
                    let question = heard
                        .get(&event.src)
                        .and_then(|id| indices.get(id))
                        .cloned();
                    let question = question.unwrap_or_default();
                    for (value, (what, messages)) in found.iter_mut().enumerate() {
                        let is_in_time = event.time <= until(what);
                        let may_be_next = *event.dest == what.node
                            && !is_request(&event)
                            && messages.last().is_none_or(|message: &ValueMessage<'_>| {
                                message.sent.time <= until(what)
                            });
                        if (is_in_time || may_be_next) && self.has(&event, &what.value) {
                            let question = question.iter().find(|(other, _)| *other == value);
                            let question = question.map(|(_, index)| &messages[*index].sent);
                            let is_reply =
                                question.is_some_and(|question| replies_to(&event, question));
                            if is_reply && !is_in_time {
                                continue;
                            }
                            let indices = indices.entry(event.id).or_default();
                            indices.push((value, messages.len()));
                            messages.push(ValueMessage {
                                sent: event.clone(),
                                received: Vec::new(),
                                dropped: Vec::new(),
                                is_reply,
                            });
                        }
                    }
                }
                kind => {
                    if kind == EventKind::Recv {
                        heard.insert(event.dest.clone(), event.id);
                    }
                    for (value, index) in indices.get(&event.id).into_iter().flatten() {
                        let message = &mut found[*value].1[*index];
                        match kind {
                            EventKind::Drop(why) => message.dropped.push((event.time, why)),
                            _ => message.received.push(event.time),
                        }
                    }
                }
            }
        }
        found
    }

    /// Returns when a node last sent a value between two times, including to a client.
    fn last_sent_by(&self, node: &str, wanted: &Edn, from: i64, until: i64) -> Option<i64> {
        let later = self.journal.since(from);
        let during = later.take_while(|event| event.time <= until);
        let sent = during.filter(|event| {
            event.kind == EventKind::Send && &*event.src == node && self.has(event, wanted)
        });
        sent.map(|event| event.time).last()
    }

    fn has(&self, event: &NetEvent, wanted: &Edn) -> bool {
        mentions(&event.body, wanted)
            && (self.fields).hold(&JournalBody::parse(&event.body), wanted)
    }

    /// Describes what happened to a value on its way to a node that lacks it, if the journal shows
    /// that. Also returns the numbers of the messages that carried the value, and adds the nodes that the
    /// sentences speak of to `nodes`.
    pub(super) fn describe(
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
        let (node, until, carrying) = (path.node, path.until, &path.carrying);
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
                "{node} received it from {source} at {}, but does not have it.",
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
        let mut text = format!(
            "{node} received it from {source} at {}, and lost it when it was killed at {}. ",
            seconds(arrived_at),
            seconds(killed)
        );
        let arrival = Subject::Ended(message.sent.id, arrived_at);
        let in_vain = to_node.into_iter().filter(|message| {
            let mut dropped = message.dropped.iter();
            message.received.is_empty() && dropped.all(|(time, _)| *time >= killed)
        });
        let in_vain: Vec<&ValueMessage<'_>> = in_vain.collect();
        if carrying.is_empty() && self.has_other_messages(node, killed, until) {
            text += &format!("No later message to {node} shows the value in plain form.");
            return Some((text, arrival));
        }
        if !in_vain.is_empty() {
            text += &format!("{} ", self.attempts(node, until, &in_vain, named));
        }
        Some((text + &self.not_sent_again(path, named), arrival))
    }

    /// Returns whether nodes or services sent anything to a node between two times.
    fn has_other_messages(&self, node: &str, from: i64, until: i64) -> bool {
        let later = self.journal.since(from);
        let mut during = later.take_while(|event| event.time <= until);
        during.any(|event| &*event.dest == node && !is_request(&event))
    }

    /// Describes what a node sent after a request with a value that no message between nodes shows.
    /// The messages may have the value in a form that only the nodes understand.
    fn in_no_message(
        &self,
        path: &Path<'_>,
        request: &ValueMessage<'_>,
        named: &mut Named,
    ) -> String {
        let (node, until, origin) = (path.node, path.until, &*request.sent.dest);
        named.add(&request.sent);
        if let Some(text) = path.sent_too_late("", named) {
            return text;
        }
        let (mut has_sent, mut to_node, mut dropped) = (false, BTreeSet::new(), Vec::new());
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
        if let Some(lost) = self.lost_on_its_way(path, named) {
            return lost;
        }
        let (node, until, carrying) = (path.node, path.until, &path.carrying);
        let receivers: BTreeSet<&str> = carrying
            .iter()
            .filter(|message| !message.received.is_empty())
            .map(|message| &*message.sent.dest)
            .collect();
        named
            .nodes
            .extend(receivers.iter().map(|receiver| (*receiver).to_owned()));
        let too_late = path.sent_too_late("", named);
        let nobody = self.within_journal(until, &format!("nobody sent it to {node}."));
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

    /// Explains that the value did not reach a node which would have passed it on. Returns `None`
    /// if a neighbour of this node had the value.
    fn lost_on_its_way(&self, path: &Path<'_>, named: &mut Named) -> Option<(String, Subject)> {
        let (node, until, carrying) = (path.node, path.until, &path.carrying);
        let distances = self.neighbours.as_ref()?.distances(node);
        let mut informed = path.origins.clone();
        let arrived =
            |message: &&&ValueMessage<'_>| message.received.iter().any(|time| *time <= until);
        informed.extend(
            carrying
                .iter()
                .filter(arrived)
                .map(|message| &*message.sent.dest),
        );
        if informed.iter().any(|node| distances.get(node) == Some(&1)) {
            return None;
        }
        let missed = carrying.iter().map(|message| &*message.sent.dest);
        let missed = missed.filter(|dest| !informed.contains(dest));
        let (_, nearest) = missed
            .filter_map(|node| Some((distances.get(node)?, node)))
            .min()?;
        let to_nearest = carrying
            .iter()
            .copied()
            .filter(|message| &*message.sent.dest == nearest);
        let to_nearest: Vec<&ValueMessage<'_>> = to_nearest.collect();
        let attempts = self.attempts(nearest, until, &to_nearest, named);
        let text = format!("{attempts} So {nearest} could not pass it on to {node}.");
        Some((text, to_nearest[0].sending()))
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
        let (first, last) = (&messages[0].sent, &messages[count - 1].sent);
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
        let mut fates: BTreeMap<usize, (String, usize)> = BTreeMap::new();
        for message in messages {
            let (rank, fate) = self.fate(node, until, message);
            let entry = fates.entry(rank).or_insert((fate, 0));
            entry.1 += 1;
        }
        let fates: Vec<String> = fates
            .into_values()
            .map(|(fate, times)| {
                let what = match (count, times) {
                    (1, _) => "the message".to_owned(),
                    (2, 2) => "both messages".to_owned(),
                    (all, times) if all == times => "all of them".to_owned(),
                    (_, times) => format!("{times} of them"),
                };
                fate.replace("{}", &what)
            })
            .collect();
        let fates: Vec<&str> = fates.iter().map(String::as_str).collect();
        format!(
            "{} sent it to {node} at {}{more}, but {}.",
            first.src,
            seconds(first.time),
            listed(&fates)
        )
    }

    /// Describes what happened to a message that did not arrive, with `{}` for the message. Also
    /// returns its rank among such descriptions.
    fn fate(&self, node: &str, until: i64, message: &ValueMessage<'_>) -> (usize, String) {
        let ended = message.dropped.iter().find(|(time, _)| *time <= until);
        let Some((time, why)) = ended else {
            let text = format!("{{}} had not arrived by {}", seconds(until));
            return (usize::MAX, text);
        };
        let src = &*message.sent.src;
        let active_fault = |of: &dyn Fn(&FaultPeriod) -> bool, when: i64| {
            let periods = self.faults.iter();
            periods
                .enumerate()
                .find(|(_, fault)| fault.covers(when) && of(fault))
        };
        let partitions = |fault: &FaultPeriod| fault.cuts(src, node);
        let loses = |fault: &FaultPeriod| fault.changes.contains(&Change::Loss);
        match why {
            Dropped::Partition => match active_fault(&partitions, *time) {
                Some((index, fault)) => (index, format!("{} dropped {{}}", fault.words())),
                None => (usize::MAX - 3, "a partition dropped {}".to_owned()),
            },
            Dropped::Loss if self.journal.is_disconnected(message.sent.id) => {
                (usize::MAX - 4, "a broken connection lost {}".to_owned())
            }
            Dropped::Loss => match active_fault(&loses, message.sent.time) {
                Some((index, fault)) => (
                    index,
                    format!("the network lost {{}} during {}", fault.words()),
                ),
                None => (usize::MAX - 2, "the network lost {}".to_owned()),
            },
            Dropped::Down => {
                let killed = self.kills(node, i64::MIN, *time).max();
                let killed = killed.map(|at| format!(", killed at {},", seconds(at)));
                let text = format!(
                    "{node}{} was down when {{}} arrived",
                    killed.unwrap_or_default()
                );
                (usize::MAX - 1, text)
            }
        }
    }

    /// Says that no node sent the value again in time, as far as the journal shows.
    fn not_sent_again(&self, path: &Path<'_>, named: &mut Named) -> String {
        let never = format!("nobody sent it to {} again.", path.node);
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

/// Returns whether a message goes back to the sender of another one, and has another type. A node
/// that only repeats what it received sends the same type.
fn replies_to(event: &NetEvent, question: &NetEvent) -> bool {
    let kind = |event: &NetEvent| JournalBody::parse(&event.body).kind;
    event.dest == question.src && kind(event) != kind(question)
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

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_engine::internal::period::Condition;

    use super::*;

    /// A journal under construction, with times in milliseconds.
    #[derive(Default)]
    struct Net(Journal, u64);

    impl Net {
        fn event(&mut self, ms: i64, kind: EventKind, way: (&str, &str), body: &str) {
            let [src, dest, body]: [Arc<str>; 3] = [way.0.into(), way.1.into(), body.into()];
            let time = ms * 1_000_000;
            self.0.record(time, kind, self.1, &src, &dest, &body);
        }

        /// Adds a message, with the time and kind of its end if it has one.
        fn message(
            &mut self,
            sent: i64,
            way: (&str, &str),
            body: &str,
            end: impl Into<Option<(i64, EventKind)>>,
        ) {
            self.1 += 1;
            self.event(sent, EventKind::Send, way, body);
            if let Some((at, kind)) = end.into() {
                self.event(at, kind, way, body);
            }
        }

        /// A client of `n0` adds 7.
        fn adding() -> Net {
            let mut net = Net::default();
            let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
            net.message(10, ("c4", "n0"), add, (10, EventKind::Recv));
            net
        }

        /// Returns the text about 7 on its way to n1 until 1 s. A fault kills these nodes at 0.4 s.
        fn explained(&self, killed: &[&str]) -> Option<String> {
            self.sentence(killed).map(|(text, _)| text)
        }

        fn sentence(&self, killed: &[&str]) -> Option<Sentence> {
            let kill = |node: &&str| FaultPeriod {
                start: 400_000_000,
                changes: vec![Change::Node((*node).to_owned(), Condition::Killed)],
                ..FaultPeriod::default()
            };
            let periods: Vec<FaultPeriod> = killed.iter().map(kill).collect();
            let what = Carried {
                value: 7.into(),
                node: "n1".to_owned(),
                until: Duration::from_secs(1),
            };
            let fields = ValueFields::new(&[], &self.0);
            let wanted = vec![what.clone()];
            let messages = Messages::new(&self.0, &fields, &periods, wanted);
            messages.describe(&what, &mut Vec::new()).0
        }
    }

    const SPREAD: &str = r#"{"type":"spread","seq":9,"values":[3,7]}"#;
    const TO_N1: (&str, &str) = ("n0", "n1");
    const KILLED: &[&str] = &["n1"];

    #[test]
    fn a_loss_on_a_broken_connection_is_explained() {
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","values":[7]}"#;
        net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
        net.0.add_disconnected(net.1);
        let text = net.explained(&[]).unwrap();
        assert!(text.contains("a broken connection lost"), "{text}");
    }

    #[test]
    fn a_message_in_flight_is_explained() {
        let mut net = Net::adding();
        let other = r#"{"type":"broadcast","message":3,"msg_id":4}"#;
        net.message(11, ("c5", "n0"), other, (11, EventKind::Recv));
        net.message(900, TO_N1, SPREAD, (1_100, EventKind::Recv));
        assert_eq!(
            net.explained(&[]).as_deref(),
            Some(
                "n0 sent it to n1 at 0.900 s, but the message had not arrived by 1.000 s. Nobody \
                 sent it to n1 again."
            )
        );
    }

    #[test]
    fn a_message_after_the_read_is_named() {
        let spread = r#"{"type":"spread","values":[7]}"#;
        let late = "only at 1.001 s, after the read had begun.";
        let mut net = Net::adding();
        net.message(1_001, TO_N1, spread, (1_002, EventKind::Recv));
        assert_eq!(net.explained(&[]), Some(format!("n0 sent it to n1 {late}")));
        let mut net = Net::adding();
        net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
        net.message(1_001, TO_N1, spread, (1_002, EventKind::Recv));
        net.message(1_500, TO_N1, spread, (1_502, EventKind::Recv));
        let lost = "n0 sent it to n1 at 0.020 s, but the network lost the message.";
        assert_eq!(
            net.explained(&[]),
            Some(format!("{lost} n0 sent it to n1 again {late}"))
        );
    }

    #[test]
    fn several_messages_are_grouped_by_their_fates() {
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","values":[7]}"#;
        net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
        net.message(
            40,
            ("n2", "n1"),
            spread,
            (50, EventKind::Drop(Dropped::Partition)),
        );
        net.message(500, TO_N1, spread, (510, EventKind::Drop(Dropped::Down)));
        assert_eq!(
            net.explained(KILLED).as_deref(),
            Some(
                "n0 sent it to n1 at 0.020 s, and 2 more messages followed until 0.500 s, but a \
                 partition dropped 1 of them, the network lost 1 of them and n1, killed at \
                 0.400 s, was down when 1 of them arrived. Nobody sent it to n1 again."
            )
        );
    }

    #[test]
    fn a_value_that_no_node_sent_to_this_one_is_explained() {
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","values":{"7":true}}"#;
        net.message(20, ("n0", "n2"), spread, (30, EventKind::Recv));
        assert_eq!(
            net.explained(&[]).as_deref(),
            Some("n2 got it; nobody sent it to n1.")
        );
    }

    #[test]
    fn a_value_is_followed_along_the_topology() {
        let mut net = Net::default();
        let topology = r#"{"type":"topology","topology":{"n0":["n2"],"n1":["n3"],"n2":["n0","n3"],"n3":["n1","n2"]}}"#;
        net.message(1, ("c1", "n0"), topology, (1, EventKind::Recv));
        let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
        net.message(10, ("c4", "n0"), add, (10, EventKind::Recv));
        let spread = r#"{"type":"spread","values":[7]}"#;
        net.message(
            20,
            ("n0", "n2"),
            spread,
            (30, EventKind::Drop(Dropped::Loss)),
        );
        let lost = "n0 sent it to n2 at 0.020 s, but the network lost the message.";
        assert_eq!(
            net.explained(&[]).unwrap(),
            format!("{lost} So n2 could not pass it on to n1.")
        );
        // A neighbour that has the value and does not send it is named, too.
        net.message(40, ("n0", "n3"), spread, (50, EventKind::Recv));
        assert_eq!(
            net.explained(&[]).unwrap(),
            format!("{lost} n3 got it; nobody sent it to n1.")
        );
    }

    #[test]
    fn a_count_is_not_taken_for_a_value() {
        let mut net = Net::adding();
        // The field `seq` held 6 before any client had sent a 6.
        let counted = r#"{"type":"ping","seq":6}"#;
        net.message(20, TO_N1, counted, (21, EventKind::Recv));
        let counted = r#"{"type":"ping","seq":7}"#;
        net.message(30, TO_N1, counted, (31, EventKind::Recv));
        assert_eq!(
            net.explained(&[]).as_deref(),
            Some("No message between nodes shows it in plain form. n0 then sent 2 messages to n1.")
        );
    }

    #[test]
    fn a_version_vector_is_not_taken_for_a_value() {
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","logs":{"n0":[7]}}"#;
        net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
        let digest = r#"{"type":"digest","lengths":{"n0":7},"log":{"ends":{"n1":7}}}"#;
        net.message(40, TO_N1, digest, (50, EventKind::Recv));
        assert_eq!(
            net.explained(&[]).unwrap(),
            "n0 sent it to n1 at 0.020 s, but the network lost the message. Nobody sent it to n1 again."
        );
    }

    #[test]
    fn a_dropped_message_may_have_the_value_in_another_form() {
        let mut net = Net::adding();
        assert_eq!(net.explained(&[]).unwrap(), "n0 sent it to no other node.");
        let bits = r#"{"type":"spread","values":"0x80"}"#;
        net.message(20, TO_N1, bits, (30, EventKind::Drop(Dropped::Partition)));
        assert_eq!(
            net.explained(&[]).unwrap(),
            "No message between nodes shows it in plain form. n0 then sent 1 message to n1, which \
             was dropped."
        );
    }

    #[test]
    fn a_value_that_arrived_and_is_missing_is_explained() {
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","values":[7]}"#;
        net.message(20, TO_N1, spread, (30, EventKind::Recv));
        assert_eq!(
            net.explained(&[]).as_deref(),
            Some("n1 received it from n0 at 0.030 s, but does not have it.")
        );
    }

    #[test]
    fn a_confirmation_is_not_taken_for_the_source_of_a_value() {
        let mut net = Net::default();
        let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
        net.message(10, ("c4", "n1"), add, (10, EventKind::Recv));
        let offer = r#"{"type":"offer","messages":[7]}"#;
        let confirm = r#"{"type":"confirm","messages":[7]}"#;
        net.message(20, ("n1", "n0"), offer, (30, EventKind::Recv));
        net.message(30, TO_N1, confirm, (40, EventKind::Recv));
        // The node is down when a second confirmation arrives.
        net.message(390, ("n1", "n0"), offer, (395, EventKind::Recv));
        net.message(395, TO_N1, confirm, (405, EventKind::Drop(Dropped::Down)));
        assert_eq!(
            net.explained(KILLED).as_deref(),
            Some(
                "n1 received it from a client at 0.010 s, and lost it when it was killed at 0.400 s. \
                 Nobody sent it to n1 again."
            )
        );
        // An offer could have brought the value back.
        net.message(500, TO_N1, offer, (510, EventKind::Drop(Dropped::Loss)));
        let text = net.explained(KILLED).unwrap();
        assert!(
            text.contains(" n0 sent it to n1 at 0.500 s, but the network lost the message. "),
            "{text}"
        );
    }

    #[test]
    fn a_sentence_is_about_the_message_that_it_names_first() {
        let subject = |net: &Net, killed: &[&str]| net.sentence(killed).unwrap().1[0];
        let spread = r#"{"type":"spread","values":[7]}"#;
        let lost = EventKind::Drop(Dropped::Loss);
        let mut net = Net::adding();
        assert_eq!(subject(&net, &[]), Subject::Ended(1, 10_000_000));
        net.message(20, ("n0", "n2"), spread, (30, EventKind::Recv));
        assert_eq!(subject(&net, &[]), Subject::Ended(2, 30_000_000));
        net.message(40, TO_N1, spread, (50, lost));
        net.message(60, ("n2", "n0"), spread, (70, lost));
        assert_eq!(subject(&net, &[]), Subject::Sent(3));
        net.message(80, TO_N1, spread, (90, EventKind::Recv));
        net.event(95, EventKind::Recv, TO_N1, spread);
        assert_eq!(subject(&net, &[]), Subject::Ended(5, 95_000_000));
        assert_eq!(subject(&net, KILLED), Subject::Ended(5, 90_000_000));
    }

    /// For example in a bitmap.
    #[test]
    fn a_value_in_an_unknown_encoding_is_not_explained() {
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","values":"gA=="}"#;
        net.message(20, ("n0", "n2"), spread, (30, EventKind::Recv));
        let read = r#"{"type":"read_ok","messages":[7],"in_reply_to":8}"#;
        net.message(40, ("n2", "c9"), read, (40, EventKind::Recv));
        assert_eq!(net.explained(&[]), None);
    }

    #[test]
    fn a_value_is_followed_in_a_long_journal() {
        let mut net = Net::default();
        for _ in 0..60_000 {
            net.message(5, ("n2", "n0"), r#"{"type":"ping"}"#, None);
        }
        let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
        net.message(10, ("c4", "n0"), add, (10, EventKind::Recv));
        let spread = r#"{"type":"spread","values":[17,7]}"#;
        net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
        assert_eq!(
            net.explained(&[]).as_deref(),
            Some(
                "n0 sent it to n1 at 0.020 s, but the network lost the message. Nobody sent it to \
                 n1 again."
            )
        );
    }

    #[test]
    fn the_end_of_the_journal_is_named_where_it_matters() {
        let fill = |net: &mut Net| {
            let body: Arc<str> = "x".repeat(Journal::EXCERPT_BYTES).into();
            let [src, dest]: [Arc<str>; 2] = ["n2".into(), "n0".into()];
            while net.0.events().len() as u64 == net.0.total() {
                net.1 += 1;
                (net.0).record(500_000_000, EventKind::Send, net.1, &src, &dest, &body);
            }
        };
        let mut net = Net::adding();
        let spread = r#"{"type":"spread","values":[7]}"#;
        net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
        fill(&mut net);
        assert_eq!(
            net.explained(&[]).as_deref(),
            Some(
                "n0 sent it to n1 at 0.020 s, but the network lost the message. Up to 0.500 s, as \
                 far as messages are kept, nobody sent it to n1 again."
            )
        );
        let mut late = Net::default();
        fill(&mut late);
        let kept = late.0.events().len();
        assert_eq!(
            late.explained(&[]),
            Some(format!(
                "Its fate is unknown: the journal has only the first {kept} events of the network, up \
                 to 0.500 s."
            ))
        );
    }
}
