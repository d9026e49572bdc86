//! The part of `glomer-features` for tests that need only the runtime.
