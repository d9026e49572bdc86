//! Stores and prints the failures of a long search at once, because a timeout or Ctrl-C may end it.

use std::path::PathBuf;

use glomer_runtime::sim::command_for;

use super::status::Status;
use super::stored_run;
use crate::report::Report;
use crate::search::Event;

/// Must get the first failure of each kind on the thread of the test, whose name its folder and its command have.
pub(super) struct EarlyReports<'a> {
    status: &'a Status,
    /// Whether the next folder needs a seed in its name, because another failure may have the test's own folder.
    needs_seed: bool,
    /// The folder of the last failure.
    dir: Option<PathBuf>,
}

impl EarlyReports<'_> {
    pub(super) fn new(status: &Status, is_shard: bool) -> EarlyReports<'_> {
        EarlyReports {
            status,
            needs_seed: is_shard,
            dir: None,
        }
    }

    pub(super) fn follow(&mut self, event: &Event<'_>) {
        match event {
            Event::NewKind { report, .. } => self.store(report),
            Event::Investigated(run) => {
                if let (Some(dir), Some(Ok(smallest))) = (&self.dir, &run.smallest) {
                    // At its end, the test stores this run again, and then reports an error.
                    let _ = stored_run::add_smallest(dir, smallest);
                }
            }
            _ => {}
        }
    }

    fn store(&mut self, report: &Report) {
        self.dir = stored_run::folder(self.needs_seed.then_some(report.seed));
        self.needs_seed = true;

        let way = stored_run::store(self.dir.as_deref(), |dir| {
            stored_run::write(dir, report, None)
        });
        self.status.print_now(&format!(
            "seed {}: {}\n{way}\nTo repeat this run: {}",
            report.seed,
            report.main_failure(),
            command_for(report.seed)
        ));
    }
}
