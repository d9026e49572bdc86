use glomer_runtime::Rng;
use glomer_test::edn::Edn;
use glomer_test::faults::{Aimed, Effect, Fault, Needs, Strike, plan::Plan};

#[derive(Debug)]
struct Drift;

impl Fault for Drift {
    fn name(&self) -> &str {
        "drift"
    }

    fn about(&self) -> &str {
        "each clock runs 5 % fast or slow"
    }

    fn needs(&self) -> Needs {
        Needs::VirtualTime
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let rate = || if rng.chance(0.5) { 1.05 } else { 0.95 };
        Strike::of_all_nodes(plan, |node| Effect::Rate(node, rate()))
    }

    fn end(&self, plan: &Plan) -> Strike {
        Strike {
            done: Some(Edn::kw("clocks-in-step")),
            ..Strike::of_all_nodes(plan, |node| Effect::Rate(node, 1.0))
        }
    }
}

fn with_lease_faults(test: Test) -> Test {
    let isolate = Aimed::isolate("leader", |node: &State| node.leads);
    test.nemesis((Drift, isolate))
        .nemesis_interval(Duration::from_secs(2))
}
