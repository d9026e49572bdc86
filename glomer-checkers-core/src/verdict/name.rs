//! The names of findings. Like those of rustc's lints, they never change. `docs/reference/findings.md` has their meanings.

use std::fmt;

use super::Reason;

macro_rules! names {
    ($($variant:ident $text:literal,)*) => {
        /// The name of a finding. Of several caveats, the closing line has the one that comes first here.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Name {
            $(#[doc = $text] $variant,)*
        }

        impl Name {
            /// All names, in their order.
            pub const ALL: &[Name] = &[$(Name::$variant),*];

            /// Returns the name as users write it.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Name::$variant => $text,)*
                }
            }
        }
    };
}

names! {
    // Caveats.
    Stuck "stuck",
    MissingWrite "missing-write",
    Unanswered "unanswered",
    UnansweredAtStart "unanswered-at-start",
    ManyInconclusive "many-inconclusive",
    IdleSchedule "idle-schedule",
    LoggedPanic "logged-panic",
    InheritedData "inherited-data",
    Late "late",
    NotReplicated "not-replicated",
    ProbeMiss "probe-miss",
    EndlessOperation "endless-operation",
    Unfinished "unfinished",
    CrashReply "crash-reply",
    RefusedMessage "refused-message",
    UnaskedNode "unasked-node",
    UnclearLog "unclear-log",
    Other "other",
    IdleFault "idle-fault",
    Unrepeatable "unrepeatable",
    // Warnings.
    MessageLoop "message-loop",
    DeferredReply "deferred-reply",
    // Failures that the record of a run shows.
    Invariant "invariant",
    Eventually "eventually",
    FailedCheck "failed-check",
    BrokenProtocol "broken-protocol",
    CutShort "cut-short",
    NodeError "node-error",
    Unsupported "unsupported",
    MissingReply "missing-reply",
    MalformedReply "malformed-reply",
    NeverSucceeded "never-succeeded",
    Unavailable "unavailable",
    NoFailover "no-failover",
    MissedTarget "missed-target",
    // Failures that a checker finds.
    WrongResult "wrong-result",
    LostValue "lost-value",
    UnwrittenValue "unwritten-value",
    Duplicate "duplicate",
    Reordered "reordered",
    StaleRead "stale-read",
    LowSum "low-sum",
    WrongSum "wrong-sum",
    NoOrder "no-order",
    InconsistentOffsets "inconsistent-offsets",
    SkippedMessage "skipped-message",
    UncommittedOffset "uncommitted-offset",
    DirtyWrite "dirty-write",
    AbortedRead "aborted-read",
    IntermediateRead "intermediate-read",
    CircularFlow "circular-flow",
    LostUpdate "lost-update",
    ReadSkew "read-skew",
    WriteSkew "write-skew",
    LongFork "long-fork",
    InternalRead "internal-read",
    IncompatibleOrder "incompatible-order",
    CustomCheck "custom-check",
    // Reasons for an unknown verdict.
    Inconclusive "inconclusive",
    GaveUp "gave-up",
    Unreadable "unreadable",
    IdleInvariant "idle-invariant",
    UnusedChoice "unused-choice",
    UnreachedCase "unreached-case",
    OutsideData "outside-data",
    DelayedLoop "delayed-loop",
    StoredVerdict "stored-verdict",
}

impl Name {
    /// Returns the name with this text.
    pub fn parse(text: &str) -> Option<Name> {
        Name::ALL.iter().copied().find(|name| name.as_str() == text)
    }

    /// Returns the names of the caveats.
    pub fn caveats() -> impl Iterator<Item = Name> {
        Name::deniable().filter(|name| !name.is_warning())
    }

    /// Returns the names of the caveats and the warnings.
    pub fn deniable() -> impl Iterator<Item = Name> {
        let all = Name::ALL.iter().copied();
        all.take_while(|name| *name < Name::Invariant)
    }

    /// Returns whether such a finding leaves the closing line of a run alone, unless it is denied.
    pub fn is_warning(self) -> bool {
        matches!(self, Name::MessageLoop | Name::DeferredReply)
    }

    /// Creates a reason with this name.
    #[track_caller]
    pub fn reason(self, headline: impl Into<String>) -> Reason {
        Reason {
            name: self,
            ..Reason::new(headline)
        }
    }

    /// Ends the text of a caveat with the name.
    pub fn after(self, text: &str) -> String {
        format!("{text} [{self}]")
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
