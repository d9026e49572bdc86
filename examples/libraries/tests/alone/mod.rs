//! Reproductions that use only a library, its own storage in memory, and a scripted network.

mod omnipaxos;
mod raft;
