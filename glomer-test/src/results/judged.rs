//! The findings of a run with their judgement, and the reasons and warnings that follow from both.

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;

use super::error_codes;
use super::remarks::Remarks;
use crate::case::rules::{ErrorRule, Rules};
use crate::checks;
use crate::checks::answers::{Answers, Missing};
use crate::checks::expectations::Expectations;
use crate::checks::finding::{Finding, Kind};
use crate::checks::verdicts::Verdicts;
use crate::explanation::Explanation;
use crate::explanation::experiments::Experiments;
use crate::explanation::words::sentences;
use crate::judge::{Inconclusive, Judgement, judge};

/// A judgement, with the input of the judge.
#[derive(Clone, Debug)]
pub(crate) struct Judged {
    pub(crate) findings: Vec<Finding>,
    pub(crate) answers: Answers,
    pub(crate) rules: Rules,
    pub(crate) judgement: Judgement,
    pub(crate) experiments: Experiments,
}

impl Judged {
    /// Checks a run, and judges its findings.
    pub(crate) fn new(
        run: &Run,
        plan: &Plan,
        expected: &Expectations,
        checked: &Verdicts,
        rules: Rules,
        remarks: &Remarks,
    ) -> Judged {
        let answers = Answers::new(run, plan, &checked.workload);
        let mut findings = checks::findings(
            run,
            plan,
            expected,
            checked,
            &answers,
            rules.requires_replies,
        );
        if rules.requires_replication
            && let Some(missed) = checks::missed_replication(run, plan)
        {
            findings.retain(|finding| !matches!(finding, Finding::NotReplicated(_)));
            findings.push(missed);
        }
        let findings = remarks.findings(findings);
        let kinds: Vec<Kind> = findings.iter().map(Finding::kind).collect();
        Judged {
            judgement: judge(&kinds, &answers, rules),
            findings,
            answers,
            rules,
            experiments: remarks.experiments.clone(),
        }
    }

    /// Returns the findings with these indices.
    pub(crate) fn at<'a>(&'a self, indices: &'a [usize]) -> impl Iterator<Item = &'a Finding> {
        indices.iter().map(|index| &self.findings[*index])
    }

    /// Returns whether faults kept clients from asking anything.
    pub(crate) fn asked_nothing(&self) -> bool {
        self.judgement.inconclusive == Some(Inconclusive::Outage) && !self.answers.failed.is_empty()
    }

    /// Returns the reasons, with the fates of their messages.
    pub(crate) fn explanation(&self, run: &Run, plan: &Plan) -> Explanation {
        let mut why = Explanation::new(self, run, plan);
        // Maelstrom may reject the run that a schedule was shrunk from, or reject this run for another reason.
        if self.rules.is_shrunk
            || !self.answers.failed.is_empty() && self.answers.missing > Some(Missing::NoData)
        {
            why.forget_maelstrom();
        }
        why
    }

    /// Returns the warnings that follow from the findings.
    pub(crate) fn warnings(&self, run: &Run, plan: &Plan) -> Vec<String> {
        let caveats = self.at(&self.judgement.caveats);
        let caveats = caveats.filter_map(|finding| match finding.kind() {
            // The run has its own warnings for these.
            Kind::NodeError | Kind::UnusedOption => None,
            // The explanation of any other run starts with the panic.
            Kind::Panic if self.judgement.validity != Validity::True => None,
            // The probes alone can expose a bug.
            Kind::NoOperation if self.judgement.validity == Validity::False => None,
            Kind::Panic
            | Kind::Misconduct
            | Kind::Stuck
            | Kind::Unanswered
            | Kind::SlowReplies
            | Kind::Doubt
            | Kind::NoOperation => Some(finding.warning(run, plan)),
            _ => (self.judgement.validity == Validity::True).then(|| {
                let what = finding.reason(run, plan).headline().to_owned();
                format!("{what}; in a replay, that can happen to correct nodes")
            }),
        });
        let ended = if self.rules.errors == ErrorRule::Tolerate {
            run.node_errors.ended.as_slice()
        } else {
            &[]
        };
        let ended = ended.iter().map(|node| {
            format!(
                "{node} ended after a panic, as its disk, `end_on_panic` or a part demands; it stays down \
                 unless a fault restarts it, and checks of states skip it"
            )
        });
        let wasteful = run.node_errors.wasteful.iter().cloned();
        let codes = error_codes::warnings(run, plan);
        // Any other run has this in its explanation.
        let shortcuts = match self.judgement.validity {
            Validity::True => self.suspected_shortcuts(run, plan),
            _ => None,
        };
        wasteful
            .chain(ended)
            .chain(caveats)
            .chain(shortcuts.map(sentences::shortcut_advice))
            .chain(codes)
            .collect()
    }
}
