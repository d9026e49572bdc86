//! Kills and power losses of processes with files.

pub(crate) mod crashes;
mod file_names;
mod outside;
mod rare_steps;
mod real_disks;
mod unusual_files;
