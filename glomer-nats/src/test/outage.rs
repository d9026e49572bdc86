//! A loss of messages that no fault asked for, and after which the run went on.

use glomer_workbench::Tested;
use glomer_workbench::faults::plan::Plan;
use glomer_workbench::internal::drivers::Run;
use glomer_workbench::internal::engine::problem::Problem;
use glomer_workbench::internal::outcome::case::Case;
use glomer_workbench::verdict::Validity;

use super::carriers::out_of_reach;
use crate::Name;

pub(super) struct Outage {
    what: String,
    remedy: &'static str,
}

impl Outage {
    pub(super) fn of_connection(who: &str) -> Outage {
        Outage {
            what: format!(
                "{who} dropped the messages in flight when it lost its connection to NATS"
            ),
            remedy: "see the log of the server, and raise its `max_pending` if the log names a slow consumer",
        }
    }

    pub(super) fn of_service(service: &str, node: &Name) -> Outage {
        Outage {
            what: format!("the service {service} did not answer a request of {node}"),
            remedy: "start `glomer-nats services`, or lower --rate if its log names dropped messages",
        }
    }

    /// Records a doubt if the nodes coped with the loss. Otherwise the run is not completed, because the loss may
    /// have caused its failure.
    pub(super) fn add_to(self, run: Run, case: &Case, plan: Plan) -> Run {
        let undisturbed = Tested::of(case.clone(), plan, run);
        let has_coped: bool = undisturbed.validity() == Validity::True;
        let (mut run, Outage { what, remedy }) = (undisturbed.run, self);
        if has_coped {
            run.doubts.push(what);
        } else {
            run.lacks_final_phase = true;
            run.problem
                .get_or_insert(of_cluster(format!("{what}: {remedy}")));
        }
        run
    }
}

/// Returns the problem of a run that no node is to blame for.
pub(super) fn of_cluster(text: String) -> Problem {
    Problem {
        node: None,
        kind: out_of_reach(text),
        stderr: Vec::new(),
        log: None,
    }
}
