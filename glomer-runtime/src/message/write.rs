//! Writes messages. `serde_json` writes all values; the fields of the message follow the header in
//! the body.

use std::io::{self, Write};

use serde::ser::{Error as _, Serialize, SerializeMap, SerializeStruct, Serializer};
use serde_json::Value;
use serde_json::ser::Formatter;

use super::read::{RawBody, Shown, is_header};

/// The beginning of a line, with the sender.
#[derive(Clone)]
pub(crate) struct Src(String);

impl Src {
    pub(crate) fn new(name: &str) -> Self {
        Self(format!(r#"{{"src":{},"dest":"#, Value::from(name)))
    }
}

/// The fields of a message that have names of the header.
pub(crate) type OwnHeader = [(String, Value)];

/// The header of a body.
pub(crate) enum Header<'a> {
    /// A message of this type, with a `msg_id` if it expects a reply.
    Message {
        kind: &'a str,
        msg_id: Option<u64>,
        /// Runs if the fields have another `type`, and may refuse the message.
        check_tag: &'a dyn Fn() -> serde_json::Result<()>,
        /// Runs if the header replaces fields.
        on_replace: &'a dyn Fn(&OwnHeader),
    },
    /// The `<kind>_ok` reply to the request `in_reply_to`.
    Ok {
        kind: &'a str,
        in_reply_to: &'a str,
        /// Whether to say that the node holds messages until their receivers can take them.
        holds: bool,
    },
    /// The `error` reply to the request `in_reply_to`.
    Error { in_reply_to: &'a str },
}

/// Appends the line of a message. Its body has the header and the fields of `fields`, which must
/// serialize as a struct, a map or nothing. With `only`, a reply has this one field, with `fields`
/// as its value.
///
/// Appends nothing on an error, or when a `Serialize` implementation panics.
pub(crate) fn message<T: Serialize + ?Sized>(
    out: &mut Vec<u8>,
    src: &Src,
    dest: &str,
    header: Header<'_>,
    only: Option<&'static str>,
    fields: &T,
) -> serde_json::Result<()> {
    let mut draft = Draft {
        start: out.len(),
        out,
        whole: false,
    };
    let out = &mut *draft.out;
    let kind = match header {
        Header::Message { kind, .. } | Header::Ok { kind, .. } => kind,
        Header::Error { .. } => "error",
    };
    out.extend_from_slice(src.0.as_bytes());
    name(out, dest)?;
    out.extend_from_slice(b",\"body\":{\"type\":");
    name(out, kind)?;
    match header {
        Header::Message { msg_id: None, .. } => {}
        Header::Message {
            msg_id: Some(msg_id),
            ..
        } => {
            out.extend_from_slice(b",\"msg_id\":");
            msg_id.serialize(&mut json(out))?;
        }
        Header::Ok {
            in_reply_to, holds, ..
        } => {
            out.pop();
            out.extend_from_slice(b"_ok\",\"in_reply_to\":");
            out.extend_from_slice(in_reply_to.as_bytes());
            if holds {
                out.extend_from_slice(b",\"holds_messages\":true");
            }
        }
        Header::Error { in_reply_to } => {
            out.extend_from_slice(b",\"in_reply_to\":");
            out.extend_from_slice(in_reply_to.as_bytes());
        }
    }
    match only {
        Some(field) if is_header(field) => return Err(taken(field)),
        Some(field) => {
            out.push(b',');
            name(out, field)?;
            out.push(b':');
            fields.serialize(&mut json(out))?;
        }
        None => append(out, &header, fields)?,
    }
    out.extend_from_slice(b"}}\n");
    draft.whole = true;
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

impl Drop for Draft<'_> {
    fn drop(&mut self) {
        if !self.whole {
            self.out.truncate(self.start);
        }
    }
}

/// Appends fields to an open object that already has some.
fn append<T: Serialize + ?Sized>(
    out: &mut Vec<u8>,
    header: &Header<'_>,
    fields: &T,
) -> serde_json::Result<()> {
    let start = out.len();
    let mut is_raw = false;
    let mut omitted = Omitted::new(header);
    let output = WithoutHeader {
        json: &mut json(out),
        omitted: &mut omitted,
        is_raw: &mut is_raw,
    };
    fields.serialize(output)?;
    if is_raw {
        rewrite(out, start, &mut omitted)?;
    }
    if let Some(name) = &omitted.lost
        && !omitted.is_whole_body
    {
        return Err(taken(name));
    }
    if let Header::Message {
        kind,
        check_tag,
        on_replace,
        ..
    } = header
        && !omitted.own.is_empty()
    {
        let mut own = omitted.own.iter();
        if !is_raw && own.any(|(name, value)| name == "type" && value != kind) {
            check_tag()?;
        }
        on_replace(&omitted.own);
    }
    match &out[start..] {
        b"{}" | b"null" => out.truncate(start),
        [b'{', ..] => {
            out[start] = b',';
            out.pop();
        }
        text => return Err(no_object(text)),
    }
    Ok(())
}

/// Returns the object that stands for a unit variant in a body, or `None` for a string.
pub(super) fn unit_variant(value: &impl Serialize) -> Option<String> {
    let mut out = Vec::new();
    append(&mut out, &Header::Error { in_reply_to: "" }, value).ok()?;
    let field = str::from_utf8(out.strip_prefix(b",")?).ok()?;
    Some(format!("{{{field}}}"))
}

/// Writes the raw value from `start` on again, without its header.
#[cold]
fn rewrite(out: &mut Vec<u8>, start: usize, omitted: &mut Omitted<'_>) -> serde_json::Result<()> {
    let text = out.split_off(start);
    let text = str::from_utf8(&text).map_err(serde_json::Error::custom)?;
    let body = RawBody::new(text).map_err(|_| no_object(text.as_bytes()))?;
    // A raw reply may have any header.
    if omitted.request.is_none() {
        for field in body
            .fields(Shown::All)
            .filter(|field| is_header(&field.name))
        {
            omitted.add(&field.name, field.value.as_bytes());
        }
    }
    out.extend(body.headless()?);
    Ok(())
}

/// The keys of a map that have names of the header. A reply may omit them only if they are a
/// header, not data.
struct Omitted<'h> {
    /// The type and the `msg_id` of the request, if the map is its reply.
    request: Option<(&'h str, &'h str)>,
    /// Whether the map has the type of the request or of the reply.
    is_whole_body: bool,
    /// The first key whose value is not in the header of the request or of the reply.
    lost: Option<String>,
    /// The omitted fields, unless the map is a reply.
    own: Vec<(String, Value)>,
}

impl<'h> Omitted<'h> {
    fn new(header: &Header<'h>) -> Self {
        let request = match *header {
            Header::Ok {
                kind, in_reply_to, ..
            } => Some((kind, in_reply_to)),
            _ => None,
        };
        Self {
            request,
            is_whole_body: false,
            lost: None,
            own: Vec::new(),
        }
    }

    fn add(&mut self, name: &str, json: &[u8]) {
        let Some((kind, msg_id)) = self.request else {
            let value = serde_json::from_slice(json).unwrap_or_default();
            self.own.push((name.to_owned(), value));
            return;
        };
        let is_repeated = if name == "type" {
            let text: String = serde_json::from_slice(json).unwrap_or_default();
            self.is_whole_body = matches!(text.strip_prefix(kind), Some("" | "_ok"));
            self.is_whole_body
        } else {
            json == msg_id.as_bytes() || json == b"null"
        };
        if !is_repeated {
            self.lost.get_or_insert_with(|| name.to_owned());
        }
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
struct WithoutHeader<'s, 'o, 'h> {
    json: &'s mut JsonWriter<'o>,
    omitted: &'s mut Omitted<'h>,
    /// Whether `serde_json` got a string to write unchanged.
    is_raw: &'s mut bool,
}

impl WithoutHeader<'_, '_, '_> {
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

impl<'s, 'o, 'h> Serializer for WithoutHeader<'s, 'o, 'h> {
    type Ok = ();
    type Error = serde_json::Error;
    type SerializeSeq = <&'s mut JsonWriter<'o> as Serializer>::SerializeSeq;
    type SerializeTuple = <&'s mut JsonWriter<'o> as Serializer>::SerializeTuple;
    type SerializeTupleStruct = <&'s mut JsonWriter<'o> as Serializer>::SerializeTupleStruct;
    type SerializeTupleVariant = <&'s mut JsonWriter<'o> as Serializer>::SerializeTupleVariant;
    type SerializeMap = Map<'s, 'h, <&'s mut JsonWriter<'o> as Serializer>::SerializeMap>;
    type SerializeStruct = Struct<'s, 'h, <&'s mut JsonWriter<'o> as Serializer>::SerializeStruct>;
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
        *self.is_raw = name.starts_with("$serde_json::private::");
        Ok(Struct {
            fields: self.json.serialize_struct(name, len)?,
            omitted: self.omitted,
        })
    }
}

struct Struct<'s, 'h, C> {
    fields: C,
    omitted: &'s mut Omitted<'h>,
}

impl<C: SerializeStruct<Ok = (), Error = serde_json::Error>> SerializeStruct for Struct<'_, '_, C> {
    type Ok = ();
    type Error = serde_json::Error;

    #[inline]
    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        value: &T,
    ) -> serde_json::Result<()> {
        if !is_header(name) {
            self.fields.serialize_field(name, value)
        } else if self.omitted.request.is_some() {
            // In a reply, a field with a name of the header is an error.
            Err(taken(name))
        } else {
            self.omitted.add(name, &serde_json::to_vec(value)?);
            Ok(())
        }
    }

    fn end(self) -> serde_json::Result<()> {
        self.fields.end()
    }
}

struct Map<'s, 'h, C> {
    entries: C,
    /// The last key, as JSON.
    name: Vec<u8>,
    /// The last key, if it is a name of the header.
    left_out: Option<String>,
    omitted: &'s mut Omitted<'h>,
}

impl<C: SerializeMap<Ok = (), Error = serde_json::Error>> SerializeMap for Map<'_, '_, C> {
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
            self.omitted.add(name, &serde_json::to_vec(value)?);
            return Ok(());
        }
        self.entries.serialize_value(value)
    }

    fn end(self) -> serde_json::Result<()> {
        self.entries.end()
    }
}
