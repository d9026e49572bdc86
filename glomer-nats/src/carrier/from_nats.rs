//! Handles messages from NATS to the node.

use std::cmp::Reverse;
use std::time::Duration;

use async_nats::{HeaderMap, Message, Subject};
use bytes::Bytes;
use glomer_runtime::Error;
use glomer_runtime::log::excerpt;
use serde_json::json;

use super::admission::Admission;
use super::delayed::Delayed;
use super::faults::LinkOutcome;
use super::link_counts::NUMBER;
use super::message::{self, ClientRequest, Envelope, Ids};
use super::{Carrier, Throttle, outbound};
use crate::Name;
use crate::control::{CLOCK, Drop, Event, Life};

/// The maximum number of bytes that wait for a node to read them.
pub(crate) const UNREAD: usize = 32 << 20;

/// Warns that a message to the node `id` exceeds that limit.
pub(crate) fn warn_of_unread(throttle: &mut Throttle, now: Duration, id: &Name) {
    throttle.warn(now, Drop::Unread, || {
        format!(
            "{id} does not read its messages: {} MiB wait, and further ones are dropped",
            UNREAD >> 20
        )
    });
}

impl Carrier {
    /// Handles a message for the node.
    pub(crate) fn receive(&mut self, now: Duration, message: Message) {
        match message.reply {
            Some(reply) => self.request(now, reply, &message.payload),
            None => self.message(now, message.payload, message.headers.as_ref()),
        }
    }

    /// Handles the request of a client.
    fn request(&mut self, now: Duration, reply: Subject, body: &Bytes) {
        if reply.starts_with('$') || reply.starts_with("glomer.") {
            // The node would treat its own reply as a request.
            return self.refuse(now, body, "its reply subject is not that of a client");
        }
        let request = match ClientRequest::read(body) {
            Ok(request) => request,
            Err(error) => {
                self.metrics.dropped(Drop::Invalid);
                return self.reply_with_error(reply, None, &error);
            }
        };
        if !self.admission.admits(&reply) {
            let error = self.refuse_client(now);
            return self.reply_with_error(reply, request.msg_id(), &error);
        }
        let id = &self.identity.id;
        let reason = if self.life != Life::Ready {
            self.metrics.dropped(Drop::Down);
            format!("{id} does not run now, or has not replied to `init` yet; try again")
        } else if self.is_full(body.len()) {
            self.metrics.dropped(Drop::Unread);
            format!("{id} has too many unread messages; try again")
        } else {
            String::new()
        };
        if !reason.is_empty() {
            let error = Error::temporarily_unavailable(reason);
            return self.reply_with_error(reply, request.msg_id(), &error);
        }
        self.node_is_new = false;
        self.last_msg_id += 1;
        let start = self.unread.len();
        request.wrap(
            &reply,
            id.as_str(),
            body,
            self.last_msg_id,
            &mut self.unread,
        );
        self.pending.add(now, &reply, request.msg_id());
        self.metrics.received.inc();
        if self.journal.is_some() {
            self.clock += 1;
            let line = self.unread[start..].to_vec();
            self.note(now, Event::Received { sent: None }, &line);
        }
        self.unread.push(b'\n');
    }

    /// Handles a message from a node, a service, or a client that listens like a node.
    fn message(&mut self, now: Duration, line: Bytes, headers: Option<&HeaderMap>) {
        let sent = number_in(headers, CLOCK);
        let envelope = match Envelope::read(&line) {
            Ok(envelope) => envelope,
            Err(error) => {
                let why =
                    format!("it is neither a message ({error}) nor a request with a reply subject");
                return self.refuse(now, &line, &why);
            }
        };
        let Envelope { src, dest, .. } = &envelope;
        if dest != self.identity.id.as_str() {
            let why = format!("it is for {dest}");
            return self.refuse(now, &line, &why);
        }

        let is_node = self.identity.has_node(src);
        if let Some(run) = &mut self.run {
            run.service_calls.arrived(&envelope);
            if is_node && let Some(number) = number_in(headers, NUMBER) {
                run.link_counts.note_arrival(src, number);
            }
        }

        let is_client = !is_node && !message::is_service(src);
        // The test's clients have reply subjects. What a node forwards has a clock, and a custom service
        // only replies.
        if is_client
            && sent.is_none()
            && matches!(self.admission, Admission::Test { .. })
            && let Ids {
                msg_id,
                in_reply_to: None,
            } = envelope.ids().unwrap_or_default()
        {
            let error = self.refuse_client(now);
            if msg_id.is_some()
                && let Ok(subject) = self.subject(src)
            {
                let code = error.code();
                let text = error.text();
                let body =
                    json!({"type": "error", "in_reply_to": msg_id, "code": code, "text": text});
                let reply = json!({"src": dest, "dest": src, "body": body});
                self.push(outbound(subject, reply.to_string()));
            }
            return;
        }

        self.node_is_new &= !is_client;
        // In a run, the messages of nodes have a clock. One without is from a process before the run.
        if self.life == Life::Starting && sent.is_none() && !message::is_service(src) {
            return self.drop_message(now, &line, sent, Drop::Down);
        }

        match self.links.outcome(src, is_client) {
            LinkOutcome::Lost(why) => self.drop_message(now, &line, sent, why),
            LinkOutcome::Arrives(after, again) => {
                for after in again.into_iter().chain([after]) {
                    if after.is_zero() {
                        self.deliver(now, &line, sent);
                    } else {
                        self.delay(now, after, line.clone(), sent);
                    }
                }
            }
        }
    }

    /// Counts the request of a client that is not admitted, and returns its error.
    fn refuse_client(&mut self, now: Duration) -> Error {
        let text = format!(
            "{} serves only `glomer-nats test` now, which may discard all writes; try again after the \
             test, or 15 s after it was killed",
            self.identity.id
        );
        self.metrics.dropped(Drop::Down);
        self.throttle
            .warn(now, Drop::Down, || format!("refused a client: {text}"));
        Error::temporarily_unavailable(text)
    }

    fn delay(&mut self, now: Duration, after: Duration, line: Bytes, sent: Option<u64>) {
        if self.is_full(line.len()) {
            return self.drop_message(now, &line, sent, Drop::Unread);
        }
        self.last_msg_id += 1;
        self.delayed_bytes += line.len();
        self.delayed.push(Reverse(Delayed {
            due: now + after,
            number: self.last_msg_id,
            sent,
            line,
        }));
    }

    fn is_full(&self, more: usize) -> bool {
        self.reading + self.unread.len() + self.delayed_bytes + more > UNREAD
    }

    pub(super) fn deliver(&mut self, now: Duration, line: &[u8], sent: Option<u64>) {
        // A run loses no message only because one node starts later than another. The message waits behind `init`.
        let accepts = match (self.life, &self.run) {
            (Life::Ready, _) | (Life::Starting, Some(_)) => true,
            (Life::Down, Some(run)) => !run.has_started && sent.is_some(),
            (_, None) => false,
        };
        if !accepts {
            return self.drop_message(now, line, sent, Drop::Down);
        }
        if self.is_full(line.len()) {
            warn_of_unread(&mut self.throttle, now, &self.identity.id);
            return self.drop_message(now, line, sent, Drop::Unread);
        }
        message::push_line(line, &mut self.unread);
        self.unread.push(b'\n');
        self.metrics.received.inc();
        if self.journal.is_some() {
            self.clock = self.clock.max(sent.unwrap_or(0)) + 1;
            self.note(now, Event::Received { sent }, line);
        }
    }

    fn drop_message(&mut self, now: Duration, line: &[u8], sent: Option<u64>, why: Drop) {
        self.metrics.dropped(why);
        if self.journal.is_some() {
            self.clock = self.clock.max(sent.unwrap_or(0)) + 1;
            self.note(now, Event::Dropped { sent, why }, line);
        }
    }

    /// Drops an invalid message.
    fn refuse(&mut self, now: Duration, payload: &[u8], why: &str) {
        self.metrics.dropped(Drop::Invalid);
        self.throttle.warn(now, Drop::Invalid, || {
            format!(
                "a message from NATS was dropped, since {why}: {}",
                excerpt(payload)
            )
        });
    }
}

fn number_in(headers: Option<&HeaderMap>, name: &str) -> Option<u64> {
    headers?.get(name)?.as_str().parse().ok()
}
