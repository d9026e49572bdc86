//! Tracks which client requests never got a reply, and which request types never got a usable one.
//!
//! The history cannot show either. It has no late replies, and one operation may send requests of
//! several types.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Address;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Engine;
use super::clients::Expired;
use super::epilogue::{FailedRequests, SentRequest};

#[derive(Default)]
pub(super) struct Replies {
    /// The requests that timed out before any fault took effect and still lack a reply, by client and `msg_id`.
    overdue: FxHashMap<(Address, u64), SentRequest>,
    /// The same for those that a fault explains. Their late replies still count as progress.
    excused: FxHashSet<(Address, u64)>,
    /// The request types that have succeeded.
    working: BTreeSet<String>,
    /// The requests before the epilogue that a node did not understand or answered with a malformed
    /// reply, by type.
    rejected: BTreeMap<String, FailedRequests>,
}

impl Replies {
    pub(super) fn note_success(&mut self, kind: String) {
        self.working.insert(kind);
    }

    pub(super) fn note_rejection(&mut self, first: SentRequest) {
        let alike = self.rejected.entry(first.kind.clone());
        alike.or_insert(FailedRequests { count: 0, first }).count += 1;
    }

    /// Excuses the missing replies of a node that stopped, because they may only have been late.
    pub(super) fn note_stop(&mut self, node: &str) {
        let lost = self.overdue.extract_if(|_, request| request.node == node);
        self.excused.extend(lost.map(|(key, _)| key));
    }

    pub(super) fn unanswered(&self) -> Vec<SentRequest> {
        let mut requests: Vec<SentRequest> = self.overdue.values().cloned().collect();
        requests.sort_by_key(|request| request.operation);
        requests
    }

    /// Returns the rejected requests of each type that never succeeded.
    pub(super) fn unusable(&self) -> Vec<FailedRequests> {
        let rejected = self.rejected.values();
        let unusable = rejected.filter(|requests| !self.working.contains(&requests.first.kind));
        unusable.cloned().collect()
    }
}

impl Engine {
    pub(super) fn note_timeout(&mut self, thread: usize, expired: &Expired) {
        if let (None, Some(operation)) = (self.epilogue.cut, &self.invoked[thread]) {
            let request = SentRequest {
                operation: operation.invoked.index,
                node: self.names[expired.node].to_string(),
                kind: expired.request.clone(),
            };
            let key = (expired.client, expired.msg_id);
            if !self.script.message_changes.is_empty()
                || self.impact.faults.iter().any(|fault| fault.disturbs())
            {
                self.replies.excused.insert(key);
            } else {
                self.replies.overdue.insert(key, request);
            }
        }
    }

    /// Notes a message for which its client does not wait. It may be a late reply.
    pub(super) fn note_stray_reply(&mut self, now: Duration, client: Address, body: &str) {
        let Replies {
            overdue, excused, ..
        } = &mut self.replies;
        if !(overdue.is_empty() && excused.is_empty())
            && let Some(id) = in_reply_to(body)
            && (overdue.remove(&(client, id)).is_some() || excused.remove(&(client, id)))
        {
            self.renew_deadline(now);
        }
    }

    /// Returns whether a request lacks its reply, and no fault explains that.
    pub(super) fn awaits_replies(&self) -> bool {
        !self.replies.overdue.is_empty()
    }
}

fn in_reply_to(body: &str) -> Option<u64> {
    let body = Edn::from_json(body).ok()?;
    body.get("in_reply_to")?.as_int()?.try_into().ok()
}
