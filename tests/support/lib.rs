//! What the tests of all crates share: the tools of this machine, child processes, and a sandbox for the command.

mod child;
mod machine;
mod process;
mod sandbox;
mod server;
mod text;
mod wire;

pub use self::child::{again, child};
pub use self::machine::*;
pub use self::process::Process;
pub use self::sandbox::{NODE, Sandbox, Words, write_executable};
pub use self::server::Server;
pub use self::text::{TERMINAL, in_one_line, printed, stderr, stdout};
pub use self::wire::Wire;
