//! The legends that say what the colours of a picture mean.

use maud::{Html, html};

/// The shape of a sample of a colour.
#[derive(Clone, Copy)]
pub(super) enum Swatch {
    Box,
    Outline,
    Line,
    Dashes,
    Arrow,
    Dot,
    Cross,
    Diamond,
}

impl Swatch {
    fn path(self) -> &'static str {
        match self {
            Self::Box => "M1 2h12v8h-12z",
            Self::Outline => "M0 1h14v10h-14zM2 3v6h10v-6z",
            Self::Line => "M0 5h14v2h-14z",
            Self::Dashes => "M0 5h4v2h-4zM7 5h4v2h-4z",
            Self::Arrow => "M0 5h4v2h-4zM6 2l8 4-8 4z",
            Self::Dot => "M3 6a4 4 0 0 0 8 0a4 4 0 0 0-8 0",
            Self::Cross => "M4 1l8 8-1.4 1.4-8-8zM12 2.4l-8 8-1.4-1.4 8-8z",
            Self::Diamond => "M7 0l6 6-6 6-6-6zM7 2l-4 4 4 4 4-4z",
        }
    }
}

/// Returns a legend. Each entry has a shape, the class of its colour in `page.css`, and a meaning.
pub(super) fn view(entries: &[(Swatch, &str, &str)]) -> Html {
    html! {
        ul.legend {
            @for (swatch, colour, meaning) in entries {
                li {
                    svg class=(colour) viewBox="0 0 14 12" aria-hidden="true" { path d=(swatch.path()) {} }
                    (meaning)
                }
            }
        }
    }
}
