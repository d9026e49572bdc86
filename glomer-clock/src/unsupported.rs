//! Replaces the tracer on systems without virtual time.

use std::convert::Infallible;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::{Error, FileUse, Step, SyncScope, Turn};

pub(crate) const IS_SUPPORTED: bool = false;

/// A type without values: no program runs in virtual time here.
pub(crate) struct Tracer(Infallible);

impl Tracer {
    pub(crate) fn spawn(_: &Command, _: u64, _: Stdio) -> Result<Tracer, Error> {
        Err(Error::Unsupported)
    }

    pub(crate) fn watch(&mut self, _: &Path) -> io::Result<()> {
        match self.0 {}
    }

    pub(crate) fn take_step(&mut self) -> Option<Step> {
        match self.0 {}
    }

    pub(crate) fn sync_scope(&self) -> SyncScope {
        match self.0 {}
    }

    pub(crate) fn begin(&mut self, _: Duration, _: &[u8]) {
        match self.0 {}
    }

    pub(crate) fn poll_at_full_speed(&mut self) {
        match self.0 {}
    }

    pub(crate) fn set_wall_clock_offset(&mut self, _: i64) {
        match self.0 {}
    }

    pub(crate) fn proceed(&mut self, _: Duration) -> Result<Option<Turn>, Error> {
        match self.0 {}
    }

    pub(crate) fn suspend(&mut self) -> Result<(), Error> {
        match self.0 {}
    }

    pub(crate) fn worked(&mut self) -> Duration {
        match self.0 {}
    }

    pub(crate) fn waiting_input(&self) -> usize {
        match self.0 {}
    }

    pub(crate) fn close_input(&mut self) {
        match self.0 {}
    }

    pub(crate) fn new_ids(&self) -> &[u32] {
        match self.0 {}
    }

    pub(crate) fn file_uses(&mut self) -> Vec<FileUse> {
        match self.0 {}
    }

    pub(crate) fn unrepeatable(&self) -> Option<&str> {
        match self.0 {}
    }
}
