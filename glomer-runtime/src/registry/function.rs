//! Annotated functions, as the attributes describe them.

use std::fmt;
use std::time::Duration;

use crate::core::{Annotated, Origin, OriginKind};
use crate::dispatch::{Call, Tick};
use crate::hooks::Show;

/// The position of a function in the source code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Location {
    /// The path of the file as the compiler got it.
    pub file: &'static str,
    /// The line, counted from 1.
    pub line: u32,
}

impl Location {
    /// Returns the position of the caller: in the expansion of an attribute, that of the attribute.
    #[track_caller]
    pub const fn here() -> Self {
        let caller = std::panic::Location::caller();
        Self {
            file: caller.file(),
            line: caller.line(),
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

/// The senders whose messages a handler accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Senders {
    /// Clients, nodes and services.
    Any,
    /// The nodes of the cluster: `from = nodes`.
    Nodes,
    /// The node itself: `from = self`.
    Itself,
}

/// The time between two runs of a periodic function.
#[derive(Debug)]
pub enum Period<S> {
    /// A literal without jitter.
    Fixed(Duration),
    /// Returns the period and the maximum jitter.
    Computed(fn(&S) -> (Duration, Duration)),
}

/// A function annotated with `#[handler]`.
pub struct Handler<S: 'static> {
    /// The `type` of the messages that it handles.
    pub message: &'static str,
    /// The senders that it accepts.
    pub from: Senders,
    /// The name of the function.
    pub name: &'static str,
    /// The position of the function.
    pub location: Location,
    /// Writes the state as text; `None` if its type has no way.
    pub show: Option<Show<S>>,
    /// Reads the parameters, calls the function and sends the reply.
    pub run: fn(Call<'_, S>),
}

impl<S> Annotated for Handler<S> {
    fn origin(&self) -> Origin {
        let Location { file, line } = self.location;
        let kind = OriginKind::Handler(self.name);
        Origin { kind, file, line }
    }
}

impl<S> fmt::Display for Handler<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.origin().fmt(f)
    }
}

impl<S> fmt::Debug for Handler<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A function annotated with `#[every]`.
pub struct Every<S: 'static> {
    /// The name of the function.
    pub name: &'static str,
    /// The position of the function.
    pub location: Location,
    /// The period between two runs.
    pub period: Period<S>,
    /// Writes the state as text; `None` if its type has no way.
    pub show: Option<Show<S>>,
    /// Calls the function.
    pub run: fn(Tick<'_, S>),
}

impl<S> Annotated for Every<S> {
    fn origin(&self) -> Origin {
        let Location { file, line } = self.location;
        let kind = OriginKind::Periodic(self.name);
        Origin { kind, file, line }
    }
}

impl<S> fmt::Display for Every<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.origin().fmt(f)
    }
}

impl<S> fmt::Debug for Every<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
