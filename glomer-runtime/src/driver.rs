//! The interface between a node and its driver, for custom drivers.
//!
//! A [`Node`](crate::Node) does no I/O. Its driver calls [`begin`](crate::Node::begin),
//! [`receive`](crate::Node::receive) for each new line, and [`end`](crate::Node::end). Then it takes the
//! [`Output`], and does its [`Action`]s in order. It also
//! [takes](crate::Node::take_log) and shows the log. [`run`](crate::run()) is a
//! driver for standard input and output, and [`sim::Cluster`](crate::sim::Cluster) is one for virtual
//! time.
//!
//! ```
//! use std::time::Duration;
//! use glomer_runtime::driver::{Action, Contents};
//! use glomer_runtime::{Node, prelude::*};
//!
//! #[derive(Default)]
//! struct Keeper;
//!
//! #[handler("keep")]
//! fn keep(_: &Keeper, cx: &Context, value: u64) {
//!     cx.disk().put("value", &value);
//! }
//!
//! let mut node = Node::<Keeper>::new(0).unwrap();
//! let mut disk = Contents::default();
//! node.set_disk(disk.clone());
//! let lines = [
//!     r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
//!     r#"{"src":"c1","dest":"n1","body":{"type":"keep","msg_id":2,"value":7}}"#,
//! ];
//! node.begin(Duration::ZERO);
//! for line in lines {
//!     node.receive(line.as_bytes());
//! }
//! node.end();
//!
//! let mut done = Vec::new();
//! let output = node.take_output();
//! for action in output.actions() {
//!     match action {
//!         Action::Send(batch) => done.extend(batch.messages().map(|message| message.kind)),
//!         // A real disk syncs here, before anything that follows is sent.
//!         Action::Write(writes) => {
//!             writes.iter().for_each(|write| disk.apply(&write));
//!             done.push("written");
//!         }
//!         unknown => panic!("this driver cannot do {unknown:?}"),
//!     }
//! }
//! for record in node.take_log() {
//!     eprintln!("{record}");
//! }
//! assert_eq!(done, ["init_ok", "written", "keep_ok"]);
//! assert_eq!(disk.value("value"), Some("7"));
//! ```
//!
//! `glomer-runtime/tests/it/custom_driver.rs` in the repository is a driver for UDP.
//!
//! # Rules for all drivers
//!
//! The node decides these cases itself, so it behaves in production as it did in the simulator:
//!
//! - Lines, timers and timeouts that meet in one turn have a [fixed order](crate::Node::begin).
//! - If a handler panics, the node undoes its writes to the disk, its messages and its tasks, back to
//!   its last wait. The request gets error 13. If the panic ends the process, as with
//!   `panic = "abort"`, its message goes to standard error.
//! - Until `init` has succeeded, the node answers all other requests with error 11.
//! - The node skips a run of an async periodic function while the previous run still waits, unless
//!   the function has the option `overlap`.
//!
//! The driver must make each write durable before it does later actions. It also decides whether
//! the node [holds its messages](crate::Node::hold_messages) until the other nodes have started.

pub use crate::core::{Action, Batch, Contents, Outgoing, Output, Write, Writes};
pub use crate::message::{NodeName, NodeNameError, SERVICES, is_client, is_service};
pub use crate::node::{AnyNode, AnyState};
