//! Decides which fault begins or ends when.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::sim::Host;

use super::pace::Pace;
use super::plan::Plan;
use super::replay::Replay;
use super::rounds::{RoundCounts, Rounds};
use super::{Effect, Fault, Faults, Strike, groups};

/// An operation of the nemesis: the begin or the end of a fault.
#[derive(Clone, Debug)]
pub struct NemesisOp {
    /// The fault.
    pub fault: Arc<dyn Fault>,
    /// Whether the fault begins, as opposed to ends.
    pub begins: bool,
    /// Effects of the operation, and its values in the history.
    pub strike: Strike,
}

impl NemesisOp {
    pub(super) fn begin(fault: Arc<dyn Fault>, strike: Strike) -> NemesisOp {
        NemesisOp {
            fault,
            begins: true,
            strike,
        }
    }

    pub(super) fn end(fault: Arc<dyn Fault>, plan: &Plan) -> NemesisOp {
        NemesisOp {
            strike: fault.end(plan),
            begins: false,
            fault,
        }
    }

    /// Returns the name of the operation in the history.
    pub fn f(&self) -> String {
        let (begin, end) = self.fault.functions();
        let f = if self.begins { begin } else { end };
        f.into_owned()
    }
}

/// Faults that share a timer, each with whether it is active.
struct FaultGroup {
    faults: Vec<(Arc<dyn Fault>, bool)>,
    pace: Pace,
    rng: Rng,
    /// The nodes that the fault may target now, if it is aimed.
    targets: Vec<usize>,
}

/// The timers of all faults of a run.
///
/// As in `jepsen.nemesis.combined`, each fault begins, ends and begins again at random intervals
/// around `--nemesis-interval`. Faults have timers of their own and may overlap, except that `kill`
/// and `pause` share a timer. All times follow from the seed alone.
///
/// If the faults [share their time](crate::workloads::Setting::faults_share_time), the run begins
/// fault-free. Each fault has a separate timer and begins as often as otherwise, but ends sooner.
///
/// [In rounds](crate::workloads::Setting::faults_in_rounds), some faults follow the progress of the nodes
/// instead, and only the others have timers.
///
/// If the plan has a [`Schedule`](super::schedule::Schedule), the nemesis follows that instead.
pub struct Nemesis {
    groups: Vec<FaultGroup>,
    rounds: Option<Rounds>,
    /// The mean time for which a fault lasts, in intervals. With the time until its next begin, it makes two.
    duration: f64,
    replay: Option<Replay>,
}

impl fmt::Debug for Nemesis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Nemesis")
            .field("next", &self.next())
            .finish_non_exhaustive()
    }
}

/// Minimum of the mean time between two operations of a fault.
pub(super) const SHORTEST_INTERVAL: Duration = Duration::from_millis(1);

/// Maximum time without faults at the start of a run whose faults share their time. It lets nodes elect a
/// leader, and clients write something that the faults can endanger.
const FAULT_FREE_START: Duration = Duration::from_secs(3);

impl Nemesis {
    /// Creates the timers of the plan's faults.
    ///
    /// # Panics
    /// If the plan has no nodes, or a schedule that does not fit it.
    pub fn new(plan: &Plan, rng: Rng) -> Nemesis {
        let any_nodes = !plan.setting.nodes.is_empty();
        assert!(any_nodes, "a run with faults needs nodes");
        let interval = plan.nemesis_interval.max(SHORTEST_INTERVAL);
        let with_timer = |faults: Vec<Arc<dyn Fault>>| {
            // Every timer draws its own seeds, so that the times of a fault do not depend on the
            // other faults of the run.
            let pace = rng.fork();
            let rng = rng.fork();
            FaultGroup {
                faults: faults.into_iter().map(|fault| (fault, false)).collect(),
                pace: Pace::new(interval, Duration::ZERO, pace),
                rng,
                targets: Vec::new(),
            }
        };
        let rounds = Rounds::new(plan);
        let is_timed = |fault: &&Arc<dyn Fault>| {
            let mut of_rounds = rounds.iter().flat_map(Rounds::faults);
            of_rounds.all(|other| other.name() != fault.name())
        };
        let timed: Faults = plan.faults.iter().filter(is_timed).cloned().collect();
        let built_in = groups();
        let mut groups = Vec::new();
        for group in &built_in {
            let chosen = group.iter();
            let chosen = chosen.filter_map(|fault| timed.named(fault.name()));
            groups.push(with_timer(chosen.cloned().collect()));
        }
        let is_known = |fault: &Arc<dyn Fault>| {
            let mut groups = built_in.iter();
            groups.any(|group| group.named(fault.name()).is_some())
        };
        for fault in timed.iter().filter(|fault| !is_known(fault)) {
            groups.push(with_timer(vec![fault.clone()]));
        }
        groups.retain(|group| !group.faults.is_empty());
        let mut duration = 1.0;
        if plan.setting.faults_share_time {
            let faults = groups.into_iter().flat_map(|group| group.faults);
            groups = faults.map(|(fault, _)| with_timer(vec![fault])).collect();
            // Each fault begins in the first half of the run.
            let quarter = plan.time_limit / 4;
            for group in &mut groups {
                let first =
                    FAULT_FREE_START.min(quarter) + interval.min(quarter).mul_f64(group.rng.unit());
                group.pace = Pace::new(interval, first, group.rng.fork());
            }
            duration /= groups.len().max(1) as f64;
        }
        Nemesis {
            groups,
            rounds,
            duration,
            replay: Replay::new(plan),
        }
    }

    /// Notes the targets of aimed faults, after the states of nodes may have changed.
    pub(crate) fn aim(&mut self, host: &Host) {
        for group in &mut self.groups {
            if let [(fault, _)] = &group.faults[..] {
                group.targets = fault.targets(host);
            }
        }
    }

    /// Notes that a peer received a message from this node.
    pub(crate) fn note_message(&mut self, node: usize) {
        if let Some(rounds) = &mut self.rounds {
            rounds.note_message(node);
        }
    }

    /// Notes that the last operation is a kill that waits for steps. In a run with rounds, each kill is theirs, and
    /// the round does not end during `wait` unless the kill has landed.
    pub(crate) fn wait_for_kill(&mut self, wait: Range<Duration>) {
        if let Some(rounds) = &mut self.rounds {
            rounds.wait_for_kill(wait);
        }
    }

    /// Notes that this kill has landed.
    pub(crate) fn note_kill(&mut self, now: Duration) {
        if let Some(rounds) = &mut self.rounds {
            rounds.note_kill(now);
        }
    }

    /// Notes a write, from its invocation to its acknowledgement. Returns whether it ends a round.
    pub(crate) fn note_write(&mut self, write: &Range<Duration>) -> bool {
        let rounds = self.rounds.as_mut();
        rounds.is_some_and(|rounds| rounds.note_write(write))
    }

    pub(crate) fn round_counts(&self) -> RoundCounts {
        self.rounds
            .as_ref()
            .map(|rounds| rounds.counts)
            .unwrap_or_default()
    }

    /// Returns when the next operation is due, measured from the first one. Returns `None` without
    /// faults.
    pub fn next(&self) -> Option<Duration> {
        if let Some(replay) = &self.replay {
            return replay.next();
        }
        let timers = self.groups.iter().map(|group| group.pace.next());
        timers.chain(self.rounds.as_ref().map(Rounds::next)).min()
    }

    /// Returns the next operation, which was due at time `at`. Timers count from then, so that their times
    /// follow from the seed alone. A round counts from `now`, which is later if a restart took long.
    ///
    /// # Panics
    /// If no operation is due any more.
    pub fn strike(&mut self, plan: &Plan, at: Duration, now: Duration) -> NemesisOp {
        if let Some(replay) = &mut self.replay {
            return replay.strike(plan);
        }
        let mut operation = self.draw(plan, at, now);
        operation.spare(plan, at);
        operation
    }

    fn draw(&mut self, plan: &Plan, at: Duration, now: Duration) -> NemesisOp {
        if let Some(rounds) = &mut self.rounds
            && rounds.next() <= at
        {
            return rounds.strike(plan, now);
        }
        let group = self
            .groups
            .iter_mut()
            .min_by_key(|group| group.pace.next())
            .expect("no operation is due without faults");
        let rng = &group.rng;
        let which = rng.below(group.faults.len() as u64) as usize;
        let (fault, is_active) = &mut group.faults[which];
        *is_active = !*is_active;
        let intervals = if *is_active {
            self.duration
        } else {
            2.0 - self.duration
        };
        group.pace.wait(at, intervals);
        NemesisOp {
            begins: *is_active,
            strike: if *is_active {
                match rng.choose(&group.targets) {
                    Some(node) => fault.begin_at(*node, plan, rng),
                    None => fault.begin(plan, rng),
                }
            } else {
                fault.end(plan)
            },
            fault: fault.clone(),
        }
    }

    /// Returns the operations that end all faults, at the end of a run.
    pub fn heal(&self, plan: &Plan) -> Vec<NemesisOp> {
        let timed = self.groups.iter().flat_map(|group| &group.faults);
        let of_rounds = self.rounds.iter().flat_map(Rounds::faults);
        let faults = of_rounds.chain(timed.map(|(fault, _)| fault));
        let ends = faults.map(|fault| match &self.replay {
            Some(replay) => replay.end(fault.clone(), plan),
            None => NemesisOp::end(fault.clone(), plan),
        });
        let mut ends: Vec<NemesisOp> = ends.collect();
        // Start nodes last, so that they find all others running.
        let starts = |effect: &Effect| matches!(effect, Effect::Start(_));
        ends.sort_by_key(|operation| operation.strike.effects.iter().any(starts));
        ends
    }
}

/// Returns whether some node gets no messages of some other node, not even through the rest.
pub fn separates(grudge: &super::grudge::Grudge, nodes: usize) -> bool {
    let drops = |dest: usize, src: usize| {
        grudge
            .get(&dest)
            .is_some_and(|senders| senders.contains(&src))
    };
    (0..nodes).any(|origin| {
        let mut reached = BTreeSet::from([origin]);
        let mut next = vec![origin];
        while let Some(src) = next.pop() {
            next.extend((0..nodes).filter(|dest| !drops(*dest, src) && reached.insert(*dest)));
        }
        reached.len() < nodes
    })
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use glomer_checkers_core::edn::Edn;

    use super::*;
    use crate::faults::{Faults, Kill, Loss, OneWayPartition, Partition, Pause, Skew, Slow};
    use crate::workloads::Echo;

    type NamedStrike = (Duration, String, Strike);

    fn plan(faults: impl Into<Faults>, nodes: usize) -> Plan {
        Plan {
            faults: faults.into(),
            ..Plan::new(Echo, nodes)
        }
    }

    fn strikes(faults: impl Into<Faults>, seed: u64, count: usize) -> Vec<NamedStrike> {
        let plan = plan(faults, 5);
        let mut nemesis = Nemesis::new(&plan, Rng::seeded(seed));
        std::iter::from_fn(|| {
            let at = nemesis.next()?;
            let operation = nemesis.strike(&plan, at, at);
            Some((at, operation.f(), operation.strike))
        })
        .take(count)
        .collect()
    }

    #[test]
    fn a_fault_begins_at_once_and_then_ends_and_begins_by_turns() {
        let strikes = strikes(Partition, 1, 200);
        assert_eq!(strikes[0].0, Duration::ZERO);
        for (n, (_, f, _)) in strikes.iter().enumerate() {
            let expected = ["start-partition", "stop-partition"][n % 2];
            assert_eq!(f, expected);
        }
        let mean = strikes.last().unwrap().0 / 199;
        assert!(
            (Duration::from_secs(9)..Duration::from_secs(11)).contains(&mean),
            "{mean:?}"
        );
        let kinds: BTreeSet<String> = strikes.iter().map(|(.., s)| s.value.to_string()).collect();
        let expected = [
            "nil",
            ":one",
            ":majority",
            ":minority-third",
            ":majorities-ring",
        ];
        assert_eq!(kinds, expected.map(str::to_owned).into());
    }

    #[test]
    fn the_times_of_a_fault_depend_on_the_seed_and_not_on_other_faults() {
        let alone = strikes(Loss, 7, 10);
        assert_eq!(alone, strikes(Loss, 7, 10));
        assert_ne!(alone, strikes(Loss, 8, 10));
        let mixed = strikes((Skew, OneWayPartition, Partition, Kill, Loss), 7, 80);
        let losses: Vec<_> = mixed
            .into_iter()
            .filter(|(_, f, _)| f.ends_with("loss"))
            .collect();
        assert!(losses.len() >= 5);
        assert!(losses.iter().zip(&alone).all(|(a, b)| a == b));
    }

    #[test]
    fn faults_that_share_their_time_begin_late_and_are_together_active_half_of_it() {
        let mut plan = plan((Partition, Kill, Pause, Loss), 5);
        plan.setting.faults_share_time = true;
        plan.nemesis_interval = Duration::from_secs(1);
        let mut nemesis = Nemesis::new(&plan, Rng::seeded(1));
        let mut first: BTreeMap<String, f64> = BTreeMap::new();
        let mut count = 0;
        let mut active = 0.0;
        let mut add = |at: Duration, operation: NemesisOp| {
            let at = at.as_secs_f64();
            first.entry(operation.fault.name().to_owned()).or_insert(at);
            active += if operation.begins { -at } else { at };
            count += 1;
        };
        let end = Duration::from_secs(1_000);
        while let Some(at) = nemesis.next().filter(|at| *at < end) {
            add(at, nemesis.strike(&plan, at, at));
        }
        let faults = nemesis.groups.iter().flat_map(|group| &group.faults);
        active += 1_000.0 * faults.filter(|(_, is_active)| *is_active).count() as f64;
        assert_eq!(first.len(), 4);
        assert!(
            first.values().all(|at| (3.0..4.0).contains(at)),
            "{first:?}"
        );
        assert!((470.0..530.0).contains(&active), "{active} s");
        // The interval keeps its meaning.
        assert!((3_800..4_200).contains(&count), "{count}");
    }

    /// A noted seed must produce the same faults in later versions.
    #[test]
    fn a_seed_draws_the_same_faults_in_every_version() {
        let text = |(at, f, strike): &NamedStrike| {
            let targets: Vec<String> = strike
                .effects
                .iter()
                .filter_map(|effect| match effect {
                    Effect::Partition(grudge) => Some(format!("{grudge:?}")),
                    Effect::Kill(node) => Some(node.to_string()),
                    _ => None,
                })
                .collect();
            let at = at.as_millis();
            let targets = targets.join(" ");
            format!("{at} {f} {} {targets}", strike.value)
        };
        let strikes = strikes((Partition, Kill, Pause, Slow), 42, 9);
        let strikes: Vec<String> = strikes.iter().map(text).collect();
        let expected = [
            "0 start-partition :majorities-ring {0: {1, 2}, 1: {0, 3}, 2: {0, 4}, 3: {1, 4}, 4: {2, 3}}",
            "0 kill nil 0 1 2 3 4",
            "0 start-slow nil ",
            "6229 stop-partition nil ",
            "7187 stop-slow nil ",
            "14840 start-slow nil ",
            "14883 start :all ",
            "22163 start-partition :majorities-ring {0: {3, 4}, 1: {2, 3}, 2: {1, 4}, 3: {0, 1}, 4: {0, 2}}",
            "25706 stop-slow nil ",
        ];
        assert_eq!(strikes, expected);
    }

    #[test]
    fn each_drawn_fault_has_an_effect_in_a_small_cluster() {
        for (fault, nodes) in Faults::built_in()
            .iter()
            .flat_map(|fault| [(fault, 2), (fault, 3)])
        {
            for seed in 0..50 {
                let strike = fault.begin(&plan(Faults::none(), nodes), &Rng::seeded(seed));
                let has_effect = strike.effects.iter().any(|effect| match effect {
                    Effect::Partition(grudge) => grudge.values().any(|others| !others.is_empty()),
                    _ => true,
                });
                assert!(has_effect, "{fault:?}, {nodes} nodes, seed {seed}");
            }
        }
    }

    #[test]
    fn kills_hit_every_kind_of_target_and_restart_all() {
        let mut sizes = BTreeSet::new();
        for (_, f, strike) in strikes(Kill, 3, 400) {
            if f == "start" {
                assert_eq!(
                    strike.effects,
                    (0..5).map(Effect::Start).collect::<Vec<_>>()
                );
            } else {
                sizes.insert(strike.effects.len());
            }
        }
        assert_eq!(sizes, (1..=5).collect());
    }

    #[test]
    fn one_way_partitions_leave_the_other_direction() {
        let mut ways = BTreeSet::new();
        for (_, f, strike) in strikes(OneWayPartition, 5, 100) {
            if f != "start-one-way-partition" {
                assert_eq!(strike.effects, [Effect::Heal]);
                continue;
            }
            let [Effect::Partition(grudge)] = &strike.effects[..] else {
                panic!("{strike:?}");
            };
            ways.insert(strike.value.as_seq().unwrap()[0].to_string());
            for (node, others) in grudge {
                assert!(!others.contains(node));
                for other in others {
                    let back = grudge.get(other);
                    assert!(back.is_none_or(|drops| !drops.contains(node)), "{grudge:?}");
                }
            }
        }
        assert_eq!(ways, [":deaf".to_owned(), ":mute".to_owned()].into());
    }

    #[test]
    fn skewed_clocks_never_stop_or_go_back() {
        let mut fast = 0;
        let mut slow = 0;
        let mut leaps = 0;
        for (_, f, strike) in strikes(Skew, 9, 300) {
            for effect in &strike.effects {
                match effect {
                    Effect::Rate(_, rate) if f == "stop-skew" => assert_eq!(*rate, 1.0),
                    Effect::Rate(_, rate) if *rate > 1.0 => fast += 1,
                    Effect::Rate(_, rate) if *rate > 0.0 => slow += 1,
                    Effect::Leap(_, ahead) if *ahead >= Duration::from_millis(100) => leaps += 1,
                    other => panic!("{other:?}"),
                }
            }
        }
        assert!(fast > 0 && slow > 0 && leaps > 0, "{fast} {slow} {leaps}");
    }

    #[test]
    fn healing_ends_every_fault_and_starts_nodes_last() {
        let plan = plan((Slow, Kill, Pause, Partition), 3);
        let nemesis = Nemesis::new(&plan, Rng::seeded(1));
        let ends: Vec<String> = nemesis.heal(&plan).iter().map(NemesisOp::f).collect();
        assert_eq!(ends, ["stop-partition", "resume", "stop-slow", "start"]);
        let none = Nemesis::new(&self::plan(Faults::none(), 3), Rng::seeded(1));
        assert_eq!((none.next(), none.heal(&plan).len()), (None, 0));
    }

    #[test]
    fn a_custom_fault_has_a_separate_timer() {
        #[derive(Debug)]
        struct Fire;
        impl Fault for Fire {
            fn name(&self) -> &str {
                "fire"
            }
            fn about(&self) -> &str {
                "the first node burns"
            }
            fn begin(&self, _: &Plan, _: &Rng) -> Strike {
                Strike {
                    value: Edn::Nil,
                    effects: vec![Effect::Kill(0)],
                    done: None,
                }
            }
            fn end(&self, _: &Plan) -> Strike {
                Strike {
                    value: Edn::Nil,
                    effects: vec![Effect::Start(0)],
                    done: None,
                }
            }
        }
        let both = strikes((Fire, Partition), 7, 40);
        let with_name = |strikes: &[NamedStrike], name: &str| -> Vec<NamedStrike> {
            let named = strikes.iter().filter(|(_, f, _)| f.ends_with(name));
            named.take(5).cloned().collect()
        };
        assert_eq!(
            with_name(&both, "fire"),
            with_name(&strikes(Fire, 7, 10), "fire")
        );
        assert_eq!(
            with_name(&both, "partition"),
            with_name(&strikes(Partition, 7, 10), "partition")
        );
        assert!(both.iter().filter(|(_, f, _)| f == "start-fire").count() > 3);
    }
}
