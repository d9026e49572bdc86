//! The findings in libraries for replicated data. Each has a search, and most have a control that must pass.

use glomer_runtime::sim::ms;
use glomer_test::replica::{Replica, Rng};
use glomer_test::{Test, faults};
use libraries::document::Edit;
use libraries::on_crdts::{self, MapEdit};
use libraries::{on_automerge, on_y_octo, on_yrs};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::causal::Causal;

/// Minimum number of runs of a control.
const CONTROL_RUNS: u64 = 20;

const DIVERGENCE: &str = "have the same edits, but different values";

/// The list of calls shrinks with any limit, so the run itself gets little time.
fn search() -> Test {
    Test::replicas().nemesis(faults::all()).shrink(ms(1))
}

/// Checks that replicas diverge, and prints the calls. Returns the seed.
fn diverges<R: Replica<E>, E: PartialEq + Serialize + DeserializeOwned + 'static>(
    test: Test,
    draw: fn(&Rng) -> E,
) -> u64 {
    let tests = test.run_replicas_with::<R, E>(draw);
    let failed = tests.refused().expect("no run failed");
    let reason = failed.reasons().next().unwrap().to_string();
    println!("seed {}: {reason}", failed.seed);
    assert!(reason.contains(DIVERGENCE));
    failed.seed
}

/// Checks that the seeds up to this one pass.
fn passes<R: Replica<E>, E: PartialEq + Serialize + DeserializeOwned + 'static>(
    seed: u64,
    draw: fn(&Rng) -> E,
) {
    let test = search().seeds(0..CONTROL_RUNS.max(seed + 1));
    test.run_replicas_with::<R, E>(draw).assert_valid();
}

#[test]
fn pending_updates() {
    let tests = search().run_replicas_with::<on_yrs::Document, _>(Edit::any);
    let failed = tests.refused().expect("no run failed");
    let reason = failed.reasons().next().unwrap().to_string();
    println!("seed {}: {reason}", failed.seed);
    // Loading retries the pending updates, so a restart may show them before a comparison does.
    assert!(reason.contains(DIVERGENCE) || reason.contains("saving and loading changed the value"));
    passes::<Causal<on_yrs::Document>, _>(failed.seed, Edit::any);
}

#[test]
fn concurrent_writes() {
    diverges::<Causal<on_y_octo::Document>, _>(search(), Edit::of_map);
}

fn append(rng: &Rng) -> Edit {
    let at = 999;
    let text = rng.below(10).to_string();
    Edit::Insert { at, text }
}

#[test]
fn order_of_letters() {
    diverges::<Causal<on_y_octo::Document>, _>(search(), append);
}

#[test]
fn early_insertions() {
    // Equal letters hide their order.
    let prepend = |_: &Rng| Edit::Insert {
        at: 0,
        text: "a".to_owned(),
    };
    let seed = diverges::<on_y_octo::Document, _>(search(), prepend);
    passes::<Causal<on_y_octo::Document>, _>(seed, prepend);
}

#[test]
fn insertion_panics() {
    // Other seeds fail because of the order of letters.
    let runs = (0..CONTROL_RUNS).map(|seed| {
        search()
            .seeds([seed])
            .run_replicas_with::<Causal<on_y_octo::Document>, _>(Edit::insertion)
    });
    let mut failures = runs.filter_map(|tests| Some(tests.refused()?.to_string()));
    let panic = failures.find(|failure| failure.contains("attempt to subtract with overflow"));
    println!("{}", panic.expect("no run panicked"));
}

/// The schedule comes from a search with `Edit::of_map`.
#[test]
fn a_stored_failure_survives_another_draw() {
    let test = Test::replicas().schedule_file("tests/concurrent-writes.json");
    diverges::<on_y_octo::Document, _>(test, |_| Edit::Delete { at: 0 });
}

#[test]
fn removed_value() {
    let seed =
        diverges::<on_crdts::Registers, _>(search(), |rng| MapEdit::draw(rng, 0.3, rng.below(10)));
    passes::<on_crdts::Registers, _>(seed, |rng| MapEdit::draw(rng, 0.0, rng.below(10)));
}

#[test]
fn removed_member() {
    let seed =
        diverges::<on_crdts::Sets, _>(search(), |rng| MapEdit::draw(rng, 0.3, on_crdts::draw(rng)));
    passes::<on_crdts::Sets, _>(seed, |rng| MapEdit::draw(rng, 0.0, on_crdts::draw(rng)));
}

#[test]
fn automerge_converges() {
    passes::<on_automerge::Document, _>(0, Edit::any);
}

#[test]
fn the_set_is_right() {
    Test::replicas()
        .nemesis(faults::all())
        .run_replicas_with::<on_crdts::Set, _>(on_crdts::draw)
        .assert_valid();
}
