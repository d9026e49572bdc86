//! Drivers, which run the nodes of a run and control its time.
//!
//! The [`engine`](crate::engine::Engine) decides the actions of a run. A driver performs them, on a
//! single thread. The drivers for processes are in `glomer-workbench`.

mod drawn;
pub mod in_process;
pub mod node_errors;
pub mod node_records;
pub mod run;
pub mod slowness;
pub mod states;
pub mod unhandled;
pub mod virtual_time;

pub use drawn::{FaultCourse, SearchSettings};
pub use drawn::{clients_per_node, turn_latency, up_to};
pub use run::{Incident, Run, Timing};
