//! The search of `Test` and of all commands. A single run is a search with one seed.
//!
//! A module imports only from the rows below it:
//!
//! | modules | responsibility |
//! | --- | --- |
//! | `seeds`, `strength` | run the seeds, and decide what follows a failure |
//! | `shrink` | finds a smaller run that fails in the same way |
//! | `experiments`, `confirmation`, `repetition` | run a case again, to explain or to check its result |
//! | `budget`, `base`, `sameness`, `summary` | account for runs, build their input, and compare and count them |
//! | `nodes`, `limits` | what runs a case, and what that may cost |

mod base;
mod budget;
pub mod confirmation;
pub(crate) mod coverage;
pub mod difference;
mod experiments;
pub(crate) mod limits;
mod lock;
mod nodes;
mod open_runs;
pub mod repetition;
pub mod sameness;
mod seeds;
pub mod shrink;
pub mod strength;
pub mod summary;

pub use self::experiments::what_if;
pub use self::limits::Hosting;
pub use self::lock::locked;
pub use self::nodes::{Detail, Nodes, Purpose, Recording};
pub use self::seeds::{Inputs, Observer, Search, Step, Threads, run_seed};
