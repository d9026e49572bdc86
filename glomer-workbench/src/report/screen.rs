//! `index.html`: one screen with the timeline, the explanation, a main pane with tabs, and the details of
//! the selected moment.

use glomer_test::internal::stored::page_input::ReportInput;
use maud::{DOCTYPE, Html, html};

use super::page::{self, PageParts};
use super::{STYLE, lamport, links, playback, why};

/// The scripts of this page alone. The last one needs all others.
pub(super) const SCRIPT: &str = include_str!("page.js");
pub(super) const START: &str = include_str!("start.js");
const SCREEN_STYLE: &str = include_str!("screen.css");

/// Policy of all pages. They load only messages, so that the texts of nodes cannot load anything.
pub(super) const POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline' 'self' file:";

/// The meaning of orange.
const CITED: &str = "in Why";

/// A tab of the main pane.
struct Tab {
    name: &'static str,
    title: &'static str,
    /// Ids of the sections that the tab shows.
    sections: Vec<&'static str>,
    /// Whether the tab has nothing to select, and so takes the room of the details.
    is_wide: bool,
}

/// Returns the page.
pub(super) fn html(run: &ReportInput<'_>, shown: &PageParts<'_>) -> String {
    let verdict = run.verdict();
    let what_if = run.is_what_if.then_some(", what if");
    let name = format!("{}{}", run.workload, what_if.unwrap_or_default());
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta http-equiv="Content-Security-Policy" content=(POLICY);
                title { (name) ": " (verdict) " · glomer" }
                style { (Html::from_already_escaped_const(STYLE)) (Html::from_already_escaped_const(playback::STYLE)) (Html::from_already_escaped_const(SCREEN_STYLE)) }
            }
            body {
                header class=(verdict) data-caveat[run.results.caveat.is_some()] {
                    p.brand { "glomer" }
                    h1 { (name) " " span.badge { (verdict) } }
                    p.closing {
                        @if run.is_running { "This run has not ended yet." }
                        @else { (run.closing()) }
                    }
                    (keys())
                }
                main {
                    section #time { (playback::controls(CITED)) }
                    (panes(run, shown))
                }
                (shown.data)
                script src=(links::FILE) {}
                script {
                    (Html::from_already_escaped_const(SCRIPT))
                    @for script in [lamport::READER, lamport::SCRIPT, playback::SCRIPT, START] { (Html::from_already_escaped_const(script)) }
                }
            }
        }
    };
    page.into_string()
}

fn keys() -> Html {
    let keys = [
        ("← →", "Previous or next event"),
        ("↑ ↓", "The same, within the shown lanes"),
        ("Shift ← →", "Where the message was sent, or ended"),
        ("Home End", "First or last event"),
        ("N n", "Previous or next marked message"),
        ("+ - 0", "Zoom in, zoom out, or show the whole run"),
        ("Space", "Play or pause"),
    ];
    html! {
        details.menu.keys {
            summary { "Keys" }
            dl {
                @for (names, action) in keys {
                    dt { @for name in names.split(' ') { kbd { (name) } } }
                    dd { (action) }
                }
            }
        }
    }
}

fn panes(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Html {
    let sections = sections(run, shown);
    let tabs = tabs(&sections);
    let has_traceback = shown.logs.iter().any(|log| log.is_traceback_of(run.exited));
    let wanted = if has_traceback && run.failed.is_none() {
        Some("logs")
    } else {
        shown.opening.tab
    };
    let first = tabs
        .iter()
        .find(|tab| Some(tab.name) == wanted)
        .unwrap_or(&tabs[0]);
    html! {
        div.panes.wide[first.is_wide] {
            div.side {
                section #why { (why::view(run, shown)) }
                @if !shown.diagram.is_empty() {
                    section #follow {
                        h2 { "Follow a value" }
                        (playback::follow())
                        (playback::followed())
                    }
                }
            }
            div.main {
                nav {
                    @for tab in &tabs {
                        a href={ "#" (tab.name) } data-shows=(tab.sections.join(" ")) data-wide[tab.is_wide]
                            aria-current=[(tab.name == first.name).then_some("page")] { (tab.title) }
                    }
                }
                div.sections {
                    noscript { p.note { "The diagrams need JavaScript. The tables follow." } }
                    @for (id, content) in &sections {
                        section id=(id) hidden[!first.sections.contains(id)] { (content) }
                    }
                }
                section #selected aria-label="The selected event" { (playback::inspector()) }
            }
        }
    }
}

/// Returns the sections of the main pane that are not empty, with their ids.
fn sections(run: &ReportInput<'_>, shown: &PageParts<'_>) -> Vec<(&'static str, Html)> {
    let mut sections = Vec::new();
    if !shown.operations.is_empty() {
        sections.push(("operations", playback::bars()));
    }
    if !shown.diagram.is_empty() {
        sections.push(("messages", shown.diagram.view()));
        let film = html! { (playback::stage()) div.status { (playback::stage_legend(CITED)) } };
        sections.push(("film", film));
    }
    if !run.history.0.is_empty() || !run.probes.0.is_empty() {
        sections.push(("history", page::history(run, shown)));
    }
    sections.push(("overview", page::overview(run, shown)));
    let plotted = &shown.operations[..shown.main_phase_len];
    if plotted.iter().any(|pair| pair.completion.is_some()) {
        let latency = page::plot("Latency", "latency.svg", shown.latency);
        let rate = page::plot("Rate", "rate.svg", shown.rate);
        sections.extend([("latency", latency), ("rate", rate)]);
    }
    if !shown.faults.is_empty() {
        sections.push(("faults", page::faults(run, shown)));
    }
    sections.push(("results", page::results(run, shown.clients)));
    sections.push(("logs", page::logs(shown.logs, run.exited)));
    sections
}

/// Returns the tabs for these sections.
fn tabs(sections: &[(&'static str, Html)]) -> Vec<Tab> {
    let has = |wanted: &str| sections.iter().any(|(id, _)| *id == wanted);
    let below_bars = if has("messages") {
        "messages"
    } else {
        "history"
    };
    let tabs = [
        ("messages", "Messages", vec!["messages"], false),
        (
            "operations",
            "Operations",
            vec!["operations", below_bars],
            false,
        ),
        ("film", "Film", vec!["film"], false),
        ("history", "History", vec!["history"], false),
        ("overview", "Overview", vec!["overview"], true),
        ("plots", "Plots", vec!["latency", "rate"], true),
        ("faults", "Faults", vec!["faults"], true),
        ("results", "Results", vec!["results"], true),
        ("logs", "Node logs", vec!["logs"], true),
    ];
    let tabs = tabs
        .into_iter()
        .map(|(name, title, sections, is_wide)| Tab {
            name,
            title,
            sections,
            is_wide,
        });
    tabs.filter(|tab| has(tab.sections[0])).collect()
}
