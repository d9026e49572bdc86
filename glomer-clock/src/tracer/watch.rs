//! Interrupts threads that run for long, because the tracer waits for them without a time limit.

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, OnceLock, PoisonError, Weak};
use std::thread;
use std::time::Duration;

use nix::libc;
use nix::unistd::Pid;
use rustix::process::{PidfdFlags, Signal, kill_process, pidfd_open, pidfd_send_signal};

use super::stops::is_asleep;

/// The time after which a running thread is interrupted.
const INTERVAL: Duration = Duration::from_millis(10);

/// The number of intervals after which a thread is interrupted that should have stopped at once, and
/// does not sleep. A busy machine delays threads, and the interruption changes their order.
const PATIENCE: u32 = 500;

thread_local! {
    /// The tracers of a thread share a heartbeat, because the thread waits for one of them at a time.
    static CURRENT: RefCell<Weak<Heartbeat>> = const { RefCell::new(Weak::new()) };
}

/// The thread that a tracer waits for. The lower half contains its number, or 0. The upper half
/// counts the waits of the tracer.
#[derive(Debug, Default)]
pub(super) struct Heartbeat {
    state: AtomicU64,
    /// Whether the thread should stop at once, as after a single instruction.
    is_brief: AtomicBool,
    /// Whether the thread slept in the kernel when it was interrupted.
    slept: AtomicBool,
    /// Whether the thread is about to be interrupted.
    interrupts: AtomicBool,
}

impl Heartbeat {
    /// Returns the heartbeat of this thread's tracers.
    pub(super) fn current() -> Arc<Heartbeat> {
        if let Some(beat) = CURRENT.with_borrow(Weak::upgrade) {
            return beat;
        }
        let beat = Arc::new(Heartbeat::default());
        CURRENT.set(Arc::downgrade(&beat));
        let (tracers, wake) = watched();
        let mut tracers = tracers.lock().unwrap_or_else(PoisonError::into_inner);
        tracers.push((Arc::downgrade(&beat), 0, 0));
        wake.notify_one();
        beat
    }

    /// Begins to wait for a thread that runs freely.
    pub(super) fn begin_wait(&self, thread: Pid) {
        self.begin(thread, false);
    }

    /// Begins to wait for a thread that should stop at once, but may fall asleep in a system call.
    pub(super) fn begin_brief_wait(&self, thread: Pid) {
        self.begin(thread, true);
    }

    fn begin(&self, thread: Pid, is_brief: bool) {
        self.is_brief.store(is_brief, Ordering::Relaxed);
        let count = (self.state.load(Ordering::Relaxed) >> 32) + 1;
        let thread = thread.as_raw() as u64 & 0xffff_ffff;
        self.state.store(count << 32 | thread, Ordering::Release);
    }

    /// Returns whether the thread slept in the kernel when it was interrupted, and leaves that note.
    pub(super) fn has_slept(&self) -> bool {
        self.slept.load(Ordering::Relaxed)
    }

    /// Returns whether the thread slept in the kernel when it was interrupted.
    pub(super) fn take_slept(&self) -> bool {
        self.slept.swap(false, Ordering::Relaxed)
    }

    /// Ends the wait. After that, the thread is not interrupted any more.
    pub(super) fn clear_wait(&self) {
        let count = self.state.load(Ordering::Relaxed) >> 32;
        self.state.store(count << 32, Ordering::SeqCst);
        while self.interrupts.load(Ordering::SeqCst) {
            thread::yield_now();
        }
    }

    /// Interrupts the thread if the tracer still waits for it, as in this state for this number of
    /// intervals.
    fn interrupt(&self, state: u64, intervals: u32) {
        self.interrupts.store(true, Ordering::SeqCst);
        let thread = Pid::from_raw((state & 0xffff_ffff) as i32);
        if self.state.load(Ordering::SeqCst) == state {
            let sleeps = is_asleep(thread);
            if sleeps || intervals >= PATIENCE || !self.is_brief.load(Ordering::Relaxed) {
                self.slept.store(sleeps, Ordering::Relaxed);
                interrupt(thread);
            }
        }
        self.interrupts.store(false, Ordering::SeqCst);
    }
}

/// The tracers, each with its last known state and the number of intervals in that state.
type Watched = (Mutex<Vec<(Weak<Heartbeat>, u64, u32)>>, Condvar);

fn watched() -> &'static Watched {
    static WATCHED: OnceLock<Watched> = OnceLock::new();
    static THREAD: OnceLock<()> = OnceLock::new();
    let watched = WATCHED.get_or_init(Watched::default);
    THREAD.get_or_init(|| {
        // Without the watch, only threads that never stop cause a problem.
        let _ = thread::Builder::new()
            .name("glomer-clock".to_owned())
            .spawn(|| watch(watched));
    });
    watched
}

fn watch((tracers, wake): &Watched) {
    let mut tracers = tracers.lock().unwrap_or_else(PoisonError::into_inner);
    loop {
        tracers.retain_mut(|(beat, last, intervals)| {
            let Some(beat) = beat.upgrade() else {
                return false;
            };
            let now = beat.state.load(Ordering::Relaxed);
            if now & 0xffff_ffff != 0 && now == *last {
                *intervals = intervals.saturating_add(1);
                beat.interrupt(now, *intervals);
            } else {
                *intervals = 0;
            }
            *last = now;
            true
        });
        tracers = if tracers.is_empty() {
            wake.wait(tracers).unwrap_or_else(PoisonError::into_inner)
        } else {
            let waited = wake.wait_timeout(tracers, INTERVAL);
            waited.unwrap_or_else(PoisonError::into_inner).0
        };
    }
}

/// Sends a signal to a thread. The tracer handles it, and the program does not see it.
fn interrupt(thread: Pid) {
    let Some(pid) = rustix::process::Pid::from_raw(thread.as_raw()) else {
        return;
    };
    // Old kernels can send it only to the process. Then another thread may get it.
    let sent = pidfd_open(pid, PidfdFlags::from_bits_retain(libc::PIDFD_THREAD))
        .and_then(|thread| pidfd_send_signal(thread, Signal::STOP));
    if sent.is_err() {
        // This fails only if the thread has ended.
        let _ = kill_process(pid, Signal::STOP);
    }
}
