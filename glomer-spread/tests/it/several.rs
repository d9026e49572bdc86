//! Several sets in one node, and an owner that panics.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use glomer_spread::Spread;
use serde::de::IgnoredAny;

#[derive(Default, Parts)]
struct State {
    #[part]
    numbers: Spread<u64>,
    #[part(prefix = "tags")]
    tags: Spread<String>,
    #[part(prefix = "doubles")]
    doubles: Spread<u64>,
    #[part(prefix = "squares")]
    squares: Spread<u64>,
}

#[handler("init")]
fn init(state: &mut State, cx: &Context) -> Result<(), Error> {
    state.numbers.start_on_disk(cx)?;
    state.tags.start_on_disk(cx)?;
    state.doubles.start_on_disk(cx)?;
    state.squares.start_on_disk(cx)?;

    // The step in `docs/upgrading.md` for a set that had a log with a custom name.
    for (_, (_, values)) in cx.disk().entries::<(IgnoredAny, Vec<u64>)>("squares", ..)? {
        for value in values {
            state.squares.insert(cx, value);
        }
    }
    Ok(())
}

/// Writes what `844cf0d6` stored for the log `squares`: a value of this node, and two of a peer.
#[handler("write_named_log")]
fn write_named_log(_: &State, cx: &Context) {
    cx.disk().put("squares version", &1);
    cx.disk().append("squares", &((), [1]));
    cx.disk().append("squares", &((1, 77, 0), [4, 9]));
}

#[test]
fn a_log_with_a_custom_name_moves_into_a_part() {
    let mut cluster = Cluster::<State>::new(2).start();
    cluster.call("n0", WriteNamedLog {}).unwrap();
    cluster.restart("n0");
    cluster.run_for(secs(5));
    for node in ["n0", "n1"] {
        cluster.restart(node);
        let squares = cluster.state(node, |state| format!("{:?}", state.squares));
        assert_eq!(squares, "{1, 4, 9}");
    }
}

#[handler("add")]
fn add(state: &mut State, cx: &Context, value: u64, panics: bool) {
    state.numbers.insert(cx, value);
    state.tags.insert(cx, format!("#{value}"));
    state.doubles.insert(cx, 2 * value);
    state.squares.insert(cx, value * value);
    assert!(!panics, "a bug in the owner");
}

/// Restarts all nodes at once, and asserts that each set has its own value for 7.
fn assert_sets_survive(mut cluster: Cluster<State>) {
    cluster.run_for(secs(5));
    for node in ["n0", "n1", "n2"] {
        cluster.restart(node);
        let sets = |state: &State| {
            format!(
                "{:?}",
                (&state.numbers, &state.tags, &state.doubles, &state.squares)
            )
        };
        assert_eq!(cluster.state(node, sets), r##"({7}, {"#7"}, {14}, {49})"##);
    }
}

#[test]
fn each_set_has_its_own_messages_and_its_own_log() {
    let mut cluster = Cluster::<State>::new(3).start();
    let value = 7;
    let panics = false;
    cluster.call("n1", Add { value, panics }).unwrap();
    for log in ["spread", "tags.spread", "doubles.spread", "squares.spread"] {
        assert!(!cluster.disk("n1").range(log).is_empty(), "{log}");
    }
    assert_sets_survive(cluster);
}

#[test]
fn a_retry_after_a_panic_is_acknowledged_only_when_it_is_durable() {
    let mut cluster = Cluster::<State>::new(3).tolerate_panics().start();
    let add = |panics| Add { value: 7, panics };
    assert_eq!(
        cluster.call("n1", add(true)).unwrap_err().code(),
        Error::CRASH
    );
    // The node has ended.
    assert_eq!(
        cluster.call("n1", add(false)).unwrap_err().code(),
        Error::TIMEOUT
    );
    cluster.restart("n1");
    assert_eq!(cluster.call("n1", add(false)), Ok(()));
    assert_sets_survive(cluster);
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
struct Nest(Vec<Nest>);

#[derive(Default, Parts)]
struct Nests(#[part] Spread<Nest>);

#[handler("nest")]
fn add_nest(nests: &mut Nests, cx: &Context, depth: usize) {
    let nest = (1..depth).fold(Nest::default(), |inner, _| Nest(vec![inner]));
    nests.0.insert(cx, nest);
}

#[handler("init")]
fn store_nests(nests: &mut Nests, cx: &Context) -> Result<(), Error> {
    nests.0.start_on_disk(cx)
}

#[test]
fn a_value_that_is_too_deep_leaves_the_set_intact() {
    let mut cluster = Cluster::<Nests>::new(2).tolerate_panics().start();
    assert!(cluster.call("n0", AddNest { depth: 123 }).is_err());
    assert!(
        cluster
            .log()
            .any(|entry| entry.2.text.contains("more than 122"))
    );
    cluster.restart("n0");
    assert_eq!(cluster.call("n0", AddNest { depth: 122 }), Ok(()));
    cluster.run_for(secs(5));
    for node in ["n0", "n1"] {
        cluster.restart(node);
        assert_eq!(cluster.state(node, |nests| nests.0.len()), 1);
    }
}
