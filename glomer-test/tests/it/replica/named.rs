//! Named edits, the check of values, and lists of calls.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::replica::crdts::{CAUSAL, CORRECT, Map, SAVE_LOSES_TOMBSTONES};
use crate::replica::or_set::*;
use glomer_runtime::sim::{Latency, Turn, ms};
use glomer_test::faults::schedule::Schedule;
use glomer_test::replica::{Applied, Order, Replica, ReplicaNode, Rng, replay};
use glomer_test::{Test, Tests};
use serde_json::json;

use crate::replica::{BRIEFLY, assert_has, failure, panic_of, with_all_faults};

/// A smallest run from before edits had names.
const SEEDS: &str = include_str!("../../../../tests/stored/replica/seeds.json");

fn search<const MISTAKE: u8>(test: Test) -> Tests {
    test.shrink(BRIEFLY)
        .run_replicas_with::<OrSet<MISTAKE>, _>(draw)
}

fn why<const MISTAKE: u8>(test: Test) -> String {
    panic_of(|| search::<MISTAKE>(test).assert_valid())
}

#[test]
fn an_addition_that_all_replicas_lose_is_found_within_ten_runs() {
    let text = why::<LOSES_ADDITION>(with_all_faults().seeds(0..10));
    let parts = [
        "fails the check at ",
        "or_set.rs:",
        ".edit({\"Add\":",
        "replay::<OrSet<1>, _>(",
    ];
    assert_has(&text, &parts);
    let calls: &str = calls_in(&text);
    assert_eq!(calls.matches(".edit(").count(), 3, "{text}");
    assert_has(
        &panic_of(|| replay::<OrSet<LOSES_ADDITION>, _>(calls)),
        &parts[..2],
    );
    replay::<OrSet<RIGHT>, _>(calls);
}

#[test]
fn the_check_of_the_value_accepts_a_correct_set() {
    let test = with_all_faults()
        .rate(5.0)
        .latency(Latency::exponential(ms(400)));
    let tests = search::<RIGHT>(test.seeds(0..8));
    tests.assert_valid();
    // The removal knows of the addition only through u2, which in another library could contain it.
    replay::<OrSet<RIGHT>, _>(
        r#"
        n0 = new(0)
        n1 = new(1)
        u1 = n0.edit({"Add":1})
        u2 = n0.edit({"Add":2})
        n1.apply(u2)
        u3 = n1.edit({"Remove":1})
        n0.apply(u3)
        n0.value()
        "#,
    );
}

#[test]
fn a_stored_failure_survives_another_draw() {
    let tests = search::<LOSES_ADDITION>(Test::replicas());
    let json: String = tests.refused().unwrap().run.schedule.to_json().unwrap();
    let stored = || {
        Test::replicas()
            .schedule(Schedule::from_json(&json).unwrap())
            .shrink(Duration::ZERO)
    };
    let again = stored().run_replicas_with::<OrSet<LOSES_ADDITION>, _>(|_| Edit::Add(0));
    stored()
        .run_replicas_with::<OrSet<RIGHT>, _>(|_| unreachable!())
        .assert_valid();
    assert_has(&panic_of(|| again.assert_valid()), &["fails the check"]);

    assert_has(
        &failure::<Map<CORRECT>>(stored()),
        &["its edits have names"],
    );
    let other = panic_of(|| drop(stored().run_replicas_with::<Cached, _>(|_| String::new())));
    assert_has(&other, &["invalid schedule: the edit {", "String`"]);
}

#[test]
fn a_schedule_that_loses_data_on_disks_is_refused() {
    for (fault, effect) in [
        ("wipe", json!({"wipe": "n0"})),
        ("lying-disk", json!({"disk-health": ["n0", "lying"]})),
    ] {
        let mut file: serde_json::Value = serde_json::from_str(SEEDS).unwrap();
        file["faults"] =
            json!([{"fault": fault, "value": "nil", "begin": 0.1, "effects": [effect]}]);
        let schedule = serde_json::from_value(file).unwrap();
        assert_has(
            &failure::<Map<CORRECT>>(Test::replicas().schedule(schedule)),
            &[&format!("cannot run with the fault `{fault}`")],
        );
    }
}

#[test]
fn a_stored_failure_with_seeds_still_fails() {
    let stored = || Test::replicas().schedule(Schedule::from_json(SEEDS).unwrap());
    assert_has(
        &failure::<Map<SAVE_LOSES_TOMBSTONES>>(stored()),
        &["different values"],
    );
    assert!(stored().run_replicas::<Map<CORRECT>>().refused().is_none());
    assert_has(&why::<RIGHT>(stored()), &["its edits are seeds"]);
}

#[test]
fn invariants_see_the_replica() {
    type Node = ReplicaNode<OrSet<RIGHT>, Edit>;
    let check = |node: &Node| assert!(node.replica().removed.is_empty(), "a tombstone");
    let test = || Test::replicas().rate(3.0);
    let always = test().always(move |_: &mut (), turn: &Turn<'_, Node>| check(turn.state));
    assert_has(&why::<RIGHT>(always), &["a tombstone (an invariant at"]);
    let eventually = test().eventually(move |nodes: &BTreeMap<&str, &Node>| check(nodes["n1"]));
    assert_has(&why::<RIGHT>(eventually), &["a tombstone (`eventually` at"]);
}

#[test]
fn an_experiment_tells_copies_from_early_updates() {
    assert_has(
        &why::<REVIVES>(with_all_faults()),
        &["Without copies, the calls pass."],
    );
    let text = why::<NEEDS_CAUSES>(with_all_faults());
    assert!(
        text.contains(", the calls pass.") && !text.contains("Without copies"),
        "{text}"
    );
}

/// A set whose first `value` stays in a cache, until the replica makes an edit itself.
#[derive(Default)]
struct Cached(BTreeSet<String>, Cell<Option<usize>>);

impl Replica<String> for Cached {
    type Update = String;
    type Value = usize;

    fn new(_: u64) -> Cached {
        Cached::default()
    }

    fn edit(&mut self, word: &String) -> String {
        self.apply(word.clone());
        self.1.take();
        word.clone()
    }

    fn apply(&mut self, word: String) {
        self.0.insert(word);
    }

    fn value(&self) -> usize {
        self.1.set(self.1.get().or(Some(self.0.len())));
        self.1.get().unwrap()
    }
}

#[test]
fn a_list_keeps_a_read_that_the_failure_needs_and_any_text_of_an_edit() {
    let tests = Test::replicas()
        .shrink(BRIEFLY)
        .run_replicas_with::<Cached, _>(|_| "#) // =.(\n\u{202e}".to_owned());
    let text = panic_of(|| tests.assert_valid());
    assert_has(&text, &["_>(r##\"", "\\u202e"]);
    assert_eq!(calls_in(&text).matches(".value()").count(), 3, "{text}");
    assert_has(
        &panic_of(|| replay::<Cached, _>(calls_in(&text))),
        &["different values", "At call 7: "],
    );
}

#[test]
fn a_list_that_no_run_could_make_is_refused() {
    let start = "n0 = new(0)\nn1 = new(1)\n// Two edits.\nu1 = n0.edit(1)\nu2 = n0.edit(2)\n";
    for (line, reason) in [
        ("n1.aply(u1)", "call 5 of the list is not valid"),
        ("n1.value() n0.value()", "the forms of a call"),
        ("n2 = new(0)", "another node has used this id"),
        ("n2.value()", "no earlier call creates this replica"),
        ("n1.apply(u3)", "no earlier call returns this update"),
        ("n1 = load(4, b1)", "no earlier call returns these bytes"),
        ("u1 = n1.edit(3)", "has the same name"),
        ("n1.apply(u2)", "lacks an update that comes first"),
        ("n1.apply(u1)\nn1.apply(u1)", "gets no copy"),
        ("n1.apply(u1)\nn0 = new(3)\nconverge()", "its own updates"),
        ("u3 = n1.edit(\"a\")", "the edit \"a\" is not a "),
    ] {
        let text = panic_of(|| replay::<Map<CORRECT, CAUSAL>, Rng>(&format!("{start}{line}")));
        assert_has(&text, &[reason]);
    }
    assert!(std::panic::catch_unwind(|| replay::<Cached, _>("")).is_err());
}

/// A sum whose edits are seeds, or floats.
struct Sum(u64);

trait Amount {
    fn amount(&self) -> u64;
}

impl Amount for Rng {
    fn amount(&self) -> u64 {
        self.below(1000)
    }
}

impl Amount for Option<f64> {
    fn amount(&self) -> u64 {
        1
    }
}

impl<E: Amount> Replica<E> for Sum {
    type Update = u64;
    type Value = u64;

    fn new(_: u64) -> Sum {
        Sum(0)
    }

    fn edit(&mut self, edit: &E) -> u64 {
        let amount: u64 = edit.amount();
        self.0 += amount;
        amount
    }

    fn apply(&mut self, amount: u64) {
        self.0 += amount;
    }

    fn value(&self) -> u64 {
        self.0
    }

    fn check_value(value: &u64, edits: &[Applied<E>]) {
        assert_eq!(
            *value,
            edits
                .iter()
                .map(|applied| applied.edit.amount())
                .sum::<u64>()
        );
    }
}

#[test]
fn a_check_can_draw_from_the_seed_of_an_edit_again() {
    replay::<Sum, Rng>("n0 = new(0)\nu1 = n0.edit(1)\nn0.value()\nu2 = n0.edit(2)\nn0.value()");
}

#[test]
fn an_edit_that_json_would_change_is_refused() {
    for edit in [0.1, f64::INFINITY] {
        let run = || {
            Test::replicas()
                .seeds([0])
                .shrink(Duration::ZERO)
                .run_replicas_with::<Sum, _>(move |_| Some(edit))
                .refused()
                .is_some()
        };
        assert_eq!(std::panic::catch_unwind(run).is_ok(), edit.is_finite());
    }
}

#[test]
fn a_list_fails_if_no_answers_explain_a_value_or_too_many_remain() {
    for (additions, said) in [(7, "fails the check"), (15, "inconclusive: ")] {
        let add = |number: usize| format!("u{number} = n0.edit(1)\n");
        // Only the library knows which of the earlier updates u99 has brought to n1.
        let calls = format!(
            "n0 = new(0)\nn1 = new(1)\n{}n1.apply(u99)\nu0 = n1.edit(1)\nn0.apply(u0)\nn0.value()",
            String::from_iter((100 - additions..100).map(add))
        );
        assert_has(&panic_of(|| replay::<Curious, _>(&calls)), &[said]);
    }
}

/// Its check asks what the last edit saw, and accepts no answer.
struct Curious;

impl Replica<u8> for Curious {
    type Update = ();
    type Value = ();

    fn new(_: u64) -> Curious {
        Curious
    }

    fn edit(&mut self, _: &u8) {}

    fn apply(&mut self, (): ()) {}

    fn value(&self) {}

    fn check_value((): &(), edits: &[Applied<u8>]) {
        let last = edits.last().unwrap();
        panic!(
            "{}",
            edits.iter().filter(|applied| last.saw(applied)).count()
        );
    }
}

/// Counts the edits of each author up to the first gap. Its `save` omits those behind a gap.
struct Gapless(u64, BTreeSet<(u64, usize)>);

impl Replica for Gapless {
    type Update = (u64, usize);
    type Value = BTreeSet<(u64, usize)>;
    const ORDER: Order = Order::Any;

    fn new(id: u64) -> Self {
        Gapless(id, BTreeSet::new())
    }

    fn edit(&mut self, _: &Rng) -> Self::Update {
        let update = (
            self.0,
            self.1
                .iter()
                .filter(|(author, _)| *author == self.0)
                .count(),
        );
        self.1.insert(update);
        update
    }

    fn apply(&mut self, update: Self::Update) {
        self.1.insert(update);
    }

    fn value(&self) -> Self::Value {
        let is_ready = |(author, number): &Self::Update| {
            (0..*number).all(|earlier| self.1.contains(&(*author, earlier)))
        };
        self.1.iter().copied().filter(is_ready).collect()
    }

    fn save(&self) -> Option<Vec<u8>> {
        serde_json::to_vec(&self.value()).ok()
    }

    fn load(id: u64, saved: &[u8]) -> Self {
        Gapless(id, serde_json::from_slice(saved).unwrap())
    }
}

#[test]
fn a_save_that_omits_waiting_updates_gets_no_advice_about_the_order() {
    let text = failure::<Gapless>(Test::replicas().latency(Latency::exponential(ms(400))));
    assert_has(&text, &["Without `save` and `load`, the calls pass."]);
    assert!(!text.contains("ORDER"), "{text}");
}
