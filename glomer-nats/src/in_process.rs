//! Runs a Rust node in the process of its carrier, without a pipe.

use std::cell::RefCell;
use std::process::ExitCode;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Wake;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::{CommandFactory, Parser};
use glomer_runtime::driver::AnyNode;
use glomer_runtime::driver::{Batch, Output};
use glomer_runtime::log::{Level, Record};
use glomer_runtime::store::{Directory, Durability, Store};
use glomer_runtime::{Init, Node};
use tokio::sync::Notify;
use tracing::level_filters::LevelFilter;

use crate::carrier::{Carrier, INIT_TIMEOUT, Order};
use crate::cli::{self, Log};
use crate::connection::{Connection, at};
use crate::control::Life;
use crate::disk::Disk;
use crate::node_args::NodeArgs;
use crate::{Result, signals};

/// The amount of output that the node collects before the carrier takes it, in bytes.
const OUTPUT: usize = 64 * 1024;

/// Run this node on many machines, over NATS
#[derive(Debug, Parser)]
#[command(version)]
struct Arguments {
    #[command(flatten)]
    log: Log,

    #[command(flatten)]
    node_args: NodeArgs,
}

/// Runs a node of a cluster on NATS in this process, until a signal ends it. The handlers have the
/// state `S`.
///
/// The function reads the options of `glomer-nats node` (`--server`, `--cluster`, `--id`,
/// `--nodes`, …, and `--help`), without a program. The node supports the [control
/// protocol](crate::control). Faults kill and pause only the node, not the process.
///
/// The [disk](glomer_runtime::Context::disk) of the node is in the folder `GLOMER_DISK`. The node
/// sends messages only after the writes before them are durable.
///
/// The same program can also run under `glomer test` and Maelstrom:
///
/// ```no_run
/// # #[derive(Default)]
/// # struct State;
/// fn main() -> std::process::ExitCode {
///     if std::env::args().len() > 1 {
///         glomer_nats::run::<State>()
///     } else {
///         glomer_runtime::run::<State>()
///     }
/// }
/// ```
pub fn run<S: Default + 'static>() -> ExitCode {
    run_with(|_| S::default())
}

/// Like [`run`], with a function that creates the state from `init`.
pub fn run_with<S: 'static>(make: impl FnMut(&Init) -> S + 'static) -> ExitCode {
    let make = Rc::new(RefCell::new(make));
    serve(&|seed| {
        let make = make.clone();
        Ok(AnyNode::erased(seed, move |init| make.borrow_mut()(init))?)
    })
}

/// Runs the nodes that `start` creates from a seed.
fn serve(start: &dyn Fn(u64) -> Result<AnyNode>) -> ExitCode {
    let parsed = cli::parse(Arguments::command());
    let Arguments { log, node_args } = parsed.unwrap_or_else(|error| error.exit());
    cli::block_on(log, async {
        let (connection, mut carrier) = node_args.connect().await?;
        if let Some(disk) = Disk::from_env() {
            carrier.set_disk(disk);
        }
        let mut node = InProcessNode {
            connection,
            carrier,
            level: level(log.level()),
            // Other threads may wake the futures of the node.
            waker: Arc::new(NotifyWaker(Notify::new())),
            start,
            node: None,
            store: None,
            output: Output::default(),
            lines: Vec::new(),
            processed: 0,
            started: Instant::now(),
        };
        let done = node.run().await;
        if let Err(error) = &done {
            node.carrier.note_crash(error.to_string());
        }
        node.connection.close(&mut node.carrier).await;
        done.map(|()| ExitCode::SUCCESS)
    })
}

/// A node with its environment.
struct InProcessNode<'a> {
    connection: Connection,
    carrier: Carrier,
    level: Level,
    waker: Arc<NotifyWaker>,
    start: &'a dyn Fn(u64) -> Result<AnyNode>,
    node: Option<AnyNode>,
    store: Option<Store<Directory>>,
    output: Output,
    /// Lines for the node.
    lines: Vec<u8>,
    /// The number of their bytes that the node has processed.
    processed: usize,
    started: Instant,
}

struct NotifyWaker(Notify);

impl Wake for NotifyWaker {
    fn wake(self: Arc<Self>) {
        self.0.notify_one();
    }
}

impl InProcessNode<'_> {
    async fn run(&mut self) -> Result<()> {
        let mut stop = std::pin::pin!(signals::wait());
        loop {
            if self.node.is_none() && !self.carrier.is_killed() {
                self.start()?;
            }
            self.process_input()?;
            // A paused node does nothing, and neither does one whose output waits.
            let is_active = !self.carrier.is_paused() && !self.carrier.is_backed_up();
            let due = if is_active {
                self.node.as_ref().and_then(Node::deadline)
            } else {
                None
            };
            let due = due.and_then(|due| self.connection.at(due));
            let silent = self.carrier.life() == Life::Starting && is_active;
            let silent = silent.then(|| self.started + INIT_TIMEOUT);
            tokio::select! {
                order = self.connection.next_event(&mut self.carrier) => {
                    if order? == Some(Order::Kill) {
                        self.node = None;
                        self.store = None;
                        self.lines.clear();
                        self.processed = 0;
                        self.carrier.ended();
                    }
                }
                () = at(due) => {}
                () = self.waker.0.notified() => {}
                () = at(silent) => {
                    let id = &self.carrier.identity().id;
                    let limit = INIT_TIMEOUT.as_secs();
                    return Err(format!("{id} has not replied to `init` in {limit} s").into());
                }
                signal = &mut stop => {
                    signal?;
                    self.connection.stop_receiving(&mut self.carrier).await?;
                    self.process_input()?;
                    if let Some(node) = &mut self.node {
                        node.finish(self.connection.now());
                    }
                    return self.forward_output();
                }
            }
        }
    }

    fn start(&mut self) -> Result<()> {
        let mut node = (self.start)(getrandom::u64()?)?;
        node.set_log_level(self.level);
        node.set_max_line(self.carrier.max_line());
        node.warn_of_other_states();
        node.set_waker(self.waker.clone().into());
        if let Some(folder) = self.carrier.disk() {
            let (store, contents) = Directory::open(folder).and_then(Store::open)?;
            if let Some(warning) = store.warning() {
                tracing::warn!("{warning}");
            }
            node.set_disk(contents);
            self.store = Some(store);
        }
        self.node = Some(node);
        self.started = Instant::now();
        self.carrier.start();
        Ok(())
    }

    /// Handles arrived messages, and then runs due timers, as `Node::turn` does.
    fn process_input(&mut self) -> Result<()> {
        let now = self.connection.now();
        loop {
            if self.processed == self.lines.len() {
                self.processed = 0;
                self.carrier.swap_unread(&mut self.lines);
            }
            let rest = &self.lines[self.processed..];
            let Some(length) = memchr::memchr(b'\n', rest) else {
                break;
            };
            let line = self.processed..self.processed + length;
            let lines = std::mem::take(&mut self.lines);
            let handled = self.active_node().map(|node| {
                node.begin(now);
                node.receive(&lines[line]);
            });
            self.lines = lines;
            if handled.is_none() {
                break;
            }
            self.processed += length + 1;
            if self
                .node
                .as_ref()
                .is_some_and(|node| node.output_len() >= OUTPUT)
            {
                self.forward_output()?;
            }
        }
        self.carrier.set_reading(self.lines.len() - self.processed);
        if let Some(node) = self.active_node()
            && node.deadline().is_some_and(|due| due <= now)
        {
            node.begin(now);
            node.end();
        }
        self.forward_output()
    }

    /// Returns the node, unless it is paused or its output waits.
    fn active_node(&mut self) -> Option<&mut AnyNode> {
        let is_active = !self.carrier.is_paused() && !self.carrier.is_backed_up();
        if is_active { self.node.as_mut() } else { None }
    }

    /// Executes the actions of the node.
    fn forward_output(&mut self) -> Result<()> {
        let Some(node) = &mut self.node else {
            return Ok(());
        };
        for record in node.take_log() {
            self.carrier
                .diagnostics()
                .add_logged(record.to_string().as_bytes());
            let Record { level, text, .. } = record;
            match level {
                Level::Error => tracing::error!("{text}"),
                Level::Warn => tracing::warn!("{text}"),
                Level::Info => tracing::info!("{text}"),
                _ => tracing::debug!("{text}"),
            }
        }
        node.swap_output(&mut self.output);
        if node.lacks_disk() {
            return Err(
                "the node needs a disk: set GLOMER_DISK to a folder that no other node uses".into(),
            );
        }
        let is_over = node.is_over();
        let now = self.connection.now();
        send(&mut self.carrier, now, self.output.before_writes());
        if let Some(store) = self.store.as_mut()
            && self.output.has_writes()
        {
            // Publish the messages that do not wait for the disk.
            self.connection.publish(&mut self.carrier)?;
            let kept =
                node.disk(|contents| store.keep(&self.output, contents, Durability::Machine));
            kept.unwrap_or(Ok(())).map_err(|error| {
                format!("{error}. The node stops, and drops the messages that wait for the disk")
            })?;
        }
        send(&mut self.carrier, now, self.output.after_writes());
        self.output.clear();
        self.connection.publish(&mut self.carrier)?;
        if is_over {
            return Err(
                "the node ends after a panic, as configured: the handler may have changed only a part \
                 of the state"
                    .into(),
            );
        }
        Ok(())
    }
}

fn send(carrier: &mut Carrier, now: Duration, batch: Batch<'_>) {
    let lines = Bytes::copy_from_slice(batch.lines());
    let mut start = 0;
    for message in batch.messages() {
        let end = start + message.line.len();
        carrier.send(now, lines.slice(start..end));
        start = end + 1;
    }
}

/// Converts the log level for the runtime.
fn level(filter: LevelFilter) -> Level {
    match filter {
        LevelFilter::OFF => Level::Off,
        LevelFilter::ERROR => Level::Error,
        LevelFilter::WARN => Level::Warn,
        LevelFilter::INFO => Level::Info,
        _ => Level::Debug,
    }
}
