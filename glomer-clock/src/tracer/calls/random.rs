//! Returns random bytes from the seed.

use std::io;

use super::{Answer, Call};
use crate::tracer::{Tracer, memory};

/// The maximum number of bytes per call.
const AT_ONCE: u64 = 1 << 20;

impl Tracer {
    pub(super) fn random(&mut self, call: &Call, at: u64, count: u64) -> io::Result<Answer> {
        let mut bytes = vec![0; count.min(AT_ONCE) as usize];
        self.bytes.fill(&mut bytes);
        memory::write(call.pid, at, &bytes)?;
        Ok(Answer::Done(bytes.len() as i64))
    }

    /// Returns a random identifier, as the kernel writes it.
    pub(super) fn uuid(&mut self) -> String {
        let high = self.bytes.next();
        let low = self.bytes.next();
        // Four bits are the version, and two the variant.
        let high = high & !0xf000 | 0x4000;
        let low = low & !(3 << 62) | 2 << 62;
        format!(
            "{:08x}-{:04x}-{:04x}-{:04x}-{:012x}\n",
            high >> 32,
            high >> 16 & 0xffff,
            high & 0xffff,
            low >> 48,
            low & 0xffff_ffff_ffff
        )
    }
}
