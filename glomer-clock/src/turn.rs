//! The result of a turn, and the resolution of its time.

use std::process::ExitStatus;
use std::time::Duration;

/// The resolution of deadlines: a program wakes up at the multiple of this time that is nearest to
/// its deadline. Its clocks then show the deadline, or a later time.
///
/// Programs with many threads wait for many short times. The grid lets most of them end together.
pub const GRID: Duration = Duration::from_millis(1);

/// The result of a turn.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Turn {
    /// The bytes that the program wrote to standard output.
    pub output: Vec<u8>,
    /// The time at which the program wants to continue, if it waits for a time. Always later than
    /// this turn.
    pub next: Option<Duration>,
    /// The exit status, if the program ended.
    pub exit: Option<ExitStatus>,
    /// Whether a thread waits in a loop that never blocks, and that at most reads the clock. Turns then take far longer.
    pub spins: bool,
    /// Whether a thread that polls has a pause, and so runs more slowly than in real time.
    pub pauses_poller: bool,
    /// How often threads looked for input without waiting. Each look takes real time.
    pub polls: u64,
}
