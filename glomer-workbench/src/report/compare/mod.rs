//! Shows two runs side by side in one player, from their first difference on.
//!
//! The page has the data of both reports, and loads further messages from the folders of the runs.

mod difference;

use std::path::Path;
use std::{fs, io};

use glomer_checkers_core::internal::listed;
use glomer_engine::faults::MessageChange;
use glomer_test::internal::stored::folder;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use serde::Deserialize;

use super::stored::data;
use super::{ReportInput, STYLE, lamport, playback};

/// Name of the page, beside the run with changed messages.
pub(crate) const FILE: &str = "compare.html";
/// Name of the folder with the original run, within the folder of the changed run.
pub(crate) const ORIGINAL: &str = "original";

const SCRIPT: &str = include_str!("compare.js");
const COMPARE_STYLE: &str = include_str!("compare.css");
/// Names of the data on a page. The new page adds a prefix for each run.
const DATA: [&str; 3] = ["messages-head", "messages-part", "scene"];
const PREFIXES: [&str; 2] = ["left-", "right-"];
/// The meaning of orange.
const DIFFERENCE: &str = "first difference";

/// One of the two runs.
#[derive(Clone, Copy, Debug)]
pub struct ComparedRun<'a> {
    /// Name of the run for the user.
    pub name: &'a str,
    /// The data from which its page was written.
    pub input: &'a ReportInput<'a>,
    /// Folder with the page of the run.
    pub dir: &'a Path,
    /// Address of that folder relative to the new page, with a slash at its end.
    pub address: &'a str,
}

/// The data about a run on its page.
#[derive(Deserialize)]
struct About {
    workload: String,
    verdict: String,
    reason: Option<String>,
    warnings: Vec<String>,
}

/// Writes the page that compares the run in `dir`, which has changed messages, with the original
/// run in its folder [`ORIGINAL`]. Links the page with those of the runs. `warning` says why the
/// original run is not the expected one. Returns the first difference in a sentence.
///
/// # Errors
/// If a page cannot be read or written.
pub(crate) fn write(
    dir: &Path,
    [original, changed]: &[ReportInput<'_>; 2],
    changes: &[MessageChange],
    warning: Option<&str>,
) -> io::Result<String> {
    let original_dir = dir.join(ORIGINAL);
    let runs = [
        ComparedRun {
            name: "Original run",
            input: original,
            dir: &original_dir,
            address: "original/",
        },
        ComparedRun {
            name: "Changed run",
            input: changed,
            dir,
            address: "",
        },
    ];
    let question = question(changes);
    let (page, difference) = page_of(&question, &runs, warning)?;
    folder::write(&dir.join(FILE), &page)?;
    for (dir, address) in [(dir, FILE), (&original_dir, "../compare.html")] {
        let link = html! { p { (question) " " a href=(address) { "Compare both runs" } } };
        super::add_link(dir, &link.into_string())?;
    }
    Ok(difference)
}

/// Describes the changes as a question.
pub(crate) fn question(changes: &[MessageChange]) -> String {
    let changes = changes.iter().map(|change| {
        let MessageChange {
            from, to, number, ..
        } = change;
        let fate = change.fate.as_participle();
        format!("message {number} from {from} to {to} had {fate}")
    });
    let changes: Vec<String> = changes.collect();
    let changes: Vec<&str> = changes.iter().map(String::as_str).collect();
    format!("What if {}?", listed(&changes))
}

/// Returns the page that shows these runs under a title.
///
/// # Errors
/// If the page of a run cannot be read.
pub fn page(title: &str, runs: [ComparedRun<'_>; 2]) -> io::Result<String> {
    page_of(title, &runs, None).map(|(page, _)| page)
}

/// Returns the page of a run, and the data on it under the names in [`DATA`].
fn data_of(run: &ComparedRun<'_>) -> io::Result<[String; 3]> {
    let html = fs::read_to_string(run.dir.join("index.html"))
        .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", run.name)))?;
    let found = DATA.map(|name| data(&html, name).map(str::to_owned));
    let [Some(head), Some(part), Some(scene)] = found else {
        return Err(io::Error::other(format!(
            "{}: the page lacks its data",
            run.name
        )));
    };
    Ok([head, part, scene])
}

/// Returns the page and its sentence on the first difference.
fn page_of(
    title: &str,
    runs: &[ComparedRun<'_>; 2],
    warning: Option<&str>,
) -> io::Result<(String, String)> {
    let data = [data_of(&runs[0])?, data_of(&runs[1])?];
    let difference = difference::first(runs)?;
    let step = difference.as_ref().map(|difference| difference.step);
    let steps = (difference.as_ref()).map(|first| format!("{} {}", first.steps[0], first.steps[1]));
    let said = difference.map_or_else(
        || "Both runs have the same messages.".to_owned(),
        |difference| difference.text,
    );
    let mut headings = Vec::new();
    let mut workloads = Vec::new();
    for (run, [.., scene]) in runs.iter().zip(&data) {
        let about: About = serde_json::from_str(scene).map_err(io::Error::other)?;
        headings.push(heading(run, &about));
        workloads.push(about.workload);
    }
    workloads.dedup();
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta http-equiv="Content-Security-Policy" content=(super::screen::POLICY);
                title { (title) " · glomer" }
                style { (PreEscaped(STYLE)) (PreEscaped(playback::STYLE)) (PreEscaped(COMPARE_STYLE)) }
            }
            body {
                header {
                    p.brand { "glomer: two runs of " (workloads.join(" and ")) }
                    h1 { (title) }
                }
                main {
                    noscript { p.note { "This page needs JavaScript." } }
                    @if let Some(warning) = warning { p.problem { (warning) } }
                    section.compare hidden data-difference=[steps] {
                        p.difference {
                            (said)
                            @if let Some(step) = step { " " a href={ "#moment-" (step) } { "Show it" } }
                        }
                        div.films {
                            @for heading in &headings { div.film { (heading) (playback::stage()) } }
                        }
                        (playback::stage_legend(DIFFERENCE))
                        (playback::controls(DIFFERENCE))
                        (playback::follow())
                        div.details {
                            @for _ in &headings { div { (playback::followed()) (playback::inspector()) } }
                        }
                    }
                }
                @for (prefix, data) in PREFIXES.iter().zip(&data) {
                    @for (name, json) in DATA.iter().zip(data) {
                        script id={ (prefix) (name) } type="application/json" { (PreEscaped(json)) }
                    }
                }
                script { (PreEscaped(lamport::READER)) (PreEscaped(playback::SCRIPT)) (PreEscaped(SCRIPT)) }
            }
        }
    };
    Ok((page.into_string(), said))
}

fn heading(run: &ComparedRun<'_>, about: &About) -> Markup {
    html! {
        div class=(about.verdict) data-folder=(run.address) {
            h2 { a href={ (run.address) "index.html" } { (run.name) } " " span.badge { (about.verdict) } }
            p.reason { @if let Some(reason) = &about.reason { (reason) } }
            @for warning in &about.warnings { p.warning { "Warning: " (warning) } }
        }
    }
}
