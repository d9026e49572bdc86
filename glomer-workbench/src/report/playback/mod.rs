//! The player of a page, and the panes that follow its moment: the timeline, the film of the cluster, the
//! path of a value, the operations of clients, and the details of an event.
//!
//! This module has their HTML. The scripts beside it draw them from the messages of the
//! [diagram](super::lamport) and from the [`scene()`].

mod changed_fields;
mod labels;
mod logs;
mod opening;
mod scene;
mod states;

use maud::{Html, html};

pub(super) use self::changed_fields::anchor as step_anchor;
pub(super) use self::opening::Opening;
pub(super) use self::scene::scene;
use super::legend::{self, Swatch};

/// The scripts of the player.
pub(super) const SCRIPT: &str = concat!(
    include_str!("stage.js"),
    include_str!("journey.js"),
    include_str!("operations.js"),
    include_str!("bars.js"),
    include_str!("timeline.js"),
    include_str!("state.js"),
    include_str!("changed_fields.js"),
    include_str!("repeat.js"),
    include_str!("inspector.js"),
    include_str!("film.js"),
    include_str!("player.js"),
);
pub(super) const STYLE: &str = include_str!("playback.css");

const SVG: &str = "http://www.w3.org/2000/svg";

/// Returns the timeline with the buttons of the player. `marked` says what its orange marks mean.
pub(super) fn controls(marked: &str) -> Html {
    html! {
        div.controls {
            div.buttons {
                button type="button" name="back" title="Previous event (Left arrow)" { "‹" }
                button type="button" name="play" title="Play or pause (Space)" { "Play" }
                button type="button" name="on" title="Next event (Right arrow)" { "›" }
            }
            select name="speed" aria-label="Speed" title="Speed" {
                option value="0.25" { "¼×" }
                @for speed in [1, 4, 16, 64] { option value=(speed) selected[speed == 1] { (speed) "×" } }
            }
            output.now {}
            div.buttons.zoom {
                button type="button" name="out" title="Zoom out (-)" { "–" }
                button type="button" name="in" title="Zoom in (+, the wheel, or drag along the times)" { "+" }
                button type="button" name="whole" title="Show the whole run (0)" { "Whole run" }
            }
            (legend::view(&[
                (Swatch::Box, "ok", "ok"),
                (Swatch::Box, "info", "unknown"),
                (Swatch::Box, "fail", "failed"),
                (Swatch::Box, "nemesis", "fault"),
                (Swatch::Dot, "cited", marked),
            ]))
            p.notice role="status" {}
            div.timeline tabindex="0" role="slider" aria-label="Timeline" { svg xmlns=(SVG) {} }
        }
    }
}

/// Returns the picture of the cluster.
pub(super) fn stage() -> Html {
    html! { svg.stage xmlns=(SVG) role="group" aria-label="The cluster at the selected moment" {} }
}

/// Returns the legend of [`stage`], and its filter. `marked` says what orange messages mean.
pub(super) fn stage_legend(marked: &str) -> Html {
    let legend = legend::view(&[
        (Swatch::Dot, "server", "between nodes"),
        (Swatch::Dot, "client", "client"),
        (Swatch::Dot, "fail", "error"),
        (Swatch::Cross, "fail", "dropped"),
        (Swatch::Dot, "cited", marked),
        (Swatch::Dashes, "fail", "partitioned link"),
        (Swatch::Dashes, "nemesis", "held link"),
        (Swatch::Arrow, "fail", "blocked only this way"),
        (Swatch::Box, "ok", "has the followed value"),
    ]);
    html! { (legend) label.only-followed hidden { input type="checkbox" checked; span {} } }
}

/// Returns the field for the value to follow.
pub(super) fn follow() -> Html {
    html! {
        form.follow {
            input type="search" name="value" placeholder="A value, such as 42" aria-label="Follow a value";
            button { "Follow" }
        }
    }
}

/// Returns the box for the path of the followed value.
pub(super) fn followed() -> Html {
    html! {
        div.followed {
            output {}
            figure.journey hidden tabindex="0" aria-label="The path of the value" {}
            (legend::view(&[
                (Swatch::Line, "ok", "has the value"),
                (Swatch::Line, "client", "from a client"),
                (Swatch::Cross, "fail", "dropped"),
            ]))
        }
    }
}

/// Returns the box for the details of the selected moment.
pub(super) fn inspector() -> Html {
    html! {
        div.inspector {
            div.operation-now {}
            div.event {}
            details.changes hidden { summary { "What if …" } div {} }
            div.node hidden {
                div.title {
                    h2 {}
                    span.tag.condition {}
                    select aria-label="Node" { option value="" { "node of the event" } }
                }
                div.changed-now {}
                div.changed-by {}
                p.stateless {}
                div.state-now {}
                div.log-now {}
                div.node-now {}
            }
        }
    }
}

/// Returns the box for the operations of clients as bars.
pub(super) fn bars() -> Html {
    html! {
        div.scroll.bars tabindex="0" aria-label="Operations of clients" {
            div.processes {}
            svg.operations xmlns=(SVG) {}
        }
        div.status {
            (legend::view(&[
                (Swatch::Box, "ok", "ok"),
                (Swatch::Box, "info", "unknown"),
                (Swatch::Box, "fail", "failed"),
                (Swatch::Outline, "conflict", "conflict"),
                (Swatch::Outline, "cited", "in Why"),
            ]))
            span.lack {}
            label.only-key hidden { input type="checkbox" checked; span {} }
        }
    }
}
