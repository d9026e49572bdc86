//! Chooses the turns that may have led to a failure.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::Op;
use glomer_runtime::internal::SourceFunction;

use super::{Input, Turn, Turns};
use crate::explanation::collect::cited;
use crate::explanation::draft::Focus;
use crate::explanation::index::Index;
use crate::explanation::index::content::content;
use crate::explanation::trail::Trail;
use crate::trace::Trace;

/// Maximum number of rows.
pub(crate) const MAX_ROWS: usize = 25;
/// Maximum number of rows about the topics of a reason.
const MAX_ON_TOPIC: usize = 40;
/// Beyond this number of rows, turns that changed nothing are left out.
const FEW_ROWS: usize = 12;
/// Maximum number of restarts, and of changes before a wrong answer, that have a row in any run.
const MAX_LAST: usize = 3;

/// What kind of failure the turns must explain.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failure {
    /// A write did not reach a node. So what did *not* happen matters, too.
    MissingWrite,
    /// A node does not serve.
    Stuck,
    /// An invariant broke, or a handler failed. The diagram shows the way to that turn, but not the changes.
    Turn,
    Other,
}

/// The claim of a turn to a row, the strongest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// It has a message that the reason cites.
    Cited,
    Change,
    /// It worked on a cited operation.
    Work,
    /// It changed nothing, but handled or sent something new.
    Message,
    /// It started the node, served an unrelated operation, or counted a tick. One example is enough.
    Routine,
}

/// Chooses only the [key turns](key_turns), for a run that is long or has a good trail.
pub(crate) fn choose_few(
    all: &[Turn],
    focus: &Focus,
    failure: Failure,
    trails: &[Trail],
    needed: &[usize],
) -> Turns {
    let answer = wrong_answer(all, focus, failure);
    let rows = key_turns(all, answer, trails, needed)
        .into_iter()
        .map(|index| {
            let mut turn = all[index].clone();
            // Heartbeats would bury the changes.
            turn.sent.retain(|sent| sent.operation.is_some());
            turn
        });
    Turns {
        rows: rows.collect(),
        has_answer: answer.is_some(),
        ..Turns::default()
    }
}

/// Returns the index of the turn that answered the failing operation.
fn wrong_answer(all: &[Turn], focus: &Focus, failure: Failure) -> Option<usize> {
    let failing = *focus.operations.first()?;
    let answers = |turn: &Turn| turn.sent.iter().any(|sent| sent.operation == Some(failing));
    let answer = all.iter().rposition(answers)?;
    (failure == Failure::Other && all[answer].function.is_some()).then_some(answer)
}

/// Returns the indices of the turns that have a row in any run: those that began the `needed`
/// operations, the last restarts that no trail shows, the first panic, the wrong answer, and the last changes of its
/// node. Each node has only one restart, and each function one change.
fn key_turns(
    all: &[Turn],
    answer: Option<usize>,
    trails: &[Trail],
    needed: &[usize],
) -> BTreeSet<usize> {
    let earlier = || all[..answer.unwrap_or(all.len())].iter().enumerate().rev();
    let is_in_trail = |turn: &Turn| {
        let rows = trails.iter().flat_map(Trail::main_rows);
        let mut shown = rows.flat_map(|row| row.turns());
        shown.any(|shown| (shown.time, &shown.node) == (turn.time, &turn.node))
    };

    let mut nodes = HashSet::new();
    let restarts = earlier().filter(|(_, turn)| {
        turn.input == Input::Restart && nodes.insert(&turn.node) && !is_in_trail(turn)
    });
    let mut functions = HashSet::new();
    let changes = earlier().filter(|(_, turn)| {
        answer.is_some_and(|answer| all[answer].node == turn.node)
            && turn.time >= 0
            && !turn.changes.is_empty()
            && functions.insert(location(turn))
    });
    let turns = restarts.take(MAX_LAST).chain(changes.take(MAX_LAST));
    let beginnings = needed.iter().copied().filter_map(|operation| {
        all.iter().position(|turn| {
            turn.cause()
                .is_some_and(|cause| cause.operation == Some(operation))
        })
    });
    turns
        .map(|(index, _)| index)
        .chain(answer)
        .chain(all.iter().position(|turn| turn.has_panicked))
        .chain(beginnings)
        .collect()
}

/// Chooses among all turns of a small run. With `trails`, only the functions that these do not show get a row.
pub(crate) fn choose(
    all: &[Turn],
    focus: &Focus,
    failure: Failure,
    trails: &[Trail],
    needed: &[usize],
    index: &Index<'_>,
) -> Turns {
    let lacks_write = failure == Failure::MissingWrite;
    let mut ranked = rank(all, focus, lacks_write, needed, index);
    ranked.retain(|(rank, turn)| may_explain(failure, &all[*turn], *rank, focus));

    let essential = ranked
        .iter()
        .filter(|(rank, _)| *rank <= Rank::Change)
        .count();
    // In a consensus protocol, each heartbeat changes a number, and a sample of these turns is only noise.
    let is_noisy = essential > 2 * MAX_ROWS;
    let in_trails = trails.iter().flat_map(Trail::main_rows);
    let in_trails = Vec::from_iter(in_trails.map(|row| &row.function));
    ranked.retain(|(rank, turn)| {
        (!is_noisy || *rank == Rank::Cited) && !in_trails.contains(&&all[*turn].function)
    });

    // Each function gets a row before any gets its second. A late turn at a cited node is nearer to the failure.
    ranked.sort_by_key(|(rank, turn)| {
        (
            *rank,
            !focus.nodes.contains(&all[*turn].node),
            Reverse(*turn),
        )
    });
    let mut chosen = on_topic(all, focus, index);
    ranked.retain(|(_, turn)| !chosen.contains(turn));
    let mut functions: HashSet<_> = chosen.iter().map(|turn| location(&all[*turn])).collect();
    let (mut kept, others): (Vec<_>, Vec<_>) = ranked
        .into_iter()
        .partition(|(_, turn)| functions.insert(location(&all[*turn])));
    let room = MAX_ROWS
        .saturating_sub(chosen.len())
        .max(kept.len().min(MAX_ROWS));
    let lists_all = trails.is_empty() && !is_noisy;
    if lists_all {
        for (rank, turn) in others {
            if rank <= Rank::Change || rank < Rank::Routine && chosen.len() + kept.len() < FEW_ROWS
            {
                kept.push((rank, turn));
            }
        }
    }
    let has_all_changes = lists_all && kept.len() <= room;
    chosen.extend(kept.iter().take(room).map(|(_, turn)| *turn));
    let answer = wrong_answer(all, focus, failure);
    chosen.extend(key_turns(all, answer, trails, needed));

    let left_out = all.iter().enumerate().filter(|(index, turn)| {
        !chosen.contains(index)
            && turn.time >= 0
            && (turn.has_effect() || turn.input != Input::None)
    });
    let rows = Vec::from_iter(chosen.iter().map(|turn| all[*turn].clone()));
    Turns {
        left_out: if trails.is_empty() {
            left_out.count()
        } else {
            0
        },
        lacks_states: all.iter().all(|turn| turn.changes.is_empty()),
        idle: if lacks_write {
            idle(all, index)
        } else {
            Vec::new()
        },
        is_whole: has_all_changes && failure != Failure::Turn && shows_cited(&rows, focus),
        has_answer: answer.is_some(),
        rows,
    }
}

/// Returns the indices of the main turns about the topics of the reason, and of the restarts after the first one.
fn on_topic(all: &[Turn], focus: &Focus, index: &Index<'_>) -> BTreeSet<usize> {
    let mut events = Vec::new();
    for (position, turn) in all.iter().enumerate() {
        let is_restart = turn.input == Input::Restart && !events.is_empty();
        if turn.is_on_topic || is_restart {
            let contents: Vec<_> = turn.messages().map(|quote| &quote.content).collect();
            // No restart is a repetition.
            let restart = is_restart.then_some(position);
            let likeness = (&turn.node, &turn.timer, &turn.changes, contents, restart);
            events.push((position, turn.time, likeness));
        }
    }
    let times = cited::times(focus, index.run);
    cited::nearest(events.into_iter(), MAX_ON_TOPIC, times).collect()
}

fn may_explain(failure: Failure, turn: &Turn, rank: Rank, focus: &Focus) -> bool {
    match failure {
        _ if turn.time < 0 && turn.function.is_none() => false,
        // Even the first state may keep a write from leaving, as a wrong list of peers does.
        Failure::MissingWrite => true,
        _ if turn.time < 0 && turn.sent.is_empty() => false,
        // A node waits because of its own state, or of those that it asked.
        Failure::Stuck => {
            matches!(rank, Rank::Cited | Rank::Work) || focus.nodes.contains(&turn.node)
        }
        Failure::Turn => !turn.changes.is_empty(),
        Failure::Other => true,
    }
}

/// Returns whether the rows name functions, and have each cited operation. A request may have reached no function.
fn shows_cited(rows: &[Turn], focus: &Focus) -> bool {
    let shown = Vec::from_iter(
        rows.iter()
            .flat_map(Turn::messages)
            .filter_map(|quote| quote.operation),
    );
    rows.iter().any(|turn| turn.function.is_some())
        && focus.operations.iter().all(|cited| shown.contains(cited))
}

fn location(turn: &Turn) -> Option<&str> {
    Some(&turn.function.as_ref()?.location)
}

/// Returns the indices of the turns that may matter, each with its rank.
fn rank(
    all: &[Turn],
    focus: &Focus,
    lacks_write: bool,
    needed: &[usize],
    index: &Index<'_>,
) -> Vec<(Rank, usize)> {
    let trace = index.trace();
    let message = |id: u64| Some(&trace.messages[trace.index(id)?]);
    let keys = cited_keys(focus, index);
    let mut related = related_operations(focus, &keys, index);
    if let Some(last) = all.last()
        && lacks_write
    {
        related.extend(last_uses(focus, &keys, last.time, index).map(|op| (op.index, op)));
    }
    let start = related.values().next().map_or(0, |op| op.time);
    let mut ticks: HashMap<_, usize> = HashMap::new();
    for tick in all.iter().filter_map(tick) {
        *ticks.entry(tick).or_default() += 1;
    }

    let mut seen = HashSet::new();
    let mut ranked = Vec::new();
    for (position, (turn, owner)) in all.iter().zip(owners(all, trace)).enumerate() {
        // If a write is missing, gossip that it did not change is news. Otherwise, that is a heartbeat.
        let begins = turn
            .cause()
            .and_then(|cause| related.get(&cause.operation?));
        if lacks_write && begins.is_some_and(|op| index.plan.workload.is_write(op)) {
            seen.clear();
        }
        let contents = turn.messages().map(|quote| {
            (
                &quote.peer,
                quote.operation,
                quote.is_dropped && (lacks_write || owner.is_some()),
                message(quote.id).map(content),
            )
        });
        let is_new = seen.insert((&turn.node, location(turn), Vec::from_iter(contents)));
        let is_cited = turn.messages().any(|quote| {
            focus.named.contains(&quote.id)
                || is_new
                    && quote
                        .operation
                        .is_some_and(|op| focus.operations.contains(&op))
        });
        let cause = turn.cause().and_then(|cause| message(cause.id));
        let handles_request = cause.is_some_and(|cause| cause.request.is_none());
        // The steps of an `async` handler change a service, and no field.
        let continues_needed = !handles_request && owner.is_some_and(|op| needed.contains(&op));
        let is_unrelated = turn.time < 0 || owner.is_some_and(|op| !related.contains_key(&op));

        let rank = if is_cited {
            Rank::Cited
        } else if is_unrelated || tick(turn).is_some_and(|tick| ticks[&tick] > FEW_ROWS) {
            if turn.changes.is_empty() && (turn.time >= 0 || turn.sent.is_empty()) {
                continue;
            }
            Rank::Routine
        } else if !turn.changes.is_empty()
            || turn.input == Input::Restart
            || is_new && begins.is_some()
            || continues_needed && turn.has_effect()
        {
            Rank::Change
        } else if is_new && turn.time >= start && (turn.has_effect() || handles_request) {
            if owner.is_some_and(|op| focus.operations.contains(&op)) {
                Rank::Work
            } else {
                Rank::Message
            }
        } else {
            continue;
        };
        ranked.push((rank, position));
    }
    ranked
}

/// Returns for each turn the index of the operation on whose behalf it ran, if any.
fn owners(all: &[Turn], trace: &Trace) -> Vec<Option<usize>> {
    // A service has no turns, so its reply inherits from the request.
    let request = |id: u64| {
        let index = trace.messages[trace.index(id)?].request?;
        Some(trace.messages[index].sent.id)
    };
    let mut of_messages: HashMap<u64, usize> = HashMap::new();
    let owners = all.iter().map(|turn| {
        let inherited = turn.cause().and_then(|cause| {
            of_messages
                .get(&cause.id)
                .or_else(|| of_messages.get(&request(cause.id)?))
        });
        let own = turn.messages().find_map(|quote| quote.operation);
        let owner = own.or(inherited.copied())?;
        of_messages.extend(turn.sent.iter().map(|sent| (sent.id, owner)));
        Some(owner)
    });
    owners.collect()
}

/// Returns the function and the changed paths of a turn without any message.
fn tick(turn: &Turn) -> Option<(Option<&str>, Vec<&str>)> {
    let paths = turn.changes.iter().map(|(path, _)| &**path);
    (turn.input == Input::None && turn.sent.is_empty()).then(|| (location(turn), paths.collect()))
}

fn cited_keys(focus: &Focus, index: &Index<'_>) -> Vec<Edn> {
    let cited = index
        .run
        .entries()
        .filter(|op| focus.operations.contains(&op.index));
    cited
        .flat_map(|op| index.plan.workload.keys_of(op))
        .collect()
}

/// Returns the last operation until this time of each function that the reason does not cite, preferably on a cited
/// key. It should have stored or returned what is missing: a `poll` of kafka also commits, for example.
fn last_uses<'a>(
    focus: &Focus,
    keys: &[Edn],
    end: i64,
    index: &Index<'a>,
) -> impl Iterator<Item = &'a Op> {
    let workload = &index.plan.workload;
    let (cited, mut others): (Vec<_>, Vec<_>) =
        (index.run.pairs().into_iter()).partition(|(op, _)| focus.operations.contains(&op.index));
    others.retain(|(op, _)| {
        op.time < end && !workload.is_write(op) && cited.iter().all(|(other, _)| other.f != op.f)
    });
    others.sort_by_cached_key(|(begun, ended)| {
        let accesses = workload.accesses(begun, *ended);
        accesses.iter().any(|access| keys.contains(&access.key))
    });
    BTreeMap::from_iter(others.into_iter().map(|(op, _)| (&op.f, op))).into_values()
}

/// Returns the cited operations, those of the schedule, and the probes that wrote a cited key, by their indices.
fn related_operations<'a>(
    focus: &Focus,
    keys: &[Edn],
    index: &Index<'a>,
) -> BTreeMap<usize, &'a Op> {
    let workload = &index.plan.workload;
    let all = Vec::from_iter(index.run.pairs().into_iter().map(|(begun, _)| begun));
    let is_cited = |op: &Op| focus.operations.contains(&op.index);
    let shares_key =
        |op: &Op| keys.is_empty() || workload.keys_of(op).iter().any(|key| keys.contains(key));
    // The tries of a stuck node only repeat each other.
    let failed = index
        .run
        .epilogue
        .stuck
        .iter()
        .flat_map(|stuck| &stuck.tries);
    let failed = BTreeSet::from_iter(failed);

    let related = all.into_iter().enumerate().filter(|(position, op)| {
        *position < index.run.schedule.operations.len()
            || is_cited(op)
            || workload.is_write(op) && shares_key(op) && !failed.contains(&op.index)
    });
    related.map(|(_, op)| (op.index, op)).collect()
}

/// Returns the functions that never had a visible effect, and so have no row. Many correct nodes ignore `topology`, so
/// the functions of the start count only if the nodes never talked.
fn idle(all: &[Turn], index: &Index<'_>) -> Vec<SourceFunction> {
    let active = all
        .iter()
        .filter(|turn| turn.has_effect() || turn.input != Input::None);
    let mut known: HashSet<_> = active.map(location).collect();
    let is_silent = index.has_silent_nodes();
    let idle = all
        .iter()
        .filter(|turn| (turn.time >= 0 || is_silent) && known.insert(location(turn)));
    idle.filter_map(|turn| turn.function.clone())
        .take(FEW_ROWS)
        .collect()
}
