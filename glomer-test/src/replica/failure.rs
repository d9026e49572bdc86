//! A failed check of replicas.

#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub(super) kind: Kind,
    pub(super) headline: String,
    /// Values as text, each after the name of its replica.
    pub(super) values: Vec<(String, String)>,
}

/// What a smaller run and a shorter list must keep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The library or `check_value` panicked at this source location.
    Panic(String),
    /// The adapter breaks the rules of the trait.
    Adapter,
    /// The same edits gave different values.
    Differs,
    /// Saving and loading changed a value.
    Load,
    /// The replicas did not converge.
    Apart,
}

impl Kind {
    /// Returns the source location, or the method. A search groups failures by it.
    pub(super) fn location(&self) -> &str {
        match self {
            Kind::Panic(location) => location,
            Kind::Adapter => "`Replica`",
            Kind::Differs | Kind::Apart => "`Replica::value`",
            Kind::Load => "`Replica::load`",
        }
    }
}

impl Failure {
    pub(super) fn new(kind: Kind, headline: impl Into<String>) -> Failure {
        let headline = headline.into();
        let values = Vec::new();
        Failure {
            kind,
            headline,
            values,
        }
    }

    /// Describes a caught panic in one line, which starts with `what`.
    pub(super) fn from_panic(what: &str, (text, location): (String, String)) -> Failure {
        let lines: Vec<&str> = text
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
            .collect();
        let headline = format!("{what} at {location}: {}", lines.join("; "));
        Failure::new(Kind::Panic(location), headline)
    }

    pub(super) fn with(mut self, name: impl Into<String>, value: &dyn std::fmt::Debug) -> Failure {
        self.values.push((name.into(), format!("{value:?}")));
        self
    }
}
