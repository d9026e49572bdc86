//! Finds the smallest number with some property, on several threads.

use std::cell::Cell;
use std::num::NonZero;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

thread_local! {
    /// Whether a failing cluster on this thread prints no trace.
    static SEARCHING: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether this thread searches for a failing seed. Only the smallest failing seed prints
/// its trace.
pub(super) fn searching() -> bool {
    SEARCHING.get()
}

/// Does the same as [`find_seed`](super::find_seed) for numbers of any kind, whatever the environment variable.
pub fn find_first<I, T: Send>(
    numbers: I,
    look: impl Fn(u64) -> Option<T> + Sync,
) -> Option<(u64, T)>
where
    I: IntoIterator<Item = u64, IntoIter: Send>,
{
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    find_first_on(cores, numbers, |_, number| look(number))
}

/// Does the same as [`find_first`] on this number of threads. `look` also gets the number of its
/// thread. A thread that has found something looks at no greater number.
pub fn find_first_on<I, T: Send>(
    threads: usize,
    numbers: I,
    look: impl Fn(usize, u64) -> Option<T> + Sync,
) -> Option<(u64, T)>
where
    I: IntoIterator<Item = u64, IntoIter: Send>,
{
    let finds = Mutex::new(Vec::new());
    search(threads, &mut numbers.into_iter(), &|thread, number| {
        let Some(found) = look(thread, number) else {
            return false;
        };
        if let Ok(mut finds) = finds.lock() {
            finds.push((number, found));
        }
        true
    });
    let finds = finds.into_inner().unwrap_or_default();
    finds.into_iter().min_by_key(|(number, _)| *number)
}

/// Calls `finds` with each number, up to the smallest one for which it returns true.
fn search(
    threads: usize,
    numbers: &mut (dyn Iterator<Item = u64> + Send),
    finds: &(dyn Fn(usize, u64) -> bool + Sync),
) {
    let seeds = Mutex::new(numbers);
    let smallest = AtomicU64::new(u64::MAX);
    let search = &|thread: usize| {
        SEARCHING.set(true);
        loop {
            // No thread panics while it holds a lock.
            let next = seeds.lock().ok().and_then(|mut seeds| seeds.next());
            let Some(seed) = next.filter(|seed| *seed <= smallest.load(Ordering::Relaxed)) else {
                break;
            };
            if finds(thread, seed) {
                smallest.fetch_min(seed, Ordering::Relaxed);
            }
        }
    };

    let this = thread::current();
    thread::scope(|scope| {
        for number in 0..threads {
            let worker = thread::Builder::new();
            // The reports of the watchdog name the test after its thread.
            let worker = match this.name() {
                Some(name) => worker.name(name.to_owned()),
                None => worker,
            };
            worker
                .spawn_scoped(scope, move || search(number))
                .expect("the system has room for a thread");
        }
    });
}
