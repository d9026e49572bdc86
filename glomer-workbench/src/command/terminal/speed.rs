//! Tells the user of an unoptimised build how to get a fast one.

use std::sync::Once;

use glomer_engine::internal::IS_OPTIMISED;

use super::layout::print_error;

const NOTE: &str = "This build of Glomer is not optimised, so long runs and searches are several times slower. \
    For a fast one, use `cargo glomer` in Glomer's clone, or build this command with --release.";

/// Prints that note before work whose speed depends on the build. A command prints it at most once.
pub(crate) fn note_if_unoptimised() {
    static PRINTED: Once = Once::new();
    if !IS_OPTIMISED {
        PRINTED.call_once(|| print_error(&NOTE));
    }
}
