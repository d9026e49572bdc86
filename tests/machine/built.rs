//! Finds Cargo's folder for the profile. The tests of `glomer-test` include this file alone, because they do without
//! `glomer-clock`.

use std::env;
use std::path::PathBuf;

/// Returns the folder of the programs that Cargo has built for the running test, such as `target/debug`.
pub fn built() -> PathBuf {
    // The depth of the test program depends on Cargo's layout, but each layout has a folder `build` there.
    let test = env::current_exe().unwrap();
    let profile = test
        .ancestors()
        .find(|folder| folder.join("build").is_dir());
    profile
        .expect("the test is in a folder of Cargo")
        .to_owned()
}
