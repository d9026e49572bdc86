//! Runs a program in virtual time, as fast as possible:
//!
//! ```sh
//! cargo run -p glomer-clock --example timelapse -- sh -c 'date; sleep 3600; date'
//! ```

use std::error::Error;
use std::io::{self, Write};
use std::process::Command;
use std::time::Duration;

use glomer_clock::Program;

fn main() -> Result<(), Box<dyn Error>> {
    let mut words = std::env::args_os().skip(1);
    let mut command = Command::new(
        words
            .next()
            .ok_or("missing program: give a command and its arguments")?,
    );
    command.args(words);
    let mut program = Program::spawn(command, 1)?;
    let mut now = Some(Duration::ZERO);
    while let Some(time) = now {
        let turn = program.turn(time, b"")?;
        io::stdout().write_all(&turn.output)?;
        now = if turn.exit.is_none() { turn.next } else { None };
    }
    Ok(())
}
