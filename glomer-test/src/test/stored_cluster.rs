//! Stores the run of a [`Cluster`](glomer_runtime::sim::Cluster) whose test fails.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use glomer_runtime::internal::{FailedCluster, FailureReport, OutageKind};
use glomer_runtime::sim::{EntryKind, Fate, Operation, command_for};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::stored_run;
use crate::checker::Availability;
use crate::drivers::node_errors::NodeErrors;
use crate::drivers::node_records::NodeRecords;
use crate::drivers::run::{Incident, Run};
use crate::edn::Edn;
use crate::engine::journal::{EventKind, Journal, TimerEvent};
use crate::engine::problem::{Problem, ProblemKind};
use crate::faults::Faults;
use crate::history::{History, Op, OpType, Process};
use crate::internal::period::FaultPeriod;
use crate::outcome::explanation::Explanation;
use crate::outcome::incident;
use crate::outcome::results::{Ending, Results};
use crate::outcome::verdicts::{WARNINGS, WHY, with_verdict};
use crate::stored::folder::NODE_LOGS;
use crate::stored::logs::write_records;
use crate::stored::observations::Observations;
use crate::stored::page_input::{FailedTurn, PageWriter, ReportInput, logs_of};
use crate::stored::summary::RunSummary;
use crate::stored::{events, exports, stand_in};
use crate::verdict::{Reason, Validity, Verdict};

inventory::submit! { FailureReport(|failed| Some(stored_run::store(|dir| write(dir, failed)))) }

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
    let logs = logs_of(failed.nodes)?;
    if let Some(records) = records(failed) {
        write_records(&records, &dir.join(NODE_LOGS), Duration::ZERO)?;
    }
    let mut run = Run::recorded(history(failed), journal(failed));
    run.violation = failed.violation.map(|violation| Incident {
        time: nanos(failed.now),
        node: violation.node.clone(),
        step: violation.step.clone(),
        states: violation.states.clone(),
        explains_itself: false,
    });
    let verdict = Verdict::new(false).because(reason(failed, &run));
    let seconds = run.end() as f64 / 1e9;
    let Run {
        history,
        journal,
        violation,
        ..
    } = run;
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
    let checked = with_verdict(verdict, &history, None::<Availability>);
    let why = Explanation::of_history([("workload", &checked.workload)]);
    let mut map = Edn::map([(WHY, why.to_edn().into()), ("valid?", false.into())]);
    if !warnings.is_empty() {
        map.insert(WARNINGS, Edn::vector(warnings.iter().map(String::as_str)));
    }
    let results = Results {
        validity: Validity::False,
        map,
        checked,
        why,
        warnings,
        asked_nothing: false,
        delivery: None,
        messages_per_operation: None,
    };
    let details: Vec<(&str, Edn)> = failed
        .outages
        .iter()
        .map(|outage| described(&outage.kind, failed.nodes))
        .collect();
    let faults = failed
        .outages
        .iter()
        .zip(&details)
        .map(|(outage, (kind, detail))| FaultPeriod {
            kind,
            start: nanos(outage.start),
            stop: outage.stop.map(nanos),
            detail: Some(detail),
        });
    let faults: Vec<FaultPeriod<'_>> = faults.collect();
    exports::write_results(dir, &results.map, Ending::Invalid)?;
    exports::write_history(dir, &history)?;
    events::write(dir, &journal, &faults, failed.nodes, &dir.join(NODE_LOGS))?;
    let summary = RunSummary {
        clock: Some("virtual".to_owned()),
        seed: Some(failed.seed),
        seconds: Some(seconds),
        test_command: Some(replay.clone()),
        findings: Some(Observations::of_turn(violation.clone())),
        ..RunSummary::of_results(WORKLOAD, failed.nodes, &history, &results)
    };
    summary.write(dir)?;
    let Some(pages) = PageWriter::registered() else {
        return Ok(());
    };
    let failed_turn = violation.map(|incident| FailedTurn {
        incident,
        breaks_invariant: true,
    });
    (pages.write)(
        dir,
        &ReportInput {
            workload: &stand_in::workload(WORKLOAD, Verdict::new(false)),
            options: &[
                ("nodes".to_owned(), failed.nodes.len().to_string()),
                ("clock".to_owned(), "virtual".to_owned()),
            ],
            seed: failed.seed,
            replay: &replay,
            problem: None,
            history: &history,
            nemesis: &Faults::none(),
            journal: &journal,
            results: &results,
            node_errors: &NodeErrors::default(),
            unrepeatable: None,
            ending: Ending::Invalid,
            logs: &logs,
            files: &exports::files_in(dir),
        },
        &History::default(),
        &faults,
        failed_turn.as_ref(),
    )
}

/// Returns why the test failed: its broken invariant, or its panic.
fn reason(failed: &FailedCluster<'_>, run: &Run) -> Reason {
    if let Some(violation) = failed.violation {
        let (message, place) = (violation.message.clone(), violation.place.clone());
        let problem = Problem::of(&violation.node, ProblemKind::Invariant { message, place });
        return incident::of_problem(run, &problem);
    }
    let test = thread::current().name().unwrap_or("test").to_owned();
    let headline = format!("{test} failed at {:?}", failed.now);
    let lines = failed.panic.iter().flat_map(|panic| panic.lines());
    lines.fold(Reason::new(headline), |reason, line| {
        reason.because(line, [])
    })
}

/// Returns the name and the value that the same fault has in a run of the command.
fn described(outage: &OutageKind, nodes: &[String]) -> (&'static str, Edn) {
    let node =
        |node: &usize, state: &str| Edn::Map(vec![(nodes[*node].as_str().into(), Edn::kw(state))]);
    let cut = |from: &[String], to: &[String]| -> Vec<(Edn, Edn)> {
        let from = Edn::vector(from.iter().map(String::as_str));
        to.iter()
            .map(|dest| (dest.as_str().into(), from.clone()))
            .collect()
    };
    let isolated = |cut| Edn::vector([Edn::kw("isolated"), Edn::Map(cut)]);
    match outage {
        OutageKind::OneWay([from, to]) => ("one-way-partition", isolated(cut(from, to))),
        OutageKind::Partition([one, other]) => (
            "partition",
            isolated([cut(other, one), cut(one, other)].concat()),
        ),
        OutageKind::Down(index) => ("kill", node(index, "killed")),
        OutageKind::Paused(index) => ("pause", node(index, "paused")),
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
        let [src, dest, body]: [Arc<str>; 3] = [src.into(), dest.into(), body.get().into()];
        journal.record(nanos(entry.at), kind, id, &src, &dest, &body);
    }
    // Timers without the messages around them would mislead.
    let first = failed.journal.entries().next().map(|entry| entry.at);
    let first = first.filter(|_| failed.journal.forgotten() > 0);
    for (at, node, what) in failed.timers.iter().filter(|it| Some(it.0) >= first) {
        journal.add_timer(TimerEvent {
            time: nanos(*at),
            node: failed.nodes[*node].clone(),
            what: what.clone(),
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
