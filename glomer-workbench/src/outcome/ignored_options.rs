//! Finds options that have no effect on a run. Programs may already use them, so they only get a warning.

use crate::faults::plan::Plan;

/// Returns a warning for each given option that the plan ignores. `is_given` takes the name of an option
/// of the command without its dashes, and `shown` writes such a name as the user did.
pub(crate) fn ignored_options(
    plan: &Plan,
    is_given: impl Fn(&str) -> bool,
    shown: impl Fn(&str) -> String,
) -> Vec<String> {
    let workload = plan.workload.name();
    let mut warnings = Vec::new();
    let mut ignore = |options: &[&str], is_ignored: bool, why: String| {
        let given = options.iter().filter(|it| is_ignored && is_given(it));
        warnings.extend(given.map(|option| format!("{} has no effect {why}", shown(option))));
    };
    ignore(
        &["nemesis-interval", "nemesis-targets"],
        plan.faults.iter().next().is_none() && plan.schedule.is_none(),
        format!("without {}", shown("nemesis")),
    );
    // A workload of another crate may read any setting.
    let is_other_than =
        |users: &[&str]| plan.workload.is_maelstroms() && !users.contains(&workload);
    let [lists, registers] = ["txn-list-append", "txn-rw-register"];
    for (options, users) in [
        (&["topology"][..], &["broadcast"][..]),
        (
            &["consistency-models", "max-txn-length"],
            &[lists, registers],
        ),
        (
            &["key-count", "max-writes-per-key"],
            &[lists, registers, "kafka"],
        ),
    ] {
        ignore(
            options,
            is_other_than(users),
            format!("on the workload {workload}"),
        );
    }
    warnings
}
