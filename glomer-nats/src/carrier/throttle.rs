//! Limits the rate of repeated warnings.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::control::Drop;

/// The minimum time between two warnings of the same kind.
const PAUSE: Duration = Duration::from_secs(1);

/// For each kind of warning, the time at which the next one may appear, and the number of
/// suppressed ones.
#[derive(Debug, Default)]
pub(crate) struct Throttle(BTreeMap<Drop, (Duration, u64)>);

impl Throttle {
    /// Logs a warning, unless one of the same kind appeared just before.
    pub(super) fn warn(&mut self, now: Duration, what: Drop, text: impl FnOnce() -> String) {
        let (next, suppressed) = self.0.entry(what).or_default();
        if now < *next {
            *suppressed += 1;
            return;
        }
        let more = match std::mem::take(suppressed) {
            0 => String::new(),
            suppressed => format!(" (and {suppressed} similar warnings)"),
        };
        *next = now + PAUSE;
        tracing::warn!("{}{more}", text());
    }
}
