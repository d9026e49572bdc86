//! The processor cores that a program sees: the same on every machine.
//!
//! Runtimes start a worker thread for each core. With a single one, a task that blocks would stop
//! all others, which it does on hardly any real machine.

use std::io;

use nix::libc;

use super::{Answer, Call, failed};
use crate::tracer::memory;

/// Two cores, as a mask and as a list.
const MASK: u64 = 0b11;
const LIST: &str = "0-1\n";

/// Handles `sched_getaffinity`.
pub(super) fn affinity(call: &Call) -> io::Result<Answer> {
    let [_, size, at, ..] = call.arguments;
    let mask = MASK.to_ne_bytes();
    if (size as u32 as usize) < mask.len() {
        return Ok(failed(libc::EINVAL));
    }
    memory::write(call.pid, at, &mask)?;
    Ok(Answer::Done(mask.len() as i64))
}

/// Returns the content of a file from which runtimes take the number of cores, or the share of a
/// container in them.
pub(super) fn file(path: &str) -> Option<&'static str> {
    if let Some(name) = path.strip_prefix("/sys/devices/system/cpu/") {
        return matches!(name, "online" | "possible" | "present").then_some(LIST);
    }
    match path.strip_prefix("/sys/fs/cgroup/")?.rsplit('/').next()? {
        "cpu.max" => Some("max 100000\n"),
        "cpu.cfs_quota_us" => Some("-1\n"),
        _ => None,
    }
}
