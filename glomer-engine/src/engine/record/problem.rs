//! Problems that end a run, and their explanations.

use std::fmt;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;

use crate::engine::net::wire::LineError;
use crate::workloads::text::excerpt;

/// A problem that ends a run: a node broke the protocol, or the run cannot continue.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Problem {
    /// The node that caused the problem, if one did.
    pub node: Option<String>,
    /// The kind of the problem.
    pub kind: ProblemKind,
    /// The last lines that the node wrote to standard error.
    pub stderr: Vec<String>,
    /// Path to the whole log.
    pub log: Option<String>,
    /// The message loop or the flood that was under way, in words. It comes first, since it may have filled the memory.
    pub(crate) excess: Option<String>,
}

/// The kinds of problems.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ProblemKind {
    /// A line on standard output is not a message.
    Line {
        /// The line, shortened if it is long.
        line: String,
        /// The error in the line.
        error: LineError,
    },
    /// The sender or receiver of a message is not on the network.
    Stranger {
        /// The line, shortened if it is long.
        line: String,
        /// The field with the unknown name: `src` or `dest`.
        field: &'static str,
        /// The unknown name.
        name: String,
    },
    /// A line is too long.
    LineTooLong {
        /// Maximum length of a line in bytes.
        limit: usize,
    },
    /// The process ended by itself.
    Crashed {
        /// Exit code or signal.
        status: String,
        /// Whether the node had replied to `init`.
        ready: bool,
    },
    /// The process closed its standard output, but did not end.
    ClosedOutput,
    /// The process could not be started.
    NotStarted {
        /// The error of the system.
        error: String,
    },
    /// The node did not reply to `init`.
    NoInit {
        /// The timeout that passed.
        after: Duration,
        /// What the node wrote instead of a reply, if anything.
        instead: Option<NonReply>,
    },
    /// The node replied to `init` with something other than `init_ok`.
    InitFailed {
        /// Body of the reply.
        answer: String,
    },
    /// The node did not accept the request after `init`, such as `topology`.
    SetupFailed {
        /// Type of the request.
        request: String,
        /// What happened instead of a valid reply.
        problem: String,
    },
    /// The node does not read its standard input.
    NotReading {
        /// Number of bytes that wait for the node.
        waiting: usize,
    },
    /// Messages in flight need too much memory.
    Flood {
        /// The limit that these messages exceed.
        bytes: usize,
    },
    /// The workload broke the rules for workloads.
    Workload {
        /// The rule that it broke.
        error: String,
    },
    /// Nodes send messages without end at the same moment of virtual time. If the problem has a
    /// [`node`](Problem::node), they send nothing, and only ask for turns without end.
    StandsStill {
        /// The nodes that do so.
        nodes: Vec<String>,
    },
    /// Nodes exceeded the limit of messages in a second of virtual time.
    Storm {
        /// The limit in that second.
        limit: u64,
        /// The most frequent type among the last messages, apart from replies.
        kind: String,
        /// A line with such a message, shortened if it is long.
        line: String,
    },
    /// The node did not complete its first turn in virtual time.
    NoVirtualTime {
        /// The reason.
        instead: FirstTurnFailure,
    },
    /// The node did not complete a turn.
    Hangs {
        /// The timeout that passed, in real time.
        after: Duration,
    },
    /// The files of the history reached their maximum size.
    LargeHistory {
        /// Maximum size of the files together in bytes.
        limit: u64,
    },
    /// An invariant did not hold after a turn of the node.
    Invariant {
        /// The message of the assertion.
        message: String,
        /// The assertion's source location.
        place: String,
    },
    /// The user pressed Ctrl-C.
    Interrupted,
    /// The run exceeded a limit.
    Limit {
        /// The limit.
        limit: Limit,
        /// The description in one line.
        headline: String,
    },
    /// The test set an option of the nodes to a value that they do not offer.
    UnknownValue {
        /// The description in one line.
        headline: String,
    },
    /// A run over NATS cannot reach its server or a carrier.
    Unreachable {
        /// The description in one line.
        headline: String,
    },
    /// A carrier dropped a message of a run over NATS.
    DroppedByCarrier {
        /// The description in one line.
        headline: String,
    },
    /// A problem of a stored run, which lacks the other fields of the problem's variant.
    Stored {
        /// The short name.
        name: String,
        /// The description in one line.
        headline: String,
    },
}

/// What a run has too much of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Limit {
    /// Turns, message events and polls of a repeated run.
    Work,
    /// Time or turns in one phase.
    Phase,
    /// Bytes of messages in a second of virtual time.
    Traffic,
    /// Bytes of replies to clients.
    Replies,
    /// Bytes in the services.
    Services,
    /// Bytes that wait in the pipes of nodes.
    Pipes,
    /// Bytes of states for `--eventually`.
    States,
    /// Bytes of cases, triggers and options.
    Notes,
    /// Bytes that a node writes in one turn.
    Turn,
}

/// The names of the limits in stored results, in the order of the variants.
const LIMITS: [(Limit, &str); 9] = [
    (Limit::Work, "too-much-work"),
    (Limit::Phase, "endless-phase"),
    (Limit::Traffic, "message-storm"),
    (Limit::Replies, "large-replies"),
    (Limit::Services, "full-services"),
    (Limit::Pipes, "full-pipes"),
    (Limit::States, "large-states"),
    (Limit::Notes, "large-notes"),
    (Limit::Turn, "large-turn"),
];

impl Limit {
    /// Returns the problem of a run that exceeds this limit.
    #[doc(hidden)]
    pub fn exceeded(self, headline: String) -> ProblemKind {
        let limit = self;
        ProblemKind::Limit { limit, headline }
    }
}

/// Maximum number of characters of a quoted log line: two rows of a terminal.
const MAX_LOG_LINE: usize = 140;

/// Shortens a long line of a log. It keeps both ends, since the text often follows a time and a source location.
#[doc(hidden)]
pub fn without_middle(line: &str) -> String {
    let mut shown: Vec<char> = line.chars().collect();
    if shown.len() > MAX_LOG_LINE {
        shown.splice(MAX_LOG_LINE / 3..shown.len() - MAX_LOG_LINE * 2 / 3, ['…']);
    }
    shown.into_iter().collect()
}

const NODE_CRASHED: &str = "node-crashed";

/// The names of the problems that make a run invalid.
const VIOLATIONS: [&str; 5] = [
    "invariant",
    "malformed-message",
    "not-json",
    "unknown-name",
    "line-too-long",
];

/// The reason why a node did not complete its first turn in virtual time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FirstTurnFailure {
    /// The node wrote a line that does not end the turn.
    Wrote {
        /// The line, shortened if it is long.
        line: String,
    },
    /// The process exited on its first turn or on `init`.
    Ended {
        /// Exit code or signal.
        status: String,
    },
    /// The node wrote nothing.
    Nothing {
        /// The timeout that passed, in real time.
        after: Duration,
    },
}

/// The output of a node that did not reply to `init`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NonReply {
    /// A message whose `in_reply_to` is not the `msg_id` of the request.
    NoReply {
        /// Body of the message, shortened if it is long.
        body: String,
    },
    /// Text without a line break at its end.
    Unfinished {
        /// Length of the text in bytes.
        bytes: usize,
        /// The text, shortened if it is long.
        line: String,
    },
}

impl NonReply {
    /// Returns the text that a node wrote after its last line break, if any.
    pub fn unfinished(written: &[u8]) -> Option<NonReply> {
        (!written.is_empty()).then(|| NonReply::Unfinished {
            bytes: written.len(),
            line: excerpt(written),
        })
    }
}

impl Problem {
    /// Returns whether a node hung, or the run exceeded a limit.
    #[doc(hidden)]
    pub fn is_past_limit(&self) -> bool {
        use ProblemKind::{Flood, Hangs, Limit, Storm};
        matches!(
            self.kind,
            Hangs { .. } | Storm { .. } | Flood { .. } | Limit { .. }
        )
    }

    /// Returns whether messages, or what nodes made of them, exceeded a limit of memory.
    pub(crate) fn is_of_memory(&self) -> bool {
        match self.kind {
            ProblemKind::Limit { limit, .. } => {
                !matches!(limit, Limit::Work | Limit::Phase | Limit::Notes)
            }
            ProblemKind::Flood { .. }
            | ProblemKind::NotReading { .. }
            | ProblemKind::LargeHistory { .. } => true,
            _ => false,
        }
    }

    /// Creates a problem with a node.
    #[doc(hidden)]
    pub fn of(node: &str, kind: ProblemKind) -> Problem {
        Problem {
            node: Some(node.to_owned()),
            kind,
            stderr: Vec::new(),
            log: None,
            excess: None,
        }
    }

    /// Creates the problem of an interruption by the user.
    #[doc(hidden)]
    pub fn interrupted() -> Problem {
        Problem::without_node(ProblemKind::Interrupted)
    }

    /// Creates a problem with the workload.
    pub(crate) fn of_workload(error: String) -> Problem {
        Problem::without_node(ProblemKind::Workload { error })
    }

    /// Creates the problem of nodes that send messages without end at the same moment.
    pub(crate) fn stands_still(nodes: Vec<String>) -> Problem {
        Problem::without_node(ProblemKind::StandsStill { nodes })
    }

    /// Creates the problem of a history that exceeds the limit of its files in bytes.
    #[doc(hidden)]
    pub fn large_history(limit: u64) -> Problem {
        Problem::without_node(ProblemKind::LargeHistory { limit })
    }

    /// Explains a missing reply to `init` by the unfinished line of the node, unless the node wrote
    /// another message. `lines` has the unfinished lines of all nodes by name.
    #[doc(hidden)]
    pub fn add_unfinished(&mut self, lines: Vec<(String, NonReply)>) {
        if let ProblemKind::NoInit { instead, .. } = &mut self.kind
            && instead.is_none()
            && let Some(node) = &self.node
        {
            let own = lines.into_iter().find(|(name, _)| name == node);
            *instead = own.map(|(_, line)| line);
        }
    }

    #[doc(hidden)]
    pub fn without_node(kind: ProblemKind) -> Problem {
        Problem {
            node: None,
            kind,
            stderr: Vec::new(),
            log: None,
            excess: None,
        }
    }

    /// Returns whether a node broke the protocol, which makes the run invalid. All other problems
    /// only ended the run early.
    pub fn is_violation(&self) -> bool {
        match &self.kind {
            ProblemKind::Stored { name, .. } => VIOLATIONS.contains(&&**name),
            ProblemKind::Line { .. }
            | ProblemKind::Stranger { .. }
            | ProblemKind::LineTooLong { .. }
            | ProblemKind::Invariant { .. } => true,
            _ => false,
        }
    }

    /// Returns whether the user interrupted the run.
    pub fn is_interruption(&self) -> bool {
        self.kind == ProblemKind::Interrupted
    }

    /// Returns whether a run with another seed may not have the problem.
    pub fn depends_on_the_seed(&self) -> bool {
        !matches!(
            self.kind,
            ProblemKind::NotStarted { .. }
                | ProblemKind::NoVirtualTime { .. }
                | ProblemKind::Workload { .. }
                | ProblemKind::LargeHistory { .. }
                | ProblemKind::Interrupted
        )
    }

    /// Returns whether an invariant did not hold.
    #[doc(hidden)]
    pub fn breaks_invariant(&self) -> bool {
        match &self.kind {
            ProblemKind::Stored { name, .. } => name == "invariant",
            kind => matches!(kind, ProblemKind::Invariant { .. }),
        }
    }

    /// Returns whether the process of a node ended by itself.
    #[doc(hidden)]
    pub fn has_ended_by_itself(&self) -> bool {
        self.name() == NODE_CRASHED
    }

    /// Returns whether it did so before its reply to `init`.
    #[doc(hidden)]
    pub fn is_before_start(&self) -> bool {
        matches!(
            self.kind,
            ProblemKind::Crashed { ready: false, .. }
                | ProblemKind::NoVirtualTime {
                    instead: FirstTurnFailure::Ended { .. }
                }
        )
    }

    /// Returns whether a node refused `init`, or a request that sets it up.
    #[doc(hidden)]
    pub fn is_refused_start(&self) -> bool {
        match &self.kind {
            ProblemKind::Stored { name, .. } => name == "init-failed" || name == "setup-failed",
            kind => matches!(
                kind,
                ProblemKind::InitFailed { .. } | ProblemKind::SetupFailed { .. }
            ),
        }
    }

    /// Reads the problem of a stored run from its results.
    #[doc(hidden)]
    pub fn of_results(problem: &Edn) -> Problem {
        let text = |key: &str| {
            let text = problem.get(key).and_then(Edn::name);
            text.unwrap_or_default().to_owned()
        };
        let lines = problem.get("stderr").and_then(Edn::as_seq);
        let lines = lines.unwrap_or_default().iter().filter_map(Edn::name);
        Problem {
            node: problem.get("node").and_then(Edn::name).map(str::to_owned),
            kind: ProblemKind::stored(text("type"), text("text")),
            stderr: lines.map(str::to_owned).collect(),
            log: None,
            excess: None,
        }
    }

    /// Returns a short name.
    pub fn name(&self) -> &str {
        self.kind.name()
    }

    /// Returns the source location of the invariant, or of the panic that ended the node.
    pub fn place(&self) -> Option<&str> {
        if let ProblemKind::Invariant { place, .. } = &self.kind {
            return Some(place);
        }
        let mut lines = self.stderr.iter().rev();
        lines.find_map(|line| Some(line.split_once("panicked at ")?.1))
    }

    /// Returns the value for the results.
    pub fn to_edn(&self) -> Edn {
        let mut map = Edn::map([("type", Edn::kw(self.name()))]);
        if let Some(node) = &self.node {
            map.insert("node", node.as_str().into());
        }
        if let ProblemKind::Line { line, .. } | ProblemKind::Stranger { line, .. } = &self.kind {
            map.insert("line", line.as_str().into());
        }
        map.insert("text", self.headline().into());
        if self.node.is_some() {
            map.insert("stderr", self.stderr.clone().into());
        }
        map
    }

    /// Describes the problem in one line. The further paragraphs of an invariant's message follow it.
    pub fn headline(&self) -> String {
        match &self.excess {
            Some(excess) => format!("{excess}. Then {}", self.own_headline()),
            None => self.own_headline(),
        }
    }

    fn own_headline(&self) -> String {
        let node = self.node.as_deref().unwrap_or("?");
        match &self.kind {
            ProblemKind::Limit { headline, .. }
            | ProblemKind::UnknownValue { headline }
            | ProblemKind::Unreachable { headline }
            | ProblemKind::DroppedByCarrier { headline }
            | ProblemKind::Stored { headline, .. } => headline.clone(),
            ProblemKind::Invariant { message, place } => {
                let (first, details) =
                    message.split_at(message.find("\n\n").unwrap_or(message.len()));
                format!("{first} (an invariant at {place}, after a turn of {node}){details}")
            }
            ProblemKind::Line { error, .. } => match error {
                LineError::NotJson(_) => {
                    format!("{node} wrote a line to standard output that is not JSON")
                }
                LineError::Empty => format!("{node} wrote an empty line to standard output"),
                LineError::ByteOrderMark => format!(
                    "{node} wrote a line that is not JSON: it begins with a byte order mark (BOM)"
                ),
                LineError::Malformed(reason) => {
                    format!("{node} wrote a line that is not a message: {reason}")
                }
            },
            ProblemKind::Stranger { field, name, .. } => {
                format!(
                    "{node} wrote a message whose {field} is {name:?}, which is not on the network"
                )
            }
            ProblemKind::LineTooLong { limit } => {
                format!("{node} wrote more than {limit} bytes without a line break")
            }
            ProblemKind::Crashed { status, .. } => format!("{node} ended by itself: {status}"),
            ProblemKind::ClosedOutput => {
                format!("{node} closed its standard output, but did not end")
            }
            ProblemKind::NotStarted { error } => format!("{node} could not be started: {error}"),
            ProblemKind::NoInit { after, instead } => {
                let instead = match instead {
                    None => String::new(),
                    Some(NonReply::NoReply { body }) => format!(
                        "; it wrote {body}, whose in_reply_to should be the msg_id of `init`"
                    ),
                    Some(NonReply::Unfinished { bytes, line }) => {
                        format!("; it wrote {bytes} bytes without a line break: {line}")
                    }
                };
                format!("{node} did not reply to `init` within {after:?}{instead}")
            }
            ProblemKind::InitFailed { answer } => {
                format!("{node} replied to `init` with {answer} instead of init_ok")
            }
            ProblemKind::SetupFailed { request, problem } => {
                format!("{node} did not accept the {request} message: {problem}")
            }
            ProblemKind::NotReading { waiting } => {
                format!("{node} does not read its standard input: {waiting} bytes wait for it")
            }
            ProblemKind::Flood { bytes } => {
                format!(
                    "{node} wrote too much: the messages in flight exceed their limit of {} MiB",
                    bytes >> 20
                )
            }
            ProblemKind::Workload { error } => error.clone(),
            ProblemKind::StandsStill { nodes } if self.node.is_some() => format!(
                "virtual time stands still: a task or a timer of {} runs without end at the same moment",
                nodes.join(", ")
            ),
            ProblemKind::StandsStill { nodes } => format!(
                "virtual time stands still: {} send messages without end at the same moment",
                nodes.join(", ")
            ),
            ProblemKind::Storm { limit, kind, line } => format!(
                "`{kind}` floods the network: nodes sent more than {limit} messages within a \
                 second of virtual time, such as {line}"
            ),
            ProblemKind::NoVirtualTime { instead } => {
                let instead = match instead {
                    FirstTurnFailure::Ended { status } => {
                        return format!("{node} ended at its start: {status}");
                    }
                    FirstTurnFailure::Wrote { line } => {
                        format!("replied to the first turn with {line}")
                    }
                    FirstTurnFailure::Nothing { after } => {
                        format!("did not reply to its first turn within {after:?}")
                    }
                };
                format!("{node} does not support virtual time: it {instead}")
            }
            ProblemKind::Hangs { after } => {
                format!("{node} did not complete a turn within {after:?}")
            }
            ProblemKind::LargeHistory { limit } => format!(
                "the run ended early: its history exceeds {} GB, the limit of its files",
                *limit as f64 / 1e9
            ),
            ProblemKind::Interrupted => "the run was interrupted".to_owned(),
        }
    }

    /// Quotes the last lines of the node's log, each with a line break. Empty if the node has no log.
    #[doc(hidden)]
    pub fn quoted_log(&self) -> String {
        let ran = !matches!(self.kind, ProblemKind::NotStarted { .. });
        let (true, Some(node), Some(log)) = (ran, &self.node, &self.log) else {
            return String::new();
        };
        if self.stderr.is_empty() {
            return format!("{node} wrote nothing to standard error ({log}).\n");
        }
        let lines = self
            .stderr
            .iter()
            .map(|line| format!("    {}\n", without_middle(line)));
        format!(
            "Last lines of {node} on standard error ({log}):\n\n{}",
            String::from_iter(lines)
        )
    }

    fn advice(&self) -> Option<String> {
        if self.is_before_start() {
            return Some("It had not replied to `init`.".to_owned());
        }
        let advice = match &self.kind {
            ProblemKind::Line { .. } => Some(
                "Standard output is for messages, one JSON object a line: \
                 {\"src\": …, \"dest\": …, \"body\": {…}}. Print anything else to standard error.",
            ),
            ProblemKind::Stranger { field: "dest", .. } => Some(
                "The names on the network are the nodes of init's node_ids, the clients that \
                 sent a request, and lin-kv, seq-kv, lww-kv and lin-tso.",
            ),
            ProblemKind::Stranger { .. } => Some("A message's src is the name of its own node."),
            ProblemKind::NoInit { .. } => Some(
                "A node must reply to {\"type\": \"init\", \"msg_id\": M, …} with \
                 {\"type\": \"init_ok\", \"in_reply_to\": M}, and flush its output. If it needs more time, \
                 raise --init-timeout or `Test::init_timeout`.",
            ),
            ProblemKind::NoVirtualTime { .. } => Some(
                "It does not reply to `init` either. Try it in real time, without the virtual clock.",
            ),
            ProblemKind::Hangs { .. } => Some(
                "Check whether the node sleeps, waits for something outside of the run, or loops forever. If it \
                 polls in a loop that counts its rounds, or computes for long, try a release build, or --clock real.",
            ),
            ProblemKind::LargeHistory { .. } => Some(
                "The operations until then are checked. Lower the rate or the time limit for a complete \
                 run.",
            ),
            ProblemKind::StandsStill { .. } if self.node.is_some() => Some(
                "Look for a task that keeps waking itself, or a loop that waits for no time. A run \
                 ends after 10,000 turns at one moment, so a long computation must sleep for more \
                 than zero now and then.",
            ),
            ProblemKind::StandsStill { .. } => Some(
                "Set a latency for messages, or let the nodes pause before they repeat a message.",
            ),
            ProblemKind::Flood { .. } if self.excess.is_none() => {
                Some("Send large data in pieces, each after the reply to the one before.")
            }
            ProblemKind::Storm { .. } => Some(
                "Check whether a node passes on a message that it has seen before, answers each \
                 message with several, or resends too often.",
            ),
            _ => None,
        };
        advice.map(str::to_owned)
    }
}

impl ProblemKind {
    fn stored(name: String, headline: String) -> ProblemKind {
        if let Some((limit, _)) = LIMITS.iter().find(|(_, known)| *known == name) {
            return limit.exceeded(headline);
        }
        match &*name {
            "unknown-value" => ProblemKind::UnknownValue { headline },
            "cluster-unreachable" => ProblemKind::Unreachable { headline },
            "dropped-by-carrier" => ProblemKind::DroppedByCarrier { headline },
            _ => ProblemKind::Stored { name, headline },
        }
    }

    fn name(&self) -> &str {
        match self {
            ProblemKind::Stored { name, .. } => name,
            ProblemKind::Limit { limit, .. } => LIMITS[*limit as usize].1,
            ProblemKind::UnknownValue { .. } => "unknown-value",
            ProblemKind::Unreachable { .. } => "cluster-unreachable",
            ProblemKind::DroppedByCarrier { .. } => "dropped-by-carrier",
            ProblemKind::Line {
                error: LineError::Malformed(_),
                ..
            } => "malformed-message",
            ProblemKind::Line { .. } => "not-json",
            ProblemKind::Stranger { .. } => "unknown-name",
            ProblemKind::LineTooLong { .. } => "line-too-long",
            ProblemKind::Crashed { .. }
            | ProblemKind::NoVirtualTime {
                instead: FirstTurnFailure::Ended { .. },
            } => NODE_CRASHED,
            ProblemKind::ClosedOutput => "output-closed",
            ProblemKind::NotStarted { .. } => "node-not-started",
            ProblemKind::NoInit { .. } => "init-not-answered",
            ProblemKind::InitFailed { .. } => "init-failed",
            ProblemKind::SetupFailed { .. } => "setup-failed",
            ProblemKind::NotReading { .. } => "node-not-reading",
            ProblemKind::Flood { .. } => "message-flood",
            ProblemKind::Workload { .. } => "workload",
            ProblemKind::StandsStill { .. } => "time-stands-still",
            ProblemKind::Storm { .. } => "message-storm",
            ProblemKind::NoVirtualTime { .. } => "no-virtual-time",
            ProblemKind::Hangs { .. } => "node-hangs",
            ProblemKind::LargeHistory { .. } => "large-history",
            ProblemKind::Invariant { .. } => "invariant",
            ProblemKind::Interrupted => "interrupted",
        }
    }
}

/// Shows the whole explanation: the problem, the line, advice, and the last lines of the node's
/// log.
impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.headline())?;
        if let ProblemKind::Line { line, .. } | ProblemKind::Stranger { line, .. } = &self.kind
            && !line.trim().is_empty()
        {
            writeln!(f, "\n    {line}\n")?;
        }
        if let Some(advice) = self.advice() {
            writeln!(f, "{advice}")?;
        }
        f.write_str(&self.quoted_log())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_explanation_shows_the_line_the_node_and_its_last_output() {
        let error = LineError::NotJson("expected value at line 1 column 1".to_owned());
        let line = excerpt(b"hello \x1b[31mworld");
        let mut problem = Problem::of("n1", ProblemKind::Line { line, error });
        problem.stderr = vec!["starting".to_owned(), "oh no".to_owned()];
        problem.log = Some("store/latest/node-logs/n1.log".to_owned());
        let text = problem.to_string();
        for part in [
            "n1",
            "hello ·[31mworld",
            "not JSON",
            "Print anything else",
            "    oh no",
            "n1.log",
        ] {
            assert!(text.contains(part), "{part:?} is not in:\n{text}");
        }
    }
}
