//! Message bodies in the journal, which may be truncated.

use std::fmt;

use glomer_checkers_core::edn::Edn;
use glomer_engine::internal::engine::limits::parsed_size;
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, Visitor};
use serde_json::value::RawValue;

/// The body of a message, as far as the journal has it.
#[derive(Clone, Debug)]
pub struct JournalBody {
    /// The type of the message.
    pub kind: String,
    /// The other fields, in their original order.
    pub(crate) fields: Vec<(String, Edn)>,
}

impl JournalBody {
    /// Memory for the lists and maps of the bodies that a reader holds at once, in bytes.
    pub(crate) const ROOM: usize = 64 << 20;

    /// Reads a body, which may be truncated.
    pub fn parse(json: &str) -> Self {
        let mut room = Self::ROOM;
        Self::parse_within(json, &mut room)
    }

    /// Reads a body without the lists and maps that exceed the remaining memory, and subtracts the others.
    pub(crate) fn parse_within(json: &str, room: &mut usize) -> Self {
        let mut fields = Vec::new();
        // Parsing fails where the body was truncated. Keep the fields before that point.
        let _ = FieldReader(&mut fields, room)
            .deserialize(&mut serde_json::Deserializer::from_str(json));
        let kind = (fields.iter().position(|(name, _)| name == "type")).map(|i| fields.remove(i).1);
        let kind = match kind {
            Some(Edn::String(kind)) => kind,
            _ => "…".to_string(),
        };
        Self { kind, fields }
    }

    /// Returns the value of a field other than `type`.
    pub(crate) fn field(&self, name: &str) -> Option<&Edn> {
        let mut fields = self.fields.iter();
        fields.find_map(|(other, value)| (other == name).then_some(value))
    }
}

/// Reads the fields of an object into a list. After an error, the list has the fields before it.
struct FieldReader<'a>(&'a mut Vec<(String, Edn)>, &'a mut usize);

impl<'de> DeserializeSeed<'de> for FieldReader<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for FieldReader<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some((name, value)) = map.next_entry::<String, &'de RawValue>()? {
            if value.get().starts_with(['[', '{']) {
                let Some(room) = self.1.checked_sub(parsed_size(value.get())) else {
                    continue;
                };
                *self.1 = room;
            }
            let value = Edn::from_json(value.get()).map_err(A::Error::custom)?;
            self.0.push((name, value));
        }
        Ok(())
    }
}
