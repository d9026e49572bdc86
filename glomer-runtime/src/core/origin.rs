//! The user's function to which a step or a task belongs.

use std::fmt;

/// An annotated function or a spawned task, with its source location.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Origin {
    pub(crate) kind: OriginKind,
    pub(crate) file: &'static str,
    pub(crate) line: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OriginKind {
    Handler(&'static str),
    Periodic(&'static str),
    /// With the name of the function that spawned it.
    Task(Option<&'static str>),
}

/// An annotated function.
pub(crate) trait Annotated {
    fn origin(&self) -> Origin;
}

impl OriginKind {
    pub(crate) fn name(self) -> Option<&'static str> {
        match self {
            OriginKind::Handler(name) | OriginKind::Periodic(name) => Some(name),
            OriginKind::Task(spawner) => spawner,
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            OriginKind::Handler(name) => write!(f, "handler `{name}`")?,
            OriginKind::Periodic(name) => write!(f, "`{name}`")?,
            OriginKind::Task(_) => f.write_str("task spawned")?,
        }
        write!(f, " at {}:{}", self.file, self.line)
    }
}
