//! Writes the results, the schedule and the history of a run, for the command and for `Test`.

use std::fs;
use std::io::{self, Write};

use super::store::{RunDir, SCHEDULE};
use crate::drivers::spool;
use crate::edn::Edn;
use crate::history::Op;
use crate::outcome::results;
use crate::outcome::tested::Tested;

impl Tested {
    /// Writes these files to `dir`. The schedule gets the `arguments` of the command that replays it.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(crate) fn export(&self, dir: &RunDir, arguments: &[String]) -> io::Result<()> {
        let (run, map) = (&self.run, &self.results.map);
        dir.write("results.edn", &map.pretty(Edn::RESULTS_WIDTH))?;
        dir.write(results::FILE, &results::json(map)?)?;
        dir.write_with(SCHEDULE, |file| run.schedule.write_json(arguments, file))?;
        let spooled = spool::FILES.map(|name| dir.logs().join(name));
        if spooled.iter().all(|file| file.exists()) {
            for (file, name) in spooled.iter().zip(spool::FILES) {
                fs::rename(file, dir.path().join(name))?;
            }
        } else {
            let [edn, jsonl] = spool::FILES;
            let mut entries = run.history.0.iter().map(Op::to_edn);
            dir.write_with(edn, |file| {
                entries.try_for_each(|entry| writeln!(file, "{entry}"))
            })?;
            let mut entries = run.history.0.iter().map(Op::to_edn);
            dir.write_with(jsonl, |file| {
                entries.try_for_each(|entry| {
                    serde_json::to_writer(&mut *file, &entry)?;
                    writeln!(file)
                })
            })?;
        }
        Ok(())
    }
}
