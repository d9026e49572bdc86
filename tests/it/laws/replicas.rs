//! Cases of `Test::replicas`. No command runs them, so they have their own draw, and run in this process.

use crate::crdts::*;
use crate::or_set::{self, LOSES_ADDITION, NEEDS_CAUSES, OrSet, RIGHT, calls_in};
use glomer_runtime::Rng;
use glomer_runtime::sim::{Latency, catch_failure, ms, secs};
use glomer_test::faults::{self, Kill, SlowDisk};
use glomer_test::replica::{Replica, replay};
use glomer_test::verdict::Validity;
use glomer_test::{Test, Tests};

use crate::laws::tally::{Check, Tally};

/// The share of the seeds that have a case.
const SHARE: f64 = 0.15;

#[derive(Clone, Copy)]
struct Library {
    name: &'static str,
    run: fn(Test) -> Tests,
    replay: fn(&str),
}

fn seeded<R: Replica>() -> Library {
    Library {
        name: std::any::type_name::<R>(),
        run: Test::run_replicas::<R>,
        replay: replay::<R, _>,
    }
}

fn named<R: Replica<or_set::Edit>>() -> Library {
    Library {
        name: std::any::type_name::<R>(),
        run: |test| test.run_replicas_with::<R, _>(or_set::draw),
        replay: replay::<R, _>,
    }
}

/// Draws a library with a planted bug, and the correct one.
fn libraries(rng: &Rng) -> (Library, Library) {
    let pairs = [
        (named::<OrSet<LOSES_ADDITION>>(), named::<OrSet<RIGHT>>()),
        (named::<OrSet<NEEDS_CAUSES>>(), named::<OrSet<RIGHT>>()),
        (
            seeded::<Map<TIES, CAUSAL>>(),
            seeded::<Map<CORRECT, CAUSAL>>(),
        ),
        (
            seeded::<Map<SAVE_LOSES_TOMBSTONES>>(),
            seeded::<Map<SYNCS_ONE_KEY>>(),
        ),
        (
            seeded::<Map<SYNC_OMITS_TOMBSTONES, BY_SENDER>>(),
            seeded::<Map<SYNCS_ONE_KEY>>(),
        ),
    ];
    *rng.choose(&pairs).unwrap()
}

fn test(rng: &Rng) -> Test {
    let test = Test::replicas().seeds([rng.below(1_000_000)]).shrink(ms(1));
    let test = test
        .nodes(rng.range(2..5) as usize)
        .time_limit(secs(rng.range(2..8)));
    let test = test.rate(rng.range(3..12) as f64);
    match rng.below(3) {
        0 => test,
        1 => test.nemesis(faults::all()),
        _ => test
            .nemesis((Kill, SlowDisk))
            .nemesis_interval(ms(500))
            .disk_latency(Latency::exponential(ms(100))),
    }
}

/// Runs the case of a seed, if it has one. Returns its description and its results.
pub(crate) fn check(seed: u64) -> Option<(String, Tally)> {
    let rng = &Rng::named(seed, &["replicas"]);
    let (wrong, correct) = rng.chance(SHARE).then(|| libraries(rng))?;
    let test = test(rng);
    let mut tally = Tally::default();
    let case = format!("{} and {} in {test:?}", wrong.name, correct.name);
    let ended = catch_failure(|| check_pair(wrong, correct, test, &mut tally));
    tally.check(Check::CaseEnds, ended.is_ok(), || format!("{ended:?}"));
    Some((case, tally))
}

fn check_pair(wrong: Library, correct: Library, test: Test, tally: &mut Tally) {
    let invalid = |library: Library, test: Test| {
        let tests: Tests = (library.run)(test);
        let run = tests
            .refused()
            .filter(|tested| tested.validity() == Validity::False)?;
        Some((run.to_string(), run.run.schedule.clone()))
    };
    let blamed = invalid(correct, test.clone());
    tally.check(Check::CorrectReplicaPasses, blamed.is_none(), || {
        blamed.unwrap().0
    });
    let Some((why, schedule)) = invalid(wrong, test.clone()) else {
        return;
    };
    let [before, after] =
        [wrong, correct].map(|library| catch_failure(|| (library.replay)(calls_in(&why))));
    let repeats = before
        .as_ref()
        .is_err_and(|(text, _)| text.lines().next().is_some_and(|line| why.contains(line)));
    tally.check(Check::CallsRepeat, repeats, || format!("{before:?}\n{why}"));
    tally.check(Check::CallsPassAfterFix, after.is_ok(), || {
        format!("{after:?}\n{why}")
    });
    let again = invalid(wrong, test.schedule(schedule));
    let agrees = again.is_some_and(|(text, _)| calls_in(&text) == calls_in(&why));
    tally.check(Check::ReplayHasSameCalls, agrees, || why);
}
