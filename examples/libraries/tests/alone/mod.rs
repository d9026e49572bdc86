//! Reproductions that use only a library, its own storage in memory, and a scripted network.

mod chitchat;
mod noraft;
mod omnipaxos;
mod raft;
mod yrs;
