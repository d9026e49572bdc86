//! Tests of the runtime, through its public API. They are a package of their own: Cargo optimises the
//! runtime's package, and would take several times as long to build the tests in it.

mod r#async;
mod custom_errors;
mod disk;
mod early_timers;
mod handlers;
mod journal;
mod json;
mod json_agreement;
mod life;
mod lines;
mod mock;
mod part_names;
mod part_panics;
mod part_prefixes;
mod part_seals;
mod part_twins;
mod parts;
mod periodic;
mod replies;
mod sim_changes;
mod sim_check;
mod sim_clock;
mod sim_cluster;
mod sim_line_limit;
mod sim_network;
mod sim_properties;
mod sim_service;
mod state_text;
mod storable;
mod store;
mod support;
mod turns;
mod udp;
