//! Runs the examples in the guide to handlers, and in the documentation of `glomer-macros`, which cannot
//! depend on the runtime.

#[doc = include_str!("../../docs/how-to/handlers.md")]
pub mod guide {}

#[doc = include_str!("../../glomer-macros/src/handler.md")]
pub mod handler {}

#[doc = include_str!("../../glomer-macros/src/every.md")]
pub mod every {}

#[doc = include_str!("../../glomer-macros/src/expansion.md")]
pub mod expansion {}

#[doc = include_str!("../../glomer-macros/src/handlers.md")]
pub mod handlers {}

#[doc = include_str!("../../glomer-macros/src/parts.md")]
pub mod parts {}
