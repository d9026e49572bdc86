//! Warns of error codes that the protocol does not define, because they hide the outcome of operations.

use std::collections::BTreeMap;

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::counted;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::request_error::{ERROR_CODE, FIRST_CUSTOM_CODE};

/// Maximum number of warnings.
const SHOWN: usize = 3;

/// Returns a warning for each such code that left operations with an unknown outcome.
pub(crate) fn warnings(run: &Run, plan: &Plan) -> impl Iterator<Item = String> {
    let mut counts: BTreeMap<Option<i64>, usize> = BTreeMap::new();
    let unknown = run
        .history
        .client_ops()
        .filter(|op| op.kind == OpType::Info);
    for code in unknown.filter_map(|op| op.extra(ERROR_CODE)) {
        *counts.entry(code.as_int()).or_default() += 1;
    }
    // A custom workload defines its own codes.
    counts.retain(|code, _| !plan.workload.is_custom() || *code < Some(FIRST_CUSTOM_CODE.into()));
    counts.into_iter().take(SHOWN).map(|(code, count)| {
        let error = match code {
            Some(code) => format!("error {code}, which the protocol does not define"),
            None => "an error without a valid code".to_owned(),
        };
        format!(
            "{} got {error}; the checker must assume that such an operation may have happened; if it \
             did not, reply with a definite code, such as 11 (temporarily unavailable), 14 (abort) or 30 (transaction conflict)",
            counted(count, "operation")
        )
    })
}
