//! A handler starts a task that uses the state.

use std::borrow::Cow;
use std::sync::{Arc, Mutex};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};
use serde_json::json;

use crate::support::{ask, log, start};

#[derive(Debug, Default)]
struct Sum(u64);

#[handlers]
impl Sum {
    #[handler("add_later")]
    fn add_later(&mut self, cx: &Context, amount: u64) {
        #![inline]
        cx.spawn_with(self, async move |this, cx| {
            cx.sleep(secs(1)).await;
            this.with(|sum| sum.0 += amount);
            cx.disk().put("amount", &amount);
        });
    }

    #[handler("double_twice")]
    async fn double_twice(this: &Shared<Self>, cx: &Context) {
        #![allow(unused_variables)]
        for _ in 0..2 {
            cx.spawn_with(this, async |this, _| this.with(|sum| sum.0 *= 2));
        }
    }

    #[handler("sum", reply = "sum", message = ReadSum)]
    fn sum(&self) -> u64 {
        self.0
    }

    #[handler("misuse")]
    fn misuse(&self, cx: &Context) {
        cx.spawn_with(&self.0, async |_, _| {});
    }
}

#[derive(Debug, Default, Parts)]
struct Sums {
    #[part(prefix = "left")]
    left: Sum,
    #[part(prefix = "right")]
    right: Sum,
}

#[handler("add_right")]
fn add_right(sums: &mut Sums, cx: &Context) {
    sums.right.add_later(cx, 5);
    cx.spawn_with(sums, add_left);
}

async fn add_left(sums: &Shared<Sums>, _: &Context) {
    sums.with(|sums| sums.left.0 += 1);
}

#[handler("add_to_each")]
async fn add_to_each(state: &Shared<Sums>, cx: &Context) {
    cx.spawn_with(state, async |sums, _| sums.with(|sums| sums.left.0 += 10));
    cx.spawn_with(state, add_left);

    let right = state.part(|sums| &sums.right, |sums| &mut sums.right);
    right.with(|state| {
        // The name of the handler's state has another type here, and `right` is borrowed.
        cx.spawn_with(state, async |sum, _| sum.with(|sum| sum.0 += 2));
        cx.spawn_with::<Sum>(&right, async |_, cx| cx.disk().put("amount", &3));
    });
}

#[handler("both", reply = "sums")]
fn both(sums: &Sums, cx: &Context) -> (u64, u64, Option<u64>) {
    let stored = cx.of(&sums.right).disk().load("amount").unwrap();
    (sums.left.0, sums.right.0, stored)
}

#[test]
fn the_task_changes_the_state_after_the_reply() {
    let mut cluster = Cluster::<Sum>::new(1).start();
    cluster.call("n0", AddLater { amount: 3 }).unwrap();
    assert_eq!(cluster.call("n0", ReadSum {}), Ok(0));
    cluster.run_for(secs(2));
    assert_eq!(cluster.call("n0", ReadSum {}), Ok(3));
}

#[test]
fn the_task_of_a_part_gets_that_part_and_its_context() {
    let mut cluster = Cluster::<Sums>::new(1).start();
    cluster.call("n0", AddRight {}).unwrap();
    cluster.run_for(secs(2));
    assert_eq!(cluster.call("n0", Both {}), Ok((1, 5, Some(5))));
}

/// A state without `#[handlers]`.
#[derive(Clone, Default)]
struct Plain(u64);

#[handler("add_boxed")]
fn add_boxed(state: &mut Box<Plain>, cx: &Context) {
    cx.spawn_with(state, async |state, _| state.with(|plain| plain.0 += 1));
}

#[handler("add_locked")]
fn add_locked(state: &Arc<Mutex<u64>>, cx: &Context) {
    cx.spawn_with(state, async |state, _| {
        state.read(|sum| *sum.lock().unwrap() += 1)
    });
}

#[test]
fn a_state_that_is_itself_a_pointer_is_inferred() {
    let mut cluster = Cluster::<Box<Plain>>::new(1).start();
    cluster.call("n0", AddBoxed {}).unwrap();
    assert_eq!(cluster.state("n0", |state| state.0), 1);

    let mut cluster = Cluster::<Arc<Mutex<u64>>>::new(1).start();
    cluster.call("n0", AddLocked {}).unwrap();
    assert_eq!(cluster.state("n0", |sum| *sum.lock().unwrap()), 1);
}

#[handler("add_to_box")]
fn add_to_box(state: &mut Box<Sum>, cx: &Context) {
    cx.spawn_with(state, async |state, _| state.with(|sum| sum.0 += 1));
}

#[handler("add_to_cow")]
fn add_to_cow(state: &mut Cow<'static, Plain>, cx: &Context) {
    cx.spawn_with(state, async |state, _| {
        state.with(|plain| plain.to_mut().0 += 1)
    });
}

#[handler("add_through_pointer")]
fn add_through_pointer(state: &Plain, cx: &Context) {
    let boxed = Box::new(state.clone());
    cx.spawn_with(&*boxed, async |state, _| state.with(|plain| plain.0 += 1));
}

#[test]
fn pointers_need_no_annotation() {
    let mut cluster = Cluster::<Box<Sum>>::new(1).start();
    cluster.call("n0", AddToBox {}).unwrap();
    assert_eq!(cluster.state("n0", |state| state.0), 1);

    let mut cluster = Cluster::<Cow<'static, Plain>>::new(1).start();
    cluster.call("n0", AddToCow {}).unwrap();
    assert_eq!(cluster.state("n0", |state| state.0), 1);

    let mut cluster = Cluster::<Plain>::new(1).start();
    cluster.call("n0", AddThroughPointer {}).unwrap();
    assert_eq!(cluster.state("n0", |state| state.0), 1);
}

#[test]
fn an_async_method_passes_its_shared_state() {
    let mut cluster = Cluster::<Sum>::new(1).start();
    cluster.call("n0", AddLater { amount: 3 }).unwrap();
    cluster.run_for(secs(2));
    cluster.call("n0", DoubleTwice {}).unwrap();
    assert_eq!(cluster.call("n0", ReadSum {}), Ok(12));
}

#[test]
fn an_async_function_passes_its_shared_state_or_a_part() {
    let mut cluster = Cluster::<Sums>::new(1).start();
    cluster.call("n0", AddToEach {}).unwrap();
    assert_eq!(cluster.call("n0", Both {}), Ok((11, 2, Some(3))));
}

#[test]
fn a_mock_runs_the_tasks_of_a_shared_state_even_if_their_output_is_inferred() {
    let cx = Context::mock("n1", ["n1"]);
    let sum = Shared::new(Sum(1));
    cx.spawn(std::future::pending());
    cx.spawn_with::<Sum>(&sum, async |sum, _| {
        sum.with(|sum| sum.0 += 1);
        std::future::pending().await
    });
    cx.run(cx.sleep(secs(1)));
    assert_eq!(sum.read(|sum| sum.0), 2);
}

#[test]
fn another_value_than_the_state_is_refused() {
    let mut node = start::<Sum>();
    ask(&mut node, "c1", json!({"type": "misuse"}));
    node.end();
    let log = log(&mut node);
    let expected = "`spawn_with` got a `u64`, which is neither the node's state nor a `#[part]`";
    assert!(log.contains(expected), "{log}");
}

#[test]
#[should_panic = "a mock has no state for a task of `spawn_with`"]
fn a_mock_says_that_it_cannot_run_the_task() {
    let cx = Context::mock("n1", ["n1"]);
    Sum(0).add_later(&cx, 1);
    cx.run(cx.sleep(secs(2)));
}
