//! Tests that the README and the pages of `docs/` are true.

mod architecture;
mod ci;
mod dependencies;
mod failure;
mod findings;
mod guides;
mod lease;
mod model;
mod public_names;
mod readme;
mod reference;
mod roles;
mod workloads;
