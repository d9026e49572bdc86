//! The failure of a test shows its cause: the operations and faults of the smallest run, the messages that
//! its reason names, and the differences between states.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use glomer_engine::internal::engine::journal::EventKind;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Turn, ms, secs};
use glomer_test::edn::Edn;
use glomer_test::faults::{Kill, LateCopy, Partition};
use glomer_test::workloads::{GSet, TxnListAppend};
use glomer_test::{Test, Tests};
use glomer_test_support::{Sandbox, stderr};
use serde_json::Value;

use crate::GLOMER;

/// Offers each element to its peers once, among many pulses. A copy of an offer counts again.
#[derive(Debug, Default)]
struct Offering {
    /// Makes the state too long for a line.
    padding: [[u64; 20]; 4],
    elements: BTreeSet<u64>,
    offers: usize,
}

#[handler("add", message = AddOffered)]
fn add(node: &mut Offering, cx: &Context, element: u64) {
    node.elements.insert(element + node.padding[0][0]);
    cx.peers().for_each(|peer| cx.send(peer, Offer { element }));
}

#[handler("offer")]
fn offer(node: &mut Offering, element: u64) {
    node.elements.insert(element);
    node.offers += 1;
}

#[handler("read", reply = "value", message = ReadOffered)]
fn read(node: &Offering) -> BTreeSet<u64> {
    node.elements.clone()
}

#[every("200ms")]
fn beat(_: &Offering, cx: &Context) {
    cx.peers().for_each(|peer| cx.send(peer, Pulse {}));
}

#[handler("pulse")]
fn pulse(_: &Offering) {}

fn sets() -> Test {
    let test = Test::new(GSet::default()).nodes(2).rate(5.0);
    let test = test.latency(Latency::constant(ms(10)));
    test.time_limit(secs(4))
}

fn failure(tests: Tests) -> String {
    let failure = panic::catch_unwind(AssertUnwindSafe(|| tests.assert_valid()));
    *failure.unwrap_err().downcast().unwrap()
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

/// Checks that the diagram has each subject that the results name. Returns the text of the failure. Above a
/// trail or with whole turns, the terminal draws less, so the diagram of `glomer explain` then follows.
#[track_caller]
fn with_subjects(mut tests: Tests) -> String {
    let smallest = tests
        .smallest()
        .unwrap_or_else(|| panic!("{tests}: {:?}", tests.refused()));
    let results = &smallest.outcome.results.map;
    let why: Edn = results.get("why").unwrap().as_seq().unwrap()[0].clone();
    let subjects = |key: &str| why.get(key).unwrap().as_seq().unwrap();
    let explanation = &smallest.outcome.results.why;
    let draws_less = !explanation.trails.is_empty() || explanation.turns.is_whole;
    let explained = draws_less.then(|| shown_diagram(&mut tests, 40));
    let text = failure(tests) + "\n" + &explained.unwrap_or_default();
    let (_, diagram) = text.rsplit_once("     seconds ").expect(&text);
    let diagram = diagram.split("\nWhy: ").next().unwrap();
    for index in subjects("operations") {
        assert_has(diagram, &[&format!(" operation {index}: ")]);
    }
    for id in subjects("messages") {
        assert_has(diagram, &[&format!(" #{id} ")]);
    }
    assert!(!subjects("nodes").is_empty(), "{why}");
    for node in subjects("nodes") {
        assert_has(diagram.lines().next().unwrap(), &[node.name().unwrap()]);
    }
    text
}

#[test]
fn a_lost_value_shows_its_message_and_counts_the_heartbeats() {
    let tests = sets()
        .nemesis(Partition)
        .nemesis_interval(secs(1))
        .run::<Offering>();
    let why = tests.smallest().unwrap().outcome.reasons().next().unwrap();
    let offer = why.named_messages().pop().unwrap();
    let text = with_subjects(tests);
    let parts = [
        &*format!(" #{offer} offer element="),
        &*format!("If the offer #{offer} from "),
        ": dropped by a partition",
        " s  partition until ",
        "\nLeft out: ",
        " pulse",
    ];
    assert_has(&text, &parts);
    // A trail has its own limit, and comes last but for the command.
    let (screen, _) = text.split_once("\nThe write of ").unwrap();
    assert!(screen.lines().count() < 40, "{text}");
}

#[test]
fn the_first_exchange_after_the_fault_follows_a_dropped_message() {
    let text = with_subjects(
        sets()
            .nemesis(Partition)
            .nemesis_interval(secs(1))
            .run::<Offering>(),
    );
    let (_, later) = text.split_once("== partition ends ==").expect(&text);
    for link in ["n0 → n1 #", "n1 → n0 #"] {
        let is_pulse = |row: &str| row.contains(link) && row.contains(" pulse (and ");
        assert!(later.lines().any(is_pulse), "{text}");
    }
}

#[test]
fn a_reason_about_states_shows_the_last_message_to_each_node() {
    let never = |nodes: &BTreeMap<&str, &Offering>| assert!(nodes.is_empty());
    let mut tests = sets().eventually(never).run::<Offering>();
    let run = &tests.smallest().map(|shrunk| &shrunk.outcome);
    let events = run.or(tests.refused()).unwrap().run.journal.events();
    let last = ["n0", "n1"].map(|node| {
        let mut pulses = events.iter().rev();
        let pulse = pulses.find(|event| {
            event.kind == EventKind::Recv && *event.dest == *node && event.body.contains("pulse")
        });
        format!(" → {node} #{} pulse", pulse.unwrap().id)
    });
    let diagram = shown_diagram(&mut tests, 20);
    assert_has(&diagram, &[&last[0], &last[1], " like it until "]);
}

#[test]
fn a_dropped_message_has_the_time_that_the_reason_gives() {
    let steady = |last: &mut BTreeMap<String, Duration>, turn: &Turn<'_, Listening>| {
        let before = last.insert(turn.node.to_string(), turn.state.heard);
        assert!(turn.state.heard <= before.unwrap_or_default() + ms(300));
    };
    let test = sets()
        .rate(0.0)
        .nemesis(Partition)
        .nemesis_interval(secs(1))
        .always(steady);
    let tests = test.run::<Listening>();
    let why = tests.smallest().unwrap().outcome.why();
    let text = with_subjects(tests);
    let (_, diagram) = text.rsplit_once("     seconds ").unwrap();
    let cited = why
        .lines()
        .rfind(|line| line.contains(", dropped by a partition: "));
    let (time, _) = cited.expect(&text).trim().split_once(" #").unwrap();
    assert_has(diagram, &[&format!("by a partition at {time}")]);
}

#[test]
fn the_page_of_a_run_without_operations_does_not_open_zoomed() {
    let early = |_: &mut (), turn: &Turn<'_, Listening>| assert!(turn.state.heard < secs(2));
    let text = failure(sets().rate(0.0).always(early).run::<Listening>());
    let run = text
        .split_whitespace()
        .find(|word| word.contains("glomer-reports"));
    let run = run.expect(&text).trim_end_matches("steps.txt");
    let output = Sandbox::new(GLOMER).output_with("explain", run);
    let errors = stderr(&output);
    let (_, page) = errors.split_once("Full report: ").expect(&errors);
    let page = fs::read_to_string(page.trim()).unwrap();
    assert!(page.contains(r#""zoom":null"#));
}

/// Notes when it last heard of a peer, and, if it has none, forgets its elements with the first final read.
#[derive(Debug, Default)]
struct Listening {
    heard: Duration,
    elements: BTreeSet<u64>,
}

#[every("200ms")]
fn send_hums(_: &Listening, cx: &Context) {
    cx.peers().for_each(|peer| cx.send(peer, Hum {}));
}

#[handler("hum", message = Hum)]
fn hear(node: &mut Listening, cx: &Context) {
    node.heard = cx.now();
}

#[handler("add", message = AddListening)]
fn add_listening(node: &mut Listening, element: u64) {
    node.elements.insert(element);
}

#[handler("read", reply = "value", message = ReadListening)]
fn read_listening(node: &mut Listening, cx: &Context) -> BTreeSet<u64> {
    if cx.peers().count() == 0 && cx.now() > ms(4_500) {
        std::mem::take(&mut node.elements)
    } else {
        node.elements.clone()
    }
}

#[test]
fn of_two_clients_that_ask_at_once_the_cited_one_is_marked() {
    let test = sets().nodes(1).concurrency(2).turn_latency(Duration::ZERO);
    let tests = test.probes(false).shrink(Duration::ZERO).run::<Listening>();
    let tested = tests.refused().unwrap();
    let marked = tested.reasons().next().unwrap().messages();
    let mut events = tested.run.journal.events().iter();
    let empty = events
        .rfind(|event| event.body.contains(r#""value":[]"#))
        .unwrap();
    assert!(
        marked.contains(&empty.id),
        "{marked:?}, {empty:?}: {tested}"
    );
}

#[test]
fn a_long_run_lists_the_step_that_breaks_an_invariant() {
    let few = |_: &mut (), turn: &Turn<'_, Offering>| assert!(turn.state.elements.len() < 12);
    let test = sets().rate(50.0).always(few).shrink(ms(10));
    let parts = [
        "→ 21 operations",
        ", in 7 of 36 steps:",
        "broke an invariant\n",
    ];
    assert_has(&failure(test.run::<Offering>()), &parts);
}

#[test]
fn a_failure_of_eventually_shows_its_run_and_where_the_states_differ() {
    let once = |nodes: &BTreeMap<&str, &Offering>| {
        assert!(
            nodes
                .values()
                .all(|node| node.offers <= node.elements.len())
        );
    };
    let text = with_subjects(
        sets()
            .nemesis(LateCopy)
            .nemesis_interval(secs(1))
            .eventually(once)
            .run::<Offering>(),
    );
    let parts = [
        " → 1 operation, 1 fault",
        " s  late-copy until ",
        ": add ",
        "== late-copy ends ==",
        " offer delivered: a copy, after ",
        "The states differ:\n    offers: ",
        "2 at n",
    ];
    assert_has(&text, &parts);
    assert!(!text.contains("network-healed"), "{text}");
}

#[test]
fn an_invariant_shows_the_chain_from_the_request_to_its_turn() {
    let none = |_: &mut (), turn: &Turn<'_, Offering>| assert_eq!(turn.state.offers, 0);
    let text = with_subjects(sets().always(none).run::<Offering>());
    let (_, diagram) = text.rsplit_once("     seconds ").unwrap();
    let chain = [": add element=", " offer element=", " breaks an invariant"];
    let places = chain.map(|part| diagram.find(part).expect(&text));
    assert!(places.is_sorted(), "{text}");
}

/// Keeps its elements on its disk, and notes whether it found any there.
#[derive(Debug, Default)]
struct Reloading {
    has_reloaded: bool,
    elements: BTreeSet<u64>,
}

#[handler("init")]
fn start_reloading(node: &mut Reloading, cx: &Context) -> Result<(), Error> {
    node.elements = cx.disk().load("elements")?.unwrap_or_default();
    node.has_reloaded = !node.elements.is_empty();
    Ok(())
}

#[handler("add", message = AddReloading)]
fn add_reloading(node: &mut Reloading, cx: &Context, element: u64) {
    node.elements.insert(element);
    cx.disk().put("elements", &node.elements);
}

#[handler("read", reply = "value", message = ReadReloading)]
fn read_reloading(node: &Reloading) -> BTreeSet<u64> {
    node.elements.clone()
}

#[test]
fn a_fault_after_the_last_message_is_drawn() {
    let fresh = |nodes: &BTreeMap<&str, &Reloading>| assert!(!nodes["n0"].has_reloaded);
    let test = sets()
        .nodes(1)
        .nemesis(Kill)
        .nemesis_interval(secs(1))
        .eventually(fresh);
    let text = with_subjects(test.run::<Reloading>());
    assert_has(&text, &["== kill begins: n0 killed ==", "== kill ends"]);
}

/// Refuses all requests after a restart.
#[derive(Debug, Default)]
struct Sulking {
    has_restarted: bool,
    lists: BTreeMap<u64, Vec<Value>>,
}

#[handler("init")]
fn start_sulking(node: &mut Sulking, cx: &Context) -> Result<(), Error> {
    node.has_restarted = cx.disk().load("started")?.unwrap_or(false);
    cx.disk().put("started", &true);
    Ok(())
}

#[handler("txn", reply = "txn", message = TxnSulking)]
fn txn(
    node: &mut Sulking,
    mut txn: Vec<(String, u64, Value)>,
) -> Result<Vec<(String, u64, Value)>, Error> {
    if node.has_restarted {
        return Err(Error::temporarily_unavailable("later"));
    }
    for (f, key, value) in &mut txn {
        let list = node.lists.entry(*key).or_default();
        match f.as_str() {
            "r" => *value = list.clone().into(),
            _ => list.push(value.clone()),
        }
    }
    Ok(txn)
}

#[test]
fn a_lack_of_progress_shows_its_fault_and_the_states() {
    let test = Test::new(TxnListAppend::default())
        .nodes(1)
        .time_limit(secs(4));
    let test = test.nemesis(Kill).nemesis_interval(secs(1));
    let text = with_subjects(test.require_progress().run::<Sulking>());
    let parts = [
        "Why: n0 is stuck.",
        " s  kill",
        "== kill ends: n",
        ": Sulking { has_restarted: true, ",
    ];
    assert_has(&text, &parts);
}

/// Ignores the elements of a peer that has greeted it. It sends them again and again.
#[derive(Default)]
struct Greeted {
    is_greeted: bool,
    elements: BTreeSet<u64>,
}

#[handler("init")]
fn start_greeted(_: &Greeted, cx: &Context) {
    cx.peers().for_each(|peer| cx.send(peer, Greet {}));
}

#[handler("greet")]
fn greet(node: &mut Greeted) {
    node.is_greeted = true;
}

#[handler("add", message = AddGreeted)]
fn add_greeted(node: &mut Greeted, element: u64) {
    node.elements.insert(element);
}

#[every("200ms")]
fn resend(node: &Greeted, cx: &Context) {
    for peer in cx.peers() {
        let elements = node.elements.clone();
        cx.send(peer, Take { elements });
    }
}

#[handler("take")]
fn take(node: &mut Greeted, elements: BTreeSet<u64>) {
    if !node.is_greeted {
        node.elements.extend(elements);
    }
}

#[handler("read", reply = "value", message = ReadGreeted)]
fn read_greeted(node: &Greeted) -> BTreeSet<u64> {
    node.elements.clone()
}

#[test]
fn a_message_from_before_the_cited_operations_is_no_remedy() {
    let text = with_subjects(sets().run::<Greeted>());
    assert_has(&text, &[" is lost.", "but its read lacks it."]);
    assert!(!text.contains("the run passes"), "{text}");
}

#[test]
fn the_search_for_a_saving_message_shares_the_limit_of_shrinking() {
    let runs = AtomicUsize::new(0);
    // One turn, so one run of shrinking counts.
    let test = sets().shrink(Duration::from_micros(4));
    let tests = test.seeds([0]).run_programs(|node| {
        runs.fetch_add(usize::from(node == 0), Ordering::Relaxed);
        glomer_runtime::sim::Program::of::<Greeted>()
    });
    assert!(!tests.smallest().unwrap().is_smallest);
    // The test looks at the programs, runs the seed twice, shrinks once unless it remembers the result,
    // and runs for the page. The whole run and the smallest one each get a replay for their trails and their turns.
    assert!(runs.into_inner() <= 9);
}

#[test]
fn a_line_says_that_the_limit_left_the_run_whole() {
    let test = sets().seeds([0]).shrink(Duration::from_micros(4));
    // The limit allows one attempt, which removes more than this failure can spare.
    let test = test.judge(|tested| assert!(tested.run.schedule.operations.len() < 20));
    let parts = [
        "\nNot shrunk: the search reached its limit before it could remove anything (",
        "raise the limit with `Test::shrink`.",
        "To repeat this run: GLOMER_SEED=0 ",
    ];
    assert_has(&failure(test.run::<Offering>()), &parts);
}

/// Returns the diagram that `glomer explain` draws for the run that a failure shows.
fn shown_diagram(tests: &mut Tests, lines: usize) -> String {
    use glomer_test::internal::report::{diagram::Diagram, failure::shown};
    let diagram = tests.with_failure(|_, whole, smallest| {
        Diagram::of(shown(whole, smallest), 100)
            .in_lines(lines, &"".into())
            .to_string()
    });
    diagram.unwrap()
}
