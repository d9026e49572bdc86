//! The links from a page to related runs, and to the server that shows it.
//!
//! They are known only after the page is written. So they are in a script beside the page, which may be missing.

use std::io;
use std::path::Path;

use glomer_test::internal::stored::folder::{self, SMALLEST};
use glomer_test::internal::stored::summary::RunSummary;
use serde::Serialize;

use super::compare::{self, ORIGINAL};
use super::lamport::json;
use super::store::{has_related, is_run};

/// Name of the script.
pub(crate) const FILE: &str = "links.js";

/// The content of the script.
#[derive(Default, Serialize)]
pub(crate) struct Links<'a> {
    related: Vec<RunLink>,
    /// The secret that the server wants in forms.
    token: Option<&'a str>,
}

#[derive(Serialize)]
struct RunLink {
    address: &'static str,
    text: &'static str,
    detail: Option<String>,
}

impl<'a> Links<'a> {
    /// Returns the links of the run in `dir`. `smallest` is the size of its smallest run, if it has one.
    pub(crate) fn new(dir: &Path, smallest: Option<&str>) -> Links<'a> {
        let mut related = Vec::new();
        let mut add = |address, text, detail| {
            related.push(RunLink {
                address,
                text,
                detail,
            })
        };
        if let Some(size) = smallest {
            let text = "The smallest run that fails in the same way";
            add("smallest/index.html", text, Some(size.to_owned()));
        }
        if has_related(dir, ORIGINAL) {
            let changes = RunSummary::read(dir).case.unwrap_or_default().what_if;
            add(
                compare::FILE,
                "Compare both runs",
                Some(compare::question(&changes)),
            );
        }
        let is_within_run = dir.parent().is_some_and(is_run);
        if is_within_run && dir.ends_with(ORIGINAL) {
            add("../compare.html", "Compare both runs", None);
        }
        if is_within_run && dir.ends_with(SMALLEST) {
            add("../index.html", "The whole run", None);
        }
        Links {
            related,
            token: None,
        }
    }

    /// Returns the script for a page of the server with this secret.
    pub(crate) fn served(self, token: &'a str) -> String {
        Links {
            token: Some(token),
            ..self
        }
        .script()
    }

    /// Writes the script beside the page in `dir`, unless it has no links.
    pub(crate) fn write(&self, dir: &Path) -> io::Result<()> {
        if self.related.is_empty() {
            return Ok(());
        }
        folder::write(&dir.join(FILE), &self.script())
    }

    fn script(&self) -> String {
        format!("globalThis.links = {}", json(self))
    }
}

/// Links the page in `dir` and the page of the smallest run that fails in the same way, which has this size.
///
/// # Errors
/// If a file cannot be written.
pub fn link_smallest(dir: &Path, size: &str) -> io::Result<()> {
    Links::new(dir, Some(size)).write(dir)?;
    let smallest = dir.join(SMALLEST);
    Links::new(&smallest, None).write(&smallest)
}
