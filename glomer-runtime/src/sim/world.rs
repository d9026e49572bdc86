//! The event loop of all simulations in virtual time.

use std::time::Duration;

/// A simulated world: nodes, and all that surrounds them. [`Cluster`](super::Cluster) is one, and so is
/// each run of the workbench in virtual time.
///
/// Time jumps from event to event. At each moment, requests time out only after everything else has
/// happened, so a reply at the moment of its timeout arrives in time.
pub trait World {
    /// Returns when the next event happens, apart from timeouts of requests.
    fn next_event(&self) -> Option<Duration>;

    /// Returns when the next request times out.
    fn next_timeout(&self) -> Option<Duration>;

    /// Sets the time, which may stay the same.
    fn set_time(&mut self, now: Duration);

    /// Performs what is due. Requests time out if nothing else is due at this moment.
    fn perform(&mut self, with_timeouts: bool);

    /// Continues with what happens next, if that is not after `until`. Returns whether anything did.
    fn step(&mut self, until: Duration) -> bool {
        let event = self.next_event();
        let timeout = self.next_timeout();
        let Some(next) = event.into_iter().chain(timeout).min() else {
            return false;
        };
        if next > until {
            return false;
        }
        self.set_time(next);
        self.perform(event != Some(next));
        true
    }
}
