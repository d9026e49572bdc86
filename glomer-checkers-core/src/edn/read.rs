//! Parses EDN.

use std::fmt;
use std::str::FromStr;

use super::Edn;

/// The maximum nesting. Printing, comparing and dropping a value recurse, and would exhaust the
/// stack with deeper values.
const MAX_DEPTH: usize = super::json::MAX_DEPTH;

/// A syntax error in EDN, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EdnError {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// The error.
    pub message: String,
}

impl fmt::Display for EdnError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "line {}, column {}: {}",
            self.line, self.column, self.message
        )
    }
}

impl std::error::Error for EdnError {}

impl Edn {
    /// Parses a string that contains one value.
    ///
    /// # Errors
    /// Returns an error if the text is not EDN, contains no value or several, or nests deeper than
    /// 1000 levels.
    pub fn parse(text: &str) -> Result<Self, EdnError> {
        let mut reader = Reader::new(text);
        let Some(value) = reader.next()? else {
            return Err(reader.error_here("expected a value, found the end of the text"));
        };
        reader.skip_blank();
        let end = reader.at;
        match reader.next()? {
            None => Ok(value),
            Some(_) => {
                let c = text[end..].chars().next().unwrap_or_default();
                Err(reader.error_at(end, format!("expected one value, found `{c}` after it")))
            }
        }
    }

    /// Reads all values in a string.
    ///
    /// # Errors
    /// Returns an error in the same cases as [`Edn::parse`], except that several values are
    /// allowed.
    pub fn parse_all(text: &str) -> Result<Vec<Self>, EdnError> {
        let mut reader = Reader::new(text);
        let mut values = Vec::new();
        while let Some(value) = reader.next()? {
            values.push(value);
        }
        Ok(values)
    }
}

/// Iterates over the values in a string, or over the items of its only vector or list.
#[allow(missing_debug_implementations, reason = "internal")]
pub struct Items<'a> {
    reader: Reader<'a>,
    /// The start of the vector or list, and its closing delimiter.
    within: Option<(usize, char)>,
}

impl<'a> Items<'a> {
    /// Starts at the first value in a string.
    pub fn of(text: &'a str) -> Self {
        let mut reader = Reader::new(text);
        reader.skip_blank();
        let within = match reader.peek() {
            Some('[') => Some((reader.at, ']')),
            Some('(') => Some((reader.at, ')')),
            _ => None,
        };
        if within.is_some() {
            reader.bump();
        }
        Self { reader, within }
    }

    /// Returns the position of the next value in the text, in bytes.
    pub fn position(&mut self) -> usize {
        self.reader.skip_blank();
        self.reader.at
    }

    fn next_value(&mut self) -> Result<Option<Edn>, EdnError> {
        let Some((start, close)) = self.within else {
            return self.reader.next();
        };
        self.reader.skip_blank();
        if self.reader.peek() != Some(close) {
            let value = self.reader.next()?;
            let unfinished = || {
                let message = format!("never closed with `{close}`");
                self.reader.error_at(start, message)
            };
            return value.ok_or_else(unfinished).map(Some);
        }
        self.reader.bump();
        self.within = None;
        let end = self.reader.at;
        match self.reader.next()? {
            None => Ok(None),
            Some(_) => Err(self
                .reader
                .error_at(end, "expected nothing after the operations")),
        }
    }
}

impl Iterator for Items<'_> {
    type Item = Result<Edn, EdnError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_value().transpose()
    }
}

impl FromStr for Edn {
    type Err = EdnError;

    fn from_str(text: &str) -> Result<Self, EdnError> {
        Self::parse(text)
    }
}

struct Reader<'a> {
    text: &'a str,
    at: usize,
}

/// An unfinished collection or prefix, with the values read so far.
struct Open {
    kind: Kind,
    /// The position of its start.
    start: usize,
    items: Vec<Edn>,
}

enum Kind {
    List,
    Vector,
    Set,
    /// A map, with the namespace of its keys, if they share one.
    Map(Option<String>),
    Tag(String),
    /// `#_`, which discards the next value.
    Discard,
    /// `^`, whose next value is metadata for the value after it.
    Metadata,
}

impl Kind {
    fn close(&self) -> Option<char> {
        match self {
            Self::List => Some(')'),
            Self::Vector => Some(']'),
            Self::Set | Self::Map(_) => Some('}'),
            Self::Tag(_) | Self::Discard | Self::Metadata => None,
        }
    }

    /// Returns the error if the text ends here.
    fn unfinished(&self) -> String {
        match (self, self.close()) {
            (_, Some(close)) => format!("never closed with `{close}`"),
            (Self::Tag(tag), _) => format!("the tag `#{tag}` takes a value, none follows"),
            (Self::Metadata, _) => "`^` takes metadata, none follows".to_owned(),
            _ => "`#_` discards a value, none follows".to_owned(),
        }
    }
}

impl Open {
    /// Returns the completed collection.
    fn closed(self, reader: &Reader<'_>) -> Result<Edn, EdnError> {
        let Self {
            kind,
            start,
            mut items,
        } = self;
        Ok(match kind {
            Kind::Vector => {
                // Most are pairs, which would keep room for four items.
                items.shrink_to_fit();
                Edn::Vector(items)
            }
            Kind::Set => Edn::Set(items),
            Kind::Map(namespace) => {
                if items.len() % 2 == 1 {
                    return Err(reader.error_at(
                        start,
                        format!(
                            "a map pairs keys with values, this one has {} parts",
                            items.len()
                        ),
                    ));
                }
                let mut items = items.into_iter();
                let mut entries = Vec::with_capacity(items.len() / 2);
                while let (Some(key), Some(value)) = (items.next(), items.next()) {
                    let key = match (&namespace, key) {
                        (Some(space), Edn::Keyword(name)) if !name.contains('/') => {
                            Edn::Keyword(format!("{space}/{name}"))
                        }
                        (_, key) => key,
                    };
                    entries.push((key, value));
                }
                Edn::Map(entries)
            }
            Kind::List | Kind::Tag(_) | Kind::Discard | Kind::Metadata => Edn::List(items),
        })
    }
}

/// The element that a `#` starts.
enum Dispatched {
    Value(Edn),
    /// A tag. Its value follows.
    Tag(String),
}

impl<'a> Reader<'a> {
    fn new(text: &'a str) -> Self {
        Self { text, at: 0 }
    }

    #[inline]
    fn peek(&self) -> Option<char> {
        match self.text.as_bytes().get(self.at) {
            Some(byte) if byte.is_ascii() => Some(char::from(*byte)),
            _ => self.text[self.at..].chars().next(),
        }
    }

    fn bump(&mut self) -> Option<char> {
        let c = self.peek()?;
        self.at += c.len_utf8();
        Some(c)
    }

    fn error_at(&self, at: usize, message: impl Into<String>) -> EdnError {
        let before = &self.text[..at];
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        EdnError {
            line: before.matches('\n').count() + 1,
            column: before[line_start..].chars().count() + 1,
            message: message.into(),
        }
    }

    fn error_here(&self, message: impl Into<String>) -> EdnError {
        self.error_at(self.at, message)
    }

    /// Skips whitespace, commas and `; comments`.
    fn skip_blank(&mut self) {
        loop {
            match self.peek() {
                Some(c) if c.is_whitespace() || c == ',' => {
                    self.bump();
                }
                Some(';') => {
                    let rest = &self.text[self.at..];
                    self.at += rest.find(['\n', '\r']).unwrap_or(rest.len());
                }
                _ => return,
            }
        }
    }

    /// Reads the next value. Returns `None` at the end of the text.
    ///
    /// Unfinished collections are kept in a list, because recursion would exhaust the stack.
    fn next(&mut self) -> Result<Option<Edn>, EdnError> {
        let mut open: Vec<Open> = Vec::new();
        loop {
            self.skip_blank();
            let start = self.at;
            let rest = &self.text[start..];
            let begun = match rest.chars().next() {
                None => match open.last() {
                    None => return Ok(None),
                    Some(unfinished) => {
                        return Err(self.error_at(unfinished.start, unfinished.kind.unfinished()));
                    }
                },
                Some('(') => Some((Kind::List, 1)),
                Some('[') => Some((Kind::Vector, 1)),
                Some('{') => Some((Kind::Map(None), 1)),
                Some('#') if rest.starts_with("#{") => Some((Kind::Set, 2)),
                Some('#') if rest.starts_with("#_") => Some((Kind::Discard, 2)),
                Some('#') if rest.starts_with("#:") => Some(self.namespaced()?),
                Some('^') => Some((Kind::Metadata, 1)),
                _ => None,
            };
            let mut value = match (begun, rest.chars().next()) {
                (Some((kind, length)), _) => {
                    self.at = start + length;
                    self.open(&mut open, kind, start)?;
                    continue;
                }
                (None, Some(c @ (')' | ']' | '}'))) => match open.pop() {
                    Some(last) if last.kind.close() == Some(c) => {
                        self.bump();
                        last.closed(self)?
                    }
                    _ => {
                        let message = format!("`{c}` closes nothing that is open");
                        return Err(self.error_here(message));
                    }
                },
                (None, Some('"')) => Edn::String(self.string()?),
                (None, Some('\\')) => Edn::Char(self.character()?),
                (None, Some('#')) => match self.dispatch()? {
                    Dispatched::Value(value) => value,
                    Dispatched::Tag(tag) => {
                        self.open(&mut open, Kind::Tag(tag), start)?;
                        continue;
                    }
                },
                (None, _) => self.atom()?,
            };
            // The value may complete tags and other prefixes.
            loop {
                match open.last_mut() {
                    None => return Ok(Some(value)),
                    Some(Open {
                        kind: Kind::Discard | Kind::Metadata,
                        ..
                    }) => {
                        open.pop();
                        break;
                    }
                    Some(Open {
                        kind: Kind::Tag(tag),
                        ..
                    }) => {
                        value = Edn::Tagged(std::mem::take(tag), Box::new(value));
                        open.pop();
                    }
                    Some(collection) => {
                        collection.items.push(value);
                        break;
                    }
                }
            }
        }
    }

    fn open(&self, open: &mut Vec<Open>, kind: Kind, start: usize) -> Result<(), EdnError> {
        if open.len() == MAX_DEPTH {
            return Err(self.error_at(start, format!("nested deeper than {MAX_DEPTH} levels")));
        }
        open.push(Open {
            kind,
            start,
            items: Vec::new(),
        });
        Ok(())
    }

    /// Reads the start of a map whose keys share a namespace, `#:jepsen{:op 1}`, and returns its
    /// length.
    fn namespaced(&self) -> Result<(Kind, usize), EdnError> {
        let rest = &self.text[self.at + 2..];
        let length = rest.find(|c| !is_constituent(c)).unwrap_or(rest.len());
        let gap = rest[length..].len() - rest[length..].trim_start().len();
        if length == 0 || !rest[length + gap..].starts_with('{') {
            return Err(self.error_here("`#:` starts a map such as `#:name{:key 1}`"));
        }
        let name = rest[..length].trim_start_matches(':').to_owned();
        Ok((Kind::Map(Some(name)), 2 + length + gap + 1))
    }

    fn string(&mut self) -> Result<String, EdnError> {
        let start = self.at;
        self.bump();
        let mut out = String::new();
        loop {
            let at = self.at;
            match self.bump() {
                None => return Err(self.error_at(start, "a string that is never closed")),
                Some('"') => return Ok(out),
                Some('\\') => match self.bump() {
                    Some('n') => out.push('\n'),
                    Some('t') => out.push('\t'),
                    Some('r') => out.push('\r'),
                    Some('f') => out.push('\u{c}'),
                    Some('b') => out.push('\u{8}'),
                    Some(c @ ('"' | '\\')) => out.push(c),
                    Some('u') => out.push(self.unicode(at)?),
                    _ => {
                        return Err(self.error_at(
                            at,
                            r#"unknown escape, EDN has \n \t \r \f \b \" \\ and \uXXXX"#,
                        ));
                    }
                },
                Some(c) => out.push(c),
            }
        }
    }

    /// Reads the four hex digits after `\u`. A surrogate needs a second `\uXXXX`.
    fn unicode(&mut self, at: usize) -> Result<char, EdnError> {
        let first = self.code_unit();
        let second = match first {
            Some(0xD800..0xDC00) if self.text[self.at..].starts_with("\\u") => {
                self.at += 2;
                self.code_unit()
            }
            _ => None,
        };
        char::decode_utf16(first.into_iter().chain(second))
            .next()
            .and_then(Result::ok)
            .ok_or_else(|| {
                self.error_at(at, "`\\u` takes the four hex digits of a Unicode character")
            })
    }

    fn code_unit(&mut self) -> Option<u16> {
        let digits = self.text.get(self.at..self.at + 4)?;
        self.at += 4;
        u16::from_str_radix(digits, 16).ok()
    }

    fn character(&mut self) -> Result<char, EdnError> {
        let start = self.at;
        self.bump();
        let Some(first) = self.bump() else {
            return Err(self.error_at(start, "`\\` names a character, none follows"));
        };
        let from = self.at - first.len_utf8();
        while self.peek().is_some_and(is_constituent) {
            self.bump();
        }
        let name = &self.text[from..self.at];
        let named = match name {
            "newline" => Some('\n'),
            "return" => Some('\r'),
            "space" => Some(' '),
            "tab" => Some('\t'),
            "formfeed" => Some('\u{c}'),
            "backspace" => Some('\u{8}'),
            _ if name.chars().count() == 1 => Some(first),
            _ => name
                .strip_prefix('u')
                .filter(|digits| digits.len() == 4)
                .and_then(|digits| u32::from_str_radix(digits, 16).ok())
                .and_then(char::from_u32),
        };
        named.ok_or_else(|| self.error_at(start, format!("unknown character `\\{name}`")))
    }

    /// Reads an element that starts with `#` and is not a collection: a symbolic float, a tag, or
    /// an object that Clojure printed but cannot read.
    fn dispatch(&mut self) -> Result<Dispatched, EdnError> {
        let start = self.at;
        let rest = &self.text[start..];
        if let Some(name) = rest.strip_prefix("##") {
            let (value, length) = if name.starts_with("Inf") {
                (f64::INFINITY, 3)
            } else if name.starts_with("-Inf") {
                (f64::NEG_INFINITY, 4)
            } else if name.starts_with("NaN") {
                (f64::NAN, 3)
            } else {
                return Err(self.error_here("`##` takes Inf, -Inf or NaN"));
            };
            self.at += 2 + length;
            return Ok(Dispatched::Value(Edn::Float(value)));
        }
        if rest.starts_with("#\"") {
            return self.pattern().map(Dispatched::Value);
        }
        if rest.starts_with("#<") {
            return self.unreadable().map(Dispatched::Value);
        }
        self.bump();
        // A var, `#'user/run`, becomes the symbol of its name.
        let is_var = self.peek() == Some('\'');
        if is_var {
            self.bump();
        }
        let from = self.at;
        while self.peek().is_some_and(is_constituent) {
            self.bump();
        }
        let tag = &self.text[from..self.at];
        if !tag.starts_with(char::is_alphabetic) {
            return Err(self.error_at(start, "`#` starts a set `#{…}` or a tag such as `#inst`"));
        }
        Ok(if is_var {
            Dispatched::Value(Edn::Symbol(tag.to_owned()))
        } else {
            Dispatched::Tag(tag.to_owned())
        })
    }

    /// Reads a regular expression, `#"\d+"`, in which backslashes are not escapes.
    fn pattern(&mut self) -> Result<Edn, EdnError> {
        let start = self.at;
        let mut escaped = false;
        let rest = self.text[start + 2..].char_indices();
        for (offset, c) in rest {
            match c {
                '"' if !escaped => {
                    let text = &self.text[start + 2..start + 2 + offset];
                    self.at = start + 2 + offset + 1;
                    return Ok(Edn::String(text.to_owned()));
                }
                _ => escaped = c == '\\' && !escaped,
            }
        }
        Err(self.error_at(start, "a pattern that is never closed"))
    }

    /// Reads an object in the notation of Clojure before 1.7: `#<Object java.lang.Object@1f2a>`.
    fn unreadable(&mut self) -> Result<Edn, EdnError> {
        let start = self.at;
        let mut depth = 0;
        for (offset, c) in self.text[start..].char_indices() {
            match c {
                '<' => depth += 1,
                '>' if depth == 1 => {
                    let text = &self.text[start + 2..start + offset];
                    self.at = start + offset + 1;
                    let text = Box::new(Edn::String(text.to_owned()));
                    return Ok(Edn::Tagged("object".to_owned(), text));
                }
                '>' => depth -= 1,
                _ => {}
            }
        }
        Err(self.error_at(start, "an object that is never closed with `>`"))
    }

    /// Reads a keyword, symbol, number, `nil`, `true` or `false`.
    fn atom(&mut self) -> Result<Edn, EdnError> {
        let start = self.at;
        let rest = self.text.as_bytes()[start..].iter();
        self.at += rest
            .take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b':')
            .count();
        while self.peek().is_some_and(is_constituent) {
            self.bump();
        }
        let text = &self.text[start..self.at];
        if text.is_empty() {
            let c = self.peek().unwrap_or_default();
            return Err(self.error_here(format!("`{c}` starts no EDN value")));
        }
        // Most atoms of a history are keywords and decimal integers.
        match text.as_bytes() {
            [b':', _, ..] => return Ok(Edn::Keyword(text[1..].to_owned())),
            [b'0'] | [b'1'..=b'9', ..] => {
                if let Ok(value) = text.parse() {
                    return Ok(Edn::Int(value));
                }
            }
            _ => {}
        }
        let unsigned = text.trim_prefix(['+', '-']);
        Ok(match text {
            "nil" => Edn::Nil,
            "true" => Edn::Bool(true),
            "false" => Edn::Bool(false),
            _ if unsigned.starts_with(|c: char| c.is_ascii_digit()) => number(text)
                .ok_or_else(|| self.error_at(start, format!("`{text}` is not a number of EDN")))?,
            ":" => return Err(self.error_at(start, "`:` starts a keyword, no name follows")),
            _ => Edn::Symbol(text.to_owned()),
        })
    }
}

/// Returns whether a character can continue a keyword, symbol or number.
fn is_constituent(c: char) -> bool {
    !(c.is_whitespace()
        || matches!(
            c,
            ',' | ';' | '"' | '(' | ')' | '[' | ']' | '{' | '}' | '\\'
        ))
}

/// Parses a number in Clojure's notation: `42`, `42N`, `0x2a`, `052`, `2r101010`, `1.5`, `1.5M` and
/// `3/2`.
fn number(text: &str) -> Option<Edn> {
    let unsigned = text.trim_prefix(['+', '-']);
    let sign = if text.starts_with('-') { "-" } else { "" };
    if let Some((digits, radix)) = with_radix(unsigned) {
        return integer(sign, digits.trim_suffix('N'), radix);
    }
    let digits = unsigned.trim_suffix('N');
    if digits.bytes().all(|b| b.is_ascii_digit()) {
        return integer(sign, digits, 10);
    }
    if let Some((numerator, denominator)) = unsigned.split_once('/') {
        return ratio(sign, numerator, denominator);
    }
    let float = text.trim_suffix('M');
    let plain = float
        .bytes()
        .all(|b| b.is_ascii_digit() || matches!(b, b'.' | b'e' | b'E' | b'+' | b'-'));
    plain.then(|| float.parse().ok().map(Edn::Float)).flatten()
}

/// Returns the digits and the radix of a number that is not decimal.
fn with_radix(unsigned: &str) -> Option<(&str, u32)> {
    if let Some(digits) = unsigned.strip_prefix("0x").or(unsigned.strip_prefix("0X")) {
        return Some((digits, 16));
    }
    if let Some((radix, digits)) = unsigned.split_once(['r', 'R']) {
        let radix = radix.parse().ok()?;
        return (2..=36).contains(&radix).then_some((digits, radix));
    }
    let octal = unsigned.strip_prefix('0')?;
    let digits = octal.trim_suffix('N');
    let is_octal = !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
    is_octal.then_some((octal, 8))
}

fn integer(sign: &str, digits: &str, radix: u32) -> Option<Edn> {
    if digits.is_empty() {
        return None;
    }
    let signed = format!("{sign}{digits}");
    if let Ok(value) = i64::from_str_radix(&signed, radix) {
        return Some(Edn::Int(value));
    }
    if !digits.chars().all(|c| c.is_digit(radix)) {
        return None;
    }
    if radix == 10 {
        let digits = digits.trim_start_matches('0');
        return Some(Edn::BigInt(format!("{sign}{digits}")));
    }
    let value = u128::from_str_radix(digits, radix).ok()?;
    Some(Edn::BigInt(format!("{sign}{value}")))
}

/// Returns a fraction as an integer if it is whole, else as the nearest float.
fn ratio(sign: &str, numerator: &str, denominator: &str) -> Option<Edn> {
    let part = |text: &str| {
        let is_number = !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
        is_number.then(|| text.parse::<i64>().ok()).flatten()
    };
    let numerator = part(numerator)?;
    let denominator = part(denominator)?;
    let sign = if sign.is_empty() { 1 } else { -1 };
    match numerator.checked_rem(denominator)? {
        0 => Some(Edn::Int(sign * (numerator / denominator))),
        _ => Some(Edn::Float(
            sign as f64 * numerator as f64 / denominator as f64,
        )),
    }
}
