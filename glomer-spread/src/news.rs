//! The messages between nodes.

use serde::{Deserialize, Serialize};

use super::holdings::StreamId;
use glomer_runtime::Message;

/// The maximum length of a message in bytes. A single longer value still gets a message.
const MESSAGE_BYTES: usize = 32 * 1024;

/// The approximate length of the other fields, in bytes.
const ENVELOPE_BYTES: usize = 512;

/// The maximum number of facts in a message.
const MESSAGE_FACTS: usize = 500;

/// The maximum length of a fact, in bytes.
const FACT_BYTES: usize = 45;

/// The maximum number of messages with parts of a stream that answer one request.
pub(super) const WINDOW: usize = 8;

/// A message between the [`Spread`](super::Spread)s of two nodes, of the type `spread`.
///
/// JSON omits every empty field except `run`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(bound(deserialize = "T: Deserialize<'de>"))]
pub struct News<T> {
    /// The number of the sender's incarnation.
    pub(super) run: u32,
    /// Parts of streams.
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    pub(super) parts: Vec<Part<T>>,
    /// Values that the receiver must put into a stream.
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    pub(super) take: Vec<T>,
    /// How much the sender has of some streams.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) have: Vec<Fact>,
    /// The positions from which the sender requests streams.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) want: Vec<Fact>,
    /// Whether `have` lists all streams of the sender.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) all: bool,
    /// Whether the receiver is the sender's parent.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) up: bool,
    /// Whether the receiver is no longer the sender's parent.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) leave: bool,
    /// Whether any node below the sender may lack something that it has.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) busy: bool,
    /// Whether the receiver must answer at once with its version vector.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) ask: bool,
    /// A digest of holdings that every node has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) done: Option<u64>,
    /// A number that the receiver returns as `pong`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) ping: Option<u32>,
    /// A `ping` of the receiver, and the time in microseconds between its arrival and this message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) pong: Option<(u32, u64)>,
    /// Whether this is the timer of the node itself.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) alarm: bool,
}

impl<T> Message for News<T> {
    const TYPE: &'static str = "spread";
    type Reply = ();
}

/// A part of a stream.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(bound(deserialize = "T: Deserialize<'de>"))]
pub(super) struct Part<T> {
    /// The owner and the run of the stream. Default: the sender's own stream.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) of: Option<(u32, u32)>,
    /// The position of the first value in the stream.
    pub(super) at: u64,
    pub(super) values: Vec<T>,
    /// Whether the sender sends it to all nodes, so that the receiver need not forward it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(super) to_all: bool,
    /// The approximate length in JSON.
    #[serde(skip)]
    pub(super) bytes: usize,
}

/// The owner and the run of a stream, and a position in it.
pub(super) type Fact = (u32, u32, u64);

pub(super) fn fact(id: StreamId, position: u64) -> Fact {
    (id.owner, id.run, position)
}

fn is_false(flag: &bool) -> bool {
    !flag
}

impl<T> News<T> {
    pub(super) fn new(run: u32) -> Self {
        Self {
            run,
            parts: Vec::new(),
            take: Vec::new(),
            have: Vec::new(),
            want: Vec::new(),
            all: false,
            up: false,
            leave: false,
            busy: false,
            ask: false,
            done: None,
            ping: None,
            pong: None,
            alarm: false,
        }
    }

    fn holds_anything(&self) -> bool {
        let facts = self.have.len() + self.want.len();
        facts + self.parts.len() + self.take.len() > 0
    }

    /// Splits the message into messages of limited length.
    pub(super) fn split(mut self) -> Vec<Self>
    where
        T: Serialize,
    {
        let mut all = Vec::new();
        let parts = std::mem::take(&mut self.parts);
        let take = std::mem::take(&mut self.take);
        let mut have = std::mem::take(&mut self.have);
        let run = self.run;
        // Put the facts into the first messages, because flags such as `all` must follow all facts.
        while have.len() > MESSAGE_FACTS {
            let mut news = Self::new(run);
            news.have = have.split_off(have.len() - MESSAGE_FACTS);
            news.up = self.up;
            all.push(news);
        }
        self.have = have;
        let max_wants = MESSAGE_FACTS - self.have.len();
        while self.want.len() > max_wants {
            let mut news = Self::new(run);
            let start = self.want.len().saturating_sub(MESSAGE_FACTS).max(max_wants);
            news.want = self.want.split_off(start);
            all.push(news);
        }
        let mut last = self;
        let facts = FACT_BYTES * (last.have.len() + last.want.len());
        let mut room = MESSAGE_BYTES.saturating_sub(ENVELOPE_BYTES + facts);
        let mut next = |bytes: usize, last: &mut Self| {
            let begun = last.holds_anything();
            if bytes > room && begun {
                all.push(std::mem::replace(last, Self::new(run)));
                room = MESSAGE_BYTES - ENVELOPE_BYTES;
            }
            room = room.saturating_sub(bytes);
        };
        for part in parts {
            next(part.bytes, &mut last);
            last.parts.push(part);
        }
        for value in take {
            next(json_len(&value) + 1, &mut last);
            last.take.push(value);
        }
        all.push(last);
        all
    }
}

impl<T: Clone + Serialize> Part<T> {
    /// Splits a part of a stream into pieces that each fit into a message.
    pub(super) fn pieces<'a>(
        of: Option<StreamId>,
        at: u64,
        values: &'a [T],
    ) -> impl Iterator<Item = Self> + use<'a, T> {
        let of = of.map(|id| (id.owner, id.run));
        let mut rest = values;
        let mut at = at;
        std::iter::from_fn(move || {
            let mut bytes = 0;
            let mut count = 0;
            for value in rest {
                let more = json_len(value) + 1;
                if count > 0 && bytes + more > MESSAGE_BYTES - 2 * ENVELOPE_BYTES {
                    break;
                }
                bytes += more;
                count += 1;
            }
            let (piece, later) = rest.split_at(count);
            let part = Self {
                of,
                at,
                values: piece.to_vec(),
                to_all: false,
                bytes,
            };
            rest = later;
            at += count as u64;
            (count > 0).then_some(part)
        })
    }
}

/// Returns the length of a value in JSON, in bytes, or 0 if it has no JSON form.
fn json_len<T: Serialize>(value: &T) -> usize {
    struct Count(usize);
    impl std::io::Write for Count {
        fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
            self.0 += bytes.len();
            Ok(bytes.len())
        }
        fn flush(&mut self) -> std::io::Result<()> {
            Ok(())
        }
    }
    let mut count = Count(0);
    match serde_json::to_writer(&mut count, value) {
        Ok(()) => count.0,
        Err(_) => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_says_nothing_is_left_out() {
        let news = News::<u64>::new(5);
        assert_eq!(serde_json::to_string(&news).unwrap(), r#"{"run":5}"#);
        assert_eq!(
            serde_json::from_str::<News<u64>>(r#"{"run":5}"#).unwrap(),
            news
        );
    }

    #[test]
    fn long_news_are_split_into_messages_of_bounded_length() {
        let values: Vec<String> = (0..5_000).map(|n| format!("value number {n}")).collect();
        let mut news = News::new(5);
        news.parts = Part::pieces(None, 10, &values).collect();
        news.parts.push(news.parts[0].clone());
        news.take = values.clone();
        news.have = (0..5_000).map(|n| (u32::MAX, n, u64::MAX)).collect();
        news.want = news.have.clone();
        news.up = true;
        news.all = true;
        let messages = news.clone().split();
        assert!(messages.len() > 6 + 6);
        for message in &messages {
            let bytes = serde_json::to_string(message).unwrap().len();
            assert!(
                bytes <= MESSAGE_BYTES,
                "{bytes} bytes with {} facts, {} parts, {} values",
                message.have.len(),
                message.parts.len(),
                message.take.len()
            );
        }
        let parts: Vec<_> = messages
            .iter()
            .flat_map(|news| news.parts.clone())
            .collect();
        assert_eq!(parts, news.parts);
        let again: Vec<_> = parts.iter().flat_map(|part| part.values.clone()).collect();
        assert_eq!(again[..5_000], values);
        let take: Vec<_> = messages.iter().flat_map(|news| news.take.clone()).collect();
        assert_eq!(take, values);
        let have: usize = messages.iter().map(|news| news.have.len()).sum();
        let want: usize = messages.iter().map(|news| news.want.len()).sum();
        assert_eq!((have, want), (5_000, 5_000));
        assert_eq!(messages.iter().filter(|news| news.all).count(), 1);
    }

    #[test]
    fn a_value_too_long_for_a_message_goes_alone() {
        let values = ["a".repeat(100_000), "b".into(), "c".repeat(100_000)];
        let counts: Vec<_> = Part::pieces(None, 0, &values)
            .map(|part| (part.at, part.values.len()))
            .collect();
        assert_eq!(counts, [(0, 1), (1, 1), (2, 1)]);
    }
}
