//! The settings of a test.

use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::checker::ConsistencyModel;
use glomer_engine::faults::schedule::{Schedule, TestCheck};
use glomer_engine::faults::{Faults, LinkKind};
use glomer_engine::internal::{AnyWorkload, Spared};
use glomer_engine::workloads::{Topology, Workload};
use glomer_runtime::sim::{CheckedState, Delivery, Invariant, Latency, Turn};

use super::Test;
use super::Tested;
use crate::case::forms::DENIED;
use crate::case::{
    Case, ClockKind, Concurrency, DeliveryOrder, LatencyDist, NemesisTargets, NemesisTiming,
    numbered_nodes,
};
use crate::inquiry::limits::USUAL_LIMIT;

/// # The cluster
impl Test {
    /// Creates a test of this workload with 100 seeds, from 0 upwards.
    pub fn new(workload: impl Workload) -> Test {
        Test {
            workload: AnyWorkload::new(workload),
            case: Case {
                clock: Some(ClockKind::Virtual),
                draws: true,
                draws_choices: true,
                ..Case::default()
            },
            defaults: Case::default(),
            optional_cases: Vec::new(),
            seeds: None,
            keeps_going: false,
            schedule_file: None,
            shrink_limit: USUAL_LIMIT,
            checks: Vec::new(),
            invariants: Vec::new(),
            user_checks: Vec::new(),
            deviations: None,
            replaced: Vec::new(),
        }
    }

    /// Sets the number of nodes. Their names are `n0`, `n1` and so on. Default: 5.
    pub fn nodes(mut self, count: usize) -> Test {
        self.case.nodes = Some(numbered_nodes(0..count));
        self
    }

    /// Names the nodes that serve clients, such as the front ends of a cluster with several
    /// [roles](Test::run_programs). Default: all nodes.
    ///
    /// Only these nodes have clients, and get a set-up, final reads and probes. Faults still affect all nodes.
    /// A custom workload can also [ask another node](crate::workloads::Client::node).
    pub fn client_nodes(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Test {
        self.case.client_nodes = Some(names.into_iter().map(Into::into).collect());
        self
    }

    /// Sets the arrangement of the nodes, for workloads that send one to them. Default: a grid.
    pub fn topology(mut self, topology: Topology) -> Test {
        self.case.topology = Some(topology);
        self
    }

    /// Sets the value of an option that nodes ask for with [`choose`](glomer_runtime::Context::choose).
    /// Default: each seed draws one of the option's values.
    pub fn choose(mut self, name: &str, value: impl fmt::Debug) -> Test {
        self.case
            .choices
            .insert(name.to_owned(), format!("{value:?}"));
        self
    }

    /// Sets the timeout for the reply to `init`. Default: 10 s.
    pub fn init_timeout(mut self, timeout: Duration) -> Test {
        self.case.init_timeout = Some(timeout);
        self
    }
}

/// # The load
impl Test {
    /// Sets how long clients start operations. Those in flight may end later. Default: 60 s.
    pub fn time_limit(mut self, time_limit: Duration) -> Test {
        self.case.time_limit = Some(time_limit);
        self
    }

    /// Sets the average number of operations per second; 0 leaves only the final operations.
    /// Default: up to 50, which follows from the seed.
    ///
    /// # Panics
    /// If the rate is negative or not finite.
    #[track_caller]
    pub fn rate(mut self, rate: f64) -> Test {
        assert!(
            rate.is_finite() && rate >= 0.0,
            "invalid rate of {rate} operations per second; use a number from 0 upwards"
        );
        self.case.rate = Some(rate);
        self
    }

    /// Sets the number of clients. Default: one to four for each node, which follows from the seed.
    pub fn concurrency(mut self, clients: usize) -> Test {
        self.case.concurrency = Some(Concurrency::Total(clients));
        self
    }

    /// Sets how long a client waits for a reply in the main phase, unless its call has a timeout of its own.
    ///
    /// Default: the [timeout of the workload](crate::workloads::Workload::timeout). For every fifth seed, the
    /// clients of `lin-kv` wait 2.5 times as long.
    ///
    /// # Panics
    /// If the timeout is shorter than 1 ms.
    #[track_caller]
    pub fn client_timeout(mut self, timeout: Duration) -> Test {
        assert!(
            timeout.as_millis() > 0,
            "`client_timeout` must be at least 1 ms, not {timeout:?}"
        );
        self.case.client_timeout = Some(timeout);
        self
    }

    /// Sets the number of keys that operations choose from, for workloads with keys.
    pub fn key_count(mut self, count: usize) -> Test {
        self.case.key_count = Some(count);
        self
    }

    /// Sets the maximum number of operations in a transaction. Default: 4.
    pub fn max_txn_length(mut self, length: usize) -> Test {
        self.case.max_txn_length = Some(length);
        self
    }

    /// Sets the maximum number of writes to a key, before another key replaces it. Default: 16, and in
    /// some seeds 1 to 4.
    ///
    /// Only a number up to 4 applies to `lin-kv`. In `lin-kv` and transactions, clients then read each
    /// acknowledged write at the other nodes.
    pub fn max_writes_per_key(mut self, writes: u64) -> Test {
        self.case.max_writes_per_key = Some(writes);
        self
    }
}

/// # The network, and other delays
impl Test {
    /// Sets the latency of messages between nodes, and between nodes and services. Default: a mean of
    /// up to 400 ms, which follows from the seed.
    pub fn latency(mut self, latency: Latency) -> Test {
        self.case.latency_dist = Some(LatencyDist::from_latency(latency));
        self.case.latency = Some(latency.mean());
        self
    }

    /// Sets how messages wait for their latency to pass. Default: each on its own. With
    /// [`Delivery::InTurn`], as under Maelstrom, client requests wait behind messages in flight to
    /// the same node, which can hide stale reads. Then seeds draw no latency.
    pub fn delivery(mut self, delivery: Delivery) -> Test {
        self.case.delivery = Some(match delivery {
            Delivery::InTurn => DeliveryOrder::InTurn,
            Delivery::OnTime => DeliveryOrder::OnTime,
        });
        self
    }

    /// Sets what the links between nodes guarantee. Default: nothing; messages may overtake each other, get
    /// lost and arrive twice.
    ///
    /// If a test fails and passes with [`LinkKind::Ordered`], its failure needs reordering, copies or gaps.
    pub fn links(mut self, links: LinkKind) -> Test {
        self.case.links = Some(links);
        self
    }

    /// Sets the maximum random delay before a node handles a message. Default: 2, 5 or 10 ms, which
    /// follows from the seed. Nodes in virtual time compute in no time, so without this delay,
    /// operations on a single node would never overlap.
    pub fn turn_latency(mut self, max: Duration) -> Test {
        self.case.turn_latency = Some(max);
        self
    }

    /// Sets how long the disks of nodes take to make writes durable. Default: 1 ms on average,
    /// exponentially distributed, or the latency with which a schedule was recorded.
    pub fn disk_latency(mut self, latency: Latency) -> Test {
        self.case.disk_latency = Some(latency);
        self
    }
}

/// # Faults
impl Test {
    /// Adds faults to inject: a set such as [`faults::all()`](crate::faults::all), one fault, or a tuple
    /// of these. Default: none.
    ///
    /// Each seed takes some of the faults. In about half of the seeds, partitions and kills come in
    /// [rounds](NemesisTiming::Rounds) that follow the acknowledged writes. If you list single faults and
    /// also set [their interval](Test::nemesis_interval), each run has all of them, and each fault has its
    /// own times.
    #[doc(alias = "faults")]
    pub fn nemesis(mut self, faults: impl Into<Faults>) -> Test {
        let earlier = self.case.nemesis.take().unwrap_or_default();
        self.case.nemesis = Some((earlier, faults).into());
        self
    }

    /// Sets the mean time between two operations of the nemesis. Default: mostly 0.5 to 5 s, which follows
    /// from the seed. With an interval, seeds draw neither rounds nor a long outage.
    pub fn nemesis_interval(mut self, interval: Duration) -> Test {
        self.case.nemesis_interval = Some(interval);
        self
    }

    /// Sets when faults are active. Default: rounds in about half of the seeds, unless you set the
    /// [interval](Test::nemesis_interval). Most other seeds have the shared timing.
    pub fn nemesis_timing(mut self, timing: NemesisTiming) -> Test {
        self.case.nemesis_timing = Some(timing);
        self
    }

    /// Sets how many nodes a fault such as [`Kill`](crate::faults::Kill) targets at once. Default: a minority in most
    /// seeds, and any number in the others.
    pub fn nemesis_targets(mut self, targets: NemesisTargets) -> Test {
        self.case.nemesis_targets = Some(targets);
        self
    }

    /// Keeps all faults of nodes away from a node that the design trusts, such as a master. No fault kills, pauses or
    /// wipes that node, or affects its clock or its disk, and [failover](Test::require_failover) does not cut it off.
    /// Faults of the network still affect its messages.
    ///
    /// The run panics if the node does not exist, or if the test has no such fault.
    pub fn spare(self, node: &str) -> Test {
        self.add_spared(None, node)
    }

    /// Keeps one fault away from a node: `spare_from("wipe", "n0")`. The fault has its
    /// [name](crate::faults::Fault::name), and `"failover"` stands for [`require_failover`](Test::require_failover).
    /// `"kill"` also covers power losses, and the crashes of [`exhaustive`](Test::exhaustive).
    ///
    /// The run panics if the node does not exist, or if the test has no fault of nodes with this name.
    pub fn spare_from(self, fault: &str, node: &str) -> Test {
        self.add_spared(Some(fault), node)
    }

    fn add_spared(mut self, fault: Option<&str>, node: &str) -> Test {
        self.case.spare.get_or_insert_default().push(Spared {
            fault: fault.map(str::to_owned),
            node: node.to_owned(),
        });
        self
    }

    /// Sets the probability that a message between nodes gets lost: during the whole run, or during
    /// [`Loss`](crate::faults::Loss) if the test has that fault.
    pub fn p_loss(mut self, p: f64) -> Test {
        self.case.p_loss = Some(p);
        self
    }

    /// Sets the probability that a message between nodes arrives twice: during the whole run, or
    /// during [`Duplicate`](crate::faults::Duplicate) if the test has that fault.
    pub fn p_duplicate(mut self, p: f64) -> Test {
        self.case.p_duplicate = Some(p);
        self
    }

    /// Sets whether a node that a partition cuts off from a majority also loses the services, such as `lin-kv`.
    ///
    /// Default: for half of the seeds if the faults include [`Loss`](crate::faults::Loss), and the test requires
    /// neither availability nor failover. Otherwise, nodes always reach the services, as under Maelstrom.
    pub fn partition_services(mut self, is_cut_off: bool) -> Test {
        self.case.partition_services = Some(is_cut_off);
        self
    }

    /// Sets whether [`Loss`](crate::faults::Loss) and [`p_loss`](Test::p_loss) also drop replies to clients that
    /// do not declare retries. Default: for a custom workload, unless the test requires availability.
    pub fn lose_replies(mut self, are_lost: bool) -> Test {
        self.case.lose_replies = Some(are_lost);
        self
    }
}

/// # Safety checks
impl Test {
    /// Adds an invariant: a safety property that must hold after every message and every timer of a
    /// node, even where no client looks. `check` panics if it does not. The run then ends at that
    /// moment and is invalid. If no node has the state type `S`, the test fails.
    ///
    /// `check` gets a memory for the whole run, which starts with its default value, and the node
    /// after its turn. [`Turn::each_state`] returns the states of the other nodes.
    ///
    /// A failure shows the message of the panic, the last messages to the node, and the states.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// # use glomer_runtime::prelude::*;
    /// use glomer_runtime::sim::Turn;
    /// use glomer_test::{Test, workloads};
    /// # #[derive(Default)]
    /// # struct Raft { term: u64 }
    /// # impl Raft { fn leads(&self) -> bool { false } }
    /// # #[handler("echo", reply = "echo")]
    /// # fn echo(_: &Raft, echo: String) -> String { echo }
    ///
    /// Test::new(workloads::Echo)
    ///     .always(|leaders: &mut BTreeMap<u64, String>, turn: &Turn<'_, Raft>| {
    ///         if turn.state.leads() {
    ///             let first = leaders.entry(turn.state.term).or_insert(turn.node.to_owned());
    ///             assert_eq!(first, turn.node, "two leaders in term {}", turn.state.term);
    ///         }
    ///     })
    ///     .run::<Raft>()
    ///     .assert_valid();
    /// ```
    #[doc(alias = "invariant")]
    pub fn always<M: Default + 'static, S: CheckedState + ?Sized>(
        mut self,
        check: impl Fn(&mut M, &Turn<'_, S>) + Send + Sync + 'static,
    ) -> Test {
        self.user_checks.push(TestCheck::Always);
        let check = Arc::new(check);
        self.invariants.push(Arc::new(move || {
            let check = Arc::clone(&check);
            Invariant::new(move |memory: &mut M, turn: &Turn<'_, S>| check(memory, turn))
        }));
        self
    }

    /// Adds a check of each run beyond that of the workload. The check panics if something is
    /// wrong.
    #[doc(alias = "check")]
    pub fn judge(mut self, judge: impl Fn(&Tested) + Send + Sync + 'static) -> Test {
        self.user_checks.push(TestCheck::Judge);
        self.checks.push(Arc::new(judge));
        self
    }

    /// Sets the consistency models that transactions must satisfy, all of them. Default: strict
    /// serializability.
    pub fn consistency_models(
        mut self,
        models: impl IntoIterator<Item = ConsistencyModel>,
    ) -> Test {
        self.case.consistency_models = Some(models.into_iter().collect());
        self
    }

    /// Accepts runs in which a node reported an error: a handler panicked, or a reply could not be
    /// written. The node continues, as under Maelstrom, unless it has used its disk or called
    /// [`end_on_panic`](glomer_runtime::Context::end_on_panic). Then it stays down, and the test warns.
    pub fn tolerate_panics(mut self) -> Test {
        self.case.tolerate_panics = Some(true);
        self
    }

    /// Fails the test for the caveat with this name, such as `"late"`, or with `"caveats"` for any. Each caveat ends
    /// with its name in brackets.
    ///
    /// # Panics
    /// If no caveat has that name. The message lists the names.
    #[track_caller]
    pub fn deny(mut self, name: &str) -> Test {
        match (DENIED.read)(name) {
            Ok(names) => self.case.add_denied(names),
            Err(error) => panic!("`deny`: {error}"),
        }
        self
    }

    /// Accepts all runs whose verdict is unknown, even if a checker could not read the history or a
    /// function never succeeded in the main phase. At least one run must still be valid. An inconclusive run never
    /// ends a test, even without this call.
    pub fn tolerate_unknown(mut self) -> Test {
        self.case.rules.tolerates_unknown = true;
        self
    }

    /// Lets the test pass although no run reaches this case of
    /// [`sometimes`](glomer_runtime::Context::sometimes), such as one that a library names for a feature
    /// that the test does not use. The evidence still counts the case.
    pub fn allow_unreached(mut self, case: impl Into<String>) -> Test {
        self.optional_cases.push(case.into());
        self
    }
}

/// # Seeds, shrinking and replays
impl Test {
    /// Sets the seeds, in ascending order. Default: 0 to 99.
    ///
    /// The environment variable `GLOMER_SEED` selects a single seed. Unless the test is a replay or exhaustive,
    /// `GLOMER_SEEDS` replaces its seeds, with a range such as `1000..5000` or with `random`. `GLOMER_SEARCH_TIME=10m`
    /// lets it search for that long.
    pub fn seeds(mut self, seeds: impl IntoIterator<Item = u64>) -> Test {
        self.seeds = Some(seeds.into_iter().collect());
        self
    }

    /// Runs all seeds, even after a failure, and then says how many runs failed, by kind. That rate shows whether a
    /// change has made a bug rarer. The test stores and prints the first failure of each kind at once, but shrinks
    /// only the very first one.
    ///
    /// The environment variable `GLOMER_KEEP_GOING=1` has the same effect.
    #[doc(alias = "no_fail_fast")]
    pub fn keep_going(mut self) -> Test {
        self.keeps_going = true;
        self
    }

    /// Lets each seed also draw the number of nodes, as `glomer test --swarm` does. The values of
    /// [`nodes`](Test::nodes), [`rate`](Test::rate), [`latency`](Test::latency) and
    /// [`nemesis_interval`](Test::nemesis_interval) become upper limits.
    pub fn swarm(mut self) -> Test {
        self.case.swarm = true;
        self
    }

    /// Sets the smallest number of nodes that shrinking leaves, and that a [`swarm`](Test::swarm) draws. Both also keep
    /// all nodes up to the last [spared](Test::spare) one. Default: 1, or 3 if the test requires failover.
    pub fn min_nodes(mut self, count: usize) -> Test {
        self.case.min_nodes = Some(count.max(1));
        self
    }

    /// Limits the search for the smallest run that fails in the same way. Default: 30 s. A limit of
    /// zero disables the search.
    ///
    /// The test measures work instead of time, so that a seed has the same smallest run on every
    /// machine. Most nodes take longer for that work than the limit says, above all without optimisation.
    #[doc(alias = "shrink_limit")]
    pub fn shrink(mut self, limit: Duration) -> Test {
        self.shrink_limit = limit;
        self
    }

    /// Keeps a failure as a test. Replays the `schedule.json` of its run, and then variants of that run.
    ///
    /// A single replay is brittle: any edit of a node may shift its timers, and so hide the bug. A variant has
    /// the same operations and faults with another seed, and may stretch all times or move a crash. If the file has a
    /// smallest run, every second variant is a whole run instead, with new operations and faults under its settings.
    /// Default: 200 runs; [`seeds`](Test::seeds) chooses other variants.
    ///
    /// While the test fails, it also says how many variants fail, which takes up to 10 s. If hardly any do, a later
    /// pass shows little.
    ///
    /// The file has the settings of the run, but not the code of its test. So keep invariants and custom faults.
    /// `cargo test` resolves a relative path from the folder of your `Cargo.toml`.
    ///
    /// ```no_run
    /// # use glomer_test::{Test, workloads};
    /// # #[derive(Default)]
    /// # struct State;
    /// Test::new(workloads::Broadcast::default())
    ///     .regression("tests/lost.json")
    ///     .run::<State>()
    ///     .assert_valid();
    /// ```
    ///
    /// # Panics
    /// If the file cannot be read or is not a schedule. The run panics if the schedule has another workload.
    #[track_caller]
    pub fn regression(self, file: impl AsRef<Path>) -> Test {
        let mut test = self.schedule_file(file);
        test.case.rules.tries_neighbours = true;
        test
    }

    /// Replays the `schedule.json` of a run, as [`schedule`](Test::schedule) does. To keep a failure as a test, use
    /// [`regression`](Test::regression).
    ///
    /// # Panics
    /// If the file cannot be read or is not a schedule.
    #[track_caller]
    pub fn schedule_file(self, file: impl AsRef<Path>) -> Test {
        let file = file.as_ref();
        match Schedule::open(file) {
            Ok(schedule) => Test {
                schedule_file: Some(file.to_owned()),
                ..self.schedule(schedule)
            },
            Err(error) => panic!("{error}"),
        }
    }

    /// Replays the operations and faults of a schedule, with its nodes and clients. Each setting that the test
    /// does not set has its recorded value. Latencies and random numbers
    /// follow from the seed of the schedule, or from each of the [`seeds`](Test::seeds).
    ///
    /// A smallest run passes once its failure is gone and its probes pass, even if it has too few operations for all
    /// checks. Without probes, such a run is inconclusive.
    pub fn schedule(mut self, schedule: Schedule) -> Test {
        if self.case.schedule.replace(Arc::new(schedule)).is_some() {
            let warning = "a later schedule replaced an earlier one; write one test for each";
            self.replaced.push(warning.to_owned());
        }
        self.case.rules.tries_neighbours = false;
        self.schedule_file = None;
        self
    }
}
