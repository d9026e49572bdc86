//! Loops that poll their input take few turns, and still see it at once.

use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use glomer_clock::Program;

use super::support::{build_c, command};

static DOZES: LazyLock<PathBuf> = LazyLock::new(|| build_c("dozes"));
static DEADLINE: LazyLock<PathBuf> = LazyLock::new(|| build_c("deadline"));

#[derive(Debug)]
struct Polled {
    turns: u64,
    rounds: u64,
}

/// Runs a loop that gets input after a second.
fn poll(round: &str) -> Polled {
    let arrival = Duration::from_secs(1);
    let mut program = Program::spawn(command(&*DOZES, &[round]), 1).unwrap();
    let mut now = Duration::ZERO;
    for turns in 1.. {
        let input: &[u8] = if now == arrival { b"\n" } else { b"" };
        let turn = program.turn(now, input).unwrap();
        assert!(!turn.spins);
        if let Some((millis, rounds)) = str::from_utf8(&turn.output).unwrap().split_once(' ') {
            let millis: u64 = millis.parse().unwrap();
            assert!((1_000..=1_002).contains(&millis), "{millis}");
            let rounds = rounds.trim().parse().unwrap();
            return Polled { turns, rounds };
        }
        let next = turn.next.unwrap();
        assert!(next - now <= Duration::from_millis(16));
        now = if now < arrival {
            next.min(arrival)
        } else {
            next
        };
    }
    unreachable!()
}

#[test]
fn a_silent_loop_pauses_longer_and_longer() {
    for round in ["nothing", "clock", "read", "read and clock"] {
        let polled = poll(round);
        assert!(polled.turns < 80, "{round}: {polled:?}");
    }
}

#[test]
fn a_loop_that_counts_its_sleeps_keeps_time() {
    for round in ["sleep", "clock and sleep", "read and sleep"] {
        let polled = poll(round);
        assert!(
            (995..=1_002).contains(&polled.rounds),
            "{round}: {polled:?}"
        );
    }
}

#[test]
fn a_known_poller_pauses_soon_after_each_input() {
    let mut program = Program::spawn(command(&*DOZES, &["read for ever"]), 1).unwrap();
    let mut output = Vec::new();
    for millis in 0..6 {
        let input: &[u8] = if millis % 2 == 1 { b"\n" } else { b"" };
        output.extend(
            program
                .turn(Duration::from_millis(millis), input)
                .unwrap()
                .output,
        );
    }
    let output = String::from_utf8(output).unwrap();
    let (_, rounds) = output.trim().rsplit_once(' ').unwrap();
    assert!(rounds.parse::<u32>().unwrap() < 20, "{output}");
}

#[test]
fn a_loop_that_only_watches_the_clock_spins() {
    let mut program = Program::spawn(command(&*DOZES, &["clock alone"]), 1).unwrap();
    assert!(program.turn(Duration::ZERO, b"").unwrap().spins);
}

/// Gives input to threads that poll a flag and read the clock. Returns how many ms late they see it, and whether a
/// turn reported a pause.
fn delay_of_input(threads: u32, is_full_speed: bool) -> (u64, bool) {
    let arrival = Duration::from_millis(51);
    let mut program = Program::spawn(command(&*DEADLINE, &[&threads.to_string()]), 1).unwrap();
    if is_full_speed {
        program.poll_at_full_speed();
    }
    let mut now = Duration::ZERO;
    let mut has_paused = false;
    loop {
        let input: &[u8] = if now == arrival { b"\n" } else { b"" };
        let turn = program.turn(now, input).unwrap();
        has_paused |= turn.pauses_poller;
        if let Ok(millis) = str::from_utf8(&turn.output).unwrap().parse::<u64>() {
            return (millis - 51, has_paused);
        }
        let next = turn.next.unwrap();
        now = if now < arrival {
            next.min(arrival)
        } else {
            next
        };
    }
}

#[test]
fn input_soon_reaches_a_loop_that_reads_the_clock() {
    for threads in [1, 10] {
        let (delay, has_paused) = delay_of_input(threads, false);
        assert!(delay <= 4 && !has_paused, "{threads} threads: {delay} ms");
    }
}

#[test]
fn a_longer_delay_is_a_shortcut_that_full_speed_avoids() {
    assert!(delay_of_input(90, false).1);
    let (delay, has_paused) = delay_of_input(90, true);
    assert!(delay <= 4 && !has_paused, "{delay} ms");
}
