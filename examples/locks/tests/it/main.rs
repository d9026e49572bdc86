//! Tests of the lock service and of its workload.

mod in_process;
mod processes;
