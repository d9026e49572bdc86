//! The signals that end a command.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use glomer_test::internal::judge::FAILURE;
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use signal_hook::flag;

/// Returns a flag that signals set when they ask the command to end.
pub(in crate::command) fn interrupt() -> io::Result<Arc<AtomicBool>> {
    let interrupt = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGQUIT, SIGTERM] {
        // The first signal ends the run, the second one the process.
        flag::register_conditional_shutdown(signal, FAILURE.into(), interrupt.clone())?;
        flag::register(signal, interrupt.clone())?;
    }
    // A terminal that closes sends this signal more than once, and `nohup` ignores it.
    if !ignores_hangup() {
        flag::register(SIGHUP, interrupt.clone())?;
    }
    Ok(interrupt)
}

/// Returns whether this process ignores `SIGHUP`, which the standard library cannot ask. A shell
/// inherits that, and then survives the signal. Without a shell, the signal keeps its effect.
fn ignores_hangup() -> bool {
    let mut shell = std::process::Command::new("/bin/sh");
    let status = shell.args(["-c", "kill -HUP $$"]).status();
    status.ok().is_none_or(|status| status.success())
}
