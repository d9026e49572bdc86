//! The nodes that a seed draws from, and the faults that each is made for.

use glomer_runtime::Rng;

use crate::bin;
use crate::laws::case::pick;

/// The faults that spare the memory of nodes.
const SPARING_MEMORY: &str =
    "partition one-way-partition loss duplicate slow hold late-copy pause skew one-message";
/// The further faults that spare the durable data of nodes.
const SPARING_DISKS: &str = "kill slow-disk failing-disk aimed";
/// The faults after which a node may have lost all its data.
const SPARING_NOTHING: &str = "wipe lying-disk";

const WORKLOADS: &str = "echo unique-ids broadcast g-set g-counter pn-counter lin-kv kafka \
    txn-list-append txn-rw-register";

/// The source code of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// The crate `challenges`. Only a process.
    Solution,
    /// The crate `broadcast`. Only a process.
    Broadcast,
    /// `tests/nodes/planted`.
    Planted,
    /// `nodes/witness.rs` as a process, and `small.rs` in a `Test`.
    Witness,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Behaviour {
    Correct,
    /// The node has a mistake, which `PLANTED_FIXED` fixes.
    Wrong,
    /// The node refuses or ignores every request.
    Idle,
}

/// What a correct node can lose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Survives {
    Messages,
    Memory,
    Disk,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Node {
    pub(crate) source: Source,
    pub(crate) name: &'static str,
    pub(crate) workload: &'static str,
    pub(crate) behaviour: Behaviour,
    /// The faults that show the mistake soonest.
    pub(crate) weakness: &'static str,
    survives: Survives,
}

/// A name, a workload, what the correct node survives, and the weakness of the wrong one.
type Row = (&'static str, &'static str, Survives, &'static str);

#[rustfmt::skip]
const SOLUTIONS: &[Row] = &[
    ("echo", "echo", Survives::Disk, ""),
    ("unique_ids", "unique-ids", Survives::Disk, ""),
    ("g_set", "g-set", Survives::Messages, ""),
    ("g_counter", "g-counter", Survives::Memory, ""),
    ("pn_counter", "pn-counter", Survives::Messages, ""),
    ("kafka", "kafka", Survives::Memory, ""),
    ("kafka_efficient", "kafka", Survives::Memory, ""),
    ("lin_kv", "lin-kv", Survives::Memory, ""),
    ("txn_list_append", "txn-list-append", Survives::Memory, ""),
    ("txn_rw_register", "txn-rw-register", Survives::Messages, ""),
];

#[rustfmt::skip]
const PLANTED: &[Row] = &[
    ("broadcast-does-not-retry", "broadcast", Survives::Memory, "partition"),
    ("broadcast-forgets", "broadcast", Survives::Memory, "kill"),
    ("counter-loses-adds", "g-counter", Survives::Memory, ""),
    ("tally-counts-twice", "g-counter", Survives::Memory, ""),
    ("tally-forgets-parts", "g-counter", Survives::Memory, "kill"),
    ("kafka-gives-an-offset-twice", "kafka", Survives::Memory, ""),
    ("raft-acknowledges-early", "g-set", Survives::Memory, "partition"),
    ("primary-acknowledges-early", "lin-kv", Survives::Memory, "partition"),
    ("primary-restarts-empty", "lin-kv", Survives::Memory, "kill"),
    ("two-phase-forgets-promise", "txn-list-append", Survives::Memory, "kill"),
    ("two-phase-takes-silence-for-consent", "txn-list-append", Survives::Memory, "partition"),
    ("two-phase-reads-without-locks", "txn-list-append", Survives::Memory, ""),
];

#[rustfmt::skip]
const WITNESSES: &[Row] = &[
    ("correct", "echo", Survives::Disk, ""),
    ("sends-once", "broadcast", Survives::Messages, "partition"),
    ("sends-once", "g-set", Survives::Messages, "loss"),
    ("sends-on-request", "broadcast", Survives::Messages, "partition"),
    ("asks-first-node", "echo", Survives::Disk, ""),
    ("reads-its-copy", "lin-kv", Survives::Messages, ""),
    ("executes-copies", "lin-kv", Survives::Messages, "late-copy"),
];

#[rustfmt::skip]
const WITNESSES_OF_TESTS: &[Row] = &[
    ("correct", "echo", Survives::Disk, ""),
    ("sends-once", "broadcast", Survives::Memory, "partition"),
    ("sends-once", "broadcast", Survives::Memory, "kill"),
    ("sends-once", "echo", Survives::Memory, "partition"),
];

const IDLE: &str = "ignores ignores ignores refuses-10 refuses-11 refuses-11 refuses-13 refuses-14 \
    refuses-20 refuses-22 refuses-30";

impl Node {
    /// Draws a node for a `Test`, or for the command.
    pub(crate) fn draw(rng: &Rng, behaviour: Behaviour, is_for_test: bool) -> Node {
        let witnesses = if is_for_test {
            WITNESSES_OF_TESTS
        } else {
            WITNESSES
        };
        let has_solutions = behaviour == Behaviour::Correct && !is_for_test;
        let idle = [(pick(rng, IDLE), pick(rng, WORKLOADS), Survives::Disk, "")];
        let broadcast = [("broadcast", "broadcast", Survives::Memory, "")];
        let (source, rows): (Source, &[Row]) = match rng.below(10) {
            _ if behaviour == Behaviour::Idle => (Source::Witness, &idle),
            0..4 if has_solutions => (Source::Solution, SOLUTIONS),
            4 if has_solutions => (Source::Broadcast, &broadcast),
            0..6 if !has_solutions => (Source::Planted, PLANTED),
            5 => (Source::Planted, PLANTED),
            _ => (Source::Witness, witnesses),
        };
        let fits = |row: &&Row| behaviour != Behaviour::Wrong || row.0 != "correct";
        let rows: Vec<&Row> = rows.iter().filter(fits).collect();
        let &&(name, workload, survives, weakness) = rng.choose(&rows).expect("a node");
        let is_fixed = source == Source::Witness && behaviour == Behaviour::Correct;
        Node {
            source,
            name: if is_fixed { "correct" } else { name },
            workload,
            behaviour,
            weakness,
            survives,
        }
    }

    /// Returns the faults that the correct version of the node is made for.
    pub(crate) fn faults(&self) -> Vec<&'static str> {
        let groups = [
            (SPARING_MEMORY, Survives::Messages),
            (SPARING_DISKS, Survives::Memory),
            (SPARING_NOTHING, Survives::Disk),
        ];
        let groups = groups.iter().filter(|(_, needed)| *needed <= self.survives);
        let mut faults: Vec<&str> = groups.flat_map(|(names, _)| names.split(' ')).collect();
        // The planted two-phase commit executes the copy of a `prepare` again.
        if self.name.starts_with("two-phase-") {
            faults.retain(|fault| !["duplicate", "late-copy"].contains(fault));
        }
        // These nodes take the error of a repeated `cas` for that of the first.
        if self.source == Source::Planted
            && matches!(
                self.name,
                "counter-loses-adds" | "kafka-gives-an-offset-twice"
            )
        {
            faults.retain(|fault| *fault != "duplicate");
        }
        faults
    }

    /// Returns whether the workload ends with reads, before which the nodes must have caught up.
    pub(crate) fn must_catch_up(&self) -> bool {
        matches!(
            self.workload,
            "broadcast" | "g-set" | "g-counter" | "pn-counter" | "kafka"
        )
    }

    /// Returns whether all nodes but one refuse each request by design, so that they count as stuck.
    pub(crate) fn has_idle_backups(&self) -> bool {
        self.name.starts_with("primary-") || self.name == "raft-acknowledges-early"
    }

    /// Returns whether the correct version of the node serves while one of three nodes is cut off.
    pub(crate) fn survives_a_lost_node(&self) -> bool {
        let has_owners = self.name == "kafka_efficient"
            || self.name.starts_with("two-phase-")
            || self.source == Source::Witness && self.workload == "lin-kv";
        !has_owners && !self.has_idle_backups()
    }

    /// Returns whether the bug is a single point of failure, which only a failover shows.
    pub(crate) fn needs_first_node(&self) -> bool {
        self.name == "asks-first-node"
    }

    /// Returns the path of the program.
    pub(crate) fn program(&self) -> &'static str {
        match self.source {
            Source::Solution => bin("solution"),
            Source::Broadcast => env!("CARGO_BIN_EXE_broadcast-node"),
            Source::Planted => bin("planted"),
            Source::Witness => bin("witness"),
        }
    }

    /// Returns the arguments of the program.
    pub(crate) fn arguments(&self) -> Vec<&'static str> {
        match self.source {
            Source::Broadcast => Vec::new(),
            Source::Witness => vec![self.name, self.workload],
            Source::Planted if self.behaviour == Behaviour::Correct => vec![self.name, "mended"],
            Source::Planted | Source::Solution => vec![self.name],
        }
    }
}
