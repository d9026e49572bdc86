//! Handles the output of the node.

use std::time::Duration;

use async_nats::message::OutboundMessage;
use async_nats::{HeaderMap, HeaderValue, Subject};
use bytes::Bytes;
use glomer_runtime::Error;
use glomer_runtime::log::excerpt;

use super::link_counts::NUMBER;
use super::message::{self, CARRIER, Envelope};
use super::{Carrier, outbound};
use crate::control::{CLOCK, Drop, Event, Life};
use crate::nats::Refusal;
use crate::{BadName, Result};

/// The maximum length of the headers with the clock and the number, in bytes.
const HEADER: usize = 64;

/// The maximum number of cached subjects.
const KNOWN: usize = 1024;

impl Carrier {
    /// Returns the longest line that the server carries to another node, in bytes.
    pub(crate) fn max_line(&self) -> usize {
        self.max_payload.saturating_sub(HEADER)
    }

    /// Handles a line of the node.
    pub(crate) fn send(&mut self, now: Duration, line: Bytes) {
        let envelope = match Envelope::read(&line) {
            Ok(envelope) => envelope,
            Err(error) => {
                let why = format!("it is not a message: {error}");
                return self.refuse_line(now, &line, &why);
            }
        };
        if envelope.dest == CARRIER {
            return self.handle_init_reply(now, &envelope);
        }

        if let Some(reply) = message::reply_subject(&envelope.dest) {
            let reply = Subject::from(reply);
            if !reply.is_valid() {
                return self.refuse_line(now, &line, "its `dest` is not a valid client");
            }
            let request = self.pending.take(&reply);
            let body = line.slice_ref(envelope.body.get().as_bytes());
            if body.len() > self.max_payload {
                let text = self.too_long("the reply", body.len(), 0);
                self.drop_long_line(now, &line, &text);
                let error = Error::crash(text);
                let msg_id = request
                    .as_ref()
                    .and_then(|request| request.msg_id.as_deref());
                return self.reply_with_error(reply, msg_id, &error);
            }
            if let Some(request) = request {
                let took = now.saturating_sub(request.at);
                self.metrics.handler_time.observe(took.as_secs_f64());
            }
            self.note_sent(now, &line);
            return self.push(outbound(reply, body));
        }

        let subject = match self.subject(&envelope.dest) {
            Ok(subject) => subject,
            Err(error) => {
                let why = format!("its `dest` is invalid: {error}");
                return self.refuse_line(now, &line, &why);
            }
        };
        if line.len() > self.max_line() {
            let text = self.too_long("a line", line.len(), HEADER);
            return self.drop_long_line(now, &line, &text);
        }

        let mut number = None;
        if let Some(run) = &mut self.run
            && envelope.src == self.identity.id.as_str()
        {
            run.service_calls.sent(now, &envelope);
            if self.identity.has_node(&envelope.dest) {
                number = Some(run.link_counts.next_number(&envelope.dest));
            }
        }
        let headers = self.note_sent(now, &line).map(|clock| {
            let mut headers = HeaderMap::new();
            headers.insert(CLOCK, HeaderValue::from(clock));
            if let Some(number) = number {
                headers.insert(NUMBER, HeaderValue::from(number));
            }
            headers
        });
        self.push(OutboundMessage {
            headers,
            ..outbound(subject, line)
        });
    }

    /// Handles a line that is too long to read. `start` is its beginning.
    pub(crate) fn send_too_long(&mut self, now: Duration, start: &[u8], limit: usize) {
        let id = &self.identity.id;
        let limit = limit >> 20;
        let text =
            format!("a line from {id} exceeds the limit of {limit} MiB: send shorter messages");
        self.drop_long_line(now, start, &text);
    }

    /// Handles a message that the server refused.
    pub(crate) fn refused(&mut self, now: Duration, refusal: &Refusal) {
        self.note_drop(|| format!("a message: {refusal}"));
        let id = &self.identity.id;
        self.metrics.dropped(Drop::Invalid);
        self.throttle.warn(now, Drop::Invalid, || {
            format!("a message from {id} was dropped: {refusal}")
        });
    }

    fn handle_init_reply(&mut self, now: Duration, reply: &Envelope<'_>) {
        match reply.kind().as_deref() {
            Some("init_ok") if self.life == Life::Starting => {
                tracing::info!("{} is ready", self.identity.id);
                self.life = Life::Ready;
            }
            Some("init_ok") => {}
            _ => {
                let id = &self.identity.id;
                self.throttle.warn(now, Drop::Down, || {
                    format!(
                        "{id} did not reply to `init` with `init_ok`: {}",
                        excerpt(reply.body.get().as_bytes())
                    )
                });
            }
        }
    }

    /// Returns the subject of the destination `dest`.
    pub(super) fn subject(&mut self, dest: &str) -> Result<Subject, BadName> {
        if let Some(subject) = self.subjects.get(dest) {
            return Ok(subject.clone());
        }
        let subject = Subject::from(self.identity.cluster.node(dest)?);
        if self.subjects.len() >= KNOWN {
            self.subjects.clear();
        }
        self.subjects.insert(dest.to_owned(), subject.clone());
        Ok(subject)
    }

    fn refuse_line(&mut self, now: Duration, line: &[u8], why: &str) {
        self.diagnostics.add_dropped(line);
        self.note_drop(|| {
            format!(
                "a line, because {why}. Write strict JSON in UTF-8: {}",
                excerpt(line)
            )
        });
        let id = &self.identity.id;
        self.metrics.dropped(Drop::Invalid);
        self.throttle.warn(now, Drop::Invalid, || {
            format!(
                "{id} wrote a line that was dropped, since {why}: {}",
                excerpt(line)
            )
        });
    }

    fn drop_long_line(&mut self, now: Duration, line: &[u8], text: &str) {
        let why = Drop::TooLong;
        self.note_drop(|| format!("a message, because {text}"));
        self.metrics.dropped(why);
        self.throttle.warn(now, why, || {
            format!("{text}. It was dropped: {}", excerpt(line))
        });
        if self.journal.is_some() {
            self.clock += 1;
            self.note(now, Event::Dropped { sent: None, why }, line);
        }
    }

    fn too_long(&self, what: &str, length: usize, header: usize) -> String {
        format!(
            "{what} from {} has {length} bytes, but the server accepts at most {}: raise \
             `max_payload` in its configuration and restart it, or send shorter messages",
            self.identity.id,
            self.max_payload.saturating_sub(header)
        )
    }
}
