//! A JSON value that a set can hold.

use std::cmp::Ordering;
use std::fmt;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;

use crate::canonical::canonical;

/// Any JSON value. Unlike `serde_json::Value`, it is ordered, so a [`Spread`](crate::Spread) can hold it.
///
/// Values that fit a `u64` come first, in numeric order. White space, escapes and the order of an object's
/// keys make no difference. `1.50` equals `1.5`, and `-0` equals `0`. But `1` differs from `1.0`, and
/// `-0.0` from `0.0`. A number that an `f64` would round stays as it was written.
///
/// ```
/// use std::collections::BTreeSet;
/// use glomer_spread::Json;
///
/// let values: BTreeSet<Json> = serde_json::from_str(r#"["a", 10, "\u0061", 9]"#).unwrap();
/// assert_eq!(serde_json::to_string(&values).unwrap(), r#"[9,10,"a"]"#);
/// ```
///
/// Like a [`RawValue`], it does not deserialize inside an untagged or internally tagged enum, or a flattened struct.
#[derive(Clone)]
pub struct Json(Repr);

#[derive(Clone)]
enum Repr {
    Natural(u64),
    /// In canonical form.
    Other(Box<RawValue>),
}

impl From<u64> for Json {
    fn from(number: u64) -> Json {
        Json(Repr::Natural(number))
    }
}

impl Ord for Json {
    #[inline]
    fn cmp(&self, other: &Json) -> Ordering {
        match (&self.0, &other.0) {
            (Repr::Natural(left), Repr::Natural(right)) => left.cmp(right),
            (Repr::Natural(_), Repr::Other(_)) => Ordering::Less,
            (Repr::Other(_), Repr::Natural(_)) => Ordering::Greater,
            (Repr::Other(left), Repr::Other(right)) => left.get().cmp(right.get()),
        }
    }
}

impl PartialOrd for Json {
    fn partial_cmp(&self, other: &Json) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Json {
    fn eq(&self, other: &Json) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Json {}

impl fmt::Debug for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Repr::Natural(number) => number.fmt(f),
            Repr::Other(value) => f.write_str(value.get()),
        }
    }
}

impl Serialize for Json {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Repr::Natural(number) => number.serialize(serializer),
            Repr::Other(value) => value.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Json {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Json, D::Error> {
        let value = Box::<RawValue>::deserialize(deserializer)?;
        if let Ok(number) = value.get().parse() {
            return Ok(Json(Repr::Natural(number)));
        }
        let canonical = canonical(&value).map_err(D::Error::custom)?;
        // The canonical form of `-0` is a natural number.
        let number = canonical.get().parse();
        Ok(Json(number.map_or(Repr::Other(canonical), Repr::Natural)))
    }
}
