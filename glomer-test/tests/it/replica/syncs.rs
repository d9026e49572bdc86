//! The checks of values that came through syncs.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::mpsc::channel;
use std::time::Duration;

use crate::replica::or_set::calls_in;
use glomer_test::replica::{Applied, Replica, replay};
use glomer_test::{Test, Tests};

use crate::replica::{BRIEFLY, assert_has, panic_of};

/// A set that only grows. If it `IS_SLOW`, only every fifth sync brings a member.
#[derive(Default)]
struct Growing<const LOSES: bool, const IS_SLOW: bool = false> {
    members: BTreeSet<u64>,
    has_synced: bool,
    requests: Cell<u32>,
}

impl<const LOSES: bool, const IS_SLOW: bool> Replica<u64> for Growing<LOSES, IS_SLOW> {
    /// Members, and whether they come from a sync.
    type Update = (Vec<u64>, bool);
    type Value = BTreeSet<u64>;

    fn new(_: u64) -> Self {
        Self::default()
    }

    fn edit(&mut self, member: &u64) -> Self::Update {
        let added = Vec::from_iter((!(LOSES && self.has_synced)).then_some(*member));
        self.members.extend(&added);
        (added, false)
    }

    fn apply(&mut self, (members, is_sync): Self::Update) {
        self.has_synced |= is_sync && !members.is_empty();
        self.members.extend(members);
    }

    fn value(&self) -> BTreeSet<u64> {
        self.members.clone()
    }

    fn sync_request(&self) -> Option<Vec<u8>> {
        serde_json::to_vec(&self.members).ok()
    }

    fn sync_reply(&self, request: &[u8]) -> Self::Update {
        self.requests.update(|count| count + 1);
        let most: usize = if IS_SLOW {
            self.requests.get().is_multiple_of(5).into()
        } else {
            usize::MAX
        };
        let has: BTreeSet<u64> = serde_json::from_slice(request).unwrap();
        (
            self.members.difference(&has).copied().take(most).collect(),
            true,
        )
    }

    fn check_value(value: &BTreeSet<u64>, edits: &[Applied<u64>]) {
        // No answer changes the rule, so a failure must count although only the library knows the answer.
        if let [first, .., last] = edits {
            last.saw(first);
        }
        assert_eq!(*value, edits.iter().map(|applied| *applied.edit).collect());
    }
}

fn search<R: Replica<u64>>(rate: f64) -> Tests {
    let test = Test::replicas().choose("sync", true).rate(rate).seeds([0]);
    test.shrink(BRIEFLY)
        .run_replicas_with::<R, _>(|rng| rng.below(1000))
}

#[test]
fn an_edit_that_all_replicas_lose_only_after_a_sync_is_found() {
    let text = panic_of(|| search::<Growing<true>>(10.0).assert_valid());
    assert_has(&text, &["fails the check", ".sync_reply(", "converge()"]);
    let again = panic_of(|| replay::<Growing<true>, _>(calls_in(&text)));
    assert_has(&again, &["fails the check"]);
    replay::<Growing<false>, _>(calls_in(&text));
}

#[test]
fn a_slow_sync_is_not_blamed() {
    let tests = search::<Growing<false, true>>(10.0);
    assert_has(
        &tests.warnings().concat(),
        &["agreed only after further syncs"],
    );
    tests.assert_valid();
    replay::<Growing<false, true>, _>("n0 = new(0)\nn1 = new(1)\nu1 = n0.edit(1)\nconverge()");
}

#[test]
fn the_schedule_of_a_slow_sync_fails_only_if_its_run_had_a_recovery_time() {
    let run = |test: Test| -> Tests {
        test.shrink(Duration::ZERO)
            .run_replicas_with::<Growing<false, true>, _>(|rng| rng.below(1000))
    };
    let test = || Test::replicas().choose("sync", true).rate(10.0).seeds([0]);
    let strict: Tests = run(test().recovery_time(Duration::from_secs(10)));
    let schedule = strict.refused().unwrap().run.schedule.clone();
    let text: String = panic_of(|| run(Test::replicas().schedule(schedule)).assert_valid());
    assert_has(&text, &["did not converge"]);

    let (sender, schedules) = channel();
    run(test().judge(move |tested| sender.send(tested.run.schedule.clone()).unwrap()))
        .assert_valid();
    run(Test::replicas().schedule(schedules.recv().unwrap())).assert_valid();
}

#[test]
fn the_checks_of_replicas_do_not_stand_in_for_an_invariant_of_the_user() {
    let run = |test: Test| -> Tests {
        test.shrink(Duration::ZERO)
            .run_replicas_with::<Growing<false, true>, _>(|rng| rng.below(1000))
    };
    let never =
        |_: &mut (), _: &glomer_runtime::sim::Turn<'_, dyn std::any::Any>| panic!("as asked");
    let failed = run(Test::replicas().always(never).seeds([0]));
    let schedule = failed.refused().unwrap().run.schedule.clone();
    let text = panic_of(|| run(Test::replicas().schedule(schedule)).assert_valid());
    assert_has(&text, &["`Test::always`"]);
}
