//! Methods as handlers, and states that consist of parts.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::Duration;

use glomer_runtime::sim::{Cluster, ms, secs};
use glomer_runtime::{Node, Part, prelude::*};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::support::{ask, log, start};

#[derive(Debug, Default)]
struct Counter {
    total: u64,
    ticks: u64,
}

#[handlers]
impl Counter {
    #[handler("add")]
    fn add(&mut self, amount: u64) {
        self.total += amount;
    }

    #[handler("total", reply = "total")]
    fn total(&self) -> u64 {
        self.total
    }

    #[handler("reach", reply = "total")]
    async fn reach(this: &Shared<Self>, goal: u64) -> u64 {
        let reached = |this: &mut Self| (this.total >= goal).then_some(this.total);
        this.until(reached).await
    }

    #[handler("whoami", reply = "name")]
    fn whoami(cx: &Context) -> &str {
        cx.node_id()
    }

    #[every("1s")]
    fn tick(&mut self) {
        self.ticks += 1;
    }

    #[cfg(any())]
    #[handler("add")]
    fn add(&mut self, missing: Missing) {}
}

#[handler("reset")]
fn reset(counter: &mut Counter) {
    counter.total = 0;
}

/// Checks the functions of `Counter` in a node, wherever the counter is.
fn counts<S: Default + 'static>(counter: fn(&S) -> &Counter) {
    let mut cluster = Cluster::<S>::new(1).start();
    let waiting = cluster.invoke("n0", Reach { goal: 5 });
    cluster.call("n0", Add { amount: 2 }).unwrap();
    cluster.call("n0", Add { amount: 4 }).unwrap();
    assert_eq!(cluster.wait(waiting), Ok(6));
    assert_eq!(cluster.call("n0", Total {}), Ok(6));
    assert_eq!(cluster.call("n0", Whoami {}).unwrap(), "n0");
    cluster.call("n0", Reset {}).unwrap();
    cluster.run_for(ms(3500));
    let seen = cluster.state("n0", |state| (counter(state).total, counter(state).ticks));
    assert_eq!(seen, (0, 3));
}

#[test]
fn methods_are_the_handlers_of_their_type() {
    counts::<Counter>(|counter| counter);
    let text = start::<Counter>().state_text();
    assert_eq!(text.unwrap(), "Counter { total: 0, ticks: 0 }");
}

#[derive(Debug, Default, Parts)]
struct Wrapper<P>(#[part] P);

#[handlers]
impl<P: Part> Wrapper<P> {}

#[derive(Debug, Default, Parts)]
struct Nested {
    #[part]
    wrapper: Wrapper<Counter>,
}

#[test]
fn a_node_has_the_functions_of_the_parts_of_its_parts() {
    counts::<Nested>(|nested| &nested.wrapper.0);
    let mut node = start::<Nested>();
    let text = "Nested { wrapper: Wrapper(Counter { total: 0, ticks: 0 }) }";
    assert_eq!(node.state_text().unwrap(), text);
    node.warn_of_other_states();
    let warnings = log(&mut node);
    assert!(warnings.contains("methods::Steps"), "{warnings}");
    assert!(!warnings.contains("methods::Counter`"), "{warnings}");
}

#[test]
fn a_generic_state_that_would_lack_its_parts_is_refused() {
    let error = Node::<Wrapper<Counter>>::new(0).unwrap_err().to_string();
    assert!(error.contains("make it a `#[part]`"), "{error}");
}

#[handler("nothing")]
fn nothing(_: &Wrapper<Steps>) {}

#[test]
fn a_generic_state_with_free_handlers_gets_a_warning() {
    let warnings = log(&mut Node::<Wrapper<Steps>>::new(0).unwrap());
    assert!(warnings.contains("make it a `#[part]`"), "{warnings}");
}

mod renamed {
    use glomer_runtime as glomer;

    #[derive(Default)]
    pub(super) struct Spelled;

    #[glomer::handlers(crate = glomer)]
    impl Spelled {
        #[glomer::handler("by_path")]
        fn by_path(&self) {}

        #[cfg_attr(test, glomer::prelude::handler("enabled", reply = "value"))]
        fn enabled(&self) -> u64 {
            self.disabled()
        }

        #[cfg_attr(not(test), inline, handler("disabled", reply = "value"))]
        fn disabled(&self) -> u64 {
            7
        }
    }
}

#[test]
fn the_attribute_of_a_method_may_have_a_path_or_a_condition() {
    let node = &mut start::<renamed::Spelled>();
    let mut reply = |kind| ask(node, "c1", json!({"type": kind}));
    assert_eq!(reply("by_path")["type"], "by_path_ok");
    assert_eq!(reply("enabled")["value"], 7);
    assert_eq!(reply("disabled")["code"], Error::NOT_SUPPORTED);
}

// Generic methods.

trait Schema {
    type Key: Ord + Clone + Debug + Serialize + DeserializeOwned;
}

struct Names;

impl Schema for Names {
    type Key = String;
}

struct Store<S: Schema, V>(BTreeMap<S::Key, V>);

#[handlers]
impl<S: Schema, V> Store<S, V>
where
    V: Clone + Serialize + DeserializeOwned + 'static,
{
    #[handler("put")]
    fn put(&mut self, key: S::Key, #[serde(rename = "v")] value: V) {
        self.0.insert(key, value);
    }

    #[handler("get", reply = "value")]
    fn get(&self, key: S::Key) -> Result<&V, Error> {
        let value = self.0.get(&key);
        value.ok_or_else(|| Error::key_does_not_exist(format!("{key:?}")))
    }

    #[handler("fetch")]
    async fn fetch(this: &Shared<Self>, cx: &Context, key: S::Key) -> Result<(), Error> {
        let value = cx.rpc("n0", Get::<S, V>::new(key.clone())).await?;
        this.with(|this| this.0.insert(key, value));
        Ok(())
    }

    #[handler("merge", reply = "len")]
    fn merge(&mut self, Body(values): Body<BTreeMap<String, Option<S::Key>>>) -> usize {
        values.len()
    }

    #[handler("len", reply = "len")]
    fn len(&self) -> usize {
        self.0.len()
    }
}

#[derive(Parts)]
struct Database {
    #[part]
    store: Store<Names, Vec<u8>>,
}

impl Default for Database {
    fn default() -> Self {
        let store = Store(BTreeMap::new());
        Self { store }
    }
}

#[test]
fn generic_methods_have_generic_messages() {
    let mut cluster = Cluster::<Database>::new(2).start();
    let key = || "a".to_owned();
    let put = Put::<Names, _> {
        key: key(),
        value: vec![7_u8],
    };
    assert_eq!(format!("{put:?}"), r#"Put { key: "a", value: [7] }"#);
    assert_eq!(json!(put.clone()), json!({"key": "a", "v": [7]}));
    cluster.call("n0", put).unwrap();
    let get = || Get::<Names, Vec<u8>>::new(key());
    let missing = cluster.call("n1", get()).unwrap_err();
    assert_eq!(missing.code(), Error::KEY_DOES_NOT_EXIST);
    cluster.call("n1", Fetch::<Names> { key: key() }).unwrap();
    assert_eq!(cluster.call("n1", get()), Ok(vec![7]));
    assert_eq!(cluster.call("n1", Len {}), Ok(1));
    assert_eq!(json!(Merge::<Names>(BTreeMap::new())), json!({}));
}

// Init.

/// A part whose `init` waits, and fails as often as the request says.
#[derive(Default)]
struct Steps {
    attempts: u32,
}

#[handlers]
impl Steps {
    #[handler("init")]
    async fn init(this: &Shared<Self>, cx: &Context, failures: Option<u32>) -> Result<(), Error> {
        cx.sleep(ms(10)).await;
        cx.log("steps");
        this.with(|this| this.attempts += 1);
        if this.read(|this| this.attempts) <= failures.unwrap_or(0) {
            return Err(Error::abort("not yet"));
        }
        Ok(())
    }
}

#[derive(Default)]
struct First;

#[handlers]
impl First {
    #[handler("init")]
    fn init(&self, cx: &Context) {
        cx.log("first");
    }
}

#[derive(Default, Parts)]
struct Starting {
    #[part]
    first: First,
    #[part]
    steps: Steps,
}

#[handlers]
impl Starting {
    #[handler("init")]
    fn init(&self, cx: &Context, failures: u32) {
        cx.log(format!("owner after {} of {failures}", self.steps.attempts));
    }
}

#[test]
fn parts_start_in_order_before_their_owner_and_a_failed_init_resumes() {
    let mut node = Node::<Starting>::new(0).unwrap();
    let mut init = |at: Duration, id: u64| {
        let body = json!({"type": "init", "msg_id": id, "node_id": "n1", "node_ids": ["n1"], "failures": 1});
        let line = json!({"src": "c1", "dest": "n1", "body": body}).to_string();
        node.handle(at, line.as_bytes());
        assert!(node.take_output().is_empty());
        node.tick(at + ms(10));
        let replies = crate::support::bodies(&mut node);
        let [reply] = &replies[..] else {
            panic!("{replies:?}");
        };
        assert_eq!(reply["in_reply_to"], id);
        let records = node.take_log().into_iter();
        let texts: Vec<String> = records.map(|record| record.text.to_string()).collect();
        (reply["type"].clone(), texts.join(", "))
    };
    assert_eq!(init(secs(0), 1), (json!("error"), "first, steps".into()));
    let done = (json!("init_ok"), "steps, owner after 2 of 1".into());
    assert_eq!(init(secs(1), 2), done);
}

// Reactions.

#[derive(Default, Parts)]
struct Watcher {
    #[part(on_change = Self::note)]
    counter: Counter,
    seen: Vec<(u64, u64)>,
}

#[handlers]
impl Watcher {
    fn note(&mut self, cx: &Context) {
        assert_ne!(self.counter.total, 13, "unlucky");
        assert_eq!(cx.sender(), cx.node_id());
        self.seen.push((self.counter.total, self.counter.ticks));
    }

    #[handler("double")]
    async fn double(this: &Shared<Self>, cx: &Context) {
        cx.sleep(ms(1)).await;
        let counter = this.part(|this| &this.counter, |this| &mut this.counter);
        counter.with(|counter| counter.total *= 2);
        assert!(format!("{counter:?}").starts_with("Counter { total: "));
    }

    #[handler("noticed")]
    async fn noticed(this: &Shared<Self>) {
        this.until(|this| this.seen.contains(&(4, 1)).then_some(()))
            .await;
    }
}

#[test]
fn the_owner_reacts_once_to_each_step_that_may_have_changed_a_part() {
    let mut cluster = Cluster::<Watcher>::new(1).start();
    cluster.call("n0", Add { amount: 2 }).unwrap();
    cluster.call("n0", Total {}).unwrap();
    cluster.call("n0", Double {}).unwrap();
    cluster.run_for(ms(500));
    assert_eq!(
        cluster.state("n0", |state| state.seen.clone()),
        [(2, 0), (4, 0)]
    );
    // The timer of the part causes a reaction, which wakes the handler.
    assert_eq!(cluster.call("n0", Noticed {}), Ok(()));
}

#[test]
fn a_reaction_that_panics_fails_the_request() {
    let mut node = start::<Watcher>();
    let reply = ask(&mut node, "c1", json!({"type": "add", "amount": 13}));
    assert_eq!(reply["code"], Error::CRASH);
    let reply: Value = ask(&mut node, "c1", json!({"type": "total"}));
    assert_eq!(reply["total"], 13);
}

#[derive(Default, Parts)]
struct Unlucky {
    #[part(on_change = Self::stumble)]
    counter: Counter,
}

#[handlers]
impl Unlucky {
    fn stumble(&mut self, _: &Context) {
        panic!("unlucky");
    }
}

#[derive(Default, Parts)]
struct AtOnce(#[part] Unlucky);

#[handler("init")]
fn store_at_once(_: &mut AtOnce, cx: &Context) {
    cx.disk().put("started", &true);
}

#[derive(Default, Parts)]
struct InTask(#[part] Unlucky);

#[handler("init")]
async fn store_in_task(state: &Shared<InTask>, cx: &Context) {
    state.with(|_| cx.disk().put("started", &true));
}

#[test]
fn a_reaction_that_panics_after_init_does_not_undo_init() {
    fn check<S: Default + 'static>() {
        let mut node = start::<S>();
        assert!(log(&mut node).contains("after `init` panicked"));
        assert_eq!(
            node.disk(|disk| disk.value("started").is_some()),
            Some(true)
        );
    }
    check::<AtOnce>();
    check::<InTask>();
}

// Misuse.

#[derive(Default)]
struct Unmarked;

#[handler("idle")]
fn idle(_: &Unmarked) {}

#[test]
fn a_node_without_a_part_names_the_attributes_that_add_it() {
    let way_out = "write `#[part]` on it and `#[derive(Parts)]` on its struct";
    let node = &mut start::<Unmarked>();
    let mut text = |kind| ask(node, "n2", json!({"type": kind}))["text"].to_string();
    for (kind, part) in [("reach", "Counter"), ("fetch", "Store")] {
        let text = text(kind);
        let hint = format!("a field of the type `{part}`, {way_out}");
        assert!(text.contains(&hint), "{text}");
    }
    assert!(!text("reset").contains("#[part]"));
    let error = Node::<(Counter,)>::new(0).unwrap_err().to_string();
    assert!(error.contains(way_out), "{error}");
}

#[derive(Default, Parts)]
struct Twice {
    #[part]
    left: Counter,
    #[part]
    right: Wrapper<Counter>,
}

#[test]
fn two_handlers_for_one_type_are_refused_with_both_locations() {
    let error = Node::<Twice>::new(0).unwrap_err().to_string();
    let mut lines = include_str!("methods.rs").lines();
    let line = 1 + lines
        .position(|line| line.contains("handler(\"add\")"))
        .unwrap();
    for path in ["left", "right.0"] {
        let location = format!("methods.rs:{line}, in the part `{path}`");
        assert!(error.contains(&location), "{error}");
    }
}
