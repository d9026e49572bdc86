//! Programs wait as in real time: for signals, timers, threads and children, in every system call.

use std::time::Duration;

use glomer_clock::Program;

use super::support::{build_c, command, repeated, source, tool};

/// Runs a program twice, and returns its output without the times of the turns.
fn output(program: &str) -> String {
    let program = build_c(program);
    let run = repeated(|| command(&program, &[]));
    assert!(run.exit.is_some_and(|status| status.success()), "{run:?}");
    run.text()
}

#[test]
fn signals_arrive_during_a_wait() {
    assert_eq!(
        output("signals"),
        "nanosleep 100 interrupted signal 10\nrest 9900 ms\nwait 100 signal 0\n\
         ppoll 100 interrupted signal 10\nwait 100 signal 0\n\
         pselect 100 interrupted signal 10\nwait 100 signal 0\n\
         epoll_pwait 100 interrupted signal 10\nwait 100 signal 0\n\
         masked poll 300 signal 0\nsigsuspend 0 interrupted signal 10\nwait 0 signal 0\n\
         signalfd 100 signal 0\nwait 100 signal 0\n1 event\nsignalfd in epoll 100 signal 0\n\
         sleep 10000 signal 0\n"
    );
}

#[test]
fn handlers_get_real_time_signals() {
    assert_eq!(
        output("real_time_signals"),
        "cancelled 1\n\
         signal 1 1 value 1 blocked 1 1 0\nread interrupted\n\
         signal 1 1 value 2 blocked 1 1 0\nread succeeded\n\
         signal 1 1 value 3 blocked 1 1 0\nsleep interrupted\n\
         signal 1 1 value 4 blocked 1 1 0\nsigsuspend interrupted\n\
         signal 1 1 value 5 blocked 1 1 0\nsignal 1 1 value 6 blocked 1 1 0\n\
         signal 1 1 value 7 blocked 1 1 0\n\
         signal 1 1 value 9 blocked 0 1 0\nkilled without a handler 1\n"
    );
}

#[test]
fn written_files_have_virtual_time_stamps() {
    assert_eq!(
        output("file_times"),
        "new 0 0 0\nlater 3 3 3\nwritten 2 2 2\nset 60 60 60\nahead -60 -60 -60\nremoved\n"
    );
}

#[test]
fn a_write_to_a_full_pipe_ends_also_right_after_a_waiting_loop() {
    let program = build_c("full_pipe");
    let run = repeated(|| command(&program, &[]));
    assert!(run.exit.is_some_and(|status| status.success()));
    assert_eq!(run.output.matches('x').count(), 1 << 20);
}

#[test]
fn a_blocking_write_to_the_output_is_whole_and_in_order() {
    let program = build_c("large_writes");
    let run = repeated(|| command(&program, &[]));
    assert_eq!(run.exit.and_then(|status| status.code()), Some(0));
    let text = "x".repeat(1 << 20);
    assert_eq!(run.output.replace(&text, "-"), "0: a-b-c-");
}

#[test]
fn a_short_computation_is_never_preempted() {
    assert_eq!(output("computes"), "done\n");
}

#[test]
fn a_thread_that_wakes_itself_lets_the_time_advance() {
    assert_eq!(output("wakes_itself"), "done\n");
}

#[test]
fn timers_expire_in_virtual_time() {
    assert_eq!(
        output("timers"),
        "timer with signal 200\nleft 100 ms\nvalue 17\ntimer with thread 100\n\
         expired 10 times\nsleep 1050\ncopy 50\n"
    );
}

#[test]
fn calls_that_block_in_the_kernel_leave_time_to_others() {
    assert_eq!(
        output("blocks"),
        "pipe with a name 100\nmutex until its timeout 70\nmutex with priorities 30\n\
         recv until its timeout 100\n1 ready: 1 0, left 1 s\n1 ready: 1 0 0\nkept registers 400\n\
         semaphore until its timeout 100\nsemaphore 100\nstatus 2\nwaitid 200\n"
    );
}

#[test]
fn children_end_alone_and_in_groups() {
    let Some(bash) = tool("bash") else { return };
    let script = source("group.sh");
    let run = repeated(|| command(&bash, &[script.to_str().unwrap()]));
    assert_eq!(
        run.text(),
        "sleep ended with 143 after 1 s\nsleep ended with 137 after 2 s\n\
         group ended with 143 after 3 s\ntimeout ended with 124 after 4 s\n\
         session ended with 0 after 5 s\n"
    );
}

#[test]
fn loops_that_never_sleep_wait_too() {
    assert_eq!(
        output("loops"),
        "empty loop ended\nsched_yield ended\nsleep of 0 ended\npoll without waiting ended\n\
         clock ended\nother clock ended\ncomputed 15000000 30000000\n"
    );
}

#[test]
fn short_loops_between_waits_take_no_time() {
    let program = build_c("spins");
    let run = repeated(|| command(&program, &[]));
    assert_eq!(
        run.output,
        "100: task 0\n200: task 1\n300: task 2\n400: task 3\n500: task 4\nend\n"
    );
}

#[test]
fn a_long_loop_that_never_sleeps_waits_at_one_place_and_a_computation_does_not() {
    let program = build_c("polls");
    let run = repeated(|| command(&program, &[]));
    assert_eq!(
        run.output,
        "100: box 0\nbox 100\nbox 199\n200: box 0\nchild 7\nbox 100\nbox 199\ncounted 30000\n"
    );
}

#[test]
fn a_loop_ends_with_a_message() {
    let Some(python) = tool("python3") else {
        return;
    };
    let script = "import sys, threading
lines = []
threading.Thread(target=lambda: lines.extend(sys.stdin), daemon=True).start()
while not lines: pass
print(lines)";
    let mut program = Program::spawn(command(&python, &["-c", script]), 1).unwrap();
    let turn = program.turn(Duration::ZERO, b"").unwrap();
    assert_eq!((turn.output.as_slice(), turn.exit), (b"".as_slice(), None));
    program.close_input();
    let mut now = turn.next.unwrap();
    let mut turn = program.turn(now, b"hello\n").unwrap();
    while turn.exit.is_none() {
        now = turn.next.unwrap();
        turn = program.turn(now, b"").unwrap();
    }
    assert_eq!(turn.output, b"['hello\\n']\n");
    assert!(now < Duration::from_secs(1), "{now:?}");
}

#[test]
fn a_program_ends_while_its_threads_block() {
    for _ in 0..3 {
        assert_eq!(output("ends"), "ends\n");
    }
}

/// The monitor thread of Go sleeps so.
#[test]
fn very_short_sleeps_share_turns() {
    let Some(python) = tool("python3") else {
        return;
    };
    let script = "import time\nwhile True: time.sleep(0.00002)";
    let mut program = Program::spawn(command(&python, &["-c", script]), 1).unwrap();
    let mut now = Duration::ZERO;
    let mut turns = 0;
    while now < Duration::from_millis(200) {
        now = program.turn(now, b"").unwrap().next.unwrap();
        turns += 1;
    }
    assert!((90..=110).contains(&turns), "{turns} turns in {now:?}");
}

/// The search for loops runs single instructions, with a flag that the program must not keep.
#[test]
fn a_program_that_saves_its_flags_survives_the_search_for_loops() {
    assert_eq!(output("flags"), "done\n");
}
