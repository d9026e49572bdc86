//! The client of a custom workload reads the fields of an error.

use std::collections::BTreeMap;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::{Test, prelude::*};

#[derive(Default)]
struct Auction;

#[handler("bid")]
fn bid(_: &Auction) -> Result<(), Error> {
    Err(Error::precondition_failed("too low").with_fields(BTreeMap::from([("price", 7)])))
}

#[derive(Clone, Debug, Default)]
struct Bids;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Bid,
}

impl Workload for Bids {
    const NAME: &'static str = "bids";
    const ABOUT: &'static str = "Clients learn the price from a refusal";
    type Op = Op;
    type Output = u64;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Bid)
    }

    async fn perform(_: &mut (), client: &Client, _: &Op) -> Result<u64, Error> {
        let refusal = client.call(Bid {}).await.unwrap_err();
        Ok(refusal.fields::<BTreeMap<String, u64>>()?["price"])
    }

    fn check(&self, history: &TypedHistory<Op, u64>) -> Verdict {
        Verdict::new(history.into_iter().all(|bid| bid.output() == Some(&7)))
    }
}

#[test]
fn a_client_reads_the_fields_of_an_error() {
    let test = Test::new(Bids).time_limit(secs(1)).seeds([1]);
    test.run::<Auction>().assert_valid();
}
