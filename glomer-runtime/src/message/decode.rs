//! Decodes bodies into the types of messages, replies and errors.

use std::borrow::Cow;

use serde::de::value::{StrDeserializer, UnitDeserializer};
use serde::de::{self, DeserializeOwned, DeserializeSeed, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};
use serde_json::Value;

use super::error::Error;
use super::error_fields::ErrorFields;
use super::fields::Fields;
use super::read::{RawBody, RawField, Shown, cause, whole};
use super::types::Message;

/// Reads the parameters of a message from its body.
pub(crate) fn decode<M: Message + DeserializeOwned>(body: &RawBody<'_>) -> Result<M, Error> {
    let header = Shown::All;
    parse(Reader { body, header })
        .map_err(|fault| Error::malformed_request(format!("`{}`: {fault}", M::TYPE)))
}

/// Checks that a reply of the type `found` means success, by the rules of [`Message::REPLY_TYPES`].
pub(crate) fn check_reply_type(request: &str, listed: &[&str], found: &str) -> Result<(), Error> {
    if found.strip_suffix("_ok") == Some(request) || listed.contains(&found) {
        return Ok(());
    }
    let (expected, advice) = match listed {
        [] => (
            format!("{request}_ok"),
            "; if this type means success, list it in `Message::REPLY_TYPES`",
        ),
        _ => (listed.join("`, `"), ""),
    };
    Err(Error::crash(format!(
        "reply to `{request}`: its type is `{found}`, expected `{expected}` or `error`{advice}"
    )))
}

/// Reads the reply to an `M` from its body.
///
/// A malformed reply is a `crash`, since the receiver acted on the request.
pub(crate) fn decode_reply<M>(body: &RawBody<'_>) -> Result<M::Reply, Error>
where
    M: Message<Reply: DeserializeOwned>,
{
    let header = Shown::Nothing;
    let reader = Reader { body, header };
    let reply = match M::REPLY_FIELD {
        Some(_) => parse(reader).map(|OnlyField::<M>(reply)| reply),
        None => parse(reader),
    };
    reply.map_err(|fault| Error::crash(format!("reply to `{}`: {fault}", M::TYPE)))
}

/// Reads the error in an `error` body.
pub(crate) fn decode_error(body: &RawBody<'_>) -> Error {
    #[derive(Deserialize)]
    struct ErrorBody {
        code: u32,
        #[serde(default)]
        text: Value,
        #[serde(default)]
        definite: Value,
    }
    match decode_fields(body) {
        // The code counts, whatever the text is.
        Ok(ErrorBody {
            code,
            text,
            definite,
        }) => {
            let error = match text {
                Value::Null => Error::received(code, ""),
                Value::String(text) => Error::received(code, text),
                other => Error::received(code, other.to_string()),
            };
            error
                .declared_definite(definite == true)
                .with_raw_fields(ErrorFields::from_body(body))
        }
        Err(fault) => Error::crash(format!("malformed error reply: {fault}")),
    }
}

/// Reads the fields of a body without its header.
pub(super) fn decode_fields<T: DeserializeOwned>(body: &RawBody<'_>) -> Result<T, String> {
    let header = Shown::Nothing;
    parse(Reader { body, header })
}

/// The reply to an `M` that has one field for it.
struct OnlyField<M: Message>(M::Reply);

impl<'de, M: Message<Reply: DeserializeOwned>> Deserialize<'de> for OnlyField<M> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let names = const {
            &[match M::REPLY_FIELD {
                Some(name) => name,
                None => "",
            }]
        };
        Fields(names)
            .values(input, false)
            .map(|(reply,)| Self(reply))
    }
}

fn parse<T: DeserializeOwned>(reader: Reader<'_, '_>) -> Result<T, String> {
    T::deserialize(reader)
        .or_else(|error| untagged_unit(reader).ok_or_else(|| fault::<T>(reader, error)))
}

/// Reads a body without fields as the unit variant of an untagged enum, which is written in that way.
#[cold]
fn untagged_unit<T: DeserializeOwned>(reader: Reader<'_, '_>) -> Option<T> {
    let is_empty = reader.body.fields(Shown::Nothing).next().is_none();
    is_empty.then(|| T::deserialize(UnitDeserializer::<serde_json::Error>::new()).ok())?
}

/// Describes an error and names its field. Reads the body a second time to find the field.
#[cold]
fn fault<T: DeserializeOwned>(reader: Reader<'_, '_>, error: serde_json::Error) -> String {
    let Err(again) = serde_path_to_error::deserialize::<_, T>(reader) else {
        return cause(&error);
    };
    let path = again.path().to_string();
    let cause = cause(again.inner());
    match path.trim_matches(['.', '?']) {
        "" => cause,
        path => format!("field `{path}`: {cause}"),
    }
}

/// The name by which `serde_json` asks for a `RawValue`.
const RAW_VALUE: &str = "$serde_json::private::RawValue";

/// A body as serde's data model: an object. A type sees the fields of the header only if it names
/// them or accepts any field.
///
/// A body without fields of its own also stands for `()` and `None`, which are written that way.
#[derive(Clone, Copy)]
struct Reader<'a, 'de> {
    body: &'a RawBody<'de>,
    header: Shown,
}

impl<'de> Deserializer<'de> for Reader<'_, 'de> {
    type Error = serde_json::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        visitor.visit_map(Entries {
            fields: self.body.fields(self.header),
            value: None,
        })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> serde_json::Result<V::Value> {
        let header = self.header.named(names);
        Reader { header, ..self }.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> serde_json::Result<V::Value> {
        let count = self.body.fields(Shown::Nothing).count();
        if count != 1 {
            return Err(de::Error::custom(format_args!(
                "{count} fields, expected one, named like a variant of {name}"
            )));
        }
        let text = self.body.text(Shown::Nothing)?;
        serde_json::Deserializer::from_reader(&text[..]).deserialize_enum(name, variants, visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        match self.body.fields(Shown::Nothing).next() {
            Some(_) => visitor.visit_some(self),
            None => visitor.visit_none(),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> serde_json::Result<V::Value> {
        if name != RAW_VALUE {
            return visitor.visit_newtype_struct(self);
        }
        let text = self.body.text(self.header)?;
        serde_json::Deserializer::from_reader(&text[..]).deserialize_newtype_struct(name, visitor)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> serde_json::Result<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        seq tuple tuple_struct map identifier
    }
}

/// The fields of a body as a map.
struct Entries<'de, I> {
    fields: I,
    /// The value of the field whose name was read last.
    value: Option<&'de str>,
}

impl<'a, 'de: 'a, I: Iterator<Item = &'a RawField<'de>>> MapAccess<'de> for Entries<'de, I> {
    type Error = serde_json::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> serde_json::Result<Option<K::Value>> {
        let Some(field) = self.fields.next() else {
            return Ok(None);
        };
        self.value = Some(field.value);
        seed.deserialize(Name(&field.name)).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(
        &mut self,
        seed: V,
    ) -> serde_json::Result<V::Value> {
        let Some(value) = self.value.take() else {
            return Err(de::Error::custom("a value without its name"));
        };
        whole(value, seed)
    }
}

/// The name of a field. A map may read it as any key type that JSON can write.
struct Name<'a, 'de>(&'a Cow<'de, str>);

/// Reads the text between the quotes as a number.
macro_rules! numbers {
    ($($method:ident)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
            let is_number = self.0.starts_with(|first: char| first == '-' || first.is_ascii_digit())
                && self.0.ends_with(|last: char| last.is_ascii_digit());
            if !is_number {
                return Err(de::Error::custom("expected key to be a number in quotes"));
            }
            let mut json = serde_json::Deserializer::from_reader(self.0.as_bytes());
            let key = json.$method(visitor)?;
            json.end().map(|()| key)
        })*
    };
}

impl<'de> Deserializer<'de> for Name<'_, 'de> {
    type Error = serde_json::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        match self.0 {
            Cow::Borrowed(name) => visitor.visit_borrowed_str(name),
            Cow::Owned(name) => visitor.visit_str(name),
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        match &**self.0 {
            "true" => visitor.visit_bool(true),
            "false" => visitor.visit_bool(false),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        visitor.visit_bytes(self.0.as_bytes())
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        self.deserialize_bytes(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> serde_json::Result<V::Value> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> serde_json::Result<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> serde_json::Result<V::Value> {
        StrDeserializer::new(self.0).deserialize_enum(name, variants, visitor)
    }

    numbers! {
        deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128
        deserialize_f32 deserialize_f64
    }

    forward_to_deserialize_any! {
        char str string unit unit_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}
