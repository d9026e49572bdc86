//! Reads what a stored run found after its cut, or what an earlier version found instead.

use std::io;
use std::path::Path;

use crate::drivers::run::Run;
use crate::history::History;
use crate::report::exports::PROBES;
use crate::report::store;

/// Parts of the warnings with which versions without probes doubted a valid run.
const FORMER_DOUBTS: [&str; 7] = [
    " replied to no request; ",
    " gave no result for any of its ",
    " completed nothing after ",
    ", while other nodes did; ",
    " holds in the end",
    " had a result after ",
    " timed out without a fault; ",
];

/// Adds the entries after the cut to a run, which had this number of them.
pub(super) fn read(dir: &Path, entries: usize, run: &mut Run) -> io::Result<()> {
    if entries == 0 {
        return Ok(());
    }
    if !store::has_file(dir, PROBES[0])? {
        return Err(store::missing(dir, PROBES[0]));
    }
    let file = dir.join(PROBES[0]);
    let mut history = History::open(&file)?;
    if history.0.len() != entries {
        let text: String = format!(
            "the file is cut or changed: it has {} entries, but the run had {entries}",
            history.0.len()
        );
        return Err(store::named(&file)(io::Error::other(text)));
    }
    for (op, index) in history.0.iter_mut().zip(run.history.0.len()..) {
        op.index = index;
    }
    run.epilogue.history = history;
    Ok(())
}

/// Returns whether a warning of an earlier version was a doubt about progress.
pub(super) fn is_former_doubt(warning: &str) -> bool {
    FORMER_DOUBTS.iter().any(|part| warning.contains(part))
}
