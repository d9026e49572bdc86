//! `Spread` with awkward values, as a part and in a plain field.

use std::collections::BTreeSet;

use glomer_runtime::sim::check;
use glomer_runtime::{Disk, prelude::*};
use glomer_spread::{News, Spread};

use super::values::{Awkward, Id, burn_fuse};
use super::{agreed, is_down, names_a_cause, run};

type Item = (Id, Awkward);

#[derive(Debug, Default, Parts)]
struct Sets {
    #[part(prefix = "part")]
    part: Spread<Item>,
    plain: Spread<Item>,
}

#[handler("init")]
fn init(sets: &mut Sets, cx: &Context) -> Result<(), Error> {
    sets.part.start_on_disk(cx)?;
    sets.plain.start_on_disk(cx)
}

#[handler("spread", from = nodes)]
fn hear(sets: &mut Sets, cx: &Context, Body(news): Body<News<Item>>) {
    sets.plain.receive(cx, news);
}

#[handler("insert")]
fn insert(sets: &mut Sets, cx: &Context, id: u64, number: u64) {
    let item = (Id(id), Awkward::new(number));
    if id.is_multiple_of(2) {
        sets.part.insert(cx, item);
    } else {
        sets.plain.insert(cx, item);
    }
    burn_fuse();
}

fn items(sets: &Sets) -> BTreeSet<Item> {
    sets.part.iter().chain(sets.plain.iter()).cloned().collect()
}

fn loses_nothing(seed: u64) {
    let mut acknowledged = Vec::new();
    let mut cluster = run::<Sets>(seed, |cluster, node, id, rng| {
        let number = rng.next_u64();
        // The client repeats a request that failed.
        for _ in 0..2 {
            let records = cluster.log().len();
            if cluster.call(node, Insert { id, number }).is_ok() {
                return acknowledged.push((Id(id), Awkward::new(number)));
            }
            if is_down(cluster, node) {
                return;
            }
            let mut log = cluster.log().skip(records);
            assert!(
                log.any(|(_, _, record)| names_a_cause(&record.text)),
                "{id} has no cause"
            );
        }
    });
    let items = agreed(&mut cluster, items);
    assert!(!acknowledged.is_empty());
    for item in &acknowledged {
        let found: Vec<_> = items.iter().filter(|other| other.0 == item.0).collect();
        assert_eq!(found, [&Disk::reload(item).unwrap()]);
    }
}

#[test]
fn spread_loses_nothing() {
    check(0..30, loses_nothing);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn spread_loses_nothing() {
        check(30..1000, loses_nothing);
    }
}
