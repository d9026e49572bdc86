//! Reproductions that use only a library, with a scripted network or with the files that a crash may leave.

mod chitchat;
mod crdts;
mod noraft;
mod okaywal;
mod omnipaxos;
mod persy;
mod raft;
mod sled;
mod y_octo;
mod yrs;
