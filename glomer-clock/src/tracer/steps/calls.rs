//! Translates system calls into steps.

use std::fs;
use std::os::fd::OwnedFd;
use std::path::PathBuf;

use nix::libc;
use nix::unistd::Pid;
use rustix::fs::{FileType, OFlags, fcntl_getfl, fstat, tell};

use super::folder::{Folder, Opened};
use crate::tracer::arch::{Registers, old, unnamed};
use crate::tracer::memory;
use crate::{Step, SyncScope};

/// The calls that change or sync files, apart from `open` and `mmap`. `sync_file_range` is not one of them: it stores
/// no length, and does not flush the disk's cache.
pub(super) const WATCHED: &[i64] = &[
    libc::SYS_copy_file_range,
    old::SYS_creat,
    libc::SYS_fallocate,
    libc::SYS_fdatasync,
    libc::SYS_fsync,
    libc::SYS_ftruncate,
    libc::SYS_io_setup,
    old::SYS_link,
    libc::SYS_linkat,
    old::SYS_mkdir,
    libc::SYS_mkdirat,
    libc::SYS_msync,
    libc::SYS_openat2,
    libc::SYS_pwrite64,
    libc::SYS_pwritev,
    libc::SYS_pwritev2,
    old::SYS_rename,
    unnamed::SYS_renameat,
    libc::SYS_renameat2,
    old::SYS_rmdir,
    unnamed::SYS_sendfile,
    libc::SYS_splice,
    old::SYS_symlink,
    libc::SYS_symlinkat,
    libc::SYS_sync,
    libc::SYS_syncfs,
    libc::SYS_truncate,
    old::SYS_unlink,
    libc::SYS_unlinkat,
    libc::SYS_write,
    libc::SYS_writev,
];

/// The base of a path that starts in the current directory.
const CWD: u64 = libc::AT_FDCWD as u64;

/// The result of a call that was interrupted, and that the kernel will start again.
const RESTARTS: i64 = -512;

const RELINKED: Step = Step::Other("a file that is open under a removed name");

/// What a system call is about to do in the folder.
pub(super) enum Intent {
    /// The call only waits for the disk, so the kernel need not execute it.
    Sync {
        step: Step,
        scope: SyncScope,
        /// The number of the open file that the call names.
        file: Option<u64>,
    },
    Change(Change),
}

/// A call that is a step if it succeeds.
pub(super) enum Change {
    Known(Step),
    /// A call whose step depends on the state of an open file after it.
    OfFile {
        file: PathBuf,
        number: u64,
        kind: FileCall,
    },
}

#[derive(Clone, Copy)]
pub(super) enum FileCall {
    /// A write at an offset, or at the file's position, with the flags of `pwritev2`.
    Write(Option<u64>, i32),
    /// A copy of bytes from another file.
    Copy,
    /// A copy of bytes from a pipe, which may have to wait.
    Splice,
    /// `fallocate`, with its mode.
    Allocate(i32),
    Map,
}

/// Returns `None` if a call does not concern the folder.
pub(super) fn intent(folder: &Folder, tid: Pid, registers: &Registers) -> Option<Intent> {
    let [first, second, third, fourth, fifth, sixth] = registers.arguments();
    let name = |base: u64, at: u64| folder.name(tid, base, at);
    let of_file = |number: u64, kind: FileCall| {
        Some(Intent::Change(match folder.opened(tid, number)? {
            Opened::Named(file) => Change::OfFile { file, number, kind },
            Opened::Relinked => Change::Known(RELINKED),
        }))
    };
    let step_of = |number: u64, step: &dyn Fn(PathBuf) -> Step| match folder.opened(tid, number)? {
        Opened::Named(file) => Some(step(file)),
        Opened::Relinked => Some(RELINKED),
    };
    let sync = |step: Step, file: Option<u64>| {
        let scope = SyncScope {
            range: None,
            is_data_only: registers.call() == libc::SYS_fdatasync,
        };
        Some(Intent::Sync { step, scope, file })
    };
    let step = match registers.call() {
        libc::SYS_write | libc::SYS_writev => return of_file(first, FileCall::Write(None, 0)),
        libc::SYS_pwrite64 | libc::SYS_pwritev => {
            return of_file(first, FileCall::Write(Some(fourth), 0));
        }
        libc::SYS_pwritev2 => {
            let offset = (fourth != u64::MAX).then_some(fourth);
            return of_file(first, FileCall::Write(offset, sixth as i32));
        }
        unnamed::SYS_sendfile => return of_file(first, FileCall::Copy),
        libc::SYS_copy_file_range => return of_file(third, FileCall::Copy),
        libc::SYS_splice => return of_file(third, FileCall::Splice),
        libc::SYS_fallocate => return of_file(first, FileCall::Allocate(second as i32)),
        libc::SYS_mmap => return of_file(fifth, FileCall::Map),

        libc::SYS_fsync | libc::SYS_fdatasync => {
            return sync(step_of(first, &Step::Sync)?, Some(first));
        }
        libc::SYS_syncfs => return sync(Step::SyncAll, Some(first)),
        libc::SYS_sync => return sync(Step::SyncAll, None),
        libc::SYS_msync => return msync(folder, tid, first, second, third),

        libc::SYS_ftruncate => step_of(first, &|file| Step::Resize(file, second))?,
        libc::SYS_truncate => Step::Resize(folder.target(tid, CWD, first)?, second),
        old::SYS_creat => open(
            folder,
            tid,
            CWD,
            first,
            (libc::O_CREAT | libc::O_TRUNC) as u64,
        )?,
        libc::SYS_openat2 => open(
            folder,
            tid,
            first,
            second,
            memory::read_u64(tid, third).ok()?,
        )?,
        old::SYS_mkdir => Step::Create(name(CWD, first)?),
        libc::SYS_mkdirat => Step::Create(name(first, second)?),
        old::SYS_symlink => Step::Create(name(CWD, second)?),
        libc::SYS_symlinkat => Step::Create(name(second, third)?),
        old::SYS_link => link(name(CWD, first), name(CWD, second)?),
        libc::SYS_linkat if fifth as i32 & libc::AT_SYMLINK_FOLLOW != 0 => {
            link(folder.target(tid, first, second), name(third, fourth)?)
        }
        libc::SYS_linkat => link(name(first, second), name(third, fourth)?),
        old::SYS_unlink | old::SYS_rmdir => Step::Remove(name(CWD, first)?),
        libc::SYS_unlinkat => Step::Remove(name(first, second)?),
        old::SYS_rename => rename(name(CWD, first), name(CWD, second))?,
        libc::SYS_renameat2 if fifth as u32 & libc::RENAME_EXCHANGE != 0 => {
            name(first, second).or_else(|| name(third, fourth))?;
            Step::Other("`RENAME_EXCHANGE`")
        }
        unnamed::SYS_renameat | libc::SYS_renameat2 => {
            rename(name(first, second), name(third, fourth))?
        }

        libc::SYS_io_setup => Step::Other("`io_setup`"),
        _ => return None,
    };
    Some(Intent::Change(Change::Known(step)))
}

/// Returns `None` for an `msync` that Linux refuses, or that syncs nothing in the folder.
fn msync(folder: &Folder, tid: Pid, start: u64, length: u64, flags: u64) -> Option<Intent> {
    let page = rustix::param::page_size() as u64;
    let is_aligned = start.is_multiple_of(page);
    if !is_aligned || flags as i32 & !libc::MS_INVALIDATE != libc::MS_SYNC {
        return None;
    }
    let end = start.checked_add(length)?.checked_next_multiple_of(page)?;
    let mut files = folder.mapped(tid, start..end)?;
    let (path, range) = files.pop_first()?;
    let step = if files.is_empty() {
        Step::Sync(path)
    } else {
        Step::Other("one `msync` for several files")
    };
    let scope = SyncScope {
        range: Some(range),
        is_data_only: true,
    };
    Some(Intent::Sync {
        step,
        scope,
        file: None,
    })
}

/// Returns whether a sync of this open file reaches a disk.
pub(super) fn can_sync(file: OwnedFd) -> bool {
    let kind = fstat(&file).map(|about| FileType::from_raw_mode(about.st_mode));
    matches!(kind, Ok(FileType::RegularFile | FileType::Directory))
        && fcntl_getfl(&file).is_ok_and(|flags| !flags.contains(OFlags::PATH))
}

/// Returns the step of an `open` that is about to create or truncate a file.
pub(super) fn open(folder: &Folder, tid: Pid, base: u64, path: u64, flags: u64) -> Option<Step> {
    let has = |flag: i32| flags as i32 & flag != 0;
    if !has(libc::O_CREAT | libc::O_TRUNC) {
        return None;
    }
    let file = folder.target(tid, base, path)?;
    match fs::metadata(folder.absolute(&file)) {
        Ok(about) => (has(libc::O_TRUNC) && about.is_file()).then_some(Step::Resize(file, 0)),
        Err(_) => Some(Step::Create(file)),
    }
}

fn link(from: Option<PathBuf>, to: PathBuf) -> Step {
    match from {
        Some(from) => Step::Link(from, to),
        None => Step::Create(to),
    }
}

fn rename(from: Option<PathBuf>, to: Option<PathBuf>) -> Option<Step> {
    match (from, to) {
        (Some(from), Some(to)) => Some(Step::Rename(from, to)),
        (Some(from), None) => Some(Step::Remove(from)),
        (None, to) => to.map(Step::Create),
    }
}

impl Change {
    /// Returns the step of a call with this result, if it has one, and the scope of a write that syncs. `open_file`
    /// returns a file by its number.
    pub(super) fn step(
        self,
        result: i64,
        open_file: impl FnOnce(u64) -> Option<OwnedFd>,
    ) -> Option<(Step, SyncScope)> {
        let unsynced = |step: Step| (step, SyncScope::default());
        let (file, number, kind) = match self {
            Change::Known(step) => return (result >= 0).then(|| unsynced(step)),
            Change::OfFile { file, number, kind } => (file, number, kind),
        };
        let handle = open_file(number)?;
        let flags = fcntl_getfl(&handle).ok()?;
        let length = || fstat(&handle).ok().map(|about| about.st_size as u64);
        // `O_SYNC` includes this flag.
        let mut is_synced = flags.bits() as i32 & libc::O_DSYNC != 0;
        let mut is_data_only = flags.bits() as i32 & libc::O_SYNC != libc::O_SYNC;
        // The call waits for its pipe, and will write while the tracer attends to other threads.
        if matches!(kind, FileCall::Splice) && result == RESTARTS {
            return Some(unsynced(if is_synced {
                Step::Other("a `splice` with `O_SYNC` that had to wait")
            } else {
                Step::Map(file)
            }));
        }

        let result = u64::try_from(result).ok()?;
        let range = match kind {
            // `mprotect` can make any such mapping writable.
            FileCall::Map => {
                return flags
                    .contains(OFlags::RDWR)
                    .then(|| unsynced(Step::Map(file)));
            }
            FileCall::Allocate(0) => return Some(unsynced(Step::Resize(file, length()?))),
            FileCall::Allocate(libc::FALLOC_FL_KEEP_SIZE) => return None,
            FileCall::Write(..) | FileCall::Copy | FileCall::Splice if result == 0 => return None,
            FileCall::Allocate(_) | FileCall::Copy | FileCall::Splice => None,
            FileCall::Write(offset, call_flags) => {
                is_synced |= call_flags & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0;
                is_data_only &= call_flags & libc::RWF_SYNC == 0;
                let appends = flags.contains(OFlags::APPEND) || call_flags & libc::RWF_APPEND != 0;
                let end = match offset {
                    _ if appends => length(),
                    Some(offset) => Some(offset + result),
                    None => tell(&handle).ok(),
                };
                end.map(|end| end.saturating_sub(result)..end)
            }
        };
        let scope = SyncScope {
            range: range.clone(),
            is_data_only,
        };
        let step = Step::Write {
            file,
            range,
            is_synced,
        };
        Some((step, scope))
    }
}
