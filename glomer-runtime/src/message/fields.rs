//! Reads and writes messages as lists of fields. The attributes use this instead of serde's
//! derives, which generate a page of code for each message.
//!
//! The behaviour is that of the derives: unknown fields are ignored, a missing `Option` is `None`,
//! and any other missing field is an error, as is a field that occurs twice.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{DeserializeOwned, DeserializeSeed, Error, IgnoredAny, MapAccess, Visitor};
use serde::ser::SerializeStruct;
use serde::{Deserializer, Serialize, Serializer};

use super::bounds::Field;

/// The names of the fields of a message.
#[derive(Debug)]
pub struct Fields<const N: usize>(pub &'static [&'static str; N]);

macro_rules! fields {
    ($count:literal $($index:tt $T:ident)*) => {
        impl Fields<$count> {
            /// Writes the values, each under its name.
            ///
            /// # Errors
            ///
            /// If the serializer fails.
            #[allow(clippy::too_many_arguments, non_snake_case)]
            pub fn write<$($T: Serialize,)* Out: Serializer>(
                self,
                output: Out,
                $($T: &$T,)*
            ) -> Result<Out::Ok, Out::Error> {
                #[allow(unused_mut)]
                let mut output = output.serialize_struct("message", $count)?;
                $(output.serialize_field(self.0[$index], $T)?;)*
                output.end()
            }

            /// Reads the value of each name.
            ///
            /// # Errors
            ///
            /// If a field is missing, occurs twice or has another type.
            pub fn read<'de, $($T: Field,)* In: Deserializer<'de>>(
                self,
                input: In,
            ) -> Result<($($T,)*), In::Error> {
                self.values(input, $count == 1)
            }

            /// Reads the values like [`read`](Fields::read), for types that implement only
            /// `Deserialize`. `is_only_parameter` says that the field is the only one of a handler.
            pub(crate) fn values<'de, $($T: DeserializeOwned,)* In: Deserializer<'de>>(
                self,
                input: In,
                is_only_parameter: bool,
            ) -> Result<($($T,)*), In::Error> {
                #[allow(dead_code, reason = "a message may have no fields")]
                struct Values<$($T,)*>(&'static [&'static str; $count], bool, PhantomData<($($T,)*)>);

                impl<'de, $($T: DeserializeOwned,)*> Visitor<'de> for Values<$($T,)*> {
                    type Value = ($($T,)*);

                    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                        expecting(self.0, f)
                    }

                    #[allow(non_snake_case)]
                    fn visit_map<Map: MapAccess<'de>>(
                        self,
                        mut map: Map,
                    ) -> Result<Self::Value, Map::Error> {
                        let names = self.0;
                        $(let mut $T: Option<$T> = None;)*
                        while let Some(index) = map.next_key_seed(Index(names))? {
                            match index {
                                $($index if $T.is_some() => {
                                    return Err(Error::duplicate_field(names[$index]));
                                })*
                                $($index => $T = Some(map.next_value()?),)*
                                _ => drop(map.next_value::<IgnoredAny>()?),
                            }
                        }
                        Ok(($(
                            match $T {
                                Some(value) => value,
                                None => $T::deserialize(Missing::new(names[$index], self.1))?,
                            },
                        )*))
                    }
                }

                input.deserialize_struct("message", self.0, Values(self.0, is_only_parameter, PhantomData))
            }
        }
    };
}

fields!(0);
fields!(1 0 A);
fields!(2 0 A 1 B);
fields!(3 0 A 1 B 2 C);
fields!(4 0 A 1 B 2 C 3 D);
fields!(5 0 A 1 B 2 C 3 D 4 E);
fields!(6 0 A 1 B 2 C 3 D 4 E 5 F);
fields!(7 0 A 1 B 2 C 3 D 4 E 5 F 6 G);
fields!(8 0 A 1 B 2 C 3 D 4 E 5 F 6 G 7 H);
fields!(9 0 A 1 B 2 C 3 D 4 E 5 F 6 G 7 H 8 I);
fields!(10 0 A 1 B 2 C 3 D 4 E 5 F 6 G 7 H 8 I 9 J);
fields!(11 0 A 1 B 2 C 3 D 4 E 5 F 6 G 7 H 8 I 9 J 10 K);
fields!(12 0 A 1 B 2 C 3 D 4 E 5 F 6 G 7 H 8 I 9 J 10 K 11 L);

fn expecting(names: &[&str], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    match names {
        [] => f.write_str("an object"),
        [name] => write!(f, "an object with the field `{name}`"),
        _ => write!(f, "an object with the fields `{}`", names.join("`, `")),
    }
}

/// Reads a key as its position in the list of names, or as any other number.
struct Index<'a>(&'a [&'static str]);

impl<'de> DeserializeSeed<'de> for Index<'_> {
    type Value = usize;

    fn deserialize<In: Deserializer<'de>>(self, key: In) -> Result<usize, In::Error> {
        key.deserialize_identifier(self)
    }
}

impl Visitor<'_> for Index<'_> {
    type Value = usize;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<usize, E> {
        let index = self.0.iter().position(|name| *name == key);
        Ok(index.unwrap_or(usize::MAX))
    }
}

/// The value of a missing field: `None` for an `Option`, an error for any other type.
struct Missing<E> {
    name: &'static str,
    is_only_parameter: bool,
    error: PhantomData<E>,
}

impl<E> Missing<E> {
    fn new(name: &'static str, is_only_parameter: bool) -> Self {
        Missing {
            name,
            is_only_parameter,
            error: PhantomData,
        }
    }
}

impl<'de, E: Error> Deserializer<'de> for Missing<E> {
    type Error = E;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, E> {
        Err(E::missing_field(self.name))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, E> {
        visitor.visit_none()
    }

    /// In other frameworks, such a parameter stands for the whole body.
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        ty: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, E> {
        if !self.is_only_parameter {
            return self.deserialize_any(visitor);
        }
        let name = self.name;
        Err(E::custom(format_args!(
            "missing field `{name}`; if the body itself has the fields of `{ty}`, the handler must take \
             `Body({name}): Body<{ty}>`"
        )))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}
