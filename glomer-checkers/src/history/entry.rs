//! Reads an entry in the notation of Jepsen.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::Excerpt;

use super::clock::Clock;
use super::dates;
pub(super) use glomer_checkers_core::history::{Op, OpType, Process};
pub(super) use glomer_checkers_core::internal::entries::*;

/// Reads an operation from its map, and returns which fields the map has.
///
/// Defaults: `default_index` for a missing `:index`, and 0 for a missing `:time`.
pub(super) fn read(
    map: Edn,
    default_index: usize,
    clock: &mut Clock,
) -> Result<(Op, Found), String> {
    let map = match map {
        Edn::Tagged(_, map) => *map,
        map => map,
    };
    let Edn::Map(entries) = &map else {
        return Err(format!(
            "expected an operation map, found {}",
            Excerpt(&map)
        ));
    };
    let mut op = Op::new(OpType::Invoke, Process::Client(0), "", Edn::Nil);
    op.index = default_index;
    let mut kind = None;
    let mut found = Found::default();
    let mut f = None;
    for (key, value) in entries {
        let wrong =
            |expected| format!("{key} of {} is {value}, expected {expected}", Excerpt(&map));
        match key_name(key)? {
            "index" | "time" if value.is_nil() => {}
            "index" => {
                found.index = true;
                op.index = whole(value)
                    .and_then(|index| usize::try_from(index).ok())
                    .ok_or_else(|| wrong("a number from 0"))?;
            }
            "time" => {
                found.time = true;
                op.time = clock.read(value).ok_or_else(|| {
                    wrong(if dates::is_date(value) {
                        "a time such as 2026-12-24 10:00:01; to read the dates of a spreadsheet, add \
                         `--field time=time`"
                    } else {
                        "a time"
                    })
                })?;
            }
            "type" => {
                kind = Some(
                    plain_name(value)
                        .and_then(OpType::from_name)
                        .ok_or_else(|| wrong(":invoke, :ok, :fail or :info"))?,
                );
            }
            "process" if !value.is_nil() => {
                found.process = true;
                op.process = match (whole(value), plain_name(value)) {
                    (Some(number @ 0..), _) => Process::Client(number.unsigned_abs()),
                    (None, Some("nemesis")) => Process::Nemesis,
                    (None, Some(name)) => {
                        found.client = Some(name.to_owned());
                        Process::Client(0)
                    }
                    _ => return Err(wrong("a number from 0 or a name")),
                };
            }
            "f" if !value.is_nil() => {
                f = Some(
                    plain_name(value)
                        .ok_or_else(|| wrong("a keyword"))?
                        .to_owned(),
                );
            }
            _ => {}
        }
    }
    let missing = |key| format!("{} has no {key}", Excerpt(&map));
    op.kind = kind.ok_or_else(|| missing(":type"))?;
    let is_transaction = || map.get("value").is_some_and(is_transaction);
    op.f = match f {
        Some(f) => f,
        // Elle ignores `:f`, and its examples omit it.
        None if is_transaction() => "txn".to_owned(),
        None => return Err(missing(":f")),
    };
    if let Edn::Map(entries) = map {
        for (key, value) in entries {
            match key_name(&key)? {
                "index" | "time" | "type" | "process" | "f" => {}
                "value" => {
                    found.value = true;
                    op.value = value;
                }
                "error" => op.error = (!value.is_nil()).then_some(value),
                "final?" => op.is_final = value.as_bool() == Some(true),
                other => op.extra.push((other.to_owned(), value)),
            }
        }
    }
    Ok((op, found))
}

/// The fields that an entry has.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) process: bool,
    pub(super) index: bool,
    pub(super) time: bool,
    pub(super) value: bool,
    /// The process, if it has a name and not a number.
    pub(super) client: Option<String>,
}

fn key_name(key: &Edn) -> Result<&str, String> {
    plain_name(key).ok_or_else(|| format!("the key {key} is not a keyword"))
}

/// Reads an integer. Some JSON writers quote it or add a decimal point.
fn whole(value: &Edn) -> Option<i64> {
    match value {
        Edn::Int(number) => Some(*number),
        Edn::Float(number) if number.fract() == 0.0 && number.abs() < 9.0e15 => {
            Some(*number as i64)
        }
        Edn::String(text) => text.parse().ok(),
        _ => None,
    }
}

/// Returns a name, without the leading colon that some JSON writers keep.
pub(super) fn plain_name(value: &Edn) -> Option<&str> {
    let name = value.name()?;
    Some(name.trim_prefix(':'))
}
