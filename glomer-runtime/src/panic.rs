//! Catches the panics of handlers, with their positions.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::{Cell, RefCell};
use std::fmt;
use std::io::{self, Write};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::log::{CaughtPanic, Level, Record};

/// The number of panics that a thread keeps. A handler may catch any number of its own.
const KEPT: usize = 8;

thread_local! {
    /// Whether a handler runs.
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    /// Its panics so far.
    static SEEN: RefCell<Vec<Panic>> = const { RefCell::new(Vec::new()) };
    /// The last panic outside of handlers.
    static UNCAUGHT: Cell<Option<String>> = const { Cell::new(None) };
}

/// The number of threads that capture or print a backtrace.
static TRACING: AtomicUsize = AtomicUsize::new(0);

/// Returns whether any thread works on a backtrace. The standard library holds a lock meanwhile, so
/// other threads with a panic wait.
pub(crate) fn is_tracing() -> bool {
    TRACING.load(Ordering::SeqCst) > 0
}

fn tracing<R>(work: impl FnOnce() -> R) -> R {
    TRACING.fetch_add(1, Ordering::SeqCst);
    let result = work();
    TRACING.fetch_sub(1, Ordering::SeqCst);
    result
}

/// A panic, as the hook sees it.
struct Panic {
    message: String,
    location: String,
    backtrace: Option<Backtrace>,
}

impl Panic {
    fn new(info: &PanicHookInfo<'_>) -> Self {
        let backtrace = tracing(Backtrace::capture);
        Self {
            message: message(info.payload_as_str()),
            location: info.location().map(ToString::to_string).unwrap_or_default(),
            backtrace: (backtrace.status() == BacktraceStatus::Captured).then_some(backtrace),
        }
    }
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "panicked at {}: {}", self.location, self.message)?;
        match &self.backtrace {
            Some(backtrace) => tracing(|| write!(f, "\n{backtrace}")),
            None => Ok(()),
        }
    }
}

fn message(text: Option<&str>) -> String {
    text.unwrap_or("a value that is not a string").to_owned()
}

/// Calls `f`. If `f` panics, returns the message and the position of the panic in one text.
pub(crate) fn catch<R>(f: impl FnOnce() -> R) -> Result<R, String> {
    catch_panic(f).map_err(|(message, panic)| match panic {
        Some(panic) => panic.to_string(),
        // The program has replaced the hook, or has caught and resumed the panic.
        None => format!("panicked: {message}"),
    })
}

/// Calls `f`. If `f` panics, returns the message and the position of the panic.
pub(crate) fn catch_parts<R>(f: impl FnOnce() -> R) -> Result<R, (String, String)> {
    catch_panic(f).map_err(|(message, panic)| {
        let location = panic.map(|panic| panic.location);
        (message, location.unwrap_or_default())
    })
}

fn catch_panic<R>(f: impl FnOnce() -> R) -> Result<R, (String, Option<Panic>)> {
    install_hook();
    if has_caught() {
        SEEN.take();
    }
    let outer = CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(f));
    CATCHING.set(outer);
    result.map_err(|payload| {
        let text = payload.downcast_ref::<&str>().copied();
        let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
        let message = message(text);
        let panic = SEEN.with_borrow_mut(|seen| {
            let last = seen.iter().rposition(|panic| panic.message == message)?;
            Some(seen.remove(last))
        });
        (message, panic)
    })
}

/// Returns whether the code of the last [`catch`] caught a panic itself.
#[inline]
pub(crate) fn has_caught() -> bool {
    SEEN.with_borrow(|seen| !seen.is_empty())
}

/// Takes the records of the panics that the code of the last [`catch`] caught itself.
pub(crate) fn take_caught() -> impl Iterator<Item = Record> {
    SEEN.take().into_iter().map(|panic| {
        let caught = CaughtPanic {
            place: panic.location,
            message: panic.message,
        };
        let mut record = match panic.backtrace {
            Some(backtrace) => {
                tracing(|| Record::new(Level::Warn, format!("{caught}\n{backtrace}")))
            }
            None => Record::new(Level::Warn, &caught),
        };
        record.caught_panic = Some(caught);
        record
    })
}

/// Takes the source location and the message of this thread's last panic outside of handlers.
pub(crate) fn take_uncaught() -> Option<String> {
    UNCAUGHT.try_with(Cell::take).ok()?
}

/// Only the panic hook knows the position of a panic.
fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !CATCHING.get() {
                let location = info.location().map(ToString::to_string).unwrap_or_default();
                let text = format!("{location}: {}", message(info.payload_as_str()));
                // The thread may be at its end.
                let _ = UNCAUGHT.try_with(|uncaught| uncaught.set(Some(text)));
                previous(info);
            } else if ends_process(info) {
                explain_end();
                previous(info);
            } else {
                SEEN.with_borrow_mut(|seen| {
                    if seen.len() == KEPT {
                        seen.remove(0);
                    }
                    seen.push(Panic::new(info));
                });
            }
        }));
    });
}

/// Returns whether nobody can catch a panic.
fn ends_process(info: &PanicHookInfo<'_>) -> bool {
    // Panics that must not unwind, such as one in a destructor after another panic, come from this
    // file. The standard library has no stable way to ask.
    let location = info.location().map_or("", |location| location.file());
    cfg!(panic = "abort") || location.ends_with("core/src/panicking.rs")
}

/// Writes what the log can no longer say. The hook must not panic, so it ignores errors.
fn explain_end() {
    let mut stderr = io::stderr();
    for panic in SEEN.take() {
        let _ = writeln!(stderr, "glomer error: a handler {panic}");
    }
    let why = if cfg!(panic = "abort") {
        "it is built with `panic = \"abort\"`"
    } else {
        "nothing can catch this panic"
    };
    let _ = writeln!(stderr, "glomer error: the node ends, because {why}");
}
