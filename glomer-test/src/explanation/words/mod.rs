//! Writes the claims of findings, and the sentences of the selected facts. Nothing here reads a run.

pub(super) mod claims;
pub(crate) mod errors;
pub(crate) mod sentences;
pub(crate) mod states;
