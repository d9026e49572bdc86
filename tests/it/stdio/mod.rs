//! Nodes as real processes, without the command.

mod clock;
mod cluster;
mod disk;
mod driver;
mod habits;
mod life;
mod recorded;
mod roles;
