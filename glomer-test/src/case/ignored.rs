//! Finds settings that have no effect on a run. If the run then tests less than the user meant, they are refused.

use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::internal::{Name, counted};
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::{PlannedFault, Schedule, TestCheck};
use glomer_engine::faults::{
    Duplicate, Effect, Fault, LinkKind, Loss, OneWayPartition, Partition, PowerLoss, Target, named,
};
use glomer_engine::workloads::{Broadcast, Kafka, LinKv, TxnListAppend, TxnRwRegister, Workload};

use super::{Case, ClockKind, InReplay, Style, seconds};

/// Returns the names of those of these settings that a case has.
macro_rules! given {
    ($case:ident: $($field:ident),*) => {
        Vec::from_iter([$($case.$field.as_ref().map(|_| stringify!($field))),*].into_iter().flatten())
    };
}

/// The caveats that only probes find.
const OF_PROBES: [Name; 4] = [
    Name::Stuck,
    Name::MissingWrite,
    Name::NotReplicated,
    Name::ProbeMiss,
];

/// Settings, whether a run ignores them, and the end of the sentence that says so.
type Rule = (Vec<&'static str>, bool, String);

fn warnings(rules: impl IntoIterator<Item = Rule>, style: Style) -> Vec<String> {
    let mut all: Vec<String> = Vec::new();
    for (names, _, why) in rules.into_iter().filter(|(_, is_ignored, _)| *is_ignored) {
        all.extend(
            names
                .iter()
                .map(|name| format!("{} has no effect {why}", style.name(name))),
        );
    }
    all
}

/// Returns whether the workload of a plan is built in, and none of these. A custom workload may read any setting.
fn is_other_than(plan: &Plan, users: &[&str]) -> bool {
    !plan.workload.is_custom() && !users.contains(&plan.workload.name())
}

impl Case {
    /// Checks that the run of this plan tests all that the given settings say.
    ///
    /// # Errors
    /// If a check or the faults would have no effect, or the cluster is not the one that the user meant.
    pub fn check_effects(&self, plan: &Plan, style: Style) -> Result<(), String> {
        let is_replay = plan.schedule.is_some();
        let without =
            |field: &str| format!("without {}; add that, or remove it", style.name(field));
        let has_latency = self.latency.is_some() || !plan.latency.mean().is_zero() || self.draws;
        let rules: [Rule; 5] = [
            (
                given!(self: nemesis_interval, nemesis_targets, nemesis_timing),
                self.nemesis.is_none() && !is_replay,
                without("nemesis"),
            ),
            (given!(self: latency_dist), !has_latency, without("latency")),
            (
                given!(self: consistency_models),
                is_other_than(plan, &[TxnListAppend::NAME, TxnRwRegister::NAME]),
                format!(
                    "on the workload {}, which has no transactions; remove it",
                    plan.workload.name()
                ),
            ),
            (
                given!(self: require_progress),
                self.require_progress == Some(false) && plan.setting.requires_failover,
                format!(
                    "with {}, which implies progress; remove one of them",
                    style.name("require_failover")
                ),
            ),
            (
                given!(self: deny),
                !plan.has_probes()
                    && self
                        .deny
                        .iter()
                        .flatten()
                        .all(|name| OF_PROBES.contains(name)),
                "on these caveats, because the run has no probes to find them".to_owned(),
            ),
        ];
        if let Some(error) = warnings(rules, style).into_iter().next() {
            return Err(error);
        }

        // A schedule has its own nodes, clients and faults.
        if is_replay {
            return Ok(());
        }
        if let Some(name) = self.count_as_name() {
            let option = style.name("node_count");
            return Err(format!(
                "the cluster would have one node, called `{name}`. For {name} nodes, type {option} {name}"
            ));
        }
        let count = plan.setting.nodes.len();
        if let Some(min) = self.min_nodes.filter(|min| *min > count) {
            return Err(format!(
                "{} is {min}, but the cluster has at most {count}; lower it, or add nodes",
                style.name("min_nodes")
            ));
        }
        for spared in self.spare.iter().flatten() {
            let checked = plan.check_spared(spared);
            checked.map_err(|problem| format!("{} {spared}: {problem}", style.name("spare")))?;
        }

        let nodes = plan.setting.client_nodes();
        let clients = plan.setting.concurrency;
        // Only the clients of a custom workload ask other nodes than their own.
        if self.concurrency.is_some() && clients < nodes.len() && !plan.workload.is_custom() {
            return Err(format!(
                "no client would ask {}; raise {} from {clients} to {}, or name the nodes that serve clients with {}",
                nodes[clients],
                style.name("concurrency"),
                nodes.len(),
                style.name("client_nodes")
            ));
        }
        Ok(())
    }

    /// Returns a warning for each other setting that the run of this plan ignores.
    pub fn ignored(&self, plan: &Plan, style: Style) -> Vec<String> {
        let workload = plan.workload.name();
        let is_replay = plan.schedule.is_some();
        let has_faults = self.faults().next().is_some();
        let on_workload = || format!("on the workload {workload}");
        let is_other_than = |users: &[&str]| is_other_than(plan, users);
        let [lists, registers] = [TxnListAppend::NAME, TxnRwRegister::NAME];
        let is_lin_kv = plan.workload.is_built_in(LinKv::NAME);
        let rules: [Rule; 10] = [
            (
                given!(self: nemesis_targets),
                has_faults && !is_replay && plan.keeps_majority && !targets_nodes(plan),
                "without three nodes and a fault such as kill or pause".to_owned(),
            ),
            (
                given!(self: nemesis_timing),
                has_faults && !is_replay && plan.setting.faults_in_rounds && plan.faults_of_rounds().is_empty(),
                "beyond that of `shared`, because rounds need kill, or three nodes and partition, one-way-partition, hold or pause".to_owned(),
            ),
            (
                given!(self: partition_services),
                self.partition_services == Some(true) && !is_replay && !self.faults().any(may_partition),
                "without the fault partition or one-way-partition".to_owned(),
            ),
            (
                given!(self: lose_replies),
                self.lose_replies == Some(true) && !is_replay && !self.has_loss(),
                "without the fault loss".to_owned(),
            ),
            (
                given!(self: topology),
                is_other_than(&[Broadcast::NAME]),
                on_workload(),
            ),
            (
                given!(self: max_txn_length),
                is_other_than(&[lists, registers]),
                on_workload(),
            ),
            (
                given!(self: key_count),
                is_other_than(&[lists, registers, Kafka::NAME]),
                on_workload(),
            ),
            (
                given!(self: max_writes_per_key),
                is_other_than(&[lists, registers, Kafka::NAME, LinKv::NAME]),
                on_workload(),
            ),
            (
                given!(self: max_writes_per_key),
                // In a search, a larger number keeps seeds from drawing a small one.
                is_lin_kv && !plan.setting.has_few_writes() && !self.draws,
                on_workload() + ", unless it is at most 4",
            ),
            (
                given!(self: recovery_time),
                !has_recovery(plan),
                on_workload(),
            ),
        ];
        let mut all = warnings(rules, style);
        if let [only] = plan.setting.client_nodes()
            && plan.setting.requires_failover
            && plan.setting.nodes.len() > 1
        {
            all.push(format!(
                "{} never cuts off {only}, because no other node serves clients.",
                style.name("require_failover")
            ));
        }
        let left_out = self
            .faults()
            .filter(|fault| plan.faults.named(fault.name()).is_none());
        let left_out: Vec<&str> = left_out.map(|fault| fault.name()).collect();
        if !left_out.is_empty() && !is_replay {
            let names = left_out.join(" and ");
            all.push(format!(
                "In real time, the set of faults lacks {names}, which need virtual time."
            ));
        }
        all
    }

    /// Returns the names of the given settings that choose the size, the operations or the fault times of a run.
    pub(crate) fn replaced_by_any_schedule(&self) -> impl Iterator<Item = &'static str> {
        self.entries()
            .into_iter()
            .filter(|entry| !matches!(entry.in_replay, InReplay::Applies | InReplay::FaultKinds))
            .map(|entry| entry.name)
    }

    /// Returns a warning for each setting that a schedule replaces with another value. `plan` is that of these
    /// settings alone.
    pub(super) fn replaced(
        &self,
        plan: &Plan,
        schedule: &Schedule,
        recorded: &Case,
        style: Style,
    ) -> Vec<String> {
        let setting = &plan.setting;
        let has = |what: &str| format!("with {}, which has {what}", style.name("schedule"));
        let faults = || has("its own faults");
        let had = |fault: &str| {
            recorded.has_fault(fault)
                || schedule.faults.iter().any(|planned| planned.fault == fault)
        };
        let adds_a_fault = self.faults().any(|fault| {
            let confines = fault.name() == Loss.name() && self.p_loss.is_some()
                || fault.name() == Duplicate.name() && self.p_duplicate.is_some();
            !had(fault.name()) && !confines
        });
        let same = recorded.entries();
        let changed = |kind: InReplay| {
            let own = self
                .entries()
                .into_iter()
                .filter(|entry| entry.in_replay == kind && !same.contains(entry));
            own.map(|entry| entry.name).collect()
        };
        let client_nodes = match &self.client_nodes {
            Some(given) if !self.has_other_cluster(schedule, recorded) => Some(given),
            _ => recorded.client_nodes.as_ref(),
        };
        let rules: [Rule; 10] = [
            (
                given!(self: client_nodes),
                client_nodes != self.client_nodes.as_ref(),
                has(&format!(
                    "its clients at {}",
                    client_nodes.unwrap_or(&schedule.nodes).join(", ")
                )),
            ),
            (
                given!(self: nodes, node_count),
                setting.nodes != schedule.nodes,
                has(&format!("the nodes {}", schedule.nodes.join(", "))),
            ),
            (
                given!(self: concurrency),
                self.concurrency
                    .map(|clients| clients.total(client_nodes.unwrap_or(&schedule.nodes).len()))
                    != Some(schedule.concurrency),
                has(&counted(schedule.concurrency, "client")),
            ),
            (
                given!(self: time_limit),
                plan.time_limit != schedule.time_limit,
                has(&format!(
                    "a time limit of {} s",
                    seconds(schedule.time_limit)
                )),
            ),
            (
                changed(InReplay::Operations),
                true,
                has("its own operations"),
            ),
            (
                vec!["swarm"],
                self.swarm,
                has("its own nodes and operations"),
            ),
            (given!(self: nemesis), adds_a_fault, faults()),
            (changed(InReplay::Faults), true, faults()),
            (
                given!(self: p_loss),
                had(Loss.name()) && self.p_loss != recorded.p_loss,
                faults(),
            ),
            (
                given!(self: p_duplicate),
                had(Duplicate.name()) && self.p_duplicate != recorded.p_duplicate,
                faults(),
            ),
        ];
        let mut all = warnings(rules, style);
        all.extend(past_the_time_limit(schedule));
        if let Some(latency) = self
            .latency
            .filter(|latency| *latency != recorded.latency.unwrap_or_default())
        {
            all.extend(not_slowed(schedule, latency));
        }
        if self.probes == Some(false) && schedule.final_crash.is_some() {
            all.push("the final crash of the schedule has no effect without the probes, so the replay may pass although \
                 its failure is not fixed".to_owned());
        }
        if self.clock.or(recorded.clock) != Some(ClockKind::Virtual) && schedule.has_crashes() {
            all.push("no kill lands inside a turn in real time, so the replay may pass although its failure is not fixed; \
                 use --clock virtual".to_owned());
        }
        let only_kills = |fault: &PlannedFault| {
            fault.fault == PowerLoss.name()
                && fault
                    .effects
                    .iter()
                    .any(|effect| matches!(effect, Effect::Kill(_)))
        };
        if let Some(index) = schedule.faults.iter().position(only_kills) {
            all.push(format!(
                "faults[{index}] of the schedule keeps unsynced writes, like a kill; to drop them, replace its effect \
                 \"kill\" by \"power-loss\""
            ));
        }
        let reversed = schedule
            .faults
            .iter()
            .position(|fault| fault.end.is_some_and(|end| end < fault.begin));
        all.extend(reversed.map(|index| format!("the end of faults[{index}] of the schedule has no effect, because it is before its begin")));
        all
    }

    /// Checks that a replay has the user's checks of the `recorded` run. A schedule is data, so it cannot supply their code.
    pub(super) fn check_checks(
        &self,
        schedule: &Schedule,
        recorded: &Case,
        of_test: &[TestCheck],
        style: Style,
    ) -> Result<(), String> {
        let lacks = |check: TestCheck| {
            !of_test.contains(&check) && self.state_checks().all(|(name, _)| name != check.name())
        };
        for (check, program) in [
            (TestCheck::Always, &recorded.always),
            (TestCheck::Eventually, &recorded.eventually),
        ] {
            if let Some(program) = program
                && lacks(check)
            {
                let lack = recorded_with(check.name(), program, style);
                return Err(format!("{lack}, so add it"));
            }
        }
        match schedule.failed_check {
            Some(check) if lacks(check) => Err(format!(
                "the recorded run failed a check of `Test::{}`; without one, the replay may pass although its \
                 failure is not fixed. Replay it in a `Test` that has this check",
                check.name()
            )),
            _ => Ok(()),
        }
    }

    /// Returns a warning for each condition of the `recorded` run that this replay could not take from it.
    pub(super) fn lacking(&self, recorded: &Case, style: Style) -> Vec<String> {
        let links = recorded.links.filter(|links| *links != LinkKind::Unordered);
        let services = recorded.partition_services.filter(|is_cut_off| *is_cut_off);
        let progress = recorded.require_progress.filter(|is_required| *is_required);
        let failover = recorded.require_failover.filter(|is_required| *is_required);
        let conditions = [
            (
                "links",
                links.map(|links| links.to_string()),
                self.links.is_some(),
            ),
            (
                "partition_services",
                services.map(|is_cut_off| is_cut_off.to_string()),
                self.partition_services.is_some(),
            ),
            (
                "require_progress",
                progress.map(|required| required.to_string()),
                self.require_progress.is_some(),
            ),
            (
                "require_failover",
                failover.map(|required| required.to_string()),
                self.require_failover.is_some(),
            ),
        ];
        let lacking = conditions.into_iter().filter(|(_, _, has_it)| !has_it);
        lacking
            .filter_map(|(field, value, _)| Some(recorded_with(field, &value?, style)))
            .collect()
    }
}

fn recorded_with(field: &str, value: &str, style: Style) -> String {
    format!(
        "the schedule was recorded with {} {value}; without {}, the replay may pass although its failure is not fixed",
        Style::Options.name(field),
        style.name(field)
    )
}

/// Refuses a fault without effects, unless a run may have recorded it: an aimed or custom fault may find no target,
/// and in a small cluster, a minority has no node.
pub(super) fn check_faults(schedule: &Schedule) -> Result<(), String> {
    let minorities = [Target::Minority, Target::MinorityThird].map(Target::value);
    let empty = schedule.faults.iter().position(|fault| {
        fault.effects.is_empty()
            && named(&fault.fault).is_ok()
            && !minorities.contains(&fault.value)
    });
    empty.map_or(Ok(()), |index| {
        Err(format!(
            "faults[{index}] has no \"effects\", and its name alone does nothing; add effects that docs/formats.md \
             lists, or remove the fault"
        ))
    })
}

/// Returns a warning if the recorded effect of a fault slows no message at another latency.
fn not_slowed(schedule: &Schedule, latency: Duration) -> Option<String> {
    let is_idle = |effect: &Effect| match effect {
        Effect::Latency(slow) => slow.mean() <= latency,
        Effect::Slow(_) => latency.is_zero(),
        _ => false,
    };
    let mut faults = schedule.faults.iter();
    let name = &faults
        .find(|fault| fault.effects.iter().any(is_idle))?
        .fault;
    Some(format!(
        "the fault `{name}` keeps its recorded effect, which slows no message at this latency; edit its \"effects\" in the schedule"
    ))
}

/// Returns a warning for the first operation and the first fault of an edited schedule that never begin.
fn past_the_time_limit(schedule: &Schedule) -> impl Iterator<Item = String> {
    let limit = schedule.time_limit;
    let operation = schedule.operations.iter().position(|op| op.at >= limit);
    let fault = schedule
        .faults
        .iter()
        .position(|fault| fault.begin >= limit);
    let trigger = schedule
        .triggers
        .iter()
        .position(|write| write.end >= limit);
    [("operations", operation), ("faults", fault), ("triggers", trigger)].into_iter().filter_map(move |(list, index)| {
        Some(format!(
            "{list}[{}] of the schedule has no effect, because the run ends at {} s; raise \"time-limit\" in the file",
            index?, seconds(limit)
        ))
    })
}

/// Returns whether the plan has a fault that may target either a minority of the nodes or more.
pub(super) fn targets_nodes(plan: &Plan) -> bool {
    plan.setting.nodes.len() > 2 && plan.faults.iter().any(|fault| !fault.ignores_targets())
}

/// A custom fault may have any effect.
fn may_partition(fault: &Arc<dyn Fault>) -> bool {
    [Partition.name(), OneWayPartition.name()].contains(&fault.name())
        || named(fault.name()).is_err()
}

/// Returns whether the nodes get time to recover, because something examines them afterwards.
fn has_recovery(plan: &Plan) -> bool {
    let setting = &plan.setting;
    plan.workload.has_final_phase(setting) || setting.calms_down || plan.has_probes()
}
