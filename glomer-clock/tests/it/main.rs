//! Programs in several languages run in virtual time.
#![cfg(all(
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

mod permissions;
mod polling;
mod programs;
mod steps;
mod support;
mod turns;
mod waits;
