//! Released programs may name all fields of a struct that is not `#[non_exhaustive]`, so it must not get
//! another field.

use glomer_runtime::sim::{Delivery, Latency, ms, secs};
use glomer_workbench::faults::Faults;
use glomer_workbench::faults::plan::Plan;
use glomer_workbench::workloads::{Echo, Setting};

#[test]
fn a_literal_of_a_plan_has_the_released_fields() {
    let default = Plan::new(Echo, 3);
    let literal = Plan {
        workload: default.workload.clone(),
        setting: Setting::new(3),
        seed: 0,
        interval: Some(ms(200)),
        time_limit: secs(60),
        latency: Latency::default(),
        delivery: Delivery::InTurn,
        disk_latency: Latency::exponential(ms(1)),
        faults: Faults::none(),
        nemesis_interval: secs(10),
        keeps_majority: false,
        p_loss: None,
        p_duplicate: None,
        recovery_time: secs(10),
        schedule: None,
        log_net_send: false,
        log_net_recv: false,
        history_limits: Default::default(),
        journal_limits: Default::default(),
    };
    assert_eq!(format!("{literal:?}"), format!("{default:?}"));
}
