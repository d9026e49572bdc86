//! Message bodies in the journal, which may be cut off.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::edn::Edn;

/// The body of a message, as far as the journal has it.
#[derive(Debug)]
pub struct JournalBody {
    /// The type of the message.
    pub kind: String,
    /// The other fields, in their original order.
    pub(crate) fields: Vec<(String, Edn)>,
}

impl JournalBody {
    /// Reads a body, which may be cut off.
    pub fn parse(json: &str) -> Self {
        let mut fields = Vec::new();
        // An error marks the place at which the body was cut off.
        let _ = FieldReader(&mut fields).deserialize(&mut serde_json::Deserializer::from_str(json));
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
struct FieldReader<'a>(&'a mut Vec<(String, Edn)>);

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
            let value = Edn::from_json(value.get()).map_err(A::Error::custom)?;
            self.0.push((name, value));
        }
        Ok(())
    }
}
