//! Reads the usual JSON in one pass, while [`json`](super::json) needs one for each level of nesting.

use std::fmt;

use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

use super::Edn;

/// A value whose numbers are all integers of at most 64 bits. Other numbers may have lost digits, so
/// they are errors.
pub(super) struct PlainJson(pub(super) Edn);

impl<'de> Deserialize<'de> for PlainJson {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<PlainJson, D::Error> {
        input.deserialize_any(PlainVisitor).map(PlainJson)
    }
}

struct PlainVisitor;

impl<'de> Visitor<'de> for PlainVisitor {
    type Value = Edn;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON without floats")
    }

    fn visit_unit<E>(self) -> Result<Edn, E> {
        Ok(Edn::Nil)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Edn, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Edn, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Edn, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Edn, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut input: A) -> Result<Edn, A::Error> {
        let mut items: Vec<Edn> = Vec::new();
        while let Some(PlainJson(item)) = input.next_element()? {
            items.push(item);
        }
        // Histories keep millions of short vectors.
        items.shrink_to_fit();
        Ok(Edn::Vector(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut input: A) -> Result<Edn, A::Error> {
        let mut entries: Vec<(Edn, Edn)> = Vec::new();
        while let Some((key, PlainJson(value))) = input.next_entry::<String, PlainJson>()? {
            // With its feature `arbitrary_precision`, `serde_json` passes numbers as such maps.
            if key.starts_with("$serde_json::") {
                return Err(de::Error::custom("a number"));
            }
            entries.push((Edn::String(key), value));
        }
        // Of equal keys, the last one counts.
        entries.reverse();
        entries.sort_by(|(one, _), (other, _)| one.cmp(other));
        entries.dedup_by(|(one, _), (other, _)| one == other);
        entries.shrink_to_fit();
        Ok(Edn::Map(entries))
    }
}
