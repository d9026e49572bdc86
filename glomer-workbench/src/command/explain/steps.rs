//! `glomer explain --steps`: prints the stored steps of a run, or some of them.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use glomer_test::internal::explanation::turns::Turn;
use glomer_test::internal::stored::folder::{self, SMALLEST};
use glomer_test::internal::stored::steps;

use super::{Args, command};
use crate::command::stored;
use crate::drivers::terminal;

/// Maximum number of names that an error lists.
const MAX_NAMES: usize = 50;

pub(super) fn print(args: &Args) -> io::Result<()> {
    stored::require_folder(&args.dir, "explain")?;
    folder::require_finished(&args.dir)?;
    let all = steps::read(&args.dir)?;
    if all.is_empty() {
        return Err(no_steps(&args.dir));
    }

    let mut shown: Vec<&Turn> = all.iter().collect();
    narrow(
        &mut shown,
        "--node",
        args.node.as_deref(),
        |step| vec![&*step.node],
        |step, node| step.node == node,
    )?;
    narrow(
        &mut shown,
        "--handler",
        args.handler.as_deref(),
        handler,
        |step, name| handler(step) == [name],
    )?;
    narrow(
        &mut shown,
        "--field",
        args.field.as_deref(),
        paths,
        changes_field,
    )?;

    for step in shown {
        let line = if args.json {
            serde_json::to_string(step)?
        } else {
            step.line()
        };
        terminal::print(&line)?;
    }
    Ok(())
}

/// Keeps the steps that match the value of an option. If there are none, the error lists their `names`.
fn narrow(
    steps: &mut Vec<&Turn>,
    option: &str,
    wanted: Option<&str>,
    names: fn(&Turn) -> Vec<&str>,
    matches: fn(&Turn, &str) -> bool,
) -> io::Result<()> {
    let Some(wanted) = wanted else {
        return Ok(());
    };
    let known: BTreeSet<String> = steps
        .iter()
        .copied()
        .flat_map(names)
        .map(without_keys)
        .filter(|name| !name.is_empty())
        .collect();
    steps.retain(|step| matches(step, wanted));
    if !steps.is_empty() {
        return Ok(());
    }

    let mut listed: Vec<&str> = known.iter().take(MAX_NAMES).map(String::as_str).collect();
    listed.extend((known.len() > MAX_NAMES).then_some("…"));
    let listed = if listed.is_empty() {
        "none".to_owned()
    } else {
        listed.join(", ")
    };
    Err(io::Error::other(format!(
        "{option} {wanted} matches no step; the steps that remain have these: {listed}"
    )))
}

/// A program that names no function has a handler for each type of message.
fn handler(step: &Turn) -> Vec<&str> {
    let name = match &step.function {
        Some(function) => function.name.as_deref(),
        None => step.cause().map(|cause| &*cause.kind),
    };
    name.into_iter().collect()
}

fn paths(step: &Turn) -> Vec<&str> {
    step.changes.iter().map(|(path, _)| &**path).collect()
}

/// Returns whether a step changed a field, a part of it, or a value around it that has the field's name.
fn changes_field(step: &Turn, field: &str) -> bool {
    step.changes.iter().any(|(path, values)| {
        let is_in_value = |rest: &str| {
            let mut names = rest.split(['.', '[', ']']);
            names.all(|name| values.iter().any(|value| value.contains(name)))
        };
        [path, &without_keys(path)].into_iter().any(|path| {
            rest_of_path(path, field).is_some()
                || rest_of_path(field, path).is_some_and(is_in_value)
        })
    })
}

/// Returns what follows `outer` in a path, if the path is that one or leads into it.
fn rest_of_path<'a>(path: &'a str, outer: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(outer)?;
    (outer.is_empty() || rest.is_empty() || rest.starts_with(['.', '['])).then_some(rest)
}

fn without_keys(path: &str) -> String {
    let mut depth = 0_usize;
    let mut bare = String::new();
    for character in path.chars() {
        match character {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            _ if depth == 0 => bare.push(character),
            _ => {}
        }
    }
    bare
}

fn no_steps(dir: &Path) -> io::Error {
    let smallest = dir.join(SMALLEST);
    let way_out = if smallest.join(steps::DATA).exists() {
        format!(
            "Its smallest run has them: {}",
            command(&smallest, &["--steps"])
        )
    } else {
        "Only a failed, deterministic run in virtual time gets them, if its nodes use Glomer or show their states, \
         and if it has at most 50,000 network events and, until the failure, 64 MiB of states. A handler that always fails needs none. For a run of an earlier version, replay its schedule.json"
            .to_owned()
    };
    io::Error::other(format!(
        "{}: this run has no steps. {way_out}",
        dir.display()
    ))
}
