//! The options that each seed of a search draws.

use std::time::Duration;

use super::{DeliveryOrder, LatencyDist, NemesisTargets, TestOptions};
use crate::drivers::SearchSettings;

impl TestOptions {
    /// Returns the settings that a seed of a search draws.
    pub(super) fn settings_of(&self, seed: u64) -> SearchSettings {
        SearchSettings::of(seed, Duration::from_secs(self.time_limit))
    }

    /// Returns the options of a run with this seed in a search: the seed draws what the user did not
    /// give. The number of clients follows in the plan.
    pub(super) fn of_search(&self, seed: u64) -> TestOptions {
        let drawn = self.settings_of(seed);
        let mut options = self.clone();
        if !self.is_given("--rate") {
            options.rate = drawn.rate;
        }
        if self.draws_latency() {
            options.latency = drawn.latency.into();
            if !self.is_given("--latency-dist") {
                options.latency_dist = LatencyDist::Exponential;
            }
            if !self.is_given("--delivery") {
                options.delivery = DeliveryOrder::OnTime;
            }
        }
        if !self.is_given("--nemesis-interval") {
            options.nemesis_interval = drawn.nemesis_interval;
        }
        if drawn.keeps_majority && !self.is_given("--nemesis-targets") {
            options.nemesis_targets = NemesisTargets::Minority;
        }
        let faults = drawn.faults(&self.nemesis.iter().cloned().collect());
        options.nemesis = faults.iter().cloned().collect();
        options
    }

    /// Returns whether seeds draw the latency. In turn, long latencies would make messages wait without end.
    fn draws_latency(&self) -> bool {
        let in_turn = self.is_given("--delivery") && self.delivery == DeliveryOrder::InTurn;
        !in_turn && !self.is_given("--latency")
    }

    /// Returns what a seed of a search drew, as options and their values.
    pub(in crate::command) fn drawn_by_search(
        &self,
        clients: usize,
    ) -> Vec<(&'static str, String)> {
        let mut words = Vec::new();
        let mut add = |name: &'static str, value: String| {
            if !self.is_given(name) {
                words.push((name, value));
            }
        };
        if self.draws_latency() {
            add("--latency", self.latency.to_string());
            add("--latency-dist", "exponential".to_owned());
            add("--delivery", "on-time".to_owned());
        }
        add("--rate", self.rate.to_string());
        add("--concurrency", clients.to_string());
        if !self.nemesis.is_empty() {
            add("--nemesis-interval", self.nemesis_interval.to_string());
            if self.nemesis_targets == NemesisTargets::Minority {
                add("--nemesis-targets", "minority".to_owned());
            }
            let faults: Vec<&str> = self.nemesis.iter().map(|fault| fault.name()).collect();
            words.push(("--nemesis", faults.join(",")));
        }
        words
    }

    /// Describes what a seed of a search drew.
    pub(in crate::command) fn describe_search(&self, clients: usize) -> String {
        let drawn = self.drawn_by_search(clients);
        let value = |option: &str| {
            let found = drawn.iter().find(|(name, _)| *name == option);
            found.map(|(_, value)| value)
        };
        let interval = value("--nemesis-interval").map(|interval| format!(" every {interval} s"));
        let interval = interval.unwrap_or_default();
        let parts = [
            value("--latency").map(|latency| format!("latency {latency} ms")),
            value("--rate").map(|rate| format!("rate {rate}")),
            value("--concurrency").map(|clients| format!("{clients} clients")),
            value("--nemesis").map(|faults| format!("{faults}{interval}")),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        parts.join(", ")
    }
}
