//! The canonical form of a JSON value, which all its spellings share.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::iter;

use serde::ser::{self, Error as _};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

use crate::value::MAX_DEPTH;

/// The position of a key or a value. The tokens inside an array or an object follow its own.
///
/// A list of tokens takes at most eight times the memory of the text, whatever its shape. `serde_json::Value`
/// would round numbers, and a `RawValue` for each level would parse the text once per level.
struct Token {
    /// The number of bytes from here to the end of the text.
    from_end: usize,
    /// The index of the first token after this value.
    next: usize,
}

/// Takes a value from the start of `rest`, which is part of valid JSON. `depth` arrays and objects
/// enclose the value. A value that nests too deeply is one token.
fn tokenize(rest: &mut &str, depth: usize, tokens: &mut Vec<Token>) -> serde_json::Result<()> {
    let index = tokens.len();
    tokens.push(Token {
        from_end: rest.trim_ascii_start().len(),
        next: index,
    });
    if depth < MAX_DEPTH && skip(rest, ['[', '{']) {
        while !skip(rest, [']', '}']) {
            tokenize(rest, depth + 1, tokens)?;
            skip(rest, [',', ':']);
        }
    } else {
        take_raw(rest)?;
    }
    tokens[index].next = tokens.len();
    Ok(())
}

/// Skips white space, and then one of `signs` if it follows. Returns whether it does.
fn skip(rest: &mut &str, signs: [char; 2]) -> bool {
    *rest = rest.trim_ascii_start();
    let after = rest.strip_prefix(signs);
    *rest = after.unwrap_or(rest);
    after.is_some()
}

fn take_raw<'a>(rest: &mut &'a str) -> serde_json::Result<&'a RawValue> {
    let text = rest.trim_ascii_start();
    let value = <&RawValue>::deserialize(&mut serde_json::Deserializer::from_str(text))?;
    *rest = &text[value.get().len()..];
    Ok(value)
}

/// A string, borrowed unless it has escapes.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// The value at a token. It serializes without white space and needless escapes, and with sorted keys.
#[derive(Clone, Copy)]
struct Canonical<'a> {
    text: &'a str,
    tokens: &'a [Token],
    index: usize,
    depth: usize,
}

impl<'a> Canonical<'a> {
    /// Returns the text from this value on.
    fn rest(self) -> &'a str {
        &self.text[self.text.len() - self.tokens[self.index].from_end..]
    }

    fn parse<T: Deserialize<'a>, E: ser::Error>(self) -> Result<T, E> {
        T::deserialize(&mut serde_json::Deserializer::from_str(self.rest())).map_err(E::custom)
    }

    fn child(self, index: usize) -> Self {
        let depth = self.depth + 1;
        Self {
            index,
            depth,
            ..self
        }
    }

    /// Returns the items of an array, or the alternating keys and values of an object.
    fn children(self) -> impl Iterator<Item = Self> {
        let next = move |&index: &usize| Some(self.tokens.get(index)?.next);
        iter::successors(Some(self.index + 1), next)
            .take_while(move |&index| index < self.tokens[self.index].next)
            .map(move |index| self.child(index))
    }
}

impl Serialize for Canonical<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.rest().as_bytes()[0] {
            b'[' | b'{' if self.depth == MAX_DEPTH => Err(S::Error::custom(format_args!(
                "the value nests more than {MAX_DEPTH} arrays and objects"
            ))),
            b'[' => serializer.collect_seq(self.children()),
            b'{' => {
                // Of equal keys, the last one counts.
                let mut fields: BTreeMap<Text<'_>, usize> = BTreeMap::new();
                for key in self.children().step_by(2) {
                    fields.insert(key.parse()?, key.index + 1);
                }
                serializer.collect_map(
                    fields
                        .into_iter()
                        .map(|(key, index)| (key, self.child(index))),
                )
            }
            b'"' => self.parse::<Text<'_>, _>()?.serialize(serializer),
            _ => {
                let scalar: &RawValue = self.parse()?;
                match exact_float(scalar.get()) {
                    Some(float) => float.serialize(serializer),
                    None if scalar.get() == "-0" => serializer.serialize_u64(0),
                    None => scalar.serialize(serializer),
                }
            }
        }
    }
}

pub(super) fn canonical(value: &RawValue) -> serde_json::Result<Box<RawValue>> {
    let text = value.get();
    let mut tokens = Vec::new();
    tokenize(&mut &*text, 0, &mut tokens)?;
    to_raw_value(&Canonical {
        text,
        tokens: &tokens,
        index: 0,
        depth: 0,
    })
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
