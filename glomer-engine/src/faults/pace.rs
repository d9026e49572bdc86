//! Random times for recurring operations.

use std::time::Duration;

use glomer_runtime::Rng;

/// A timer with random intervals, like Jepsen's `stagger`: the time between two operations is
/// between zero and twice the mean interval, evenly distributed. An operation that starts late
/// delays all later ones; the timer does not catch up.
#[derive(Debug)]
pub struct Pace {
    interval: Duration,
    next: Duration,
    rng: Rng,
}

impl Pace {
    /// The shortest mean interval. With an interval of zero, time would never pass.
    pub const SHORTEST: Duration = Duration::from_micros(1);

    /// Creates a timer whose first operation is due at `start`.
    pub fn new(interval: Duration, start: Duration, rng: Rng) -> Pace {
        Pace {
            interval: interval.max(Pace::SHORTEST),
            next: start,
            rng,
        }
    }

    /// Returns when the next operation is due.
    pub fn next(&self) -> Duration {
        self.next
    }

    /// Notes the time at which the operation started, and draws the time of the next.
    pub fn took_place(&mut self, at: Duration) {
        self.wait(at, 1.0);
    }

    /// Draws the time of the next operation, which is on average this multiple of the interval after `at`.
    pub(super) fn wait(&mut self, at: Duration, intervals: f64) {
        self.next = at + self.interval.mul_f64(2.0 * intervals * self.rng.unit());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_rate_on_average_and_scatters_around_it() {
        let mut pace = Pace::new(Duration::from_millis(100), Duration::ZERO, Rng::seeded(1));
        let mut gaps = Vec::new();
        for _ in 0..10_000 {
            let at = pace.next();
            pace.took_place(at);
            gaps.push(pace.next() - at);
        }
        let mean = pace.next() / 10_000;
        assert!((97..=103).contains(&mean.as_millis()), "{mean:?}");
        assert!(gaps.iter().all(|gap| *gap < Duration::from_millis(200)));
        assert!(gaps.iter().any(|gap| *gap < Duration::from_millis(10)));
        assert!(gaps.iter().any(|gap| *gap > Duration::from_millis(190)));
    }

    #[test]
    fn does_not_catch_up() {
        let second = Duration::from_secs(1);
        let mut pace = Pace::new(second, Duration::ZERO, Rng::seeded(2));
        pace.took_place(60 * second);
        assert!(pace.next() >= 60 * second);
    }
}
