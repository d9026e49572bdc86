//! Tests that take minutes or need other languages: `cargo test -p glomer-long-tests`.

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod any_language;
mod mistakes;
mod new;
mod released;
