//! A watchdog for handlers that take real time while virtual time stands still: those that do not
//! return, and those that block their thread. Without it, the test would only seem to hang or to be
//! slow.
//!
//! Each thread notes its current call, and the thread of the watchdog checks the notes
//! periodically. In a simulation, it ends the process when a handler does not return. It cannot
//! stop a thread from outside, and an abandoned thread would take processor time and memory from
//! other tests.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Once, OnceLock, PoisonError, Weak};
use std::time::Duration;
use std::{env, fs, process, thread};

use serde::Deserialize;

use crate::log::excerpt;
use crate::panic;
use crate::registry::functions_for;

/// The interval between two checks.
const INTERVAL: Duration = Duration::from_millis(200);
/// The unit of processor time in `/proc`.
const TICK: Duration = Duration::from_millis(10);
/// The number of checks that find a function blocked before the watchdog reports it.
const BLOCKED: u32 = 5;
/// The end of that report.
pub(crate) const BLOCKS: &str = " blocks its thread, and virtual time stands still meanwhile. Use `cx.sleep`, \
    `cx.rpc` and `cx.disk`, not `std::thread::sleep`, locks, files or the network.";
/// The environment variable with the time limit of a simulation, in seconds; 0 for no limit.
const TIMEOUT_VARIABLE: &str = "GLOMER_PATIENCE";
/// The exit code of a process with failed tests.
const FAILED: i32 = 101;
/// The maximum length of a noted message, in bytes.
const KEPT: usize = 1_024;

/// How the watchdog treats a call.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Watch {
    /// The beginning of its reports.
    pub(crate) prefix: &'static str,
    /// The real time after which it reports a call.
    pub(crate) limit: Duration,
    /// Whether it also ends the process then, because nothing else would.
    pub(crate) ends_process: bool,
    /// The seed of the simulation, if the reader of the report does not know it.
    pub(crate) seed: Option<u64>,
}

struct WatchedThread {
    is_busy: AtomicBool,
    call: Mutex<WatchedCall>,
    /// The name of the thread, which is that of its test.
    test: Option<String>,
    /// The file in which the system says whether the thread waits.
    state: Option<PathBuf>,
}

struct WatchedCall {
    watch: Watch,
    number: u64,
    node: String,
    /// The message; empty for timers.
    line: Vec<u8>,
}

thread_local! {
    static THREAD: Arc<WatchedThread> = WatchedThread::for_current_thread();
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs functions of a node, for a message or for a timer, under the watchdog.
pub(crate) fn during<R>(watch: Watch, node: &str, line: &[u8], run: impl FnOnce() -> R) -> R {
    THREAD.with(|thread| {
        let mut call = locked(&thread.call);
        call.watch = watch;
        call.number += 1;
        call.node.clear();
        call.node.push_str(node);
        call.line.clear();
        call.line.extend_from_slice(&line[..line.len().min(KEPT)]);
        thread.is_busy.store(true, Ordering::Release);
    });
    let result = run();
    THREAD.with(|thread| thread.is_busy.store(false, Ordering::Release));
    result
}

impl WatchedThread {
    fn for_current_thread() -> Arc<WatchedThread> {
        static ALL: Mutex<Vec<Weak<WatchedThread>>> = Mutex::new(Vec::new());
        static START: Once = Once::new();

        let this = fs::read_link("/proc/thread-self").ok();
        let current = thread::current();
        let test = current.name().filter(|name| *name != "main");
        let thread = Arc::new(WatchedThread {
            is_busy: AtomicBool::new(false),
            call: Mutex::new(WatchedCall {
                watch: Watch {
                    prefix: "",
                    limit: Duration::MAX,
                    ends_process: false,
                    seed: None,
                },
                number: 0,
                node: String::new(),
                line: Vec::new(),
            }),
            test: test.map(str::to_owned),
            state: this.map(|this| PathBuf::from("/proc").join(this).join("stat")),
        });
        locked(&ALL).push(Arc::downgrade(&thread));
        START.call_once(|| {
            let watchdog = thread::Builder::new().name("glomer-watch".to_owned());
            // Without its thread, the watchdog gives no warnings, and all else works.
            let _ = watchdog.spawn(|| watch(&ALL));
        });
        thread
    }

    /// Returns what the system says about the thread, if anything.
    fn activity(&self) -> Option<Activity> {
        let stat = fs::read_to_string(self.state.as_ref()?).ok()?;
        // The name of the thread comes before the state, and may contain parentheses.
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let ticks = |field: usize| fields.get(field)?.parse::<u32>().ok();
        Some(Activity {
            is_blocked: matches!(fields[0], "S" | "D"),
            processor_time: TICK * (ticks(11)? + ticks(12)?),
        })
    }
}

struct Activity {
    is_blocked: bool,
    processor_time: Duration,
}

/// The last observation of a thread.
#[derive(Default)]
struct Observation {
    number: u64,
    /// The time for which the call ran or was blocked. Real time would also count pauses of the whole
    /// process, and waits for a core.
    took: Duration,
    processor_time: Duration,
    is_named: bool,
}

fn watch(all: &Mutex<Vec<Weak<WatchedThread>>>) {
    let mut seen: Vec<(Weak<WatchedThread>, Observation)> = Vec::new();
    let mut blocked: BTreeMap<String, u32> = BTreeMap::new();
    loop {
        thread::sleep(INTERVAL);
        seen.retain(|(thread, _)| thread.strong_count() > 0);
        let new = std::mem::take(&mut *locked(all));
        seen.extend(
            new.into_iter()
                .map(|thread| (thread, Observation::default())),
        );
        for (thread, seen) in &mut seen {
            if let Some(thread) = thread.upgrade() {
                look(&thread, seen, &mut blocked);
            }
        }
    }
}

/// Reports the current call of a thread if it does not return, or if its function was blocked too
/// often.
fn look(thread: &WatchedThread, seen: &mut Observation, blocked: &mut BTreeMap<String, u32>) {
    if !thread.is_busy.load(Ordering::Acquire) {
        return;
    }

    let activity = thread.activity();
    let is_blocked = activity.as_ref().is_some_and(|now| now.is_blocked);
    // A wait for a backtrace is not the fault of a handler.
    let waits = is_blocked && !panic::is_tracing();
    let call = locked(&thread.call);
    seen.took += match &activity {
        Some(now) if !is_blocked => now.processor_time.saturating_sub(seen.processor_time),
        _ => INTERVAL,
    };
    if call.number != seen.number {
        *seen = Observation {
            number: call.number,
            ..Observation::default()
        };
    }
    seen.processor_time = activity.map_or(Duration::ZERO, |now| now.processor_time);
    if seen.took >= call.watch.limit() && !seen.is_named {
        seen.is_named = true;
        report_slow(&call, thread, seen.took);
    }

    // The call may have returned since the check of the thread.
    if !waits || !thread.is_busy.load(Ordering::Acquire) {
        return;
    }
    let times = blocked.entry(call.functions()).or_default();
    *times += 1;
    if *times == BLOCKED {
        // A correct node may block, so this is no error.
        let prefix = if call.watch.ends_process {
            call.watch.prefix
        } else {
            "glomer warn: "
        };
        report(format_args!("{prefix}{call}{BLOCKS}"));
    }
}

/// Reports a call that has exceeded its limit, and ends the process if its watch says so.
fn report_slow(call: &WatchedCall, thread: &WatchedThread, took: Duration) {
    let text = format!(
        "{call} has not returned for {} s of real time. Does it loop without end, or \
         wait for something outside of the simulation?{}",
        took.as_secs(),
        call.details(thread.test.as_deref())
    );
    if call.watch.ends_process && !is_debugged() {
        report(format_args!(
            "\nglomer error: {text}\nThis ends the process, with all its tests, since nothing else can stop a \
             handler. {TIMEOUT_VARIABLE}=60 would wait for 60 s. In a debugger, set {TIMEOUT_VARIABLE}=0 to wait \
             forever."
        ));
        process::exit(FAILED);
    }
    report(format_args!("{}{text}", call.watch.prefix));
}

impl Watch {
    fn limit(&self) -> Duration {
        static PATIENCE: OnceLock<Option<Duration>> = OnceLock::new();

        let patience = PATIENCE.get_or_init(|| {
            let seconds = env::var(TIMEOUT_VARIABLE).ok()?.trim().parse().ok()?;
            Some(match seconds {
                0 => Duration::MAX,
                _ => Duration::from_secs(seconds),
            })
        });
        match patience {
            Some(patience) if self.ends_process => *patience,
            _ => self.limit,
        }
    }
}

/// Returns whether a debugger is attached to this process. Without `/proc`, as on macOS, it returns `false`.
fn is_debugged() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let tracer = status
        .lines()
        .find_map(|line| line.strip_prefix("TracerPid:"));
    tracer.is_some_and(|tracer| tracer.trim() != "0")
}

/// Writes directly to standard error, because the test harness holds back the output of
/// `eprintln!`.
fn report(text: fmt::Arguments<'_>) {
    let _ = writeln!(io::stderr(), "{text}");
}

impl WatchedCall {
    /// Returns the functions that may be running.
    fn functions(&self) -> String {
        #[derive(Deserialize)]
        struct Message {
            body: Body,
        }
        #[derive(Deserialize)]
        struct Body {
            #[serde(rename = "type")]
            kind: String,
        }
        let message: Option<Message> = serde_json::from_slice(&self.line).ok();
        let functions = functions_for(message.as_ref().map(|message| &*message.body.kind));
        match (functions.is_empty(), message) {
            (false, _) => functions.join(" or "),
            (true, Some(message)) => format!("a task that waited for `{}`", message.body.kind),
            (true, None) => "a function".to_owned(),
        }
    }

    fn details(&self, test: Option<&str>) -> String {
        let mut details = String::new();
        if let Some(test) = test {
            details += &format!(" Test: {test}.");
        }
        if let Some(seed) = self.watch.seed {
            details += &format!(" Seed: {seed}.");
        }
        if !self.line.is_empty() {
            details += &format!(" Message: {}", excerpt(&self.line));
        }
        details
    }
}

/// The function and its node.
impl fmt::Display for WatchedCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", self.functions(), self.node)
    }
}
