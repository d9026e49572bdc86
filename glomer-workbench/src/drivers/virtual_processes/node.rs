//! A node, and its turns by the clock protocol.

use std::time::Duration;

use glomer_engine::internal::engine::{Wanted, wire};
use glomer_runtime::internal::{DiskModel, DiskReport, Recorded, StepReport};
use glomer_runtime::sim::{Chooser, Clock};
use memchr::memmem::Finder;
use serde::Deserialize;
use serde_json::value::RawValue;

use super::search_notes::{NOTES_LIMIT, SearchNotes};
use super::traced::Traced;
use crate::drivers::process::NodeProcess;

/// Sender of turns.
pub(super) const CLOCK: &str = "clock";

/// The process of a running node.
pub(super) enum VirtualProcess {
    ClockProtocol(NodeProcess),
    Traced(Box<Traced>),
    /// A process under `glomer-clock` that speaks the clock protocol.
    TracedProtocol(Box<Traced>),
}

impl VirtualProcess {
    pub(super) fn clock_protocol(&mut self) -> Option<&mut NodeProcess> {
        match self {
            VirtualProcess::ClockProtocol(process) => Some(process),
            VirtualProcess::Traced(_) | VirtualProcess::TracedProtocol(_) => None,
        }
    }
}

/// The state of a turn that the engine may have halted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Halt {
    None,
    Halted,
    /// The turn continues in the next round.
    Released,
}

/// What a turn tells a node. Only the first one has all of it.
pub(super) struct Greeting<'a> {
    pub(super) seed: u64,
    pub(super) draws_by_time: bool,
    pub(super) shows_state: bool,
    pub(super) syncs: bool,
    pub(super) chooser: &'a Chooser,
    pub(super) is_load_over: bool,
}

/// A node, whether or not it runs.
pub(super) struct NodeSlot {
    pub(super) name: String,
    pub(super) process: Option<VirtualProcess>,
    /// The number of the next start, which its seed follows from.
    pub(super) incarnation: u64,
    pub(super) clock: Clock,
    /// How far the wall clock is ahead, in ms. Like the clock, it outlasts a restart.
    pub(super) wall_clock_offset: i64,
    pub(super) is_paused: bool,
    /// Lines for the next turn, and the number of messages in them.
    pub(super) inbox: Vec<u8>,
    pub(super) messages: u64,
    /// Number of the last turn; 0 before the first one.
    pub(super) turn: u64,
    /// Whether the last turn is still in progress.
    pub(super) is_in_turn: bool,
    /// How far the engine has let the last turn of a traced node get.
    pub(super) halt: Halt,
    /// When the node wants its next turn, by its own clock.
    pub(super) next: Option<Duration>,
    /// The model of its disk, if syncs take time.
    pub(super) disk: Option<DiskModel>,
    /// When the sync in progress ends, by the time of the run.
    pub(super) sync_end: Option<Duration>,
    /// The time of a turn in which the node runs all that is due before its messages.
    pub(super) wakes_first_at: Option<Duration>,
    /// Whether the node has sent anything besides the ends of its turns.
    pub(super) has_sent: bool,
    /// Time of the node's entry in [`ProcessNodes::due`](super::nodes::ProcessNodes).
    pub(super) due: Option<Duration>,
}

impl NodeSlot {
    pub(super) fn new(name: &str, disk: Option<DiskModel>) -> NodeSlot {
        NodeSlot {
            name: name.to_owned(),
            process: None,
            incarnation: 0,
            clock: Clock::default(),
            wall_clock_offset: 0,
            is_paused: false,
            inbox: Vec::new(),
            messages: 0,
            turn: 0,
            is_in_turn: false,
            halt: Halt::None,
            next: None,
            disk,
            sync_end: None,
            wakes_first_at: None,
            has_sent: false,
            due: None,
        }
    }

    /// Returns the process, unless `glomer-clock` controls it.
    pub(super) fn untraced(&self) -> Option<&NodeProcess> {
        match self.process.as_ref()? {
            VirtualProcess::ClockProtocol(process) => Some(process),
            VirtualProcess::Traced(_) | VirtualProcess::TracedProtocol(_) => None,
        }
    }

    /// Returns the size of the waiting input and of the unfinished line, in bytes.
    pub(super) fn backlog(&self) -> usize {
        match &self.process {
            Some(VirtualProcess::ClockProtocol(process)) => process.backlog(),
            Some(VirtualProcess::Traced(process) | VirtualProcess::TracedProtocol(process)) => {
                process.backlog()
            }
            None => 0,
        }
    }

    /// Returns when the node is due for its next turn.
    pub(super) fn deadline(&self) -> Option<Duration> {
        if self.process.is_none() || self.is_paused || self.halt == Halt::Halted {
            return None;
        }
        if self.turn == 0 || self.messages > 0 || self.halt == Halt::Released {
            return Some(Duration::ZERO);
        }
        let next = self.next.map(|next| self.clock.when(next));
        next.into_iter().chain(self.sync_end).min()
    }

    /// Writes the message that starts a turn, and the messages of the turn, as far as the pipe
    /// accepts them.
    pub(super) fn begin_turn(&mut self, now: Duration, greeting: Greeting<'_>, wanted: Wanted<'_>) {
        let was_halted = std::mem::replace(&mut self.halt, Halt::None) == Halt::Released;
        if was_halted
            && self.is_in_turn
            && let Some(VirtualProcess::Traced(process) | VirtualProcess::TracedProtocol(process)) =
                &mut self.process
        {
            return process.begin_turn(self.clock.at(now), self.wall_clock_offset, &[]);
        }
        let Greeting {
            seed,
            draws_by_time,
            shows_state,
            syncs,
            chooser,
            is_load_over,
        } = greeting;
        let is_first_turn = self.turn == 0;
        self.turn += 1;
        self.is_in_turn = true;
        let run_time = now;
        let now = self.clock.at(now);
        if let Some(VirtualProcess::Traced(process)) = &mut self.process {
            let lines: &[u8] = if is_first_turn { &[] } else { &self.inbox };
            process.begin_turn(now, self.wall_clock_offset, lines);
            if !is_first_turn {
                self.inbox = Vec::new();
                self.messages = 0;
            }
            return;
        }
        let nanos = now.as_nanos();
        let turn = self.turn;
        let messages = if is_first_turn { 0 } else { self.messages };
        let mut body =
            format!(r#"{{"type":"clock","msg_id":{turn},"now":{nanos},"messages":{messages}"#);
        if is_first_turn {
            body += &format!(r#","seed":{seed}"#);
            if draws_by_time {
                body += r#","draws_by_time":true"#;
            }
            if shows_state {
                body += r#","state":true"#;
            }
            if syncs {
                body += r#","sync":true"#;
            }
            if let Some(disk) = &self.disk {
                body += &format!(r#","disk":{}"#, serde_json::json!(disk));
            }
            if *chooser != Chooser::default() {
                body += &format!(r#","choose":{}"#, serde_json::json!(chooser));
            }
        }
        if is_load_over && *chooser != Chooser::default() {
            body += r#","load_over":true"#;
        }
        if self.disk.is_some() {
            body += &format!(r#","disk_now":{}"#, run_time.as_nanos());
        }
        if self.wakes_first_at.take() == Some(run_time) {
            body += r#","wakes_first":true"#;
        }
        body += match wanted.steps {
            Recorded::Nothing => "",
            Recorded::Timers => r#","record":"timers""#,
            Recorded::All => r#","record":"all""#,
        };
        if !wanted.markers.is_empty() {
            body += &format!(r#","follow":{}"#, serde_json::json!(wanted.markers));
        }
        body.push('}');
        let mut lines = Vec::new();
        let output = match &mut self.process {
            Some(VirtualProcess::ClockProtocol(process)) => process.output(),
            _ => &mut lines,
        };
        wire::write(output, 0, CLOCK, &self.name, &body);
        if !is_first_turn {
            output.extend(std::mem::take(&mut self.inbox));
            self.messages = 0;
        }
        match &mut self.process {
            Some(VirtualProcess::ClockProtocol(process)) => {
                process.flush();
            }
            Some(VirtualProcess::TracedProtocol(process)) => {
                process.begin_turn(now, self.wall_clock_offset, &lines)
            }
            Some(VirtualProcess::Traced(_)) | None => {}
        }
    }

    /// Starts the last turn of a process with a simulated disk, in which it stores the writes that survive its kill.
    /// Returns `false` if the process needs no such turn.
    pub(super) fn begin_crash(&mut self) -> bool {
        let Some(VirtualProcess::ClockProtocol(process)) = &mut self.process else {
            return false;
        };
        if self.disk.is_none() || self.turn == 0 {
            return false;
        }
        self.turn += 1;
        let body = format!(
            r#"{{"type":"clock","msg_id":{},"now":0,"messages":0,"crash":true}}"#,
            self.turn
        );
        wire::write(process.output(), 0, CLOCK, &self.name, &body);
        process.flush();
        true
    }
}

/// The reply with which a node ends a turn.
#[derive(Deserialize)]
struct ClockReply {
    #[serde(rename = "type")]
    kind: String,
    in_reply_to: u64,
    next: Option<u64>,
    /// The state of the node as text, if it was asked for and has changed.
    state: Option<String>,
    /// The timers that ran in the turn, in words, if the state was asked for.
    #[serde(default)]
    timers: Vec<String>,
    /// Likewise, the `msg_id` of each request that timed out.
    #[serde(default)]
    timeouts: Vec<u64>,
    /// The steps of a Glomer node.
    record: Option<Box<StepReport>>,
    disk: Option<Box<DiskReport>>,
    #[serde(flatten)]
    notes: SearchNotes,
}

/// What a node says at the end of its turn.
pub(super) struct TurnReport {
    /// The time of its next turn.
    pub(super) next: Option<Duration>,
    pub(super) state: Option<String>,
    pub(super) timers: Vec<String>,
    pub(super) timeouts: Vec<u64>,
    pub(super) record: Option<Box<StepReport>>,
    pub(super) disk: Option<Box<DiskReport>>,
}

/// The meaning of a line that a node writes during a turn.
pub(super) enum TurnLine {
    Message,
    /// The end of the turn.
    Done(TurnReport, SearchNotes),
    /// A message for the clock that does not end the turn.
    NotDone,
    /// A message for the clock that exceeds [`NOTES_LIMIT`].
    TooLarge,
}

/// Returns whether a body exceeds the limit without its state. Parsed lists take many times the memory of their text.
fn is_too_large(body: &str) -> bool {
    #[derive(Deserialize)]
    struct OnlyState<'a> {
        #[serde(borrow)]
        state: &'a RawValue,
    }
    let state =
        || serde_json::from_str(body).map_or(0, |reply: OnlyState<'_>| reply.state.get().len());
    body.len() > NOTES_LIMIT && body.len() - state() > NOTES_LIMIT
}

pub(super) fn read(line: &[u8], turn: u64, for_clock: &Finder<'_>) -> TurnLine {
    // Most lines are for other receivers, so search before parsing.
    if for_clock.find(line).is_none() {
        return TurnLine::Message;
    }
    let read = wire::read(line, |message| {
        if message.dest != CLOCK {
            return TurnLine::Message;
        }
        if is_too_large(message.body) {
            return TurnLine::TooLarge;
        }
        match serde_json::from_str::<ClockReply>(message.body) {
            Ok(done) if done.kind == "clock_ok" && done.in_reply_to == turn => {
                let next = done.next.map(Duration::from_nanos);
                let report = TurnReport {
                    next,
                    state: done.state,
                    timers: done.timers,
                    timeouts: done.timeouts,
                    record: done.record,
                    disk: done.disk,
                };
                TurnLine::Done(report, done.notes)
            }
            _ => TurnLine::NotDone,
        }
    });
    read.unwrap_or(TurnLine::Message)
}
