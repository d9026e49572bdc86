//! The options that select a program.

use std::ffi::OsString;

use crate::carrier::INIT_TIMEOUT;

/// The program of a node.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Program {
    /// Maximum number of restarts in a row after the program ends by itself
    #[arg(long, value_name = "NUM", default_value_t = 10)]
    pub(super) restarts: u32,

    /// Timeout for the reply to `init`, after which the program is restarted, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = INIT_TIMEOUT.as_millis() as u64)]
    pub(super) init_timeout: u64,

    /// Program that runs as the node, with its arguments. Paths among the arguments must be absolute, because a node
    /// with a disk starts in that folder
    #[arg(value_name = "PROGRAM", required = true, last = true)]
    pub(super) program: Vec<OsString>,
}
