//! The totals of what faults affected.

use glomer_checkers_core::internal::counted;

/// Counts what the faults affected. A run in which they affected nothing proves little.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hits {
    /// Messages to nodes and services that were sent but not delivered.
    pub dropped: u64,
    /// Messages that got a copy.
    pub duplicated: u64,
    /// Messages that were held or slowed down.
    pub delayed: u64,
    /// Nodes that were killed.
    pub killed: u64,
    /// Killed nodes that had not replied to all requests of clients.
    pub killed_at_work: u64,
    /// Nodes that were paused.
    pub paused: u64,
    /// Disks that were erased.
    pub wiped: u64,
    /// Changes to clocks.
    pub skewed: u64,
    /// Disks that were made to fail, to lie, or to be slow.
    pub disks: u64,
    /// Nodes that stopped because their disks failed.
    pub stopped: u64,
}

impl std::ops::AddAssign for Hits {
    fn add_assign(&mut self, other: Hits) {
        self.dropped += other.dropped;
        self.duplicated += other.duplicated;
        self.delayed += other.delayed;
        self.killed += other.killed;
        self.killed_at_work += other.killed_at_work;
        self.paused += other.paused;
        self.wiped += other.wiped;
        self.skewed += other.skewed;
        self.disks += other.disks;
        self.stopped += other.stopped;
    }
}

impl std::fmt::Display for Hits {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Hits {
            dropped,
            duplicated,
            delayed,
            killed,
            killed_at_work,
            paused,
            wiped,
            skewed,
            disks,
            stopped,
        } = self;
        let hits = [
            (dropped, "message", "dropped".to_owned()),
            (duplicated, "message", "duplicated".to_owned()),
            (delayed, "message", "delayed".to_owned()),
            (
                killed,
                "node",
                format!("killed ({killed_at_work} with requests of clients in flight)"),
            ),
            (wiped, "disk", "wiped".to_owned()),
            (paused, "node", "paused".to_owned()),
            (skewed, "clock", "skewed".to_owned()),
            (
                disks,
                "disk",
                format!("failing, lying or slow ({stopped} nodes stopped)"),
            ),
        ];
        let hits = hits.into_iter().filter(|(count, ..)| **count > 0);
        let hits = hits.map(|(count, what, fate)| {
            let count = counted(usize::try_from(*count).unwrap_or(usize::MAX), what);
            format!("{count} {fate}")
        });
        let hits: Vec<String> = hits.collect();
        f.write_str(&if hits.is_empty() {
            "nothing".to_owned()
        } else {
            hits.join(", ")
        })
    }
}
