//! Shared parts of the tests.

mod cluster;
mod command;
mod fake;
mod link;
mod server;

#[cfg(feature = "test")]
pub(crate) use self::cluster::scripted;
pub(crate) use self::cluster::{PLAIN, TestClient, carrier, carriers};
pub(crate) use self::command::{Output, Running, TIMEOUT, example, glomer_nats, solution, until};
pub(crate) use self::fake::fake_server;
pub(crate) use self::link::delayed;
pub(crate) use self::server::{Server, free_port};
