//! The disk refuses values that the node could not load again.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use glomer_runtime::{Context, Disk};
use serde::Serialize;
use serde_json::{Value, json};

#[track_caller]
fn assert_refused(value: impl Serialize, why: &str) {
    let error = Disk::check(&value).unwrap_err();
    assert!(error.text().contains(why), "{error}");
    let cx = Context::mock("n1", ["n1"]);
    let disk = cx.disk();
    assert!(catch_unwind(AssertUnwindSafe(|| disk.put("key", &value))).is_err());
    assert!(catch_unwind(AssertUnwindSafe(|| disk.append("log", &value))).is_err());
    assert_eq!(
        (disk.load::<Value>("key"), disk.range("log")),
        (Ok(None), 0..0)
    );
}

#[test]
fn the_disk_accepts_exactly_the_depth_that_it_loads() {
    let nested = |depth| {
        (0..depth).fold(json!("[{\"\\"), |inner, level| match level % 2 {
            0 => json!([inner]),
            _ => json!({"[": inner}),
        })
    };
    let cx = Context::mock("n1", ["n1"]);
    cx.disk().put("key", &nested(127));
    assert_eq!(cx.disk().load("key"), Ok(Some(nested(127))));
    assert!(serde_json::from_str::<Value>(&nested(128).to_string()).is_err());
    assert_refused(nested(128), "more than 127");
    assert_eq!(Disk::check(&vec![[0]; 500]), Ok(()));
}

#[test]
fn the_disk_refuses_numbers_that_are_not_finite() {
    #[derive(Serialize)]
    enum Shape {
        Newtype(f64),
        Tuple(u8, f32),
        Struct { ratio: Option<f64> },
    }
    assert_refused(f64::INFINITY, "inf");
    assert_refused([Shape::Newtype(f64::NAN)], "NaN");
    assert_refused(vec![Shape::Tuple(0, f32::NEG_INFINITY)], "-inf");
    let ratio = Some(f64::INFINITY);
    assert_refused(BTreeMap::from([(1, Shape::Struct { ratio })]), "inf");
    let finite = (Shape::Struct { ratio: None }, f64::MAX, u128::MAX);
    assert_eq!(Disk::check(&finite), Ok(()));
}

#[test]
fn the_disk_refuses_the_key_that_serde_json_misreads() {
    let value = json!({"$serde_json::private::RawValue": 5});
    assert!(serde_json::from_str::<Value>(&value.to_string()).is_err());
    assert_eq!(Disk::check(&value.to_string()), Ok(()));
    assert_refused(value, "reserves");
}
