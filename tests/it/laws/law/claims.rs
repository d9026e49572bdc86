//! A claim such as "no later message shows it" holds.

use std::collections::BTreeSet;

use serde_json::Value;

use super::Trial;
use super::printed::{NO_SHRINKING, without_shrinking};
use crate::laws::child;
use crate::laws::folder::quoted;
use crate::laws::stored::{Message, Stored, list, number, time};
use crate::laws::tally::{Check, Tally};
use crate::laws::terminal::{self, Claim, ROUNDING};

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    for run in trial.runs() {
        check_trails(run, tally);
        for line in run.why_lines() {
            for claim in terminal::claims(line) {
                let check = match claim {
                    Claim::Sent(..) => Check::MessageWasSent,
                    Claim::NotSentTo(..) | Claim::NotSentBy(_) => Check::MessageWasNotSent,
                    _ => Check::OperationIsAsCited,
                };
                if let Some(holds) = holds(&claim, run) {
                    tally.check(check, holds, || {
                        let folder = run.folder.display();
                        let why = run.why_lines().join("\n");
                        format!("The files of {folder} refute {claim:?} in:\n{why}")
                    });
                }
            }
        }
    }
    check_remedy(trial, tally);
}

/// Replays the stored smallest run with the change that `glomer explain` prints.
fn check_remedy(trial: &Trial<'_>, tally: &mut Tally) -> Option<()> {
    let run = trial.smallest()?;
    let change = run.summary["remedy"].as_str()?;
    let explained = trial.sandbox.run_on("explain", &run.folder, "");
    let text = &explained.text;
    let (check, changed) = if let Some(variables) = terminal::what_if_variables(text) {
        let file = quoted(run.folder.join("schedule.json").to_str()?);
        let variables = format!(
            "{NO_SHRINKING} {variables} {}={file}",
            child::ADDED_SCHEDULE
        );
        (
            Check::ChangeMakesTestPass,
            trial.sandbox.run_test(&variables),
        )
    } else {
        let command = without_shrinking(terminal::commands(text, "test").first().expect(text));
        (Check::ChangeMakesRunValid, trial.sandbox.run(&command))
    };
    tally.check(check, changed.code == 0 && text.contains(change), || {
        format!("{}\n{}", trial.outcome.shown(), changed.shown())
    });
    Some(())
}

/// A trail comes from a replay, but its messages must be those of the stored run.
fn check_trails(run: &Stored, tally: &mut Tally) {
    let trails = run.summary["trails"].as_array().into_iter().flatten();
    for row in trails.flat_map(|trail| list(&trail["rows"])) {
        let turn = &row["turn"];
        let Some(id) = turn["message"]["id"].as_u64() else {
            continue;
        };
        let end = if row["event"]["type"] == "missed" {
            "drop"
        } else {
            "receive"
        };
        let message = &run.messages[&id];
        let holds = turn["node"] == message.dest
            && turn["message"]["src"] == message.src
            && run
                .events(end)
                .any(|event| event["id"] == id && event["time"].as_i64() <= turn["time"].as_i64());
        tally.check(Check::TrailHasRealTurns, holds, || {
            format!("The events of {} refute {row}", run.folder.display())
        });
    }
}

/// Returns whether a claim holds, or `None` if the files cannot show that.
pub(super) fn holds(claim: &Claim, run: &Stored) -> Option<bool> {
    let mut operations = run.operations.iter().chain(&run.probes);
    let is_near = |exact: i64, stated: &i64| (exact - stated).abs() <= ROUNDING;
    let fits =
        |given: &Option<String>, value: &str| given.as_ref().is_none_or(|given| given == value);
    Some(match claim {
        Claim::NoneSucceeded(f) => !run.operations.iter().any(|op| op.is_ok() && op.f == *f),
        Claim::NoOperation => run.operations.is_empty(),
        Claim::NotServed(node, index) => {
            operations.any(|op| op.index == *index && op.node == *node && !op.is_ok())
        }
        Claim::FaultNeverBegan(fault) => {
            let final_crash = &run.summary["findings"]["epilogue"]["power_loss"];
            run.events("fault")
                .all(|event| event["fault"] != *fault || event["time"] == *final_crash)
        }
        Claim::FaultHadNoEffect(fault) => !had_effect(fault, run)?,
        Claim::OperationAt(index, time, node) => operations.any(|op| {
            let is_then = is_near(op.began, time) || op.ended.is_some_and(|end| is_near(end, time));
            op.index == *index && is_then && fits(node, &op.node)
        }),
        Claim::Sent(src, dest, time) => carriers(run)?.any(|message| {
            message.src == *src && message.dest == *dest && is_near(message.sent, time)
        }),
        Claim::NotSentTo(node, after) => {
            !carriers(run)?.any(|message| message.dest == *node && message.sent > *after)
        }
        Claim::NotSentBy(node) => !carriers(run)?.any(|message| message.src == *node),
    })
}

/// Returns the messages between nodes that have the lost value.
fn carriers(run: &Stored) -> Option<impl Iterator<Item = &Message>> {
    fn has(json: &Value, value: u64) -> bool {
        match json {
            Value::Array(items) => items.iter().any(|item| *item == value || has(item, value)),
            Value::Object(fields) => fields.values().any(|field| has(field, value)),
            _ => false,
        }
    }
    let value = terminal::lost_value(run.why_lines().first()?)?;
    let is_between_nodes =
        |message: &&Message| run.is_node(&message.src) && run.is_node(&message.dest);
    let messages = run.messages.values().filter(is_between_nodes);
    // In the messages of Raft, other numbers look like values.
    let is_plain = messages
        .clone()
        .all(|message| message.body["term"].is_null());
    is_plain.then(|| messages.filter(move |message| has(&message.body, value)))
}

/// Returns whether a fault affected a message, or `None` if another fault may have done the same.
fn had_effect(fault: &str, run: &Stored) -> Option<bool> {
    let began = |names: &[&str]| {
        let mut faults = run.events("fault");
        faults.any(|event| {
            event["fault"] != fault && names.iter().any(|name| event["fault"] == *name)
        })
    };
    let is_changed = run.schedule.get("message-changes").is_some();
    match fault {
        "partition" | "one-way-partition" => {
            let others = ["partition", "one-way-partition", "isolate-holder"];
            // Failovers partition the network, too, after all faults have ended.
            let failover = run
                .events("fault")
                .find(|event| event["fault"] == "failover");
            let mut drops = run
                .events("drop")
                .filter(|event| event["cause"] == "partition");
            (!began(&others))
                .then(|| drops.any(|event| failover.is_none_or(|first| time(event) < time(first))))
        }
        "loss" | "p-loss" if !is_changed => {
            Some(run.events("drop").any(|event| event["cause"] == "loss"))
        }
        "duplicate" | "p-duplicate" if !began(&["late-copy"]) => {
            let mut seen = BTreeSet::new();
            Some(
                run.events("receive")
                    .any(|event| !seen.insert(number(&event["id"]))),
            )
        }
        _ => None,
    }
}
