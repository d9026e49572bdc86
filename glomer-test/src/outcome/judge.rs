//! The judge, which decides the verdict of each run: of `Test`, of the commands, and of a stored run.
//!
//! Reasons have this rank:
//!
//! 1. a broken invariant
//! 2. an error or a malformed message of a node
//! 3. a broken promise to a client
//! 4. no progress, or too few operations succeeded
//! 5. the run shows nothing

use std::panic::AssertUnwindSafe;

use super::evidence::Evidence;
use super::failure_kind::FailureKind;
use super::inconclusive::{self, Inconclusive};
use super::results::{Expectations, Results, check_run};
use super::rules::{ErrorRule, Role, Rules};
use super::tested::Tested;
use super::{incident, silent_nodes};
use crate::checker::Availability;
use crate::drivers::run::Run;
use crate::faults::plan::Plan;
use crate::internal::{VerdictExt, counted};
use crate::verdict::{Reason, Validity, Verdict};

/// Judges the run of a plan. `availability` is the fraction of operations that must succeed.
pub fn judge(plan: Plan, run: Run, availability: Option<Availability>, rules: Rules) -> Tested {
    let expected = Expectations::of(&plan, availability);
    let results = check_run(&run, &expected);
    let inconclusive = Inconclusive::of(
        &run,
        &results.checked,
        results.validity,
        results.asked_nothing,
        &expected,
    );
    let mut tested = Tested {
        seed: plan.seed,
        failure_kinds: failure_kinds(&run, &results, &expected, inconclusive),
        evidence: Evidence::of(&run, &plan),
        run,
        results,
        objections: Vec::new(),
        rules,
        inconclusive,
        caveats: Vec::new(),
        failed_check: None,
        records: None,
        plan: AssertUnwindSafe(plan),
        expected: AssertUnwindSafe(expected),
    };
    // Each step puts its reason before those of the earlier ones.
    tested.explain_checkers();
    tested.weigh_missing_results();
    tested.weigh_progress();
    tested.weigh_idle_invariants();
    if tested.problem_follows_from_error() {
        tested.explain_problem();
        tested.weigh_errors();
    } else {
        tested.weigh_errors();
        tested.explain_problem();
    }
    tested.add_caveats();
    tested.note_fault_targets();
    tested.results.update_map();
    tested
}

/// Returns the failures that shrinking must keep. A run that only shows nothing has none, because any
/// node shows nothing in a run that is small enough.
fn failure_kinds(
    run: &Run,
    results: &Results,
    expected: &Expectations,
    inconclusive: Option<Inconclusive>,
) -> Vec<FailureKind> {
    match (&run.problem, inconclusive) {
        // Everything else may only follow from the early end.
        (Some(problem), _) => vec![FailureKind::new(problem.failure_kind())],
        (None, Some(_)) => Vec::new(),
        (None, None) => FailureKind::all(run, results, expected, results.validity, |_| true),
    }
}

impl Tested {
    /// Gives a reason to a verdict without one, and removes the reasons that say nothing of the nodes.
    fn explain_checkers(&mut self) {
        let Results { checked, why, .. } = &mut self.results;
        let is_broken = inconclusive::breaks_a_promise(&self.run, &checked.workload);
        let is_from = |verdict: &Verdict, reason: &Reason| {
            let mut reasons = verdict.reasons().iter();
            reasons.any(|it| it.headline() == reason.headline())
        };
        if self.run.problem.is_some() {
            why.retain(|reason| is_broken && is_from(&checked.workload, reason));
            return;
        }
        let is_excused = is_broken && inconclusive::is_excused(&self.run, &self.expected);
        if is_excused {
            why.retain(|reason| !is_from(&checked.stats, reason));
        }
        // Operations that failed cannot depend on each other, so their failure is the reason.
        if inconclusive::lacks_dependencies(&checked.workload)
            && checked.stats.validity() == Validity::False
        {
            why.retain(|reason| !is_from(&checked.workload, reason));
        }
        // Maelstrom may reject the run that a schedule was shrunk from, or reject this run for another reason.
        if self.rules.is_shrunk || checked.stats.validity() != Validity::True && !is_excused {
            why.forget_maelstrom();
        }
        let workload = &checked.workload;
        if workload.validity() != Validity::True && workload.reasons().is_empty() {
            let reason = Reason::new(match workload.error() {
                Some(error) => error.to_owned(),
                None => format!(
                    "the checker of the workload finds the run {}; its figures are under :workload",
                    workload.validity()
                ),
            });
            why.insert(if is_broken { 0 } else { why.reasons().len() }, reason);
        }
    }

    /// Decides the verdict of a run in which too little succeeded to show anything.
    fn weigh_missing_results(&mut self) {
        if self.rules.role == Role::Alone {
            self.inconclusive = self.inconclusive.filter(|_| self.results.asked_nothing);
            return;
        }
        if let Some(problem) = &self.run.problem {
            let workload = &self.results.checked.workload;
            if !problem.is_violation() && !inconclusive::breaks_a_promise(&self.run, workload) {
                self.results.validity = Validity::Unknown;
            }
            return;
        }
        if self.inconclusive.is_none() {
            return;
        }
        if self.results.why.is_empty() {
            self.results.why.insert(0, Reason::new(NO_OPERATION));
        }
        self.results.validity = Validity::Unknown;
        if self.rules.role == Role::Replay && inconclusive::is_excused(&self.run, &self.expected) {
            let reasons = self.reasons().map(|it| it.headline().to_owned());
            let note = format!(
                "the replay is too small for all checks: {}",
                reasons.collect::<Vec<_>>().join("; ")
            );
            self.results.warnings.push(note);
            self.results.why.retain(|_| false);
            self.results.validity = Validity::True;
        }
    }

    /// Makes a run unknown if one of its invariants checked no state.
    fn weigh_idle_invariants(&mut self) {
        if let Some(why) = self.idle_invariant() {
            let reason = Reason::new("an invariant checked no state");
            let reason = reason.because(format!("{}.", why.trim_end_matches('.')), []);
            let is_invalid = self.validity() == Validity::False;
            let place = if is_invalid {
                self.reasons().count()
            } else {
                0
            };
            self.results.why.insert(place, reason);
            self.results.validity = self.validity().max(Validity::Unknown);
            self.inconclusive = None;
        }
    }

    fn weigh_errors(&mut self) {
        let (errors, rule) = (&self.run.node_errors, self.rules.errors);
        if errors.total() == 0 {
            return;
        }
        if rule == ErrorRule::Tolerate {
            return self.warn_of_ended_nodes();
        }
        // Compare the causes alone: another run may have them on other nodes and in other numbers.
        let causes = errors.causes.iter().map(|it| FailureKind::new(&it.cause));
        let is_first = rule == ErrorRule::Fail && self.run.problem.is_none();
        let place = if is_first {
            0
        } else {
            self.failure_kinds.len()
        };
        self.failure_kinds.splice(place..place, causes);
        if rule == ErrorRule::Fail {
            self.results.validity = Validity::False;
            self.inconclusive = None;
        }
        if self.validity() != Validity::True {
            self.results.why.lead(incident::of_errors(&self.run));
            return;
        }
        let first = &errors.causes[0].node;
        let is_alone = errors.causes.iter().all(|cause| cause.node == *first);
        self.caveats.push(format!(
            "{} reported {}",
            if is_alone { first } else { "nodes" },
            counted(errors.total() as usize, "error")
        ));
    }

    /// Warns of nodes that a tolerated panic ended, because later checks do not see them.
    fn warn_of_ended_nodes(&mut self) {
        let logs = self.run.node_errors.others.iter();
        let ended = logs.filter(|log| log.tail.iter().any(|line| line.contains("`end_on_panic`")));
        self.results.warnings.extend(ended.map(|log| {
            format!(
                "{} ended after a panic, as `end_on_panic` or a write of a part demands; it stays down unless \
                 a fault restarts it, and checks of states skip it",
                log.node
            )
        }));
    }

    /// Makes the problem that ended the run its first reason.
    fn explain_problem(&mut self) {
        if let Some(problem) = &self.run.problem {
            let reason = incident::of_problem(&self.run, problem);
            self.results.why.lead(reason);
        }
    }

    /// Adds what a valid verdict would hide.
    fn add_caveats(&mut self) {
        let mut caveats = self.run.node_errors.unused_functions.clone();
        if self.run.problem.is_none() {
            caveats.extend(silent_nodes::stalls(&self.run.history, &self.expected));
            if self.evidence.operations == 0 && self.rules.role == Role::Alone {
                caveats.push(NO_OPERATION.to_owned());
            }
        }
        self.results.warnings.extend_from_slice(&caveats);
        self.caveats.extend(caveats);
        // The run has its own warning for these.
        let given = self.plan.setting.choices.keys();
        let unused = given.filter(|name| !self.run.choices.contains_key(*name));
        self.caveats
            .extend(unused.map(|name| format!("no node offered the option `{name}`")));
    }
}

pub(super) const NO_OPERATION: &str = "clients performed no operation, so the run shows nothing";
