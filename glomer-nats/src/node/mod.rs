//! `glomer-nats node`: runs a program in any language as a node.

mod lines;
mod process;
mod program;

use std::future::pending;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;

use self::lines::Line;
use self::process::{Process, ProcessEvent};
pub(crate) use self::program::Program;
use crate::carrier::{Carrier, Order};
use crate::connection::{Connection, at};
use crate::control::Life;
use crate::disk::Disk;
use crate::node_args::NodeArgs;
use crate::{Result, signals};

/// The first and the maximum delay before the restart of a node that ended.
const FIRST_DELAY: Duration = Duration::from_millis(100);
const LONGEST_DELAY: Duration = Duration::from_secs(10);

/// A node that has been ready for this time starts again with the first delay and no failures.
const HEALTHY: Duration = Duration::from_secs(60);

/// The time after which the log mentions that a node has not replied to `init`.
const SLOW_INIT: Duration = Duration::from_secs(5);

/// The time that a node has to reply to the messages that it has read, before it is killed.
const GRACE: Duration = Duration::from_secs(5);

/// The node and its program.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    node_args: NodeArgs,

    #[command(flatten)]
    program: Program,
}

/// Runs a program as a node until a signal ends it.
pub(crate) async fn run(args: Args) -> Result<ExitCode> {
    let (connection, carrier) = args.node_args.connect().await?;
    run_program(
        connection,
        carrier,
        args.program,
        Disk::from_env(),
        signals::wait(),
    )
    .await?;
    Ok(ExitCode::SUCCESS)
}

/// Runs a program as a node until `stop`, and then ends it after its last replies.
///
/// # Errors
/// Returns an error in these cases:
///
/// - another carrier has the same node, or another list of nodes
/// - the program cannot be run
/// - the program has ended by itself too often
pub(crate) async fn run_program(
    connection: Connection,
    mut carrier: Carrier,
    program: Program,
    disk: Option<Disk>,
    stop: impl Future<Output = Result<()>>,
) -> Result<()> {
    if let Some(disk) = disk {
        carrier.set_disk(disk);
    }
    let mut node = Node {
        connection,
        carrier,
        program,
        process: None,
        next_start: None,
        started: Instant::now(),
        is_slow: false,
        failures: 0,
    };
    let done = node.run(stop).await;
    // First reply to the waiting clients.
    node.process = None;
    node.carrier.ended();
    node.connection.close(&mut node.carrier).await;
    done
}

struct Node {
    connection: Connection,
    carrier: Carrier,
    program: Program,
    process: Option<Process>,
    /// The time of the next start, unless a fault keeps the process from running.
    next_start: Option<Instant>,
    started: Instant,
    /// Whether the log has mentioned the slow reply to `init`.
    is_slow: bool,
    /// The number of failures in a row.
    failures: u32,
}

enum LoopEvent {
    Order(Option<Order>),
    ProcessEvent(ProcessEvent),
    Start,
    SlowInit,
    NoInit,
    Stop,
    GraceOver,
}

impl Node {
    async fn run(&mut self, stop: impl Future<Output = Result<()>>) -> Result<()> {
        let mut stop = std::pin::pin!(stop);
        let mut ends = None;
        loop {
            if self.process.is_none() && self.failures == 0 {
                self.next_start.get_or_insert_with(Instant::now);
            }
            let reads = !self.carrier.is_backed_up();
            if let Some(process) = &mut self.process {
                if process.is_idle() {
                    self.carrier.swap_unread(process.buffer());
                }
                self.carrier.set_reading(process.unwritten());
                if ends.is_some() {
                    process.end_input();
                }
            }
            let start = if self.process.is_none() && !self.carrier.is_killed() && ends.is_none() {
                self.next_start
            } else {
                None
            };
            let silent = self.carrier.life() == Life::Starting && !self.carrier.is_paused();
            let limit = Duration::from_millis(self.program.init_timeout);
            let slow = self.started + SLOW_INIT.min(limit / 2);
            let slow = (silent && !self.is_slow).then_some(slow);
            let silent = silent.then(|| self.started + limit);
            let event = tokio::select! {
                order = self.connection.next_event(&mut self.carrier) => LoopEvent::Order(order?),
                progress = progress(&mut self.process, reads) => LoopEvent::ProcessEvent(progress?),
                () = at(start) => LoopEvent::Start,
                () = at(silent) => LoopEvent::NoInit,
                () = at(slow) => LoopEvent::SlowInit,
                () = at(ends) => LoopEvent::GraceOver,
                signal = &mut stop, if ends.is_none() => {
                    signal?;
                    LoopEvent::Stop
                }
            };
            match event {
                LoopEvent::Order(order) => {
                    if let Some(order) = order {
                        self.execute(order).await?;
                    }
                }
                LoopEvent::ProcessEvent(ProcessEvent::Wrote) => self.take_lines()?,
                LoopEvent::ProcessEvent(ProcessEvent::Read) => {}
                LoopEvent::ProcessEvent(ProcessEvent::Ended(status)) => {
                    if let Some(process) = &mut self.process {
                        process.last_lines().await;
                    }
                    self.take_lines()?;
                    self.process = None;
                    if ends.is_some() {
                        return Ok(());
                    }
                    if let Some(status) = process::crash(status) {
                        self.carrier.note_crash(status);
                    }
                    self.ended(&status.to_string())?;
                }
                LoopEvent::Start => self.start()?,
                LoopEvent::SlowInit => {
                    self.is_slow = true;
                    let id = &self.carrier.identity().id;
                    tracing::warn!(
                        "{id} has not replied to `init` yet; it restarts after {limit:?} \
                         (--init-timeout)"
                    );
                }
                LoopEvent::NoInit => {
                    self.process = None;
                    self.ended(&format!("no reply to `init` in {limit:?}"))?;
                }
                LoopEvent::Stop => {
                    self.connection.stop_receiving(&mut self.carrier).await?;
                    let Some(process) = &self.process else {
                        return Ok(());
                    };
                    process.signal(Signal::SIGCONT);
                    ends = Some(Instant::now() + GRACE);
                }
                LoopEvent::GraceOver => {
                    let id = &self.carrier.identity().id;
                    let grace = GRACE.as_secs();
                    tracing::warn!(
                        "{id} did not end within {grace} s after its input closed, and is killed"
                    );
                    return Ok(());
                }
            }
        }
    }

    fn start(&mut self) -> Result<()> {
        let id = self.carrier.identity().id.as_str();
        self.process = Some(Process::start(
            &self.program,
            id,
            self.carrier.disk(),
            self.carrier.max_line(),
            self.carrier.diagnostics().clone(),
        )?);
        self.started = Instant::now();
        self.is_slow = false;
        self.next_start = None;
        self.carrier.start();
        Ok(())
    }

    /// Passes the output of the process to the carrier.
    fn take_lines(&mut self) -> Result<()> {
        let now = self.connection.now();
        while let Some(line) = self
            .process
            .as_mut()
            .and_then(|process| process.lines.next())
        {
            match line {
                Line::Whole(line) => self.carrier.send(now, line),
                Line::TooLong(start) => self.carrier.send_too_long(now, &start, lines::LONGEST),
            }
        }
        self.connection.publish(&mut self.carrier)
    }

    /// Handles a process that ended by itself.
    fn ended(&mut self, how: &str) -> Result<()> {
        if self.carrier.life() == Life::Ready && self.started.elapsed() > HEALTHY {
            self.failures = 0;
        }
        self.carrier.ended();
        self.failures += 1;
        let id = &self.carrier.identity().id;
        let max_restarts = self.program.restarts;
        if self.failures > max_restarts {
            return Err(format!(
                "{id} ended ({how}), {} times in a row, and is not started again. Check its output, \
                 or raise --restarts",
                self.failures
            )
            .into());
        }
        let growth = 2_u32.saturating_pow(self.failures - 1);
        let delay = FIRST_DELAY.saturating_mul(growth).min(LONGEST_DELAY);
        tracing::warn!(
            "{id} ended ({how}), and is started again in {delay:?} ({} of {max_restarts} times)",
            self.failures
        );
        self.carrier.metrics().restarts.inc();
        self.next_start = Some(Instant::now() + delay);
        Ok(())
    }

    async fn execute(&mut self, order: Order) -> Result<()> {
        match order {
            Order::Kill => {
                if let Some(process) = &mut self.process {
                    process.kill().await?;
                    // Send the messages that the process wrote before it ended.
                    self.take_lines()?;
                    self.process = None;
                    self.carrier.ended();
                }
            }
            Order::Start => self.next_start = Some(Instant::now()),
            Order::Pause | Order::Resume => {
                let signal = match order {
                    Order::Pause => Signal::SIGSTOP,
                    _ => Signal::SIGCONT,
                };
                if let Some(process) = &self.process {
                    process.signal(signal);
                }
            }
        }
        Ok(())
    }
}

async fn progress(process: &mut Option<Process>, reads: bool) -> Result<ProcessEvent> {
    match process {
        Some(process) => process.progress(reads).await,
        None => pending().await,
    }
}
