//! Today's programs open all data that earlier versions stored: disks of nodes, and runs. README.md
//! in this folder describes the data.

mod causes;
mod copied;
mod damaged;
mod examples;
mod foreign;
mod histories;
mod home;
mod nodes;
mod order;
mod round_trip;
mod rules;
mod runs;
mod stores;
mod support;
mod whole;
