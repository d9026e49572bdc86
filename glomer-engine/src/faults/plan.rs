//! The plan of a run, and the trait of its faults.

use std::any::Any;
use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;
use glomer_runtime::sim::{Chooser, Delivery, Host, Latency};

use super::effect::{Effect, Needs};
use super::rounds::CutKind;
use super::schedule::Schedule;
use super::spared::{FAILOVER, Spared};
use super::target::Target;
use crate::workloads::experiment::Experiment;
use crate::workloads::{AnyWorkload, Asks, Setting, Workload};

/// Maelstrom's recovery time.
const RECOVERY_TIME: Duration = Duration::from_secs(10);

/// The plan of a run: workload, nodes, network and faults.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The workload.
    pub workload: AnyWorkload,
    /// Nodes, their links and options, threads and sizes.
    pub setting: Setting,
    /// Random seed of the run.
    pub seed: u64,
    /// Mean time between two operations; `None` for a run with final operations only.
    pub interval: Option<Duration>,
    /// Duration of the load phase.
    pub time_limit: Duration,
    /// Latency of messages between nodes.
    pub latency: Latency,
    /// How messages wait for their latency to pass.
    pub delivery: Delivery,
    /// Latency of syncs on the disks of Glomer nodes in virtual time.
    pub disk_latency: Latency,
    /// Faults to inject.
    pub faults: Faults,
    /// Mean time between two operations of the nemesis; at least 1 ms.
    pub nemesis_interval: Duration,
    /// Whether node faults target at most a minority, so that the other nodes can make progress.
    /// With fewer than three nodes, this has no effect.
    #[doc(hidden)]
    pub keeps_majority: bool,
    /// The nodes that faults leave alone.
    #[doc(hidden)]
    pub spared: Vec<Spared>,
    /// Probability that a message gets lost: during the whole run, or during [`Loss`](super::Loss)
    /// if the plan has that fault.
    pub p_loss: Option<f64>,
    /// Probability that a message arrives twice: during the whole run, or during
    /// [`Duplicate`](super::Duplicate) if the plan has that fault.
    pub p_duplicate: Option<f64>,
    /// Time that nodes have to recover from faults before the final operations.
    pub recovery_time: Duration,
    /// Whether the user set the recovery time, even if to its default.
    #[doc(hidden)]
    pub limits_recovery: bool,
    /// What the run asks the nodes after the main phase.
    #[doc(hidden)]
    pub asks: Asks,
    /// The change with which this run repeats a failing one.
    #[doc(hidden)]
    pub experiment: Experiment,
    /// Operations and faults to replay instead of random ones; see [`Schedule::plan`].
    pub schedule: Option<Arc<Schedule>>,
    /// Whether to log each message that is sent.
    pub log_net_send: bool,
    /// Whether to log each message that is received.
    pub log_net_recv: bool,
    /// Maximum sizes of the history.
    #[doc(hidden)]
    pub history_limits: HistoryLimits,
    /// Maximum sizes of the messages that the report uses.
    #[doc(hidden)]
    pub journal_limits: JournalLimits,
}

/// Maximum sizes of the history of a run.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistoryLimits {
    /// Maximum size of its values in memory, in bytes. A longer history goes to files.
    pub memory: usize,
    /// Maximum size of these files together, in bytes. A run that exceeds it ends.
    pub files: u64,
}

impl Default for HistoryLimits {
    fn default() -> HistoryLimits {
        HistoryLimits {
            memory: 64 << 20,
            files: 16_000_000_000,
        }
    }
}

/// Maximum sizes of the messages that the report of a run uses.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JournalLimits {
    /// Maximum size in memory, in bytes. Later messages go to a file.
    pub memory: usize,
    /// Maximum size of this file, in bytes. Later messages are only counted.
    pub file: u64,
}

impl Default for JournalLimits {
    fn default() -> JournalLimits {
        JournalLimits {
            memory: 32 << 20,
            file: 16_000_000_000,
        }
    }
}

impl Plan {
    /// Maelstrom's duration of the load phase.
    #[doc(hidden)]
    pub const TIME_LIMIT: Duration = Duration::from_secs(60);

    /// Returns a plan with Maelstrom's defaults and one client for each node: 5 operations a second
    /// for 60 s, no latency and no faults. The seed is 0.
    pub fn new(workload: impl Workload, nodes: usize) -> Plan {
        Plan::of(AnyWorkload::new(workload), nodes)
    }

    /// Returns the plan of [`new`](Plan::new) for a workload of any type.
    pub fn of(workload: AnyWorkload, nodes: usize) -> Plan {
        Plan {
            workload,
            setting: Setting::new(nodes),
            seed: 0,
            interval: Some(Duration::from_millis(200)),
            time_limit: Plan::TIME_LIMIT,
            latency: Latency::default(),
            delivery: Delivery::InTurn,
            disk_latency: Latency::default(),
            faults: Faults::none(),
            nemesis_interval: Duration::from_secs(10),
            keeps_majority: false,
            spared: Vec::new(),
            p_loss: None,
            p_duplicate: None,
            recovery_time: RECOVERY_TIME,
            limits_recovery: false,
            asks: Asks::Probes,
            experiment: Experiment::default(),
            schedule: None,
            log_net_send: false,
            log_net_recv: false,
            history_limits: HistoryLimits::default(),
            journal_limits: JournalLimits::default(),
        }
    }

    /// Returns the source of the nodes' options. The values of the plan override those of its schedule.
    #[doc(hidden)]
    pub fn chooser(&self) -> Chooser {
        let schedule = self.schedule.as_ref();
        let mut values = schedule.map_or_default(|schedule| schedule.choices.clone());
        values.extend(self.setting.choices.clone());
        Chooser {
            seed: (self.setting.draws_choices && self.schedule.is_none()).then_some(self.seed),
            values,
        }
    }

    /// Returns the recovery time if the user set it. A value that arrives later then fails the run.
    #[doc(hidden)]
    pub fn given_recovery_time(&self) -> Option<Duration> {
        Some(self.recovery_time).filter(|time| self.limits_recovery || *time != RECOVERY_TIME)
    }

    /// Returns whether the run ends with probes, unless it fails earlier.
    #[doc(hidden)]
    pub fn has_probes(&self) -> bool {
        self.asks == Asks::Probes && self.workload.has_probes(&self.setting)
    }

    /// Returns the name of a fault that needs nodes under the tracer, if the plan has one.
    #[doc(hidden)]
    pub fn fault_for_tracer(&self) -> Option<&str> {
        let is_simulated =
            |fault: &Arc<dyn Fault>| fault.drops_unsynced() && self.simulates_power_loss();
        let fault = self
            .faults
            .iter()
            .find(|fault| fault.needs_tracer() && !is_simulated(fault))?;
        Some(fault.name())
    }

    /// Returns whether the run replays one of a `Test`, in which only simulated disks lose writes at a power loss.
    #[doc(hidden)]
    pub fn simulates_power_loss(&self) -> bool {
        let is_of_test = |schedule: &Schedule| {
            schedule.modes.counts_file_calls != Some(true)
                && !schedule.effects().any(Effect::waits_for_files)
        };
        !self.disk_latency.mean().is_zero() && self.schedule.as_deref().is_some_and(is_of_test)
    }

    /// Returns whether a fault drops the unsynced writes of the nodes that it kills.
    #[doc(hidden)]
    pub fn drops_unsynced(&self) -> bool {
        self.faults.iter().any(|fault| fault.drops_unsynced())
    }

    /// Returns whether a node may end inside a turn, or lose power. Its driver must then see each of its steps.
    #[doc(hidden)]
    pub fn has_crashes(&self) -> bool {
        let kills = |fault: &Arc<dyn Fault>| fault.cut_kind() == Some(CutKind::Kill);
        self.faults.iter().any(kills) || self.schedule.as_deref().is_some_and(Schedule::has_crashes)
    }

    /// Returns whether node faults target at most a minority.
    pub(super) fn spares_majority(&self) -> bool {
        self.keeps_majority && self.setting.nodes.len() > 2
    }

    /// Checks that the run can show the progress of every node, if the plan requires it.
    ///
    /// # Errors
    /// If the run has no probes, a node has no client, or failover has no second node.
    #[doc(hidden)]
    pub fn check_progress(&self) -> Result<(), String> {
        let workload = &self.workload;
        let nodes = self.setting.nodes.len();
        let goal = if self.setting.requires_failover {
            "failover"
        } else {
            "progress"
        };
        if self.setting.requires_failover && nodes < 2 {
            return Err(
                "failover needs a node that takes over; add nodes, or do not require failover"
                    .to_owned(),
            );
        }
        if self.setting.requires_failover && (0..nodes).all(|node| self.spares(FAILOVER, node)) {
            return Err(
                "failover would cut off no node, because all are spared; spare fewer".to_owned(),
            );
        }
        if self.setting.requires_every_node && !workload.has_probes(&self.setting) {
            return Err(format!(
                "{workload} cannot require {goal}, because it has no probes; implement `Workload::probe`"
            ));
        }
        if self.setting.requires_every_node && self.asks == Asks::Nothing {
            return Err(format!(
                "{goal} needs the probes; turn them on, or do not require {goal}"
            ));
        }
        let nodes = self.setting.client_nodes().len();
        if self.setting.requires_every_node && self.setting.concurrency < nodes {
            return Err(format!(
                "{goal} needs a client for each node; raise the concurrency to {nodes}"
            ));
        }
        Ok(())
    }
}

/// A fault that begins and ends again and again during a run.
///
/// ```
/// use glomer_runtime::Rng;
/// use glomer_test::edn::Edn;
/// use glomer_test::faults::{Effect, Fault, Kill, Strike};
/// use glomer_test::faults::plan::Plan;
///
/// /// The first node pauses again and again.
/// #[derive(Debug)]
/// struct LeaderPauses;
///
/// impl Fault for LeaderPauses {
///     fn name(&self) -> &str {
///         "leader-pauses"
///     }
///
///     fn about(&self) -> &str {
///         "the first node pauses"
///     }
///
///     fn begin(&self, _: &Plan, _: &Rng) -> Strike {
///         Strike { value: Edn::Nil, effects: vec![Effect::Pause(0)], done: None }
///     }
///
///     fn end(&self, _: &Plan) -> Strike {
///         Strike { value: Edn::Nil, effects: vec![Effect::Resume(0)], done: None }
///     }
/// }
///
/// # use glomer_test::workloads::LinKv;
/// let mut plan = Plan::new(LinKv::default(), 3);
/// plan.faults = (LeaderPauses, Kill).into();
/// ```
pub trait Fault: Any + fmt::Debug + Send + Sync {
    /// Returns the name of the fault, as `--nemesis` takes it and the report shows it. No two
    /// faults of a run have the same name.
    fn name(&self) -> &str;

    /// Describes the fault in a few words.
    fn about(&self) -> &str;

    /// Returns the names that the operations have in the history that begin and end the fault.
    /// Default: the fault's name after `start-` and `stop-`. The report shows the time between the
    /// two as the duration of the fault.
    fn functions(&self) -> (Cow<'_, str>, Cow<'_, str>) {
        let name = self.name();
        (
            format!("start-{name}").into(),
            format!("stop-{name}").into(),
        )
    }

    /// Returns which nodes the fault can target. Default: any nodes.
    fn needs(&self) -> Needs {
        Needs::Nothing
    }

    /// Begins the fault: draws its targets among the nodes of `plan.setting`. All random choices
    /// must come from `rng`.
    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike;

    /// Ends the fault, whether or not it has begun.
    fn end(&self, plan: &Plan) -> Strike;

    /// Returns whether the fault chooses its targets by the states of nodes, as [`Aimed`](super::Aimed)
    /// does. Then a run calls the next two methods instead of [`begin`](Fault::begin). Default: `false`.
    #[doc(hidden)]
    fn is_aimed(&self) -> bool {
        false
    }

    /// Returns the nodes that an aimed fault may target now.
    #[doc(hidden)]
    fn targets(&self, _: &Host) -> Vec<usize> {
        Vec::new()
    }

    /// Begins an aimed fault at one of its [`targets`](Fault::targets).
    #[doc(hidden)]
    fn begin_at(&self, _node: usize, plan: &Plan, rng: &Rng) -> Strike {
        self.begin(plan, rng)
    }

    /// Returns whether the fault targets the same nodes whether or not a run must keep a majority.
    #[doc(hidden)]
    fn ignores_targets(&self) -> bool {
        false
    }

    /// Returns whether the fault may kill all nodes at once, and spare their disks.
    #[doc(hidden)]
    fn may_kill_all(&self, _: &Plan) -> bool {
        false
    }

    /// Returns how the fault keeps nodes from their peers, if rounds can do the same.
    #[doc(hidden)]
    fn cut_kind(&self) -> Option<CutKind> {
        None
    }

    /// Returns whether processes must run under the tracer for this fault.
    #[doc(hidden)]
    fn needs_tracer(&self) -> bool {
        false
    }

    /// Returns whether the nodes that the fault kills lose their unsynced writes.
    #[doc(hidden)]
    fn drops_unsynced(&self) -> bool {
        false
    }

    /// Returns whether the user asked for the fault only through a set, such as [`all`](super::all).
    #[doc(hidden)]
    fn is_of_set(&self) -> bool {
        false
    }

    /// Returns whether this is the fault that `--nemesis` offers under its name.
    #[doc(hidden)]
    fn is_offered(&self) -> bool {
        super::named(self.name()).is_ok_and(|offered| (*offered).type_id() == self.type_id())
    }
}

/// The begin or the end of a fault: its effects, and its values in the history.
#[derive(Clone, Debug, PartialEq)]
pub struct Strike {
    /// Value of the operation when it is invoked: the target of the fault.
    pub value: Edn,
    /// Effects, in the order in which they apply.
    pub effects: Vec<Effect>,
    /// Value of the operation when it completes; `None` for the result of the effects.
    pub done: Option<Edn>,
}

impl Strike {
    /// Returns a `Strike` with the same effect on each node that is drawn for a target.
    pub fn of_nodes(
        target: Target,
        plan: &Plan,
        rng: &Rng,
        effect: impl Fn(usize) -> Effect,
    ) -> Strike {
        let count = plan.setting.nodes.len();
        let target = if plan.spares_majority() {
            target.at_most_minority()
        } else {
            target
        };
        let mut nodes = target.draw(count, rng);
        // Jepsen's minority may be half of the nodes, and the other half is no majority either.
        if plan.spares_majority() && 2 * nodes.len() == count {
            nodes.remove(rng.below(nodes.len() as u64) as usize);
        }
        Strike {
            value: target.value(),
            effects: nodes.into_iter().map(effect).collect(),
            done: None,
        }
    }

    /// Returns a `Strike` with the same effect on all nodes.
    pub fn of_all_nodes(plan: &Plan, effect: impl Fn(usize) -> Effect) -> Strike {
        Strike {
            value: Target::All.value(),
            effects: (0..plan.setting.nodes.len()).map(effect).collect(),
            done: None,
        }
    }

    /// Returns a `Strike` that ends a network fault.
    pub fn network_healed(effects: impl Into<Vec<Effect>>) -> Strike {
        Strike {
            value: Edn::Nil,
            effects: effects.into(),
            done: Some(Edn::kw("network-healed")),
        }
    }
}

/// The faults of a run. No two have the same name.
///
/// A fault converts into `Faults`, and so does a tuple of faults and sets: `(Partition, Kill).into()`.
#[derive(Clone, Debug, Default)]
pub struct Faults(Vec<Arc<dyn Fault>>);

impl Faults {
    /// Returns an empty set of faults.
    pub fn none() -> Faults {
        Faults::default()
    }

    /// Returns the faults in the order in which they were added.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<dyn Fault>> {
        self.0.iter()
    }

    /// Returns the fault with this name.
    pub fn named(&self, name: &str) -> Option<&Arc<dyn Fault>> {
        self.iter().find(|fault| fault.name() == name)
    }

    /// Keeps the first fault of each name, and warns of the others unless they are the same.
    fn from_tuple(all: &[Arc<dyn Fault>]) -> Faults {
        let chosen: Faults = all.iter().cloned().collect();
        for fault in all {
            let shown = format!("{fault:?}");
            // `Debug` does not show the condition of an aimed fault.
            let is_same = |other: &Arc<dyn Fault>| {
                if fault.is_aimed() {
                    Arc::ptr_eq(other, fault)
                } else {
                    format!("{other:?}") == shown
                }
            };
            if !fault.is_of_set() && !chosen.0.iter().any(is_same) {
                glomer_runtime::internal::warn(&format!(
                    "{shown} has no effect, because a run has only one fault with the name `{}`; test it \
                     on its own",
                    fault.name()
                ));
            }
        }
        chosen
    }
}

impl FromIterator<Arc<dyn Fault>> for Faults {
    fn from_iter<I: IntoIterator<Item = Arc<dyn Fault>>>(faults: I) -> Faults {
        let mut chosen = Faults::none();
        for fault in faults {
            match chosen
                .0
                .iter_mut()
                .find(|other| other.name() == fault.name())
            {
                None => chosen.0.push(fault),
                Some(earlier) if earlier.is_of_set() => *earlier = fault,
                Some(_) => {}
            }
        }
        chosen
    }
}

impl<F: Fault + 'static> From<F> for Faults {
    fn from(fault: F) -> Faults {
        Faults(vec![Arc::new(fault)])
    }
}

macro_rules! from_tuples {
    ($($fault:ident)*) => {
        impl<$($fault: Into<Faults>),*> From<($($fault,)*)> for Faults {
            #[allow(non_snake_case)]
            fn from(($($fault,)*): ($($fault,)*)) -> Faults {
                Faults::from_tuple(&[$(Into::<Faults>::into($fault).0),*].concat())
            }
        }
    };
}

from_tuples! { A }
from_tuples! { A B }
from_tuples! { A B C }
from_tuples! { A B C D }
from_tuples! { A B C D E }
from_tuples! { A B C D E F }
from_tuples! { A B C D E F G }
from_tuples! { A B C D E F G H }
