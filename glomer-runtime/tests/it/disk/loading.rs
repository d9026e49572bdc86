//! Loading all keys with a prefix.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::Cluster;

type Values = BTreeMap<String, u64>;

#[derive(Default)]
struct Shelf(Values);

#[handlers(sealed)]
impl Shelf {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        self.0 = cx.disk().load_prefix("item/")?;
        Ok(())
    }
}

#[derive(Default, Parts)]
struct Store {
    #[part(prefix = "a")]
    first: Shelf,
    #[part(prefix = "ab")]
    second: Shelf,
}

#[handler("fill", reply = "seen")]
fn fill(store: &Store, cx: &Context) -> [Values; 3] {
    let disks = [cx, cx.of(&store.first), cx.of(&store.second)].map(Context::disk);
    for (value, disk) in disks.iter().enumerate() {
        disk.put("item/x", &value);
    }
    disks.map(|disk| disk.load_prefix("").unwrap())
}

#[handler("put")]
fn put(_: &Store, cx: &Context, key: String) {
    cx.disk().put(&key, &1);
}

fn one(key: &str, value: u64) -> Values {
    [(key.to_owned(), value)].into()
}

#[test]
fn only_current_keys_with_the_prefix_are_loaded() {
    let cx = Context::mock("n1", ["n1"]);
    let disk = cx.disk();
    for key in ["k", "k/é", "k/gone", "k0"] {
        disk.put(key, &1);
    }
    disk.remove("k/gone");
    disk.append("k/log", &1);
    assert_eq!(disk.load_prefix("k/"), Ok(one("é", 1)));
    let error = disk.load_prefix::<String>("k/").unwrap_err();
    assert!(error.text().contains("`k/é`"), "{error}");
}

#[test]
fn each_part_sees_and_claims_only_its_own_keys() {
    let mut cluster = Cluster::<Store>::new(1).tolerate_panics().start();
    let seen = cluster.call("n0", Fill {}).unwrap();
    assert_eq!(seen, [0, 1, 2].map(|value| one("item/x", value)));
    cluster.restart("n0");
    assert_eq!(
        cluster.state("n0", |store| store.second.0.clone()),
        one("x", 2)
    );
    assert_eq!(cluster.log().count(), 0);
    let key = "a.item/x".to_owned();
    assert_eq!(cluster.call("n0", Put { key }).unwrap_err().code(), 13);
}

#[test]
fn keys_under_another_prefix_fail_the_start() {
    for (key, fails) in [("item/x", true), ("old.item/x", true), ("ab.item/x", false)] {
        let mut cluster = Cluster::<Store>::new(1).start();
        cluster.call("n0", Put { key: key.into() }).unwrap();
        let start = glomer_runtime::sim::catch_failure(|| cluster.restart("n0"));
        assert_eq!(
            start.is_err_and(|(text, _)| text.contains(key)),
            fails,
            "{key}"
        );
    }
}
