//! Finds the outermost name in the serde form of a value.

use std::convert::Infallible;
use std::fmt::{self, Display};

use serde::ser::{self, Impossible, Serialize, SerializeStruct, Serializer};

/// Returns the outermost name without serializing anything: the variant of an enum, or the field of
/// a struct with one field. Looks through options and newtypes.
pub(super) fn name(value: &(impl Serialize + ?Sized)) -> Option<&'static str> {
    let Err(Found(name)) = value.serialize(Outermost);
    name
}

struct Outermost;

/// Ends the search. Serde treats it as an error.
#[derive(Debug)]
struct Found(Option<&'static str>);

impl Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the outermost form is known")
    }
}

impl std::error::Error for Found {}

impl ser::Error for Found {
    fn custom<T: Display>(_: T) -> Found {
        Found(None)
    }
}

type Never = Impossible<Infallible, Found>;

macro_rules! nameless {
    ($($method:ident($($of:ty),*) -> $ok:ty;)*) => {$(
        fn $method(self, $(_: $of),*) -> Result<$ok, Found> {
            Err(Found(None))
        }
    )*};
}

impl Serializer for Outermost {
    type Ok = Infallible;
    type Error = Found;
    type SerializeSeq = Never;
    type SerializeTuple = Never;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeMap = Never;
    type SerializeStruct = Outermost;
    type SerializeStructVariant = Never;

    nameless! {
        serialize_bool(bool) -> Infallible;
        serialize_i8(i8) -> Infallible;
        serialize_i16(i16) -> Infallible;
        serialize_i32(i32) -> Infallible;
        serialize_i64(i64) -> Infallible;
        serialize_i128(i128) -> Infallible;
        serialize_u8(u8) -> Infallible;
        serialize_u16(u16) -> Infallible;
        serialize_u32(u32) -> Infallible;
        serialize_u64(u64) -> Infallible;
        serialize_u128(u128) -> Infallible;
        serialize_f32(f32) -> Infallible;
        serialize_f64(f64) -> Infallible;
        serialize_char(char) -> Infallible;
        serialize_str(&str) -> Infallible;
        serialize_bytes(&[u8]) -> Infallible;
        serialize_none() -> Infallible;
        serialize_unit() -> Infallible;
        serialize_unit_struct(&'static str) -> Infallible;
        serialize_seq(Option<usize>) -> Never;
        serialize_tuple(usize) -> Never;
        serialize_tuple_struct(&'static str, usize) -> Never;
        serialize_map(Option<usize>) -> Never;
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Infallible, Found> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Result<Infallible, Found> {
        value.serialize(self)
    }

    fn serialize_unit_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
    ) -> Result<Infallible, Found> {
        Err(Found(Some(variant)))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: &T,
    ) -> Result<Infallible, Found> {
        Err(Found(Some(variant)))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Never, Found> {
        Err(Found(Some(variant)))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Never, Found> {
        Err(Found(Some(variant)))
    }

    fn serialize_struct(self, _: &'static str, len: usize) -> Result<Outermost, Found> {
        (len == 1).then_some(self).ok_or(Found(None))
    }
}

impl SerializeStruct for Outermost {
    type Ok = Infallible;
    type Error = Found;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        field: &'static str,
        _: &T,
    ) -> Result<(), Found> {
        Err(Found(Some(field)))
    }

    fn end(self) -> Result<Infallible, Found> {
        Err(Found(None))
    }
}
