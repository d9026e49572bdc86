//! Stores the run of a [`Cluster`](glomer_runtime::sim::Cluster) whose test fails.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use glomer_checkers_core::checker::Availability;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op, OpType, Process};
use glomer_checkers_core::internal::Name;
use glomer_checkers_core::verdict::{Reason, Verdict};
use glomer_engine::internal::drivers::node_records::NodeRecords;
use glomer_engine::internal::drivers::run::{Incident, Run};
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent, TimerEvent};
use glomer_engine::internal::engine::problem::{Problem, ProblemKind};
use glomer_engine::internal::engine::steps::Step;
use glomer_engine::internal::period::{Change, Condition, FaultPeriod};
use glomer_runtime::internal::{FailedCluster, FailureReport, OutageKind};
use glomer_runtime::sim::{EntryKind, Fate, Operation, command_for};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::stored_run;
use crate::checks::verdicts::{WARNINGS, WHY, with_verdict};
use crate::explanation::{Explanation, problem_reason};
use crate::log_files::write_records;
use crate::report::results::Results;
use crate::stored::folder::NODE_LOGS;
use crate::stored::observations::Observations;
use crate::stored::page_input::ReportInput;
use crate::stored::summary::RunSummary;
use crate::stored::{save, stand_in};

inventory::submit! {
    FailureReport(|failed| {
        let dir = stored_run::folder(None);
        Some(stored_run::store(dir.as_deref(), |dir| write(dir, failed).map(|()| dir.to_owned())))
    })
}

const KEEP_ALL: &str = "To keep all events, call `.record_all()` before `.start()`.";

/// Stands for the workload, which a test of a cluster lacks.
const WORKLOAD: &str = "cluster";

/// A message as a node writes it.
#[derive(Deserialize)]
struct Line<'a> {
    #[serde(borrow)]
    body: &'a RawValue,
}

fn write(dir: &Path, failed: &FailedCluster<'_>) -> io::Result<()> {
    if let Some(records) = records(failed) {
        write_records(&records, &dir.join(NODE_LOGS), Duration::ZERO)?;
    }
    let mut run = Run::recorded(history(failed), journal(failed));
    add_requests(&mut run, failed.operations);
    run.violation = failed.violation.map(|violation| {
        Incident::new(
            nanos(failed.now),
            violation.node.clone(),
            violation.step.clone(),
            violation.states.clone(),
        )
    });
    let verdict = Verdict::new(false).because(reason(failed, &run));
    // Without the first messages, a command for another fate would have the wrong number.
    let (replay, warnings) = match failed.journal.forgotten() {
        0 => (command_for(failed.seed), Vec::new()),
        count => (
            String::new(),
            vec![format!(
                "The page lacks the first {count} events. {KEEP_ALL}"
            )],
        ),
    };
    let checked = with_verdict(verdict, &run.history, None::<Availability>);
    let why = Explanation::of_history([("workload", &checked.workload)]);
    let mut map = Edn::map([(WHY, why.to_edn().into()), ("valid?", false.into())]);
    if !warnings.is_empty() {
        map.insert(WARNINGS, Edn::vector(warnings.iter().map(String::as_str)));
    }
    let results = Results {
        map,
        ..Results::of_history(&run.history, &checked, why, warnings)
    };
    let summary = RunSummary {
        clock: Some("virtual".to_owned()),
        seed: Some(failed.seed),
        seconds: Some(run.end() as f64 / 1e9),
        test_command: Some(replay.clone()),
        findings: Some(Observations::unjudged(run.violation.clone(), None)),
        ..RunSummary::from_results(WORKLOAD, failed.nodes, &run.history, &results)
    };
    let workload = stand_in::workload(WORKLOAD, Verdict::new(false));
    let input = ReportInput {
        options: &summary.described(),
        seed: failed.seed,
        replay: &replay,
        is_virtual: true,
        nodes: failed.nodes,
        ..ReportInput::new(&workload, &run, &results)
    };
    save::run(dir, &input, &summary)
}

/// Notes which message is the request of each operation. Its `msg_id` makes it unique for its client.
fn add_requests(run: &mut Run, operations: &[Operation]) {
    let invocations = run.history.0.iter().filter(|op| op.kind == OpType::Invoke);
    let requests = operations.iter().map(|op| (&*op.client, &*op.request));
    let indices: HashMap<(&str, &str), usize> =
        requests.zip(invocations.map(|op| op.index)).collect();
    let sent = run
        .journal
        .events()
        .iter()
        .filter(|event| event.kind == EventKind::Send);
    let found =
        sent.filter_map(|event| Some((event.id, *indices.get(&(&*event.src, &*event.body))?)));
    for (message, operation) in found.collect::<Vec<(u64, usize)>>() {
        run.journal.add_request(message, operation);
    }
}

/// Returns why the test failed: its broken invariant, or its panic.
fn reason(failed: &FailedCluster<'_>, run: &Run) -> Reason {
    if let Some(violation) = failed.violation {
        let message = violation.message.clone();
        let place = violation.place.clone();
        let problem = Problem::of(&violation.node, ProblemKind::Invariant { message, place });
        return problem_reason(run, &problem);
    }
    let test = thread::current().name().unwrap_or("test").to_owned();
    let headline = format!("{test} failed at {:?}", failed.now);
    let lines = failed.panic.iter().flat_map(|panic| panic.lines());
    lines.fold(Name::FailedCheck.reason(headline), |reason, line| {
        reason.because(line, [])
    })
}

/// Returns the name, the changes and the value that the same fault has in a run of the command.
fn described(outage: &OutageKind, nodes: &[String]) -> (&'static str, Vec<Change>, Edn) {
    let node = |kind, index: usize, condition: Condition| {
        let value = Edn::Map(vec![(
            nodes[index].as_str().into(),
            Edn::kw(condition.name()),
        )]);
        (
            kind,
            vec![Change::Node(nodes[index].clone(), condition)],
            value,
        )
    };
    let partition = |kind, ways: &[(&[String], &[String])]| {
        let links = ways
            .iter()
            .flat_map(|(from, to)| to.iter().map(|dest| (dest.clone(), from.to_vec())));
        let map = links.clone().map(|(dest, from)| (dest.into(), from.into()));
        let value = Edn::vector([Edn::kw("isolated"), Edn::Map(map.collect())]);
        (
            kind,
            links.map(|(dest, from)| Change::Cut(dest, from)).collect(),
            value,
        )
    };
    match outage {
        OutageKind::OneWay([from, to]) => partition("one-way-partition", &[(from, to)]),
        OutageKind::Partition([one, other]) => {
            partition("partition", &[(other, one), (one, other)])
        }
        OutageKind::Down(index) => node("kill", *index, Condition::Killed),
        OutageKind::Paused(index) => node("pause", *index, Condition::Paused),
    }
}

fn nanos(time: Duration) -> i64 {
    i64::try_from(time.as_nanos()).unwrap_or(i64::MAX)
}

fn journal(failed: &FailedCluster<'_>) -> Journal {
    let mut journal = Journal::default();
    for entry in failed.journal.entries() {
        let (kind, id, src, dest, line) = match entry.what {
            EntryKind::Sent {
                id,
                src,
                dest,
                line,
            } => (EventKind::Send, id, src, dest, line),
            EntryKind::Arrived {
                id,
                src,
                dest,
                line,
                fate,
            } => {
                let kind = match fate {
                    Fate::Delivered => EventKind::Recv,
                    Fate::Dropped(why) => EventKind::Drop(why),
                };
                (kind, id, src, dest, line)
            }
            _ => continue,
        };
        let Ok(Line { body }) = serde_json::from_str(&line) else {
            continue;
        };
        let message = [src, dest, body.get()].map(Arc::from);
        journal.record(NetEvent::new(nanos(entry.at), kind, id, message));
    }
    // Timers without the messages around them would mislead.
    let first = if failed.journal.forgotten() > 0 {
        failed.journal.entries().next().map(|entry| entry.at)
    } else {
        None
    };
    for (at, node, step) in failed.timers.iter().filter(|timer| Some(timer.0) >= first) {
        let time = nanos(*at);
        let node = &failed.nodes[*node];
        if !step.continues
            && let Some(timer) = TimerEvent::of_step(time, node, step)
        {
            journal.add_timer(timer);
        }
        // A cluster does not number its messages for the nodes, so only this step says more than its timer.
        if step.breaks_invariant {
            journal.steps.push(Step {
                time,
                node: node.clone(),
                timers: Vec::from_iter(journal.timers().len().checked_sub(1)),
                breaks_invariant: true,
                ..Step::default()
            });
        }
    }
    for (at, node, crash) in &failed.crashes {
        journal.add_crash(nanos(*at), failed.nodes[*node].clone(), crash.clone());
    }
    for outage in &failed.outages {
        let (kind, changes, detail) = described(&outage.kind, failed.nodes);
        journal.faults_mut().push(FaultPeriod {
            kind: kind.to_owned(),
            start: nanos(outage.start),
            stop: outage.stop.map(nanos),
            changes,
            amounts: Vec::new(),
            repair: None,
            detail: Some(detail),
        });
    }
    journal
}

/// Returns the requests and replies of the test, and its faults.
fn history(failed: &FailedCluster<'_>) -> History {
    let mut ops = Vec::new();
    let mut clients: Vec<&str> = Vec::new();
    for operation in failed.operations {
        let known = clients.iter().position(|name| *name == &*operation.client);
        let process = known.unwrap_or_else(|| {
            clients.push(&operation.client);
            clients.len() - 1
        });
        add_operation(&mut ops, Process::Client(process as u64), operation);
    }
    for entry in failed.journal.entries() {
        if let EntryKind::Fault(text) = entry.what {
            let mut op = Op::new(OpType::Info, Process::Nemesis, "fault", text.into());
            op.time = nanos(entry.at);
            ops.push(op);
        }
    }
    ops.sort_by_key(|op| op.time);
    for (index, op) in ops.iter_mut().enumerate() {
        op.index = index;
    }
    History(ops)
}

fn add_operation(ops: &mut Vec<Op>, process: Process, operation: &Operation) {
    let (f, value) = parts(&operation.request);
    let mut invoked = Op::new(OpType::Invoke, process, f.clone(), value.clone());
    invoked.time = nanos(operation.invoked);
    ops.push(invoked);
    let (Some(result), Some(at)) = (&operation.result, operation.completed) else {
        return;
    };
    let (kind, value, error) = match result {
        Ok(reply) => match parts(reply).1 {
            Edn::Nil => (OpType::Ok, value, None),
            reply => (OpType::Ok, reply, None),
        },
        Err(error) if error.code() == 0 => (OpType::Info, value, Some("net-timeout".into())),
        Err(error) if error.is_definite() => (OpType::Fail, value, Some(error.to_string().into())),
        Err(error) => (OpType::Info, value, Some(error.to_string().into())),
    };
    let mut completed = Op::new(kind, process, f, value);
    completed.time = nanos(at);
    completed.error = error;
    ops.push(completed);
}

/// Returns the type of a body, and its fields: the value of a single one, or a map.
fn parts(body: &str) -> (String, Edn) {
    let body = Edn::from_json(body).unwrap_or(Edn::Nil);
    let kind = body.get("type").and_then(Edn::name).unwrap_or_default();
    let fields = body.as_map().unwrap_or_default().iter();
    let fields = fields.filter(|(name, _)| {
        !["type", "msg_id", "in_reply_to"].contains(&name.name().unwrap_or_default())
    });
    let mut fields: Vec<(Edn, Edn)> = fields.cloned().collect();
    let value = match fields.len() {
        0 => Edn::Nil,
        1 => fields.remove(0).1,
        _ => Edn::Map(fields),
    };
    (kind.to_owned(), value)
}

/// Returns the logs and states of the nodes.
fn records(failed: &FailedCluster<'_>) -> Option<NodeRecords> {
    let mut records = NodeRecords::new(failed.nodes)?;
    for entry in failed.journal.entries() {
        if let EntryKind::Logged { node, record } = entry.what {
            let node = failed.nodes.iter().position(|name| name == node)?;
            records.log(node, entry.at, record);
        }
    }
    for (at, node, state) in &failed.states {
        records.states.record(*node, *at, state.clone());
    }
    Some(records)
}
