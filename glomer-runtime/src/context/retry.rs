//! Retries with exponential backoff.

use std::future::Future;
use std::time::Duration;

use super::Context;
use crate::message::Error;

/// The delays between retries. The delay doubles with each attempt up to a maximum. Random jitter
/// keeps nodes that failed together from retrying together.
///
/// ```
/// use std::time::Duration;
/// use glomer_runtime::Backoff;
///
/// let backoff = Backoff::default().first(Duration::from_millis(20)).attempts(5);
/// # let _ = backoff;
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    first: Duration,
    max: Duration,
    attempts: Option<u32>,
}

impl Default for Backoff {
    /// Delays from 50 ms to 2 s, and no limit of attempts.
    fn default() -> Self {
        Self {
            first: Duration::from_millis(50),
            max: Duration::from_secs(2),
            attempts: None,
        }
    }
}

impl Backoff {
    /// Sets the longest delay after the first attempt. Default: 50 ms.
    #[must_use]
    pub fn first(mut self, first: Duration) -> Self {
        self.first = first;
        self
    }

    /// Sets the longest delay after any attempt. Default: 2 s.
    #[must_use]
    pub fn max(mut self, max: Duration) -> Self {
        self.max = max;
        self
    }

    /// Sets the maximum number of attempts, at least 1. Default: no limit.
    #[must_use]
    pub fn attempts(mut self, attempts: u32) -> Self {
        self.attempts = Some(attempts);
        self
    }

    /// Returns the longest delay after this attempt, counted from 1.
    fn ceiling(&self, attempt: u32) -> Duration {
        let factor = 2_u32.saturating_pow(attempt.saturating_sub(1));
        self.first.saturating_mul(factor).min(self.max)
    }
}

/// # Retries
impl Context {
    /// Calls `attempt` until it succeeds, or fails with an error that a retry cannot fix: a
    /// definite error other than 11 temporarily-unavailable. A [`quorum`](crate::quorum) counts as
    /// unavailable if enough of its calls were. To choose the errors, use [`retry_if`](Self::retry_if).
    ///
    /// After an indefinite error, the operation *may* have happened. So it must be safe to do it
    /// twice.
    ///
    /// Dropping the future drops the current attempt, and starts no further one. Any attempt so far may
    /// still take effect.
    ///
    /// ```
    /// use glomer_runtime::{Backoff, prelude::*};
    ///
    /// #[handler("store")]
    /// async fn store(_: &Shared<()>, cx: &Context, value: u64) -> Result<(), Error> {
    ///     let kv = cx.lin_kv();
    ///     cx.retry(Backoff::default(), || kv.write("value", value)).await
    /// }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns the error of the last attempt, with its [code](Error::code). If an earlier attempt
    /// may have taken effect, the error is [indefinite](Error::is_definite) whatever its code. A
    /// handler that returns it then replies with error 0, so no client concludes that nothing
    /// happened.
    pub async fn retry<T, F>(
        &self,
        backoff: Backoff,
        attempt: impl FnMut() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        self.retry_if(backoff, Error::is_transient, attempt).await
    }

    /// Like [`retry`](Self::retry), but tries again only after the errors that `should_retry` accepts.
    ///
    /// Dropping the future works as in `retry`.
    ///
    /// ```
    /// use glomer_runtime::{Backoff, prelude::*};
    ///
    /// #[handler("increment")]
    /// async fn increment(cx: &Context) -> Result<(), Error> {
    ///     let kv = cx.lin_kv();
    ///     // A retry after a timeout could increment twice.
    ///     let lost_race = |error: &Error| error.code() == Error::PRECONDITION_FAILED;
    ///     cx.retry_if(Backoff::default(), lost_race, async || {
    ///         let count: u64 = kv.read_or("count", 0).await?;
    ///         kv.cas_or_create("count", count, count + 1).await
    ///     })
    ///     .await
    /// }
    /// ```
    ///
    /// # Errors
    ///
    /// As [`retry`](Self::retry).
    pub async fn retry_if<T, F>(
        &self,
        backoff: Backoff,
        mut should_retry: impl FnMut(&Error) -> bool,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let mut tries = 0;
        let mut may_have_happened = false;
        loop {
            let error = match attempt().await {
                Ok(value) => return Ok(value),
                Err(error) => error,
            };

            tries += 1;
            may_have_happened |= !error.is_definite();
            if !should_retry(&error) || backoff.attempts.is_some_and(|attempts| tries >= attempts) {
                return Err(if may_have_happened {
                    error.after_indefinite_attempt()
                } else {
                    error
                });
            }

            // Half of the delay is fixed, so retries spread out but never become a busy loop.
            let wait = backoff
                .ceiling(tries)
                .mul_f64(0.5 + self.rng().unit() / 2.0);
            self.sleep(wait).await;
        }
    }
}
