//! Write the nodes of a distributed system as annotated functions.
//!
//! A node has a state, and functions that handle its messages. It speaks the protocol of
//! [Maelstrom]: JSON messages over standard input and output.
//!
//! ```
//! use std::collections::{BTreeMap, BTreeSet};
//! use glomer_runtime::prelude::*;
//!
//! #[derive(Default)]
//! struct State {
//!     messages: BTreeSet<u64>,
//! }
//!
//! #[handler("broadcast")]
//! fn broadcast(state: &mut State, cx: &Context, message: u64) {
//!     if state.messages.insert(message) {
//!         for peer in cx.peers() {
//!             cx.send(peer, Broadcast { message });
//!         }
//!     }
//! }
//!
//! #[handler("read", reply = "messages")]
//! fn read(state: &State) -> BTreeSet<u64> {
//!     state.messages.clone()
//! }
//!
//! #[handler("topology")]
//! fn topology(topology: BTreeMap<String, Vec<String>>) {}
//!
//! fn main() -> std::process::ExitCode {
//!     # if true { return std::process::ExitCode::SUCCESS }
//!     glomer_runtime::run::<State>()
//! }
//! ```
//!
//! - [`#[handler]`](macro@handler) makes a function the handler of a message type, and
//!   [`#[every]`](macro@every) runs a function periodically.
//! - [`#[handlers]`](macro@handlers) does the same for methods, and [`Parts`](macro@Parts) lets a
//!   state take such a type as a part. So a crate can ship a protocol.
//! - [`Context`] gives handlers access to the network, the time and the [disk](Context::disk).
//! - [`run`] runs the node on standard input and output, under Maelstrom or `glomer test`.
//! - [`Node`] is a node without I/O, for custom [drivers](driver).
//!
//! **Start with [the guide to handlers](guide::handlers)**, which has their rules, each with an example.
//!
//! # Testing
//!
//! These three run in `cargo test`, in virtual time:
//!
//! | to | use |
//! | --- | --- |
//! | test one handler | [`Context::mock`] |
//! | script a scenario, with partitions and crashes | [`sim::Cluster`]; the module [`sim`] has examples |
//! | search for bugs, with a workload and random faults | [`Test`] of the crate `glomer-test` |
//!
//! # How the runtime handles a line
//!
//! | input | behaviour |
//! | --- | --- |
//! | a request of a known type | Its handler runs and replies. `in_reply_to` is the `msg_id` of the request. |
//! | a message without `msg_id` | Its handler runs. The runtime sends no reply, and [logs an error](log::UnhandledError) instead of sending it. |
//! | the reply to a pending RPC | Completes the RPC. An `error` body becomes `Err`. For other types than `<type>_ok`, see [`Message::REPLY_TYPES`]. |
//! | any other reply: unknown, late or repeated | Ignored, and logged at level debug. |
//! | an unknown type | Error 10 not-supported, with the type. |
//! | a known type from a sender that `from = …` excludes | Error 10 not-supported, with the sender. |
//! | a known type with a wrong body | Error 12 malformed-request, with the field and the expected type. |
//! | a request before `init` has succeeded | Error 11 temporarily-unavailable. |
//! | a request whose handler panics | Error 13 crash. The panic and its source location go to standard error. The runtime undoes the writes, messages and [tasks](Context::spawn) since the handler last waited. The node [continues](Context::end_on_panic), unless it has used its disk. |
//! | a line that is not a message: invalid JSON or UTF-8, not an object, or without a body | One line on standard error. The node continues. |
//! | a line longer than the limit | Rejected with a line on standard error. |
//! | a request to an `async` handler while 65,536 handlers wait, or while the waiting handlers hold 64 MiB of requests | Error 11 temporarily-unavailable. |
//! | the end of the input | The node replies to all requests; those whose handlers still wait get error 0. The exit code is 0. |
//! | closed standard output | The node ends silently. |
//!
//! # Where the source does this
//!
//! | job | in `glomer-runtime/src` |
//! | --- | --- |
//! | The attributes register typed functions, through `inventory`. | `registry/` |
//! | A line arrives at `Node::receive`, and `Node::dispatch` shows the whole design. | `dispatch/mod.rs` |
//! | The runtime dispatches on the `type` of the body. | `dispatch/by_type.rs` |
//! | It passes the fields of the body as arguments. | `dispatch/call.rs` |
//! | It replies with `<type>_ok` by itself. | `dispatch/reply.rs` |
//! | It ignores unknown acknowledgements. | `dispatch/acks.rs` |
//!
//! [Maelstrom]: https://github.com/jepsen-io/maelstrom
//! [`Test`]: https://docs.rs/glomer-test/latest/glomer_test/struct.Test.html

#![doc(html_root_url = "https://docs.rs/glomer-runtime/latest")]
#![deny(clippy::print_stdout)]
#![cfg_attr(docsrs, feature(doc_cfg))]

#[cfg(not(unix))]
compile_error!(
    "glomer-runtime needs Linux or macOS; on Windows, use the Windows Subsystem for Linux"
);

pub mod client;
mod context;
mod core;
mod disk;
mod dispatch;
pub mod driver;
pub mod guide;
mod hooks;
#[doc(hidden)]
pub mod internal;
mod latency;
mod line_limit;
pub mod log;
mod message;
mod mock;
mod node;
mod panic;
mod registry;
mod rng;
mod services;
pub mod sim;
mod stdio;
mod watch;

pub use crate::context::{Backoff, Context, HasPart, Rpc, Shared, Sleep, Timer, Until, quorum};
#[cfg(feature = "disk")]
pub use crate::disk::store;
pub use crate::disk::{Cut, Disk};
pub use crate::message::{Body, Error, Foreign, Init, Message, OrError};
pub use crate::mock::{Mock, Sent};
pub use crate::node::Node;
pub use crate::registry::{Part, StartError};
pub use crate::rng::Rng;
pub use crate::services::{Kv, KvDone, KvValue, KvValueOr, Tso};
pub use crate::stdio::{Stdio, run};
pub use glomer_macros::{Parts, every, handler, handlers};

/// The items that most nodes need.
pub mod prelude {
    pub use crate::OrError as _;
    pub use crate::node::program::Program;
    pub use crate::{Body, Context, Error, Message, Parts, Shared, every, handler, handlers};
}

/// What the code of the attributes uses; not part of the API.
#[doc(hidden)]
pub mod __private {
    pub use crate::__has_cells as has_cells;
    pub use crate::__reads as reads;
    pub use crate::HasPart;
    pub use crate::context::awaiting::Awaited;
    pub use crate::context::task::{ReturnsUnit, StateOrShared, StateTask};
    pub use crate::dispatch::{Call, Tick, log_failure, send_reply, send_result};
    pub use crate::hooks::{AnyText, Show};
    pub use crate::message::tag::Reads;
    pub use crate::message::{
        AnyResult, Body, ErrorType, Field, FieldOf, Fields, Message, ReadBody, ReadReply, Reply,
        field,
    };
    pub use crate::registry::{
        AnyType, Every, GenericType, Handler, Location, NoParts, OtherParameter, Parameter, Part,
        PartField, Period, Registration, Senders, Table, Type,
    };
    pub use crate::{__as_reply as as_reply, __as_state as as_state, __as_text as as_text};
    pub use inventory::submit;
    pub use serde::{self, Deserialize, Deserializer, Serialize, Serializer};
    pub use std::clone::Clone;
    pub use std::fmt::{Debug, Formatter, Result as Formatted};
    pub use std::marker::PhantomData;
    pub use std::option::Option::{self, Some};
    pub use std::result::Result;
    pub use std::time::Duration;
    pub use std::vec::Vec;

    /// A second `#[handlers]` for a type implements this twice. The compiler's message then shows the name.
    pub trait WriteOneHandlersImplPerTypeAndFreeFunctionsElsewhere {}
}

/// Tests the examples of `glomer-macros`, which cannot depend on this crate.
#[cfg(doctest)]
mod examples {
    #[doc = include_str!("../../glomer-macros/src/handler.md")]
    mod handler {}
    #[doc = include_str!("../../glomer-macros/src/every.md")]
    mod every {}
    #[doc = include_str!("../../glomer-macros/src/expansion.md")]
    mod expansion {}
    #[doc = include_str!("../../glomer-macros/src/handlers.md")]
    mod handlers {}
    #[doc = include_str!("../../glomer-macros/src/parts.md")]
    mod parts {}
}
