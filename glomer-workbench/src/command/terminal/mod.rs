//! What all commands print with: colors, the width of the terminal, and commands for a shell.

pub(crate) mod brief;
pub(crate) mod layout;
pub(crate) mod shell;
pub(crate) mod speed;
