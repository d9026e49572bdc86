//! Compares two state machines. They need not be `PartialEq`, and equal hash maps list their entries in
//! different orders.

use std::any::type_name;
use std::collections::{LinkedList, VecDeque};
use std::fmt::{self, Debug, Write};
use std::hash::{DefaultHasher, Hasher};

use serde::ser::{self, Serialize, Serializer};

/// A hash of a description of a value, which ignores the order of the entries of maps and sets.
#[derive(PartialEq)]
pub(super) struct Fingerprint(u64);

impl Fingerprint {
    /// Describes a value by its `Debug` text, which may show skipped fields and untagged variants. Maps and
    /// sets are in braces there.
    pub(super) fn from_debug(value: &impl Debug) -> Result<Self, fmt::Error> {
        let mut text = String::new();
        write!(text, "{value:?}")?;
        let mut rest = &*text;
        let mut group = Group::default();
        let mut outer = Vec::new();
        while let Some(token) = first_token(rest) {
            rest = &rest[token.len()..];
            match token {
                "{" | "[" | "(" => {
                    group.write_str(token)?;
                    outer.push(std::mem::take(&mut group));
                    group.is_unordered = token == "{";
                }
                "}" | "]" | ")" => group = group.close(outer.pop().unwrap_or_default()),
                "," if group.is_unordered => {
                    group.end_entry();
                    rest = rest.trim_start();
                }
                _ => group.write_str(token)?,
            }
        }
        // A `Debug` that is written by hand may leave brackets open.
        Ok(Self(outer.into_iter().rfold(group, Group::close).finish()))
    }

    /// Describes a value by all that it gives to serde. Unlike its JSON, that includes each `Some`.
    pub(super) fn from_data<T: Serialize + ?Sized>(value: &T) -> Result<Self, fmt::Error> {
        let mut group = Group {
            type_name: type_name::<T>(),
            ..Group::default()
        };
        value.serialize(&mut group)?;
        Ok(Self(group.finish()))
    }
}

/// Returns the first character of a `Debug` text, or its first string or character in quotes.
fn first_token(text: &str) -> Option<&str> {
    let length: usize = match text.as_bytes() {
        [b'"', content @ ..] => {
            let mut end: usize = 0;
            while let Some(byte) = content.get(end).filter(|byte| **byte != b'"') {
                end += if *byte == b'\\' { 2 } else { 1 };
            }
            text.len().min(end + 2)
        }
        [b'\'', b'\\', _, b'\'', ..] => 4,
        [b'\'', _, b'\'', ..] => 3,
        _ => text.chars().next()?.len_utf8(),
    };
    Some(&text[..length])
}

/// Returns whether a type is a list of the standard library. To serde, lists and sets are both sequences.
fn is_list(name: &str) -> bool {
    let name = name.trim_start_matches('&');
    let lists = [
        type_name::<[()]>(),
        type_name::<Box<[()]>>(),
        type_name::<Vec<()>>(),
        type_name::<VecDeque<()>>(),
        type_name::<LinkedList<()>>(),
    ];
    let mut starts = lists.iter().filter_map(|list| list.split('(').next());
    starts.any(|start| name.starts_with(start))
}

/// Hashes one value with its members.
#[derive(Default)]
struct Group {
    type_name: Name,
    is_unordered: bool,
    /// The current entry, or all members if their order matters.
    entry: DefaultHasher,
    /// The sum of the hashes of earlier entries.
    sum: u64,
}

impl Group {
    fn add<T: Serialize + ?Sized>(&mut self, member: &T) -> fmt::Result {
        self.entry.write_u64(Fingerprint::from_data(member)?.0);
        Ok(())
    }

    fn end_entry(&mut self) {
        if self.is_unordered {
            self.sum = self.finish();
            self.entry = DefaultHasher::new();
        }
    }

    /// Adds this group to the one around it, and returns that one.
    fn close(self, mut outer: Group) -> Group {
        outer.entry.write_u64(self.finish());
        outer
    }

    fn finish(&self) -> u64 {
        self.sum.wrapping_add(self.entry.finish())
    }
}

impl Write for Group {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.entry.write(text.as_bytes());
        Ok(())
    }
}

type Name = &'static str;

/// Defines methods of `Serializer` that hash the text of a plain value.
macro_rules! hash_values {
    ($($method:ident($Value:ty))*) => {
        $(fn $method(self, value: $Value) -> fmt::Result {
            write!(self, "{value},")
        })*
    };
}

/// Defines methods of `Serializer` that hash the start of a value with members.
macro_rules! hash_starts {
    ($($method:ident($($argument:tt: $Argument:ty),*) => $text:expr;)*) => {
        $(fn $method(self, $($argument: $Argument),*) -> Result<Self, fmt::Error> {
            self.write_str($text).map(|()| self)
        })*
    };
}

impl Serializer for &mut Group {
    type Ok = ();
    type Error = fmt::Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    hash_values! {
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_unit_struct(Name)
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64) serialize_i128(i128)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64) serialize_u128(u128)
        serialize_f32(f32) serialize_f64(f64)
    }

    hash_starts! {
        serialize_tuple(_: usize) => "(";
        serialize_struct(name: Name, _: usize) => name;
        serialize_tuple_struct(name: Name, _: usize) => name;
        serialize_tuple_variant(_: Name, _: u32, variant: Name, _: usize) => variant;
        serialize_struct_variant(_: Name, _: u32, variant: Name, _: usize) => variant;
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, fmt::Error> {
        self.is_unordered = !is_list(self.type_name);
        self.write_str("[")?;
        self.end_entry();
        Ok(self)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, fmt::Error> {
        self.is_unordered = true;
        self.write_str("{")?;
        self.end_entry();
        Ok(self)
    }

    fn serialize_bytes(self, bytes: &[u8]) -> fmt::Result {
        self.add(bytes)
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
        self.add(value)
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

/// Implements the traits for values with members, which hash each member.
macro_rules! hash_members {
    ($($Trait:ident: $method:ident($($name:ident)?) $(after $key:ident)?;)*) => {
        $(impl ser::$Trait for &mut Group {
            type Ok = ();
            type Error = fmt::Error;

            $(fn $key<T: Serialize + ?Sized>(&mut self, key: &T) -> fmt::Result {
                self.add(key)
            })?

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? member: &T) -> fmt::Result {
                $(self.write_str($name)?;)?
                self.add(member).map(|()| self.end_entry())
            }

            fn end(self) -> fmt::Result {
                Ok(())
            }
        })*
    };
}

hash_members! {
    SerializeSeq: serialize_element();
    SerializeMap: serialize_value() after serialize_key;
    SerializeTuple: serialize_element();
    SerializeStruct: serialize_field(name);
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeStructVariant: serialize_field(name);
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

    use super::*;

    /// Returns whether the data and the `Debug` texts of two values are the same.
    fn same<T: Debug + Serialize>(one: T, other: T) -> [bool; 2] {
        [
            Fingerprint::from_data(&one) == Fingerprint::from_data(&other),
            Fingerprint::from_debug(&one) == Fingerprint::from_debug(&other),
        ]
    }

    #[test]
    fn swapped_values_and_digits_change_a_fingerprint() {
        let map = |values: [u8; 2]| BTreeMap::from([("a", values[0]), ("b", values[1])]);
        let results = [
            same(12, 21),
            same("{a, b}", "{b, a}"),
            same((1, 2), (2, 1)),
            same(1..2, std::ops::Range { start: 2, end: 1 }),
            same(Some(vec![1, 2]), Some(vec![2, 1])),
            same(VecDeque::from([1, 2]), VecDeque::from([2, 1])),
            same(map([1, 2]), map([2, 1])),
            same(
                BTreeSet::from([(1, 2), (3, 4)]),
                BTreeSet::from([(1, 4), (3, 2)]),
            ),
        ];
        assert_eq!(results, [[false; 2]; 8]);
    }

    #[test]
    fn the_order_of_maps_and_sets_does_not_change_a_fingerprint() {
        let awkward = || "{}[](),'\"\\ é\0a".chars();
        let new = || -> HashMap<String, Vec<HashSet<char>>> {
            awkward()
                .map(|text| (text.to_string(), vec![awkward().collect()]))
                .collect()
        };
        for _ in 0..20 {
            assert_eq!(same(new(), new()), [true; 2]);
        }
    }
}
