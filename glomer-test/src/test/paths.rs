//! Where a test keeps its files.

use std::path::{Path, PathBuf};
use std::{env, thread};

/// Returns the path for files of the test on this thread. `folder` is in Cargo's folder for the profile, such as
/// `target/debug`, or else beside the program. Returns `None` if this thread runs no test.
pub(super) fn path_for_test(folder: &str) -> Option<PathBuf> {
    let program = env::current_exe().ok()?;
    let programs = program.parent()?;
    let test = thread::current().name()?.replace("::", ".");
    let base = match profile_folder(programs) {
        Some(profile) => profile,
        // Doctests and ordinary programs run on the main thread.
        None if test == "main" => return None,
        None if programs.ends_with("examples") => programs.parent()?,
        None => programs,
    };

    // Cargo ends the name with a hash.
    let name = program.file_stem()?.to_str()?;
    let name = name.rsplit_once('-').map_or(name, |(name, _)| name);
    Some(base.join(folder).join(format!("{name}.{test}")))
}

/// Returns `PROFILE` if `programs` is `PROFILE/build/NAME/HASH/out`, where Cargo puts tests.
fn profile_folder(programs: &Path) -> Option<&Path> {
    let build = programs.ancestors().nth(3)?;
    (build.parent()).filter(|_| programs.ends_with("out") && build.ends_with("build"))
}
