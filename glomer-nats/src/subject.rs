//! The NATS subjects of a cluster.

use std::fmt;
use std::str::FromStr;

/// The maximum length of a name in bytes. The server accepts subjects of a few thousand bytes.
const LONGEST: usize = 128;

/// The name of a cluster or a node. It can be part of a subject.
///
/// ```
/// use glomer_nats::Name;
///
/// assert_eq!("n1".parse::<Name>()?.as_str(), "n1");
/// let error = "n.1".parse::<Name>().unwrap_err();
/// assert!(error.to_string().contains("`.`"), "{error}");
/// # Ok::<(), glomer_nats::BadName>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(String);

/// The reason why a string is not a valid [`Name`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadName {
    text: String,
    why: NameProblem,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum NameProblem {
    Empty,
    Long,
    Holds(char),
}

impl Name {
    /// Returns the text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Checks whether a string can be a name. It must not contain separators, wildcards or line
    /// ends of the NATS protocol.
    pub(crate) fn check(text: &str) -> Result<(), BadName> {
        let wrong = |c: &char| c.is_whitespace() || c.is_control() || matches!(c, '.' | '*' | '>');
        let why = if text.is_empty() {
            NameProblem::Empty
        } else if text.len() > LONGEST {
            NameProblem::Long
        } else if let Some(found) = text.chars().find(wrong) {
            NameProblem::Holds(found)
        } else {
            return Ok(());
        };
        Err(BadName {
            text: text.chars().take(LONGEST).collect(),
            why,
        })
    }
}

impl FromStr for Name {
    type Err = BadName;

    fn from_str(text: &str) -> Result<Self, BadName> {
        Self::check(text).map(|()| Self(text.to_owned()))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for BadName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { text, why } = self;
        match why {
            NameProblem::Empty => write!(f, "an empty name cannot be part of a NATS subject")?,
            NameProblem::Long => write!(f, "`{text}…` is longer than {LONGEST} bytes")?,
            NameProblem::Holds(c) => write!(
                f,
                "`{}` cannot be part of a NATS subject, since it holds `{}`",
                text.escape_debug(),
                c.escape_debug()
            )?,
        }
        f.write_str("; choose a name of letters, digits, `-` and `_`")
    }
}

impl std::error::Error for BadName {}

pub(crate) use glomer_runtime::driver::SERVICES;

/// A cluster. Its nodes know each other by name. Other clusters do not see their messages.
///
/// ```
/// use glomer_nats::Cluster;
///
/// let cluster = Cluster::new("shop".parse()?);
/// assert_eq!(cluster.node("n1")?, "glomer.shop.node.n1");
/// # Ok::<(), glomer_nats::BadName>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    name: Name,
    /// The prefix of the subjects of its nodes.
    nodes: String,
}

impl Cluster {
    /// Creates a cluster with this name.
    pub fn new(name: Name) -> Self {
        let nodes = format!("glomer.{name}.node.");
        Self { name, nodes }
    }

    /// Returns the name.
    pub fn name(&self) -> &Name {
        &self.name
    }

    /// Returns the subject for messages to `id`: a node, a service, or a client that listens there.
    ///
    /// # Errors
    /// Returns an error if a subject cannot contain `id`.
    pub fn node(&self, id: &str) -> Result<String, BadName> {
        Name::check(id)?;
        Ok([&self.nodes, id].concat())
    }

    /// Returns the subject for control requests to the carrier of the node `id`.
    pub fn control(&self, id: &Name) -> String {
        format!("glomer.{}.control.{id}", self.name)
    }

    /// Returns the prefix of the subjects under which a service stores its data.
    pub(crate) fn store(&self, service: &str) -> String {
        format!("glomer.{}.store.{service}", self.name)
    }

    /// Returns the subject on which carriers announce themselves.
    pub fn presence(&self) -> String {
        format!("glomer.{}.presence", self.name)
    }
}
