//! The end of a node in a simulation, and what it undid.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::core::{Action, Output};

/// Maximum number of writes, and of messages, that a description names.
const NAMED: usize = 3;

/// The reason why a node ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum CrashCause {
    /// A fault or the test killed the node.
    Kill,
    /// The disk failed during a write.
    FailedDisk,
    /// The node [ended after a panic](crate::Context::end_on_panic).
    Panic,
    /// A fault or the test erased the disk.
    Wipe,
    /// The machine of a process lost power.
    PowerLoss,
}

/// Something that a node did, and that outlasts its process. As text, it is a noun: ``write to `log` ``.
/// Files are named by their paths in the node's disk folder.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum NodeStep {
    /// It sent a message of this type to this receiver.
    Sent(String, String),
    /// It wrote to a file.
    Write(String),
    /// It set the length of a file.
    Truncation(String),
    /// It created a file, a folder or a link.
    Creation(String),
    /// It gave the first name's file or folder the second name.
    Rename(String, String),
    /// It removed a name.
    Removal(String),
    /// It began to sync a file or a folder. A crash at this step comes before the sync takes effect.
    Sync(String),
}

impl fmt::Display for NodeStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NodeStep::Sent(kind, dest) => write!(f, "{kind} to {dest}"),
            NodeStep::Write(file) => write!(f, "write to `{file}`"),
            NodeStep::Truncation(file) => write!(f, "truncation of `{file}`"),
            NodeStep::Creation(file) => write!(f, "creation of `{file}`"),
            NodeStep::Rename(from, to) => write!(f, "rename of `{from}` to `{to}`"),
            NodeStep::Removal(file) => write!(f, "removal of `{file}`"),
            NodeStep::Sync(file) => write!(f, "sync of `{file}`"),
        }
    }
}

/// The end of a node in a simulation. As text, it is a sentence without the name of the node: `was killed`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Crash {
    /// Why the node ended.
    pub cause: CrashCause,
    /// The keys and logs that lost a write.
    pub lost: BTreeSet<String>,
    /// The type and the receiver of each message that never left, because it waited for the disk or came
    /// later in the turn.
    pub unsent: Vec<(String, String)>,
    /// Whether a lying disk had reported a lost write as durable.
    pub disk_lied: bool,
    /// Whether invariants saw the node while a lost write waited for the disk.
    pub was_seen: bool,
    /// The node's last step, if it ended inside a turn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<NodeStep>,
    /// The changes of files that a power loss undid, in whole or in part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unsynced: Vec<NodeStep>,
    /// Whether the node was still restarting after an earlier crash.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_restart: bool,
}

impl Crash {
    /// The advice for an invariant that broke after a crash that [`was_seen`](Crash::was_seen).
    #[doc(hidden)]
    pub const ADVICE: &str = "The invariant saw a turn that this crash undid. If it remembers states, \
                              let it remember only `Turn::state`, in turns with `Turn::is_durable`.";

    /// Returns a crash that undid nothing.
    #[doc(hidden)]
    pub fn new(cause: CrashCause) -> Crash {
        Crash {
            cause,
            lost: BTreeSet::new(),
            unsent: Vec::new(),
            disk_lied: false,
            was_seen: false,
            after: None,
            unsynced: Vec::new(),
            in_restart: false,
        }
    }

    /// Returns whether the node lost a write or a message.
    pub fn undid_something(&self) -> bool {
        !self.lost.is_empty() || !self.unsent.is_empty() || !self.unsynced.is_empty()
    }

    pub(crate) fn lose_writes(&mut self, output: &Output) {
        for action in output.actions() {
            if let Action::Write(writes) = action {
                self.lost
                    .extend(writes.iter().map(|write| write.name().to_owned()));
            }
        }
    }

    pub(crate) fn lose_messages(&mut self, output: &Output) {
        let messages = output.messages();
        self.unsent
            .extend(messages.map(|message| (message.kind.to_owned(), message.dest.to_owned())));
    }
}

impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.cause {
            CrashCause::Kill => "was killed",
            CrashCause::FailedDisk => "stopped because its disk failed",
            CrashCause::Panic => "ended after a panic",
            CrashCause::Wipe => "had its disk erased",
            CrashCause::PowerLoss => "lost power",
        })?;
        if self.in_restart {
            f.write_str(" again while it restarted,")?;
        }
        match &self.after {
            Some(step @ NodeStep::Sync(_)) => write!(f, " right before its {step}")?,
            Some(step) => write!(f, " right after its {step}")?,
            None => {}
        }

        if !self.unsynced.is_empty() {
            let steps = self.unsynced.iter().map(|step| format!("its {step}"));
            write!(f, ", and had not synced {}", first_of(steps))?;
        }
        if !self.lost.is_empty() {
            let writes = if self.lost.len() == 1 {
                "write"
            } else {
                "writes"
            };
            let names = first_of(self.lost.iter().map(|name| format!("`{name}`")));
            write!(f, ", and lost its {writes} of {names}")?;
        }
        if self.disk_lied {
            f.write_str(", which its lying disk had reported as durable")?;
        }

        if !self.unsent.is_empty() {
            let messages = self
                .unsent
                .iter()
                .map(|(kind, dest)| format!("{kind} to {dest}"));
            write!(f, "; its {} never left", first_of(messages))?;
        }
        Ok(())
    }
}

fn first_of(mut items: impl Iterator<Item = String>) -> String {
    let named = Vec::from_iter(items.by_ref().take(NAMED)).join(", ");
    match items.count() {
        0 => named,
        others => format!("{named} and {others} more"),
    }
}
