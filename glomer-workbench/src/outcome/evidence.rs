//! What the checks of a run examined, and what its faults struck.

use super::journal_body::JournalBody;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::engine::journal::{EventKind, NetEvent, involves_client};
use crate::faults::period::{FaultPeriod, periods};
use crate::faults::plan::Plan;
use crate::faults::{Duplicate, FailingDisk, Fault, Loss, OneWayPartition, Partition, Slow};
use crate::history::OpType;

/// What the checks of a run examined.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
    /// Number of operations that ended.
    pub(crate) operations: u64,
    /// The functions that succeeded at least once.
    pub(crate) succeeded: Vec<String>,
    /// Number of invariants.
    pub(crate) invariants: usize,
    /// Number of states that an invariant checked.
    pub(crate) states: u64,
    /// The faults that the user asked for.
    pub(crate) faults: Vec<FaultUse>,
}

/// The use of a fault in a run.
#[derive(Clone, Debug)]
pub(crate) struct FaultUse {
    pub(crate) name: String,
    /// How often the fault began; `None` for a fault that lasts the whole run.
    pub(crate) began: Option<u64>,
    /// Whether the fault met something that it can affect.
    pub(crate) struck: bool,
}

impl Evidence {
    pub(super) fn of(run: &Run, plan: &Plan) -> Evidence {
        let checked = run.checked_states.iter().flatten();
        let mut evidence = Evidence {
            invariants: run.checked_states.len(),
            states: checked.copied().max().unwrap_or(0),
            faults: faults(run, plan),
            ..Evidence::default()
        };
        for op in run.history.client_ops() {
            evidence.operations += u64::from(op.kind != OpType::Invoke);
            if op.kind == OpType::Ok && !evidence.succeeded.contains(&op.f) {
                evidence.succeeded.push(op.f.clone());
            }
        }
        evidence
    }
}

fn faults(run: &Run, plan: &Plan) -> Vec<FaultUse> {
    let periods = periods(&run.history, &plan.faults);
    let mut faults = Vec::new();
    for fault in plan.faults.iter() {
        let own = || periods.iter().filter(|it| it.kind == fault.name());
        faults.push(FaultUse {
            name: fault.name().to_owned(),
            began: Some(own().count() as u64),
            struck: own().any(|period| struck(run, period)),
        });
    }
    for (name, p, fault, struck) in [
        ("p-loss", plan.p_loss, Loss.name(), run.hits.dropped > 0),
        (
            "p-duplicate",
            plan.p_duplicate,
            Duplicate.name(),
            run.journal.servers().sent > 0,
        ),
    ] {
        if p.is_some_and(|p| p > 0.0) && plan.faults.named(fault).is_none() {
            faults.push(FaultUse {
                name: name.to_owned(),
                began: None,
                struck,
            });
        }
    }
    faults
}

/// Returns whether a fault met something that it can affect. Most faults of nodes always do.
fn struck(run: &Run, period: &FaultPeriod<'_>) -> bool {
    let events = run.journal.events();
    let any = |wanted: &dyn Fn(&NetEvent) -> bool| {
        let first = events.partition_point(|event| event.time < period.start);
        let mut during = events[first..]
            .iter()
            .take_while(|it| period.covers(it.time));
        // The journal of a long run lacks its later messages.
        run.journal.total() > events.len() as u64
            || during.any(|it| !involves_client(&it.src, &it.dest) && wanted(it))
    };
    let kind = period.kind;
    if [Partition.name(), OneWayPartition.name(), Loss.name()].contains(&kind) {
        any(&|event| matches!(event.kind, EventKind::Drop(_)))
    } else if [Duplicate.name(), Slow.name()].contains(&kind) {
        any(&|_| true)
    } else if ["drop-message", "delay-message", "hold-message"].contains(&kind) {
        let mut planned = run.schedule.faults.iter();
        let planned =
            planned.find(|it| it.fault == kind && it.begin.as_nanos() as i64 == period.start);
        let link = planned.and_then(|it| it.value.as_map()?.first()?.1.as_seq());
        let link: Vec<&str> = link
            .unwrap_or_default()
            .iter()
            .filter_map(Edn::name)
            .collect();
        any(&|it| {
            it.kind == EventKind::Send
                && link.starts_with(&[&it.src, &it.dest])
                && link.get(2) == Some(&&*JournalBody::parse(&it.body).kind)
        })
    } else {
        kind != FailingDisk.name() || run.hits.stopped > 0
    }
}
