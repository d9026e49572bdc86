//! The simulator.

mod changes;
mod check;
mod clock;
mod cluster;
mod line_limit;
mod network;
mod properties;
mod services;
mod slow;
mod state_text;
