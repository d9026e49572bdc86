//! Compares two state machines. They need not be `PartialEq`, and equal hash maps list their entries in
//! different orders.

use std::fmt::{self, Debug, Write};

use serde::ser::{self, Serialize, Serializer};

/// How often each byte occurs in a description of a value.
#[derive(PartialEq)]
pub(super) struct Fingerprint([usize; 256]);

impl Fingerprint {
    /// Describes a value by its `Debug` text, which may show skipped fields and untagged variants.
    pub(super) fn of_debug(value: &impl Debug) -> Result<Self, fmt::Error> {
        let mut print = Self([0; 256]);
        write!(print, "{value:?}")?;
        Ok(print)
    }

    /// Describes a value by all that it gives to serde. Unlike its JSON, that includes each `Some`.
    pub(super) fn of_data(value: &impl Serialize) -> Result<Self, fmt::Error> {
        let mut print = Self([0; 256]);
        value.serialize(&mut print)?;
        Ok(print)
    }
}

impl Write for Fingerprint {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for byte in text.as_bytes() {
            self.0[*byte as usize] += 1;
        }
        Ok(())
    }
}

type Name = &'static str;

/// Defines methods of `Serializer` that count the text of a plain value.
macro_rules! count_values {
    ($($method:ident($Value:ty))*) => {
        $(fn $method(self, value: $Value) -> fmt::Result {
            write!(self, "{value},")
        })*
    };
}

/// Defines methods of `Serializer` that count the start of a value with members.
macro_rules! count_starts {
    ($($method:ident($($argument:tt: $Argument:ty),*) => $text:expr;)*) => {
        $(fn $method(self, $($argument: $Argument),*) -> Result<Self, fmt::Error> {
            self.write_str($text).map(|()| self)
        })*
    };
}

impl Serializer for &mut Fingerprint {
    type Ok = ();
    type Error = fmt::Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    count_values! {
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_unit_struct(Name)
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
        serialize_f32(f32) serialize_f64(f64)
    }

    count_starts! {
        serialize_seq(_: Option<usize>) => "[";
        serialize_map(_: Option<usize>) => "{";
        serialize_tuple(_: usize) => "(";
        serialize_struct(name: Name, _: usize) => name;
        serialize_tuple_struct(name: Name, _: usize) => name;
        serialize_tuple_variant(_: Name, _: u32, variant: Name, _: usize) => variant;
        serialize_struct_variant(_: Name, _: u32, variant: Name, _: usize) => variant;
    }

    fn serialize_bytes(self, bytes: &[u8]) -> fmt::Result {
        self.collect_seq(bytes)
    }

    fn serialize_unit(self) -> fmt::Result {
        self.write_str("()")
    }

    fn serialize_none(self) -> fmt::Result {
        self.write_str("None")
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> fmt::Result {
        self.serialize_newtype_struct("Some", value)
    }

    fn serialize_unit_variant(self, _: Name, _: u32, variant: Name) -> fmt::Result {
        self.write_str(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> fmt::Result {
        self.write_str(name)?;
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        variant: Name,
        value: &T,
    ) -> fmt::Result {
        self.serialize_newtype_struct(variant, value)
    }
}

/// Implements the traits for values with members, which count each member.
macro_rules! count_members {
    ($($Trait:ident: $($method:ident($($Key:ty)?)),*;)*) => {
        $(impl ser::$Trait for &mut Fingerprint {
            type Ok = ();
            type Error = fmt::Error;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $(_: $Key,)? member: &T) -> fmt::Result {
                member.serialize(&mut **self)
            })*

            fn end(self) -> fmt::Result {
                Ok(())
            }
        })*
    };
}

count_members! {
    SerializeSeq: serialize_element();
    SerializeMap: serialize_key(), serialize_value();
    SerializeTuple: serialize_element();
    SerializeStruct: serialize_field(Name);
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeStructVariant: serialize_field(Name);
}
