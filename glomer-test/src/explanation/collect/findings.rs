//! Begins the draft of a finding with its claim and its evidence.

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::ReasonExt;
use glomer_engine::internal::SettingExt;

use super::{incident, stuck, unwritten};
use crate::checks::finding::{Finding, Kind};
use crate::explanation::draft::Draft;
use crate::explanation::facts::Evidence;
use crate::explanation::index::Index;
use crate::explanation::words::{claims, errors};

pub(in crate::explanation) fn draft<'a>(
    finding: &'a Finding,
    index: &'a Index<'_>,
    is_caveat: bool,
) -> Draft<'a> {
    let Index { run, plan, .. } = *index;
    let first = || finding.first_symptom().expect("a node is stuck");
    let mut draft = match finding {
        Finding::EarlyEnd { problem, panic, .. } => incident::problem(run, problem, panic.as_ref()),
        Finding::NodeErrors { .. } if let Some(reason) = unwritten::reason(run, plan) => {
            Draft::new(reason)
        }
        Finding::NodeErrors { .. } => Draft::new(errors::errors_reason(&run.node_errors.causes))
            .with_evidence(incident::first_report(run)),
        Finding::Panicked(first) => Draft::new(errors::panics_reason(first, &run.stderr.panics)),
        Finding::Stuck { symptoms, .. }
            if let Some(reason) = stuck::rejection(first(), symptoms, index) =>
        {
            Draft::new(reason)
        }
        Finding::Stuck { symptoms, .. } => Draft::new(claims::stuck(first(), symptoms, is_caveat))
            .with_evidence(stuck::evidence(first(), symptoms, index))
            .with_evidence((!is_caveat).then(|| stuck::states(first(), index))),
        Finding::NoFailover { failover, symptoms } => {
            Draft::new(claims::no_failover(&failover.node, first(), symptoms))
                .with_evidence([Evidence::CutOff(failover)])
                .with_evidence(stuck::evidence(first(), symptoms, index))
                .with_evidence(stuck::after_failover(failover, first(), index))
                .with_evidence([stuck::states(first(), index)])
        }
        Finding::NotReplicated(_, symptom) if !is_caveat => Draft::new(claims::not_replicated(
            symptom,
        ))
        .with_evidence(stuck::evidence(symptom, &[], index)),
        Finding::Rejected {
            kind: Kind::TooFewSucceeded,
            ..
        } => Draft::new(claims::claim(finding, plan)).with_evidence(first_error(index)),
        Finding::Unsettled(check) if run.explains_itself() => {
            Draft::new(errors::assertion_reason(&check.message, ""))
        }
        Finding::Unsettled(check) => {
            let origin = format!(" (`eventually` at {}, after the faults ended)", check.place);
            let states = Evidence::States(check.states.clone(), plan.setting.nodes.len());
            Draft::new(errors::assertion_reason(&check.message, &origin)).with_evidence([states])
        }
        Finding::Unanswered { count, first, .. } => {
            Draft::new(claims::unanswered(*count, first, &run.history))
        }
        Finding::NotReplicated(node, _) | Finding::ProbeMiss(node) => {
            Draft::new(claims::allowed_miss(node, &run.epilogue.history))
        }
        Finding::Unusable(requests) => Draft::new(claims::unusable(requests, &run.history)),
        Finding::RefusedMessage(error) => {
            Draft::new(claims::refused_message(&run.unhandled[*error]))
        }
        _ => Draft::new(claims::claim(finding, plan)),
    };
    draft.reason = draft.reason.named(finding.name());
    draft
}

/// Returns the first operation that failed. An error that may be the right answer counts only if there is no other.
fn first_error<'a>(index: &Index<'a>) -> Option<Evidence<'a>> {
    let Index { run, plan, .. } = *index;
    let pairs = run.history.pairs().into_iter();
    let failed =
        pairs.filter_map(|(begun, ended)| Some((begun, ended.filter(|op| op.kind != OpType::Ok)?)));
    let (begun, ended) =
        failed.min_by_key(|(begun, ended)| plan.workload.answer(begun, Some(ended)).is_result())?;
    let node = plan
        .setting
        .cast()
        .node_of(begun, Some(ended))
        .map(str::to_owned);
    Some(Evidence::FirstError(begun, ended, node))
}
