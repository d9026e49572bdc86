//! Chooses seeds whose runs end under a partition.
//!
//! Only such a run exposes a node that repairs its state only when new requests arrive.

use std::time::Duration;

use glomer_engine::faults::Effect;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::engine::Engine;
use glomer_engine::internal::separates;

/// Minimum duration of the last partition, so that clients change something on both sides.
const SHORTEST: Duration = Duration::from_secs(2);
/// Maximum number of seeds to try. About a quarter of them fits a plan with partitions.
const TRIES: u64 = 1_000;

/// Returns whether the nodes of this seed are split when the clients stop.
fn ends_split(plan: &Plan, seed: u64) -> bool {
    let faults = Engine::planned_strikes(Plan {
        seed,
        ..plan.clone()
    });
    faults.last().is_some_and(|(at, last)| {
        let nodes = plan.setting.nodes.len();
        let splits =
            |effect: &Effect| matches!(effect, Effect::Partition(grudge) if separates(grudge, nodes));
        *at + SHORTEST <= plan.time_limit && last.strike.effects.iter().any(splits)
    })
}

/// Returns the first seed from this one on that [ends split](ends_split); without partitions, this
/// one.
pub(super) fn next_split(plan: &Plan, from: u64) -> u64 {
    if plan.faults.iter().next().is_none() {
        return from;
    }
    let mut seeds = (0..TRIES).map(|offset| from.wrapping_add(offset));
    seeds.find(|seed| ends_split(plan, *seed)).unwrap_or(from)
}
