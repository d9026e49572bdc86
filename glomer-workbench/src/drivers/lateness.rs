//! Measures how far the event loop falls behind real time, so that the nodes are not blamed for it.

use std::time::Duration;

use hdrhistogram::Histogram;

/// Shorter stalls are usual on a busy machine.
const LONG_STALL: Duration = Duration::from_secs(1);

pub(super) struct Lateness {
    /// How late each message was delivered, in microseconds.
    messages: Histogram<u64>,
    /// When the loop should begin its next iteration. A stall may fall into a time in which no message is due.
    wake_up: Duration,
    longest_stall: Duration,
    tolerated_stall: Duration,
}

impl Lateness {
    /// `timeout` is how long clients wait for a reply.
    pub(super) fn new(timeout: Duration) -> Lateness {
        Lateness {
            messages: Histogram::new(3).expect("three digits are a precision"),
            wake_up: Duration::ZERO,
            longest_stall: Duration::ZERO,
            tolerated_stall: LONG_STALL.min(timeout / 2),
        }
    }

    pub(super) fn note_delivery(&mut self, now: Duration, due: Duration) {
        let micros = now.saturating_sub(due).as_micros() as u64;
        // Unlike `saturating_record`, this grows the histogram.
        self.messages
            .record(micros)
            .expect("a histogram can hold centuries");
    }

    /// Notes that the loop begins an iteration.
    pub(super) fn note_iteration(&mut self, now: Duration) {
        self.longest_stall = self.longest_stall.max(now.saturating_sub(self.wake_up));
        self.wake_up = now;
    }

    /// Notes that the current iteration waits on purpose, for at most this time.
    pub(super) fn note_wait(&mut self, wait: Duration) {
        self.wake_up += wait;
    }

    pub(super) fn warning(&self) -> Option<String> {
        (self.longest_stall > self.tolerated_stall).then(|| {
            format!(
                "Glomer itself was up to {} ms late, so latencies and timeouts in this run may not be the \
                 nodes' fault; the command was suspended, or the machine was overloaded. Repeat the run, \
                 or use --clock virtual",
                self.longest_stall.as_millis()
            )
        })
    }

    pub(super) fn into_histogram(self) -> Histogram<u64> {
        self.messages
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_lateness_is_recorded() {
        for micros in [300, 3_000, 8_000_000, 86_400_000_000] {
            let mut lateness = Lateness::new(Duration::MAX);
            lateness.note_delivery(Duration::from_micros(micros + 7), Duration::from_micros(7));
            let max = lateness.into_histogram().max();
            assert!(max.abs_diff(micros) <= micros / 1_000, "{max}");
        }
    }

    #[test]
    fn a_stall_gets_a_warning_if_it_is_long_or_near_the_timeout() {
        let ms = Duration::from_millis;
        for (timeout, stall, warns) in [
            (5_000, 3_000, true),
            (5_000, 600, false),
            (1_000, 600, true),
        ] {
            let mut lateness = Lateness::new(ms(timeout));
            lateness.note_wait(ms(2_000));
            lateness.note_iteration(ms(2_000 + stall));
            lateness.note_iteration(ms(2_001 + stall));
            assert_eq!(lateness.longest_stall, ms(stall));
            assert_eq!(lateness.warning().is_some(), warns, "{stall} ms");
        }
    }
}
