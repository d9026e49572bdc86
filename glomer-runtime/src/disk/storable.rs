//! Writes values as JSON, and refuses those that a node could not load again.

use serde::ser::{self, Error as _, Serialize, Serializer};
use serde_json::{Error, Result};

/// The deepest nesting of arrays and objects that `serde_json` reads.
const MAX_DEPTH: usize = 127;

/// `serde_json::Value` misreads an object that begins with this key.
const RESERVED: &str = r#"{"$serde_json::private::RawValue":"#;

/// Returns the JSON of a value that a node can load again.
pub(super) fn json<T: Serialize + ?Sized>(value: &T) -> Result<String> {
    let json = serde_json::to_string(value)?;
    if json.len() > 2 * MAX_DEPTH && depth(&json) > MAX_DEPTH {
        return Err(Error::custom(format_args!(
            "it nests more than {MAX_DEPTH} arrays and objects, so the node could not load it; \
             store a flatter value"
        )));
    }
    if json.contains(RESERVED) {
        return Err(Error::custom(
            "it has a key that `serde_json` reserves, so the node could not load it",
        ));
    }
    // `serde_json` writes a number that is not finite as `null`.
    if json.contains("null") {
        value.serialize(Finite)?;
    }
    Ok(json)
}

/// Returns the deepest nesting of arrays and objects in a JSON text.
fn depth(json: &str) -> usize {
    let mut depth = 0;
    let mut deepest = 0;
    let mut is_in_string = false;
    let mut bytes = json.bytes();
    while let Some(byte) = bytes.next() {
        match (byte, is_in_string) {
            (b'"', _) => is_in_string = !is_in_string,
            (b'\\', true) => _ = bytes.next(),
            (b'[' | b'{', false) => {
                depth += 1;
                deepest = deepest.max(depth);
            }
            (b']' | b'}', false) => depth -= 1,
            _ => {}
        }
    }
    deepest
}

/// A serializer that writes nothing, and fails at a number that is not finite.
struct Finite;

/// Defines methods of `Serializer` that accept their arguments.
macro_rules! accept {
    ($output:ty = $value:expr; $($method:ident($($Argument:ty),*))*) => {
        $(fn $method(self, $(_: $Argument),*) -> Result<$output> {
            Ok($value)
        })*
    };
}

type Name = &'static str;

impl Serializer for Finite {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    accept! {
        () = ();
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
        serialize_none() serialize_unit() serialize_unit_struct(Name)
        serialize_unit_variant(Name, u32, Name)
    }

    accept! {
        Self = Self;
        serialize_seq(Option<usize>) serialize_map(Option<usize>) serialize_tuple(usize)
        serialize_tuple_struct(Name, usize) serialize_tuple_variant(Name, u32, Name, usize)
        serialize_struct(Name, usize) serialize_struct_variant(Name, u32, Name, usize)
    }

    fn serialize_f32(self, number: f32) -> Result<()> {
        self.serialize_f64(number.into())
    }

    fn serialize_f64(self, number: f64) -> Result<()> {
        if number.is_finite() {
            return Ok(());
        }
        Err(Error::custom(format_args!(
            "JSON cannot hold the number {number}; store a finite number, or its `to_bits()`"
        )))
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<()> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, value: &T) -> Result<()> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        _: Name,
        value: &T,
    ) -> Result<()> {
        value.serialize(self)
    }
}

/// Implements the traits for values with members, which check each member.
macro_rules! check_members {
    ($($Trait:ident { $($method:ident($($Key:ty)?))* })*) => {
        $(impl ser::$Trait for Finite {
            type Ok = ();
            type Error = Error;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $(_: $Key,)? value: &T) -> Result<()> {
                value.serialize(Finite)
            })*

            fn end(self) -> Result<()> {
                Ok(())
            }
        })*
    };
}

check_members! {
    SerializeSeq { serialize_element() }
    SerializeTuple { serialize_element() }
    SerializeTupleStruct { serialize_field() }
    SerializeTupleVariant { serialize_field() }
    SerializeMap { serialize_key() serialize_value() }
    SerializeStruct { serialize_field(Name) }
    SerializeStructVariant { serialize_field(Name) }
}
