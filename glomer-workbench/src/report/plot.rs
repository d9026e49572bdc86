//! The common parts of the two plots over time: a panel for each function, a shared time axis, and
//! shaded periods of faults.

use std::fmt::Write;

use glomer_engine::internal::period::FaultPeriod;
use maud::{Html, html};

use super::operations::Ended;
use super::text::printable;

const STYLE: &str = include_str!("plot.css");

const WIDTH: f64 = 960.0;
const HEADER: f64 = 34.0;
const LANE: f64 = 16.0;
const PANEL: f64 = 204.0;
const TIME_AXIS: f64 = 26.0;
/// Width of the space left of the panels, for the scale and the names of faults.
const LEFT: f64 = 84.0;
const RIGHT: f64 = 18.0;
/// Heights of the name of a panel and of its labels of the time.
const NAME: f64 = 36.0;
const LABELS: f64 = 24.0;

/// Colours of the kinds of faults, in the order of their first appearance.
const FAULTS: [&str; 6] = [
    "#8B5CF6", "#EA7A17", "#0D9488", "#DB2777", "#658A0F", "#64748B",
];

/// The scale of the values in all panels.
pub(super) struct Scale {
    pub(super) low: f64,
    pub(super) high: f64,
    pub(super) is_logarithmic: bool,
}

impl Scale {
    /// Returns the position of a value between the ends, from 0 to 1.
    fn share(&self, value: f64) -> f64 {
        if self.is_logarithmic {
            (value / self.low).log(self.high / self.low)
        } else {
            (value - self.low) / (self.high - self.low)
        }
    }

    /// Returns the values with labels.
    fn labels(&self) -> Vec<f64> {
        if !self.is_logarithmic {
            return round_values(self.high, 5.0);
        }
        let [first, last] = [self.low.log10().ceil(), self.high.log10().floor()];
        let powers = first as i32..=last as i32;
        powers.map(|power| 10f64.powi(power)).collect()
    }
}

/// Returns 0 and at most `max_count` multiples of a round number, up to `high`.
fn round_values(high: f64, max_count: f64) -> Vec<f64> {
    let power = 10f64.powf((high / max_count).log10().floor());
    let steps = [1.0, 2.0, 5.0].map(|factor| factor * power);
    let step = steps.into_iter().find(|step| high / step <= max_count);
    let step = step.unwrap_or(10.0 * power);
    let count = (high / step) as usize;
    (0..=count).map(|index| index as f64 * step).collect()
}

/// The common settings of all panels.
pub(super) struct Frame<'a> {
    pub(super) title: &'a str,
    /// End of the time axis in seconds.
    pub(super) until: f64,
    pub(super) scale: Scale,
    /// The panels.
    pub(super) functions: &'a [&'a str],
    pub(super) faults: &'a [FaultPeriod],
    /// The texts of the legend, each with its symbol around the origin.
    pub(super) legend: &'a [(&'a str, Html)],
}

impl Frame<'_> {
    /// Returns the plot as a file. `content` draws a function in its panel; it gets the coordinates of
    /// a time in seconds and a value.
    pub(super) fn draw(
        &self,
        content: impl Fn(&str, &dyn Fn(f64, f64) -> (f64, f64)) -> Html,
    ) -> String {
        let kinds = self.kinds();
        let top = HEADER + LANE * kinds.len() as f64;
        let bottom = top + PANEL * self.functions.len().max(1) as f64;
        let height = bottom + TIME_AXIS;
        let tops = (0..).map(|index| top + PANEL * f64::from(index));
        let svg = html! {
            svg.glomer-plot xmlns="http://www.w3.org/2000/svg" width=(WIDTH) height=(height) viewBox={ "0 0 " (WIDTH) " " (height) } {
                style { (Html::from_already_escaped_const(STYLE)) }
                rect.paper width=(WIDTH) height=(height) {}
                text x=(LEFT) y=(HEADER / 2.0) { (self.title) }
                (self.legend())
                @for (lane, kind) in kinds.iter().enumerate() {
                    @let y = HEADER + LANE * lane as f64;
                    text x=(LEFT - 10.0) y=(y + LANE / 2.0) text-anchor="end" { (printable(kind)) }
                    (self.shading(&kinds, Some(kind), (y + 3.0, LANE - 6.0), 0.75))
                }
                @for (function, top) in self.functions.iter().zip(tops) {
                    (self.axes(function, top, &kinds))
                    (content(function, &|time, value| (self.x(time), self.y(top, value))))
                }
                @if self.functions.is_empty() {
                    text x=(WIDTH / 2.0) y=(top + PANEL / 2.0) text-anchor="middle" { "no operations" }
                }
                text x=(self.x(self.until / 2.0)) y=(bottom + 8.0) text-anchor="middle" { "time (s)" }
            }
        };
        svg.into_string()
    }

    fn x(&self, time: f64) -> f64 {
        round(LEFT + time / self.until * (WIDTH - LEFT - RIGHT))
    }

    /// Returns the height of a value in the panel with this top.
    fn y(&self, top: f64, value: f64) -> f64 {
        let share = self.scale.share(value);
        round(top + PANEL - LABELS - share * (PANEL - LABELS - NAME))
    }

    /// Returns the name, the axes and the faults of a panel.
    fn axes(&self, function: &str, top: f64, kinds: &[&str]) -> Html {
        let above = top + NAME;
        let below = top + PANEL - LABELS;
        let right = WIDTH - RIGHT;
        html! {
            text.function x=(LEFT) y=(top + 18.0) { (printable(function)) }
            @for time in round_values(self.until, 12.0) {
                @let x = self.x(time);
                line.grid x1=(x) x2=(x) y1=(above) y2=(below) {}
                text x=(x) y=(below + 12.0) text-anchor="middle" { (trim(time)) }
            }
            @for value in self.scale.labels() {
                @let y = self.y(top, value);
                line.grid x1=(LEFT) x2=(right) y1=(y) y2=(y) {}
                text x=(LEFT - 8.0) y=(y) text-anchor="end" { (trim(value)) }
            }
            path.axis d={ "M" (LEFT) " " (above) "V" (below) "H" (right) } {}
            // Several kinds of faults together are no darker than one.
            (self.shading(kinds, None, (above, below - above), 0.15 / kinds.len().max(1) as f64))
        }
    }

    /// Returns rectangles with this top and height for the faults of a kind, or for all faults.
    fn shading(
        &self,
        kinds: &[&str],
        wanted: Option<&str>,
        (y, height): (f64, f64),
        opacity: f64,
    ) -> Html {
        let faults = self.faults.iter();
        let faults = faults.filter(|fault| wanted.is_none_or(|kind| kind == fault.kind));
        html! {
            @for fault in faults {
                @let start = self.x(seconds(fault.start).clamp(0.0, self.until));
                @let stop = self.x(fault.stop.map_or(self.until, seconds).clamp(0.0, self.until));
                @let kind = kinds.iter().position(|kind| *kind == fault.kind).unwrap_or(0);
                rect x=(start) y=(y) width=((stop - start).max(1.0)) height=(height) fill=(FAULTS[kind % FAULTS.len()]) fill-opacity=(opacity) {}
            }
        }
    }

    fn kinds(&self) -> Vec<&str> {
        let mut kinds = Vec::new();
        for fault in self.faults {
            if !kinds.contains(&fault.kind.as_str()) {
                kinds.push(fault.kind.as_str());
            }
        }
        kinds
    }

    fn legend(&self) -> Html {
        let widths = self.legend.iter().map(|(text, _)| 7 * text.len() + 40);
        let mut x = WIDTH - RIGHT + 40.0 - widths.sum::<usize>() as f64;
        html! {
            @for (text, symbol) in self.legend {
                g transform={ "translate(" (x - 12.0) " " (HEADER / 2.0) ")" } { (symbol) }
                text x=(x) y=(HEADER / 2.0) { (text) }
                @let () = x += 7.0 * text.len() as f64 + 40.0;
            }
        }
    }
}

/// Draws operations with this outcome at some points. A single element keeps the page fast.
pub(super) fn points(outcome: Ended, points: impl IntoIterator<Item = (f64, f64)>) -> Html {
    let shape = match outcome {
        Ended::Ok => "h0",
        Ended::Info => "m0-4l4 7h-8z",
        Ended::Fail => "m-3-3l6 6m0-6l-6 6",
    };
    let mut path = String::new();
    for (x, y) in points {
        let _ = write!(path, "M{x} {y}{shape}");
    }
    html! { @if !path.is_empty() { path class={ "points " (outcome.name()) } d=(path) {} } }
}

/// Draws a line through some points.
pub(super) fn line(class: &str, points: impl IntoIterator<Item = (f64, f64)>) -> Html {
    let mut path = String::new();
    for (x, y) in points {
        let _ = write!(path, "{}{x} {y}", if path.is_empty() { 'M' } else { 'L' });
    }
    html! { @if !path.is_empty() { path class=(class) d=(path) {} } }
}

/// Returns a line as the symbol in a legend.
pub(super) fn line_symbol(class: &str) -> Html {
    line(class, [(-7.0, 0.0), (7.0, 0.0)])
}

pub(super) fn seconds(ns: i64) -> f64 {
    ns as f64 / 1e9
}

/// Rounds a coordinate to a tenth.
fn round(coordinate: f64) -> f64 {
    (coordinate * 10.0).round() / 10.0
}

/// Formats a number without trailing zeros.
pub(super) fn trim(figure: f64) -> String {
    let text = format!("{figure:.3}");
    text.trim_end_matches('0').trim_end_matches('.').to_string()
}
