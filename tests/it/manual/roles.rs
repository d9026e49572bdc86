//! The checks of docs/how-to/invariants.md that read the states of several roles.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Turn, secs};
use glomer_test::Test;

#[derive(Debug, Default)]
struct Orders {
    confirmed: BTreeSet<u64>,
}

#[derive(Debug, Default)]
struct Stock {
    reserved: BTreeSet<u64>,
    forgets: bool,
}

#[handler("generate", reply = "id")]
async fn generate(orders: &Shared<Orders>, cx: &Context) -> Result<u64, Error> {
    let id = cx.rpc("n1", Reserve {}).await?;
    orders.with(|orders| orders.confirmed.insert(id));
    Ok(id)
}

#[handler("reserve", reply = "id")]
fn reserve(stock: &mut Stock) -> u64 {
    let id = stock.reserved.len() as u64;
    stock.reserved.insert(id);
    id
}

/// The orders have no turn after this one.
#[every("5s")]
fn expire(stock: &mut Stock) {
    if stock.forgets {
        stock.reserved.clear();
    }
}

include!("code/roles.rs");

fn both_agree(states: &BTreeMap<&str, &dyn Any>) {
    let orders: &Orders = states["n0"].downcast_ref().unwrap();
    let stock: &Stock = states["n1"].downcast_ref().unwrap();
    assert_eq!(orders.confirmed, stock.reserved);
}

fn run(test: &Test, forgets: bool) -> glomer_test::Tests {
    test.clone().run_programs(|node| match node {
        0 => Program::of::<Orders>(),
        _ => Program::with(move |_| Stock {
            forgets,
            ..Stock::default()
        }),
    })
}

#[test]
fn checks_of_any_state_compare_roles() {
    let test = Test::new(glomer_test::workloads::UniqueIds)
        .nodes(2)
        .client_nodes(["n0"]);
    let test = test
        .time_limit(secs(1))
        .probes(false)
        .seeds([1])
        .eventually(both_agree);
    assert!(run(&test, true).refused().unwrap().run.unsettled.is_some());

    let test = test.always(confirmed_is_reserved);
    run(&test, false).assert_valid();
    let tests = run(&test, true);
    let violation = tests.refused().unwrap().run.violation.as_ref();
    assert_eq!(violation.unwrap().node, "n1");
}
