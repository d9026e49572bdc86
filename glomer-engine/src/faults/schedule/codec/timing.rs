//! The tagged value that says how a fault changes the timing of messages: `#glomer/timing {:tail-latency [0.05 300]}`.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;

use super::effects::{TARGET, probability, tagged};
use crate::faults::{Effect, limits};

pub(super) const TIMING: &str = "glomer/timing";
const ANY_ORDER: &str = "any-order?";
const TAIL_LATENCY: &str = "tail-latency";

/// The content of a value, with or without the tag.
#[derive(Default)]
pub(super) struct TimingValue {
    /// The value for the history.
    pub(super) target: Edn,
    /// See [`Script::shuffles_links`](crate::faults::script::Script::shuffles_links). Only version 11 has it here.
    pub(super) shuffles_links: bool,
    pub(super) tail_latency: Option<Effect>,
}

/// Adds the tag to the target of a fault whose effects need it.
pub(super) fn encode(target: Edn, effects: &[Effect]) -> Edn {
    let mut details = Vec::new();
    for effect in effects {
        if let Effect::TailLatency(p, max) = effect {
            let millis = Edn::from(max.as_millis() as u64);
            details.push((TAIL_LATENCY, Edn::vector([Edn::from(*p), millis])));
        }
    }
    tagged(TIMING, target, details)
}

pub(super) fn decode(value: &Edn) -> Result<TimingValue, String> {
    let entries = match value {
        Edn::Tagged(tag, entries) if tag == TIMING => entries.as_map(),
        _ => {
            return Ok(TimingValue {
                target: value.clone(),
                ..TimingValue::default()
            });
        }
    };
    let invalid = || {
        format!(
            "{value} is not a timing; use a map with :{TARGET}, :{ANY_ORDER} and true, or :{TAIL_LATENCY} and a \
             probability with the longest delay in ms, such as [0.05 300]"
        )
    };

    let mut timing = TimingValue::default();
    for (key, value) in entries.ok_or_else(invalid)? {
        match (key.name(), value, value.as_seq()) {
            (Some(TARGET), ..) => timing.target = value.clone(),
            (Some(ANY_ORDER), Edn::Bool(shuffles), _) => timing.shuffles_links = *shuffles,
            (Some(TAIL_LATENCY), _, Some([Edn::Float(p), Edn::Int(millis @ 0..)])) => {
                let max = limits::time(Duration::from_millis(*millis as u64))?;
                timing.tail_latency = Some(Effect::TailLatency(probability(*p)?, max));
            }
            _ => return Err(invalid()),
        }
    }
    Ok(timing)
}
