//! Shows without a search that a register is not sequentially consistent.
//!
//! If a value has only one source, a write or the initial state, the register has it for one unbroken stretch of any
//! order. Each process meets these values one after the other, and all processes must agree on their order.

use rustc_hash::FxHashMap;

use super::model::Registers;
use super::operation::Function;
use super::outdated_reads::{RegisterOp, written};
use crate::checker::Model;
use crate::checker::graph::Edges;
use crate::edn::Edn;
use crate::history::Excerpt;
use crate::verdict::Reason;
use crate::verdict::name::Name;
use crate::verdict::phrase::{Phrase, aside, phrase};

/// The node of the initial value. That of another value is one more than the position of its write.
const INITIAL: u32 = 0;

/// Finds a value that nobody wrote, or processes that meet values in contradictory orders.
///
/// `operations` are those of one register without sums or appends, in the order of their invocations. `initial` is
/// `None` if the register may begin with any value.
pub(super) fn refute(
    model: &Registers,
    operations: &[&RegisterOp],
    initial: Option<&Edn>,
) -> Option<Reason> {
    let cite = |operation: &RegisterOp| {
        let words = model.words(&operation.op, operation.output());
        phrase!("{} ({})", words, aside(operation.invoked.index))
    };
    let mut sources: FxHashMap<&Edn, Vec<u32>> = FxHashMap::default();
    for (operation, node) in operations.iter().zip(1..) {
        if let Some(value) = written(operation) {
            sources.entry(value).or_default().push(node);
        }
    }
    let mut found_values = operations.iter().filter_map(|operation| found(operation));
    let initial = initial.or_else(|| found_values.find(|value| !sources.contains_key(value)))?;
    sources.entry(initial).or_default().push(INITIAL);

    let mut edges = Edges {
        all: Vec::new(),
        nodes: operations.len() as u32 + 1,
    };
    let mut evidence: FxHashMap<(u32, u32), [&RegisterOp; 2]> = FxHashMap::default();
    let mut latest: FxHashMap<u64, (u32, &RegisterOp)> = FxHashMap::default();
    let mut cycle = Vec::new();
    for &operation in operations
        .iter()
        .filter(|operation| operation.output().is_some())
    {
        let accesses = [(found(operation), false), (written(operation), true)];
        for (value, is_write) in accesses {
            let Some(value) = value else { continue };
            let node = match sources.get(value).map(Vec::as_slice) {
                Some(&[node]) => node,
                Some(_) => continue,
                None => {
                    let headline = format!("no operation wrote {}", Excerpt(value));
                    let text = phrase!("No order explains {}.", cite(operation));
                    return Some(Name::UnwrittenValue.reason(headline).says(text));
                }
            };
            let Some((before, earlier)) = latest.insert(operation.process, (node, operation))
            else {
                continue;
            };
            // Nothing precedes the initial value, and nobody reads a value before its write.
            let is_impossible = if before == node {
                is_write
            } else {
                node == INITIAL
            };
            if is_impossible && cycle.is_empty() {
                cycle.push([earlier, operation]);
            }
            edges.add(Some(before), node);
            evidence
                .entry((before, node))
                .or_insert([earlier, operation]);
        }
    }

    if cycle.is_empty() {
        let graph = edges.graph();
        let mut budget = usize::MAX;
        let nodes = graph.shortest(graph.cycles(&mut budget)?.first()?);
        let steps = nodes.iter().zip(nodes.iter().cycle().skip(1));
        cycle.extend(steps.map(|(from, to)| evidence[&(*from, *to)]));
    }
    let reason = Name::NoOrder.reason("no order of all operations keeps the order of each process");
    let reason = reason.because("The register has each of these values only once.", []);
    let runs = cycle.chunk_by(|[_, one], [next, _]| one.invoked == next.invoked);
    Some(runs.fold(reason, |reason, run| {
        // A long run of one process shows its first operation, and its last two.
        let skipped = (run.len() > 1).then_some(run[0][0]);
        let shown = skipped.into_iter().chain(run[run.len() - 1]).map(cite);
        let order = Phrase::join(shown.collect(), ", then ", ", then ");
        reason.says(phrase!("One process had {}.", order))
    }))
}

/// Returns the value that a successful operation found. An empty string may stand for a missing value.
fn found(operation: &RegisterOp) -> Option<&Edn> {
    let result = &operation.output()?.value;
    match &operation.op.f {
        Function::Get if result.name() == Some("") => None,
        Function::Read | Function::Get => Some(result),
        Function::Cas(from, _) => Some(from),
        Function::Write(_) | Function::Append(_) | Function::Add(_) => None,
    }
}
