//! The exit codes of both commands.

use std::process::{Command, Stdio};

use super::{GLOMER, NODE, file, lines};

#[test]
fn commands_end_with_their_released_exit_codes() {
    let store = tempfile::tempdir().unwrap();
    let lines = lines("exit-codes.txt");
    assert!(!lines.is_empty());
    for line in lines {
        let (code, command) = line.split_once(' ').unwrap();
        let mut words = shlex::split(command).unwrap().into_iter();
        let program = match words.next().as_deref() {
            Some("glomer-nats") => env!("CARGO_BIN_EXE_released-glomer-nats"),
            _ => GLOMER,
        };
        let words = words.map(|word| match word.as_str() {
            "NODE" => NODE.to_owned(),
            "STORE" => store.path().display().to_string(),
            _ => word,
        });
        let mut command = Command::new(program);
        command.args(words).stdin(Stdio::null());
        let output = command.current_dir(file("histories")).output().unwrap();
        assert_eq!(
            output.status.code(),
            code.parse().ok(),
            "scripts rely on the exit code of `{line}`\n{}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
}
