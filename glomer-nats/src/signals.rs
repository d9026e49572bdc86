//! Waits for the signals that end the command.

use std::future::pending;
use std::process::Command;

use tokio::signal::unix::{SignalKind, signal};

use crate::Result;

/// Waits for Ctrl-C, SIGTERM, or the end of the terminal.
pub(crate) async fn wait() -> Result<()> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let hangup = async {
        if ignores_hangup() {
            return pending().await;
        }
        signal(SignalKind::hangup())?.recv().await;
        Ok(())
    };
    tokio::select! {
        _ = interrupt.recv() => Ok(()),
        _ = terminate.recv() => Ok(()),
        hung_up = hangup => hung_up,
    }
}

/// Returns whether the process ignores the end of its terminal, as with `nohup`. A shell inherits
/// that, and then survives the signal. Without a shell, the signal keeps its effect.
fn ignores_hangup() -> bool {
    let shell = Command::new("/bin/sh")
        .args(["-c", "kill -HUP $$"])
        .status();
    shell.ok().is_none_or(|status| status.success())
}
