//! What the links between nodes guarantee.

use std::fmt;
use std::str::FromStr;

/// The guarantees of the links between nodes. They do not apply to clients and services.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum LinkKind {
    /// Messages may overtake each other, get lost one by one, and arrive twice.
    #[default]
    Unordered,
    /// Each pair of nodes has a connection, whose messages arrive in order and once. If a fault drops one
    /// or kills a node, the connection loses all later messages in both directions. The nodes connect
    /// again as soon as they reach each other.
    Ordered,
    /// As [`Ordered`](LinkKind::Ordered), and the first message of each new connection, in both directions,
    /// is `{"type": "reconnected"}`.
    Tcp,
}

impl fmt::Display for LinkKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            LinkKind::Unordered => "unordered",
            LinkKind::Ordered => "ordered",
            LinkKind::Tcp => "tcp",
        })
    }
}

impl FromStr for LinkKind {
    type Err = String;

    fn from_str(text: &str) -> Result<LinkKind, String> {
        let mut all = [LinkKind::Unordered, LinkKind::Ordered, LinkKind::Tcp].into_iter();
        all.find(|kind| kind.to_string() == text)
            .ok_or_else(|| "must be one of unordered, ordered, tcp".to_owned())
    }
}
