//! Makes the iteration order of each `HashMap` and `HashSet` deterministic for a given seed.
//!
//! The standard library asks the C function `getrandom` for keys, once for each thread. This module defines that
//! function, and gives each run a new thread. Only this one call gets its bytes from the seed.
//!
//! Each new table of a thread gets the next key. So Glomer must create as many tables of the standard library in
//! a replay, or in a run for a page, as in the first run.
#![expect(
    unsafe_code,
    reason = "the standard library has no other way to set the keys than this C function"
)]

use std::cell::Cell;
use std::ffi::{c_long, c_uint, c_void};
use std::hash::RandomState;
use std::{panic, thread};

use glomer_runtime::Rng;

/// The number of the system call. The crate `libc` has it, but would add to the first build of each test.
const SYS_GETRANDOM: c_long = if cfg!(target_arch = "x86_64") {
    318
} else {
    278
};

thread_local! {
    /// The seed for the next call of `getrandom`.
    static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Calls `run` on a new thread, whose keys follow from the seed.
pub(super) fn seeded<R: Send>(seed: u64, run: impl FnOnce() -> R + Send) -> R {
    let with_keys = || {
        SEED.set(Some(seed));
        let _ = RandomState::new();
        assert!(
            SEED.take().is_none(),
            "the standard library did not ask `getrandom` for the keys of this thread; remove the feature \
             `seeded-hashes` of glomer-test"
        );
        run()
    };
    // The reports of the watchdog name the test after its thread.
    let builder = match thread::current().name() {
        Some(name) => thread::Builder::new().name(name.to_owned()),
        None => thread::Builder::new(),
    };
    thread::scope(|scope| {
        let thread = builder.spawn_scoped(scope, with_keys);
        let ended = thread.expect("the system has room for a thread").join();
        ended.unwrap_or_else(|payload| panic::resume_unwind(payload))
    })
}

unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
}

/// Replaces the function of the C library.
///
/// # Safety
/// `buffer` must have room for `length` bytes.
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut c_void, length: usize, flags: c_uint) -> isize {
    let Some(seed) = SEED.take() else {
        // SAFETY: The system call has the same contract as this function. `syscall` sets `errno`.
        return unsafe { syscall(SYS_GETRANDOM, buffer, length, flags) } as isize;
    };
    let rng = Rng::seeded(seed);
    for index in 0..length {
        // SAFETY: The byte is within the buffer.
        unsafe { buffer.cast::<u8>().add(index).write(rng.next_u64() as u8) };
    }
    length as isize
}
