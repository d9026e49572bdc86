//! The options that each seed of a swarm draws.

use clap::ValueEnum;
use glomer_runtime::Rng;

use super::{LatencyDist, TestOptions};
use crate::faults::{Duplicate, Fault, Loss};

/// Separates the random numbers that choose the options of a swarm from those of its runs.
const SWARM: u64 = 0x5357_4152_4d00_0000;

impl TestOptions {
    /// Returns the options of a run with this seed. With `--swarm`, each seed draws its own options
    /// within the limits of these (Groce et al., Swarm Testing, 2012).
    ///
    /// # Errors
    /// If the names of the nodes cannot be read.
    pub fn of_seed(&self, seed: u64) -> Result<TestOptions, String> {
        let mut options = self.clone();
        if !self.swarm {
            return Ok(options);
        }
        let rng = Rng::seeded(seed ^ SWARM);
        let most = self.nodes()?;
        let count = rng.range(1..most.len() as u64 + 1) as usize;
        options.nodes = most[..count].to_vec();
        (options.node_count, options.nodes_file) = (None, None);
        options.node.clear();
        options.nemesis.retain(|_| rng.chance(0.5));
        // Without its fault, a probability would apply during the whole run.
        let is_left_out = |name: &str| {
            let [given, drawn] = [&self.nemesis, &options.nemesis]
                .map(|faults| faults.iter().any(|it| it.name() == name));
            given && !drawn
        };
        options.p_loss = self.p_loss.filter(|_| !is_left_out(Loss.name()));
        options.p_duplicate = self.p_duplicate.filter(|_| !is_left_out(Duplicate.name()));
        // From a tenth of the limit to the limit, evenly on a logarithmic scale.
        options.rate = self.rate * 0.1_f64.powf(rng.unit());
        options.nemesis_interval = self.nemesis_interval * 0.1_f64.powf(rng.unit());
        options.latency = rng.below(self.latency as u64 + 1) as f64;
        let all = LatencyDist::value_variants();
        options.latency_dist = *rng.choose(all).unwrap_or(&self.latency_dist);
        Ok(options)
    }

    /// Describes the options that [`of_seed`](TestOptions::of_seed) draws.
    pub fn drawn(&self) -> String {
        let faults: Vec<&str> = self.nemesis.iter().map(|fault| fault.name()).collect();
        let faults = match faults.as_slice() {
            [] => "no faults".to_owned(),
            faults => format!("{} every {:.1} s", faults.join(", "), self.nemesis_interval),
        };
        format!(
            "nodes {}, rate {:.1}, latency {} ms {}, {faults}",
            self.nodes.join(" "),
            self.rate,
            self.latency,
            format!("{:?}", self.latency_dist).to_lowercase()
        )
    }

    /// Returns the options that [`of_seed`](TestOptions::of_seed) draws, as names and values.
    pub(in crate::command) fn drawn_words(&self) -> Vec<(String, String)> {
        let dist = format!("{:?}", self.latency_dist).to_lowercase();
        let mut words = vec![
            ("--nodes", self.nodes.join(",")),
            ("--rate", self.rate.to_string()),
            ("--latency", self.latency.to_string()),
            ("--latency-dist", dist),
            ("--nemesis-interval", self.nemesis_interval.to_string()),
        ];
        if !self.nemesis.is_empty() {
            let faults: Vec<&str> = self.nemesis.iter().map(|fault| fault.name()).collect();
            words.push(("--nemesis", faults.join(",")));
        }
        let named = |(name, value): (&str, String)| (name.to_owned(), value);
        words.into_iter().map(named).collect()
    }
}
