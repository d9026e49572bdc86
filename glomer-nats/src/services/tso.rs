//! `lin-tso` on a log: a timestamp is the position of an empty record.
//!
//! The log uses each position once, and later appends get later positions. So a timestamp is
//! greater than all those returned before the request. If the outcome of an append is unknown, the
//! service appends another record. It never returns the position of the first one.

use super::log::{Appended, Log, Record};
use super::reply::unavailable;
use super::retries::Retries;
use serde_json::json;
use std::time::Duration;
use tokio::time::Instant;

pub(super) struct Timestamps<L> {
    log: L,
    timeout: Duration,
}

impl<L: Log> Timestamps<L> {
    pub(super) fn new(log: L, timeout: Duration) -> Timestamps<L> {
        Timestamps { log, timeout }
    }

    /// Returns the body of the reply to a `ts` request, without `in_reply_to`.
    pub(super) async fn next(&self) -> String {
        let mut retries = Retries::until(Instant::now() + self.timeout);
        loop {
            let why = match self.log.append("ts", None, &Record::absent()).await {
                // Positions start at 1, timestamps at 0.
                Appended::At(sequence) => {
                    return json!({"type": "ts_ok", "ts": sequence - 1}).to_string();
                }
                // A timestamp that nobody gets has no effect.
                Appended::Forbidden(why) | Appended::AfterLoss(why) => return unavailable(&why),
                Appended::Unknown(why) | Appended::Refused(why) => why,
                Appended::Conflict(_) => "another append is in flight".to_owned(),
            };
            if !retries.wait().await {
                return unavailable(&why);
            }
        }
    }
}
