//! `schedule.json`: a schedule, and whether it is that of a smallest run.

use std::io;
use std::path::Path;

use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::open_schedule;

use super::folder::{SCHEDULE, SMALLEST};

/// The content of a `schedule.json`. Programs may name all fields of [`Schedule`], so it gets no new one.
#[derive(Debug)]
pub struct StoredSchedule {
    /// The schedule.
    pub schedule: Schedule,
    /// Whether shrinking found the schedule.
    pub is_shrunk: bool,
}

impl StoredSchedule {
    /// Reads a file of any version.
    ///
    /// # Errors
    /// As [`Schedule::open`].
    pub fn open(file: &Path) -> io::Result<StoredSchedule> {
        let (schedule, is_shrunk) = open_schedule(file)?;
        // In earlier versions, only the file's path said so.
        let by_path = || file.ends_with(Path::new(SMALLEST).join(SCHEDULE));
        Ok(StoredSchedule {
            schedule,
            is_shrunk: is_shrunk.unwrap_or_else(by_path),
        })
    }
}
