//! What a failure prints and stores. `INSTA_UPDATE=always` rewrites the snapshots.

mod causes;
mod command;
mod crashes;
mod diagrams;
mod facts;
mod layout;
mod loops;
mod noise;
mod quotes;
mod rare_steps;
mod replicas;
mod reports;
mod states;
mod steps;
mod stored_runs;
mod test_diagrams;
mod topics;
mod turns;
mod unhandled;
mod what_if;
mod workloads;
