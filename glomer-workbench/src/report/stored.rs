//! Reads the data in pages, in every version of their format. Old runs have their messages nowhere else.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use glomer_engine::internal::engine::journal::{EventKind, NetEvent};
use glomer_runtime::sim::Dropped;
use glomer_test::internal::stored::folder;
use serde::Deserialize;

use super::lamport;

/// The start of the messages on a page.
#[derive(Deserialize)]
struct Head {
    names: Vec<String>,
    /// The first step of each part.
    starts: Vec<usize>,
    /// The parts that a large run leaves out.
    #[serde(default)]
    missing: Vec<usize>,
}

/// A message from its sending to one of its ends, as [`lamport`] writes it.
#[derive(Deserialize)]
struct StoredArrow(
    u64,
    (usize, usize),
    (usize, i64),
    Option<(usize, i64)>,
    String,
    Option<BodyPart>,
    #[serde(default)]
    #[allow(dead_code, reason = "the number on the link follows from the messages")]
    u64,
);

#[derive(Deserialize)]
#[serde(untagged)]
enum BodyPart {
    /// The whole body, in version 1.
    Whole(String),
    /// The parts that it has in common with an earlier body.
    Common(Vec<usize>),
}

/// The arrows of a part as JSON, and their bodies, one per line. Version 1 has no bodies apart from
/// the arrows.
#[derive(Deserialize)]
#[serde(untagged)]
enum PartTexts {
    Apart([String; 2]),
    Together(Vec<StoredArrow>),
}

/// Returns the data with this name from a page. It is JSON without markup.
pub(crate) fn data<'a>(page: &'a str, name: &str) -> Option<&'a str> {
    let begin = format!("<script id=\"{name}\" type=\"application/json\">");
    let (_, rest) = page.split_once(&begin)?;
    Some(rest.split_once("</script>")?.0)
}

/// Reads the network events from the page in `dir` and the files beside it.
///
/// # Errors
/// If a file is missing or damaged, or a newer version of Glomer wrote it. The error names the file.
pub(crate) fn events(dir: &Path) -> io::Result<Vec<NetEvent>> {
    let file = dir.join("index.html");
    let page = read(dir, "index.html")?;
    let damaged = |file: &Path, why: &str| {
        let text = format!("{}: the messages cannot be read: {why}", file.display());
        io::Error::other(text)
    };
    let of_page = |name: &str| {
        data(&page, name).ok_or_else(|| damaged(&file, &format!("the page has no {name}")))
    };
    let head: Head = serde_json::from_str(of_page("messages-head")?)
        .map_err(|error| damaged(&file, &error.to_string()))?;
    let names: Vec<Arc<str>> = head.names.iter().map(|name| (&**name).into()).collect();
    let mut events = BTreeMap::new();
    for number in (0..head.starts.len()).filter(|number| !head.missing.contains(number)) {
        let name = format!("messages/{number}.js");
        let beside = dir.join(&name);
        let (file, texts) = match number {
            0 => {
                let part = serde_json::from_str(of_page("messages-part")?);
                (&file, part.map_err(|error| error.to_string()))
            }
            _ => (&beside, part(&read(dir, &name)?)),
        };
        texts
            .and_then(|texts| add_events(&mut events, &names, texts))
            .map_err(|why| damaged(file, &why))?;
    }
    Ok(events.into_values().collect())
}

/// Reads a file that the run in `dir` must have.
pub(crate) fn read(dir: &Path, name: &str) -> io::Result<String> {
    folder::read(dir, name)?.ok_or_else(|| folder::missing(dir, name))
}

/// Reads a file beside the page: `part(NUMBER,[…],VERSION)`.
fn part(script: &str) -> Result<PartTexts, String> {
    let content = script.trim_end().strip_circumfix("part(", ')');
    let content = content.and_then(|rest| rest.split_once(','));
    let (_, content) = content.ok_or("it does not call `part`")?;
    let Some(rest) = content.strip_prefix("['") else {
        return serde_json::from_str(content)
            .map(PartTexts::Together)
            .map_err(|error| error.to_string());
    };
    let read = || {
        let (arrows, rest) = unquoted(rest)?;
        let (bodies, rest) = unquoted(rest.strip_prefix(",'")?)?;
        let version: u64 = rest.strip_prefix("],")?.parse().ok()?;
        Some(([arrows, bodies], version))
    };
    match read() {
        Some((texts, version)) if version <= lamport::VERSION => Ok(PartTexts::Apart(texts)),
        Some((_, version)) => Err(format!(
            "a newer version of Glomer wrote them, in version {version} of the format; this Glomer \
             reads version {}",
            lamport::VERSION
        )),
        None => Err("the file is incomplete".to_owned()),
    }
}

/// Reads a JavaScript string up to its closing quote. Also returns the rest.
fn unquoted(text: &str) -> Option<(String, &str)> {
    let mut read = String::new();
    let mut chars = text.char_indices();
    while let Some((offset, c)) = chars.next() {
        match c {
            '\'' => return Some((read, &text[offset + 1..])),
            '\\' => read.push(match chars.next()?.1 {
                'n' => '\n',
                'r' => '\r',
                other => other,
            }),
            c => read.push(c),
        }
    }
    None
}

/// Adds the events of a part by their steps. An arrow between two parts is in both.
fn add_events(
    events: &mut BTreeMap<usize, NetEvent>,
    names: &[Arc<str>],
    texts: PartTexts,
) -> Result<(), String> {
    let (arrows, lines) = match texts {
        PartTexts::Together(arrows) => (arrows, String::new()),
        PartTexts::Apart([arrows, bodies]) => (
            serde_json::from_str(&arrows).map_err(|error| error.to_string())?,
            bodies,
        ),
    };
    let mut lines = lines.split('\n');
    let mut bodies: Vec<Arc<str>> = Vec::with_capacity(arrows.len());
    for StoredArrow(id, (src, dest), (sent, sent_at), end, fate, body, _) in arrows {
        let line = lines.next().unwrap_or_default();
        let body: Arc<str> = match body {
            Some(BodyPart::Whole(body)) => body.into(),
            Some(BodyPart::Common(common)) => resembling(&bodies, &common, line)
                .ok_or("a body refers to another one that is missing")?
                .into(),
            None => line.into(),
        };
        bodies.push(body.clone());
        let name = |index: usize| names.get(index).cloned();
        let (Some(src), Some(dest)) = (name(src), name(dest)) else {
            return Err("a message has an unknown sender or receiver".to_owned());
        };
        let event =
            |kind, time| NetEvent::stored(time, kind, id, [&src, &dest, &body].map(Arc::clone));
        events
            .entry(sent)
            .or_insert_with(|| event(EventKind::Send, sent_at));
        if let (Some(kind), Some((ended, ended_at))) = (kind(&fate), end) {
            events.entry(ended).or_insert_with(|| event(kind, ended_at));
        }
    }
    Ok(())
}

/// Returns a body that has parts in common with an earlier one, as `resembling` in `parts.js` does.
fn resembling(bodies: &[Arc<str>], numbers: &[usize], line: &str) -> Option<String> {
    let (index, common) = numbers.split_first()?;
    let other = bodies.get(*index)?;
    if let [begin, end] = common {
        let end = other.get(other.len().checked_sub(*end)?..)?;
        return Some([other.get(..*begin)?, line, end].concat());
    }
    let mut texts = line.split(lamport::BETWEEN);
    let mut body = String::new();
    for copy in common.chunks(2) {
        let [from, length] = copy else { return None };
        body += other.get(*from..from.checked_add(*length)?)?;
        body += texts.next().unwrap_or_default();
    }
    Some(body)
}

/// Returns the event with which a message ended; `None` if it did not end. Versions 1 and 2 have
/// sentences instead of kinds.
fn kind(fate: &str) -> Option<EventKind> {
    match fate {
        "received" => Some(EventKind::Recv),
        "lost" => Some(EventKind::Drop(Dropped::Loss)),
        "partition" | "dropped by a partition" => Some(EventKind::Drop(Dropped::Partition)),
        "down" | "lost, since the receiver was down" => Some(EventKind::Drop(Dropped::Down)),
        _ => None,
    }
}
