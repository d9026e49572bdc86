//! The findings of a run with their judgement, and the reasons and warnings that follow from both.

use std::time::Duration;

use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::CALM_LATENCY;
use glomer_runtime::internal::is_self_waking;

use super::remarks::Remarks;
use crate::case::millis;
use crate::case::rules::{ErrorRule, Rules};
use crate::checks;
use crate::checks::answers::{Answers, Missing, Probes};
use crate::checks::expectations::Expectations;
use crate::checks::finding::{Finding, Kind};
use crate::checks::verdicts::Verdicts;
use crate::explanation::facts::Fact;
use crate::explanation::index::{Experiments, Index};
use crate::explanation::{Explanation, error_codes, sentences};
use crate::judge::{Inconclusive, Judgement, judge};

/// A judgement, with the input of the judge.
#[derive(Clone, Debug)]
pub(crate) struct Judged {
    pub(crate) findings: Vec<Finding>,
    pub(crate) answers: Answers,
    pub(crate) rules: Rules,
    pub(crate) judgement: Judgement,
    experiments: Experiments,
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
        let findings = checks::findings(run, plan, expected, checked, &answers);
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

    /// Explains why a function that never succeeded does not make the run invalid.
    fn why_inconclusive(&self, latency: Duration) -> Option<String> {
        let answers = &self.answers;
        if self.judgement.inconclusive.is_none()
            || answers.failed.is_empty()
            || answers.missing <= Some(Missing::NoData)
        {
            return None;
        }
        let what = if answers.has_answer {
            "too little"
        } else {
            "nothing"
        };
        let latency =
            (latency > CALM_LATENCY).then(|| format!(" at a latency of {} ms", millis(latency)));
        let faults = if answers.has_faults {
            " under these faults"
        } else {
            ""
        };
        let cause = match latency.unwrap_or_default() + faults {
            cause if cause.is_empty() => " before the time limit".to_owned(),
            cause => cause,
        };
        match answers.probes {
            Probes::Passed => Some(format!(
                "It works on a healed network, but {what} succeeded{cause}. So the run is inconclusive."
            )),
            Probes::Absent if answers.has_faults => Some(
                "Inconclusive: the faults may explain this, and no probe retried it on a healed network."
                    .to_owned(),
            ),
            Probes::Absent | Probes::Failed => None,
        }
    }

    /// Returns the reasons, with the fates of their messages.
    pub(crate) fn explanation(&self, run: &Run, plan: &Plan) -> Explanation {
        let reasons: Vec<&Finding> = self.at(&self.judgement.reasons).collect();
        let is_of_driver = |finding: &&&Finding| {
            finding.kind() < Kind::BrokenPromise
                || matches!(finding.kind(), Kind::NoProgress | Kind::FailedCheck)
        };
        let (leading, others) = reasons.split_at(reasons.iter().take_while(is_of_driver).count());
        let stuck = reasons.iter().find_map(|finding| finding.first_symptom());
        let index = Index::new(run, plan, &self.experiments, stuck);
        let mut why = Explanation::from_findings(others, &index);
        if let (Some(time), Some(Finding::Rejected { reason, .. })) =
            (run.epilogue.power_loss, others.first())
            && checks::follows_power_loss(run, plan, reason)
        {
            why.add_facts(0, vec![Fact::FinalCrash(time)], &index);
        } else if others
            .first()
            .is_some_and(|finding| finding.all_dead() && finding.kind() == Kind::BrokenPromise)
            && run.schedule.nodes.len() > 1
        {
            why.add_facts(0, vec![Fact::KillOfAll], &index);
        }
        if let Some(sentence) = self.why_inconclusive(plan.setting.latency) {
            why.amend(0, |reason| reason.conclude(&sentence));
        }
        // Maelstrom may reject the run that a schedule was shrunk from, or reject this run for another reason.
        if self.rules.is_shrunk
            || !self.answers.failed.is_empty() && self.answers.missing > Some(Missing::NoData)
        {
            why.forget_maelstrom();
        }
        for finding in leading.iter().rev() {
            why.lead(finding.explained(&index));
        }
        let tolerated = self.judgement.reasons.iter().take(leading.len());
        why.decisive = tolerated
            .take_while(|index| !self.judgement.failures.contains(index))
            .count();
        why.add_circumstances(&index, self.judgement.validity == Validity::False);
        if let Some(taken) = self.suspected_shortcuts(run, plan) {
            why.add_facts(why.decisive, vec![Fact::Shortcuts(taken)], &index);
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
                "{node} ended after a panic, as `end_on_panic` or a part demands; it stays down \
                 unless a fault restarts it, and checks of states skip it"
            )
        });
        let logged = run.node_errors.unused_functions.iter();
        let self_waking = logged.filter(|text| is_self_waking(text)).cloned();
        let codes = error_codes::warnings(run, plan);
        // Any other run has this in its explanation.
        let shortcuts = match self.judgement.validity {
            Validity::True => self.suspected_shortcuts(run, plan),
            _ => None,
        };
        self_waking
            .chain(ended)
            .chain(caveats)
            .chain(shortcuts.map(sentences::shortcut_advice))
            .chain(codes)
            .collect()
    }
}
