//! Tests of the runtime, through its public API.

mod custom_driver;
mod disk;
mod handlers;
mod journal;
mod messages;
mod parts;
mod sim;
mod support;
