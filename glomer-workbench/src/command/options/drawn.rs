//! The options that each seed of a search draws, and that a replay takes from its schedule.

use super::{DeliveryOrder, LatencyDist, TestOptions};
use crate::drivers::SearchSettings;
use crate::faults::plan::Plan;
use crate::faults::schedule::Schedule;
use crate::internal::ScheduleExt;
use crate::outcome::draw::draw;

impl TestOptions {
    /// Returns the plan with the settings that its seed draws in a search, and notes these settings.
    pub(in crate::command) fn draw(&mut self, case: &Plan) -> Plan {
        // In real time, each run has a verdict of its own, and a long latency could fail correct nodes.
        let is_given = |name: &str| {
            self.is_given(&format!("--{name}")) || name == "latency" && !self.is_virtual()
        };
        let (plan, drawn) = draw(case, is_given, case.seed);
        self.nemesis = vec![plan.faults.clone()];
        (self.p_loss, self.p_duplicate) = (plan.p_loss, plan.p_duplicate);
        self.drawn = drawn;
        plan
    }

    /// Returns what a seed of a search drew, as options and their values. Shrinking may have left fewer
    /// `clients`.
    pub(in crate::command) fn drawn_by_search(&self, clients: usize) -> Vec<(String, String)> {
        let word = |(name, value): &(&str, String)| match *name {
            "concurrency" => (format!("--{name}"), clients.to_string()),
            _ => (format!("--{name}"), value.clone()),
        };
        self.drawn.0.iter().map(word).collect()
    }

    /// Takes the latency that the run of a schedule drew, unless the user set one. Returns its mean in ms.
    pub(in crate::command) fn use_recorded_latency(&mut self, schedule: &Schedule) -> Option<f64> {
        let options = ["--latency", "--latency-dist", "--delivery"];
        let latency = SearchSettings::recorded_latency(schedule)?;
        if options.iter().any(|option| self.is_given(option)) {
            return None;
        }
        self.latency = latency.mean().as_millis() as f64;
        self.latency_dist = LatencyDist::Exponential;
        self.delivery = DeliveryOrder::OnTime;
        // The replay records them again.
        for option in options {
            self.arguments.add(option, schedule.recorded(option)?);
        }
        Some(self.latency)
    }
}
