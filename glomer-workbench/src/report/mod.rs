//! The report of a run: the plots `latency.svg` and `rate.svg`, and the page `index.html`. The page loads
//! states, and the later messages and operations of a long run, from `messages/`.

mod clients;
pub mod compare;
mod edn_view;
mod lamport;
mod latency;
mod legend;
mod operations;
mod page;
mod playback;
mod plot;
mod rate;
mod screen;
pub mod store;
pub mod stored;
mod text;
mod why;

use std::io;
use std::path::Path;

use glomer_test::internal::stored::folder;
use glomer_test::internal::stored::page_input::PageWriter;

pub use glomer_test::internal::stored::page_input::ReportInput;
use glomer_test::internal::stored::save;

pub(crate) use self::text::address;

// A failing test of a program that has this module also gets its page.
inventory::submit! { PageWriter { write, link_smallest } }

/// Styles of all pages.
pub(crate) const STYLE: &str = include_str!("page.css");

/// The folder with the files that the page loads.
pub(crate) const PARTS: &str = "messages";

/// Writes the report of a run to the directory `dir`, which exists and has the logs.
///
/// The size of each file has a limit, and a file says what it leaves out. The page needs no other
/// files except those in `messages/`.
///
/// # Errors
/// If a file cannot be written, or an existing log cannot be read.
pub fn write(dir: &Path, run: &ReportInput<'_>) -> io::Result<()> {
    write_within(lamport::MAX_BYTES, dir, run)
}

/// Writes the report like [`write`]. The files with messages have at most this size in bytes,
/// approximately.
///
/// # Errors
/// If a file cannot be written, or an existing log cannot be read.
pub fn write_within(max_message_bytes: u64, dir: &Path, run: &ReportInput<'_>) -> io::Result<()> {
    let faults = run.journal.faults();
    let failed = run.failed.as_ref();
    let mut operations = operations::operations(run.history);
    let main_phase_len = operations.len();
    operations.extend(operations::operations(run.probes));
    // The plots end a little after the last operation.
    let end = run.history.0.last().map_or(0, |op| op.time);
    let until = (plot::seconds(end) * 1.01).max(1.0);
    let reasons = run.results.why.reasons();
    let diagram = lamport::diagram(
        run.journal,
        faults,
        reasons,
        &run.sliced,
        failed,
        max_message_bytes,
        |name, part| write_part(dir, name, part),
    )?;
    // Without an error, the explanation has read all messages, too.
    run.journal.readable()?;
    let main_phase_end = run.main_phase_end.unwrap_or(i64::MAX);
    let plotted = &faults[..faults.partition_point(|fault| fault.start <= main_phase_end)];
    let latency = latency::svg(&operations[..main_phase_len], plotted, until);
    let rate = rate::svg(&operations[..main_phase_len], plotted, until);
    folder::write(&dir.join("latency.svg"), &latency)?;
    folder::write(&dir.join("rate.svg"), &rate)?;
    let opening = playback::Opening::new(dir, run, &diagram)?;
    let clients = clients::ClientNames::new(&operations, run.journal);
    let scene = playback::scene(dir, run, &operations, &clients, faults, &diagram, &opening)?;
    let shown = page::PageParts {
        scene: &scene,
        opening: &opening,
        operations: &operations,
        main_phase_len,
        clients: &clients,
        faults,
        diagram: &diagram,
        latency: &latency,
        rate: &rate,
        logs: &page::tails(dir, &run.logs()?)?,
        files: &save::files_in(dir),
    };
    folder::write(&dir.join("index.html"), &screen::html(run, &shown))
}

/// Writes a file that the page in `dir` loads.
fn write_part(dir: &Path, name: &str, content: &str) -> io::Result<()> {
    folder::make_dir(&dir.join(PARTS))?;
    folder::write(&dir.join(PARTS).join(name), content)
}

/// Links the page in `dir` and the page of the smallest run that fails in the same way, in `smallest`
/// beneath it.
///
/// # Errors
/// If the page cannot be read or written.
pub fn link_smallest(dir: &Path, size: &str) -> io::Result<()> {
    let size = maud::html! { (size) }.into_string();
    add_link(
        dir,
        &format!(
            "<p class=\"smallest\"><a href=\"smallest/index.html\">The smallest run that fails in \
             the same way</a>: {size}</p>"
        ),
    )?;
    add_link(
        &dir.join("smallest"),
        "<p><a href=\"../index.html\">The whole run</a></p>",
    )
}

/// Puts a paragraph with a link at the start of the page in `dir`.
pub(crate) fn add_link(dir: &Path, link: &str) -> io::Result<()> {
    const MAIN: &str = "<main>";
    let page = dir.join("index.html");
    let Some(html) = folder::read(dir, "index.html")? else {
        return Ok(());
    };
    // Remove the link of an earlier run.
    let Some((head, rest)) = html.split_once(MAIN) else {
        return Ok(());
    };
    let rest = match rest.strip_prefix("<p class=\"smallest\">") {
        Some(old) => old.split_once("</p>").map_or(old, |(_, rest)| rest),
        None => rest,
    };
    folder::write(&page, &format!("{head}{MAIN}{link}{rest}"))
}
