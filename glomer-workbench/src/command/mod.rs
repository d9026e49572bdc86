//! The commands of `glomer`, each with its options.

mod attempt;
pub mod bench;
mod brief;
pub mod challenge;
pub mod check;
pub mod cli;
pub mod explain;
mod layout;
mod live_page;
pub mod new;
pub mod options;
mod other_workload;
pub mod program;
mod recorded_messages;
mod repeat;
mod saving;
mod scratch;
mod search;
mod search_summary;
mod seeds;
pub mod serve;
pub mod shrink;
mod smallest;
mod stored_run;
pub mod test;
mod this_program;
mod usage;
