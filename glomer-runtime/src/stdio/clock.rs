//! Virtual time over standard input and output: the driver runs one turn for each line of the
//! clock.
//!
//! [`guide::clock`](crate::guide::clock) describes the protocol.

use std::borrow::Cow;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::input::{Input, Line};
use super::stderr::Stderr;
use super::stdout::{BoxError, OUTPUT_BATCH, Stdout, ends};
use crate::disk::simulated::{DiskModel, DiskReport};
use crate::hooks::{Chooser, Recorded, TurnReport, TurnReporter};
use crate::log::excerpt;
use crate::node::AnyNode;

/// The sender of turns.
const CLOCK: &str = "clock";

/// A line that begins a turn.
#[derive(Deserialize)]
struct Turn<'a> {
    #[serde(borrow)]
    src: Cow<'a, str>,
    #[serde(borrow)]
    dest: Cow<'a, str>,
    body: TurnBody,
}

#[derive(Deserialize)]
struct TurnBody {
    #[serde(rename = "type")]
    kind: String,
    msg_id: u64,
    now: u64,
    messages: u64,
    seed: Option<u64>,
    #[serde(default)]
    state: bool,
    #[serde(default)]
    choose: Chooser,
    #[serde(default)]
    load_over: bool,
    #[serde(default)]
    sync: bool,
    #[serde(default)]
    draws_by_time: bool,
    #[serde(default)]
    follow: Vec<u64>,
    #[serde(default)]
    record: Recorded,
    disk: Option<DiskModel>,
    /// The time of the run, which a skewed clock does not show.
    #[serde(default)]
    disk_now: u64,
    /// Whether the node gets killed after this turn, in which it runs nothing.
    #[serde(default)]
    crash: bool,
    /// Whether all that is due runs before the messages, as an older schedule needs.
    #[serde(default)]
    wakes_first: bool,
}

impl<'a> Turn<'a> {
    fn read(line: &'a [u8]) -> Option<Self> {
        let turn: Self = serde_json::from_slice(line).ok()?;
        (turn.src == CLOCK && turn.body.kind == "clock").then_some(turn)
    }
}

/// The first turn. If the input begins with one, the node runs in virtual time.
pub(super) struct Greeting {
    /// The name of the node. The clock knows it before `init`.
    name: String,
    seed: u64,
    draws_by_time: bool,
    /// The time of the first turn. The node's time counts from it, as from the start of a process.
    origin: Duration,
    /// Whether the clock asks for the states of the node.
    state: bool,
    chooser: Chooser,
    /// Whether the machine may lose power, so that the node must sync its disk.
    syncs: bool,
    disk: Option<DiskModel>,
}

impl Greeting {
    /// Reads the first line. Returns `None` if the node runs in real time.
    pub(super) fn read(line: &[u8]) -> Option<Self> {
        let turn = Turn::read(line)?;
        Some(Self {
            name: turn.dest.into_owned(),
            seed: turn.body.seed?,
            draws_by_time: turn.body.draws_by_time,
            origin: Duration::from_nanos(turn.body.now),
            state: turn.body.state,
            chooser: turn.body.choose,
            syncs: turn.body.sync,
            disk: turn.body.disk,
        })
    }
}

/// The line that ends a turn.
#[derive(Serialize)]
struct Done<'a> {
    src: &'a str,
    dest: &'a str,
    body: DoneBody<'a>,
}

#[derive(Serialize)]
struct DoneBody<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    in_reply_to: u64,
    next: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    disk: Option<DiskReport>,
    #[serde(flatten)]
    report: TurnReport<'a>,
}

/// Runs the node turn by turn until the input ends.
pub(super) fn serve(
    node: &mut AnyNode,
    input: &mut Input,
    stdout: &mut Stdout,
    stderr: &mut Stderr,
    greeting: &Greeting,
) -> Result<(), BoxError> {
    node.reseed(greeting.seed);
    if greeting.draws_by_time {
        node.core.draw_by_time();
    }
    let mut reporter = TurnReporter::new(node, greeting.chooser.clone(), greeting.state);
    input.watch(&greeting.name);
    // All nodes have started before the first turn.
    node.release();
    if let Some(model) = &greeting.disk {
        stdout.simulate_disk(node, model.clone());
    }

    let mut now = Duration::ZERO;
    let mut lines = Vec::new();
    while let Some(turn) = next_turn(input)? {
        node.record_steps(turn.record, &turn.follow);
        reporter.note_load(turn.load_over);
        now = now.max(Duration::from_nanos(turn.now).saturating_sub(greeting.origin));

        if !turn.crash {
            stdout.set_disk_time(Duration::from_nanos(turn.disk_now));
            if turn.wakes_first {
                node.tick(now);
            }
            let mut handled = 0;
            node.begin(now);
            while handled < turn.messages {
                if input.hand_over(node) {
                    handled += 1;
                } else if !input.read_or_wait()? {
                    break;
                }
                if node.core.log.is_full() {
                    stderr.write_log(node);
                }
                // A simulated disk gets a turn's writes together, since one sync covers them.
                if node.output_len() >= OUTPUT_BATCH && greeting.disk.is_none() {
                    stdout.gather(node, stderr, greeting.syncs, &mut lines)?;
                    stdout.write_gathered(&mut lines)?;
                }
            }
            node.end();

            // The input has ended within the turn.
            if handled < turn.messages {
                break;
            }
            stdout.gather(node, stderr, greeting.syncs, &mut lines)?;
        }

        let done = Done {
            src: &greeting.name,
            dest: CLOCK,
            body: DoneBody {
                kind: "clock_ok",
                in_reply_to: turn.msg_id,
                // A deadline that u64 nanoseconds cannot hold is centuries away.
                next: node
                    .deadline()
                    .map(|due| due.saturating_add(greeting.origin))
                    .and_then(|due| due.as_nanos().try_into().ok()),
                disk: stdout.disk_report(turn.crash)?,
                report: reporter.report(node),
            },
        };
        serde_json::to_writer(&mut lines, &done)?;
        lines.push(b'\n');
        stdout.write_gathered(&mut lines)?;
        ends(node)?;
    }

    node.finish(now);
    stdout.set_disk_time(Duration::MAX);
    stdout.gather(node, stderr, greeting.syncs, &mut lines)?;
    Ok(stdout.write_gathered(&mut lines)?)
}

/// Waits for the line that begins the next turn. Returns `None` at the end of the input.
fn next_turn(input: &mut Input) -> Result<Option<TurnBody>, BoxError> {
    loop {
        match input.next_line() {
            Some(Line::Whole(line)) => {
                let turn = Turn::read(line).ok_or_else(|| no_turn(line))?;
                return Ok(Some(turn.body));
            }
            Some(Line::TooLong(start)) => return Err(no_turn(&start)),
            None => {}
        }
        if !input.read_or_wait()? {
            return Ok(None);
        }
    }
}

fn no_turn(line: &[u8]) -> BoxError {
    let line = excerpt(line);
    format!("in virtual time, each message belongs to a turn, but this line is not a turn: {line}")
        .into()
}
