//! Finds nodes that are late or stuck after the faults have ended.

use crate::drivers::run::{Run, Unsettled};
use crate::edn::Edn;
use crate::engine::epilogue::{Late, Stuck};
use crate::faults::plan::Plan;
use crate::history::{Op, Process};
use crate::internal::{Answer, Excerpt, ReasonExt, SettingExt, listed};
use crate::outcome::finding::{Finding, Kind};
use crate::outcome::incident::of_message;
use crate::outcome::states::with_states;
use crate::verdict::Reason;

/// Maximum number of stuck nodes that a headline names.
const NAMED: usize = 5;

/// Returns the findings of late and stuck nodes, and of a check of the states that did not hold in the end.
pub(super) fn findings(run: &Run, plan: &Plan) -> impl Iterator<Item = Finding> {
    let nodes = plan.setting.nodes.len();
    let unsettled = run.unsettled.as_ref().map(|it| unsettled(it, nodes));
    // With a limit of the user, a late value breaks a promise.
    let tolerated = run
        .epilogue
        .late
        .as_ref()
        .filter(|_| plan.given_recovery_time().is_none());
    [unsettled, stuck_nodes(run, plan), tolerated.map(late)]
        .into_iter()
        .flatten()
}

fn late(
    Late {
        node, lacked, time, ..
    }: &Late,
) -> Finding {
    let reason = Reason::new(format!("{lacked} was late at {node}"));
    let text: String = format!(
        "The final read lacked it, which Maelstrom may reject, and a read on a calm network had it at {:.3} s.",
        *time as f64 / 1e9
    );
    Finding::new(
        Kind::Doubt,
        reason.because(text, []).because(
            "To fail such a run and see the cause, set the recovery time.",
            [],
        ),
    )
}

/// A request to a node.
struct Request<'a> {
    invoked: &'a Op,
    completed: Option<&'a Op>,
    is_served: bool,
}

fn requests<'a>(run: &'a Run, plan: &Plan, node: &str) -> Vec<Request<'a>> {
    let cast = plan.setting.cast();
    let is_of_node =
        |op: &Op| matches!(op.process, Process::Client(it) if cast.node(it) == Some(node));
    let pairs = run.pairs().into_iter().filter(|(op, _)| is_of_node(op));
    let requests = pairs.filter_map(|(invoked, completed)| {
        let answer: Answer = plan.workload.answer(invoked, completed);
        (answer != Answer::NotAsked).then_some(Request {
            invoked,
            completed,
            is_served: answer.is_result(),
        })
    });
    requests.collect()
}

/// What a node is stuck on, and the sentences that show it.
struct Symptom<'a> {
    node: &'a str,
    /// The function or the key, as the end of a headline; empty for the whole node.
    scope: String,
    /// The first request that the node did not serve.
    first: &'a Op,
    last: &'a Op,
    lines: [String; 2],
}

impl<'a> Symptom<'a> {
    fn of(stuck: &'a Stuck, run: &'a Run, plan: &Plan) -> Option<Symptom<'a>> {
        let (node, tries) = (&stuck.node, &stuck.tries);
        let requests: Vec<Request<'a>> = requests(run, plan, node);
        let find = |index: &usize| requests.iter().find(|it| it.invoked.index == *index);
        let (begun, end) = (find(tries.first()?)?.invoked, find(tries.last()?)?);
        let (last, f) = (end.invoked, &end.invoked.f);
        let cited = |op: &Op| {
            format!(
                "`{}` of {:.3} s (operation {})",
                op.f,
                op.time as f64 / 1e9,
                op.index
            )
        };
        let tried: String = format!(
            "On a calm network, its client tried {} times in {:.0} s.",
            tries.len(),
            (last.time - begun.time) as f64 / 1e9
        );
        if let Some(lacks) = &stuck.lacks {
            let lines = [
                format!("The {} at {node} lacks {lacks}.", cited(begun)),
                format!("{tried} The {} still lacks it.", cited(last)),
            ];
            let scope: String = " on a write that never shows".to_owned();
            return Some(Symptom {
                node,
                scope,
                first: begun,
                last,
                lines,
            });
        }
        let keys: Vec<Edn> = plan.workload.keys_of(last);
        let has_key = |op: &Op| {
            op.f == *f
                && keys
                    .first()
                    .is_some_and(|key| plan.workload.keys_of(op).contains(key))
        };
        // Each scope with the first request after the last one that the node served in it.
        let since = |is_meant: &dyn Fn(&Op) -> bool| {
            let meant = requests
                .iter()
                .rev()
                .filter(|it| it.invoked.index <= last.index && is_meant(it.invoked));
            meant
                .take_while(|it| !it.is_served)
                .last()
                .map_or(begun, |it| it.invoked)
        };
        let is_probe = |op: &Op| run.epilogue.cut < Some(op.time);
        let serves = |is_meant: &dyn Fn(&Op) -> bool| {
            requests
                .iter()
                .any(|it| it.is_served && is_meant(it.invoked))
        };
        let (of_function, of_key) = (since(&|op| op.f == *f), since(&has_key));
        let (scope, first) = match keys.first() {
            Some(key) if !is_probe(of_key) && serves(&|op| op.f == *f && is_probe(op)) => {
                (format!(" on key {key}"), of_key)
            }
            _ if serves(&|op| op.f != *f && (op.index > of_function.index || is_probe(op))) => {
                (format!(" on `{f}`"), of_function)
            }
            _ => (String::new(), since(&|_| true)),
        };
        let ending: String = match end.completed.and_then(|it| it.error.as_ref()) {
            Some(error) if Answer::of(last, end.completed) != Answer::Timeout => {
                format!("ended with {}", Excerpt(error))
            }
            _ => "got no reply in time".to_owned(),
        };
        let lines = [
            format!(
                "The first request that {node} did not serve was the {}.",
                cited(first)
            ),
            format!("{tried} The {} {ending}.", cited(last)),
        ];
        Some(Symptom {
            node,
            scope,
            first,
            last,
            lines,
        })
    }
}

fn stuck_nodes(run: &Run, plan: &Plan) -> Option<Finding> {
    let stuck: &[Stuck] = &run.epilogue.stuck;
    let in_order = plan
        .setting
        .nodes
        .iter()
        .filter_map(|node| stuck.iter().find(|it| it.node == *node));
    let symptoms: Vec<Symptom<'_>> = in_order
        .filter_map(|it| Symptom::of(it, run, plan))
        .collect();
    // The others may only wait for the node that stopped first.
    let earliest: &Symptom<'_> = symptoms.iter().min_by_key(|it| it.first.index)?;
    let is_alike = |it: &&Symptom<'_>| it.scope == earliest.scope;
    let (alike, others): (Vec<&Symptom<'_>>, Vec<&Symptom<'_>>) =
        symptoms.iter().partition(is_alike);
    let names: Vec<&str> = alike.iter().map(|it| it.node).collect();
    let who: String = match names.len() {
        1 => format!("{} is", earliest.node),
        ..=NAMED => format!("{} are", listed(&names)),
        count => format!("{count} nodes are"),
    };
    let mut reason = Reason::new(format!("{who} stuck{}", earliest.scope))
        .of_kind(match stuck.iter().all(|it| it.lacks.is_some()) {
            true => "a node did not show a write",
            false => "a node made no progress",
        })
        .because(&earliest.lines[0], [earliest.first.index])
        .because(&earliest.lines[1], [earliest.last.index]);
    if !others.is_empty() {
        let others = others.iter().map(|it| format!("{}{}", it.node, it.scope));
        reason = reason.because(
            format!("Also stuck: {}.", Vec::from_iter(others).join(", ")),
            [],
        );
    }
    reason.name_nodes([earliest.node]);
    Some(match plan.setting.requires_progress {
        true => Finding::new(
            Kind::NoProgress,
            with_states(reason, &run.last_states, plan.setting.nodes.len()),
        ),
        false => Finding::new(Kind::Stuck, reason),
    })
}

fn unsettled(check: &Unsettled, nodes: usize) -> Finding {
    let place: &String = &check.place;
    let origin = format!(" (`eventually` at {place}, after the faults ended)");
    let reason = with_states(of_message(&check.message, &origin), &check.states, nodes);
    Finding {
        place: Some(place.clone()),
        ..Finding::new(Kind::NoProgress, reason)
    }
}
