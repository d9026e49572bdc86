//! Reads messages. `serde_json` passes over a line once and keeps the fields of the body as text.
//! [`decode`](super::decode) then parses each field once, into the type of its parameter.

use std::borrow::Cow;
use std::fmt;

use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

/// One message, borrowed from its line.
#[derive(Debug, Default)]
pub(crate) struct Envelope<'a> {
    /// The whole line.
    pub(crate) line: &'a str,
    pub(crate) src: Cow<'a, str>,
    pub(crate) body: RawBody<'a>,
}

impl<'a> Envelope<'a> {
    /// Reads one line, like [`read`]. After an error, do not use the contents.
    pub(crate) fn read(&mut self, line: &'a [u8]) -> Result<(), Defect> {
        self.line = std::str::from_utf8(line).map_err(Defect::Utf8)?;
        if let Some(UsualLine { src, body, .. }) = UsualLine::split(self.line)
            && whole(body, Fill(body, &mut self.body)).is_ok()
        {
            self.src = src.into();
            return Ok(());
        }
        whole(self.line, Fill(self.line, self)).map_err(Defect::Json)
    }

    /// Reads the receiver of the message, which a node seldom needs.
    pub(crate) fn dest(&self) -> Option<String> {
        #[derive(Deserialize)]
        struct Dest {
            dest: String,
        }
        let read: Dest = serde_json::from_str(self.line).ok()?;
        Some(read.dest)
    }
}

/// A line in the form that Maelstrom, Glomer and most libraries write. Only its body needs a parser, which saves
/// 8 % of the instructions of a simulated message.
#[derive(Debug)]
pub struct UsualLine<'a> {
    /// The sender.
    pub src: &'a str,
    /// The receiver.
    pub dest: &'a str,
    /// The text from the body's first brace to its last. The line is a message if this text is JSON.
    pub body: &'a str,
}

impl<'a> UsualLine<'a> {
    /// Splits a line, unless it has another form.
    #[inline]
    pub fn split(line: &'a str) -> Option<Self> {
        let rest = match line.strip_prefix(r#"{"id":"#) {
            Some(rest) if rest.starts_with(|first| matches!(first, '1'..='9')) => rest
                .trim_start_matches(|next: char| next.is_ascii_digit())
                .strip_prefix(',')?,
            _ => line.strip_prefix('{')?,
        };
        let (src, rest) = plain_name(rest.strip_prefix(r#""src":""#)?)?;
        let (dest, rest) = plain_name(rest.strip_prefix(r#"","dest":""#)?)?;
        let body = rest.strip_circumfix(r#"","body":"#, '}')?;
        (body.starts_with('{') && body.ends_with('}')).then_some(Self { src, dest, body })
    }
}

/// Splits `text` before the first byte that ends a JSON string or needs a closer look.
#[inline]
fn plain_name(text: &str) -> Option<(&str, &str)> {
    let end = text
        .bytes()
        .position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))?;
    Some(text.split_at(end))
}

/// The body of a message: its header, and its fields as text.
#[derive(Debug, Default)]
pub(crate) struct RawBody<'a> {
    pub(crate) kind: Option<Cow<'a, str>>,
    /// As written, so that `in_reply_to` repeats the same digits.
    pub(crate) msg_id: Option<&'a str>,
    pub(crate) in_reply_to: Option<&'a str>,
    fields: Vec<RawField<'a>>,
}

#[derive(Debug)]
pub(super) struct RawField<'a> {
    pub(super) name: Cow<'a, str>,
    /// Valid JSON.
    pub(super) value: &'a str,
    is_header: bool,
}

/// Whether only the runtime writes this field.
pub(super) fn is_header(name: &str) -> bool {
    matches!(name, "type" | "msg_id" | "in_reply_to")
}

/// Why a line is not a message.
#[derive(Debug)]
pub(crate) enum Defect {
    Utf8(std::str::Utf8Error),
    Json(serde_json::Error),
}

impl fmt::Display for Defect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Utf8(error) => write!(f, "not UTF-8 at column {}", error.valid_up_to() + 1),
            Self::Json(error) if error.is_data() => f.write_str(&cause(error)),
            Self::Json(error) => {
                write!(f, "not JSON at column {}: {}", error.column(), cause(error))
            }
        }
    }
}

/// Reads one line. If a field occurs twice, the last one counts, as in most JSON readers.
pub(crate) fn read(line: &[u8]) -> Result<Envelope<'_>, Defect> {
    let mut envelope = Envelope::default();
    envelope.read(line)?;
    Ok(envelope)
}

/// The memory for the fields of a body, which each line reuses.
#[derive(Default)]
pub(crate) struct Room(Vec<RawField<'static>>);

/// The initial capacity, since most bodies have fewer fields. A body with more does not keep its
/// memory.
const FEW: usize = 8;

impl Room {
    /// Returns an empty message, into which [`Envelope::read`] reads a line.
    pub(crate) fn enter<'a>(&mut self) -> Envelope<'a> {
        let mut envelope = Envelope::default();
        envelope.body.fields = std::mem::take(&mut self.0);
        envelope
    }

    /// Takes back the memory of a message.
    pub(crate) fn leave(&mut self, envelope: Envelope<'_>) {
        let mut fields = envelope.body.fields;
        if fields.capacity() <= FEW {
            fields.clear();
            // This collects in place and moves nothing.
            self.0 = fields.into_iter().map(|_| unreachable!()).collect();
        }
    }
}

/// Reads a complete text.
pub(super) fn whole<'de, S: DeserializeSeed<'de>>(
    text: &'de str,
    seed: S,
) -> serde_json::Result<S::Value> {
    let mut json = serde_json::Deserializer::from_str(text);
    let value = seed.deserialize(&mut json)?;
    // A type may stop within its value: an integer stops at a decimal point.
    json.end().map(|()| value)
}

/// Returns the text of the body, which is an object.
pub(crate) fn body_text(line: &str) -> serde_json::Result<&str> {
    #[derive(Deserialize)]
    struct Line<'a> {
        #[serde(borrow)]
        body: &'a RawValue,
    }
    serde_json::from_str(line).map(|Line { body }| body.get())
}

/// Describes an error without its position, which means nothing to the reader of a body.
pub(super) fn cause(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let position = format!(" at line {} column {}", error.line(), error.column());
    text.trim_suffix(&position).to_owned()
}

/// A string, borrowed unless it has escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// The whole text, and the slot to read a value into. Returning the value from one function to the next
/// would copy it several times.
struct Fill<'de, 't, T>(&'de str, &'t mut T);

impl<'de, T> DeserializeSeed<'de> for Fill<'de, '_, T>
where
    Self: Visitor<'de, Value = ()>,
{
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, input: D) -> Result<(), D::Error> {
        input.deserialize_map(self)
    }
}

/// The name of a field of a message.
#[derive(Deserialize)]
#[serde(field_identifier, rename_all = "snake_case")]
enum Part {
    Src,
    Body,
    #[serde(other)]
    Other,
}

impl<'de> Visitor<'de> for Fill<'de, '_, Envelope<'de>> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a message, which is an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Envelope { src, body, .. } = self.1;
        let mut has_src = false;
        let mut has_body = false;
        while let Some(part) = map.next_key()? {
            match part {
                Part::Src => {
                    *src = map.next_value::<Text<'de>>()?.0;
                    has_src = true;
                }
                Part::Body => {
                    map.next_value_seed(Fill(self.0, &mut *body))?;
                    has_body = true;
                }
                Part::Other => drop(map.next_value::<IgnoredAny>()?),
            }
        }
        if !has_src {
            return Err(de::Error::missing_field("src"));
        }
        if !has_body {
            return Err(de::Error::missing_field("body"));
        }
        Ok(())
    }
}

impl<'de> Visitor<'de> for Fill<'de, '_, RawBody<'de>> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a body, which is an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Fill(text, body) = self;
        body.fields.clear();
        body.fields.reserve(FEW);

        let mut kind = None;
        let mut msg_id = None;
        let mut in_reply_to = None;
        while let Some(Text(name)) = map.next_key()? {
            let plain = match name {
                Cow::Borrowed(name) => plain_value(text, name),
                Cow::Owned(_) => None,
            };
            let value = match plain {
                Some(plain) => map.next_value().map(|IgnoredAny| plain)?,
                None => map.next_value::<&RawValue>()?.get(),
            };

            let header = match &*name {
                "type" => Some(&mut kind),
                "msg_id" => Some(&mut msg_id),
                "in_reply_to" => Some(&mut in_reply_to),
                _ => None,
            };
            let is_header = header.is_some();
            if let Some(header) = header {
                *header = Some(value);
            }
            body.fields.push(RawField {
                name,
                value,
                is_header,
            });
        }

        body.kind = kind.map(string).transpose()?;
        body.msg_id = integer(msg_id, "msg_id")?;
        body.in_reply_to = integer(in_reply_to, "in_reply_to")?;
        Ok(())
    }
}

/// Returns the value after `name`, a part of `text`, if it is only digits or a string without escapes.
/// `serde_json` must still check the value. It checks a [`RawValue`] twice, which takes a tenth of an echo.
fn plain_value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let end = name.as_ptr().addr() - text.as_ptr().addr() + name.len();
    let rest = text[end..].strip_prefix("\":")?.trim_ascii_start();
    let bytes = rest.as_bytes();
    if let [b'"', content @ ..] = bytes {
        let length = memchr::memchr2(b'"', b'\\', content)?;
        return (content[length] == b'"').then(|| &rest[..length + 2]);
    }
    let length = bytes.iter().position(|byte| !byte.is_ascii_digit())?;
    matches!(bytes[length], b',' | b'}').then(|| &rest[..length])
}

/// Reads the string of a `type`.
fn string<E: de::Error>(text: &str) -> Result<Cow<'_, str>, E> {
    let content = text.strip_circumfix('"', '"');
    match content.filter(|content| !content.contains('\\')) {
        Some(plain) => Ok(Cow::Borrowed(plain)),
        None => serde_json::from_str(text)
            .map(|Text(string)| string)
            .map_err(|_| E::custom("`type` is not a string")),
    }
}

/// Reads an integer. `null` means that the field is absent, as most JSON writers have it.
fn integer<'a, E: de::Error>(text: Option<&'a str>, field: &str) -> Result<Option<&'a str>, E> {
    let Some(text) = text.filter(|text| *text != "null") else {
        return Ok(None);
    };
    let digits = text.trim_prefix('-');
    if digits.bytes().all(|byte| byte.is_ascii_digit()) {
        Ok(Some(text))
    } else {
        Err(E::custom(format_args!("`{field}` is not an integer")))
    }
}

impl<'a> RawBody<'a> {
    /// Reads the text of a body.
    pub(crate) fn new(text: &'a str) -> serde_json::Result<Self> {
        let mut body = Self::default();
        whole(text, Fill(text, &mut body))?;
        Ok(body)
    }

    pub(super) fn fields(&self, header: Shown) -> impl Iterator<Item = &RawField<'a>> {
        let fields = self.fields.iter();
        fields.filter(move |field| !field.is_header || header.includes(&field.name))
    }

    /// Writes the body again, with this part of its header.
    pub(super) fn text(&self, header: Shown) -> serde_json::Result<Vec<u8>> {
        let mut text = vec![b'{'];
        for field in self.fields(header) {
            if text.len() > 1 {
                text.push(b',');
            }
            serde_json::to_writer(&mut text, &field.name)?;
            text.push(b':');
            text.extend_from_slice(field.value.as_bytes());
        }
        text.push(b'}');
        Ok(text)
    }

    /// Writes the fields without the header.
    pub(super) fn headless(&self) -> serde_json::Result<Vec<u8>> {
        self.text(Shown::Nothing)
    }
}

/// The fields of a reply, until the future of its RPC reads them. Only the future knows their types.
pub(crate) struct KeptReply {
    pub(crate) kind: Box<str>,
    fields: Vec<(Box<str>, Box<str>)>,
}

impl KeptReply {
    pub(crate) fn new(body: &RawBody<'_>) -> KeptReply {
        let fields = body.fields(Shown::Nothing);
        let fields = fields.map(|field| (Box::from(&*field.name), Box::from(field.value)));
        KeptReply {
            kind: body.kind.as_deref().unwrap_or_default().into(),
            fields: fields.collect(),
        }
    }

    pub(crate) fn body(&self) -> RawBody<'_> {
        let fields = self.fields.iter().map(|(name, value)| RawField {
            name: Cow::Borrowed(name),
            value,
            is_header: false,
        });
        RawBody {
            fields: fields.collect(),
            ..RawBody::default()
        }
    }
}

/// The fields of the header that a type can see.
#[derive(Clone, Copy)]
pub(super) enum Shown {
    All,
    Named(&'static [&'static str]),
    Nothing,
}

impl Shown {
    fn includes(self, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::Named(names) => names.contains(&name),
            Self::Nothing => false,
        }
    }

    /// Restricts the header to the names that a type declares.
    pub(super) fn named(self, names: &'static [&'static str]) -> Self {
        match self {
            Self::All => Self::Named(names),
            other => other,
        }
    }
}
