//! The custom fields of an `error` body.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::decode::decode_fields;
use super::error::Error;
use super::floats::Finite;
use super::read::{RawBody, Shown, cause, is_header};
use super::write::unit_variant;

/// The values stay JSON text, because a `Value` would round integers of more than 64 bits.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub(crate) struct ErrorFields {
    values: BTreeMap<String, Box<RawValue>>,
}

fn is_reserved(name: &str) -> bool {
    is_header(name) || matches!(name, "code" | "text" | "definite")
}

impl ErrorFields {
    pub(super) const NONE: Self = Self {
        values: BTreeMap::new(),
    };

    pub(super) fn new(fields: &impl Serialize) -> Result<Self, String> {
        let json = serde_json::to_string(&Finite(fields));
        let mut json = json.map_err(|error| cause(&error))?;
        if json.starts_with('"') {
            json = unit_variant(fields).unwrap_or(json);
        }

        let values: BTreeMap<String, _> = serde_json::from_str(&json).map_err(|_| {
            "it does not serialize as a JSON object; use a struct, a map, or an enum without `#[serde(untagged)]`"
        })?;
        match values.keys().find(|name| is_reserved(name)) {
            Some(name) => Err(format!(
                "the runtime writes the field `{name}` itself; rename it"
            )),
            None => Ok(Self { values }),
        }
    }

    pub(super) fn from_body(body: &RawBody<'_>) -> Self {
        let custom = body
            .fields(Shown::Nothing)
            .filter(|field| !is_reserved(&field.name));
        let entries = custom.map(|field| {
            let value = RawValue::from_string(field.value.to_owned());
            (field.name.to_string(), value.expect("a field is JSON"))
        });
        Self {
            values: entries.collect(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    pub(super) fn decode<T: DeserializeOwned>(&self) -> Result<T, String> {
        let json = serde_json::to_string(self).map_err(|error| cause(&error))?;
        // Decoding comes first, because its error names a missing field.
        let fields = decode_fields(&RawBody::new(&json).map_err(|error| cause(&error))?)?;
        if self.is_empty() {
            return Err("it has no fields".to_owned());
        }
        Ok(fields)
    }

    fn entries(&self) -> impl Iterator<Item = (&String, &str)> {
        self.values.iter().map(|(name, value)| (name, value.get()))
    }
}

impl PartialEq for ErrorFields {
    fn eq(&self, other: &Self) -> bool {
        self.entries().eq(other.entries())
    }
}

/// Gives an error the custom fields of an `error` body. A malformed body has none.
pub fn with_fields_of_body(error: Error, body: &str) -> Error {
    error.with_raw_fields(ErrorFields::from_body(
        &RawBody::new(body).unwrap_or_default(),
    ))
}
