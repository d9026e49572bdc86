//! The output of the command on a terminal, which Python's `pty` emulates.

use std::process::Command;

use glomer_test_support::write_executable;

use crate::GLOMER;

/// An echo node.
const NODE: &str = "#!/usr/bin/env python3
import json, sys
for line in sys.stdin:
    asked = json.loads(line)
    body = dict(asked['body'], in_reply_to=asked['body']['msg_id'])
    body['type'] += '_ok'
    print(json.dumps({'src': asked['dest'], 'dest': asked['src'], 'body': body}), flush=True)
";

/// Runs a program in a terminal, and prints its output. `pty.spawn` would hang on macOS before
/// Python 3.10. At the end, a read fails on Linux, and is empty on macOS.
pub(crate) const TERMINAL: &str = "
import contextlib, os, pty, sys
child, terminal = pty.fork()
if child == 0:
    os.execv(sys.argv[1], sys.argv[1:])
with contextlib.suppress(OSError):
    while output := os.read(terminal, 4096):
        sys.stdout.buffer.write(output)
sys.exit(os.waitpid(child, 0)[1] != 0)
";

/// Returns the terminal output of a short run with these additional options.
fn terminal_output(options: &[&str], no_color: Option<&str>) -> String {
    let dir = tempfile::tempdir().unwrap();
    let node = dir.path().join("node.py");
    write_executable(&node, NODE);
    let mut command = Command::new("python3");
    command
        .args(["-c", TERMINAL])
        .arg(GLOMER)
        .args("test -w echo --bin node.py --node-count 1 --time-limit 1 --rate 20 -q".split(' '))
        .args(options)
        .env("TERM", "xterm")
        .env_remove("NO_COLOR")
        .current_dir(dir.path());
    if let Some(value) = no_color {
        command.env("NO_COLOR", value);
    }
    let output = command.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{text}");
    text
}

#[test]
fn the_output_has_figures_verdict_and_the_path_of_the_report() {
    let text = terminal_output(&["--seed", "7"], None);
    for part in ["echo", " ok", "per operation", "index.html", "--seed 7"] {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
    assert!(
        !text.contains(":valid?"),
        "the complete results are printed:\n{text}"
    );
    assert!(
        text.contains("\u{1b}[1m\u{1b}[32mEverything looks good!"),
        "{text}"
    );
}

#[test]
fn options_print_all_results_and_turn_color_off() {
    let text = terminal_output(&["--results"], Some("1"));
    assert!(text.contains(":valid? true"), "{text}");
    assert!(!text.contains("\u{1b}[32m"), "{text}");
}
