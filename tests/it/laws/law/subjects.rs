//! Each operation, message and node that *Why* names is in the diagram, and the page opens at one of them, or in the trail.

use std::collections::BTreeSet;

use super::Trial;
use crate::laws::page::Page;
use crate::laws::stored::{Operation, Stored, list, number};
use crate::laws::tally::{Check, Tally};
use crate::laws::terminal::{self, Claim, ROUNDING};

/// What the first reason of a run names.
struct Subjects<'a> {
    operations: Vec<&'a Operation>,
    /// For each message, the numbers of the messages that fit its description.
    messages: Vec<Vec<u64>>,
    nodes: Vec<&'a str>,
}

impl Subjects<'_> {
    fn new(run: &Stored) -> Subjects<'_> {
        let cited: Vec<u64> = list(&run.why()["operations"]).iter().map(number).collect();
        let lines = run.why_lines();
        let on_link = |src: &str, dest: &str| -> Vec<u64> {
            let all = run.messages.iter();
            let all = all.filter(|(_, message)| message.src == src && message.dest == dest);
            all.map(|(id, _)| *id).collect()
        };
        let listed = list(&run.why()["messages"]).iter();
        let mut messages: Vec<Vec<u64>> = listed.map(|id| vec![number(id)]).collect();
        for claim in lines.iter().flat_map(|line| terminal::claims(line)) {
            if let Claim::Sent(src, dest, time) = claim {
                let mut ids = on_link(&src, &dest);
                ids.retain(|id| run.messages[id].body["type"] != "reconnected");
                ids.retain(|id| (run.messages[id].sent - time).abs() <= ROUNDING);
                messages.push(ids);
            }
        }
        let change = run.summary["remedy"].as_str().unwrap_or_default();
        if let [_, src, dest, position, ..] = change.split(':').collect::<Vec<&str>>()[..] {
            let position: usize = position.parse().expect(change);
            messages.push(vec![on_link(src, dest)[position - 1]]);
        }
        // The headline may be the text of an assertion, in which Glomer cannot know the names.
        let prose = lines
            .iter()
            .skip(1)
            .map(|line| terminal::without_data(line));
        let is_named = |node: &&str| prose.clone().any(|line| terminal::names(line, node));
        let operations = run.operations.iter().chain(&run.probes);
        Subjects {
            operations: operations.filter(|op| cited.contains(&op.index)).collect(),
            messages,
            nodes: run
                .nodes
                .iter()
                .map(String::as_str)
                .filter(is_named)
                .collect(),
        }
    }
}

pub(super) fn check(trial: &Trial<'_>, tally: &mut Tally) {
    let Trial { case, outcome, .. } = trial;
    if outcome.code != 0 && !case.has("results") {
        // The results of `--json` are data, and quote values as the history has them.
        let data = if case.has("json") {
            &outcome.stdout
        } else {
            ""
        };
        let is_plain = !terminal::has_edn(outcome.text.strip_suffix(data).unwrap());
        tally.check(Check::FailureHasNoRawEdn, is_plain, || outcome.shown());
    }
    for run in trial.runs().filter(|run| run.is_invalid()) {
        check_page(run, tally);
    }
    let Some(run) = trial.smallest() else {
        return;
    };
    let subjects = Subjects::new(run);
    // The terminal leaves a diagram to `glomer explain` if it would only repeat *Why*, and draws less above a trail.
    let explained;
    let diagram = match trial.diagram() {
        Some(printed) if run.summary["trails"].is_null() => Some(printed),
        _ => {
            explained = trial.sandbox.run_on("explain", &run.folder, "");
            terminal::diagrams(&explained.text).pop()
        }
    };
    let shown = |what: String| format!("The diagram lacks {what}.\n{}", trial.outcome.shown());
    if !run.operations.is_empty() {
        tally.check(Check::SmallestRunHasDiagram, diagram.is_some(), || {
            trial.outcome.shown()
        });
    }
    let Some(diagram) = diagram else {
        return;
    };
    let drawn: BTreeSet<u64> = diagram.rows.iter().map(|(id, _)| *id).collect();
    let is_drawn = |ids: &[u64]| ids.iter().any(|id| drawn.contains(id));
    for operation in subjects.operations {
        let ids = run.messages_of(operation);
        // Some operations of `kafka` send nothing.
        if !ids.is_empty() {
            let is_shown = is_drawn(&ids) || diagram.operations.contains(&operation.index);
            tally.check(Check::DiagramHasOperations, is_shown, || {
                shown(format!("operation {}: messages {ids:?}", operation.index))
            });
        }
    }
    for ids in subjects.messages {
        tally.check(Check::DiagramHasMessages, is_drawn(&ids), || {
            shown(format!("the message {ids:?}"))
        });
    }
    for node in subjects.nodes {
        tally.check(
            Check::DiagramHasNodes,
            diagram.lanes.contains(&node),
            || shown(node.to_owned()),
        );
    }
}

fn check_page(run: &Stored, tally: &mut Tally) {
    let subjects = Subjects::new(run);
    let page = Page::new(run);
    let is_cited = |index: &u64| subjects.operations.iter().any(|op| op.index == *index);
    let mut arrows = page.arrows.iter();
    let opening = arrows.find(|arrow| {
        page.opening.is_some() && [Some(arrow.steps.0), arrow.steps.1].contains(&page.opening)
    });
    let mut rows = run.summary["trails"][0]["rows"]
        .as_array()
        .into_iter()
        .flatten();
    let is_in_trail =
        opening.is_some_and(|arrow| rows.any(|row| row["turn"]["message"]["id"] == arrow.id));
    let opening = opening.map(|arrow| &run.messages[&arrow.id]);
    let holds = match (page.opening, opening) {
        (Some(step), _) if page.failure == Some(step) || is_in_trail => true,
        _ if subjects.operations.is_empty() => return,
        (None, _) => page.conflict.iter().any(is_cited),
        (Some(_), Some(message)) => {
            let mut ends = [&message.src, &message.dest].into_iter();
            ends.all(|end| !run.is_node(end) || subjects.nodes.contains(&end.as_str()))
        }
        // The page has only the first messages of a long run.
        (Some(_), None) => return,
    };
    tally.check(Check::PageOpensAtSubject, holds, || {
        let folder = run.folder.display();
        let why = run.why_lines().join("\n");
        format!(
            "{folder} opens at {opening:?} {:?}, for:\n{why}",
            page.conflict
        )
    });
}
