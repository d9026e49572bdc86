//! Refuses floats that JSON cannot hold. `serde_json` silently writes an infinity or a NaN as `null`.
//!
//! The check wraps the serializer that writes the value. A second pass would be simpler, but some values
//! serialize only once, such as those that consume an iterator.

use std::fmt::Display;

use serde::ser::{self, Serialize, Serializer};

/// Wraps a value, a serializer, or the serializer of a value's members. They fail at a float that is not finite.
pub(crate) struct Finite<T>(pub(crate) T);

fn check<E: ser::Error>(number: f64) -> Result<(), E> {
    if number.is_finite() {
        return Ok(());
    }
    Err(E::custom(format_args!(
        "JSON cannot hold the number {number}; use a finite number, `None`, or the number's `to_bits()`"
    )))
}

impl<T: Serialize + ?Sized> Serialize for Finite<&T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Finite(serializer))
    }
}

type Name = &'static str;

/// Defines methods of `Serializer` for values that are plain, that contain one value, or that have members.
macro_rules! forward {
    (plain: $($method:ident($($argument:ident: $Type:ty),*))*) => {
        $(fn $method(self, $($argument: $Type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument),*)
        })*
    };
    (one_value: $($method:ident($($argument:ident: $Type:ty),*))*) => {
        $(fn $method<T: Serialize + ?Sized>(self, $($argument: $Type,)* value: &T) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument,)* &Finite(value))
        })*
    };
    (members: $($method:ident($($argument:ident: $Type:ty),*) -> $Members:ident)*) => {
        $(type $Members = Finite<S::$Members>;

        fn $method(self, $($argument: $Type),*) -> Result<Self::$Members, S::Error> {
            Ok(Finite(self.0.$method($($argument),*)?))
        })*
    };
}

impl<S: Serializer> Serializer for Finite<S> {
    type Ok = S::Ok;
    type Error = S::Error;

    forward! { plain:
        serialize_bool(value: bool) serialize_char(value: char)
        serialize_str(value: &str) serialize_bytes(value: &[u8])
        serialize_i8(value: i8) serialize_i16(value: i16) serialize_i32(value: i32)
        serialize_i64(value: i64) serialize_i128(value: i128)
        serialize_u8(value: u8) serialize_u16(value: u16) serialize_u32(value: u32)
        serialize_u64(value: u64) serialize_u128(value: u128)
        serialize_none() serialize_unit() serialize_unit_struct(name: Name)
        serialize_unit_variant(name: Name, index: u32, variant: Name)
    }

    forward! { one_value:
        serialize_some() serialize_newtype_struct(name: Name)
        serialize_newtype_variant(name: Name, index: u32, variant: Name)
    }

    forward! { members:
        serialize_seq(len: Option<usize>) -> SerializeSeq
        serialize_map(len: Option<usize>) -> SerializeMap
        serialize_tuple(len: usize) -> SerializeTuple
        serialize_struct(name: Name, len: usize) -> SerializeStruct
        serialize_tuple_struct(name: Name, len: usize) -> SerializeTupleStruct
        serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeTupleVariant
        serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeStructVariant
    }

    fn serialize_f32(self, number: f32) -> Result<S::Ok, S::Error> {
        check(number.into())?;
        self.0.serialize_f32(number)
    }

    fn serialize_f64(self, number: f64) -> Result<S::Ok, S::Error> {
        check(number)?;
        self.0.serialize_f64(number)
    }

    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }
}

/// Implements the traits for values with members, which wrap each member.
macro_rules! wrap_members {
    ($($Trait:ident { $($method:ident($($key:ident)?))* })*) => {
        $(impl<S: ser::$Trait> ser::$Trait for Finite<S> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(#[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, $($key: Name,)? value: &T) -> Result<(), S::Error> {
                self.0.$method($($key,)? &Finite(value))
            })*

            fn end(self) -> Result<S::Ok, S::Error> {
                self.0.end()
            }
        })*
    };
}

wrap_members! {
    SerializeSeq { serialize_element() }
    SerializeTuple { serialize_element() }
    SerializeTupleStruct { serialize_field() }
    SerializeTupleVariant { serialize_field() }
    SerializeMap { serialize_key() serialize_value() }
    SerializeStruct { serialize_field(key) }
    SerializeStructVariant { serialize_field(key) }
}
