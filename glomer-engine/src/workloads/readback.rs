//! The epilogue's reads, which continue until each node returns the acknowledged writes.

mod counters;
mod sets;

pub(super) use self::counters::CounterReads;
pub(super) use self::sets::SetReads;
use glomer_checkers_core::history::typed::Operation;

/// What a run asks the nodes after the main phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asks {
    /// The run has no epilogue.
    Nothing,
    /// The run retries final reads, which distinguishes a late value from a lost one.
    Reads,
    /// The run also performs the probes.
    Probes,
}

/// The part of a run that an operation belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// The phase in which faults are injected.
    Main,
    /// The final phase, or a read in the epilogue.
    Final,
    /// The probes.
    Probe,
}

/// Follows what the final reads of each thread have shown.
pub trait Readback<Op, Output> {
    /// Notes an operation that ended.
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<Op, Output>);

    /// Notes that the run has had a fault, which may weaken a guarantee.
    fn note_fault(&mut self) {}

    /// Prepares another round of probes, which belongs to an outage.
    fn repeat_probes(&mut self) {}

    /// Returns the next write with which a thread follows up on its probes, until a node has acknowledged it.
    /// The run first waits until reads show the probes, so that nodes have no conflict to resolve.
    fn second_write(&self, _thread: usize) -> Option<Op> {
        None
    }

    /// Returns the next read of a thread and what it should show, or `None` if the thread has seen all.
    ///
    /// Guaranteed writes come first, because a thread stops at the first write that never shows.
    fn unseen(&self, thread: usize) -> Option<(Op, Unseen)>;
}

/// The acknowledged writes that the reads of a thread have not shown yet.
#[derive(Clone, Debug)]
pub struct Unseen {
    /// A number that falls when a read shows more.
    pub(crate) count: u64,
    /// One of them, such as `value 5`. `None` if no read of the thread has succeeded.
    pub(crate) example: Option<String>,
    /// The index of the operation that wrote the example, or of each that may have.
    pub(crate) writes: Vec<usize>,
    /// Whether the value of that operation is unique, so that it shows which messages carried the write.
    pub(crate) has_unique_value: bool,
    /// Whether the workload guarantees that the thread's node shows them.
    pub(crate) is_guaranteed: bool,
    /// Whether they are writes of the main phase that the workload lets a fault or a conflict undo.
    pub(crate) is_of_main_phase: bool,
    /// Whether the read tests an edge case, which a node may refuse, and which says nothing about replication.
    pub(crate) is_edge_case: bool,
    /// Whether one of them is older than the probes, for a checker whose reasons cannot name the lost write.
    pub(crate) has_old_write: bool,
}

impl Unseen {
    /// What a thread lacks before its first read.
    const ALL: Unseen = Unseen {
        count: u64::MAX,
        example: None,
        writes: Vec::new(),
        has_unique_value: false,
        is_guaranteed: true,
        is_of_main_phase: false,
        is_edge_case: false,
        has_old_write: false,
    };

    pub(super) fn new(
        count: u64,
        example: String,
        writes: impl IntoIterator<Item = usize>,
    ) -> Unseen {
        Unseen {
            count,
            example: Some(example),
            writes: writes.into_iter().collect(),
            has_unique_value: false,
            is_guaranteed: true,
            is_of_main_phase: false,
            is_edge_case: false,
            has_old_write: false,
        }
    }
}
