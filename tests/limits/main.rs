//! Tests of the stated limits of nodes: memory and aborts. They take minutes.

mod abort;
mod memory;
mod stored;
