//! Converts operations of a workload to entries of a recorded history, and back.
//!
//! The function and the value of an entry come from the serde form of the operation, unless the
//! workload defines a notation of its own. For an enum, the function is the name of the variant in
//! kebab-case, and the value is the content of the variant.

use std::cell::Cell;
use std::io::Cursor;

use heck::ToKebabCase;
use serde::Serialize;
use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, IntoDeserializer,
    VariantAccess, Visitor,
};
use serde_json::Error;
use serde_json::de::IoRead;

use super::outermost;
use crate::edn::Edn;
use crate::history::{History, Op as Entry, OpType};
use crate::words::unknown;

/// The form of an operation in a recorded history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Notation {
    /// The function, `:f`.
    pub f: String,
    /// The value, `:value`.
    pub value: Edn,
    /// Further keys.
    pub extra: Vec<(String, Edn)>,
}

impl Notation {
    /// Creates a notation from a function and a value.
    pub fn new(f: impl Into<String>, value: impl Into<Edn>) -> Notation {
        Notation {
            f: f.into(),
            value: value.into(),
            extra: Vec::new(),
        }
    }
}

/// An operation that a history can record. Every type that implements `Serialize` and `Deserialize`
/// does so.
///
/// Workloads with a notation of their own implement this trait by hand.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be noted in a history as an operation",
    note = "add `#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]` to the type"
)]
pub trait NotedOp: Sized {
    /// Returns the notation of the operation.
    ///
    /// # Errors
    /// Returns an error if the operation has no EDN form.
    fn note(&self) -> Result<Notation, String>;

    /// Reads an operation from its notation.
    ///
    /// # Errors
    /// Returns an error if the notation is not an operation of this type.
    fn read(notation: &Notation) -> Result<Self, String>;

    /// Converts a history that writes these operations in another known form, so that
    /// [`read`](NotedOp::read) accepts it. Returns `None` if no conversion is needed.
    fn prepare(_: &History) -> Option<History> {
        None
    }
}

/// A result that a history can record. Every type that implements `Serialize` and `Deserialize`
/// does so.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be noted in a history as an output",
    note = "add `#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]` to the type"
)]
pub trait NotedOutput: Sized {
    /// Returns the value of the result in a history.
    ///
    /// # Errors
    /// Returns an error if the result has no EDN form.
    fn note(&self) -> Result<Edn, String>;

    /// Returns further keys for the completion in a history. Default: none.
    fn extra_keys(&self) -> Vec<(String, Edn)> {
        Vec::new()
    }

    /// Reads a result from its value in a history.
    ///
    /// # Errors
    /// Returns an error if the value is not a result of this type.
    fn read(value: &Edn) -> Result<Self, String>;

    /// Returns the result in a completion.
    ///
    /// Returns `None` for an operation that did not succeed, since its value then repeats the
    /// argument. Notations whose completions contain more override this method.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`read`](NotedOutput::read).
    fn told(completion: &Entry) -> Result<Option<Self>, String> {
        match completion.kind {
            OpType::Ok => Self::read(&completion.value).map(Some),
            OpType::Invoke | OpType::Fail | OpType::Info => Ok(None),
        }
    }
}

/// The function of operations whose type has no name to use.
const PLAIN: &str = "op";

impl<T: Serialize + DeserializeOwned> NotedOp for T {
    fn note(&self) -> Result<Notation, String> {
        let value = to_edn(self)?;
        let Some(named) = named(self, &value) else {
            return Ok(Notation::new(PLAIN, value));
        };
        Ok(if leads_back(self, &named) {
            named
        } else {
            Notation::new(PLAIN, value)
        })
    }

    fn read(notation: &Notation) -> Result<Self, String> {
        let value = to_json(&notation.value)?;
        let noted = Noted {
            f: &notation.f,
            value: &value,
            variant: &Cell::new(None),
        };
        T::deserialize(noted).map_err(|error| reason(&error))
    }
}

/// Returns whether serde finds the way back from the name. It does not for untagged enums.
fn leads_back<T: Serialize + DeserializeOwned>(op: &T, named: &Notation) -> bool {
    let name = outermost::name(op);
    // Most types are enums, which select their variant without the value.
    let variant = Cell::new(None);
    let _ = T::deserialize(Noted {
        f: &named.f,
        value: "",
        variant: &variant,
    });
    if named.f != PLAIN && variant.get() == name {
        return true;
    }
    <T as NotedOp>::read(named).is_ok_and(|again| outermost::name(&again) == name)
}

/// Returns an operation as a function and a value, if its outermost form has a name.
fn named(op: &impl Serialize, value: &Edn) -> Option<Notation> {
    let name = outermost::name(op)?;
    let value = match value {
        Edn::Map(entries) => entries.first()?.1.clone(),
        _ => Edn::Nil,
    };
    Some(Notation::new(name.to_kebab_case(), value))
}

impl<T: Serialize + DeserializeOwned> NotedOutput for T {
    fn note(&self) -> Result<Edn, String> {
        to_edn(self)
    }

    fn read(value: &Edn) -> Result<Self, String> {
        serde_json::from_str(&to_json(value)?).map_err(|error| reason(&error))
    }
}

/// Accepts any result.
impl NotedOutput for Edn {
    fn note(&self) -> Result<Edn, String> {
        Ok(self.clone())
    }

    fn read(value: &Edn) -> Result<Edn, String> {
        Ok(value.clone())
    }
}

fn to_edn<T: Serialize>(value: &T) -> Result<Edn, String> {
    Edn::from_serde(value)
        .map(keyed)
        .map_err(|error| format!("it has no EDN form: {error}"))
}

/// Returns an error without its position in the text, which users do not see.
fn reason(error: &Error) -> String {
    let text = error.to_string();
    let reason = text.split(" at line ").next();
    reason.unwrap_or(&text).to_owned()
}

fn to_json(value: &Edn) -> Result<String, String> {
    serde_json::to_string(value).map_err(|error| error.to_string())
}

/// Converts JSON to EDN, with field names as keywords.
fn keyed(value: Edn) -> Edn {
    let is_name = |key: &str| {
        key.starts_with(|c: char| c.is_ascii_alphabetic())
            && key
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "_-".contains(c))
    };
    match value {
        Edn::Map(fields) => {
            let are_names = fields
                .iter()
                .all(|(key, _)| key.name().is_some_and(is_name));
            Edn::Map(
                fields
                    .into_iter()
                    .map(|(key, value)| match key {
                        Edn::String(name) if are_names => (Edn::kw(name), keyed(value)),
                        key => (key, keyed(value)),
                    })
                    .collect(),
            )
        }
        Edn::Vector(items) => Edn::Vector(items.into_iter().map(keyed).collect()),
        other => other,
    }
}

/// Returns the variant or field that a function names. Stored runs may have `get-i-d` for `GetID`.
fn find_name<'n>(names: &'n [&'static str], f: &str) -> Option<&'n &'static str> {
    let letters = |name: &str| name.to_kebab_case().replace('-', "");
    let exact = names.iter().find(|name| name.to_kebab_case() == f);
    exact.or_else(|| names.iter().find(|name| letters(name) == letters(f)))
}

/// A recorded operation, which serde reads in the type of its workload.
struct Noted<'a> {
    f: &'a str,
    /// The value in JSON.
    value: &'a str,
    /// The variant that the function has selected.
    variant: &'a Cell<Option<&'static str>>,
}

type Json = serde_json::Deserializer<IoRead<Cursor<String>>>;

fn json(text: impl Into<String>) -> Json {
    serde_json::Deserializer::from_reader(Cursor::new(text.into()))
}

impl Noted<'_> {
    /// Returns the value under this name.
    fn under(&self, name: &str) -> Result<Json, Error> {
        let name = serde_json::to_string(name)?;
        Ok(json(format!("{{{name}:{}}}", self.value)))
    }

    /// Returns the value alone, or under the name of the function.
    fn plain(&self) -> Result<Json, Error> {
        match self.f {
            PLAIN => Ok(json(self.value)),
            name => self.under(name),
        }
    }
}

macro_rules! plainly {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.plain()?.$method(visitor)
        }
    )*};
}

/// Reads the function and the value as an enum (whose variant has the function's name in
/// kebab-case), as a struct with one field of that name, or as any other type.
impl<'de> Deserializer<'de> for Noted<'_> {
    type Error = Error;

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let variant = find_name(variants, self.f);
        self.variant.set(variant.copied());
        match variant {
            Some(variant) => visitor.visit_enum(Variant {
                variant,
                value: self.value,
            }),
            None if self.f == PLAIN => json(self.value).deserialize_enum(name, variants, visitor),
            None => {
                let names: Vec<String> = variants.iter().map(|name| name.to_kebab_case()).collect();
                let names: Vec<&str> = names.iter().map(String::as_str).collect();
                Err(de::Error::custom(unknown(self.f, &names)))
            }
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let field = find_name(fields, self.f);
        let mut json = match field {
            Some(field) if self.f != PLAIN => self.under(field)?,
            _ => self.plain()?,
        };
        json.deserialize_struct(name, fields, visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.f == PLAIN && self.value == "null" {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.plain()?.deserialize_unit_struct(name, visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, Error> {
        self.plain()?.deserialize_tuple(len, visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        len: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.plain()?.deserialize_tuple_struct(name, len, visitor)
    }

    plainly! {
        deserialize_any deserialize_bool deserialize_i8 deserialize_i16 deserialize_i32
        deserialize_i64 deserialize_i128 deserialize_u8 deserialize_u16 deserialize_u32
        deserialize_u64 deserialize_u128 deserialize_f32 deserialize_f64 deserialize_char
        deserialize_str deserialize_string deserialize_bytes deserialize_byte_buf
        deserialize_unit deserialize_seq deserialize_map deserialize_identifier
        deserialize_ignored_any
    }
}

struct Variant<'a> {
    variant: &'static str,
    /// The value in JSON.
    value: &'a str,
}

impl<'de> EnumAccess<'de> for Variant<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        let name = self.variant.into_deserializer();
        Ok((seed.deserialize(name)?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(&mut json(self.value))
    }

    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, Error> {
        json(self.value).deserialize_tuple(len, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        json(self.value).deserialize_struct("", fields, visitor)
    }
}
