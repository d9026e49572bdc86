//! A JSON value that a set can hold.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::Error as _;
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use crate::value::MAX_DEPTH;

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

/// A parsed value, which serializes in canonical form: without white space and needless escapes, and with
/// sorted keys.
///
/// `serde_json::Value` would round numbers, and a `RawValue` for each level would parse the text once per level.
enum Tree<'a> {
    Array(Vec<Tree<'a>>),
    Object(BTreeMap<String, Tree<'a>>),
    /// A scalar, or a value that nests too deeply.
    Leaf(&'a RawValue),
}

impl<'a> Tree<'a> {
    /// Takes a value from the start of `rest`, which is part of valid JSON. `depth` arrays and objects
    /// enclose the value.
    fn take(rest: &mut &'a str, depth: usize) -> serde_json::Result<Self> {
        if depth < MAX_DEPTH && skip(rest, '[') {
            let mut items = Vec::new();
            while !skip(rest, ']') {
                items.push(Self::take(rest, depth + 1)?);
                skip(rest, ',');
            }
            Ok(Self::Array(items))
        } else if depth < MAX_DEPTH && skip(rest, '{') {
            let mut fields = BTreeMap::new();
            while !skip(rest, '}') {
                let key = serde_json::from_str(take_raw(rest)?.get())?;
                skip(rest, ':');
                fields.insert(key, Self::take(rest, depth + 1)?);
                skip(rest, ',');
            }
            Ok(Self::Object(fields))
        } else {
            take_raw(rest).map(Self::Leaf)
        }
    }
}

/// Skips white space, and then `sign` if it follows. Returns whether it does.
fn skip(rest: &mut &str, sign: char) -> bool {
    *rest = rest.trim_ascii_start();
    let after = rest.strip_prefix(sign);
    *rest = after.unwrap_or(rest);
    after.is_some()
}

fn take_raw<'a>(rest: &mut &'a str) -> serde_json::Result<&'a RawValue> {
    let text = rest.trim_ascii_start();
    let value = <&RawValue>::deserialize(&mut serde_json::Deserializer::from_str(text))?;
    *rest = &text[value.get().len()..];
    Ok(value)
}

impl Serialize for Tree<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let leaf = match self {
            Self::Array(items) => return items.serialize(serializer),
            Self::Object(fields) => return fields.serialize(serializer),
            Self::Leaf(leaf) => leaf,
        };
        match leaf.get().as_bytes() {
            [b'[' | b'{', ..] => Err(S::Error::custom(format_args!(
                "the value nests more than {MAX_DEPTH} arrays and objects"
            ))),
            [b'"', ..] => serde_json::from_str::<String>(leaf.get())
                .map_err(S::Error::custom)?
                .serialize(serializer),
            b"-0" => serializer.serialize_u64(0),
            _ => match exact_float(leaf.get()) {
                Some(float) => float.serialize(serializer),
                None => leaf.serialize(serializer),
            },
        }
    }
}

/// Parses a number with a fraction or an exponent, if an `f64` keeps all its digits.
fn exact_float(text: &str) -> Option<f64> {
    if !text.contains(['.', 'e', 'E']) {
        return None;
    }
    let digits = |number: &str| {
        let mantissa = number.split(['e', 'E']).next().unwrap_or(number);
        mantissa
            .replace(['-', '.'], "")
            .trim_matches('0')
            .to_owned()
    };
    let float: f64 = text.parse().ok()?;
    let is_exact = digits(text) == digits(&format!("{float:e}"));
    is_exact.then_some(float)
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
        let canonical = Tree::take(&mut value.get(), 0).and_then(|tree| to_raw_value(&tree));
        let canonical = canonical.map_err(D::Error::custom)?;
        // The canonical form of `-0` is a natural number.
        let number = canonical.get().parse();
        Ok(Json(number.map_or(Repr::Other(canonical), Repr::Natural)))
    }
}
