//! Follows the requests of a node to services during a test. Simulated services answer each request, so a node
//! is not to blame if a real one does not.

use std::collections::HashMap;
use std::time::Duration;

use super::message::{Envelope, Ids};
use crate::subject::SERVICES;

/// Maximum number of open requests. A service drops requests long before that.
const MAX_CALLS: usize = 100_000;

/// The time of each request without a reply, by its service and its `msg_id`.
#[derive(Default)]
pub(super) struct ServiceCalls(HashMap<(&'static str, u64), Duration>);

impl ServiceCalls {
    pub(super) fn sent(&mut self, now: Duration, message: &Envelope<'_>) {
        if let Some(key) = key(&message.dest, message, |ids| ids.msg_id)
            && self.0.len() < MAX_CALLS
        {
            self.0.insert(key, now);
        }
    }

    /// Notes a message before a fault drops or delays it.
    pub(super) fn arrived(&mut self, message: &Envelope<'_>) {
        if let Some(key) = key(&message.src, message, |ids| ids.in_reply_to) {
            self.0.remove(&key);
        }
    }

    /// Returns the service and the age of the oldest open request.
    pub(super) fn oldest(&self, now: Duration) -> Option<(String, Duration)> {
        let ((service, _), sent) = self.0.iter().min_by_key(|(_, sent)| **sent)?;
        Some(((*service).to_owned(), now.saturating_sub(*sent)))
    }
}

fn key(
    name: &str,
    message: &Envelope<'_>,
    id: fn(Ids) -> Option<u64>,
) -> Option<(&'static str, u64)> {
    let service = SERVICES.into_iter().find(|service| *service == name)?;
    Some((service, id(message.ids()?)?))
}
