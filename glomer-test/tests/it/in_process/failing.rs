//! The output of tests that fail, hang or block. Those tests are in this file, too, and ignored.
//! The other tests run them in a separate process and check the output.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output};
use std::thread;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, ms, secs};
use glomer_test::faults::{Aimed, Loss, OneMessage};
use glomer_test::prelude::*;
use glomer_test::verdict::Carried;
use glomer_test::{Test, workloads};
use serde_json::Value;

// Nodes report finished jobs to `n0` once, without retries, and so lose jobs with their messages.

const PRIMARY: &str = "n0";

#[derive(Debug, Default)]
struct Jobs {
    done: BTreeSet<u64>,
}

#[handler("finish")]
fn finish(state: &mut Jobs, cx: &Context, job: u64) {
    if cx.node_id() == PRIMARY {
        state.done.insert(job);
    } else {
        cx.send(PRIMARY, Done { job });
    }
}

#[handler("done")]
fn done(state: &mut Jobs, job: u64) {
    state.done.insert(job);
}

#[handler("is_done", reply = "done")]
async fn is_done(state: &Shared<Jobs>, cx: &Context, job: u64) -> Result<bool, Error> {
    if cx.node_id() == PRIMARY {
        return Ok(state.with(|state| state.done.contains(&job)));
    }
    cx.rpc(PRIMARY, IsDone { job }).await
}

/// Sends more messages than a diagram can show.
#[every("100ms")]
fn beat(_: &Jobs, cx: &Context) {
    for peer in cx.peers() {
        cx.send(peer, Hear {});
    }
}

#[handler("beat")]
fn hear(_: &Jobs) {}

#[derive(Clone, Default)]
struct Queue {
    finished: u64,
    /// Whether the explanation follows the messages that carry the job.
    follows_messages: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Finish(u64),
    IsDone(u64),
}

impl Workload for Queue {
    const NAME: &'static str = "queue";
    const ABOUT: &'static str = "Finished jobs stay finished";
    type Op = Op;
    type Output = bool;
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        if self.finished > 0 && cx.rng.chance(0.5) {
            return Some(Op::IsDone(cx.rng.below(self.finished)));
        }
        self.finished += 1;
        Some(Op::Finish(self.finished - 1))
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<bool, Error> {
        match *op {
            Op::Finish(job) => client.call(Finish { job }).await.map(|()| true),
            Op::IsDone(job) => client.call(IsDone { job }).await,
        }
    }

    fn check(&self, history: &TypedHistory<Op, bool>) -> Verdict {
        let finishes = history.iter().filter_map(|operation| match operation.op {
            Op::Finish(job) if operation.output().is_some() => Some((job, operation)),
            _ => None,
        });
        let finishes: Vec<_> = finishes.collect();
        let forgotten = history.iter().find_map(|asked| match asked.op {
            Op::IsDone(job) if asked.output() == Some(&false) => {
                let mut finishes = finishes.iter();
                let finish = finishes.find(|(other, finish)| {
                    *other == job && finish.invoked.time + secs(1) < asked.invoked.time
                });
                finish.map(|(_, finish)| (job, *finish, asked))
            }
            _ => None,
        });
        let Some((job, finish, asked)) = forgotten else {
            return Verdict::new(true);
        };
        let operations = [finish.invoked.index, asked.invoked.index];
        let reason = Reason::new(format!("job {job} is forgotten"));
        let reason = reason.because("It was finished long before.", operations);
        Verdict::new(false).because(if self.follows_messages {
            reason.carried(Carried {
                value: job.into(),
                node: PRIMARY.to_owned(),
                until: asked.invoked.time,
            })
        } else {
            reason
        })
    }
}

#[test]
fn the_explanation_follows_the_lost_message() {
    let queue = Queue {
        follows_messages: true,
        ..Queue::default()
    };
    let test = Test::new(queue).nodes(3).rate(20.0).time_limit(secs(20));
    let tests = test.nemesis(Loss).run::<Jobs>();
    let smallest = &tests.smallest().unwrap().outcome;
    let mut shortest = smallest.reasons().next().unwrap().lines();
    // In the smallest run, the test also finds the message that would have saved it.
    let saving = shortest.pop().unwrap();
    assert!(
        saving.starts_with("If the done #") && saving.ends_with(" arrives, the run passes."),
        "{saving}"
    );
    let whole = tests.refused().unwrap().reasons().next().unwrap().lines();
    for lines in [whole, shortest] {
        // Messages that ask `n0` about the job arrive, but they do not report it.
        let [_, way] = &lines[..] else {
            panic!("{lines:?}");
        };
        let (sent, lost) = way.split_once(", but the network lost ").expect(way);
        assert!(sent.contains(" sent it to n0 at "), "{way}");
        assert!(
            lost.ends_with(" No later message to n0 shows it in plain form."),
            "{way}"
        );
    }
}

#[test]
fn a_higher_limit_shrinks_again_although_the_test_has_an_earlier_result() {
    let test: Test = Test::new(Queue::default()).nodes(3).rate(20.0);
    let test: Test = test.time_limit(secs(20)).nemesis(Loss);
    let [hurried, patient] = [ms(1) / 10, secs(3)].map(|limit| {
        let tests = test.clone().shrink(limit).run::<Jobs>();
        tests.smallest().is_some_and(|found| found.is_smallest)
    });
    assert_eq!((hurried, patient), (false, true));
}

/// Returns a command that runs a child, with backtraces.
fn command(test: &str) -> Command {
    let mut command = glomer_test_support::child(test);
    command.env("RUST_BACKTRACE", "1");
    command
}

fn printed(output: &Output) -> String {
    assert!(!output.status.success());
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn a_failure_ends_with_its_explanation_and_a_command_that_repeats_it() {
    let text = printed(&command("forgets_jobs").output().unwrap());
    let (start, explained) = text.split_once("Smallest run: ").unwrap();
    assert!(start.contains(" is invalid with seed "), "{text}");
    assert!(!text.contains(":valid?"), "{text}");
    let size = explained.lines().next().unwrap();
    assert!(size.contains(" → 2 operations, "), "{size}");
    // The turns show the lost message, although neither operation refers to it.
    let lost = " done job=";
    assert!(explained.contains(lost), "{text}");
    assert!(explained.contains(" (dropped)"), "{text}");
    assert_eq!(explained.matches(": sent beat ").count(), 1, "{text}");
    let (_, last) = explained.rsplit_once("\nWhy: job ").unwrap();
    let last: Vec<&str> = last.lines().collect();
    assert!(last[2].ends_with(" arrives, the run passes."), "{text}");
    assert!(!explained.contains("GLOMER_WHAT_IF"), "{text}");
    assert!(!text.contains("stack backtrace"), "{text}");

    // Run the printed command with a `cargo` that runs this program instead of building it.
    let mut commands = last
        .iter()
        .filter_map(|line| line.strip_prefix("To repeat this run: "));
    let repeat = commands.next().unwrap();
    let dir = tempfile::tempdir().unwrap();
    let cargo = dir.path().join("cargo");
    let program = std::env::current_exe().unwrap();
    let script = format!(
        "#!/bin/sh\n[ \"$1 $2 $3 $5\" = \"test -p glomer-test --\" ] && exec {:?} \"$4\" \"$6\"\n",
        program.display()
    );
    glomer_test_support::write_executable(&cargo, script);
    let again = |shrink: &str| {
        let path = std::env::var("PATH").unwrap();
        let output = Command::new("sh")
            .args(["-c", repeat])
            .env("PATH", format!("{}:{path}", dir.path().display()))
            .env("GLOMER_SHRINK", shrink)
            .output();
        printed(&output.unwrap())
    };
    let text = again("1");
    assert!(text.contains("1 run: 0 valid, 1 invalid"), "{text}");
    assert!(
        text.contains("found by an earlier run of this test"),
        "{text}"
    );
    assert!(text.contains(last[0]), "{text}");
    // The seed also prints the messages that the diagram leaves out.
    let (whole, rest) = text.split_once(" is invalid with seed ").expect(&text);
    let beats = |text: &str| text.matches(" beat\n").count();
    assert!(
        whole.contains("All of the smallest run:\n") && beats(whole) > 10,
        "{text}"
    );
    assert!(beats(rest) < 4, "{text}");
    let text = again("0");
    assert!(text.contains("\nWhy: job "), "{text}");
    assert!(!text.contains("The smallest run"), "{text}");
}

#[test]
fn a_failed_check_prints_one_panic_with_all_of_its_text() {
    let output = command("objects_at_length").output().unwrap();
    let text = printed(&output);
    assert_eq!(text.matches(" panicked at ").count(), 1, "{text}");
    assert!(text.contains("he end\n"), "{text}");
    let warnings = String::from_utf8(output.stderr).unwrap();
    let second = "has no effect, because a run has only one fault with the name `drop-message`";
    assert!(warnings.contains(second), "{warnings}");
    let aimed: usize = warnings.matches("with the name `pause-worker`").count();
    assert_eq!(aimed, 1, "{warnings}");
}

// Handlers that wait in real time.

#[derive(Default)]
struct Endless;

#[handler("echo", reply = "echo", message = Forever)]
fn forever(_: &Endless, echo: Value) -> Value {
    loop {
        thread::park_timeout(secs(1));
        if echo.is_null() {
            return echo;
        }
    }
}

#[derive(Default)]
struct Sleepy;

#[handler("echo", reply = "echo", message = Nap)]
fn nap(_: &Sleepy, echo: Value) -> Value {
    thread::sleep(ms(50));
    echo
}

/// Runs a test until it prints a line that contains `part`, and returns the line.
fn line_of(test: &str, part: &str) -> String {
    use std::io::{BufRead, BufReader};
    use std::process::Stdio;

    let mut command = command(test);
    let child = command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = child.spawn().unwrap();
    let lines = BufReader::new(child.stderr.take().unwrap()).lines();
    let found = lines.map_while(Result::ok).find(|line| line.contains(part));
    child.kill().unwrap();
    child.wait().unwrap();
    found.unwrap_or_else(|| panic!("{test} did not print {part:?}"))
}

fn file() -> String {
    Path::new(file!()).display().to_string()
}

#[test]
fn a_handler_that_never_returns_is_reported_and_ends_the_tests() {
    let mut command = command("never_ends");
    let output = command.env("GLOMER_PATIENCE", "1").output().unwrap();
    assert_eq!(
        output.status.code(),
        Some(101),
        "not the exit code of a failed test"
    );
    let text = String::from_utf8(output.stderr).unwrap();
    let lines: Vec<&str> = text.trim_end().lines().collect();
    let [.., named, last] = &lines[..] else {
        panic!("{text}");
    };
    for part in [
        &*format!("`forever` at {}:", file()),
        " on n",
        " has not returned for 1 s of real time",
        " Test: in_process::failing::child::never_ends. Seed: ",
        r#"\"type\":\"echo\""#,
    ] {
        assert!(named.contains(part), "{part} is not in {named}");
    }
    assert!(last.starts_with("This ends the process"), "{last}");
    assert!(last.contains("GLOMER_PATIENCE=0"), "{last}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn a_blocking_handler_is_reported() {
    let line = line_of("blocks", "blocks its thread");
    assert!(line.contains(&format!("`nap` at {}:", file())), "{line}");
}

#[derive(Default)]
struct Unsolved;

#[handler("echo", reply = "echo", message = Todo)]
fn unsolved(_: &Unsolved, echo: Value) -> Value {
    panic!("no reply to {echo}")
}

/// The standard library lets only one thread at a time work on a backtrace.
#[test]
fn a_handler_that_panics_is_not_reported_as_blocking() {
    let output = command("panics_on_many_threads").output().unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{text}");
    assert!(!text.contains("blocks its thread"), "{text}");
}

/// Uses 0.3 s of processor time.
#[handler("compute")]
fn compute(_: &Endless) {
    let used = || -> u64 {
        let times = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
        times.split(' ').next().unwrap().parse().unwrap()
    };
    let end = used() + 300_000_000;
    while used() < end {}
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    #[cfg(target_os = "linux")]
    fn the_wait_for_a_core_does_not_count_against_a_handler() {
        let mut command = command("waits_for_a_core");
        let output = command.env("GLOMER_PATIENCE", "1").output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn forgets_jobs() {
        Test::new(Queue::default())
            .nodes(3)
            .rate(20.0)
            .time_limit(secs(20))
            .nemesis(Loss)
            .run::<Jobs>()
            .assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn objects_at_length() {
        let [idle, busy] = [true, false].map(|is_idle: bool| {
            Aimed::pause("worker", move |jobs: &Jobs| jobs.done.is_empty() == is_idle)
        });
        let faults = (
            OneMessage::dropped("done"),
            OneMessage::dropped("beat"),
            idle,
            busy,
        );
        let test = Test::new(Queue::default())
            .nodes(1)
            .time_limit(secs(1))
            .nemesis(faults);
        let test = test.judge(|_| panic!("{}the end", "a line\n".repeat(99)));
        test.run::<Jobs>().assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn never_ends() {
        Test::new(workloads::Echo).run::<Endless>().assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn waits_for_a_core() {
        // These threads end with the process.
        for _ in 0..10 * thread::available_parallelism().unwrap().get() {
            thread::spawn(|| {
                loop {
                    std::hint::spin_loop()
                }
            });
        }
        let mut cluster = Cluster::<Endless>::new(1).start();
        cluster.call("n0", Compute {}).unwrap();
    }

    #[test]
    #[ignore = "child"]
    fn blocks() {
        Test::new(workloads::Echo).run::<Sleepy>().assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn panics_on_many_threads() {
        thread::scope(|scope| {
            for _ in 0..16 {
                scope.spawn(|| {
                    let mut cluster = Cluster::<Unsolved>::new(1).tolerate_panics().start();
                    for _ in 0..20 {
                        cluster.call("n0", Todo { echo: Value::Null }).unwrap_err();
                    }
                });
            }
        });
    }
}
