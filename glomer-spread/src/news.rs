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

/// The maximum length of a message's fields around its parts or values, without facts and flags.
const FRAME_BYTES: usize = r#""run":4294967295,"parts":[]"#.len();

/// The maximum length of a part without its values.
const PART_BYTES: usize =
    r#"{"of":[4294967295,4294967295],"at":18446744073709551615,"values":[],"to_all":true}"#.len();

/// The maximum length of the flags and the names of the other fields, in bytes.
const FLAG_BYTES: usize = 200;

/// The maximum number of messages with parts of a stream that answer one request.
pub(super) const WINDOW: usize = 8;

/// The lengths in bytes that follow from the longest line that nodes read.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    /// The longest value. It travels without facts and flags.
    pub(super) value: usize,
    /// The room for facts, parts and values in a message with flags.
    beside_flags: usize,
}

impl Limits {
    /// `fields` is the room for all fields of a message.
    pub(super) fn new(fields: usize) -> Self {
        Self {
            value: fields.saturating_sub(FRAME_BYTES + PART_BYTES),
            beside_flags: fields.saturating_sub(FRAME_BYTES + FLAG_BYTES),
        }
    }

    /// Returns the length up to which facts, parts and values share a message.
    fn batch(self) -> usize {
        self.beside_flags.min(MESSAGE_BYTES - ENVELOPE_BYTES)
    }
}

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
    /// The length of the values in JSON, each with a comma.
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
    pub(super) fn split(mut self, limits: Limits) -> Vec<Self>
    where
        T: Serialize,
    {
        let mut all = Vec::new();
        let parts = std::mem::take(&mut self.parts);
        let take = std::mem::take(&mut self.take);
        let mut have = std::mem::take(&mut self.have);
        let run = self.run;
        let max_facts = (limits.batch() / FACT_BYTES).clamp(1, MESSAGE_FACTS);
        // Put the facts into the first messages, because flags such as `all` must follow all facts.
        while have.len() > max_facts {
            let mut news = Self::new(run);
            news.have = have.split_off(have.len() - max_facts);
            news.up = self.up;
            all.push(news);
        }
        self.have = have;
        let max_wants = max_facts - self.have.len();
        while self.want.len() > max_wants {
            let mut news = Self::new(run);
            let start = self.want.len().saturating_sub(max_facts).max(max_wants);
            news.want = self.want.split_off(start);
            all.push(news);
        }
        let mut last = self;
        let facts = FACT_BYTES * (last.have.len() + last.want.len());
        let mut room = limits.batch().saturating_sub(facts);
        let mut next = |bytes: usize, last: &mut Self| {
            if bytes > room && (last.holds_anything() || bytes > limits.beside_flags) {
                all.push(std::mem::replace(last, Self::new(run)));
                room = limits.batch();
            }
            room = room.saturating_sub(bytes);
        };
        for part in parts {
            next(PART_BYTES + part.bytes, &mut last);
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
        limits: Limits,
    ) -> impl Iterator<Item = Self> + use<'a, T> {
        let of = of.map(|id| (id.owner, id.run));
        let max_bytes = limits.batch().saturating_sub(ENVELOPE_BYTES);
        let mut rest = values;
        let mut at = at;
        std::iter::from_fn(move || {
            let mut bytes = 0;
            let mut count = 0;
            for value in rest {
                let more = json_len(value) + 1;
                if count > 0 && bytes + more > max_bytes {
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
pub(super) fn json_len<T: Serialize>(value: &T) -> usize {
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
        news.parts = Part::pieces(None, 10, &values, Limits::new(usize::MAX)).collect();
        news.parts.push(news.parts[0].clone());
        news.take = values.clone();
        news.have = (0..5_000).map(|n| (u32::MAX, n, u64::MAX)).collect();
        news.want = news.have.clone();
        news.up = true;
        news.all = true;
        let messages = news.clone().split(Limits::new(usize::MAX));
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
    fn with_the_longest_numbers_no_message_exceeds_the_room_for_its_fields() {
        const ROOM: usize = 1_000;
        let limits = Limits::new(ROOM);
        let id = StreamId {
            owner: u32::MAX,
            run: u32::MAX,
        };
        let flags = News {
            all: true,
            up: true,
            leave: true,
            busy: true,
            ask: true,
            done: Some(u64::MAX),
            ping: Some(u32::MAX),
            pong: Some((u32::MAX, u64::MAX)),
            ..News::new(u32::MAX)
        };
        let mut longest = 0;
        for (bytes, facts) in (2..=limits.value).flat_map(|bytes| [(bytes, 0), (bytes, bytes % 20)])
        {
            let mut news = flags.clone();
            news.take = vec!["x".repeat(bytes - 2); 3];
            let parts = Part::pieces(Some(id), u64::MAX - 3, &news.take, limits);
            news.parts = parts
                .map(|part| Part {
                    to_all: true,
                    ..part
                })
                .collect();
            news.have = vec![fact(id, u64::MAX); facts];
            news.want = news.have.clone();
            let lengths = news.split(limits).into_iter().map(|news| json_len(&news));
            longest = lengths.fold(longest, usize::max);
        }
        assert_eq!(longest, ROOM + "{}".len());
    }

    #[test]
    fn a_value_too_long_for_a_message_goes_alone() {
        let values = ["a".repeat(100_000), "b".into(), "c".repeat(100_000)];
        let counts: Vec<_> = Part::pieces(None, 0, &values, Limits::new(usize::MAX))
            .map(|part| (part.at, part.values.len()))
            .collect();
        assert_eq!(counts, [(0, 1), (1, 1), (2, 1)]);
    }
}
