//! Writes messages. `serde_json` writes all values; the fields of the message follow the header in
//! the body.

use std::io::{self, Write};

use serde::ser::{Error as _, Serialize, SerializeMap, SerializeStruct, Serializer};
use serde_json::Value;
use serde_json::ser::Formatter;

use super::floats::Finite;
use super::read::{RawBody, Shown, is_header};
use super::{Message, tag};

/// The beginning of a line, with the sender.
#[derive(Clone)]
pub(crate) struct Src(String);

impl Src {
    pub(crate) fn new(name: &str) -> Self {
        Self(format!(r#"{{"src":{},"dest":"#, Value::from(name)))
    }
}

/// The name and the value of a field.
type Field = (String, Value);

/// Appends the line of a message, with a `msg_id` if it expects a reply. The message must serialize as a
/// struct, a map or nothing. The header may replace its fields only if `is_forwarded` holds for them.
///
/// Appends nothing on an error, or when a `Serialize` implementation panics.
pub(crate) fn message<M: Message + Serialize>(
    out: &mut Vec<u8>,
    src: &Src,
    dest: &str,
    kind: &str,
    msg_id: Option<u64>,
    message: &M,
    is_forwarded: &dyn Fn(&[Field]) -> bool,
) -> serde_json::Result<()> {
    let draft = Draft::begin(out, src, dest, [kind, ""])?;
    if let Some(msg_id) = msg_id {
        draft.out.extend_from_slice(b",\"msg_id\":");
        msg_id.serialize(&mut json(draft.out))?;
    }

    let omitted = append(draft.out, &Finite(message))?;
    let mut fields: Vec<Field> = Vec::new();
    for (name, json) in omitted.fields {
        fields.push((name, serde_json::from_str(&json).unwrap_or_default()));
    }
    if !omitted.is_raw
        && fields
            .iter()
            .any(|(name, value)| name == "type" && value != kind)
    {
        tag::check(message, kind)?;
    }
    let is_lost = |(name, value): &&Field| match name.as_str() {
        _ if value.is_null() => false,
        "type" => value != kind,
        "msg_id" => *value != Value::from(msg_id),
        _ => true,
    };
    if let Some((name, _)) = fields.iter().find(is_lost)
        && !is_forwarded(&fields)
    {
        return Err(taken(name));
    }

    draft.finish();
    Ok(())
}

/// The header of a reply.
pub(crate) struct ReplyHeader<'a> {
    /// The type is the concatenation of these two. The second needs no escapes.
    pub(crate) kind: [&'a str; 2],
    pub(crate) in_reply_to: &'a str,
    /// Whether to say that the node holds messages until their receivers can take them.
    pub(crate) holds: bool,
}

/// Appends the line of a reply, as [`message`] does. With `only`, the reply has this one field, which holds
/// `value`.
pub(crate) fn reply(
    out: &mut Vec<u8>,
    src: &Src,
    dest: &str,
    header: &ReplyHeader<'_>,
    only: Option<&'static str>,
    value: &impl Serialize,
) -> serde_json::Result<()> {
    let draft = Draft::begin(out, src, dest, header.kind)?;
    let out = &mut *draft.out;
    out.extend_from_slice(b",\"in_reply_to\":");
    out.extend_from_slice(header.in_reply_to.as_bytes());
    if header.holds {
        out.extend_from_slice(b",\"holds_messages\":true");
    }

    let value = Finite(value);
    match only {
        Some(field) if is_header(field) => return Err(taken(field)),
        Some(field) => {
            out.push(b',');
            name(out, field)?;
            out.push(b':');
            value.serialize(&mut json(out))?;
        }
        None => append(out, &value)?.check_reply(header)?,
    }

    draft.finish();
    Ok(())
}

/// Appends a short string. Copying those without escapes saves 3 % of the instructions of an echo.
#[inline]
fn name(out: &mut Vec<u8>, text: &str) -> serde_json::Result<()> {
    if text
        .bytes()
        .any(|byte| matches!(byte, b'"' | b'\\' | ..b' '))
    {
        return text.serialize(&mut json(out));
    }
    out.push(b'"');
    out.extend_from_slice(text.as_bytes());
    out.push(b'"');
    Ok(())
}

type JsonWriter<'o> = serde_json::Serializer<&'o mut Vec<u8>, OneLine>;

fn json(out: &mut Vec<u8>) -> JsonWriter<'_> {
    serde_json::Serializer::with_formatter(out, OneLine)
}

/// Writes everything on one line. Only a raw value can have a line feed, and there it is white
/// space.
struct OneLine;

impl Formatter for OneLine {
    fn write_raw_fragment<W: Write + ?Sized>(&mut self, out: &mut W, text: &str) -> io::Result<()> {
        out.write_all(text.replace('\n', " ").as_bytes())
    }
}

/// Removes the appended text unless it became a whole message.
struct Draft<'a> {
    out: &'a mut Vec<u8>,
    start: usize,
    whole: bool,
}

impl<'a> Draft<'a> {
    /// Writes a line up to the type of its body, which is the concatenation of `kind`.
    #[inline]
    fn begin(
        out: &'a mut Vec<u8>,
        src: &Src,
        dest: &str,
        kind: [&str; 2],
    ) -> serde_json::Result<Self> {
        let draft = Self {
            start: out.len(),
            out,
            whole: false,
        };
        let out = &mut *draft.out;
        out.extend_from_slice(src.0.as_bytes());
        name(out, dest)?;
        out.extend_from_slice(b",\"body\":{\"type\":");
        name(out, kind[0])?;
        out.pop();
        out.extend_from_slice(kind[1].as_bytes());
        out.push(b'"');
        Ok(draft)
    }

    #[inline]
    fn finish(mut self) {
        self.out.extend_from_slice(b"}}\n");
        self.whole = true;
    }
}

impl Drop for Draft<'_> {
    fn drop(&mut self) {
        if !self.whole {
            self.out.truncate(self.start);
        }
    }
}

/// Appends fields to an open object that already has some.
fn append(out: &mut Vec<u8>, fields: &impl Serialize) -> serde_json::Result<Omitted> {
    let start = out.len();
    let mut omitted = Omitted::default();
    fields.serialize(WithoutHeader {
        json: &mut json(out),
        omitted: &mut omitted,
    })?;
    if omitted.is_raw {
        rewrite(out, start, &mut omitted)?;
    }

    // The fields are an object of their own so far. Join it to the open one.
    match &out[start..] {
        b"{}" | b"null" => out.truncate(start),
        [b'{', ..] => {
            out[start] = b',';
            out.pop();
        }
        text => return Err(no_object(text)),
    }
    Ok(omitted)
}

/// Returns the object that stands for a unit variant in a body, or `None` for a string.
pub(super) fn unit_variant(value: &impl Serialize) -> Option<String> {
    let mut out = Vec::new();
    append(&mut out, value).ok()?;
    let field = str::from_utf8(out.strip_prefix(b",")?).ok()?;
    Some(format!("{{{field}}}"))
}

/// Writes the raw value from `start` on again, without its header.
#[cold]
fn rewrite(out: &mut Vec<u8>, start: usize, omitted: &mut Omitted) -> serde_json::Result<()> {
    let text = out.split_off(start);
    let text = str::from_utf8(&text).map_err(serde_json::Error::custom)?;
    let body = RawBody::new(text).map_err(|_| no_object(text.as_bytes()))?;
    for field in body.fields(Shown::All) {
        if is_header(&field.name) {
            omitted
                .fields
                .push((field.name.to_string(), field.value.to_owned()));
        }
    }
    out.extend(body.headless()?);
    Ok(())
}

/// The fields of a value that have names of the header, and are left out of its body.
#[derive(Default)]
struct Omitted {
    /// The names, with the values as JSON.
    fields: Vec<(String, String)>,
    is_struct: bool,
    /// Whether `serde_json` got a string to write unchanged.
    is_raw: bool,
}

impl Omitted {
    fn add(&mut self, name: &str, value: &(impl Serialize + ?Sized)) -> serde_json::Result<()> {
        self.fields
            .push((name.to_owned(), serde_json::to_string(value)?));
        Ok(())
    }

    /// Fails if a reply would lose data. A raw value may have any header, and a struct none. A map may repeat
    /// the header of the request or of the reply, as a body does that a handler echoes.
    fn check_reply(&self, header: &ReplyHeader<'_>) -> serde_json::Result<()> {
        let [request, suffix] = header.kind;
        let is_whole_body = self.fields.iter().any(|(name, json)| {
            let kind: String = serde_json::from_str(json).unwrap_or_default();
            name == "type" && (kind == request || kind.strip_prefix(request) == Some(suffix))
        });
        if self.is_raw || (is_whole_body && !self.is_struct) {
            return Ok(());
        }

        for (name, json) in &self.fields {
            if self.is_struct || name == "type" || (json != header.in_reply_to && json != "null") {
                return Err(taken(name));
            }
        }
        Ok(())
    }
}

#[cold]
fn no_object(text: &[u8]) -> serde_json::Error {
    let what = match text.first() {
        Some(b'"') => "a string",
        Some(b'[') => "a sequence",
        Some(b't' | b'f') => "a boolean",
        Some(b'{') => "an object with a wrong header",
        _ => "a number",
    };
    serde_json::Error::custom(format_args!(
        "a body is an object with fields, but this serializes as {what}; \
         use a struct or a map, or name a field for it with `reply = \"…\"`"
    ))
}

#[cold]
fn taken(name: &str) -> serde_json::Error {
    serde_json::Error::custom(format_args!(
        "the field `{name}` would be lost, since the runtime writes a field of this name itself; \
         give it another name, such as with `#[serde(rename = \"…\")]`"
    ))
}

/// Makes `serde_json` write a value without the fields of the header, which the runtime writes
/// itself. A body that a node passes on has such fields.
struct WithoutHeader<'s, 'o> {
    json: &'s mut JsonWriter<'o>,
    omitted: &'s mut Omitted,
}

impl WithoutHeader<'_, '_> {
    fn check(&self, variant: &str) -> serde_json::Result<()> {
        if is_header(variant) {
            return Err(taken(variant));
        }
        Ok(())
    }
}

macro_rules! forward {
    ($($method:ident($($argument:ident: $Type:ty),*) -> $Output:ty;)*) => {
        $(fn $method(self, $($argument: $Type),*) -> serde_json::Result<$Output> {
            self.json.$method($($argument),*)
        })*
    };
}

impl<'s, 'o> Serializer for WithoutHeader<'s, 'o> {
    type Ok = ();
    type Error = serde_json::Error;
    type SerializeSeq = <&'s mut JsonWriter<'o> as Serializer>::SerializeSeq;
    type SerializeTuple = <&'s mut JsonWriter<'o> as Serializer>::SerializeTuple;
    type SerializeTupleStruct = <&'s mut JsonWriter<'o> as Serializer>::SerializeTupleStruct;
    type SerializeTupleVariant = <&'s mut JsonWriter<'o> as Serializer>::SerializeTupleVariant;
    type SerializeMap = Map<'s, <&'s mut JsonWriter<'o> as Serializer>::SerializeMap>;
    type SerializeStruct = Struct<'s, <&'s mut JsonWriter<'o> as Serializer>::SerializeStruct>;
    type SerializeStructVariant = <&'s mut JsonWriter<'o> as Serializer>::SerializeStructVariant;

    forward! {
        serialize_bool(value: bool) -> ();
        serialize_i8(value: i8) -> ();
        serialize_i16(value: i16) -> ();
        serialize_i32(value: i32) -> ();
        serialize_i64(value: i64) -> ();
        serialize_i128(value: i128) -> ();
        serialize_u8(value: u8) -> ();
        serialize_u16(value: u16) -> ();
        serialize_u32(value: u32) -> ();
        serialize_u64(value: u64) -> ();
        serialize_u128(value: u128) -> ();
        serialize_f32(value: f32) -> ();
        serialize_f64(value: f64) -> ();
        serialize_char(value: char) -> ();
        serialize_str(value: &str) -> ();
        serialize_bytes(value: &[u8]) -> ();
        serialize_none() -> ();
        serialize_unit() -> ();
        serialize_unit_struct(name: &'static str) -> ();
        serialize_seq(len: Option<usize>) -> Self::SerializeSeq;
        serialize_tuple(len: usize) -> Self::SerializeTuple;
        serialize_tuple_struct(name: &'static str, len: usize) -> Self::SerializeTupleStruct;
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> serde_json::Result<()> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> serde_json::Result<()> {
        value.serialize(self)
    }

    /// A body has no room for a bare string, so the name becomes a field, as that of other variants does.
    fn serialize_unit_variant(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
    ) -> serde_json::Result<()> {
        self.serialize_newtype_variant(name, index, variant, &())
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        value: &T,
    ) -> serde_json::Result<()> {
        self.check(variant)?;
        self.json
            .serialize_newtype_variant(name, index, variant, value)
    }

    fn serialize_tuple_variant(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        len: usize,
    ) -> serde_json::Result<Self::SerializeTupleVariant> {
        self.check(variant)?;
        self.json.serialize_tuple_variant(name, index, variant, len)
    }

    fn serialize_struct_variant(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        len: usize,
    ) -> serde_json::Result<Self::SerializeStructVariant> {
        self.check(variant)?;
        self.json
            .serialize_struct_variant(name, index, variant, len)
    }

    fn serialize_map(self, len: Option<usize>) -> serde_json::Result<Self::SerializeMap> {
        Ok(Map {
            entries: self.json.serialize_map(len)?,
            name: Vec::new(),
            left_out: None,
            omitted: self.omitted,
        })
    }

    fn serialize_struct(
        self,
        name: &'static str,
        len: usize,
    ) -> serde_json::Result<Self::SerializeStruct> {
        self.omitted.is_struct = true;
        self.omitted.is_raw = name.starts_with("$serde_json::private::");
        Ok(Struct {
            fields: self.json.serialize_struct(name, len)?,
            omitted: self.omitted,
        })
    }
}

struct Struct<'s, C> {
    fields: C,
    omitted: &'s mut Omitted,
}

impl<C: SerializeStruct<Ok = (), Error = serde_json::Error>> SerializeStruct for Struct<'_, C> {
    type Ok = ();
    type Error = serde_json::Error;

    #[inline]
    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        value: &T,
    ) -> serde_json::Result<()> {
        if is_header(name) {
            return self.omitted.add(name, value);
        }
        self.fields.serialize_field(name, value)
    }

    fn end(self) -> serde_json::Result<()> {
        self.fields.end()
    }
}

struct Map<'s, C> {
    entries: C,
    /// The last key, as JSON.
    name: Vec<u8>,
    /// The last key, if it is a name of the header.
    left_out: Option<String>,
    omitted: &'s mut Omitted,
}

impl<C: SerializeMap<Ok = (), Error = serde_json::Error>> SerializeMap for Map<'_, C> {
    type Ok = ();
    type Error = serde_json::Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> serde_json::Result<()> {
        self.name.clear();
        serde_json::to_writer(&mut self.name, key)?;
        let name = match &self.name[..] {
            [b'"', name @ .., b'"'] => str::from_utf8(name).ok(),
            _ => None,
        };
        self.left_out = name.filter(|name| is_header(name)).map(str::to_owned);
        if self.left_out.is_some() {
            return Ok(());
        }
        self.entries.serialize_key(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> serde_json::Result<()> {
        if let Some(name) = &self.left_out {
            return self.omitted.add(name, value);
        }
        self.entries.serialize_value(value)
    }

    fn end(self) -> serde_json::Result<()> {
        self.entries.end()
    }
}
