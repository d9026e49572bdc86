//! What a custom workload is tested with, without any setting.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{ms, secs};
use glomer_test::checker::Availability;
use glomer_test::faults::{Kill, Loss};
use glomer_test::prelude::*;
use glomer_test::verdict::Validity;
use glomer_test::{Test, Tests};

use super::{failure, per_run};

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Bug {
    #[default]
    None,
    Forgets,
    /// It stores each item only with the next one.
    StoresLate,
    AddsTwice,
    Races,
}

#[derive(Debug, Default)]
struct Bag {
    bug: Bug,
    items: Vec<u64>,
}

#[handler("init")]
fn init(bag: &mut Bag, cx: &Context) -> Result<(), Error> {
    use Bug::*;
    bag.bug = cx.choose("bug", [None, Forgets, StoresLate, AddsTwice, Races]);
    bag.items = cx.disk().load("items")?.unwrap_or_default();
    Ok(())
}

#[handler("stow")]
async fn stow(bag: &Shared<Bag>, cx: &Context, item: u64) {
    let (bug, before) = bag.read(|bag| (bag.bug, bag.items.clone()));
    match bug {
        Bug::Forgets => return,
        Bug::Races => cx.sleep(ms(50)).await,
        _ => {}
    }
    let mut items = before.clone();
    if bug == Bug::AddsTwice || !items.contains(&item) {
        items.push(item);
    }
    let stored = if bug == Bug::StoresLate {
        &before
    } else {
        &items
    };
    cx.disk().put("items", stored);
    bag.with(|bag| bag.items = items);
}

#[handler("contents", reply = "items")]
fn contents(bag: &Bag) -> Vec<u64> {
    bag.items.clone()
}

#[handler("unpack", reply = "items")]
fn unpack(bag: &mut Bag, cx: &Context) -> Vec<u64> {
    cx.disk().remove("items");
    std::mem::take(&mut bag.items)
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Op {
    Stow(u64),
    List,
    Unpack,
    /// These two are no operations, but states of a final phase that lists only once.
    ListOnce,
    Listed,
}

/// Stows items, with retries that it does not declare. With `FINAL`, it ends with its `last` operation.
#[derive(Clone)]
struct Keep<const FINAL: bool> {
    last: Op,
    stowed: u64,
}

fn next_item(count: &mut u64) -> Op {
    *count += 1;
    Op::Stow(*count)
}

async fn perform(client: &Client, op: &Op) -> Result<Vec<u64>, Error> {
    match *op {
        Op::Stow(item) => {
            let stow = || client.call(Stow { item }).timeout(ms(500));
            if stow().await.is_err() {
                stow().await?;
            }
            Ok(Vec::new())
        }
        Op::List => client.call(Contents {}).await,
        _ => client.call(Unpack {}).await,
    }
}

/// Demands that each list has all items of the history, or that all unpacks together have them.
fn check(history: &TypedHistory<Op, Vec<u64>>, expects_all: bool) -> Verdict {
    let results = |op: Op| {
        let of_kind = history.iter().filter(move |other| other.op == op);
        of_kind.filter_map(|read| Some((read, read.output()?.clone())))
    };
    let mut reads: Vec<_> = results(Op::List).collect();
    if let Some((last, _)) = results(Op::Unpack).next_back() {
        reads.push((
            last,
            results(Op::Unpack).flat_map(|(_, items)| items).collect(),
        ));
    }
    for (read, items) in reads {
        let wrong = |text: String| {
            Verdict::new(false).because(Reason::new(text).because("", [read.invoked.index]))
        };
        if items.iter().collect::<BTreeSet<_>>().len() < items.len() {
            return wrong("an item is there twice".to_owned());
        }
        for stow in history.iter().filter(|stow| stow.output().is_some()) {
            if let Op::Stow(item) = stow.op
                && (expects_all || stow.precedes(read))
                && !items.contains(&item)
            {
                return wrong(format!("item {item} is lost"));
            }
        }
    }
    Verdict::new(true)
}

macro_rules! keep {
    ($is_final:literal, $($more:item)*) => {
        impl Workload for Keep<$is_final> {
            const NAME: &'static str = "keep";
            const ABOUT: &'static str = "Each item is there once";
            type Op = Op;
            type Output = Vec<u64>;
            type Session = ();

            fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
                Some(next_item(&mut self.stowed))
            }

            async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<Vec<u64>, Error> {
                perform(client, op).await
            }

            fn probe(&mut self, _: usize, done: usize) -> Option<Op> {
                match done {
                    0 if !$is_final => Some(Op::List),
                    _ if done < 1 + usize::from(!$is_final) => Some(next_item(&mut self.stowed)),
                    _ => None,
                }
            }

            fn check(&self, history: &TypedHistory<Op, Vec<u64>>) -> Verdict {
                check(history, $is_final)
            }

            $($more)*
        }
    };
}

keep!(false,);
keep!(
    true,
    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        match (cx.thread, &self.last) {
            (1.., _) | (_, Op::Listed) => FinalStep::Done,
            (_, Op::ListOnce) => {
                self.last = Op::Listed;
                FinalStep::Invoke(Op::List)
            }
            (_, last) => FinalStep::once(&cx, last.clone()),
        }
    }
);

fn keep<const FINAL: bool>(last: Op, bug: Bug) -> Test
where
    Keep<FINAL>: Workload,
{
    let workload = Keep::<FINAL> { last, stowed: 0 };
    let test = Test::new(workload).nodes(1).time_limit(secs(3));
    test.choose("bug", bug).seeds(0..20)
}

/// Returns the tests with probes alone, with a final phase that reads, and with one that consumes.
fn all_kinds(bug: Bug) -> [Test; 3] {
    [
        keep::<false>(Op::List, bug),
        keep::<true>(Op::List, bug),
        keep::<true>(Op::Unpack, bug),
    ]
}

#[track_caller]
fn assert_fails(tests: Tests, reason: &str) {
    let text = failure(tests);
    assert!(text.contains(reason), "{text}");
}

#[test]
fn a_correct_node_passes_with_each_kind_of_end() {
    for test in all_kinds(Bug::None) {
        let tests = test.nemesis((Kill, Loss)).run::<Bag>();
        assert!(
            tests.evidence().contains("kill of all nodes"),
            "{}",
            tests.evidence()
        );
        tests.assert_valid();
    }
}

#[test]
fn final_step_alone_makes_a_final_phase() {
    let test = keep::<true>(Op::List, Bug::Forgets).probes(false);
    assert_fails(test.run::<Bag>(), " is lost");
}

#[test]
fn a_checker_sees_its_probes() {
    assert_fails(
        keep::<false>(Op::List, Bug::Forgets).run::<Bag>(),
        " is lost",
    );
}

#[test]
fn the_final_crash_shows_a_late_write_with_each_kind_of_end() {
    for test in all_kinds(Bug::StoresLate) {
        // Without a load, only the probes write.
        let tests = test.rate(0.0).nemesis(Kill).run::<Bag>();
        let run = &tests.refused().unwrap().run;
        assert!(run.epilogue.power_loss.is_some());
        assert_fails(tests, "item 2 is lost");
    }
}

#[test]
fn seeds_give_a_node_several_clients() {
    let test = || keep::<true>(Op::List, Bug::Races);
    test().concurrency(1).run::<Bag>().assert_valid();
    assert_fails(test().run::<Bag>(), " is lost");
}

#[test]
fn loss_drops_replies_and_a_schedule_records_that() {
    let test = || keep::<true>(Op::List, Bug::AddsTwice);
    let tests = test().nemesis(Loss).run::<Bag>();
    let schedule = tests.smallest().unwrap().schedule.clone();
    assert_fails(tests, "an item is there twice");
    assert_fails(test().schedule(schedule.clone()).run::<Bag>(), "twice");
    assert_fails(test().p_loss(0.3).run::<Bag>(), "twice");

    let mut older = schedule;
    older.settings.remove("lose-replies").unwrap();
    let replay = test().nemesis(Loss).schedule(older);
    replay.run::<Bag>().assert_valid();

    for test in [
        test().lose_replies(false),
        test().availability(Availability::Total),
    ] {
        test.nemesis(Loss).run::<Bag>().assert_valid();
    }
}

#[test]
fn an_exhaustive_test_has_probes() {
    let test = keep::<false>(Op::List, Bug::Forgets).seeds([0]);
    assert_fails(test.exhaustive(1).run::<Bag>(), " is lost");
}

#[test]
fn a_probe_that_shares_the_counter_of_the_load_has_a_new_value_in_a_replay() {
    let test = keep::<true>(Op::List, Bug::AddsTwice).seeds([0]);
    test.exhaustive(0).run::<Bag>().assert_valid();
}

#[test]
fn a_final_phase_that_does_not_begin_again_gets_advice() {
    let test = keep::<true>(Op::ListOnce, Bug::None);
    assert_fails(test.seeds([0]).run::<Bag>(), "let it begin again");
}

#[test]
fn dropped_results_fail_unless_the_test_has_read_the_verdict() {
    let failed = || keep::<false>(Op::List, Bug::Forgets).run::<Bag>();
    let panic_of = |test: &dyn Fn()| {
        let panic = catch_unwind(AssertUnwindSafe(test)).err()?;
        panic.downcast::<String>().ok()
    };
    let unread = panic_of(&|| _ = failed().warnings()).unwrap();
    assert!(unread.contains(" is lost"), "{unread}");
    assert!(panic_of(&|| _ = failed().to_string()).is_some());

    assert!(failed().refused().is_some());
    assert!(failed().smallest().is_some());
    assert!(failed().count(Validity::False) > 0);
    drop(keep::<false>(Op::List, Bug::None).run::<Bag>());

    let own = panic_of(&|| {
        let _unread = failed();
        std::panic::panic_any("own".to_owned());
    });
    assert_eq!(*own.unwrap(), "own");
}

#[test]
fn a_second_nemesis_adds_its_faults() {
    let test = keep::<false>(Op::List, Bug::None)
        .nemesis(Loss)
        .nemesis(Kill);
    let faults = per_run::<Bag, _>(test.nemesis_interval(secs(1)), |tested| {
        let names = tested
            .plan
            .faults
            .iter()
            .map(|fault| fault.name().to_owned());
        names.collect::<Vec<_>>()
    });
    assert_eq!(faults[0], ["loss", "kill"]);
}
