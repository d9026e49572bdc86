//! Tests of the runtime that take seconds of processor time. Only `.ci/full searches` runs them.

mod crashes;
mod crowd;
mod journal;
