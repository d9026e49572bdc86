//! Reproductions that use only a library, its own storage in memory, and a scripted network.

mod chitchat;
mod crdts;
mod noraft;
mod omnipaxos;
mod raft;
mod y_octo;
mod yrs;
