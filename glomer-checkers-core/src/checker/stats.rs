//! Counts the outcomes of operations, in total and by function.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::edn::Edn;
use crate::history::excerpt::error_in_words;
use crate::history::{History, OpType, lacks_result};
use crate::verdict::name::Name;

use super::{Validity, Verdict};
use crate::verdict::merge_validity;
use crate::words::counted;

#[derive(Default)]
struct Counts {
    ok: usize,
    fail: usize,
    info: usize,
}

impl Counts {
    fn add(&mut self, kind: OpType) {
        match kind {
            OpType::Invoke => {}
            OpType::Ok => self.ok += 1,
            OpType::Fail => self.fail += 1,
            OpType::Info => self.info += 1,
        }
    }

    fn verdict(&self, validity: Validity) -> Verdict {
        Verdict::new(validity)
            .figure("count", self.ok + self.fail + self.info)
            .figure("ok-count", self.ok)
            .figure("fail-count", self.fail)
            .figure("info-count", self.info)
    }

    fn succeeded(&self) -> Validity {
        (self.ok > 0).into()
    }
}

/// Functions that may fail every time. `:crash` only replaces a client.
const MAY_NEVER_SUCCEED: [&str; 2] = ["crash", "debug-topic-partitions"];

/// Counts the completions of clients by type: in total (`count`, `ok-count`, `fail-count`,
/// `info-count`) and for each function (`by-f`). The history is valid if every function succeeded
/// at least once, as for Jepsen's `checker/stats`.
///
/// The workbench checks every run with it.
///
/// ```
/// use glomer_checkers::history::{History, Op, OpType, Process};
/// use glomer_checkers::internal::stats;
/// use glomer_checkers::verdict::Validity;
///
/// let op = |kind, f| Op::new(kind, Process::Client(0), f, 7.into());
/// let history: History = [
///     op(OpType::Invoke, "write"),
///     op(OpType::Ok, "write"),
///     op(OpType::Invoke, "read"),
///     op(OpType::Fail, "read"),
/// ]
/// .into_iter()
/// .collect();
///
/// let verdict = stats(&history);
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(verdict.get("ok-count"), Some(&1.into()));
/// assert_eq!(verdict.reasons()[0].headline(), "no `read` succeeded");
/// ```
pub fn stats(history: &History) -> Verdict {
    let mut all = Counts::default();
    let mut by_f: FxHashMap<&str, Counts> = FxHashMap::default();
    for op in history.client_ops().filter(|op| op.kind != OpType::Invoke) {
        all.add(op.kind);
        by_f.entry(&op.f).or_default().add(op.kind);
    }
    let by_f = BTreeMap::from_iter(by_f);
    let never: Vec<(&&str, &Counts)> = by_f
        .iter()
        .filter(|(f, counts)| counts.ok == 0 && !MAY_NEVER_SUCCEED.contains(f))
        .collect();
    let lacks_results = |f: &str| history.client_ops().any(|op| op.f == f && lacks_result(op));
    let valid = merge_validity(never.iter().map(|(f, _)| {
        if lacks_results(f) {
            Validity::Unknown
        } else {
            Validity::False
        }
    }));
    let shown = Edn::map(
        by_f.iter()
            .map(|(f, counts)| (*f, counts.verdict(counts.succeeded()).to_edn(history))),
    );
    let never = never.into_iter().map(|(f, counts)| {
        if lacks_results(f) {
            return Name::Inconclusive.reason(format!("the history has no result of any `{f}`"));
        }
        let mut operations = history.client_ops().filter(|op| op.f == **f);
        let error = operations.find_map(|op| op.error.as_ref().filter(|error| !error.is_nil()));
        let text = match (counts.fail + counts.info, error.map(error_in_words)) {
            (1, Some(error)) => format!("The only `{f}` ended with {error}."),
            (count, Some(error)) => {
                format!("Clients tried {count} times. The first error was {error}.")
            }
            (count, None) => format!("Clients tried {}.", counted(count, "time")),
        };
        Name::NeverSucceeded
            .reason(format!("no `{f}` succeeded"))
            .because(text, [])
    });
    let verdict = all.verdict(valid).figure("by-f", shown);
    never.fold(verdict, Verdict::because)
}
