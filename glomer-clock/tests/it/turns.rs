//! Tests turns, input, child processes, and programs that never end or never rest.

use std::collections::BTreeSet;
use std::env;
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use glomer_clock::{Error, Program, Turn};

use super::support::{command, run};

const SECOND: Duration = Duration::from_secs(1);

fn shell(script: &str) -> Command {
    command("/bin/sh", &["-c", script])
}

fn output(turn: &Turn) -> &str {
    std::str::from_utf8(&turn.output).unwrap()
}

#[test]
fn a_program_gets_its_time_before_its_input() {
    let script = r#"date +%s; while read -r line; do echo "$line $(date +%s)"; done; echo end"#;
    let mut program = Program::spawn(shell(script), 1).unwrap();
    let turn = program.turn(Duration::ZERO, b"one\ntwo\n").unwrap();
    assert_eq!(
        output(&turn),
        "1704067200\none 1704067200\ntwo 1704067200\n"
    );
    assert_eq!((turn.next, turn.exit), (None, None));
    let turn = program.turn(9 * SECOND, b"half").unwrap();
    assert_eq!(output(&turn), "");
    // Time does not go backwards.
    let turn = program.turn(3 * SECOND, b" and half\n").unwrap();
    assert_eq!(output(&turn), "half and half 1704067209\n");
    program.close_input();
    let turn = program.turn(9 * SECOND, b"").unwrap();
    assert_eq!(output(&turn), "end\n");
    assert_eq!(turn.exit.unwrap().code(), Some(0));
}

#[test]
fn more_than_pipes_hold_goes_in_and_out() {
    let mut program = Program::spawn(command("cat", &[]), 1).unwrap();
    let input: Vec<u8> = (0..3_000_000)
        .map(|index| b'a' + (index % 23) as u8)
        .collect();
    let turn = program.turn(SECOND, &input).unwrap();
    assert!(turn.output == input, "{} bytes", turn.output.len());
}

#[test]
fn child_processes_belong_to_the_program() {
    let run = run(
        shell(
            "(sleep 2; echo child) & sleep 1; echo parent; wait; sleep 1 | cat; echo $(sleep 1; date +%s)",
        ),
        1,
        60,
    );
    assert_eq!(run.output, "1000: parent\n2000: child\n4000: 1704067204\n");
    assert_eq!(run.unrepeatable, None);
}

#[test]
fn the_tracer_keeps_no_file_for_an_ended_child() {
    // Other tests have handles of their own, so this counts only those of ended processes.
    let handles_of_ended = || {
        let files = fs::read_dir("/proc/self/fdinfo").unwrap();
        let files = files.filter_map(|file| fs::read_to_string(file.ok()?.path()).ok());
        files.filter(|about| about.contains("Pid:\t-1")).count()
    };
    let script = "for _ in $(seq 100); do (:); done; echo done; read -r _";
    let mut program = Program::spawn(shell(script), 1).unwrap();
    let turn = program.turn(Duration::ZERO, b"").unwrap();
    assert_eq!((output(&turn), turn.exit), ("done\n", None));
    let handles = handles_of_ended();
    assert!(handles < 20, "{handles}");
}

#[test]
fn signals_interrupt_waits() {
    let script = "trap 'echo trapped; exit 3' TERM; (sleep 5; kill $$) & sleep 100 & wait";
    let ended = run(shell(script), 1, 60);
    assert_eq!(ended.output, "5000: trapped\n");
    assert_eq!(ended.exit.unwrap().code(), Some(3));
    let killed = run(shell("(sleep 5; kill -9 $$) & sleep 100"), 1, 60);
    assert_eq!(killed.exit.unwrap().signal(), Some(9));
}

#[test]
fn a_program_gets_the_environment_of_its_command() {
    // Shells set some variables themselves.
    let shell_variables = ["PATH", "PWD", "SHLVL", "_"];
    let mut inherited = env::vars().map(|(name, _)| name);
    let inherited = inherited
        .find(|name| !shell_variables.contains(&&**name))
        .unwrap();
    let names = |change: fn(&mut Command) -> &mut Command| -> BTreeSet<String> {
        let mut env = command("/usr/bin/env", &[]);
        env.env("BEFORE", "1");
        change(&mut env).env("AFTER", "2");
        let text = run(env, 1, 1).text();
        let names = text.lines().filter_map(|line| line.split_once('='));
        let names = names.map(|(name, _)| name.to_owned());
        names
            .filter(|name| !shell_variables.contains(&&**name))
            .collect()
    };
    let usual = names(|env| env.env_remove("AFTER"));
    assert!(usual.contains(&inherited) && usual.contains("BEFORE"));
    assert!(!names(|env| env.env_remove("BEFORE")).contains("BEFORE"));
    assert_eq!(names(Command::env_clear), ["AFTER".to_owned()].into());
    let in_folder = names(|env| env.current_dir("/").env_clear());
    assert_eq!(in_folder, ["AFTER".to_owned()].into());
}

/// A computation without an end. An empty loop would count as waiting.
const COUNTS: &str = "while :; do count=$((count + 1)); done";

#[test]
fn only_processor_time_counts_as_work() {
    let mut program = Program::spawn(shell(COUNTS), 1).unwrap();
    program.begin(Duration::ZERO, b"");
    assert!(program.worked() < Duration::from_millis(1));
    // The program is stopped, as if others used the processor.
    let began = Instant::now();
    thread::sleep(Duration::from_millis(200));
    let worked = program.worked();
    assert!(worked < began.elapsed() / 4, "{worked:?}");
    while program.worked() < worked + Duration::from_millis(200) {
        assert_eq!(program.proceed(Duration::from_millis(20)).unwrap(), None);
    }
}

/// The environment variable that is set where a test can choose the numbers of processes.
const RENUMBERS: &str = "GLOMER_CLOCK_RENUMBERS";

#[test]
fn dropping_an_ended_program_kills_nobody() {
    if env::var_os(RENUMBERS).is_none() {
        let test = env::current_exe().unwrap();
        let mut inside = Command::new("unshare");
        inside.args([
            "--user",
            "--map-root-user",
            "--pid",
            "--fork",
            "--mount-proc",
        ]);
        inside
            .arg(test)
            .args(["--exact", "turns::dropping_an_ended_program_kills_nobody"]);
        let output = inside.env(RENUMBERS, "1").output().unwrap();
        let text = String::from_utf8_lossy(&output.stderr);
        if text.contains("unshare:") {
            return glomer_test_support::skip(text.trim());
        }
        assert!(output.status.success(), "{output:?}");
        return;
    }
    let script = "read -r number rest < /proc/self/stat; echo $number";
    let mut program = Program::spawn(shell(script), 1).unwrap();
    let turn = program.turn(Duration::ZERO, b"").unwrap();
    let number: u32 = output(&turn).trim().parse().unwrap();
    assert!(turn.exit.is_some());
    fs::write("/proc/sys/kernel/ns_last_pid", (number - 1).to_string()).unwrap();
    let mut stranger = Command::new("cat")
        .process_group(0)
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    assert_eq!(stranger.id(), number);
    drop(program);
    drop(stranger.stdin.take());
    assert!(stranger.wait().unwrap().success());
}

#[test]
fn a_program_that_cannot_start_is_an_error() {
    let missing = Program::spawn(command("/no/such/program", &[]), 1);
    let Err(Error::NotStarted { error }) = missing else {
        panic!("{missing:?}")
    };
    assert!(error.to_string().contains("/no/such/program"), "{error}");
}

#[test]
fn a_program_that_never_rests_is_an_error_and_can_be_watched() {
    let mut program = Program::spawn(shell(COUNTS), 1).unwrap();
    program.begin(Duration::ZERO, b"");
    let limit = Duration::from_millis(50);
    assert_eq!(program.proceed(limit).unwrap(), None);
    assert_eq!(program.proceed(limit).unwrap(), None);
    let never = program.turn(Duration::ZERO, b"");
    assert!(matches!(never, Err(Error::NeverRests { .. })), "{never:?}");
}

#[test]
fn a_suspended_program_stands_still_and_then_continues() {
    let script = format!("read pid rest </proc/self/stat; echo $pid; read go; {COUNTS}");
    let mut program = Program::spawn(shell(&script), 1).unwrap();
    let pid = String::from_utf8(program.turn(Duration::ZERO, b"").unwrap().output).unwrap();
    program.suspend().unwrap();
    program.begin(Duration::ZERO, b"\n");
    while program.worked() < Duration::from_millis(200) {
        assert_eq!(program.proceed(Duration::ZERO).unwrap(), None);
        program.suspend().unwrap();
        program.suspend().unwrap();
        let status = fs::read_to_string(format!("/proc/{}/status", pid.trim())).unwrap();
        assert!(status.contains("(tracing stop)"), "{status}");
    }
}

#[test]
fn nothing_stays_behind_when_the_tracer_is_killed() {
    let mut victim = glomer_test_support::child("victim")
        .arg("--nocapture")
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stderr = BufReader::new(victim.stderr.take().unwrap());
    let mut line = String::new();
    while !line.contains("started") {
        line.clear();
        assert!(stderr.read_line(&mut line).unwrap() > 0);
    }
    victim.kill().unwrap();
    victim.wait().unwrap();
    // The read ends when no process has standard error open.
    stderr.read_to_string(&mut line).unwrap();
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn victim() {
        // Both processes hold standard error open as long as they live.
        let script = format!("sleep 1000 & echo started >&2; {COUNTS}");
        let mut program = Program::spawn(shell(&script), 1).unwrap();
        let _ = program.turn(Duration::ZERO, b"");
    }
}
