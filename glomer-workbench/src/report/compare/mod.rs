//! Shows two runs side by side in one player, from their first difference on.
//!
//! The page has the data of both reports, and loads further messages from the folders of the runs.

mod difference;

use std::io;
use std::path::Path;

use glomer_checkers_core::internal::listed;
use glomer_engine::faults::MessageChange;
use glomer_test::internal::stored::folder;
use maud::{DOCTYPE, Html, html};

use super::{PageData, ReportInput, STYLE, lamport, links, playback};

/// Name of the page, beside the run with changed messages.
pub(crate) const FILE: &str = "compare.html";
/// Name of the folder with the original run, within the folder of the changed run.
pub(crate) const ORIGINAL: &str = "original";

const SCRIPT: &str = include_str!("compare.js");
const COMPARE_STYLE: &str = include_str!("compare.css");
/// The prefixes of the ids of the runs' data.
const PREFIXES: [&str; 2] = ["left-", "right-"];
/// The meaning of orange.
const DIFFERENCE: &str = "first difference";

/// One of the two runs.
#[derive(Clone, Copy, Debug)]
pub struct ComparedRun<'a> {
    /// Name of the run for the user.
    pub name: &'a str,
    /// The data of the run.
    pub input: &'a ReportInput<'a>,
    /// Folder with the logs of the run. It gets the files that the page loads.
    pub dir: &'a Path,
    /// Address of that folder relative to the new page, with a slash at its end.
    pub address: &'a str,
}

/// Writes the page that compares the run in `dir`, which has changed messages, with the original
/// run in its folder [`ORIGINAL`]. `warning` says why the
/// original run is not the expected one. Returns the first difference in a sentence.
///
/// # Errors
/// If a run cannot be read, or a file cannot be written.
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
/// If a run cannot be read, or a file cannot be written.
pub fn page(title: &str, runs: [ComparedRun<'_>; 2]) -> io::Result<String> {
    page_of(title, &runs, None).map(|(page, _)| page)
}

/// Returns the page and its sentence on the first difference.
fn page_of(
    title: &str,
    runs: &[ComparedRun<'_>; 2],
    warning: Option<&str>,
) -> io::Result<(String, String)> {
    let mut data = Vec::new();
    for (run, prefix) in runs.iter().zip(PREFIXES) {
        data.push(PageData::new(lamport::MAX_BYTES, run.dir, run.input)?.view(prefix));
    }
    let difference = difference::first(runs)?;
    let step = difference.as_ref().map(|difference| difference.step);
    let steps = (difference.as_ref()).map(|first| format!("{} {}", first.steps[0], first.steps[1]));
    let said = match difference {
        Some(difference) => difference.text,
        None if runs[0].input.journal.count() == 0 => {
            "Neither run has messages to compare.".to_owned()
        }
        None => "Both runs have the same messages.".to_owned(),
    };
    let mut workloads = runs.map(|run| run.input.workload.name()).to_vec();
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
                style { (Html::from_already_escaped_const(STYLE)) (Html::from_already_escaped_const(playback::STYLE)) (Html::from_already_escaped_const(COMPARE_STYLE)) }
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
                            @for run in runs { div.film { (heading(run)) (playback::stage()) } }
                        }
                        (playback::stage_legend(DIFFERENCE))
                        (playback::controls(DIFFERENCE))
                        (playback::follow())
                        div.details {
                            @for _ in runs { div { (playback::followed()) (playback::inspector()) } }
                        }
                    }
                }
                @for data in &data { (data) }
                script src=(links::FILE) {}
                script { (Html::from_already_escaped_const(lamport::READER)) (Html::from_already_escaped_const(playback::SCRIPT)) (Html::from_already_escaped_const(SCRIPT)) }
            }
        }
    };
    Ok((page.into_string(), said))
}

fn heading(run: &ComparedRun<'_>) -> Html {
    let results = run.input.results;
    let verdict = run.input.verdict();
    html! {
        div class=(verdict) data-caveat[results.caveat.is_some()] data-folder=(run.address) {
            h2 { a href={ (run.address) "index.html" } { (run.name) } " " span.badge { (verdict) } }
            p.reason {
                @if results.caveat.is_some() { (run.input.closing()) }
                @else if let Some(reason) = results.why.reasons().first() { (reason.headline()) }
            }
            @for warning in &results.warnings { p.warning { "Warning: " (warning) } }
        }
    }
}
