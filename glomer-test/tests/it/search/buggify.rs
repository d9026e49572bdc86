//! A search takes the rare paths that a node marks.

use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::Test;
use glomer_test::verdict::Validity;
use glomer_test::workloads::UniqueIds;
use serde_json::Value;

use super::echoes;

#[derive(Debug, Default)]
struct Rare;

#[handler("echo", reply = "echo")]
fn echo(_: &Rare, cx: &Context, echo: Value) -> Value {
    cx.buggify("harmless");
    if cx.buggify("lies") {
        "a lie".into()
    } else {
        echo
    }
}

/// Refuses all requests for a second after each rare path, which a frequent timer takes all the time.
#[derive(Debug, Default)]
struct Resting {
    until: Duration,
}

#[handlers]
impl Resting {
    #[every("10ms")]
    fn tick(&mut self, cx: &Context) {
        if cx.buggify("rests") {
            self.until = cx.now() + secs(1);
        }
    }

    #[handler("generate", reply = "id")]
    fn generate(&self, cx: &Context) -> Result<u64, Error> {
        if cx.now() < self.until {
            return Err(Error::temporarily_unavailable("resting"));
        }
        Ok(cx.rng().next_u64())
    }
}

#[test]
fn rare_paths_end_with_the_load_so_that_no_node_is_stuck() {
    let test = Test::new(UniqueIds).nodes(2).time_limit(secs(3)).seeds([0]);
    let test = test.choose("rests", "25%").require_progress();
    let test = test.tolerate_unknown().judge(|tested| {
        assert!(tested.run.history.0.iter().any(|op| op.error.is_some()));
        assert!(tested.run.epilogue.has_probed);
        assert_eq!(tested.run.epilogue.stuck, []);
    });
    let tests = test.run::<Resting>();
    assert_eq!(tests.count(Validity::False), 0, "{tests}");
}

#[test]
fn some_seeds_take_a_path_in_some_calls_and_the_smallest_run_names_only_that_site() {
    let test = echoes().rate(50.0).time_limit(secs(4)).seeds(0..30);
    let tests = test.clone().keep_going().run::<Rare>();
    assert!((5..25).contains(&tests.count(Validity::False)), "{tests}");
    let smallest = &tests.smallest().unwrap().schedule;
    assert_eq!(Vec::from_iter(smallest.choices.keys()), ["lies"]);
    assert_eq!(smallest.operations.len(), 1);

    let replay = echoes().seeds([smallest.seed]).schedule(smallest.clone());
    assert!(replay.run::<Rare>().refused().is_some());
    test.choose("lies", "off").run::<Rare>().assert_valid();
}
