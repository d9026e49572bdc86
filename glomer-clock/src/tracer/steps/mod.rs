//! Stops a program after each [`Step`], if the caller watches a folder.
//!
//! Invariant: a step is no occasion to switch threads. The thread stays stopped, and is the first to continue.

mod calls;
mod folder;

use std::io;
use std::path::Path;

use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use self::calls::{Intent, WATCHED};
use self::folder::Folder;
use super::arch::Registers;
use super::borrowed::Borrowed;
use super::calls::WRITES;
use super::stops::{self, Stop};
use super::tasks::{Resume, State};
use super::{Tracer, filter, ignore_killed};
use crate::{Step, SyncScope};

pub(super) struct Steps {
    folder: Folder,
    /// The step that the caller has not taken yet.
    last: Option<Step>,
    scope: SyncScope,
    /// The thread that took it. Its state says that it runs.
    stopped: Option<Pid>,
}

impl Tracer {
    pub(crate) fn watch(&mut self, folder: &Path) -> io::Result<()> {
        let folder = Folder::new(folder)?;
        let page = self.process(self.root).map_or(0, |process| process.page);
        let mut thread = Borrowed::new(self.root)?;
        filter::extend_with_maps(&mut thread, WATCHED, page)?;
        thread.restore()?;
        self.steps = Some(Steps {
            folder,
            last: None,
            scope: SyncScope::default(),
            stopped: None,
        });
        Ok(())
    }

    pub(crate) fn take_step(&mut self) -> Option<Step> {
        self.steps.as_mut()?.last.take()
    }

    pub(crate) fn sync_scope(&self) -> SyncScope {
        let steps = self.steps.as_ref();
        steps.map(|steps| steps.scope.clone()).unwrap_or_default()
    }

    pub(super) fn has_step(&self) -> bool {
        self.steps
            .as_ref()
            .is_some_and(|steps| steps.last.is_some())
    }

    pub(super) fn add_step(&mut self, step: Option<Step>) {
        if let Some(steps) = &mut self.steps {
            steps.last = step;
        }
    }

    fn add_scoped_step(&mut self, step: Step, scope: SyncScope) {
        if let Some(steps) = &mut self.steps {
            steps.last = Some(step);
            steps.scope = scope;
        }
    }

    /// Lets a thread run on, but only after the caller has seen its step.
    pub(super) fn end_step(&mut self, tid: Pid) -> io::Result<()> {
        match &mut self.steps {
            Some(steps) if steps.last.is_some() => steps.stopped = Some(tid),
            _ => self.run_on(tid)?,
        }
        Ok(())
    }

    pub(super) fn continue_after_step(&mut self) -> io::Result<()> {
        self.add_step(None);
        match self.steps.as_mut().and_then(|steps| steps.stopped.take()) {
            Some(tid) => self.run_on(tid),
            None => Ok(()),
        }
    }

    /// Returns whether the thread of the last step has yet to continue. It still counts as running.
    pub(super) fn is_stopped_at_step(&self) -> bool {
        self.steps
            .as_ref()
            .is_some_and(|steps| steps.stopped.is_some())
    }

    /// Lets the thread of the last step continue in a new turn, with the time of that turn.
    pub(super) fn reschedule_after_step(&mut self) {
        if let Some(tid) = self.steps.as_mut().and_then(|steps| steps.stopped.take()) {
            self.set(tid, State::Ready(Resume::default()));
        }
    }

    /// Returns whether [`step`](Self::step) handles a system call.
    pub(super) fn is_step(&self, call: i64) -> bool {
        self.steps.is_some() && (call == libc::SYS_mmap || WATCHED.contains(&call))
    }

    /// Handles the start of a system call that may be a step.
    pub(super) fn step(&mut self, tid: Pid, pid: Pid, mut registers: Registers) -> io::Result<()> {
        if WRITES.contains(&registers.call()) && self.write_output(tid, pid, registers)? {
            let bytes = std::mem::take(&mut self.output.bytes);
            self.output.handed_over += bytes.len();
            self.add_step(Some(Step::Output(bytes)));
            return self.end_step(tid);
        }
        let folder = self.steps.as_ref().map(|steps| &steps.folder);
        match folder.and_then(|folder| calls::intent(folder, tid, &registers)) {
            None => {}
            // The kernel answers a call that syncs nothing.
            Some(Intent::Sync {
                file: Some(file), ..
            }) if !self.file(pid, file).is_some_and(calls::can_sync) => {}
            Some(Intent::Sync { step, scope, .. }) => {
                registers.answer(0);
                ignore_killed(registers.set(tid))?;
                self.add_scoped_step(step, scope);
            }
            Some(Intent::Change(change)) => {
                ignore_killed(ptrace::syscall(tid, None))?;
                match stops::wait_for(tid)? {
                    Stop::Call => {}
                    stop => return self.handle_stop(tid, stop),
                }
                let result = Registers::read(tid)?.result();
                if let Some((step, scope)) = change.step(result, |number| self.file(pid, number)) {
                    self.add_scoped_step(step, scope);
                }
            }
        }
        self.end_step(tid)
    }

    /// Notes the step that a thread is about to take with `open`. Returns whether there is one.
    pub(super) fn begin_open(&mut self, tid: Pid, base: u64, path: u64, flags: u64) -> bool {
        let folder = self.steps.as_ref().map(|steps| &steps.folder);
        let step = folder.and_then(|folder| calls::open(folder, tid, base, path, flags));
        let is_step = step.is_some();
        if let Some(task) = self.task(tid) {
            task.opening = step;
        }
        is_step
    }
}
