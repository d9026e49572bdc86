//! The disk of a node.

mod file_store;
mod loading;
mod slow;
mod storable;
mod writes;
