//! Finds out which load a failure needs beyond that on the page of its challenge.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use glomer_engine::faults::schedule::Schedule;
use glomer_test::internal::case::{Case, Concurrency};
use glomer_test::internal::inquiry::{Lab, Purpose};
use glomer_test::internal::judge::Trial;

/// Returns the settings that a failure needs beyond those of the page, each in a few words. `has_passed_page` says that
/// the official runs have passed.
pub(super) fn needed(
    lab: &Lab<'_>,
    failed: &Trial,
    page: &Case,
    has_passed_page: bool,
) -> io::Result<Vec<String>> {
    let heavier = heavier_settings(lab, failed, page)?;
    // The same bug may also show in a longer run with the lighter load.
    let is_needed = heavier.is_empty()
        || has_passed_page
        || page.is_virtual() && passes_page(lab, failed, page)?;
    Ok(if is_needed { heavier } else { Vec::new() })
}

/// Returns each setting of a failed run that is heavier than on the page. In virtual time, leaves out a setting if the
/// run also fails without it.
fn heavier_settings(lab: &Lab<'_>, failed: &Trial, page: &Case) -> io::Result<Vec<String>> {
    let mut needed = Vec::new();
    let is_virtual = failed.case.is_virtual();
    if failed.failure().is_none() || is_virtual && !failed.can_run_again() {
        return Ok(needed);
    }
    let is_needed = |lighter: Schedule| -> io::Result<bool> {
        Ok(!is_virtual || passes(lab, failed, lighter)?)
    };
    if !is_virtual && page.is_virtual() {
        needed.push("real time".to_owned());
    }

    let schedule = &failed.run.schedule;
    let nodes = schedule.nodes.len();
    let usual = page.concurrency.map_or(1, |clients| clients.total(1));
    let clients = busiest_node(schedule);
    if clients > usual {
        let mut lighter = schedule.clone();
        lighter.concurrency = usual * nodes;
        for op in &mut lighter.operations {
            op.thread %= usual * nodes;
        }
        if is_needed(lighter)? {
            needed.push(format!(
                "{clients} clients for each node (Maelstrom has {usual})"
            ));
        }
    }

    if let (Some(rate), Some(usual)) = (failed.case.rate, page.rate)
        && rate > usual
        && schedule.operations.len() > 1
    {
        let mut lighter = schedule.clone();
        lighter.stretch(rate / usual);
        if is_needed(lighter)? {
            needed.push(format!("{rate} requests a second (Maelstrom has {usual})"));
        }
    }
    Ok(needed)
}

/// Returns the largest number of clients that have operations at one node.
fn busiest_node(schedule: &Schedule) -> usize {
    let threads: BTreeSet<usize> = schedule.operations.iter().map(|op| op.thread).collect();
    let cast = schedule.cast();
    let mut clients = vec![0; schedule.nodes.len()];
    for thread in threads {
        clients[cast.node_index(thread)] += 1;
    }
    clients.into_iter().max().unwrap_or_default()
}

/// Returns whether nodes pass a run with exactly the load of the page.
fn passes_page(lab: &Lab<'_>, failed: &Trial, page: &Case) -> io::Result<bool> {
    let case = Case {
        concurrency: page.concurrency.or(Some(Concurrency::PerNode(1))),
        ..page.clone()
    };
    let plan = case
        .plan(&failed.plan.workload, failed.seed)
        .map_err(io::Error::other)?;
    Ok(!lab.run(case, plan, Purpose::Experiment)?.has_failed())
}

fn passes(lab: &Lab<'_>, failed: &Trial, schedule: Schedule) -> io::Result<bool> {
    let plan = Arc::new(schedule)
        .plan(&failed.plan)
        .map_err(io::Error::other)?;
    let case = Case {
        schedule: plan.schedule.clone(),
        ..failed.case.clone()
    };
    Ok(lab
        .run(case, plan, Purpose::Experiment)?
        .failure()
        .is_none())
}
