//! Loops that poll their input take few turns, and still see it at once.

use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use glomer_clock::Program;

use super::support::{build_c, command};

static DOZES: LazyLock<PathBuf> = LazyLock::new(|| build_c("dozes"));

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
