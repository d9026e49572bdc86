//! Shortcuts change no verdict of a correct node. These cases have their own draw.

use glomer_engine::internal::drivers::in_process;
use glomer_runtime::Rng;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::checker::Availability;
use glomer_test::faults::Partition;
use glomer_test::internal::judge::Trial;
use glomer_test::{Test, workloads};
use glomer_test_support::Sandbox;

use crate::laws::case::pick;
use crate::laws::tally::{Check, Tally};
use crate::spin_lock::SpinLock;

/// The share of the seeds that have a case.
const SHARE: f64 = 0.1;

const POLLER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/nodes/poller.py");

/// Returns the case in words, or `None` if the seed has none.
pub(crate) fn check(seed: u64) -> Option<(String, Tally)> {
    let rng = &Rng::named(seed, &["shortcuts"]);
    if !rng.chance(SHARE) {
        None
    } else if rng.chance(0.5) {
        Some(check_lock(seed, rng))
    } else {
        glomer_test_support::has_tracer().then(|| check_poller(seed, rng))
    }
}

/// The lock may rightly miss the availability, so a failure is compared with a run at full speed, without a bound.
fn check_lock(seed: u64, rng: &Rng) -> (String, Tally) {
    let nodes = rng.range(2..4) as usize;
    let interval = secs(rng.range(4..10));
    let availability = 0.3 + 0.65 * rng.unit();
    let turn_latency = ms(rng.range(2..5));
    let tests = Test::new(workloads::Echo)
        .seeds([seed])
        .nodes(nodes)
        .concurrency(2 * nodes)
        .rate(20.0)
        .time_limit(secs(20))
        .latency(Latency::constant(ms(0)))
        .turn_latency(turn_latency)
        .nemesis(Partition)
        .nemesis_interval(interval)
        .availability(Availability::Fraction(availability))
        .require_progress()
        .shrink(secs(0))
        .run::<SpinLock>();

    let blamed = tests.refused().filter(|refused| {
        let mut plan = refused.plan.clone();
        plan.experiment.full_speed_since = Some(secs(0));
        let run = in_process::run(plan.clone(), turn_latency, |_| Program::of::<SpinLock>());
        Trial::new(refused.case.clone(), plan, run).validity() != refused.validity()
    });
    let mut tally = Tally::default();
    tally.check(Check::DelayKeepsVerdict, blamed.is_none(), || {
        blamed.unwrap().to_string()
    });
    let case = format!(
        "a spin lock on {nodes} nodes, with partitions every {interval:?} and the availability {availability:.2}"
    );
    (case, tally)
}

fn check_poller(seed: u64, rng: &Rng) -> (String, Tally) {
    let slow_type = pick(rng, "init echo add read copy");
    let workload = if slow_type == "echo" { "echo" } else { "g-set" };
    let call = pick(rng, "select read");
    let rounds = rng.range(200..6_000);
    // With few clients, slow reads can occupy them all before the first `add`. That run is rightly inconclusive.
    let options = format!(
        "-w {workload} --node-count 2 --concurrency 16 --time-limit 2 --rate 8 --clock virtual --no-shrink \
         --seed {seed} -- {call} {slow_type} {rounds}"
    );
    let arguments = ["test", "--bin", POLLER]
        .into_iter()
        .chain(options.split(' '));
    let (code, text) = Sandbox::new(crate::GLOMER).glomer(&Vec::from_iter(arguments));

    let mut tally = Tally::default();
    let looks_good = code == Some(0) && text.contains("Everything looks good!");
    tally.check(Check::PauseKeepsVerdict, looks_good, || text);
    (format!("poller.py {options}"), tally)
}
