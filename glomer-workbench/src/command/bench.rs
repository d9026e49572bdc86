//! `glomer bench`: measures the overhead of the workbench on this machine.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::run::Timing;
use glomer_engine::internal::engine::problem::Problem;
use glomer_engine::workloads::{Broadcast, Echo};
use glomer_runtime::sim::Latency;
use glomer_test::internal::case::Case;
use glomer_test::internal::judge::Ending;
use glomer_test::internal::judge::Trial;
use jiff::ZonedDateTime;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;

use crate::command::options::program::ProgramOptions;
use crate::command::terminal::speed::note_if_unoptimised;
use crate::drivers::disks::NodeFolders;
use crate::drivers::process::{Launch, NodeProcess};
use crate::drivers::processes;
use crate::drivers::progress::Progress;
use crate::report::store::RunDir;

/// The options of `glomer bench`.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Path to a broadcast node. Default: this workspace's `broadcast` package
    #[arg(long, value_name = "PATH")]
    pub broadcast: Option<PathBuf>,

    /// Path to an echo node. Default: this workspace's `echo` example
    #[arg(long, value_name = "PATH")]
    pub echo: Option<PathBuf>,

    /// Number of nodes in the last run
    #[arg(long, value_name = "NUM", default_value_t = 1_000)]
    pub node_count: usize,

    /// Duration of each run in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 20)]
    pub time_limit: u64,

    /// Directory for the node logs
    #[arg(long, value_name = "DIR", default_value = "store")]
    pub store: PathBuf,

    /// Do not show progress
    #[arg(short, long)]
    pub quiet: bool,
}

/// A run to measure.
struct Load {
    program: PathBuf,
    workload: AnyWorkload,
    nodes: usize,
    rate: f64,
    latency: Duration,
}

fn loads(broadcast: PathBuf, echo: &Path, max_nodes: usize) -> [Load; 3] {
    let echoes = |nodes| Load {
        program: echo.to_owned(),
        workload: AnyWorkload::new(Echo),
        nodes,
        rate: 1_000.0,
        latency: Duration::ZERO,
    };
    [
        Load {
            program: broadcast,
            workload: AnyWorkload::new(Broadcast::default()),
            nodes: 25,
            rate: 100.0,
            latency: Duration::from_millis(100),
        },
        echoes(25),
        echoes(max_nodes),
    ]
}

/// Measures the runs one after the other, and prints a table of the results.
///
/// # Errors
/// If a node cannot be found or built.
pub fn run(args: &Args) -> io::Result<ExitCode> {
    let broadcast = ProgramOptions::or_package(args.broadcast.as_ref(), "broadcast").find()?;
    let echo = ProgramOptions::or_example(args.echo.as_ref(), "challenges", "echo").find()?;
    note_if_unoptimised();
    let mut out = io::stdout().lock();
    writeln!(
        out,
        "| run | verdict | first operation after | messages | lateness p50 / p99 / max | CPU workbench / nodes |\n\
         | --- | --- | --- | --- | --- | --- |"
    )?;
    let mut worst = Ending::Valid;
    for load in &loads(broadcast, &echo, args.node_count) {
        let (ending, row) = measure(args, load)?;
        worst = worst.max(ending);
        writeln!(out, "{row}")?;
    }
    Ok(worst.exit_code())
}

fn measure(args: &Args, load: &Load) -> io::Result<(Ending, String)> {
    let launch = Launch {
        program: load.program.clone(),
        args: Vec::new(),
    };
    let plan = load.plan(Duration::from_secs(args.time_limit));
    let dir = RunDir::create(&args.store, "bench", &ZonedDateTime::now())?;
    let mut progress = Progress::new(args.quiet);
    let start = Instant::now();
    let workbench = cpu(UsageWho::RUSAGE_SELF)?;
    let nodes = cpu(UsageWho::RUSAGE_CHILDREN)?;
    let interrupt = AtomicBool::new(false);
    // Unlike in a test, the nodes sync, because that is part of their cost.
    let spawn = |folders: &NodeFolders, log| NodeProcess::spawn(&launch, folders, log);
    let run = processes::run_with(
        plan.clone(),
        &spawn,
        &dir.logs(),
        false,
        &interrupt,
        &mut progress,
    )?;
    progress.clear();
    let wall = start.elapsed().as_secs_f64();
    let workbench = (cpu(UsageWho::RUSAGE_SELF)? - workbench).as_secs_f64() / wall;
    let nodes = (cpu(UsageWho::RUSAGE_CHILDREN)? - nodes).as_secs_f64() / wall;
    Ok(load.row(&Trial::new(Case::default(), plan, run), workbench, nodes))
}

/// Returns the processor time of these processes.
fn cpu(who: UsageWho) -> io::Result<Duration> {
    let usage = getrusage(who)?;
    let micros = usage.user_time().num_microseconds() + usage.system_time().num_microseconds();
    Ok(Duration::from_micros(micros.unsigned_abs()))
}

impl Load {
    fn plan(&self, time_limit: Duration) -> Plan {
        let mut plan = Plan::of(self.workload.clone(), self.nodes);
        plan.setting.latency = self.latency;
        plan.asks = glomer_engine::workloads::Asks::Nothing;
        Plan {
            seed: 1,
            interval: Some(Duration::from_secs_f64(1.0 / self.rate)),
            time_limit,
            latency: Latency::constant(self.latency),
            recovery_time: Duration::from_secs(2),
            ..plan
        }
    }

    fn row(&self, trial: &Trial, workbench: f64, nodes: f64) -> (Ending, String) {
        let run = &trial.run;
        let problem = run.problem.as_ref();
        let ending = trial.ending();
        let verdict =
            problem.map_or_else(|| format!("{ending:?}").to_lowercase(), Problem::headline);
        let late = |quantile| match &run.timing {
            Timing::Real { lateness } => lateness.value_at_quantile(quantile) as f64 / 1_000.0,
            _ => 0.0,
        };
        let row = format!(
            "| {} × {}, rate {}, latency {} ms | {verdict} | {:.3} s | {} | {:.2} / {:.2} / {:.2} ms | {:.0} % / {:.0} % of a core |",
            self.nodes,
            self.workload,
            self.rate,
            self.latency.as_millis(),
            run.startup.as_secs_f64(),
            run.journal.clients().sent + run.journal.servers().sent,
            late(0.5),
            late(0.99),
            late(1.0),
            100.0 * workbench,
            100.0 * nodes,
        );
        (ending, row)
    }
}
