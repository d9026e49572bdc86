//! The report of a run: the plots `latency.svg` and `rate.svg`, and the page `index.html`. The page loads
//! states, and the later messages and operations of a long run, from `messages/`.

mod clients;
pub mod compare;
mod edn_view;
mod lamport;
mod latency;
mod legend;
pub(crate) mod links;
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
use maud::{Html, html};

pub use glomer_test::internal::stored::page_input::ReportInput;
use glomer_test::internal::stored::save;

pub use self::links::link_smallest;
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
    let data = PageData::new(max_message_bytes, dir, run)?;
    let faults = run.journal.faults();
    let main_phase = &data.operations[..data.main_phase_len];
    // The plots end a little after the last operation.
    let end = run.history.0.last().map_or(0, |op| op.time);
    let until = (plot::seconds(end) * 1.01).max(1.0);
    let main_phase_end = run.main_phase_end.unwrap_or(i64::MAX);
    let plotted = &faults[..faults.partition_point(|fault| fault.start <= main_phase_end)];
    let latency = latency::svg(main_phase, plotted, until);
    let rate = rate::svg(main_phase, plotted, until);
    folder::write(&dir.join("latency.svg"), &latency)?;
    folder::write(&dir.join("rate.svg"), &rate)?;
    let shown = page::PageParts {
        data: &data.view(""),
        opening: &data.opening,
        operations: &data.operations,
        main_phase_len: data.main_phase_len,
        clients: &data.clients,
        faults,
        diagram: &data.diagram,
        latency: &latency,
        rate: &rate,
        logs: &page::tails(dir, &run.logs()?)?,
        files: &save::files_in(dir),
    };
    folder::write(&dir.join("index.html"), &screen::html(run, &shown))
}

/// What the scripts of a page show of a run.
struct PageData<'a> {
    operations: Vec<operations::Pair<'a>>,
    /// Number of operations in the main phase. The rest are probes.
    main_phase_len: usize,
    clients: clients::ClientNames,
    diagram: lamport::Diagram,
    opening: playback::Opening<'a>,
    /// The data besides the messages, as JSON.
    scene: String,
}

impl<'a> PageData<'a> {
    /// Also writes the files that the scripts load to `dir`, which has the logs.
    fn new(max_message_bytes: u64, dir: &Path, run: &ReportInput<'a>) -> io::Result<PageData<'a>> {
        let mut operations = operations::operations(run.history);
        let main_phase_len = operations.len();
        operations.extend(operations::operations(run.probes));

        let diagram = lamport::diagram(run, max_message_bytes, |name, part| {
            write_part(dir, name, part)
        })?;
        // Without an error, the explanation has read all messages, too.
        run.journal.readable()?;

        let opening = playback::Opening::new(dir, run, &diagram)?;
        let clients = clients::ClientNames::new(&operations, run.journal);
        let scene = playback::scene(dir, run, &operations, &clients, &diagram, &opening)?;
        Ok(PageData {
            operations,
            main_phase_len,
            clients,
            diagram,
            opening,
            scene,
        })
    }

    /// Returns the elements with the data, whose ids have this prefix.
    fn view(&self, prefix: &str) -> Html {
        html! {
            (self.diagram.data(prefix))
            script id={ (prefix) "scene" } type="application/json" { (Html::from_already_escaped(self.scene.clone())) }
        }
    }
}

/// Writes a file that the page in `dir` loads.
fn write_part(dir: &Path, name: &str, content: &str) -> io::Result<()> {
    folder::make_dir(&dir.join(PARTS))?;
    folder::write(&dir.join(PARTS).join(name), content)
}
