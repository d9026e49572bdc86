//! The record is what happened: events, diagram and page have the order in which a witness read and wrote.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Trial;
use crate::laws::catalogue::{Behaviour, Source};
use crate::laws::page::Page;
use crate::laws::stored::{Message, Stored, list, number, time};
use crate::laws::tally::{Check, Tally};

/// A line in the log of a witness.
#[derive(Debug)]
enum Entry {
    Started,
    Read(Value),
    Wrote(Value),
}

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let node = trial.case.node;
    let is_silent = trial.case.way.is_test() && node.behaviour == Behaviour::Idle;
    if node.source != Source::Witness || is_silent {
        return;
    }
    for run in trial.runs() {
        let mut arrows = Page::new(run).arrows;
        arrows.retain(|arrow| arrow.is_received);
        arrows.sort_by_key(|arrow| arrow.steps.1);
        let cut: Vec<u64> = cut_turn(trial, run);
        let on_page = arrows.iter().map(|arrow| arrow.id);
        let on_page: Vec<u64> = on_page.filter(|id| !cut.contains(id)).collect();
        for node in &run.nodes {
            let log = log(run, node);
            check_init(node, &log, tally);
            let problem = compare_events(run, node, &log, &cut).err();
            tally.check(Check::EventsHaveOrderOfNode, problem.is_none(), || {
                format!("{}: {node} {}", run.folder.display(), problem.unwrap())
            });
            check_arrivals(Check::PageHasOrderOfNode, run, node, &on_page, tally);
        }
    }
    if let Some((run, diagram)) = trial.smallest().zip(trial.diagram()) {
        let arrivals = diagram.rows.iter().filter(|(_, arrives)| *arrives);
        let ids: Vec<u64> = arrivals.map(|(id, _)| *id).collect();
        for node in &run.nodes {
            check_arrivals(Check::DiagramHasOrderOfNode, run, node, &ids, tally);
        }
    }
}

/// Returns the messages of the last moment of a run that ended early, as after an interruption or a broken
/// invariant. Its nodes may end before they read them.
fn cut_turn(trial: &Trial<'_>, run: &Stored) -> Vec<u64> {
    let ended_early: bool = trial.outcome.code == 255 || !run.results["problem"].is_null();
    if !ended_early {
        return Vec::new();
    }
    let received = run
        .events
        .iter()
        .filter(|event| event["event"] == "receive");
    let last: Option<i64> = received.clone().map(time).max();
    let cut = received.filter(|event| Some(time(event)) == last);
    cut.map(|event| number(&event["id"])).collect()
}

/// Returns the times of the turns in which a node was killed, each with the messages that never left.
fn killed_turns<'a>(run: &'a Stored, node: &str) -> BTreeMap<i64, &'a [Value]> {
    let message = |event: &Value| &run.messages[&number(&event["id"])];
    let crashes = run.events("crash");
    crashes
        .filter(|event| event["node"] == node && !event["crash"]["after"].is_null())
        .filter_map(|crash| {
            let sent = run
                .events("send")
                .filter(|event| message(event).src == node);
            let received = run
                .events("receive")
                .filter(|event| message(event).dest == node);
            let steps = sent.chain(received).map(time);
            let turn = steps.filter(|step| *step <= time(crash)).max()?;
            Some((turn, list(&crash["crash"]["unsent"])))
        })
        .collect()
}

fn log(run: &Stored, node: &str) -> Vec<Entry> {
    let message = |json: &str| serde_json::from_str(json).unwrap();
    let entry = |line: &str| match line.split_at_checked(2) {
        Some(("< ", json)) => Some(Entry::Read(message(json))),
        Some(("> ", json)) => Some(Entry::Wrote(message(json))),
        _ => (line == "started").then_some(Entry::Started),
    };
    let log = run.read(&format!("node-logs/{node}.log"));
    log.lines().filter_map(entry).collect()
}

fn check_init(node: &str, log: &[Entry], tally: &mut Tally) {
    for pair in log.windows(2) {
        if let [Entry::Started, Entry::Read(first)] = pair {
            tally.check(Check::InitIsFirst, first["body"]["type"] == "init", || {
                format!("After a start, {node} first read {first}")
            });
        }
    }
}

/// Returns whether a witness means this message. The witness of a `Test` logs only some fields.
fn is_same(logged: &Value, message: &Message) -> bool {
    let mut fields = logged["body"].as_object().expect("a body").iter();
    logged["src"] == message.src
        && (logged["dest"].is_null() || logged["dest"] == message.dest)
        && fields.all(|(name, value)| message.body[name] == *value)
}

/// Compares the events of a node with its log. A turn may have several messages, so the events of one moment
/// may have all reads before the writes.
///
/// A kill inside a turn keeps a traced node from reading the rest of it. Another node finishes the turn, and the crash
/// must list what it then wrote.
fn compare_events(run: &Stored, node: &str, log: &[Entry], cut: &[u64]) -> Result<(), String> {
    let events = run.events.iter().enumerate();
    let of_node = |kind: &'static str, end: fn(&Message) -> &str| {
        let events = events
            .clone()
            .filter(move |(_, event)| event["event"] == kind);
        let events =
            events.map(|(index, event)| (index, time(event), &run.messages[&number(&event["id"])]));
        events.filter(move |(_, _, message)| end(message) == node)
    };
    let mut received = of_node("receive", |message| &message.dest).peekable();
    // The network sends this message in the name of a node.
    let sent = of_node("send", |message| &message.src);
    let mut sent = sent
        .filter(|(_, _, message)| message.body["type"] != "reconnected")
        .peekable();
    let killed = killed_turns(run, node);
    let is_cut = |index: usize| cut.contains(&number(&run.events[index]["id"]));
    let mut last_read = 0;
    let mut now = i64::MIN;
    // The end of the log ends a life, too.
    for entry in log.iter().chain([&Entry::Started]) {
        let is_unsent = |logged: &Value| {
            let message = json!([logged["body"]["type"], logged["dest"]]);
            killed
                .get(&now)
                .is_some_and(|unsent| unsent.contains(&message))
        };
        let has_sent_all = sent.peek().is_none_or(|(_, time, _)| *time > now);
        let (logged, event) = match entry {
            Entry::Started => {
                while received
                    .next_if(|(_, time, _)| *time == now && killed.contains_key(time))
                    .is_some()
                {}
                continue;
            }
            Entry::Wrote(logged) if has_sent_all && is_unsent(logged) => continue,
            Entry::Read(logged) => (logged, received.next()),
            Entry::Wrote(logged) => (logged, sent.next()),
        };
        // The end of a run may cut the last turn short.
        let Some((index, time, message)) = event else {
            // Some workloads have no final phase that such a run could lack.
            let is_last_turn = !cut.is_empty() && received.all(|(index, ..)| is_cut(index));
            return if is_last_turn || run.summary["lacks_final_phase"] == true {
                Ok(())
            } else {
                Err(format!("logged {entry:?}, which has no event"))
            };
        };
        if !is_same(logged, message) {
            return Err(format!("logged {logged} where the events have {message:?}"));
        }
        if time < now || index < last_read {
            return Err(format!("logged {logged} later than its event at {time} ns"));
        }
        now = time;
        if matches!(entry, Entry::Read(_)) {
            last_read = index;
        }
    }
    match received.find(|(index, ..)| !is_cut(*index)) {
        Some((_, time, message)) if run.summary["lacks_final_phase"] != true => {
            Err(format!("never read {message:?}, received at {time} ns"))
        }
        _ => Ok(()),
    }
}

/// Checks that a node read those of these messages that went to it, in this order. `compare_events` checks the
/// turns in which it was killed.
fn check_arrivals(check: Check, run: &Stored, node: &str, ids: &[u64], tally: &mut Tally) {
    let log = log(run, node);
    let mut entries = log.iter();
    let killed = killed_turns(run, node);
    let in_killed_turns: Vec<u64> = run
        .events("receive")
        .filter(|event| killed.contains_key(&time(event)))
        .map(|event| number(&event["id"]))
        .collect();
    let shown = ids
        .iter()
        .filter(|id| !in_killed_turns.contains(id))
        .map(|id| (id, &run.messages[id]));
    for (id, message) in shown.filter(|(_, message)| message.dest == node) {
        let is_read =
            entries.any(|entry| matches!(entry, Entry::Read(read) if is_same(read, message)));
        tally.check(check, is_read, || {
            let folder = run.folder.display();
            format!(
                "{folder}: {node} did not read #{id} {} at that place",
                message.body
            )
        });
    }
}
