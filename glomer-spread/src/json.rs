//! A JSON value that a set can hold.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use crate::value::MAX_DEPTH;

/// Any JSON value. Unlike `serde_json::Value`, it is ordered, so a [`Spread`](crate::Spread) can hold it.
///
/// Values that fit a `u64` come first, in numeric order. White space, escapes and the order of an object's
/// keys make no difference. `1.50` equals `1.5`, but `1` differs from `1.0`. A number that an `f64` would
/// round stays as it was written.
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

/// Removes white space and needless escapes, and sorts keys. `depth` arrays and objects enclose the value.
fn canonical(value: &RawValue, depth: usize) -> serde_json::Result<Box<RawValue>> {
    let text = value.get();
    match text.as_bytes() {
        [b'[' | b'{', ..] if depth == MAX_DEPTH => Err(serde_json::Error::custom(format_args!(
            "the value nests more than {MAX_DEPTH} arrays and objects"
        ))),
        [b'[', ..] => {
            let items: Vec<&RawValue> = serde_json::from_str(text)?;
            let items = items.into_iter().map(|item| canonical(item, depth + 1));
            to_raw_value(&items.collect::<Result<Vec<_>, _>>()?)
        }
        [b'{', ..] => {
            let mut fields = BTreeMap::new();
            for (key, field) in serde_json::from_str::<BTreeMap<String, &RawValue>>(text)? {
                fields.insert(key, canonical(field, depth + 1)?);
            }
            to_raw_value(&fields)
        }
        [b'"', ..] => to_raw_value(&serde_json::from_str::<String>(text)?),
        _ => match exact_float(text) {
            Some(float) => to_raw_value(&float),
            None => Ok(value.to_owned()),
        },
    }
}

/// Parses a number with a fraction or an exponent, if an `f64` keeps all its digits.
fn exact_float(text: &str) -> Option<f64> {
    let digits = |number: &str| {
        let mantissa = number.split(['e', 'E']).next().unwrap_or(number);
        mantissa
            .replace(['-', '.'], "")
            .trim_matches('0')
            .to_owned()
    };
    let float: f64 = text.parse().ok()?;
    let is_exact = digits(text) == digits(&format!("{float:e}"));
    (is_exact && text.contains(['.', 'e', 'E'])).then_some(float)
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
        Ok(Json(match value.get().parse() {
            Ok(number) => Repr::Natural(number),
            Err(_) => Repr::Other(canonical(&value, 0).map_err(D::Error::custom)?),
        }))
    }
}
