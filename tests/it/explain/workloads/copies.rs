//! Explanations for requests that the network copied on their way to a service.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::faults::LateCopy;
use glomer_test::{Test, workloads};

use super::{plain_test, why};

/// Forwards all requests to `lin-kv`.
#[derive(Default)]
struct Proxy;

#[handler("read", reply = "value")]
async fn read(_: &Shared<Proxy>, cx: &Context, key: u64) -> Result<u64, Error> {
    cx.lin_kv().read(key).await
}

#[handler("write")]
async fn write(_: &Shared<Proxy>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    cx.lin_kv().write(key, value).await
}

#[handler("cas")]
async fn cas(_: &Shared<Proxy>, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    cx.lin_kv().cas(key, from, to).await
}

fn test() -> Test {
    plain_test(workloads::LinKv::default())
        .nodes(2)
        .concurrency(8)
        .rate(50.0)
        .latency(Latency::exponential(ms(50)))
        .p_duplicate(0.5)
        .time_limit(secs(10))
}

/// Only a small run allows the experiment that confirms a copy.
fn why_of_smallest(seed: u64) -> String {
    let tests = test().seeds([seed]).run::<Proxy>();
    let smallest = tests.smallest();
    smallest.map_or_else(String::new, |run| run.outcome.results.why.brief())
}

/// Keeps its registers to itself. The copies of its writes to `lin-kv` change nothing, or belong to no
/// operation.
#[derive(Default)]
struct Loner {
    values: BTreeMap<u64, u64>,
}

#[every(ms(100))]
async fn sign_of_life(_: &Shared<Loner>, cx: &Context) -> Result<(), Error> {
    cx.lin_kv().write(cx.node_id(), cx.now()).await
}

impl Loner {
    fn get(&self, key: u64) -> Result<u64, Error> {
        let value: Option<u64> = self.values.get(&key).copied();
        value.ok_or_else(|| Error::key_does_not_exist("nobody wrote it"))
    }
}

#[handler("read", reply = "value", message = ReadAlone)]
async fn read_alone(node: &Shared<Loner>, cx: &Context, key: u64) -> Result<u64, Error> {
    cx.lin_kv().write("was read", true).await?;
    node.with(|node| node.get(key))
}

#[handler("write", message = WriteAlone)]
fn write_alone(node: &mut Loner, key: u64, value: u64) {
    node.values.insert(key, value);
}

#[handler("cas", message = CasAlone)]
fn cas_alone(node: &mut Loner, key: u64, from: u64, to: u64) -> Result<(), Error> {
    if node.get(key)? != from {
        return Err(Error::precondition_failed("it has another value"));
    }
    write_alone(node, key, to);
    Ok(())
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn names_the_copy_that_a_service_handled() {
        let mut unseen = vec![
            "lin-kv applied both, with another change of the key in between.",
            "lin-kv refused the first, and applied the second.",
            " first got the error for the second.",
        ];
        let saw_all = (0..200).any(|seed| {
            let text: String = why_of_smallest(seed);
            unseen.retain(|effect| !text.contains(effect));
            unseen.is_empty()
        });
        assert!(saw_all, "{unseen:?}");
    }

    #[test]
    #[ignore = "slow"]
    fn the_smallest_run_names_the_copy() {
        for seed in 0..3 {
            let text: String = why_of_smallest(seed);
            assert!(
                text.contains(" to lin-kv twice, at "),
                "seed {seed}: {text}"
            );
        }
    }

    #[test]
    #[ignore = "slow"]
    fn copies_to_a_service_do_not_count_as_late_copies() {
        let test: Test = test().nemesis(LateCopy).nemesis_interval(secs(1));
        let tests = test.seeds([0]).shrink(Duration::ZERO).run::<Loner>();
        let evidence: String = tests.evidence();
        assert!(
            evidence.ends_with("`late-copy` had no effect"),
            "{evidence}"
        );
        assert!(tests.refused().is_some());
    }

    #[test]
    #[ignore = "slow"]
    fn does_not_name_a_copy_beside_another_mistake() {
        for seed in 0..5 {
            let text: String = why::<Loner>(test().seeds([seed]));
            assert!(text.contains("It ended at "), "seed {seed}: {text}");
            assert!(!text.contains("twice"), "seed {seed}: {text}");
        }
    }
}
