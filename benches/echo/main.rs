//! Compares the echo node of this runtime with the same node written by hand, and with other crates
//! for Maelstrom:
//!
//! ```text
//! cargo bench --manifest-path benches/Cargo.toml --bench echo
//! ```
//!
//! - Messages per second: standard input is a file with requests, and the replies go to a pipe.
//!   Each request must have one correct reply. The table also shows the processor time per message,
//!   since some programs use several processors.
//! - Round trip time: one request at a time over pipes, with both ends on one processor.
//! - Instructions per message, if valgrind is installed. They do not depend on the machine's load, so they
//!   show a small change in Glomer. The other libraries are left out: they lose replies, or never end.
//!
//! The programs take turns over several rounds, each of which starts with another program. So
//! changes of the machine's speed affect all of them. The table shows the median of each, and the
//! spread: the lowest and the highest ratio of a round. Criterion and divan cannot do this with
//! processes, and cannot count lost messages.
//!
//! The environment variable `ECHO_BASELINE` adds a program by its absolute path, such as `echo-glomer`
//! of an earlier commit.

mod child;
mod load;

use std::io;
use std::path::Path;
use std::process::ExitCode;

use child::{Ending, Throughput};

/// Number of requests over which valgrind counts instructions.
const COUNTED_REQUESTS: u64 = 20_000;

struct Contestant {
    name: &'static str,
    program: &'static str,
    /// Requests per round, for about one second.
    requests: u64,
    /// Whether it is another library, and neither Glomer nor the baseline.
    is_peer: bool,
}

const CONTESTANTS: [Contestant; 7] = [
    Contestant {
        name: "baseline: `serde_json` by hand",
        program: env!("CARGO_BIN_EXE_echo-baseline"),
        requests: 1_000_000,
        is_peer: false,
    },
    Contestant {
        name: "**glomer**",
        program: env!("CARGO_BIN_EXE_echo-glomer"),
        requests: 1_000_000,
        is_peer: false,
    },
    Contestant {
        name: "tagged enum by hand",
        program: env!("CARGO_BIN_EXE_echo-enum"),
        requests: 500_000,
        is_peer: true,
    },
    Contestant {
        name: "maelstrom-common",
        program: env!("CARGO_BIN_EXE_echo-maelstrom-common"),
        requests: 500_000,
        is_peer: true,
    },
    Contestant {
        name: "maelbreaker",
        program: env!("CARGO_BIN_EXE_echo-maelbreaker"),
        requests: 200_000,
        is_peer: true,
    },
    Contestant {
        name: "maelstrom-node",
        program: env!("CARGO_BIN_EXE_echo-maelstrom-node"),
        requests: 20_000,
        is_peer: true,
    },
    Contestant {
        name: "async-maelstrom",
        program: env!("CARGO_BIN_EXE_echo-async-maelstrom"),
        requests: 10_000,
        is_peer: true,
    },
];

/// The measurements of one program, with a value per round.
#[derive(Default)]
struct Measured {
    runs: Vec<Throughput>,
    medians: Vec<f64>,
    p99s: Vec<f64>,
}

impl Measured {
    fn rate(&self) -> f64 {
        median(self.runs.iter().map(|run| run.rate))
    }

    /// Returns the lowest and the highest ratio to the rate of another program in the same round.
    fn spread(&self, other: &Measured) -> String {
        let rounds = self.runs.iter().zip(&other.runs);
        let ratios = rounds.map(|(own, other)| own.rate / other.rate);
        let lowest = ratios.clone().fold(f64::INFINITY, f64::min);
        format!("{lowest:.2} to {:.2}", ratios.fold(0.0, f64::max))
    }

    fn lost_nothing(&self) -> bool {
        self.runs.iter().all(|run| run.account.is_clean())
    }

    /// Returns the worst end of the process over all rounds.
    fn ending(&self) -> String {
        let worst = self.runs.iter().max_by_key(|run| {
            let account = &run.account;
            account.lost + account.repeated + account.wrong
        });
        let Some(run) = worst else {
            return String::new();
        };
        match run.ending {
            Ending::Exit(status) if status.success() => run.account.to_string(),
            Ending::Exit(status) => format!("{}, {status}", run.account),
            Ending::Hangs => format!("{}, hangs", run.account),
        }
    }
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn main() -> ExitCode {
    // Cargo passes this argument to measure. Without it, cargo only tests that the programs work.
    let measure = std::env::args().any(|argument| argument == "--bench");
    let (rounds, share, trips) = if measure {
        (9, 1, 10_000)
    } else {
        (1, 1000, 10)
    };
    // Arguments select programs by parts of their names. The baseline always takes part.
    let picked: Vec<String> = std::env::args()
        .skip(1)
        .filter(|argument| !argument.starts_with('-'))
        .collect();
    let is_picked =
        |name: &str| picked.is_empty() || picked.iter().any(|filter| name.contains(filter));
    let baseline = std::env::var("ECHO_BASELINE")
        .ok()
        .map(|program| Contestant {
            name: "baseline",
            program: program.leak(),
            ..CONTESTANTS[1]
        });
    let mut measured: Vec<(&Contestant, Measured)> = CONTESTANTS
        .iter()
        .enumerate()
        .filter(|(index, contestant)| *index == 0 || is_picked(contestant.name))
        .map(|(_, contestant)| contestant)
        .chain(&baseline)
        .map(|contestant| (contestant, Measured::default()))
        .collect();
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    for round in 1..=rounds {
        eprintln!("round {round} of {rounds}");
        let begin = round % measured.len();
        let (last, first) = measured.split_at_mut(begin);
        for (contestant, measured) in first.iter_mut().chain(last) {
            let count = contestant.requests / share;
            let run = load::file(directory, count)
                .and_then(|requests| child::throughput(contestant.program, &requests, count));
            let trips = child::ping_pong(contestant.program, trips);
            match (run, trips) {
                (Ok(run), Ok(times)) => {
                    measured.runs.push(run);
                    measured.medians.push(times.value_at_quantile(0.5) as f64);
                    measured.p99s.push(times.value_at_quantile(0.99) as f64);
                }
                (Err(error), _) | (_, Err(error)) => {
                    eprintln!("{}: {error}", contestant.name);
                    return ExitCode::FAILURE;
                }
            }
        }
    }
    print_table(&measured);
    if let Err(error) = print_instructions(&measured, directory, COUNTED_REQUESTS / share) {
        eprintln!("counting instructions: {error}");
        return ExitCode::FAILURE;
    }
    let mut ours = measured.iter().filter(|entry| !entry.0.is_peer);
    if ours.all(|(_, measured)| measured.lost_nothing()) {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

fn print_table(contestants: &[(&Contestant, Measured)]) {
    let baseline = &contestants[0].1;
    println!(
        "| {:27} | {:>10} | {:>8} | {:>12} | {:>9} | {:>10} | {:>7} | at the end of input |",
        "node", "messages/s", "baseline", "its spread", "CPU", "round trip", "p99"
    );
    println!(
        "| {:-<27} | {:->9}: | {:->7}: | {:->11}: | {:->8}: | {:->9}: | {:->6}: | {:-<19} |",
        "", "", "", "", "", "", "", ""
    );
    for (contestant, measured) in contestants {
        let rate = measured.rate();
        println!(
            "| {:27} | {:>10} | {:>8.2} | {:>12} | {:>6.2} µs | {:>7.1} µs | {:>4.0} µs | {} |",
            contestant.name,
            thousands(rate),
            rate / baseline.rate(),
            measured.spread(baseline),
            median(measured.runs.iter().map(|run| run.cost)),
            median(measured.medians.iter().copied()) / 1000.0,
            median(measured.p99s.iter().copied()) / 1000.0,
            measured.ending(),
        );
    }
    print_leads(contestants);
}

/// Prints how many times as fast as each peer the node of Glomer is.
fn print_leads(contestants: &[(&Contestant, Measured)]) {
    let is_glomer = |entry: &&(&Contestant, Measured)| entry.0.name == CONTESTANTS[1].name;
    let Some((_, glomer)) = contestants.iter().find(is_glomer) else {
        return;
    };
    println!();
    for (peer, measured) in contestants.iter().filter(|entry| entry.0.is_peer) {
        let lead = glomer.rate() / measured.rate();
        let spread = glomer.spread(measured);
        let loses = if measured.lost_nothing() {
            ""
        } else {
            ", which loses replies"
        };
        println!("{lead:.2} times (rounds: {spread}) {}{loses}", peer.name);
    }
}

fn print_instructions(
    contestants: &[(&Contestant, Measured)],
    directory: &Path,
    count: u64,
) -> io::Result<()> {
    println!();
    for (contestant, _) in contestants.iter().filter(|entry| !entry.0.is_peer) {
        let Some(each) = child::instructions(contestant.program, directory, count)? else {
            println!("Install valgrind to count the instructions per message.");
            break;
        };
        println!(
            "{} instructions per message: {}",
            thousands(each),
            contestant.name
        );
    }
    Ok(())
}

fn thousands(value: f64) -> String {
    let value = value.round() as u64;
    match value {
        0..1_000 => value.to_string(),
        1_000..1_000_000 => format!("{},{:03}", value / 1_000, value % 1_000),
        _ => format!(
            "{},{:03},{:03}",
            value / 1_000_000,
            value / 1_000 % 1_000,
            value % 1_000
        ),
    }
}
