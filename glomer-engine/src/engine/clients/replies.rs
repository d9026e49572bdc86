//! Tracks which client requests never got a reply, and which request types never got a usable one.
//!
//! The history cannot show either. It has no late replies, and one operation may send requests of
//! several types.
//!
//! Invariant: a request that timed out is either overdue or excused, until its first reply.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::Address;
use rustc_hash::FxHashMap;

use super::Expired;
use crate::engine::epilogue::{FailedRequests, SentRequest};

#[derive(Default)]
pub(crate) struct Replies {
    /// The requests that timed out before any fault took effect and still lack a reply, by client and `msg_id`.
    overdue: FxHashMap<(Address, u64), SentRequest>,
    /// The same for those that a fault explains. Their late replies still count as progress.
    excused: FxHashMap<(Address, u64), SentRequest>,
    /// The request types that have succeeded.
    working: BTreeSet<String>,
    /// The requests before the epilogue that a node did not understand or answered with a malformed
    /// reply, by type.
    rejected: BTreeMap<String, FailedRequests>,
    /// The functions of which a node did not understand a request.
    rejected_functions: BTreeSet<String>,
}

impl Replies {
    pub(crate) fn note_success(&mut self, kind: String) {
        self.working.insert(kind);
    }

    pub(crate) fn note_rejection(&mut self, first: SentRequest) {
        let alike = self.rejected.entry(first.kind.clone());
        alike.or_insert(FailedRequests { count: 0, first }).count += 1;
    }

    pub(crate) fn note_rejected_function(&mut self, function: String) {
        self.rejected_functions.insert(function);
    }

    pub(crate) fn rejected_functions(&self) -> &BTreeSet<String> {
        &self.rejected_functions
    }

    pub(crate) fn note_timeout(
        &mut self,
        expired: &Expired,
        request: SentRequest,
        is_excused: bool,
    ) {
        let key = (expired.client, expired.msg_id);
        if is_excused {
            self.excused.insert(key, request);
        } else {
            self.overdue.insert(key, request);
        }
    }

    /// Returns whether a message to a client is the first reply to a request that timed out, and forgets that request.
    pub(crate) fn take_late(&mut self, client: Address, body: &str) -> bool {
        if self.overdue.is_empty() && self.excused.is_empty() {
            return false;
        }
        in_reply_to(body).is_some_and(|id| {
            self.overdue.remove(&(client, id)).is_some()
                || self.excused.remove(&(client, id)).is_some()
        })
    }

    /// Returns the request that a message to a client answers, if that has timed out.
    pub(crate) fn timed_out(&self, client: Address, body: &str) -> Option<&SentRequest> {
        let key = (client, in_reply_to(body)?);
        self.overdue.get(&key).or(self.excused.get(&key))
    }

    /// Returns whether a request lacks its reply, and no fault explains that.
    pub(crate) fn has_overdue(&self) -> bool {
        !self.overdue.is_empty()
    }

    /// Excuses the missing replies of a node that stopped, because they may only have been late.
    pub(crate) fn note_stop(&mut self, node: &str) {
        let lost = self.overdue.extract_if(|_, request| request.node == node);
        self.excused.extend(lost);
    }

    pub(crate) fn unanswered(&self) -> Vec<SentRequest> {
        let mut requests: Vec<SentRequest> = self.overdue.values().cloned().collect();
        requests.sort_by_cached_key(|request| request.operation);
        requests
    }

    /// Returns the rejected requests of each type that never succeeded.
    pub(crate) fn unusable(&self) -> Vec<FailedRequests> {
        let rejected = self.rejected.values();
        let unusable = rejected.filter(|requests| !self.working.contains(&requests.first.kind));
        unusable.cloned().collect()
    }
}

fn in_reply_to(body: &str) -> Option<u64> {
    let body = Edn::from_json(body).ok()?;
    body.get("in_reply_to")?.as_int()?.try_into().ok()
}
