//! Tests of the stated limits of nodes and of the workbench: memory, disk and aborts. They take minutes.

mod abort;
mod memory;
mod output;
mod stored;
