//! Kills the processes of nodes when this process ends, even by `SIGKILL`.
//!
//! A shell reads the process groups of the nodes from a pipe, which closes when this process ends.
//! The shell then kills these groups. On Linux, it also kills processes that have left their group:
//! they have inherited a tag in their environment. Without `/bin/sh`, only the end of a run kills
//! its nodes.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::LazyLock;

/// The environment variable with the tag.
const TAG: &str = "GLOMER_PARENT";

/// The script of the shell; `$1` is the tag. A process may start another before it is killed, so the
/// search repeats.
const SCRIPT: &str = r#"
trap '' HUP INT QUIT TERM
alive=' '
while read -r event group; do
    if [ "$event" = start ]; then
        alive="$alive-$group "
    else
        alive="${alive%% -$group *} ${alive#* -$group }"
    fi
done
for group in $alive; do kill -9 "$group"; done
cd /proc || exit
for _ in 1 2 3 4 5; do
    tagged=$(grep -lsF "$1" [0-9]*/environ)
    [ -n "$tagged" ] || exit
    for file in $tagged; do kill -9 "${file%/environ}"; done
done
"#;

struct Reaper {
    /// The value of [`TAG`], which no other process has.
    tag: String,
    input: Option<ChildStdin>,
}

static REAPER: LazyLock<Reaper> = LazyLock::new(|| {
    let tag = format!(
        "{:016x}",
        getrandom::u64().expect("the system has random numbers")
    );
    let shell = Command::new("/bin/sh")
        .args(["-c", SCRIPT, "glomer-reaper", &format!("{TAG}={tag}")])
        .current_dir("/")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        // A signal to the group of this process must not end the shell.
        .process_group(0)
        .spawn();
    let input = shell.ok().and_then(|shell| shell.stdin);
    Reaper { tag, input }
});

/// Tags the process of a command, and all processes that it starts.
pub(super) fn tag(command: &mut Command) {
    command.env(TAG, &REAPER.tag);
}

/// Adds a process group to those that end with this process.
pub(super) fn register(group: u32) {
    send("start", group);
}

/// Removes a process group, whose number another process may get from now on.
pub(super) fn unregister(group: u32) {
    send("end", group);
}

fn send(event: &str, group: u32) {
    if let Some(mut input) = REAPER.input.as_ref() {
        // A single write keeps the lines of threads apart. It fails only if the shell was killed.
        let _ = input.write_all(format!("{event} {group}\n").as_bytes());
    }
}
