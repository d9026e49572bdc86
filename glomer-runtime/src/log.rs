//! The log of a node, which the runtime writes to standard error.

pub(crate) mod line;
pub(crate) mod self_waking;
mod unhandled;

use std::fmt;
use std::str::FromStr;

pub use self::unhandled::UnhandledError;

/// The number of errors that a full log still keeps. An error decides the verdict of a test, so other
/// records never displace one.
pub(crate) const MAX_EXTRA_ERRORS: usize = 10_000;

/// A log level. Each level includes those before it.
///
/// No level hides what a test needs for its verdict: errors, caught panics, an [`UnhandledError`], and the
/// warning about a task that keeps waking itself.
///
/// A node that starts with [`run`](crate::run) reads it from the environment variable `GLOMER_LOG`:
/// `off`, `error`, `warn`, `info` or `debug`. Default: `warn`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Only those records. This level also hides the lines of [`Context::log`](crate::Context::log).
    Off,
    /// A handler panicked, or the runtime could not write a reply.
    Error,
    /// The node received something unexpected, such as a line that is not a message.
    #[default]
    Warn,
    /// The node started or ended.
    Info,
    /// The node ignored a reply, or sent an error.
    Debug,
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Off => "off",
            Self::Error => "error",
            Self::Warn => "warn",
            Self::Info => "info",
            Self::Debug => "debug",
        })
    }
}

impl FromStr for Level {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        [Self::Off, Self::Error, Self::Warn, Self::Info, Self::Debug]
            .into_iter()
            .find(|level| level.to_string() == text)
            .ok_or_else(|| {
                format!("`{text}` is not a log level; use off, error, warn, info or debug")
            })
    }
}

/// A log record.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Record {
    /// The severity.
    pub level: Level,
    /// The message.
    pub text: String,
    /// Whether a handler logged this, with [`Context::log`](crate::Context::log).
    pub is_from_handler: bool,
    /// The panic that this record reports, if a handler or its library caught the panic.
    #[doc(hidden)]
    pub caught_panic: Option<CaughtPanic>,
    /// The error that this record reports.
    #[doc(hidden)]
    pub unhandled: Option<Box<UnhandledError>>,
    /// Whether this record reports a task that keeps waking itself.
    #[doc(hidden)]
    pub is_self_waking: bool,
}

/// A panic that did not end its step, because a handler or its library caught it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CaughtPanic {
    /// The source location.
    pub place: String,
    /// The message of the panic.
    pub message: String,
}

impl CaughtPanic {
    const START: &str = "caught a panic at ";

    fn from_warning(text: &str) -> Option<CaughtPanic> {
        let (place, message) = text.strip_prefix(Self::START)?.split_once(": ")?;
        Some(CaughtPanic {
            place: place.to_owned(),
            message: message.to_owned(),
        })
    }
}

impl fmt::Display for CaughtPanic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}: {}", Self::START, self.place, self.message)
    }
}

impl Record {
    pub(crate) fn new(level: Level, text: impl fmt::Display) -> Self {
        Self {
            level,
            text: text.to_string(),
            is_from_handler: false,
            caught_panic: None,
            is_self_waking: false,
            unhandled: None,
        }
    }
}

impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_from_handler {
            return f.write_str(&self.text);
        }
        write!(f, "glomer {}: {}", self.level, self.text)
    }
}

/// Returns the first 120 bytes of a line in printable form, and the length of a longer line.
/// Drivers use it in their messages.
///
/// ```
/// use glomer_runtime::log::excerpt;
///
/// assert_eq!(excerpt(b"caf\xc3\xa9\n"), "caf\u{e9}\\n");
/// assert!(excerpt(&[b'x'; 1000]).ends_with("xxx\u{2026} (1000 bytes)"));
/// ```
pub fn excerpt(line: &[u8]) -> String {
    const LIMIT: usize = 120;
    let shown = &line[..line.len().min(LIMIT)];
    let mut text: String = String::from_utf8_lossy(shown).escape_debug().collect();
    if line.len() > LIMIT {
        text.push_str(&format!("… ({} bytes)", line.len()));
    }
    text
}
