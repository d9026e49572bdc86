//! The kinds of steps for which a kill can wait.

use glomer_runtime::sim::NodeStep;
use serde::{Deserialize, Serialize};

use super::path_pattern;

/// What a node does in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Verb {
    Send,
    Receive,
    Write,
    Truncate,
    Create,
    Rename,
    Remove,
    Sync,
    /// No step has this verb.
    #[serde(skip)]
    Never,
}

/// Steps that are alike: the sending or the receipt of one message type, or one call on a file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepKind {
    pub(crate) verb: Verb,
    /// The message type, or a [pattern](path_pattern) for the file's path.
    pub(crate) object: String,
}

impl Verb {
    /// Returns the verb of a step, with its message type or path.
    pub(crate) fn from_step(step: &NodeStep) -> Option<(Verb, &str)> {
        Some(match step {
            NodeStep::Sent(kind, _) => (Verb::Send, kind),
            NodeStep::Write(file) => (Verb::Write, file),
            NodeStep::Truncation(file) => (Verb::Truncate, file),
            NodeStep::Creation(file) => (Verb::Create, file),
            // The old name is often a random one.
            NodeStep::Rename(_, file) => (Verb::Rename, file),
            NodeStep::Removal(file) => (Verb::Remove, file),
            NodeStep::Sync(file) => (Verb::Sync, file),
            _ => return None,
        })
    }

    pub(crate) fn is_on_file(self) -> bool {
        !matches!(self, Verb::Send | Verb::Receive | Verb::Never)
    }
}

impl StepKind {
    /// The kind in the schedule of a kill that never reached its crash point. Its replay waits as long, and misses nothing.
    pub(crate) const NEVER: StepKind = StepKind {
        verb: Verb::Never,
        object: String::new(),
    };

    pub(crate) fn new(verb: Verb, object: &str) -> StepKind {
        let object = if verb.is_on_file() {
            path_pattern::parse(object)
        } else {
            object.to_owned()
        };
        StepKind { verb, object }
    }

    /// Returns whether a step with this message type or path is of this kind.
    pub(crate) fn matches(&self, verb: Verb, object: &str) -> bool {
        self.verb == verb
            && (self.object == object
                || self.is_on_file() && path_pattern::matches(&self.object, object))
    }

    /// Reads a kind from a schedule. Fails for a path that would match no step.
    pub(crate) fn parse(verb: Verb, object: &str) -> Result<StepKind, String> {
        let is_special = |name: &str| ["", ".", ".."].contains(&name);
        if verb.is_on_file() && object != "." && object.split('/').any(is_special) {
            return Err(format!(
                "{object:?} would match no step; give the path within the disk folder, such as \"data/log\""
            ));
        }
        Ok(StepKind::new(verb, object))
    }

    pub(crate) fn is_on_file(&self) -> bool {
        self.verb.is_on_file()
    }
}
