//! `glomer check`.

pub(crate) mod command;
mod databases;
mod logs;
mod objects;
mod omissions;
