//! Runs the `Test` of a case, in a child process: a `Test` prints, and reads its environment.

use std::time::Duration;
use std::{env, fs};

use glomer_runtime::sim::{Delivery, Latency, Program};
use glomer_test::faults::{self, Aimed, FailingDisk, Faults, LyingDisk, OneMessage, SlowDisk};
use glomer_test::workloads::{self, Topology};
use glomer_test::{NemesisTargets, NemesisTiming, Test, Tested};

use crate::laws::case::{Case, Way};
use crate::laws::catalogue::{Behaviour, Node, Source};
use crate::laws::small::idle::Idle;
use crate::laws::small::{self, Witness};
use crate::laws::test_line;
use glomer_tests::planted as nodes;

/// The variable with the seed of the case.
pub(crate) const SEED: &str = "LAWS_CHILD";
/// The variable with a printed line of Rust, which takes the place of the options of the case.
pub(crate) const LINE: &str = "LAWS_LINE";
/// The variable with the path of a schedule to replay.
pub(crate) const SCHEDULE: &str = "LAWS_SCHEDULE";
/// The variable with the path of a schedule that the user adds to the unchanged test.
pub(crate) const ADDED_SCHEDULE: &str = "LAWS_ADDED_SCHEDULE";
/// The variable that asks for other words.
pub(crate) const OTHER_WORDS: &str = "LAWS_OTHER_WORDS";
/// The variable that asks for the conditions of processes: no invariants, and disks that take no time.
pub(crate) const AS_PROCESSES: &str = "LAWS_AS_PROCESSES";
/// The file in which the child leaves the verdict of the run that failed the test, or `valid`.
pub(crate) const VERDICT_FILE: &str = "verdict.txt";

/// Returns the seed of the case, if this process is a child.
pub(crate) fn seed() -> Option<u64> {
    Some(env::var(SEED).ok()?.parse().expect("a seed"))
}

pub(crate) fn run(seed: u64) {
    let mut case = Case::draw(seed);
    case.has_other_words = env::var_os(OTHER_WORDS).is_some();
    let test = match (env::var(LINE), env::var(SCHEDULE)) {
        (Ok(line), _) => test_line::parse(&line),
        (_, Ok(file)) => {
            // The schedule has all settings, but not the code of the faults that only a test has.
            case.options.retain(|name, _| *name == "nemesis");
            test_of(&case).schedule_file(file)
        }
        _ if env::var_os(AS_PROCESSES).is_some() => {
            case.has_invariants = false;
            test_of(&case).disk_latency(Latency::default())
        }
        _ => env::var(ADDED_SCHEDULE)
            .into_iter()
            .fold(test_of(&case), Test::schedule_file),
    };
    let tests = test.run_programs(|_| program(&case.node));
    let verdict = tests.refused().map(Tested::validity);
    let verdict = verdict.map_or("valid".to_owned(), |validity| validity.to_string());
    fs::write(VERDICT_FILE, verdict).unwrap();
    tests.assert_valid();
}

fn program(node: &Node) -> Program {
    let is_correct =
        node.behaviour == Behaviour::Correct || nodes::fixed().as_deref() == Some(node.name);
    match (node.source, node.behaviour) {
        (_, Behaviour::Idle) => {
            let code = node.name.strip_prefix("refuses-");
            let code = code.map(|code| code.parse().expect("an error code"));
            Program::with(move |_| Idle(code))
        }
        (Source::Witness, _) => Program::with(move |_| Witness::new(is_correct)),
        _ => nodes::program(node.name, is_correct),
    }
}

/// Returns a test of the workload with this name.
pub(crate) fn new_test(workload: &str) -> Test {
    match workload {
        "echo" => Test::new(workloads::Echo),
        "unique-ids" => Test::new(workloads::UniqueIds),
        "broadcast" => Test::new(workloads::Broadcast::default()),
        "g-set" => Test::new(workloads::GSet::default()),
        "g-counter" => Test::new(workloads::GCounter),
        "pn-counter" => Test::new(workloads::PnCounter),
        "lin-kv" => Test::new(workloads::LinKv::default()),
        "kafka" => Test::new(workloads::Kafka::default()),
        "txn-list-append" => Test::new(workloads::TxnListAppend::default()),
        "txn-rw-register" => Test::new(workloads::TxnRwRegister::default()),
        other => panic!("unknown workload {other}"),
    }
}

fn test_of(case: &Case) -> Test {
    let mut test = new_test(case.node.workload);
    if case.way == Way::Exhaustive {
        test = test.exhaustive(1).time_limit(Duration::from_secs(2));
    }
    for (option, value) in &case.options {
        test = with_option(test, case, option, value);
    }
    if !case.has_invariants {
        return test;
    }
    match case.node.name.split('-').next() {
        _ if case.node.source == Source::Witness => {
            small::add_invariants(test, case.has_other_words)
        }
        Some("broadcast") => nodes::broadcast::invariants::add(test),
        Some("tally") => nodes::tally::invariants::add(test),
        Some("kafka") => nodes::kafka::invariants::add(test),
        Some("raft") => nodes::raft::invariants::add(test),
        Some("primary") => nodes::primary::invariants::add(test),
        Some("two") => nodes::two_phase::invariants::add(test),
        _ => test,
    }
}

/// Calls the method that corresponds to an option of the command.
fn with_option(test: Test, case: &Case, option: &str, value: &str) -> Test {
    let number = || -> f64 { value.parse().expect("a number") };
    let seconds = || Duration::from_secs_f64(number());
    let millis = || Duration::from_secs_f64(number() / 1e3);
    match option {
        "workload" | "latency-dist" | "runs" => test,
        "seed" => {
            let runs: u64 = case
                .get("runs")
                .map_or(1, |runs| runs.parse().expect("runs"));
            test.seeds(number() as u64..number() as u64 + runs)
        }
        "node-count" => test.nodes(number() as usize),
        "concurrency" => test.concurrency(match value.strip_suffix('n') {
            Some(each) => each.parse::<usize>().expect("a number") * case.client_nodes().len(),
            None => number() as usize,
        }),
        "client-nodes" => test.client_nodes(value.split(',')),
        "rate" => test.rate(number()),
        "time-limit" => test.time_limit(seconds()),
        "latency" => test.latency(latency(case.get("latency-dist"), millis())),
        "delivery" if value == "in-turn" => test.delivery(Delivery::InTurn),
        "delivery" => test.delivery(Delivery::OnTime),
        "links" => test.links(value.parse().unwrap()),
        "partition-services" => test.partition_services(value == "true"),
        "lose-replies" => test.lose_replies(value == "true"),
        "client-timeout" => test.client_timeout(seconds()),
        "turn-latency" => test.turn_latency(millis()),
        "nemesis" => test.nemesis(nemesis(value)),
        "swarm" => test.swarm(),
        "min-nodes" => test.min_nodes(number() as usize),
        "keep-going" => test.keep_going(),
        "spare" => match value.split_once('=') {
            Some((fault, node)) => test.spare_from(fault, node),
            None => test.spare(value),
        },
        "nemesis-targets" if value == "any" => test.nemesis_targets(NemesisTargets::Any),
        "nemesis-targets" => test.nemesis_targets(NemesisTargets::Minority),
        "nemesis-interval" => test.nemesis_interval(seconds()),
        "nemesis-timing" => test.nemesis_timing(match value {
            "separate" => NemesisTiming::Separate,
            "shared" => NemesisTiming::Shared,
            _ => NemesisTiming::Rounds,
        }),
        "p-loss" => test.p_loss(number()),
        "p-duplicate" => test.p_duplicate(number()),
        "recovery-time" => test.recovery_time(seconds()),
        "require-progress" if value == "true" => test.require_progress(),
        "require-failover" if value == "true" => test.require_failover(),
        "tolerate-panics" if value == "true" => test.tolerate_panics(),
        "require-progress" | "require-failover" | "tolerate-panics" => test,
        "deny" => test.deny(value),
        "probes" => test.probes(value == "true"),
        "init-timeout" => test.init_timeout(seconds()),
        "topology" => test.topology(topology(value)),
        "key-count" => test.key_count(number() as usize),
        "max-txn-length" => test.max_txn_length(number() as usize),
        "max-writes-per-key" => test.max_writes_per_key(number() as u64),
        "consistency-models" => test.consistency_models([value.parse().unwrap()]),
        "availability" => test.availability(value.parse().unwrap()),
        // A test gets ten times as many turns for a second as the command.
        "shrink-limit" => test.shrink(seconds() / 10),
        other => panic!("a `Test` has no method for --{other}"),
    }
}

fn latency(distribution: Option<&str>, mean: Duration) -> Latency {
    match distribution {
        Some("uniform") => Latency::uniform(mean),
        Some("exponential") => Latency::exponential(mean),
        Some("constant") | None => Latency::constant(mean),
        Some(other) => panic!("unknown distribution {other}"),
    }
}

fn topology(name: &str) -> Topology {
    match name.to_lowercase().as_str() {
        "line" => Topology::Line,
        "grid" => Topology::Grid,
        "tree" | "tree2" => Topology::Tree2,
        "tree3" => Topology::Tree3,
        "tree4" => Topology::Tree4,
        "total" => Topology::Total,
        other => panic!("unknown topology {other}"),
    }
}

fn nemesis(names: &str) -> Faults {
    let fault = |name: &str| -> Faults {
        match name {
            "slow-disk" => SlowDisk.into(),
            "failing-disk" => FailingDisk.into(),
            "lying-disk" => LyingDisk.into(),
            "one-message" => OneMessage::dropped("learn").into(),
            "aimed" => Aimed::isolate("holder", Witness::has_values).into(),
            name => faults::set_or_fault(name).unwrap(),
        }
    };
    let faults: Vec<Faults> = names.split(',').map(fault).collect();
    faults.iter().flat_map(Faults::iter).cloned().collect()
}
