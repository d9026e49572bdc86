//! Measures the costs of runs of real processes in virtual time. The runs follow each other on one
//! thread. `glomer test --clock virtual --runs N` uses all cores.
//!
//! Goals on two cores:
//!
//! - 1,000 runs of challenge 3b per minute
//! - 100 runs of challenge 3d per minute
//! - at most 30 µs per turn, which the row of echo shows best: its turns are short and have one
//!   message each
//!
//! A second table has a traced node that appends and syncs for each request, under `power-loss`. Goal: ten times
//! the writes take at most fifteen times the processor time.
//!
//! The columns `a run` and `runs a second` show real time. All other times are processor time, which
//! hardly depends on other load. The kernel estimates the share of kernel mode by samples, so that
//! column is only precise for long rows.
//!
//! ```sh
//! cargo bench -p glomer-workbench --bench virtual_time
//! ```

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use glomer_runtime::sim::Latency;
use glomer_test::faults::Partition;
use glomer_test::faults::plan::Plan;
use glomer_test::faults::schedule::Schedule;
use glomer_test::history::OpType;
use glomer_test::internal::case::Case;
use glomer_test::internal::judge::Trial;
use glomer_test::verdict::Validity;
use glomer_test::workloads::{Broadcast, Echo};
use glomer_workbench::internal::command::options::program::ProgramOptions;
use glomer_workbench::internal::drivers::process::{Launch, stay_on_one_core};
use glomer_workbench::internal::drivers::turn_latency;
use glomer_workbench::internal::drivers::virtual_processes::{
    self, DetectedClock, RunControl, StateUse,
};
use glomer_workbench::internal::drivers::{Run, Timing};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::{TimeVal, TimeValLike};
use serde_json::json;

/// Processor time.
#[derive(Clone, Copy, Default)]
struct Cpu {
    workbench: Duration,
    nodes: Duration,
    kernel: Duration,
}

impl Cpu {
    /// Returns the processor time of this process and of its ended children.
    fn now() -> io::Result<Cpu> {
        let workbench = UsageWho::RUSAGE_SELF;
        let nodes = UsageWho::RUSAGE_CHILDREN;
        let workbench = getrusage(workbench)?;
        let nodes = getrusage(nodes)?;
        Ok(Cpu {
            workbench: duration(workbench.user_time()),
            nodes: duration(nodes.user_time()),
            kernel: duration(workbench.system_time()) + duration(nodes.system_time()),
        })
    }

    fn total(self) -> Duration {
        self.workbench + self.nodes + self.kernel
    }

    /// Combines the three parts separately.
    fn with(self, other: Cpu, combine: impl Fn(Duration, Duration) -> Duration) -> Cpu {
        Cpu {
            workbench: combine(self.workbench, other.workbench),
            nodes: combine(self.nodes, other.nodes),
            kernel: combine(self.kernel, other.kernel),
        }
    }
}

fn duration(time: TimeVal) -> Duration {
    Duration::from_micros(time.num_microseconds().unsigned_abs())
}

/// Calls a function, and returns its result and the processor time.
fn cost<T>(run: impl FnOnce() -> io::Result<T>) -> io::Result<(T, Cpu)> {
    let before = Cpu::now()?;
    let done = run()?;
    let cost = Cpu::now()?.with(before, Duration::saturating_sub);
    Ok((done, cost))
}

/// The sum of the costs of several runs.
#[derive(Default)]
struct Costs {
    wall: Duration,
    /// A run without operations: start of the processes, `init`, setup and end.
    start: Cpu,
    run: Cpu,
    check: Cpu,
    turns: u64,
    valid: u32,
}

/// Returns the paths of the nodes. A measurement builds them in release mode. A test uses those
/// that `cargo test-all` has built, if any.
fn nodes(is_measuring: bool) -> io::Result<Option<[PathBuf; 2]>> {
    if is_measuring {
        let echo = ProgramOptions::or_example(None, "challenges", "echo").find()?;
        return Ok(Some([
            echo,
            ProgramOptions::or_package(None, "broadcast").find()?,
        ]));
    }
    let built = glomer_test_support::built();
    let nodes = ["examples/echo", "broadcast-node"].map(|name| built.join(name));
    Ok(nodes.iter().all(|node| node.exists()).then_some(nodes))
}

fn main() -> io::Result<()> {
    // `cargo bench` passes `--bench`. Without it, the program is only tested.
    let is_measuring = std::env::args().any(|argument| argument == "--bench");
    let Some([echo_node, broadcast_node]) = nodes(is_measuring)? else {
        println!("skipped: the nodes are missing; `cargo test-all` builds them");
        return Ok(());
    };
    stay_on_one_core(0);
    let echo = Plan {
        interval: Some(Duration::from_millis(1)),
        time_limit: Duration::from_secs(20),
        ..Plan::new(Echo, 1)
    };
    let small = Plan {
        interval: Some(Duration::from_millis(100)),
        time_limit: Duration::from_secs(20),
        faults: Partition.into(),
        ..Plan::new(Broadcast::default(), 5)
    };
    let hundred = Duration::from_millis(100);
    let mut large = Plan {
        interval: Some(Duration::from_millis(10)),
        time_limit: Duration::from_secs(20),
        latency: Latency::constant(hundred),
        ..Plan::new(Broadcast::default(), 25)
    };
    large.setting.latency = hundred;
    println!(
        "| runs | valid | a run | runs a second | start | turns | checking | turns a run | a turn | workbench | nodes | kernel |"
    );
    println!(
        "| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |"
    );
    let rows = [
        ("echo, 1 node, 1,000 a second", &echo_node, echo, 10),
        ("3b, with partitions", &broadcast_node, small, 100),
        ("3d", &broadcast_node, large, 10),
    ];
    for (name, program, plan, runs) in rows {
        let runs = if is_measuring { runs } else { 1 };
        let launch = Launch {
            program: program.clone(),
            args: Vec::new(),
        };
        show(name, runs, &measure(&launch, &plan, runs)?);
    }
    if glomer_clock::is_supported() {
        println!("\n| synced appends | processor time |\n| ---: | ---: |");
        let counts: &[u64] = if is_measuring {
            &[1_000, 10_000, 100_000]
        } else {
            &[100]
        };
        for count in counts {
            println!("| {count} | {:.2?} |", synced_appends(*count)?);
        }
    }
    Ok(())
}

/// Appends each request to a log, and syncs the log before it replies.
const APPENDS: &str = r#"
import json, os, sys
log = os.open(os.environ["GLOMER_DISK"] + "/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
for line in sys.stdin:
    os.write(log, line.encode())
    os.fsync(log)
    request = json.loads(line)
    body = {**request["body"], "type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)
"#;

/// Returns the processor time of a run with this number of appends, and then a power loss.
fn synced_appends(count: u64) -> io::Result<Duration> {
    let echo = |index: u64| json!({"thread": 0, "at": index as f64 / 1e3, "f": "echo", "value": "\"hello\""});
    let schedule = json!({
        "version": 7, "workload": "echo", "seed": 0, "nodes": ["n0"], "concurrency": 1,
        "time-limit": count / 1_000 + 1, "operations": Vec::from_iter((0..count).map(echo)),
        "faults": [{"fault": "power-loss", "value": "[:after-probes :power-loss]", "begin": 0, "effects": []}],
    });
    let schedule = Arc::new(Schedule::from_json(&schedule.to_string())?);
    let plan = schedule
        .plan(&Plan::new(Echo, 1))
        .map_err(io::Error::other)?;
    let launch = Launch {
        program: "python3".into(),
        args: ["-S", "-c", APPENDS].map(Into::into).into(),
    };
    let logs = tempfile::tempdir()?;
    let control = RunControl {
        interrupt: &AtomicBool::new(false),
        progress: None,
        log_stderr: false,
    };
    let clock = DetectedClock::default();
    let (run, cpu) = cost(|| {
        virtual_processes::run_traced(
            &clock,
            plan,
            Duration::ZERO,
            &launch,
            logs.path(),
            control,
            StateUse::default(),
        )
    })?;
    let appends = run.history.0.iter().filter(|op| op.kind == OpType::Ok);
    if appends.count() as u64 != count || !run.epilogue.drops_unsynced {
        return Err(io::Error::other(format!("the run was incomplete: {run:?}")));
    }
    Ok(cpu.total())
}

fn show(name: &str, runs: u32, costs: &Costs) {
    let per_run = |time: Duration| format!("{:.2} ms", time.as_secs_f64() * 1e3 / f64::from(runs));
    let turning = costs.run.with(costs.start, Duration::saturating_sub);
    let per_turn =
        |time: Duration| format!("{:.1} µs", time.as_secs_f64() * 1e6 / costs.turns as f64);
    let columns = [
        format!("{runs} × {name}"),
        costs.valid.to_string(),
        per_run(costs.wall),
        format!("{:.1}", f64::from(runs) / costs.wall.as_secs_f64()),
        per_run(costs.start.total()),
        per_run(turning.total()),
        per_run(costs.check.total()),
        (costs.turns / u64::from(runs)).to_string(),
        per_turn(turning.total()),
        per_turn(turning.workbench),
        per_turn(turning.nodes),
        per_turn(turning.kernel),
    ];
    println!("| {} |", columns.join(" | "));
}

fn measure(launch: &Launch, plan: &Plan, runs: u32) -> io::Result<Costs> {
    let interrupt = AtomicBool::new(false);
    let run = |plan: Plan| -> io::Result<Run> {
        // The folder also has the disks of the nodes.
        let logs = tempfile::tempdir()?;
        let control = RunControl {
            interrupt: &interrupt,
            progress: None,
            log_stderr: false,
        };
        let delay = turn_latency(0);
        virtual_processes::run(plan, delay, launch, logs.path(), control)
    };
    let add = |sum: &mut Cpu, cost: Cpu| *sum = sum.with(cost, |one, other| one + other);
    let mut costs = Costs::default();
    for seed in 0..u64::from(runs) {
        let plan = Plan {
            seed,
            ..plan.clone()
        };
        let idle = Plan {
            interval: None,
            time_limit: Duration::ZERO,
            recovery_time: Duration::ZERO,
            ..plan.clone()
        };
        let (_, start) = cost(|| run(idle))?;
        add(&mut costs.start, start);

        let began = Instant::now();
        let (ran, turning) = cost(|| run(plan.clone()))?;
        add(&mut costs.run, turning);
        let (trial, checking) = cost(|| Ok(Trial::new(Case::default(), plan, ran)))?;
        add(&mut costs.check, checking);
        costs.wall += began.elapsed();
        costs.valid += u32::from(trial.validity() == Validity::True);
        if let Timing::Virtual { turns, .. } = trial.run.timing {
            costs.turns += turns;
        }
    }
    Ok(costs)
}
