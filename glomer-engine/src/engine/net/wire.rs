//! Reads the lines of nodes, and writes lines for them.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use glomer_checkers_core::internal::shortened;
use glomer_runtime::internal::UsualLine;
use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

/// A message that a node wrote.
#[derive(Debug)]
pub struct WrittenMessage<'a> {
    /// The sender, as the message names it.
    pub src: Cow<'a, str>,
    /// The receiver.
    pub dest: Cow<'a, str>,
    /// The body as raw JSON.
    pub body: &'a str,
}

/// Returns the type of a body. This takes no memory for the other fields, which may be large.
pub(crate) fn type_of(body: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Header {
        #[serde(rename = "type")]
        kind: Option<String>,
    }
    serde_json::from_str::<Header>(body).ok()?.kind
}

/// The reason why a line is not a message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LineError {
    /// The line is not JSON.
    NotJson(String),
    /// The line is empty.
    Empty,
    /// The line starts with a byte order mark, which JSON does not allow.
    ByteOrderMark,
    /// The line is JSON, but not a message.
    Malformed(String),
}

/// The fields of a message as raw JSON.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawMessage<'a> {
    #[serde(borrow)]
    src: &'a RawValue,
    #[serde(borrow)]
    dest: &'a RawValue,
    #[serde(borrow)]
    body: &'a RawValue,
    /// Allowed but ignored, as in Maelstrom.
    #[serde(borrow, default, deserialize_with = "present")]
    id: Option<&'a RawValue>,
}

/// Reads a field that is present, even if it is null.
fn present<'de, D: Deserializer<'de>>(field: D) -> Result<Option<&'de RawValue>, D::Error> {
    Deserialize::deserialize(field).map(Some)
}

#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

fn name<'a>(field: &str, value: &'a RawValue) -> Result<Cow<'a, str>, LineError> {
    match serde_json::from_str(value.get()) {
        Ok(Text(name)) => Ok(name),
        Err(_) => Err(wrong_type(field, "a string", value)),
    }
}

fn wrong_type(field: &str, expected: &str, value: &RawValue) -> LineError {
    let value = match value.get() {
        null @ "null" => null.to_owned(),
        text => shortened(text, 40),
    };
    LineError::Malformed(format!("its {field} should be {expected} and is {value}"))
}

/// Reads a line that a node wrote, without its line break.
///
/// # Errors
/// If the line is not a message. As for Maelstrom, a message has the fields `src`, `dest` and
/// `body`, where `body` is a map. It may also have an integer `id`, but no other field.
pub fn parse(line: &[u8]) -> Result<WrittenMessage<'_>, LineError> {
    let line = std::str::from_utf8(line).map_err(|error| LineError::NotJson(error.to_string()))?;
    match usual(line) {
        Some(message) if serde_json::from_str::<IgnoredAny>(message.body).is_ok() => Ok(message),
        _ => any(line),
    }
}

/// Reads a line of the runtime, which writes only JSON. Not checking the body saves 5 % of the instructions of a search
/// with Raft.
pub(crate) fn parse_of_runtime(line: &[u8]) -> Result<WrittenMessage<'_>, LineError> {
    let message = std::str::from_utf8(line).ok().and_then(usual);
    message.map_or_else(|| parse(line), Ok)
}

/// Splits a message in the usual form, without checking its body.
fn usual(line: &str) -> Option<WrittenMessage<'_>> {
    let UsualLine { src, dest, body } = UsualLine::split(line)?;
    Some(WrittenMessage {
        src: Cow::Borrowed(src),
        dest: Cow::Borrowed(dest),
        body,
    })
}

/// Reads a message in any form, or finds out what is wrong with it.
fn any(line: &str) -> Result<WrittenMessage<'_>, LineError> {
    if line.trim().is_empty() {
        return Err(LineError::Empty);
    }
    if line.starts_with('\u{feff}') {
        return Err(LineError::ByteOrderMark);
    }
    let not_json = |error: serde_json::Error| LineError::NotJson(error.to_string());
    // Serde accepts a list for a struct.
    if !line.trim_start().starts_with('{') {
        let value: &RawValue = serde_json::from_str(line).map_err(not_json)?;
        let value = shortened(value.get(), 40);
        return Err(LineError::Malformed(format!(
            "a message is a map, and this is {value}"
        )));
    }
    let message: RawMessage<'_> = serde_json::from_str(line).map_err(|error| {
        if !error.is_data() {
            return not_json(error);
        }
        let text = error.to_string();
        let reason = text.split(" at line ").next().unwrap_or(&text);
        LineError::Malformed(shortened(reason, 200))
    })?;
    let src = name("src", message.src)?;
    let dest = name("dest", message.dest)?;
    if let Some(id) = message.id
        && !is_integer(id.get())
    {
        return Err(wrong_type("id", "an integer", id));
    }
    if !message.body.get().starts_with('{') {
        return Err(wrong_type("body", "a map", message.body));
    }
    Ok(WrittenMessage {
        src,
        dest,
        body: message.body.get(),
    })
}

/// A deviation from JSON that Maelstrom accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Deviation {
    /// The message is followed by more text.
    Trailing,
    /// A field of the message occurs more than once. The last one counts.
    Repeated,
    /// Some bytes are not UTF-8. Each is read as U+FFFD.
    NotUtf8,
    /// A string has half of a surrogate pair.
    HalfPair,
    /// The message has no body, or an empty value that is not a map.
    NoBody,
}

impl Deviation {
    /// Describes the deviation.
    pub(crate) fn words(self) -> &'static str {
        match self {
            Deviation::Trailing => "text after its message, which is ignored",
            Deviation::Repeated => "a field twice, of which the last one counts",
            Deviation::NotUtf8 => "bytes that are not UTF-8, which are read as U+FFFD",
            Deviation::HalfPair => "half of a surrogate pair, which is read as a private character",
            Deviation::NoBody => "no body, which is read as an empty one",
        }
    }
}

/// Returns the line as Maelstrom reads it, if Maelstrom accepts more than [`parse`] and the readers
/// of bodies do.
pub(crate) fn repair(line: &[u8]) -> Option<(String, Deviation)> {
    let mut deviation = None;
    let text = String::from_utf8_lossy(line);
    if let Cow::Owned(_) = text {
        deviation = Some(Deviation::NotUtf8);
    }
    let text = match replace_half_pairs(&text) {
        Some(text) => {
            deviation = Some(Deviation::HalfPair);
            Cow::Owned(text)
        }
        None => text,
    };
    // A list keeps repeated fields.
    let mut values = serde_json::Deserializer::from_str(&text).into_iter::<AllFields<'_>>();
    let AllFields(fields) = values.next()?.ok()?;
    if !text[values.byte_offset()..].trim().is_empty() {
        deviation = Some(Deviation::Trailing);
    }
    let mut last: BTreeMap<&str, &RawValue> = fields
        .iter()
        .map(|(name, value)| (&**name, *value))
        .collect();
    if last.len() < fields.len() {
        deviation = Some(Deviation::Repeated);
    }
    if last.get("body").is_none_or(|body| is_empty(body)) {
        last.insert("body", serde_json::from_str("{}").ok()?);
        deviation = Some(Deviation::NoBody);
    }
    Some((serde_json::to_string(&last).ok()?, deviation?))
}

/// Reads a line as Maelstrom does, and returns what `look` returns for the message. Returns `None`
/// if Maelstrom cannot read the line.
pub fn read<T>(line: &[u8], look: impl FnOnce(WrittenMessage<'_>) -> T) -> Option<T> {
    if let Ok(message) = parse(line) {
        return Some(look(message));
    }
    let (repaired, _) = repair(line)?;
    parse(repaired.as_bytes()).ok().map(look)
}

/// Returns whether a value is an empty one for Maelstrom, which turns it into an empty map.
fn is_empty(value: &RawValue) -> bool {
    let value = value.get();
    matches!(value, "null" | "\"\"")
        || value.starts_with('[') && value[1..].trim_start().starts_with(']')
}

/// Returns whether a line may have half of a surrogate pair, which is valid JSON but not valid
/// text.
pub(crate) fn may_have_half_pairs(line: &[u8]) -> bool {
    let mut escapes = memchr::memchr_iter(b'\\', line);
    escapes.any(|index| matches!(line[index..], [_, b'u', b'd' | b'D', ..]))
}

/// Replaces each unpaired surrogate with a distinct private-use character, so that different
/// strings stay different. Returns `None` if there is no unpaired surrogate.
fn replace_half_pairs(text: &str) -> Option<String> {
    let code = |index: usize| {
        let digits = text.get(index..index + 6)?.strip_prefix("\\u")?;
        u32::from_str_radix(digits, 16).ok()
    };
    let mut repaired = String::new();
    let mut copied = 0;
    let mut index = 0;
    while let Some(found) = text[index..].find('\\') {
        index += found;
        match code(index) {
            Some(0xd800..=0xdbff) if matches!(code(index + 6), Some(0xdc00..=0xdfff)) => {
                index += 12;
            }
            Some(half @ 0xd800..=0xdfff) => {
                repaired += &text[copied..index];
                repaired.extend(char::from_u32(0xf_0000 + half - 0xd800));
                index += 6;
                copied = index;
            }
            // Every other escape has one character after its backslash.
            _ => index += 1 + text[index + 1..].chars().next().map_or(0, char::len_utf8),
        }
    }
    (copied > 0).then(|| repaired + &text[copied..])
}

/// All fields of an object, in their order.
struct AllFields<'a>(Vec<(Cow<'a, str>, &'a RawValue)>);

impl<'de: 'a, 'a> Deserialize<'de> for AllFields<'a> {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Self, D::Error> {
        struct FieldVisitor;

        impl<'de> Visitor<'de> for FieldVisitor {
            type Value = AllFields<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut fields = Vec::new();
                while let Some((Text(name), value)) = map.next_entry()? {
                    fields.push((name, value));
                }
                Ok(AllFields(fields))
            }
        }

        json.deserialize_map(FieldVisitor)
    }
}

fn is_integer(number: &str) -> bool {
    let digits = number.trim_prefix('-');
    digits.bytes().all(|byte| byte.is_ascii_digit())
}

/// Appends a message as a line for a node, with its line break.
///
/// Names of nodes, clients and services need no escapes.
pub fn write(out: &mut Vec<u8>, id: u64, src: &str, dest: &str, body: &str) {
    out.reserve(body.len() + 64);
    out.extend_from_slice(b"{\"id\":");
    serde_json::to_writer(&mut *out, &id).expect("a number is JSON");
    for (key, name) in [(",\"src\":\"", src), ("\",\"dest\":\"", dest)] {
        out.extend_from_slice(key.as_bytes());
        out.extend_from_slice(name.as_bytes());
    }
    out.extend_from_slice(b"\",\"body\":");
    out.extend_from_slice(body.as_bytes());
    out.extend_from_slice(b"}\n");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_written_message_can_be_read_back() {
        let mut line = Vec::new();
        write(
            &mut line,
            7,
            "n1",
            "c2",
            r#"{"type":"read_ok","value":"\n"}"#,
        );
        assert_eq!(line.pop(), Some(b'\n'));
        let message = parse(&line).unwrap();
        assert_eq!((&*message.src, &*message.dest), ("n1", "c2"));
        assert_eq!(message.body, r#"{"type":"read_ok","value":"\n"}"#);
    }

    #[test]
    fn the_usual_form_is_read_like_any_other() {
        let with_id = r#"{"id":10,"src":"n1","dest":"lin-kv","body":{"a":["}",1e3],"b":{}}}"#;
        let without_id = r#"{"src":"n1","dest":"lin-kv","body":{"a":["}",1e3],"b":{}}}"#;
        let parts = [
            "",
            " ",
            "\"",
            "\\",
            "\\n",
            "\t",
            "{",
            "}",
            "é",
            "0",
            r#"},"id":{"#,
        ];
        for line in [with_id, without_id] {
            assert!(usual(line).is_some());
            for index in 0..line.len() {
                for (part, removed) in parts.iter().flat_map(|part| [(part, 0), (part, 1)]) {
                    let line = format!("{}{part}{}", &line[..index], &line[index + removed..]);
                    let [read, expected] = [parse(line.as_bytes()), any(&line)];
                    assert_eq!(format!("{read:?}"), format!("{expected:?}"), "{line}");
                }
            }
        }
    }

    #[test]
    fn malformed_lines_have_different_errors() {
        let malformed = |line: &str| match parse(line.as_bytes()) {
            Err(LineError::Malformed(reason)) => reason,
            other => panic!("{line}: {other:?}"),
        };
        assert_eq!(
            malformed(r#"{"dest":"n1","body":{}}"#),
            "missing field `src`"
        );
        for (line, reason) in [
            (
                r#"{"src":"n1","dest":"n2","body":[]}"#,
                "its body should be a map and is []",
            ),
            (
                r#"{"src":null,"dest":"n2","body":{}}"#,
                "its src should be a string and is null",
            ),
            (
                r#"{"src":"n1","dest":2,"body":{}}"#,
                "its dest should be a string and is 2",
            ),
            (
                r#"{"src":"n1","dest":"n2","body":{},"id":null}"#,
                "its id should be an integer and is null",
            ),
            (
                r#"{"src":"n1","dest":"n2","body":{},"id":1.0}"#,
                "its id should be an integer and is 1.0",
            ),
            (
                r#"["n1","n2",{"type":"echo_ok"}]"#,
                r#"a message is a map, and this is ["n1","n2",{"type":"echo_ok"}]"#,
            ),
            ("12", "a message is a map, and this is 12"),
        ] {
            assert_eq!(malformed(line), reason);
        }
        assert!(
            malformed(r#"{"src":"a","dest":"b","body":{},"x":1}"#).contains("unknown field `x`")
        );
        let long = format!(
            r#"{{"src":"{}","dest":[],"body":{{}}}}"#,
            "é".repeat(10_000)
        );
        assert_eq!(malformed(&long), "its dest should be a string and is []");
        let wide =
            r#"{"id":-1267650600228229401496703205377,"src":"a","dest":"b","body":{"n":[1.10]}}"#;
        assert_eq!(parse(wide.as_bytes()).unwrap().body, r#"{"n":[1.10]}"#);
        assert_eq!(parse(b"").unwrap_err(), LineError::Empty);
        assert_eq!(parse(b" \r").unwrap_err(), LineError::Empty);
        let marked = "\u{feff}{\"src\":\"n1\",\"dest\":\"n2\",\"body\":{}}";
        let marked = parse(marked.as_bytes()).unwrap_err();
        assert_eq!(marked, LineError::ByteOrderMark);
        let field = format!(
            r#"{{"src":"a","dest":"b","body":{{}},"{}":1}}"#,
            "x".repeat(10_000)
        );
        assert!(malformed(&field).chars().count() < 300);
        for line in [&b"hello"[..], b"{\"src\":\"n1\"", b"\xff\xfe"] {
            assert!(
                matches!(parse(line), Err(LineError::NotJson(_))),
                "{line:?}"
            );
        }
    }

    #[test]
    fn deviations_that_maelstrom_accepts_are_read_in_the_same_way() {
        let read = |line: &[u8]| {
            let (text, deviation) = repair(line).unwrap();
            let body = parse(text.as_bytes()).unwrap().body.to_owned();
            (body, deviation)
        };
        let start = r#"{"src":"n1","dest":"c2","body":{"id":""#;
        let end = r#""}}"#;
        let with = |id: &str| format!("{start}{id}{end}");
        let body = |id: &str| format!(r#"{{"id":"{id}"}}"#);
        let trailing = with("a") + " done";
        assert_eq!(read(trailing.as_bytes()), (body("a"), Deviation::Trailing));
        let twice = r#"{"src":"n0","src":"n1","dest":"c2","body":{"id":"b"}}"#;
        assert_eq!(read(twice.as_bytes()), (body("b"), Deviation::Repeated));
        let latin = [start.as_bytes(), b"\xe9-1", end.as_bytes()].concat();
        assert_eq!(read(&latin), (body("\u{fffd}-1"), Deviation::NotUtf8));
        // Whole pairs and escaped backslashes stay.
        let halves = with(r"\ud83d\ude00\ud83d-\\ud83d\ude00");
        let repaired = body("\\ud83d\\ude00\u{f003d}-\\\\ud83d\u{f0600}");
        assert!(may_have_half_pairs(halves.as_bytes()));
        assert_eq!(read(halves.as_bytes()), (repaired, Deviation::HalfPair));
        for no_body in ["", r#","body":null"#, r#","body":[ ]"#, r#","body":"""#] {
            let line = format!(r#"{{"src":"n1","dest":"c2"{no_body}}}"#);
            let expected = ("{}".to_owned(), Deviation::NoBody);
            assert_eq!(read(line.as_bytes()), expected, "{line}");
        }
        for line in [
            &b"hello"[..],
            b"{\"src\":\"n1\"",
            b"\xff\xfe",
            with("a").as_bytes(),
        ] {
            assert_eq!(repair(line), None);
        }
    }
}
