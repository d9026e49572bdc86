//! Tests that try all runs with a few deviations.

use glomer_runtime::sim::Turn;
use glomer_test::Tests;

use super::*;

/// A set whose nodes store each element, and send it to the others twice. Only two deviations lose it.
#[derive(Debug, Default)]
struct Twice {
    elements: BTreeSet<u64>,
    again: Vec<u64>,
}

impl Twice {
    fn insert(&mut self, cx: &Context, element: u64) {
        if self.elements.insert(element) {
            cx.disk().append("elements", &element);
        }
    }
}

#[handler("init", message = StartTwice)]
fn start_twice(twice: &mut Twice, cx: &Context) -> Result<(), Error> {
    let stored = cx.disk().entries("elements", ..)?;
    twice.elements = stored.into_iter().map(|(_, element)| element).collect();
    Ok(())
}

#[handler("add", message = AddTwice)]
fn add_twice(twice: &mut Twice, cx: &Context, element: u64) {
    twice.insert(cx, element);
    twice.again.push(element);
    for peer in cx.peers() {
        cx.send(peer, Copy { element });
    }
}

#[every("1s")]
fn repeat(twice: &mut Twice, cx: &Context) {
    for element in std::mem::take(&mut twice.again) {
        for peer in cx.peers() {
            cx.send(peer, Copy { element });
        }
    }
}

#[handler("copy")]
fn copy(twice: &mut Twice, cx: &Context, element: u64) {
    twice.insert(cx, element);
}

#[handler("read", reply = "value", message = ReadTwice)]
fn read_twice(twice: &Twice) -> BTreeSet<u64> {
    twice.elements.clone()
}

fn test(deviations: usize) -> Tests {
    let test = Test::new(workloads::GSet::default()).exhaustive(deviations);
    // The retried final reads would expose a single deviation.
    test.nodes(2).concurrency(2).probes(false).run::<Twice>()
}

#[test]
fn all_runs_with_few_deviations_are_tried() {
    let alone = test(0);
    assert_eq!(alone.count(Validity::True), 1, "{alone}");
    let one = test(1);
    let text = one.to_string();
    assert!(one.refused().is_none(), "{text} {}", one.refused().unwrap());
    let covered =
        "these are all runs with up to 1 deviation for the 6 operations of seed 0 on 2 nodes";
    assert!(
        text.contains(covered)
            && !one.warnings().concat().contains("`exhaustive`")
            && one.count(Validity::True) > 30,
        "{text}"
    );

    let two = test(2);
    let refused = two.refused().expect("two deviations lose an element");
    assert_eq!(refused.run.schedule.faults.len(), 2, "{refused}");
    let smallest = two.smallest().expect("the run can be shrunk");
    assert_eq!(smallest.schedule.operations.len(), 1, "{smallest}");
    assert_eq!(smallest.schedule.faults.len(), 2, "{smallest}");
    let again = test(2);
    assert_eq!(again.refused().unwrap().run.schedule, refused.run.schedule);
    let text = panic_message(move || two.assert_valid());
    assert!(text.contains(" is lost"), "{text}");
}

/// Sends one message twice, and shows nothing of it in its `Debug` text.
#[derive(Default)]
struct Opaque {
    copies: u64,
}

impl std::fmt::Debug for Opaque {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Opaque")
    }
}

#[handler("init", message = StartOpaque)]
fn start_opaque(_: &Opaque, cx: &Context) {
    cx.after(ms(100), SendTwice {});
}

#[handler("send_twice")]
fn send_twice(_: &Opaque, cx: &Context) {
    if cx.node_id() == "n0" {
        cx.send("n1", Note {});
        cx.send("n1", Note {});
    }
}

#[handler("note")]
fn note(opaque: &mut Opaque) {
    opaque.copies += 1;
}

#[handler("echo", reply = "echo", message = EchoOpaque)]
fn echo_opaque(_: &Opaque, echo: String) -> String {
    echo
}

#[test]
fn each_pair_of_deviations_is_tried_once_whatever_the_states_show() {
    let tried = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&tried);
    let test = Test::new(workloads::Echo)
        .nodes(2)
        .exhaustive(2)
        .time_limit(ms(150));
    let test = test.tolerate_unknown().judge(move |tested| {
        let schedule = &tested.run.schedule;
        let changes = schedule.message_changes.clone();
        if changes.len() == 2 {
            seen.lock()
                .unwrap()
                .push(format!("{} {}", changes[0], changes[1]));
        }
    });
    test.run::<Opaque>().assert_valid();
    let mut tried = tried.lock().unwrap().clone();
    tried.sort();
    // Each of the two messages has one of three fates.
    assert_eq!(tried.len(), 9, "{tried:?}");
    tried.dedup();
    assert_eq!(tried.len(), 9, "{tried:?}");
}

/// `n0` has one vote, for which `n1` and `n2` ask. It stores the term, but not the vote.
#[derive(Debug, Default)]
struct Voter {
    has_voted: bool,
    leads: bool,
    has_given_up: bool,
}

#[handler("init", message = StartVoter)]
fn start_voter(_: &Voter, cx: &Context) -> Result<(), Error> {
    if cx.disk().load::<bool>("started")?.is_none() {
        cx.disk().put("started", &true);
        match cx.node_id() {
            "n1" => cx.after(ms(100), Stand {}),
            "n2" => cx.after(ms(2_000), Stand {}),
            _ => {}
        }
    }
    Ok(())
}

#[handler("stand")]
async fn stand(voter: &Shared<Voter>, cx: &Context) {
    let granted = cx.rpc("n0", Vote {}).await;
    voter.with(|voter| {
        voter.leads = granted == Ok(true);
        voter.has_given_up = granted.is_err();
    });
}

#[handler("vote", reply = "granted")]
fn vote(voter: &mut Voter, cx: &Context) -> bool {
    cx.disk().put("term", &1);
    !std::mem::replace(&mut voter.has_voted, true)
}

#[handler("echo", reply = "echo", message = EchoVoter)]
fn echo_voter(_: &Voter, echo: String) -> String {
    echo
}

fn election(invariant: fn(&mut bool, &Turn<'_, Voter>)) -> Tests {
    // Only the first operation takes place, so no request of a client leads to a crash.
    let test = Test::new(workloads::Echo).exhaustive(1).rate(0.001);
    test.shrink(Duration::ZERO).always(invariant).run::<Voter>()
}

#[test]
fn a_node_crashes_after_its_writes_are_durable_and_its_reply_is_out() {
    let tests = election(|_, turn| {
        let mut leaders = 0;
        turn.each_state(|_, voter| leaders += u32::from(voter.leads));
        assert!(leaders < 2, "two leaders");
    });
    let refused = tests.refused().unwrap_or_else(|| panic!("{tests}"));
    assert!(refused.to_string().contains("two leaders"), "{refused}");
    assert_eq!(refused.run.schedule.faults[0].fault, "kill");
}

#[test]
fn a_request_arrives_after_its_timeout() {
    let tests = election(|had_voted, turn| {
        if turn.node == "n0" && turn.state.has_voted && !std::mem::replace(had_voted, true) {
            let mut is_late = false;
            turn.each_state(|_, voter| is_late |= voter.has_given_up);
            // The request of n2 comes after 2 s.
            assert!(!is_late || turn.now > ms(1_900), "a late request");
        }
    });
    let refused = tests.refused().unwrap_or_else(|| panic!("{tests}"));
    assert!(refused.to_string().contains("a late request"), "{refused}");
}

#[test]
fn settings_without_an_effect_cause_warnings() {
    let test = Test::new(workloads::Echo)
        .rate(9.0)
        .nemesis(Kill)
        .seeds(4..6);
    let tests = test.exhaustive(0).run::<Voter>();
    let text = format!("{} {:?}", tests.evidence(), tests.warnings());
    for part in [
        "of seed 4 on 3 nodes",
        "`exhaustive` replaced the earlier `rate`",
        "instead of the faults of `nemesis`",
        "only the first of the `seeds`, 4",
    ] {
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn an_invariant_that_checks_nothing_fails_the_search() {
    let test = Test::new(workloads::Echo).exhaustive(1);
    let tests = test
        .always(|_: &mut (), _: &Turn<'_, Opaque>| {})
        .run::<Voter>();
    assert!(tests.refused().is_some(), "{tests}");
}
