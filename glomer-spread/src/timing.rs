//! Durations, timeouts, and estimates of the round trip time.

use std::collections::VecDeque;
use std::time::Duration;

/// The gathering time of a busy hub, as a fraction of the round trip time.
///
/// A larger value costs fewer messages, and delays values longer. In a busy cluster of `n` nodes
/// with the one-way latency `d` and `rate` new values per second:
///
/// - the nodes send about `rate + (n - 1) / (2·d·STRETCH + 1/rate)` messages per second
/// - a value reaches all nodes after at most `2·d·(1 + STRETCH)`
pub const STRETCH: f64 = 0.73;

/// The delay of a report. Other messages may carry the report in the meantime (compare the delayed
/// acknowledgements of RFC 9002). The node reports when nothing new has arrived for the first
/// duration, and at the latest after the second one.
pub(super) const REPORT_WHEN_QUIET: Duration = Duration::from_secs(1);
pub(super) const REPORT_DELAY: Duration = Duration::from_secs(2);

/// The maximum delay of the first report after a start.
pub(super) const HELLO_DELAY: Duration = Duration::from_secs(2);

/// The time without a message from the parent after which a node that does not rest asks it for a
/// sign of life. Each further unanswered poll doubles it.
pub(super) const POLL: Duration = Duration::from_secs(3);

/// The maximum number of times that [`POLL`] doubles.
pub(super) const POLL_DOUBLINGS: u32 = 3;

/// The maximum time for which values of other nodes are only in memory. The node that inserted a
/// value has already stored it, so no message waits for this.
pub(super) const STORE_DELAY: Duration = Duration::from_secs(1);

/// The maximum time between two questions to a node that does not answer.
pub(super) const PROBE: Duration = Duration::from_secs(1);

/// The number of unanswered questions in a row after which a node counts as out of reach.
pub(super) const MAX_UNANSWERED: u32 = 2;

/// The number of requests for a missing part of a stream before a node gives up.
pub(super) const GAP_QUESTIONS: u32 = 4;

/// The defaults before the first measurement of a round trip: for gathering, and for timeouts (RFC
/// 6298, section 2.1).
pub(super) const DEFAULT_ROUND_TRIP: Duration = Duration::from_millis(200);
pub(super) const DEFAULT_JITTER: Duration = Duration::from_millis(200);
pub(super) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum round trip time, and the maximum timeout. After a jump of the clock, measured times
/// may be far too long, and must not have a lasting effect.
const MAX_ROUND_TRIP: Duration = Duration::from_secs(4);
const MAX_TIMEOUT: Duration = Duration::from_secs(8);

/// The maximum time after which a value that was handed over and has not returned is handed over
/// again. If that is too early, it costs one message.
pub(super) const OVERDUE: Duration = Duration::from_secs(2);

/// The minimum of a timeout beyond the round trip time.
const SLACK: Duration = Duration::from_millis(200);

/// The minimum time between two measurements of the round trip to a neighbor.
pub(super) const MEASURE: Duration = Duration::from_secs(1);

/// A smoothed duration with its mean deviation: the estimator of RFC 6298, section 2.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Smoothed {
    estimate: Option<(Duration, Duration)>,
    /// The number of timeouts since the last sample.
    late: u32,
}

/// The maximum number of times that a timeout doubles.
const DOUBLINGS: u32 = 3;

impl Smoothed {
    /// Adds a sample. A sample far above the expected value means that a node was paused. It counts
    /// as twice the timeout at most.
    pub(super) fn sample(&mut self, sample: Duration) {
        self.late = 0;
        let timeout = self.timeout().unwrap_or(DEFAULT_TIMEOUT);
        let sample = sample.min(2 * timeout).min(MAX_ROUND_TRIP);
        self.estimate = Some(match self.estimate {
            None => (sample, sample / 2),
            Some((mean, deviation)) => (
                (mean * 7 + sample) / 8,
                (deviation * 3 + mean.abs_diff(sample)) / 4,
            ),
        });
    }

    /// Returns the normal deviation from the expected duration.
    pub(super) fn jitter(&self) -> Option<Duration> {
        self.estimate.map(|(_, deviation)| deviation * 4)
    }

    pub(super) fn timeout(&self) -> Option<Duration> {
        let (mean, deviation) = self.estimate?;
        let timeout = (mean + (deviation * 4).max(SLACK)) * (1 << self.late);
        Some(timeout.min(MAX_TIMEOUT))
    }

    /// Notes a timeout, after which the next one is longer.
    pub(super) fn back_off(&mut self) {
        self.late = (self.late + 1).min(DOUBLINGS);
    }

    /// Notes a sign of life without a sample.
    pub(super) fn reset_backoff(&mut self) {
        self.late = 0;
    }
}

/// The number of samples for a [`Typical`] duration.
const SAMPLES: usize = 15;

/// The 33rd percentile of the last samples of a duration. Unlike the mean and the median, it hardly
/// changes when processes start or when the machine is busy.
#[derive(Clone, Debug, Default)]
pub(super) struct Typical {
    samples: VecDeque<Duration>,
    typical: Option<Duration>,
}

impl Typical {
    pub(super) fn sample(&mut self, sample: Duration) {
        if self.samples.len() == SAMPLES {
            self.samples.pop_front();
        }
        self.samples.push_back(sample.min(MAX_ROUND_TRIP));
        let mut sorted: Vec<_> = self.samples.iter().collect();
        sorted.sort_unstable();
        self.typical = Some(*sorted[(sorted.len() - 1) / 3]);
    }

    pub(super) fn get(&self) -> Option<Duration> {
        self.typical
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn smooths_as_rfc_6298_says() {
        let ms = Duration::from_millis;
        let mut time = Smoothed::default();
        assert_eq!(time.timeout(), None);
        time.sample(ms(800));
        assert_eq!(time.timeout(), Some(ms(800 + 4 * 400)));
        time.sample(ms(1600));
        assert_eq!(time.timeout(), Some(ms(900 + 4 * 500)));
        time.back_off();
        assert_eq!(time.timeout(), Some(ms(2 * (900 + 4 * 500))));
        time.reset_backoff();
        assert_eq!(time.timeout(), Some(ms(900 + 4 * 500)));
        for _ in 0..100 {
            time.sample(ms(100));
        }
        let timeout = time.timeout().unwrap();
        assert!(timeout.abs_diff(ms(100) + SLACK) < ms(1), "{timeout:?}");
        time.sample(ms(3_600_000));
        assert!(time.timeout().unwrap() < ms(1000), "after a pause");
    }

    #[test]
    fn the_typical_time_does_not_mind_exceptions() {
        let ms = Duration::from_millis;
        let mut time = Typical::default();
        assert_eq!(time.get(), None);
        for sample in 1..=100 {
            time.sample(ms(if sample % 2 == 0 { 900 } else { 100 }));
            assert_eq!(time.get(), Some(ms(100)), "after {sample}");
        }
        for _ in 0..12 {
            time.sample(ms(300));
        }
        assert_eq!(time.get(), Some(ms(300)), "it follows");

        let mut time = Typical::default();
        time.sample(ms(180));
        time.sample(ms(1));
        assert_eq!(time.get(), Some(ms(1)), "the first one took a start along");
    }
}
