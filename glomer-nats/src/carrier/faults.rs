//! The faults of a node's links, and their duration.

use std::fmt;
use std::time::Duration;

use glomer_runtime::Rng;

use crate::control::{Drop, Faults};

/// The maximum duration of a fault. Requests can extend it.
const LONGEST: Duration = Duration::from_secs(3600);

/// Returns the end of a fault with this duration.
pub(super) fn end(now: Duration, for_ms: u64) -> Duration {
    now + Duration::from_millis(for_ms).min(LONGEST)
}

/// The faults of a node's links.
#[derive(Debug)]
pub(super) struct LinkFaults {
    faults: Faults,
    until: Option<Duration>,
    rng: Rng,
}

impl fmt::Display for LinkFaults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Faults {
            cut,
            loss,
            duplicate,
            latency,
            for_ms,
        } = &self.faults;
        if self.until.is_none() {
            return f.write_str("whole");
        }
        write!(f, "broken for {for_ms} ms")?;
        if !cut.is_empty() {
            let names: Vec<&str> = cut.iter().map(String::as_str).collect();
            write!(f, ", partitioned from {}", names.join(", "))?;
        }
        write!(
            f,
            ", loss {loss}, duplicates {duplicate}, latency {latency}"
        )
    }
}

/// What happens to a message.
pub(super) enum LinkOutcome {
    Lost(Drop),
    /// The message arrives after the first delay, and a second time after the second one, if any.
    Arrives(Duration, Option<Duration>),
}

impl LinkFaults {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            faults: Faults::default(),
            until: None,
            rng: Rng::seeded(seed),
        }
    }

    /// Sets the faults. Returns whether they changed.
    pub(super) fn set(&mut self, now: Duration, faults: Faults) -> bool {
        let for_ms = faults.for_ms;
        let before = Faults {
            for_ms,
            ..std::mem::take(&mut self.faults)
        };
        let whole = Faults {
            for_ms,
            ..Faults::default()
        };
        self.until = (faults != whole).then(|| end(now, for_ms));
        self.faults = faults;
        self.faults != before
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.until
    }

    /// Ends expired faults. Returns whether there were any.
    pub(super) fn tick(&mut self, now: Duration) -> bool {
        let over = self.until.is_some_and(|until| until <= now);
        if over {
            self.until = None;
            self.faults = Faults::default();
        }
        over
    }

    /// Returns what happens to a message from `src`.
    pub(super) fn outcome(&mut self, src: &str, is_client: bool) -> LinkOutcome {
        let Self { faults, rng, .. } = self;
        if self.until.is_none() {
            return LinkOutcome::Arrives(Duration::ZERO, None);
        }
        if faults.cut.contains(src) {
            return LinkOutcome::Lost(Drop::Cut);
        }
        if is_client {
            return LinkOutcome::Arrives(Duration::ZERO, None);
        }
        if rng.chance(faults.loss) {
            return LinkOutcome::Lost(Drop::Loss);
        }
        let is_twice = rng.chance(faults.duplicate);
        let mut latency = || faults.latency.sample(rng);
        LinkOutcome::Arrives(latency(), is_twice.then(latency))
    }
}
