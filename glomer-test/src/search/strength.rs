//! Counts the variants of a schedule that fail, while its regression test is still red.
//!
//! If only the exact replay fails, any edit of the nodes may turn the test green. That can be seen only before the fix.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{fmt, io};

use glomer_checkers_core::internal::counted;
use glomer_runtime::internal::find_first_on;

use super::{Inputs, Investigation, Search, Threads};
use crate::case::Case;
use crate::inquiry::{Purpose, locked};

/// No variant starts after this much real time.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// With this many failing variants, a test is strong, and the count ends.
const ENOUGH: usize = 5;

/// How many variants of a schedule fail.
#[derive(Clone, Copy, Debug, Default)]
pub struct Strength {
    tried: usize,
    failed: usize,
    /// Whether the count has left out variants.
    is_partial: bool,
}

impl Search<'_> {
    /// Continues the regression test of a case after the failure that has ended it, only to count. Returns `None` for
    /// another search, or if no variant ran.
    ///
    /// # Errors
    /// If an input is wrong, or a run cannot take place.
    pub fn strength(
        &self,
        case: &Case,
        last: Option<&Investigation>,
        indices: Range<u64>,
        inputs: &Inputs<'_>,
    ) -> io::Result<Option<Strength>> {
        let Some((last, recorded)) = last.zip(case.schedule.as_ref()) else {
            return Ok(None);
        };
        let report = &last.report;
        if !report.rules.tries_neighbours || report.fails_with_any_seed() {
            return Ok(None);
        }

        let began = Instant::now();
        let verdicts: Mutex<BTreeMap<u64, bool>> = Mutex::default();
        let continues = |index: &u64| {
            let failures = locked(&verdicts).values().filter(|fails| **fails).count();
            *index <= last.index
                || failures < ENOUGH && began.elapsed() < TIME_LIMIT && !self.lab.is_interrupted()
        };
        let run = |thread: usize, index: u64| -> io::Result<()> {
            let (case, plan) = inputs(index).map_err(io::Error::other)?;
            let fails = if plan.seed == recorded.seed {
                None
            } else if index <= last.index {
                Some(index == last.index)
            } else {
                let variant = self.lab.run_variant(case, plan, Purpose::Verdict(thread))?;
                variant
                    .and_then(|variant| (!self.lab.is_interrupted()).then(|| variant.has_failed()))
            };
            locked(&verdicts).extend(fails.map(|fails| (index, fails)));
            Ok(())
        };
        let threads = match self.threads {
            Threads::This => 1,
            Threads::New(count) => count,
        };
        let end = indices.end;
        let error = find_first_on(threads, indices.take_while(continues), |thread, index| {
            run(thread, index).err()
        });
        if let Some((_, error)) = error {
            return Err(error);
        }

        // Other threads have run ahead, which must not change the count.
        let mut strength = Strength::default();
        for (index, fails) in locked(&verdicts).iter() {
            if strength.failed < ENOUGH {
                strength.tried += 1;
                strength.failed += usize::from(*fails);
                strength.is_partial = index + 1 < end;
            }
        }
        Ok((strength.tried > 0).then_some(strength))
    }
}

impl fmt::Display for Strength {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let first = if self.is_partial { "first " } else { "" };
        let variants = counted(self.tried, "variant");
        let fail = if self.failed == 1 { "fails" } else { "fail" };
        write!(
            f,
            "Of the {first}{variants} of this schedule, {} {fail}.",
            self.failed
        )?;
        if self.failed < ENOUGH && 2 * self.failed < self.tried {
            f.write_str(
                " So the test is weak: after an edit, it may pass with the bug still there. Also keep the search \
                 that found the bug.",
            )?;
        }
        Ok(())
    }
}
