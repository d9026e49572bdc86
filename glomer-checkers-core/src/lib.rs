//! The checkers of [`glomer-checkers`](https://docs.rs/glomer-checkers), without its parsers for
//! history files and logs.
//!
//! Tests of nodes read no logs, so they build only this crate. Use `glomer-checkers` or `glomer-test`,
//! which re-export these modules.

#![doc(html_root_url = "https://docs.rs/glomer-checkers-core/latest")]

mod bytes;
pub mod checker;
pub mod edn;
pub mod history;
#[doc(hidden)]
pub mod internal;
mod line_limit;
pub mod objects;
pub mod verdict;
mod words;
