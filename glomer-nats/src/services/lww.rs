//! `lww-kv` on a log: reads return the value of any replica, and the last write wins.

use super::key::key_subject;
use super::log::{Appended, LoadError, Log, Record};
use super::reply::{outcome_unknown, stored_after_loss, unavailable, value_too_long};
use super::retries::Retries;
use glomer_runtime::sim::service::{Flavour, KvRequest};
use std::time::Duration;
use tokio::time::Instant;

pub(super) struct LastWrite<L> {
    log: L,
    timeout: Duration,
}

impl<L: Log> LastWrite<L> {
    pub(super) fn new(log: L, timeout: Duration) -> LastWrite<L> {
        LastWrite { log, timeout }
    }

    /// Returns the body of the reply to a request, without `in_reply_to`.
    pub(super) async fn ask(&self, request: &KvRequest) -> String {
        let key = match key_subject(request.key()) {
            Ok(key) => key,
            Err(reply) => return reply,
        };
        let mut retries = Retries::until(Instant::now() + self.timeout);
        loop {
            let why = match self.log.load(&key).await {
                Ok(record) => {
                    let step = request.apply(record.value.as_ref(), Flavour::LastWriteWins);
                    let Some(value) = step.written else {
                        return step.reply;
                    };
                    if let Some(reply) = value_too_long(&value, self.log.max_value()) {
                        return reply;
                    }
                    let record = Record {
                        value: Some(value),
                        ..Record::absent()
                    };
                    match self.log.append(&key, None, &record).await {
                        Appended::At(_) => return step.reply,
                        Appended::Unknown(why) => return outcome_unknown(&why),
                        Appended::AfterLoss(why) => return stored_after_loss(&why),
                        Appended::Forbidden(why) => return unavailable(&why),
                        Appended::Refused(why) => why,
                        Appended::Conflict(_) => "another append is in flight".to_owned(),
                    }
                }
                Err(LoadError::Unavailable(why)) => why,
                Err(LoadError::Unreadable(why)) => return unavailable(&why),
            };
            if !retries.wait().await {
                return unavailable(&why);
            }
        }
    }
}
