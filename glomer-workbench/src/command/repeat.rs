//! Repeats a run to find out whether its seed gives the same run again.

use std::fs;
use std::io;
use std::path::Path;

use super::attempt::{CheckedRun, RunSetup};
use super::options::TestOptions;
use crate::drivers::node_names;
use crate::drivers::run::Timing;
use crate::faults::plan::Plan;
use crate::outcome::difference;

impl RunSetup<'_> {
    /// Repeats a run, and notes the first difference.
    pub(super) fn repeat(&self, attempt: &mut CheckedRun, logs: &Path) -> io::Result<()> {
        let Timing::Virtual { unrepeatable, .. } = &attempt.run.timing else {
            return Ok(());
        };
        if unrepeatable.is_some() {
            return Ok(());
        }
        // Nodes may use or print the path of their disk, so both runs have the same one.
        let (first, again) = (logs.with_extension("first"), logs.with_extension("again"));
        fs::rename(logs, &first)?;
        let plan = Plan {
            log_net_send: false,
            log_net_recv: false,
            ..attempt.plan.clone()
        };
        let options = TestOptions {
            states: false,
            ..attempt.options.clone()
        };
        let second = self.run(&options, plan, logs, None);
        if logs.exists() {
            fs::rename(logs, &again)?;
        }
        fs::rename(&first, logs)?;
        let second = second?;
        if self.fails_with_any_seed(&second) {
            return fs::remove_dir_all(again);
        }
        let nodes = node_names(&attempt.plan)?;
        // An early end kills nodes while they may still write.
        let are_cut: bool = second.problem.is_some();
        let found = difference::between(&attempt.run, &second)
            .or_else(|| difference::between_logs(&nodes, logs, &again, are_cut));
        fs::remove_dir_all(again)?;
        if let Some(difference) = found
            && let Timing::Virtual { unrepeatable, .. } = &mut attempt.run.timing
        {
            *unrepeatable = Some(format!(
                "a second run with this seed was different, so the nodes are not deterministic; \
                 {}. In other languages, look for std::random_device and the numbers of child \
                 processes. {difference}",
                difference::CAUSES
            ));
            let tested = &mut attempt.tested;
            tested.results.set_timing(&tested.run.timing);
        }
        Ok(())
    }
}
