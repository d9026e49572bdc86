//! Shared by the unit tests, the test program and the bench of `glomer-nats`.

mod command;
mod fake;
mod link;
pub mod registers;
mod server;

pub use self::command::{Output, Running, TIMEOUT, example, glomer_nats, solution, until};
pub use self::fake::fake_server;
pub use self::link::{Link, delayed};
pub use self::server::{Server, free_port};
