//! Requests to key-value stores, and their effect on the value of a key.

use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

/// The fields of a request.
#[derive(Deserialize)]
pub(super) struct RawRequest<'a> {
    #[serde(borrow, rename = "type")]
    pub(super) kind: Cow<'a, str>,
    #[serde(borrow)]
    key: Option<&'a RawValue>,
    #[serde(borrow)]
    value: Option<&'a RawValue>,
    #[serde(borrow)]
    from: Option<&'a RawValue>,
    #[serde(borrow)]
    to: Option<&'a RawValue>,
    #[serde(borrow)]
    create_if_not_exists: Option<&'a RawValue>,
}

impl<'a> RawRequest<'a> {
    /// Returns `None` if the request has no `type`.
    pub(super) fn read(body: &'a str) -> Option<RawRequest<'a>> {
        serde_json::from_str(body).ok()
    }
}

/// A request to a key-value store, for a store that keeps its values elsewhere. Missing fields are
/// null, as in Clojure.
///
/// ```
/// use glomer_runtime::sim::service::{Flavour, KvRequest};
///
/// let write = KvRequest::read(r#"{"type": "write", "key": "x", "value": 7}"#).unwrap()?;
/// let step = write.apply(None, Flavour::Usual);
/// assert_eq!(step.reply, r#"{"type":"write_ok"}"#);
/// let value = step.written.unwrap();
///
/// let read = KvRequest::read(r#"{"type": "read", "key": "x"}"#).unwrap()?;
/// assert_eq!(read.key(), write.key());
/// let step = read.apply(Some(&value), Flavour::Usual);
/// assert_eq!(step.reply, r#"{"type":"read_ok","value":7}"#);
/// assert!(step.written.is_none());
/// # Ok::<(), String>(())
/// ```
#[derive(Debug)]
pub struct KvRequest {
    key: Json,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    Read,
    Write { value: Json },
    Cas { from: Json, to: Json, create: bool },
}

impl KvRequest {
    /// Reads the body of a request. Returns `None` if key-value stores do not know its type.
    ///
    /// # Errors
    ///
    /// Returns the body of an error reply if a field cannot be read.
    pub fn read(body: &str) -> Option<Result<KvRequest, String>> {
        KvRequest::from_raw(RawRequest::read(body)?).transpose()
    }

    fn from_raw(fields: RawRequest<'_>) -> Result<Option<KvRequest>, String> {
        let json = |name: &str, value: Option<&RawValue>| {
            Json::read(value.map_or("null", RawValue::get)).map_err(|reason| {
                let text = format!("its {name} cannot be read: {reason}");
                json!({"type": "error", "code": 12, "text": text}).to_string()
            })
        };
        let kind = match &*fields.kind {
            "read" => Kind::Read,
            "write" => Kind::Write {
                value: json("value", fields.value)?,
            },
            "cas" => Kind::Cas {
                from: json("from", fields.from)?,
                to: json("to", fields.to)?,
                // True for any value except nil and false, as in Clojure.
                create: fields
                    .create_if_not_exists
                    .is_some_and(|create| create.get() != "false"),
            },
            _ => return Ok(None),
        };
        let key = json("key", fields.key)?;
        Ok(Some(KvRequest { key, kind }))
    }

    /// Returns the key of the request.
    pub fn key(&self) -> &Json {
        &self.key
    }

    /// Returns the effect of the request on the current value of its key.
    pub fn apply(&self, current: Option<&Json>, flavour: Flavour) -> KvEffect {
        let write = |value: &Json, reply| KvEffect {
            written: Some(value.clone()),
            reply: json!({ "type": reply }).to_string(),
        };
        let no_change = |reply| KvEffect {
            written: None,
            reply,
        };
        let error = |code: u32, text: &str| {
            no_change(json!({"type": "error", "code": code, "text": text}).to_string())
        };
        let missing = || error(20, "key does not exist");

        match (&self.kind, current) {
            (Kind::Read, Some(value)) => {
                no_change(format!(r#"{{"type":"read_ok","value":{}}}"#, value.text))
            }
            (Kind::Write { value }, _) => write(value, "write_ok"),
            (Kind::Cas { from, to, .. }, Some(value)) if value == from => write(to, "cas_ok"),
            (Kind::Cas { from, .. }, Some(value)) => {
                let from = match flavour {
                    Flavour::LastWriteWins => from.plain(),
                    Flavour::Usual => Cow::Borrowed(&*from.edn),
                };
                error(22, &format!("current value {} is not {from}", value.edn))
            }
            (Kind::Cas { to, create, .. }, None) if flavour == Flavour::Usual && *create => {
                write(to, "cas_ok")
            }
            (Kind::Read | Kind::Cas { .. }, None) => missing(),
        }
    }
}

/// The effect of a request on the value of its key.
#[derive(Debug)]
pub struct KvEffect {
    /// The new value, or `None` if the request writes nothing.
    pub written: Option<Json>,
    /// The body of the reply, without its `in_reply_to`.
    pub reply: String,
}

/// The small differences between the stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flavour {
    /// `lin-kv` and `seq-kv`.
    Usual,
    /// `lww-kv`, which ignores `create_if_not_exists`.
    LastWriteWins,
}

/// A JSON value that keeps its text. Two values are equal if Clojure's `=` says so: numbers of the
/// same kind by value, objects in any order of keys.
///
/// `serde_json::Value` rounds numbers beyond 64 bits. Its feature `arbitrary_precision` does not,
/// but would change the types of every user.
#[derive(Clone, Debug)]
pub struct Json {
    text: Box<str>,
    /// The value as Clojure prints it, for error messages. Equal values have the same text.
    edn: Box<str>,
}

impl PartialEq for Json {
    fn eq(&self, other: &Json) -> bool {
        self.edn == other.edn
    }
}

impl Eq for Json {}

impl Hash for Json {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.edn.hash(state);
    }
}

/// The maximum depth of arrays and objects, as in Maelstrom.
const MAX_DEPTH: usize = 1_000;

impl Json {
    /// Parses a JSON text.
    ///
    /// # Errors
    ///
    /// Returns a description of the syntax error.
    pub fn read(text: &str) -> Result<Json, String> {
        let text = parse::<&RawValue>(text)?.get();
        let mut edn = String::new();
        print(text, &mut edn, 0)?;
        Ok(Json {
            text: text.into(),
            edn: edn.into(),
        })
    }

    /// Returns the text of the value, unchanged.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the value as Clojure prints it. Equal values have the same text.
    pub fn printed(&self) -> &str {
        &self.edn
    }

    /// Returns the approximate size in the memory of a store, in bytes.
    pub(super) fn bytes(&self) -> usize {
        128 + self.text.len() + self.edn.len()
    }

    /// Returns the value as Clojure's `str` prints it.
    fn plain(&self) -> Cow<'_, str> {
        match (self.text.starts_with('"'), &*self.text) {
            (true, text) => serde_json::from_str(text).map_or(Cow::Borrowed(text), Cow::Owned),
            (false, "null") => Cow::Borrowed(""),
            (false, _) => Cow::Borrowed(&self.edn),
        }
    }
}

/// Prints JSON as Clojure prints the value.
///
/// Without optimisation, each temporary takes room on the stack. So the recursion has small functions, and loops
/// instead of iterators: `MAX_DEPTH` levels must fit into the 2 MiB of a test's thread.
fn print(json: &str, out: &mut String, depth: usize) -> Result<(), String> {
    if depth > MAX_DEPTH {
        return Err(format!("it is nested deeper than {MAX_DEPTH} levels"));
    }
    match json.as_bytes().first() {
        Some(b'{') => print_object(json, out, depth),
        Some(b'[') => print_array(json, out, depth),
        _ => print_scalar(json, out),
    }
}

fn print_object(json: &str, out: &mut String, depth: usize) -> Result<(), String> {
    let fields: BTreeMap<String, &RawValue> = parse(json)?;
    out.push('{');
    for (i, (key, value)) in fields.iter().enumerate() {
        out.push_str(if i == 0 { "" } else { ", " });
        print_string(key, out);
        out.push(' ');
        print(value.get(), out, depth + 1)?;
    }
    out.push('}');
    Ok(())
}

fn print_array(json: &str, out: &mut String, depth: usize) -> Result<(), String> {
    let items: Vec<&RawValue> = parse(json)?;
    out.push('[');
    for (i, value) in items.iter().enumerate() {
        out.push_str(if i == 0 { "" } else { " " });
        print(value.get(), out, depth + 1)?;
    }
    out.push(']');
    Ok(())
}

fn print_string(text: &str, out: &mut String) {
    out.push_str(&json!(text).to_string());
}

fn print_scalar(json: &str, out: &mut String) -> Result<(), String> {
    match json.as_bytes().first() {
        Some(b'"') => print_string(&parse::<String>(json)?, out),
        Some(b'n') => out.push_str("nil"),
        Some(b't' | b'f') => out.push_str(json),
        _ if json == "-0" => out.push('0'),
        _ if json.contains(['.', 'e', 'E']) => {
            let float: f64 = json.parse().map_err(|error| format!("{json}: {error}"))?;
            // 0.0 and -0.0 are equal.
            out.push_str(&format!("{:?}", float + 0.0));
        }
        _ => out.push_str(json),
    }
    Ok(())
}

fn parse<'a, T: Deserialize<'a>>(json: &'a str) -> Result<T, String> {
    serde_json::from_str(json).map_err(|error| error.to_string())
}
