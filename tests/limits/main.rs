//! Tests of the stated limits of nodes: memory, messages per operation, and aborts. They take
//! minutes.

mod abort;
mod broadcast_figures;
mod memory;
