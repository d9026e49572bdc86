//! Runs a library that needs tokio inside a Glomer node.

use std::time::Duration;

use glomer_runtime::Context;
use tokio::runtime::{Builder, Runtime};
use tokio::time::{Instant, sleep, sleep_until};

/// A runtime of tokio whose clock follows that of its node.
#[derive(Debug)]
pub struct Paused {
    runtime: Runtime,
    /// The same moment on both clocks.
    start: (Instant, Duration),
}

impl Paused {
    /// Creates a runtime without threads and sockets.
    pub fn new(cx: &Context) -> Paused {
        let mut builder = Builder::new_current_thread();
        let runtime = builder.enable_time().start_paused(true).build().unwrap();
        let start = (runtime.block_on(async { Instant::now() }), cx.now());
        Paused { runtime, start }
    }

    /// Runs the timers that are due, then `work`, and then all tasks until they wait.
    pub fn run<T>(&self, cx: &Context, work: impl Future<Output = T>) -> T {
        self.runtime.block_on(async {
            sleep_until(self.start.0 + (cx.now() - self.start.1)).await;
            let result = work.await;
            // A paused clock moves only when no task can run.
            sleep(Duration::from_millis(1)).await;
            tokio::task::yield_now().await;
            result
        })
    }
}
