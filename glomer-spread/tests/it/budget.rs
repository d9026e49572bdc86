//! Tests cost and speed without faults, in virtual time, with the workload and the sizes of
//! Maelstrom's broadcast challenges.

use glomer_runtime::sim::{Latency, ms, secs};
use glomer_spread_support::cost::Cost;
use glomer_spread_support::{Figures, measure};

/// Returns the means over a few runs, and the longest latency of all.
fn figures(nodes: usize, rate: f64, latency: Latency, time: u64) -> Figures {
    const SEEDS: u64 = 5;
    let mut sum = Figures::default();
    for seed in 0..SEEDS {
        let one = measure(nodes, rate, latency, seed, secs(time));
        sum.per_op += one.per_op / SEEDS as f64;
        sum.bytes_per_op += one.bytes_per_op / SEEDS as f64;
        sum.median += one.median / SEEDS as f64;
        sum.stable += one.stable / SEEDS as f64;
        sum.max = sum.max.max(one.max);
    }
    println!("{nodes} nodes, rate {rate}, latency {latency}: {sum}");
    sum
}

#[test]
fn without_latency_a_value_costs_one_message_per_node() {
    let figures = figures(5, 10.0, Latency::default(), 20);
    assert!(figures.per_op <= 2.2, "{figures}");
    assert_eq!(figures.max, 0.0, "{figures}");
}

#[test]
fn with_latency_and_load_a_hub_sends_values_in_batches() {
    let figures = figures(25, 100.0, Latency::constant(ms(100)), 20);
    assert!(figures.per_op <= 2.0, "{figures}");
    assert!(figures.stable <= 260.0, "{figures}");
    assert!(figures.max <= 350.0, "{figures}");
}

#[test]
fn with_low_load_a_value_arrives_after_the_latency_of_one_link() {
    let figures = figures(25, 1.0, Latency::constant(ms(100)), 100);
    assert!(figures.median <= 100.1, "{figures}");
    assert!(figures.max <= 350.0, "{figures}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn reordered_messages_cost_few_additional_messages() {
        let figures = figures(25, 100.0, Latency::exponential(ms(100)), 20);
        assert!(figures.per_op <= 4.0, "{figures}");
        assert!(figures.stable <= 500.0, "{figures}");
    }

    /// The documentation contains the current results of
    /// `cargo bench --manifest-path benches/Cargo.toml --bench spread`.
    #[test]
    #[ignore = "slow"]
    fn the_table_in_the_documentation_has_the_measured_figures() {
        let table = include_str!("../../DESIGN.md");
        for (nodes, rate) in [(5, 50.0), (25, 5.0), (25, 1_000.0), (1_000, 50.0)] {
            let row = Cost::measure(nodes, rate).row();
            assert!(table.contains(&row), "not in the table:\n{row}");
        }
    }
}
