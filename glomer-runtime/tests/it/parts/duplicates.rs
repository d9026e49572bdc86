//! A part that a node holds twice must never act as its twin without a word.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};

#[derive(Default)]
struct Bell {
    rings: u32,
}

#[handlers]
impl Bell {
    #[handler("ring", from = nodes)]
    fn ring(&mut self) {
        self.rings += 1;
    }

    /// Rings, and counts the rings of all nodes in lin-kv.
    async fn count(this: &Shared<Self>, cx: &Context) -> Result<u64, Error> {
        this.with(|this| this.rings += 1);
        let old: u64 = cx.lin_kv().read_or("count", 0).await?;
        cx.lin_kv().cas_or_create("count", old, old + 1).await?;
        Ok(old + 1)
    }
}

impl Bell {
    fn ring_n1(&self, cx: &Context, has_slip: bool) {
        let cx = if has_slip { cx.of(&self) } else { cx.of(self) };
        cx.send("n1", Ring {});
    }
}

#[derive(Default, Parts)]
struct House {
    #[part]
    front: Bell,
    #[part(prefix = "back")]
    back: Bell,
}

#[handler("visit")]
fn visit(house: &House, cx: &Context, has_slip: bool) {
    house.back.ring_n1(cx, has_slip);
}

fn only_the_back_bell_rings(has_slip: bool) {
    let mut cluster = Cluster::<House>::new(2).seed(1).tolerate_panics().start();
    let is_done = cluster.call("n0", Visit { has_slip }).is_ok();
    cluster.run_for(secs(1));
    let rings = cluster.state("n1", |house| (house.front.rings, house.back.rings));
    assert_eq!(rings, (0, u32::from(is_done)), "(front, back)");
    let has_remedy = cluster
        .log()
        .any(|entry| entry.2.text.contains("`cx.of(self)` without `&`"));
    assert_eq!((is_done, has_remedy), (!has_slip, has_slip));
}

#[test]
fn control_with_a_reference() {
    only_the_back_bell_rings(false);
}

#[test]
fn with_a_reference_to_a_reference() {
    only_the_back_bell_rings(true);
}

#[derive(Default, Parts)]
struct Tower {
    #[part(prefix = "east")]
    east: Bell,
    #[part(prefix = "west")]
    west: Bell,
}

#[handler("count_both", reply = "counts")]
async fn count_both(tower: &Shared<Tower>, cx: &Context) -> Result<[u64; 2], Error> {
    let east = tower.part(|tower| &tower.east, |tower| &mut tower.east);
    let west = tower.part(|tower| &tower.west, |tower| &mut tower.west);
    Ok([Bell::count(&east, cx).await?, Bell::count(&west, cx).await?])
}

#[test]
fn twins_do_not_share_a_key_of_a_service_silently() {
    let mut cluster = Cluster::<Tower>::new(1).seed(1).tolerate_panics().start();
    assert_eq!(cluster.call("n0", CountBoth {}), Ok([1, 2]));
    assert_eq!(cluster.call("n0", CountBoth {}), Ok([3, 4]));
    let log: Vec<_> = cluster.log().map(|entry| &entry.2.text).collect();
    let warning = r#"the part `east` and the part `west` both write the key "count" of lin-kv"#;
    assert!(log.len() == 1 && log[0].contains(warning), "{log:?}");
}

#[handler("visit_shared")]
async fn visit_shared(house: &Shared<House>, cx: &Context) {
    let back = house.part(|house| &house.back, |house| &mut house.back);
    cx.of(&back).send("n0", Ring {});
}

#[test]
#[should_panic = "`this.read(|this| cx.of(this))` for a `Shared`"]
fn a_shared_is_refused_as_a_part() {
    let _ = Cluster::<House>::new(1).start().call("n0", VisitShared {});
}
