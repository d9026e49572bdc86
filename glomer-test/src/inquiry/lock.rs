use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even if another thread panicked, which ends the search anyway.
pub fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
