//! The names of nodes, and the names that clients and services have.

use std::collections::HashSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// Names of Maelstrom's services.
pub const SERVICES: [&str; 4] = ["lin-kv", "lin-tso", "lww-kv", "seq-kv"];

/// Over NATS, the sender of `init`, and the start of the names of clients.
const CARRIER: &str = "carrier";
const NATS_CLIENT: &str = "c:";

/// Sender of the messages that control the clock of a node in virtual time.
const CLOCK: &str = "clock";

/// Maximum length of a name in bytes. A file name has at most 255 bytes, and needs an ending.
const MAX_BYTES: usize = 240;

/// Maximum number of characters of an invalid name in an error.
const MAX_SHOWN: usize = 60;

/// The checked name of a node. Whatever makes a path from the name of a node uses
/// [`file`](NodeName::file), so the path stays in its folder.
///
/// A name has 1 to 240 bytes, and no blanks, control characters, `/`, `\`, `"` or `,`. It is not `.`
/// or `..`, not the name of a service such as `lin-kv`, and not that of a client over NATS: `carrier`,
/// or a name that begins with `c:`.
///
/// ```
/// use std::path::Path;
/// use glomer_runtime::driver::NodeName;
///
/// let name: NodeName = "n1".parse()?;
/// assert_eq!(name.file(Path::new("logs"), "log"), Path::new("logs/n1.log"));
///
/// let error = "../n1".parse::<NodeName>().unwrap_err();
/// assert!(error.to_string().contains(r#"cannot contain "/""#), "{error}");
/// # Ok::<(), glomer_runtime::driver::NodeNameError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeName(String);

/// The reason why a string is not a valid node name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeNameError {
    /// The text, or its start if it is long.
    text: String,
    problem: NameProblem,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NameProblem {
    Empty,
    Long,
    Contains(char),
    Folder,
    Client,
    Reserved,
    Repeated,
}

impl NodeName {
    /// Returns the text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the path of a file of this node in a folder. `ending` follows the name and a dot.
    pub fn file(&self, folder: &Path, ending: &str) -> PathBuf {
        folder.join(format!("{self}.{ending}"))
    }

    /// Checks the names of all nodes of a cluster under test. There, `c0`, `c1` and so on are
    /// clients, and `clock` controls the time.
    ///
    /// # Errors
    /// If a name is invalid, reserved, or occurs twice. Returns its index, and the reason.
    #[doc(hidden)]
    pub fn of_test<T: AsRef<str>>(names: &[T]) -> Result<Vec<NodeName>, (usize, NodeNameError)> {
        let mut known = HashSet::new();
        let checked = names.iter().enumerate().map(|(index, name)| {
            let name: NodeName = name.as_ref().parse().map_err(|error| (index, error))?;
            let problem = if is_client(&name.0) {
                NameProblem::Client
            } else if name.0 == CLOCK {
                NameProblem::Reserved
            } else if known.insert(name.clone()) {
                return Ok(name);
            } else {
                NameProblem::Repeated
            };
            Err((index, NodeNameError::new(&name.0, problem)))
        });
        checked.collect()
    }
}

impl FromStr for NodeName {
    type Err = NodeNameError;

    fn from_str(text: &str) -> Result<NodeName, NodeNameError> {
        let forbidden =
            |c: &char| c.is_control() || c.is_whitespace() || matches!(c, '/' | '\\' | '"' | ',');
        let problem = if text.is_empty() {
            NameProblem::Empty
        } else if text.len() > MAX_BYTES {
            NameProblem::Long
        } else if let Some(found) = text.chars().find(forbidden) {
            NameProblem::Contains(found)
        } else if matches!(text, "." | "..") {
            NameProblem::Folder
        } else if is_nats_client(text) {
            NameProblem::Client
        } else if is_service(text) {
            NameProblem::Reserved
        } else {
            return Ok(NodeName(text.to_owned()));
        };
        Err(NodeNameError::new(text, problem))
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl NodeNameError {
    fn new(text: &str, problem: NameProblem) -> NodeNameError {
        let mut shown: String = text.chars().take(MAX_SHOWN).collect();
        if shown.len() < text.len() {
            shown.push('…');
        }
        NodeNameError {
            text: shown,
            problem,
        }
    }
}

impl fmt::Display for NodeNameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let NodeNameError { text, problem } = self;
        match problem {
            NameProblem::Empty => f.write_str("the name of a node cannot be empty")?,
            NameProblem::Long => write!(
                f,
                "the name {text:?} is too long: a name has at most {MAX_BYTES} bytes"
            )?,
            NameProblem::Contains(c) => write!(
                f,
                "the name {text:?} is invalid: a name cannot contain {:?}",
                c.to_string()
            )?,
            NameProblem::Folder => write!(f, "the name {text:?} is that of a folder")?,
            NameProblem::Client => {
                write!(f, "the name {text:?} is reserved for clients")?;
            }
            NameProblem::Reserved => write!(
                f,
                "the name {text:?} is reserved, as are {} and {CLOCK}",
                SERVICES.join(", ")
            )?,
            NameProblem::Repeated => {
                return write!(
                    f,
                    "two nodes have the name {text}; give each a name of its own"
                );
            }
        }

        f.write_str("; choose a name of letters and digits, such as n1")
    }
}

impl std::error::Error for NodeNameError {}

/// Returns whether a name is that of a client: `c0`, `c1` and so on, or one over NATS.
pub fn is_client(name: &str) -> bool {
    let digits = name.strip_prefix('c').unwrap_or_default();
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number || is_nats_client(name)
}

fn is_nats_client(name: &str) -> bool {
    name == CARRIER || name.starts_with(NATS_CLIENT)
}

/// Returns whether a name is that of a service.
pub fn is_service(name: &str) -> bool {
    SERVICES.contains(&name)
}
