//! Wakes the driver from other threads.

use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::task::{Wake, Waker};

/// A pipe that becomes readable when a thread wakes the driver.
pub(super) struct Bell {
    reader: PipeReader,
    waker: Arc<BellWaker>,
}

struct BellWaker(PipeWriter);

impl Wake for BellWaker {
    fn wake(self: Arc<Self>) {
        // The pipe cannot be full, since a node wakes its driver once for each sleep. It is open as
        // long as the bell exists.
        let _ = (&self.0).write_all(b"!");
    }
}

impl Bell {
    pub(super) fn new() -> io::Result<Self> {
        let (reader, writer) = io::pipe()?;
        Ok(Self {
            reader,
            waker: Arc::new(BellWaker(writer)),
        })
    }

    pub(super) fn waker(&self) -> Waker {
        self.waker.clone().into()
    }

    /// Ends the ringing. Blocks if the bell does not ring.
    pub(super) fn silence(&self) -> io::Result<()> {
        (&self.reader).read(&mut [0; 64]).map(|_| ())
    }
}

impl AsFd for Bell {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.reader.as_fd()
    }
}
