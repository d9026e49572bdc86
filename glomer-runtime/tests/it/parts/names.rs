//! The names of parts: prefixes of messages and of the disk, and clashes.

use glomer_runtime::sim::{Cluster, ms, secs};
use glomer_runtime::{Node, prelude::*};
use serde_json::json;

use crate::support::{ask, feed, log, start};

/// A number on the disk, which nodes copy to each other.
#[derive(Default)]
pub(super) struct Register {
    value: u64,
}

#[handlers]
impl Register {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.value = cx.disk().load("value")?.unwrap_or(0);
        Ok(())
    }

    #[handler("write")]
    fn write(&mut self, cx: &Context, value: u64) {
        self.value = value;
        cx.disk().put("value", &value);
        cx.disk().append("history", &value);
    }

    #[handler("read", reply = "value")]
    async fn read(this: &Shared<Self>, cx: &Context) -> u64 {
        cx.sleep(ms(1)).await;
        this.read(|this| this.value)
    }

    #[every("1s")]
    fn note_length(&self, cx: &Context) {
        cx.disk().put("length", &cx.disk().range("history").end);
    }

    fn write_everywhere(&self, cx: &Context, value: u64) {
        cx.after(ms(1), Write { value });
        cx.peers().for_each(|peer| cx.send(peer, Write { value }));
    }

    async fn read_at(this: &Shared<Self>, cx: &Context, node: &str) -> Result<u64, Error> {
        // The service has a `write` of its own.
        cx.lin_kv()
            .write(this.read(|register| register.value), "asked")
            .await?;
        cx.rpc(node, Read {}).await
    }

    /// Another type may have the name of the context.
    fn name<'a>(&self, cx: &'a other::Context) -> &'a str {
        cx.0
    }
}

impl Register {
    /// Uses the context of its caller.
    pub(super) fn clear(&mut self, cx: &Context) {
        self.value = 0;
        cx.disk().put("value", &0);
    }
}

mod other {
    pub(super) struct Context(pub(super) &'static str);
}

#[derive(Default, Parts)]
struct Group {
    #[part(prefix = "inner")]
    register: Register,
}

#[handlers]
impl Group {}

#[derive(Default, Parts)]
struct Three {
    #[part(prefix = "left")]
    left: Register,
    #[part]
    plain: Register,
    #[part(prefix = "outer")]
    group: Group,
}

#[handler("set")]
fn set(state: &Three, cx: &Context, values: [u64; 3]) {
    state.left.write_everywhere(cx, values[0]);
    state.plain.write_everywhere(cx, values[1]);
    state.group.register.write_everywhere(cx, values[2]);
}

#[handler("fetch", reply = "values")]
async fn fetch(state: &Shared<Three>, cx: &Context) -> Result<[u64; 2], Error> {
    let left = state.part(|state| &state.left, |state| &mut state.left);
    let group: Shared<Group> = state.as_part();
    Ok([
        Register::read_at(&left, cx, "n1").await?,
        Register::read_at(&group.as_part(), cx, "n1").await?,
    ])
}

#[test]
fn each_prefix_has_its_own_messages_timers_rpcs_and_disk() {
    let mut cluster = Cluster::<Three>::new(2).start();
    cluster.call("n0", Set { values: [1, 2, 3] }).unwrap();
    cluster.run_for(secs(2));
    for node in ["n0", "n1"] {
        cluster.restart(node);
        let values = |state: &Three| {
            [&state.left, &state.plain, &state.group.register].map(|register| register.value)
        };
        assert_eq!(cluster.state(node, values), [1, 2, 3], "{node}");
        for (prefix, value) in [("left.", "1"), ("", "2"), ("outer.inner.", "3")] {
            let disk = cluster.disk(node);
            assert_eq!(disk.value(&format!("{prefix}value")), Some(value));
            assert_eq!(disk.value(&format!("{prefix}length")), Some("1"));
            assert_eq!(disk.range(&format!("{prefix}history")), 0..1);
        }
    }
    assert_eq!(cluster.call("n0", Fetch {}), Ok([1, 3]));
    assert_eq!(cluster.log().count(), 0);
}

#[test]
fn a_reply_has_the_prefix_of_its_request() {
    let node = &mut start::<Three>();
    for kind in ["outer.inner.write", "write", "left.write"] {
        let reply = ask(node, "c1", json!({"type": kind, "value": 1}));
        assert_eq!(reply["type"], format!("{kind}_ok"));
    }
}

#[test]
fn a_message_without_its_prefix_gets_the_type_that_the_node_handles() {
    let reply = ask(&mut start::<Group>(), "c1", json!({"type": "write"}));
    let text = reply["text"].as_str().unwrap();
    assert!(text.contains("handles it as `inner.write`"), "{text}");
}

#[test]
fn a_method_of_a_part_works_outside_of_a_node() {
    let cx = Context::mock("n1", ["n1", "n2"]);
    Register::default().write_everywhere(&cx, 7);
    assert_eq!(cx.sent()[0].body["type"], "write");
    assert_eq!(Register::default().name(&other::Context("a")), "a");
}

#[derive(Default, Parts)]
struct Twice {
    #[part]
    first: Register,
    #[part]
    second: Register,
}

#[test]
fn the_same_part_twice_needs_a_prefix() {
    let error = Node::<Twice>::new(0).unwrap_err().to_string();
    let way_out = "give the part `second` a prefix of its own: write `#[part(prefix = ";
    assert!(error.contains(way_out), "{error}");
}

// Clashes on the disk.

#[derive(Default, Parts)]
struct Owner {
    #[part]
    register: Register,
}

#[handler("put")]
fn put(_: &Owner, cx: &Context, key: String) {
    cx.disk().put(&key, &"of the owner");
}

#[handler("append")]
fn append(_: &Owner, cx: &Context, log: String) {
    cx.disk().append(&log, &"of the owner");
}

#[handler("clear")]
fn clear(owner: &mut Owner, cx: &Context) {
    owner.register.clear(cx);
}

/// Returns the first location in this file with this code.
fn location(code: &str) -> String {
    let mut lines = include_str!("names.rs").lines();
    let line = 1 + lines.position(|line| line.contains(code)).unwrap();
    format!("{}:{line}", file!())
}

#[test]
fn a_write_to_a_name_of_a_part_is_refused_with_both_locations() {
    let written = || {
        let mut node = start::<Owner>();
        ask(&mut node, "c1", json!({"type": "write", "value": 7}));
        node
    };
    let clashes = [
        (
            json!({"type": "put", "key": "value"}),
            ".put(\"value\", &value",
            ".put(&key",
        ),
        (
            json!({"type": "append", "log": "history"}),
            ".append(\"history",
            ".append(&log",
        ),
    ];
    for (request, part_code, owner_code) in clashes {
        let node = &mut written();
        assert_eq!(ask(node, "c1", request)["code"], Error::CRASH);
        let log = log(node);
        let part = format!("the part `register` writes it at {}", location(part_code));
        let owner = format!("Owner` writes it at {}", location(owner_code));
        assert!(log.contains(&part) && log.contains(&owner), "{log}");
        node.disk(|disk| {
            assert_eq!(
                (disk.value("value"), disk.range("history")),
                (Some("7"), 0..1)
            )
        });
    }
    let node = &mut written();
    // Keys and logs have separate names.
    let reply = ask(node, "c1", json!({"type": "put", "key": "history"}));
    assert_eq!(reply["type"], "put_ok");
}

#[test]
fn a_write_to_a_name_that_a_part_only_loaded_is_refused() {
    let node = &mut start::<Owner>();
    let reply = ask(node, "c1", json!({"type": "put", "key": "value"}));
    assert_eq!(reply["code"], Error::CRASH);
    let part = format!("the part `register` reads it at {}", location(".load("));
    assert!(log(node).contains(&part));
}

#[test]
fn a_method_that_uses_the_context_of_its_owner_is_refused_with_the_way_out() {
    let node = &mut start::<Owner>();
    feed(node, "c1", json!({"type": "write", "value": 7}));
    let reply = ask(node, "c1", json!({"type": "clear"}));
    assert_eq!(reply["code"], Error::CRASH);
    let log = log(node);
    assert!(
        log.contains("cx.of(self)") && log.contains("`#[handlers(sealed)]`"),
        "{log}"
    );
    node.disk(|disk| assert_eq!(disk.value("value"), Some("7")));
}

/// A part without a size, which only uses the disk.
#[derive(Default)]
struct Mark;

#[handlers]
impl Mark {
    #[handler("init")]
    fn init(&self, cx: &Context) {
        cx.disk().put("mark", &true);
    }
}

#[derive(Default, Parts)]
struct Siblings(#[part] Mark, #[part] Mark);

#[test]
#[should_panic = "two places use the key `mark` on the disk: the part `0` writes it"]
fn two_parts_cannot_write_one_key() {
    Cluster::<Siblings>::new(1).start();
}

#[derive(Default, Parts)]
struct Apart(#[part(prefix = "a")] Mark, #[part(prefix = "b")] Mark);

#[handler("mark", message = MarkAgain)]
fn mark(state: &Apart, cx: &Context) {
    state.1.init(cx);
}

#[test]
fn parts_without_a_size_keep_their_prefixes_or_refuse_the_call() {
    let node = &mut start::<Apart>();
    node.disk(|disk| {
        assert_eq!(
            [disk.value("a.mark"), disk.value("b.mark")],
            [Some("true"); 2]
        )
    });
    assert_eq!(
        ask(node, "c1", json!({"type": "mark"}))["code"],
        Error::CRASH
    );
    assert!(log(node).contains("have no size"));
}
