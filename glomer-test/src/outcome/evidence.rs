//! What the checks of a run examined, and what its faults struck.

use std::collections::HashSet;
use std::time::Duration;

use glomer_runtime::sim::{DiskUse, Dropped};

use super::journal_body::JournalBody;
use crate::drivers::run::Run;
use crate::edn::Edn;
use crate::engine::journal::{EventKind, NetEvent, involves_client};
use crate::faults::plan::Plan;
use crate::faults::{Duplicate, Fault, Loss};
use crate::internal::period::{FaultPeriod, periods};

/// What the checks of a run examined.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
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
    /// Whether the fault needs a node that meets a condition.
    pub(crate) is_aimed: bool,
}

impl FaultUse {
    /// Returns why a fault that began did not strike.
    pub(super) fn why_idle(&self) -> &'static str {
        match &*self.name {
            _ if self.is_aimed => "it met no message between its node and the others",
            "partition" | "one-way-partition" | "loss" | "p-loss" => {
                "it dropped no message between nodes"
            }
            "duplicate" | "p-duplicate" | "late-copy" => "no message between nodes arrived twice",
            "slow" | "hold" => "it met no message between nodes",
            "wipe" => "it needs at least two nodes",
            "failing-disk" | "slow-disk" | "disk-latency" => "it met no write to a disk",
            "lying-disk" => {
                "no node was killed with a write that its disk had lied about; the fault needs `Kill`"
            }
            _ => "it met no message of its type on its link",
        }
    }
}

impl Evidence {
    pub(super) fn of(run: &Run, plan: &Plan) -> Evidence {
        let checked = run.checked_states.iter().flatten();
        Evidence {
            invariants: run.checked_states.len(),
            states: checked.copied().max().unwrap_or(0),
            faults: faults(run, plan),
        }
    }

    /// Notes which faults of disks struck. Only the driver of nodes in this process sees that. `usual` is
    /// the mean latency of the disks, and `is_given` says whether the user set it.
    pub(super) fn note_disks(&mut self, disks: &[DiskUse], usual: Duration, is_given: bool) {
        let any = |met: &dyn Fn(&DiskUse) -> bool| disks.iter().any(met);
        for fault in &mut self.faults {
            fault.struck &= match &*fault.name {
                "failing-disk" => any(&|disk| disk.failures > 0),
                "lying-disk" => any(&|disk| disk.crashes_after_lies > 0),
                "slow-disk" => any(&|disk| disk.syncs > 0 && disk.highest_latency != usual),
                _ => true,
            };
        }
        if is_given && !usual.is_zero() {
            self.faults.push(FaultUse {
                name: "disk-latency".to_owned(),
                began: None,
                struck: any(&|disk| disk.syncs > 0),
                is_aimed: false,
            });
        }
    }
}

fn faults(run: &Run, plan: &Plan) -> Vec<FaultUse> {
    let periods = periods(&run.history, &plan.faults);
    let mut faults = Vec::new();
    for fault in plan.faults.iter() {
        let own = || periods.iter().filter(|it| it.kind == fault.name());
        // For these, the look at the first period covers the rest of the run.
        let periods_to_see = match fault.name() {
            "loss" | "duplicate" => 1,
            _ => usize::MAX,
        };
        faults.push(FaultUse {
            name: fault.name().to_owned(),
            began: Some(own().count() as u64),
            struck: own().take(periods_to_see).any(|period| struck(run, period)),
            is_aimed: fault.is_aimed(),
        });
    }
    for (name, p, fault) in [
        ("p-loss", plan.p_loss, Loss.name()),
        ("p-duplicate", plan.p_duplicate, Duplicate.name()),
    ] {
        if p.is_some_and(|p| p > 0.0) && plan.faults.named(fault).is_none() {
            let whole_run = FaultPeriod {
                kind: fault,
                start: i64::MIN,
                stop: None,
                detail: None,
            };
            faults.push(FaultUse {
                name: name.to_owned(),
                began: None,
                struck: struck(run, &whole_run),
                is_aimed: false,
            });
        }
    }
    faults
}

/// Returns whether a fault met something that it can affect. Most faults of nodes always do.
fn struck(run: &Run, period: &FaultPeriod<'_>) -> bool {
    let events = run.journal.events();
    // The journal of a long run lacks its later messages, and a history alone has none.
    let is_unknown = events.is_empty() || run.journal.total() > events.len() as u64;
    let first = events.partition_point(|event| event.time < period.start);
    let later = events[first..].iter();
    let mut later = later.filter(|it| !involves_client(&it.src, &it.dest));
    let is_during = |event: &&NetEvent| period.covers(event.time);
    match period.kind {
        "wipe" => period.struck().next().is_some(),
        _ if is_unknown => true,
        "partition" | "one-way-partition" => {
            let mut during = later.take_while(is_during);
            during.any(|it| it.kind == EventKind::Drop(Dropped::Partition))
        }
        // Lost messages and duplicates are due after their latency, so perhaps after the fault.
        "loss" => later.any(|it| it.kind == EventKind::Drop(Dropped::Loss)),
        "duplicate" => {
            let mut arrived = HashSet::new();
            later.any(|it| it.kind == EventKind::Recv && !arrived.insert(it.id))
        }
        "slow" => later.next().is_some_and(|it| is_during(&it)),
        "drop-message" | "delay-message" | "hold-message" => {
            let mut planned = run.schedule.faults.iter();
            let planned = planned
                .find(|it| it.fault == period.kind && it.begin.as_nanos() as i64 == period.start);
            let link = planned.and_then(|it| it.value.as_map()?.first()?.1.as_seq());
            let link: Vec<&str> = link
                .unwrap_or_default()
                .iter()
                .filter_map(Edn::name)
                .collect();
            later.take_while(is_during).any(|it| {
                it.kind == EventKind::Send
                    && link.starts_with(&[&it.src, &it.dest])
                    && link.get(2) == Some(&&*JournalBody::parse(&it.body).kind)
            })
        }
        _ => true,
    }
}
