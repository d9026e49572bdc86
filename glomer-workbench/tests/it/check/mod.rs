//! `glomer check`.

pub(crate) mod command;
mod databases;
mod logs;
mod notations;
mod objects;
mod omissions;
mod questions;
mod reasons;
