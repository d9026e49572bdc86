//! Finds in a run what a checker cites: the nodes and messages of its operations, and the paths of missing values.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::hash::Hash;
use std::ops::RangeInclusive;

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Carried;
use glomer_engine::internal::SettingExt;
use glomer_engine::internal::drivers::run::Run;

use crate::explanation::draft::{Draft, Focus};
use crate::explanation::facts::{Evidence, ValuePath};
use crate::explanation::index::Index;
use crate::explanation::index::content::content;
use crate::explanation::index::fields::ValueFields;
use crate::explanation::index::messages::Messages;
use crate::trace::Trace;
use crate::trace::topics::Relevance;

/// Maximum number of messages about its topics that a reason names, and so a diagram shows.
const MAX_ON_TOPIC: usize = 30;

/// Returns the times from the first to the last operation that a reason cites, or all times if it cites none.
pub(crate) fn times(focus: &Focus, run: &Run) -> RangeInclusive<i64> {
    let mut cited = run.pairs();
    cited.retain(|(begun, _)| focus.operations.contains(&begun.index));
    let start = cited.iter().map(|(begun, _)| begun.time).min();
    let ends = cited
        .iter()
        .map(|(_, ended)| ended.map_or(i64::MAX, |op| op.time));
    start.unwrap_or(i64::MIN)..=ends.max().unwrap_or(i64::MAX)
}

/// Returns up to `max` of these events, each with its time and its content. Drops repetitions first, and then the
/// events far from the cited operations.
pub(crate) fn nearest<T: Ord, C: Eq + Hash>(
    events: impl Iterator<Item = (T, i64, C)>,
    max: usize,
    times: RangeInclusive<i64>,
) -> impl Iterator<Item = T> {
    let mut seen = HashSet::new();
    let mut ranked = Vec::new();
    for (event, time, content) in events {
        let is_new = seen.insert(content);
        let distance = time.abs_diff(time.clamp(*times.start(), *times.end()));
        ranked.push((!is_new, distance, Reverse(event)));
    }
    ranked.sort_unstable();
    ranked.into_iter().take(max).map(|(.., event)| event.0)
}

/// Returns the main messages about the topics of the decisive reason, if it has any.
pub(super) fn topics<'a>(focus: &Focus, index: &Index<'a>) -> Option<Evidence<'a>> {
    index.topics.first()?;
    let messages = index.trace().messages.iter();
    let events = messages
        .filter(|message| message.relevance == Relevance::OnTopic)
        .map(|message| {
            let sent = &message.sent;
            let likeness = (&sent.dest, content(message), message.is_dropped());
            (sent.id, sent.time, likeness)
        });
    let main = nearest(events, MAX_ON_TOPIC, times(focus, index.run));
    Some(Evidence::Topics(index.topics, main.collect()))
}

/// Returns what happened to the messages that carried these values. One search for all reads a long journal once.
pub(super) fn paths(values: Vec<Carried>, index: &Index<'_>) -> Vec<ValuePath> {
    if values.is_empty() {
        return Vec::new();
    }
    let journal = &index.run.journal;
    let fields = ValueFields::new(index.plan.workload.value_fields(), journal);
    let all = Messages::new(journal, &fields, journal.faults(), values.clone());
    let paths = values.into_iter().map(|value| {
        let mut nodes = Vec::new();
        let (sentence, messages) = all.describe(&value, &mut nodes);
        ValuePath {
            value,
            sentence,
            messages,
            nodes,
        }
    });
    paths.collect()
}

/// Fills in the lines that checkers have left for the paths of values.
pub(super) fn follow_values(drafts: &mut [Draft<'_>], index: &Index<'_>) {
    let values = |draft: &Draft<'_>| draft.reason.carried_values();
    let paths = paths(drafts.iter().flat_map(values).collect(), index);
    let path = |value: &Carried| {
        let found = paths.iter().find(|path| path.value == *value);
        found.expect("each value has a path")
    };
    for draft in drafts.iter_mut().filter(|draft| !values(draft).is_empty()) {
        for value in values(draft) {
            draft
                .reason
                .name_nodes(path(&value).nodes.iter().map(String::as_str));
        }
        let describe =
            |value: &Carried| (path(value).sentence.clone(), path(value).messages.clone());
        draft.reason = draft.reason.clone().with_messages(describe);
        draft.focus = Focus::new(&draft.reason);
    }
}

/// Adds the nodes, the requests and the replies of the cited operations.
pub(super) fn locate_operations(drafts: &mut [Draft<'_>], index: &Index<'_>) {
    let cited = drafts.iter().flat_map(|draft| &draft.focus.operations);
    let numbers = Trace::numbers_by_operation(index.run, &cited.copied().collect());
    let pairs = index.run.pairs();
    let cast = index.plan.setting.cast();
    for Draft { reason, focus, .. } in drafts {
        for operation in &focus.operations {
            if let Ok(pair) = pairs.binary_search_by_key(operation, |(begun, _)| begun.index) {
                let (begun, ended) = pairs[pair];
                focus
                    .nodes
                    .extend(cast.node_of(begun, ended).map(str::to_owned));
            }
            focus
                .marked
                .extend(numbers.get(operation).into_iter().flatten());
        }
        reason.name_nodes(focus.nodes.iter().map(String::as_str));
        reason.mark(focus.marked.iter().copied());
    }
}
