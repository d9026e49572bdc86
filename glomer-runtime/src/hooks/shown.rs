//! Shows the state of a node as text, if its type allows it.
//!
//! An attribute cannot see the traits of a type. As for aliases (`registry/alias.rs`), the compiler finds
//! out: [`Type`] has an inherent constant for a type that can be shown in a certain way. The
//! constants of [`AnyText`] apply to all others.

use std::fmt;
use std::io::{self, Write};

use serde::Serialize;

use crate::panic;
use crate::registry::Type;

/// Writes a state as text.
pub type Show<S> = fn(&S, &mut dyn Write) -> io::Result<()>;

/// The ways to show a type: none for most.
pub trait AnyText<S> {
    /// How to show a type that is `Debug`.
    const BY_DEBUG: Option<Show<S>> = None;
    /// How to show a type that is `Serialize`.
    const BY_SERIALIZE: Option<Show<S>> = None;
}

impl<S> AnyText<S> for Type<S> {}

impl<S: fmt::Debug> Type<S> {
    /// On one line. The report breaks it to fit.
    pub const BY_DEBUG: Option<Show<S>> = Some(|state, text| write!(text, "{state:?}"));
}

impl<S: Serialize> Type<S> {
    /// As JSON.
    pub const BY_SERIALIZE: Option<Show<S>> =
        Some(|state, text| Ok(serde_json::to_writer(text, state)?));
}

/// Returns how to show a type, or `None` if there is no way.
#[doc(hidden)]
#[macro_export]
macro_rules! __as_text {
    ($ty:ty) => {{
        #[allow(unused_imports)]
        use $crate::__private::AnyText as _;
        match $crate::__private::Type::<$ty>::BY_DEBUG {
            None => $crate::__private::Type::<$ty>::BY_SERIALIZE,
            by_debug => by_debug,
        }
    }};
}

/// A state as text.
pub(crate) struct Shown {
    pub(crate) text: String,
    pub(crate) is_truncated: bool,
}

impl Shown {
    /// Returns a state as text. After `limit` bytes, the text ends with `…`.
    pub(crate) fn new(show: &dyn Fn(&mut dyn Write) -> io::Result<()>, limit: usize) -> Shown {
        let mut text = Text {
            limit,
            ..Text::default()
        };
        let shown = panic::catch(|| show(&mut text));
        let mut said = text.start();
        let is_truncated = !matches!(shown, Ok(Ok(())));
        match shown {
            Ok(Ok(())) => {}
            Ok(Err(_)) if text.is_truncated => said.push('…'),
            Ok(Err(error)) => said += &format!("… ({error})"),
            Err(report) => {
                let report = report.lines().next().unwrap_or_default();
                said += &format!("… ({report})");
            }
        }
        Shown {
            text: said,
            is_truncated,
        }
    }
}

/// The beginning of a string. It accepts no more than that, so that a large state takes no longer.
#[derive(Default)]
struct Text {
    bytes: Vec<u8>,
    limit: usize,
    is_truncated: bool,
}

impl Text {
    /// Returns the text, without half a character at the end.
    fn start(&mut self) -> String {
        let bytes = std::mem::take(&mut self.bytes);
        String::from_utf8(bytes).unwrap_or_else(|error| {
            let whole = error.utf8_error().valid_up_to();
            String::from_utf8_lossy(&error.as_bytes()[..whole]).into_owned()
        })
    }
}

impl Write for Text {
    fn write(&mut self, more: &[u8]) -> io::Result<usize> {
        let taken = more.len().min(self.limit - self.bytes.len());
        self.bytes.extend_from_slice(&more[..taken]);
        self.is_truncated |= taken < more.len();
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
