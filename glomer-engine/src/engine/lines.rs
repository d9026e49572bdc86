//! Reads the lines that nodes write.

use std::time::Duration;

use glomer_runtime::sim::{Address, Delivery, Role};

use super::problem::{Problem, ProblemKind};
use super::record::warnings::Topic;
use super::watch::unread::late_warning;
use super::watch::{Alarm, Written};
use super::{Engine, Phase, wire};
use crate::workloads::text::excerpt;

/// Maximum number of lines that a run keeps after a stray one.
const MAX_AFTER_STRAY: usize = 40;

impl Engine {
    /// Notes that the runtime writes all lines, in this process.
    pub(crate) fn trust_lines(&mut self) {
        self.trusts_lines = true;
    }

    /// Handles a line that a node wrote, without its line break.
    pub fn line(&mut self, now: Duration, node: usize, line: &[u8]) {
        // In virtual time, nodes still have their turns in the moment at which a run ends as planned.
        let is_last_turn = self.is_virtual && self.problem.is_none();
        if self.is_over() && !is_last_turn {
            return self.keep_after_stray(node, line);
        }
        if self.crashes.withhold(node, line) {
            return;
        }
        let mut parsed = if self.trusts_lines {
            wire::parse_of_runtime(line)
        } else {
            wire::parse(line)
        };
        let repaired;
        if parsed.is_err() || wire::may_have_half_pairs(line) {
            repaired = self.repaired(node, line);
            if let Some(repaired) = &repaired {
                parsed = wire::parse(repaired.as_bytes());
            }
        }
        let problem = match parsed {
            Ok(message) => {
                let found = |name: &str| self.network.lookup(name);
                let src = found(&message.src);
                let dest = found(&message.dest);
                let unknown = |field, name: &str| ProblemKind::Stranger {
                    line: excerpt(line),
                    field,
                    name: excerpt(name.as_bytes()),
                };
                match (src, dest) {
                    (Some(src), Some(dest)) => {
                        if src.index() != node {
                            self.warn_of_wrong_src(node, &message.src);
                        }
                        return self.send_written(now, node, (src, dest), line, message.body);
                    }
                    (None, _) => unknown("src", &message.src),
                    (_, None) => unknown("dest", &message.dest),
                }
            }
            Err(error) => {
                self.stderr.stray_lines.push(excerpt(line));
                ProblemKind::Line {
                    line: excerpt(line),
                    error,
                }
            }
        };
        self.stop(Problem::of(&self.names[node], problem));
    }

    /// Returns the node that ended the run with a line that is not a message.
    #[doc(hidden)]
    pub fn node_with_stray_line(&self) -> Option<usize> {
        let Some(Problem {
            node: Some(node),
            kind: ProblemKind::Line { .. },
            ..
        }) = &self.problem
        else {
            return None;
        };
        self.names.iter().position(|name| **name == **node)
    }

    /// A stray line is often the first of a crash report.
    fn keep_after_stray(&mut self, node: usize, line: &[u8]) {
        if self.node_with_stray_line() == Some(node)
            && self.stderr.stray_lines.len() < MAX_AFTER_STRAY
            && !line.trim_ascii().is_empty()
            && wire::parse(line).is_err()
        {
            self.stderr.stray_lines.push(excerpt(line));
        }
    }

    fn send_written(
        &mut self,
        now: Duration,
        node: usize,
        (src, dest): (Address, Address),
        line: &[u8],
        body: &str,
    ) {
        self.check_dest(node, dest, body);
        let written = Written {
            node,
            name: &self.names[node],
            dest,
            line,
            body,
            takes_shortcuts: self.takes_shortcuts(now),
        };
        match self.watch.check(now, &self.network, &written) {
            Some(Alarm::Storm(storm)) => return self.stop(Problem::without_node(storm)),
            Some(Alarm::Loop(found)) => self.warn(found.warning()),
            None => {}
        }

        if self.admits(node, body) {
            let id = self.next_message_id();
            if let Some(recorder) = &mut self.step_recorder {
                recorder.note_message(node, Some(id));
            }
            self.send(now, Role::Server, src, dest, body.into());
            self.note_sent(now, node, id, dest, body);
        }
    }

    /// Returns whether the network has room for a message that a node causes. If not, ends the run.
    pub(super) fn admits(&mut self, node: usize, body: &str) -> bool {
        let Some(flood) = self.allowance.check_network(self.nodes.len(), body) else {
            return true;
        };
        self.failed(node, flood);
        false
    }

    /// Returns the line as Maelstrom reads it, if Maelstrom accepts more than JSON allows.
    fn repaired(&mut self, node: usize, line: &[u8]) -> Option<String> {
        let (repaired, deviation) = wire::repair(line)?;
        wire::parse(repaired.as_bytes()).ok()?;
        if self.warnings.admit(Topic::Deviation(node, deviation)) {
            let text = format!(
                "{} wrote a line with {}, as under Maelstrom: {}",
                self.names[node],
                deviation.words(),
                excerpt(line)
            );
            self.warn(text);
        }
        Some(repaired)
    }

    /// Warns of a message with the name of another node as its `src`. As under Maelstrom, the
    /// message is delivered. Most likely, the node copied it from a message that it received.
    fn warn_of_wrong_src(&mut self, node: usize, src: &str) {
        if self.warnings.admit(Topic::WrongSrc(node)) {
            let node = &self.names[node];
            self.warn(format!(
                "{node} wrote a message whose src is {src:?}. The network delivers it as a message \
                 from {src}, but src should be the name of the sender, {node:?}"
            ));
        }
    }

    /// Checks whether Maelstrom would stop reading a node after a message to `dest`.
    fn check_dest(&mut self, node: usize, dest: Address, body: &str) {
        // Maelstrom's run would have ended before the epilogue.
        if self.epilogue.cut.is_some() {
            return;
        }
        let sender = &self.names[node];
        let receiver = &self.names[dest.index()];
        match self.network.role(dest) {
            Role::Server if dest.index() != node && matches!(self.phase, Phase::Starting) => {
                self.unread_nodes.note_early(node, receiver, body);
            }
            Role::Client if self.clients.owner(dest).is_none() => {
                let is_on_time =
                    self.plan.delivery == Delivery::OnTime && !self.plan.latency.mean().is_zero();
                if !is_on_time && self.unread_nodes.note_late() {
                    let request = self.replies.timed_out(dest, body);
                    let kind = request.map(|request| request.kind.clone());
                    let text = late_warning(sender, receiver, body, kind.as_deref());
                    self.epilogue.late_reply = kind;
                    self.warn(text);
                }
            }
            _ => {}
        }
    }
}
