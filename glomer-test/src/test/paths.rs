//! Where a test keeps its files.

use std::path::PathBuf;
use std::{env, thread};

/// Returns the path for files of the test on this thread, in a folder beside the programs that Cargo
/// built. Returns `None` for a program that `cargo test` did not build.
pub(super) fn path_for_test(folder: &str) -> Option<PathBuf> {
    let program = env::current_exe().ok()?;
    let programs = program.parent().filter(|folder| folder.ends_with("deps"))?;
    // Cargo ends the name with a hash.
    let name = program.file_stem()?.to_str()?;
    let name = name.rsplit_once('-').map_or(name, |(name, _)| name);
    let test = thread::current().name()?.replace("::", ".");
    Some(
        programs
            .parent()?
            .join(folder)
            .join(format!("{name}.{test}")),
    )
}
