//! Passes the lines of `log` and `tracing` to the log of the node that runs.
//!
//! A test needs logs only when it repeats a failed run. So a passing test installs nothing, and a user's logger
//! comes first even if a node installs it.

use std::fmt::{Debug, Write};

use glomer_runtime::internal::log_to_running_node;
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::subscriber::NoSubscriber;
use tracing_core::{Dispatch, Event, Field, Metadata, Subscriber, dispatcher};

/// Calls `run`, and passes the lines of this thread to their nodes.
pub(super) fn capturing<R>(run: impl FnOnce() -> R) -> R {
    // `log` has one logger for the whole process, which nothing can replace.
    if log::set_logger(&ToNode).is_ok() {
        log::set_max_level(log::LevelFilter::Trace);
    }
    // While `tracing` knows only one subscriber, a thread without it turns off each line that it reaches first.
    let _second = Dispatch::new(NoSubscriber::default());
    dispatcher::with_default(&Dispatch::new(ToNode), run)
}

struct ToNode;

impl log::Log for ToNode {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        let level = record.level();
        let target = record.target();
        let text = record.args();
        log_to_running_node(&format_args!("{level} {target}: {text}"));
    }

    fn flush(&self) {}
}

/// Takes events, and no spans.
impl Subscriber for ToNode {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        !metadata.is_span()
    }

    fn event(&self, event: &Event<'_>) {
        let metadata = event.metadata();
        let mut line = format!("{} {}:", metadata.level(), metadata.target());
        event.record(&mut |field: &Field, value: &dyn Debug| {
            let _ = match field.name() {
                "message" => write!(line, " {value:?}"),
                name => write!(line, " {name}={value:?}"),
            };
        });
        log_to_running_node(&line);
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
