//! Handles control requests.

use std::time::Duration;

use async_nats::{Message, Subject};
use serde::Serialize;

use super::journal::Journal;
use super::testing::{Step, TestReply, TestRequest};
use super::{Carrier, Order, faults, outbound};
use crate::control::{Reply, Request, Status};

impl Carrier {
    /// Replies to a control request. Returns an order for the node, which the driver must execute
    /// before anything else.
    pub(crate) fn handle_control(&mut self, now: Duration, message: Message) -> Option<Order> {
        let reply = message.reply?;
        if let Ok(request) = serde_json::from_slice::<TestRequest>(&message.payload) {
            let step = request.step;
            let result = match self.serve_test(now, request) {
                Ok(_) if step == Step::Watch => {
                    self.admission.learn(&reply);
                    self.watch(reply);
                    return None;
                }
                Ok(record) => TestReply::Reserved(record),
                Err(text) => TestReply::Denied { text },
            };
            self.reply(reply, &result);
            return None;
        }
        let (result, order) = match serde_json::from_slice(&message.payload) {
            Ok(request) => self.execute(now, request),
            Err(error) => {
                let text = format!("not a control request: {error}");
                (Reply::Refused { text }, None)
            }
        };
        self.reply(reply, &result);
        order
    }

    pub(super) fn reply(&mut self, subject: Subject, result: &impl Serialize) {
        let payload = serde_json::to_vec(result).expect("replies are JSON");
        self.push(outbound(subject, payload));
    }

    /// Returns an error if the carrier refuses faults.
    pub(super) fn permit_faults(&self) -> Result<(), String> {
        let id = &self.identity.id;
        if self.accepts_faults {
            return Ok(());
        }
        Err(format!(
            "the carrier of {id} refuses tests and faults, because they erase what its node has in \
             memory. If {id} may lose that, start the carrier with --faults"
        ))
    }

    fn execute(&mut self, now: Duration, request: Request) -> (Reply, Option<Order>) {
        let is_fault = matches!(
            request,
            Request::Faults(_) | Request::Pause { .. } | Request::Kill { .. }
        );
        if is_fault && let Err(text) = self.permit_faults() {
            return (Reply::Refused { text }, None);
        }
        let order = match request {
            Request::Status => {
                let presence = self.announcer.presence();
                let status = Status {
                    id: presence.id.clone(),
                    nodes: presence.nodes.clone(),
                    life: self.life,
                    restarts: self.metrics.restarts.get(),
                    disk: self.disk.is_some(),
                };
                return (Reply::Status(status), None);
            }
            Request::ReadJournal { from } => {
                let Some(journal) = &self.journal else {
                    let text =
                        "the carrier keeps no journal: start one with `start_journal`".to_owned();
                    return (Reply::Refused { text }, None);
                };
                // Leave room for the rest of the reply.
                return (
                    Reply::Journal(journal.page(from, self.max_payload / 2)),
                    None,
                );
            }
            Request::StartJournal => {
                self.journal = Some(Journal::default());
                None
            }
            Request::StopJournal => {
                self.journal = None;
                self.run = None;
                None
            }
            Request::Faults(faults) => {
                if self.links.set(now, faults) {
                    tracing::info!(
                        "links of {} are {}, as requested",
                        self.identity.id,
                        self.links
                    );
                }
                None
            }
            Request::Pause { for_ms } => {
                let before = self.paused_until.replace(faults::end(now, for_ms));
                before.is_none().then_some(Order::Pause)
            }
            Request::Kill { for_ms } => {
                let before = self.killed_until.replace(faults::end(now, for_ms));
                before.is_none().then_some(Order::Kill)
            }
            Request::Resume => self.paused_until.take().map(|_| Order::Resume),
            Request::Start => self.killed_until.take().map(|_| Order::Start),
        };
        if let Some(order) = order {
            tracing::info!("{order:?} {}, as requested", self.identity.id);
        }
        (Reply::Done, order)
    }
}
