//! The errors of virtual time.

use std::fmt;
use std::io;
use std::time::Duration;

/// The reason why a program cannot run in virtual time.
#[derive(Debug)]
#[non_exhaustive]
pub enum Error {
    /// This system cannot run programs in virtual time.
    Unsupported,
    /// This system does not permit `ptrace` or `pidfd_getfd`.
    Forbidden {
        /// The error of the system.
        error: io::Error,
    },
    /// The program could not be started.
    NotStarted {
        /// The error of the system.
        error: io::Error,
    },
    /// A thread still works after this much processor time.
    NeverRests {
        /// The time limit.
        after: Duration,
    },
    /// The program wrote too much to standard output in one turn.
    LongOutput {
        /// The limit in bytes.
        limit: usize,
    },
    /// The system failed to control the program.
    Lost {
        /// The error of the system.
        error: io::Error,
    },
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Unsupported => f.write_str(
                "virtual time for any program requires Linux 5.6 or later on x86-64 or 64-bit Arm; use real time \
                 (--clock real), or a container on such a system",
            ),
            Error::Forbidden { error } => write!(
                f,
                "this system does not permit ptrace and pidfd_getfd, which virtual time requires \
                 ({error}). Start the container with --security-opt seccomp=unconfined. Outside of \
                 containers, set kernel.yama.ptrace_scope to 1 or less. Real time needs no \
                 permission (--clock real)"
            ),
            Error::NotStarted { error } => error.fmt(f),
            Error::NeverRests { after } => {
                write!(
                    f,
                    "the program still works after {after:?} of processor time, without waiting"
                )
            }
            Error::LongOutput { limit } => write!(
                f,
                "the program wrote more than {} MiB to standard output in one turn",
                limit >> 20
            ),
            Error::Lost { error } => write!(f, "lost control of the program: {error}"),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Error::Forbidden { error } | Error::NotStarted { error } | Error::Lost { error } => {
                Some(error)
            }
            Error::Unsupported | Error::NeverRests { .. } | Error::LongOutput { .. } => None,
        }
    }
}

impl From<Error> for io::Error {
    fn from(error: Error) -> io::Error {
        let kind = match &error {
            Error::Unsupported => io::ErrorKind::Unsupported,
            Error::NeverRests { .. } => io::ErrorKind::TimedOut,
            Error::LongOutput { .. } => io::ErrorKind::QuotaExceeded,
            Error::Forbidden { error } | Error::NotStarted { error } | Error::Lost { error } => {
                error.kind()
            }
        };
        io::Error::new(kind, error)
    }
}
