//! The findings of a run with their judgement, and the reasons and warnings that follow from both.

use super::answers::Answers;
use super::checks;
use super::expectations::Expectations;
use super::explanation::Explanation;
use super::finding::{Finding, Kind};
use super::judge::{Inconclusive, Judgement, could_not_succeed, is_by_chance, judge};
use super::rules::{ErrorRule, Rules};
use super::verdicts::Verdicts;
use crate::drivers::run::Run;
use crate::faults::plan::Plan;
use crate::verdict::Validity;

/// Explains why a run of this number of nodes shows nothing.
fn why_nothing_was_asked(nodes: usize) -> String {
    let cut_off = match nodes {
        1 => "",
        _ => ", could reach at most half of the cluster because of faults",
    };
    format!(
        "Each time, the node was killed or paused{cut_off}, or replied that it was not available yet. So the \
         run shows nothing."
    )
}

/// A judgement, with the input of the judge.
#[derive(Clone, Debug)]
pub(super) struct Judged {
    pub(super) findings: Vec<Finding>,
    pub(super) answers: Answers,
    pub(super) rules: Rules,
    pub(super) judgement: Judgement,
}

impl Judged {
    /// Checks a run, and judges its findings.
    pub(super) fn of(
        run: &Run,
        plan: &Plan,
        expected: &Expectations,
        checked: &Verdicts,
        rules: Rules,
    ) -> Judged {
        let answers = Answers::of(run, &checked.workload, expected);
        let findings = checks::findings(run, plan, expected, checked, &answers);
        Judged::new(findings, answers, rules)
    }

    /// Judges these findings.
    pub(super) fn new(findings: Vec<Finding>, answers: Answers, rules: Rules) -> Judged {
        Judged {
            judgement: judge(&findings, &answers, rules),
            findings,
            answers,
            rules,
        }
    }

    /// Returns the findings with these indices.
    pub(super) fn at<'a>(&'a self, indices: &'a [usize]) -> impl Iterator<Item = &'a Finding> {
        indices.iter().map(|index| &self.findings[*index])
    }

    /// Returns whether faults kept clients from asking anything.
    pub(super) fn asked_nothing(&self) -> bool {
        self.judgement.inconclusive == Some(Inconclusive::Outage)
            && !self.answers.failed.is_empty()
            && could_not_succeed(&self.answers)
    }

    /// Returns the reasons, with the fates of their messages.
    pub(super) fn explanation(&self, run: &Run, expected: &Expectations) -> Explanation {
        let reasons: Vec<&Finding> = self.at(&self.judgement.reasons).collect();
        let is_of_driver = |finding: &&&Finding| {
            finding.kind < Kind::BrokenPromise
                || matches!(finding.kind, Kind::NoProgress | Kind::FailedCheck)
        };
        let (leading, others) = reasons.split_at(reasons.iter().take_while(is_of_driver).count());
        let mut why = Explanation::of_findings(others, run, expected);
        if others
            .first()
            .is_some_and(|it| it.all_dead && it.kind == Kind::BrokenPromise)
            && run.schedule.nodes.len() > 1
        {
            let sentence =
                "Faults killed all nodes at once, so only data on their disks could survive.";
            why.explain(sentence, None);
        }
        if self.asked_nothing() {
            why.explain(&why_nothing_was_asked(expected.setting.nodes.len()), None);
        }
        // Maelstrom may reject the run that a schedule was shrunk from, or reject this run for another reason.
        if self.rules.is_shrunk || !self.answers.failed.is_empty() && !is_by_chance(&self.answers) {
            why.forget_maelstrom();
        }
        for finding in leading.iter().rev() {
            why.lead(finding.reason.clone());
        }
        why
    }

    /// Returns the warnings that follow from the findings.
    pub(super) fn warnings(&self, run: &Run) -> Vec<String> {
        let caveats = self.at(&self.judgement.caveats);
        let caveats = caveats.filter_map(|finding| match finding.kind {
            // The run has its own warnings for these.
            Kind::NodeError | Kind::UnusedOption => None,
            Kind::SilentNode | Kind::Doubt | Kind::NoOperation => Some(finding.warning()),
            _ => (self.judgement.validity == Validity::True).then(|| {
                let what: &str = finding.reason.headline();
                format!("{what}; with so few operations, that can happen to correct nodes")
            }),
        });
        let ended = run.node_errors.ended.iter();
        let ended = ended.filter(|_| self.rules.errors == ErrorRule::Tolerate);
        let ended = ended.map(|node| {
            format!(
                "{node} ended after a panic, as `end_on_panic` or a part demands; it stays down \
                 unless a fault restarts it, and checks of states skip it"
            )
        });
        ended.chain(caveats).collect()
    }
}
