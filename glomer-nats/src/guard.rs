//! Ends child processes when this process ends, even if it is killed.
//!
//! A shell reads from a pipe which process groups exist. When this process ends, the pipe closes.
//! Then the shell kills the remaining groups.
//!
//! The workbench has a similar shell, but this crate needs the workbench only for the command `test`.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::{LazyLock, Mutex, PoisonError};

use nix::unistd::Pid;

/// The script of the shell. It stores the groups as `" 12 34 "`.
const WATCH: &str = r#"
trap '' HUP INT TERM
groups=' '
while read -r change group; do
    case $change in
        +) groups="$groups$group " ;;
        -) groups="${groups%% $group *} ${groups#* $group }" ;;
    esac
done
for group in $groups; do kill -9 "-$group"; done
"#;

static WATCHER: LazyLock<Mutex<Option<ChildStdin>>> = LazyLock::new(|| {
    let mut shell = Command::new("sh");
    shell.args(["-c", WATCH]).stdin(Stdio::piped());
    shell.stdout(Stdio::null()).stderr(Stdio::null());
    // Ctrl-C in the terminal must not end the shell before this process.
    let started = shell.process_group(0).spawn();
    if let Err(error) = &started {
        tracing::warn!("the nodes would continue to run if this process were killed: sh: {error}");
    }
    Mutex::new(started.ok().and_then(|shell| shell.stdin))
});

/// A process group that ends with this process.
#[derive(Debug)]
pub(crate) struct Guarded(Pid);

impl Guarded {
    /// Guards a new group. `group` is its first process.
    pub(crate) fn new(group: Pid) -> Guarded {
        send_change('+', group);
        Guarded(group)
    }

    pub(crate) fn group(&self) -> Pid {
        self.0
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        send_change('-', self.0);
    }
}

fn send_change(change: char, group: Pid) {
    let mut watcher = WATCHER.lock().unwrap_or_else(PoisonError::into_inner);
    // Writing fails only if the shell has ended.
    let sent = watcher
        .as_mut()
        .map(|pipe| writeln!(pipe, "{change} {group}"));
    if let Some(Err(_)) = sent {
        *watcher = None;
    }
}
