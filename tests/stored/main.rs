//! Today's programs open all data that earlier versions stored: disks of nodes, and runs. README.md
//! in this folder describes the data.

mod examples;
mod nodes;
mod runs;
mod support;
