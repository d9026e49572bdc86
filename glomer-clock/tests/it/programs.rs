//! Runs real programs in several languages in virtual time.

use std::collections::BTreeSet;
use std::process::Command;
use std::thread;
use std::time::Duration;

use glomer_clock::Program;
use nix::sched::{CpuSet, sched_getcpu, sched_setaffinity};
use nix::unistd::Pid;

use super::support::{self, Run, build, build_c, build_go, command, repeated, run, source, tool};

fn code(run: &Run) -> Option<i32> {
    run.exit.and_then(|status| status.code())
}

/// Returns the times in seconds at which a program wrote its lines. The start of a runtime takes
/// some milliseconds, because it looks at the clock often.
fn seconds(run: &Run) -> Vec<u64> {
    let times = run.output.lines().filter_map(|line| line.split_once(": "));
    let times = times.map(|(millis, _)| millis.parse::<u64>().unwrap());
    times
        .inspect(|millis| assert!(millis % 1_000 < 50, "{run:?}"))
        .map(|millis| millis / 1_000)
        .collect()
}

#[test]
fn every_wait_and_every_clock_of_c_is_virtual() {
    let program = build_c("waits");
    let run = repeated(|| command(&program, &[]));
    assert_eq!(code(&run), Some(7), "{run:?}");
    // The busy loop begins at 2370 ms, and pauses for a new turn when it is 2 ms ahead.
    let (waits, rest) = run.output.split_once("2372: ").expect(&run.output);
    assert!(
        waits.is_empty(),
        "C keeps its output until the end: {waits}"
    );
    let (waits, random) = rest.rsplit_once("random ").unwrap();
    assert_eq!(
        waits,
        "nanosleep 100\nclock_nanosleep 100\npoll 100\nppoll 100\nselect 100\npselect 100\n\
         epoll_wait 100\nepoll_pwait2 100\ntimerfd 100\ntimerfd in epoll 50\n\
         pthread_cond_timedwait 100\nsem_timedwait 100\nsetitimer 100\nalarm 1000\nrest 9\n\
         sigtimedwait 100\npthread_join 20\nbusy 3\n\
         time 1704067202 1704067202 uptime 1002 1002.37 1002.37\ncounter 1002373 ms\n"
    );
    let other = support::run(command(&program, &[]), 2, 60).output;
    let (_, other) = other.rsplit_once("random ").unwrap();
    let numbers: BTreeSet<&str> = random
        .split_whitespace()
        .chain(other.split_whitespace())
        .collect();
    assert_eq!(numbers.len(), 6, "{random} {other}");
}

#[test]
fn python_threads_race_in_an_order_of_the_seeds() {
    let Some(python) = tool("python3") else {
        return;
    };
    let race = source("race.py");
    let start = || command(&python, &[race.to_str().unwrap()]);
    repeated(start);
    let orders: BTreeSet<String> = (0..8).map(|seed| run(start(), seed, 60).output).collect();
    assert!(orders.len() > 2, "{orders:?}");
}

#[test]
fn numbers_of_processes_come_from_the_seed() {
    let Some(python) = tool("python3") else {
        return;
    };
    let script = source("identity.py");
    let start = || command(&python, &[script.to_str().unwrap()]);
    let first = repeated(start).text();
    let (random, rest) = first.split_once('\n').unwrap();
    assert_eq!(rest, "caught 3\nname True\nprocessors True\nchild True\n");
    let other = run(start(), 2, 60).text();
    assert!(
        random.split(' ').all(|number| !other.contains(number)),
        "{random} {other}"
    );
}

#[test]
fn node_repeats() {
    let Some(node) = tool("node") else { return };
    let script = "let left = 3; const ticks = setInterval(() => {
        console.log(Math.random(), Date.now(), performance.now());
        if (--left == 0) clearInterval(ticks); }, 1000);";
    let run = repeated(|| command(&node, &["-e", script]));
    assert_eq!(code(&run), Some(0));
    assert_eq!(seconds(&run), [1, 2, 3], "{run:?}");
}

#[test]
fn go_repeats() {
    let Some(program) = build_go("ticks") else {
        return;
    };
    let run = repeated(|| command(&program, &[]));
    assert_eq!(code(&run), Some(0));
    let all = [
        "slept 0 0s",
        "slept 1 10ms",
        "slept 4 40ms",
        "tick 240ms",
        "tick 840ms",
        "timeout 900ms",
    ];
    assert!(all.iter().all(|line| run.output.contains(line)), "{run:?}");
}

#[test]
fn java_repeats() {
    let (Some(java), Some(javac)) = (tool("java"), tool("javac")) else {
        return;
    };
    let classes = build("classes", |to| {
        let mut compile = Command::new(javac);
        compile.arg("-d").arg(to).arg(source("Ticks.java"));
        compile
    });
    let run = repeated(|| command(&java, &["-cp", classes.to_str().unwrap(), "Ticks"]));
    assert_eq!(code(&run), Some(0));
    assert_eq!(seconds(&run)[..3], [1, 2, 3], "{run:?}");

    // A JVM with the same seed has the same process number, after which JVMs name a shared file.
    let start = || command(&java, &["-cp", classes.to_str().unwrap(), "Ticks"]);
    let mut other = Program::spawn(start(), 1).unwrap();
    let mut now = Duration::ZERO;
    while now < Duration::from_millis(500) {
        now = other.turn(now, b"").unwrap().next.unwrap();
    }
    assert_eq!(support::run(start(), 1, 60), run);
}

#[test]
fn a_program_sees_two_cores_on_a_machine_with_one() {
    let program = build_c("cores");
    let bound = thread::spawn(move || {
        let mut one = CpuSet::new();
        one.set(sched_getcpu().unwrap()).unwrap();
        sched_setaffinity(Pid::from_raw(0), &one).unwrap();
        run(command(&program, &[]), 1, 1)
    });
    let run = bound.join().unwrap();
    assert_eq!((run.text().as_str(), code(&run)), ("2 2 2\n", Some(0)));
}
