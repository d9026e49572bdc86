//! Runs the same nodes on many machines, over [NATS].
//!
//! This crate deploys a Glomer node, or any program that speaks [Maelstrom]'s protocol, as a NATS
//! service. A *carrier* (a sidecar) sends the node its `init`, passes incoming messages to it, and
//! publishes its output.
//!
//! | what | subject |
//! | --- | --- |
//! | messages to the node `n1` of the cluster `shop` | `glomer.shop.node.n1` |
//! | [requests](control) to its carrier | `glomer.shop.control.n1` |
//! | the carriers of the cluster | `glomer.shop.presence` |
//!
//! # Getting started
//!
//! `glomer-nats up --nodes 3 -- PROGRAM` starts a nats-server, the services and three nodes on this
//! machine. `glomer-nats call n1 '{"type": "read"}'` sends one of them a request. On several
//! machines, run this on each:
//!
//! ```sh
//! glomer-nats node --server nats://10.0.0.1,nats://10.0.0.2 --cluster shop \
//!     --id n1 --nodes n1,n2,n3 -- PROGRAM ARGS
//! ```
//!
//! - [`run`] connects a Rust node in its own process, without a pipe in between.
//! - The [deployment] page sets up three machines, step by step.
//! - `glomer-nats services` runs Maelstrom's [services].
//! - `glomer-nats test` runs the workloads of the workbench against the cluster, and
//!   [injects faults](mod@test). Nodes accept that only with `--faults`, which `up` passes.
//!
//! # Clients
//!
//! A client publishes a body with a reply subject, and gets the body of the reply there.
//! `glomer-nats call` does this, and so does `nats request glomer.shop.node.n1 '{"type": "read"}'`,
//! or a program in any language. The node knows the client as `c:` and its reply subject, so any
//! node that learns this name can reply. A body without a `msg_id` gets one.
//!
//! | reply | from | meaning |
//! | --- | --- | --- |
//! | no responders | NATS | No carrier has this node, or its carrier still waits for objections. |
//! | error 11 | the carrier | Not done: the node does not run, has not replied to `init` yet, or does not read. |
//! | error 12 | the carrier | Not done: the request is not a message body. |
//! | error 13 | the carrier | Unknown: the node ended before it replied, or its reply is longer than the server accepts. |
//! | none in time | | Unknown. |
//! | anything else | the node | |
//!
//! A client that wants more than replies subscribes to `glomer.shop.node.c1`, and publishes whole
//! messages with `"src": "c1"`, as nodes do.
//!
//! # Delivery
//!
//! Messages between nodes are core NATS messages. They arrive at most once, as in Maelstrom's
//! network. A carrier logs and counts each message that it drops, by the reason:
//!
//! | reason | when |
//! | --- | --- |
//! | `disconnected` | The carrier has no connection to the server. It reconnects by itself. |
//! | `down` | The destination does not run, or, outside of a test, has not replied to `init` yet. Or it serves only the clients of a test. |
//! | `unread` | The node already has 32 MiB of unread input. |
//! | `too_long` | The message is longer than the server's `max_payload` (default: 1 MiB), or than 16 MiB. |
//! | `invalid` | It is not a message, no subject can name its destination, or the server does not permit the carrier to send it there. |
//! | `cut`, `loss` | A [fault](control::Faults). |
//!
//! A carrier reads `max_payload` when it connects, so restart the server after a change: a reload tells no client.
//! A node learns the limit when it starts. Restart the nodes, too, if they check it themselves, as `Spread` does.
//!
//! While more than 4 MiB wait to be published, the carrier leaves the node's output in its pipe. The server
//! disconnects a carrier that falls behind by `max_pending`, and no carrier can count the messages lost that way.
//!
//! # Names
//!
//! Each node has one carrier. A second one ends with an error, and so does one whose `--nodes`
//! differ from those of the running carriers. To change `--nodes`, end all carriers of the cluster
//! first.
//!
//! A new carrier waits 250 ms for an objection. Only then does it take requests, and start its node. So
//! two carriers of one node can both run while a partition separates them, or while the first one is frozen.
//! They form the queue group `glomer-carriers`, so only one of them gets each message. Subscribers outside of this
//! group, such as `nats sub`, still see all messages.
//!
//! A carrier that is frozen or silently disconnected keeps its share of the messages until the server drops its
//! connection. Meanwhile, these requests time out. With the `ping_interval` of the [deployment], that lasts up to
//! 12 s, and with the server's default, several minutes.
//!
//! Carriers announce themselves every 2 s, and a running one ends only at its second objection. So one of two
//! ends within about 3 s after NATS connects them again, or 5 s if their `--nodes` differ. Writes that only its
//! node has seen are then lost to the cluster.
//!
//! These announcements limit the size of a cluster. Each one lists all nodes, and reaches all carriers. So ten times
//! the carriers get a hundred times the announcements, and each is up to ten times as long. Plan for at most about 100
//! nodes, which is also the limit of `up`.
//!
//! Of two lists of nodes, the one that more running carriers have remains. Otherwise, the carrier that started
//! first remains, by the clocks of the two machines.
//!
//! A carrier that has begun to end does not object, although its node may run for 5 s more. So wait for its
//! exit before another carrier uses the same `GLOMER_DISK`, as the supervisor of the [deployment] does.
//!
//! # Metrics
//!
//! `--metrics ADDR` serves these for Prometheus:
//!
//! | metric | content |
//! | --- | --- |
//! | `glomer_messages_received_total`, `glomer_messages_sent_total` | messages of the node |
//! | `glomer_messages_dropped_total` | dropped messages, with the reason as the label `why` |
//! | `glomer_restarts_total` | times that the node ended by itself |
//! | `glomer_handler_seconds` | histogram of the time that the node takes to reply to clients |
//!
//! A connection may last 10 s, and send 64 KiB of headers. The server reads no body. It keeps 64
//! connections, and closes the oldest one for a new one.
//!
//! [NATS]: https://nats.io
//! [Maelstrom]: https://github.com/jepsen-io/maelstrom

mod call;
mod carrier;
mod cli;
mod cluster_args;
mod connect;
mod connection;
pub mod control;
pub mod deployment;
mod disk;
mod failover;
mod guard;
mod in_process;
mod inbound;
mod key_file;
mod mailbox;
mod metrics;
mod nats;
mod node;
mod node_args;
mod server_list;
pub mod services;
mod signals;
mod subject;
#[cfg(feature = "test")]
pub mod test;
mod up;

pub use self::cli::Cli;
#[doc(hidden)]
pub use self::cli::grammar;
pub use self::in_process::{run, run_with};
pub use self::subject::{BadName, Cluster, Name};

/// The result of a function whose errors end as a line of text for the user.
type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;
