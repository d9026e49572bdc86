//! A loss or a delay of messages that no fault asked for, and after which the run continued.

use std::time::{Duration, Instant};

use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::Run;
use glomer_engine::internal::engine::problem::Problem;
use glomer_test::Tested;
use glomer_test::internal::case::Case;
use tokio::time::{sleep, timeout};

use super::carriers::{Carriers, out_of_reach};
use crate::Name;
use crate::nats::Nats;

/// Time after which a request to a service counts as lost.
const OVERDUE: Duration = Duration::from_secs(5);

/// Time without a reply after which the server counts as stalled.
const STALL: Duration = Duration::from_secs(2);

/// Time between two questions to the server or a carrier.
const PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Outage {
    what: String,
    remedy: &'static str,
}

impl Outage {
    pub(super) fn lost_connection(who: &str) -> Outage {
        Outage {
            what: format!(
                "{who} dropped the messages in flight when it lost its connection to NATS"
            ),
            remedy: "see the log of the server, and raise its `max_pending` if the log names a slow consumer",
        }
    }

    /// Waits until the server stalls, which clients notice before the connection counts as lost.
    pub(super) async fn wait_for_stall(nats: &Nats) -> Outage {
        while timeout(STALL, nats.round_trip()).await.is_ok() {
            sleep(PAUSE).await;
        }
        Outage {
            what: format!(
                "the server did not reply to the test for {} s",
                STALL.as_secs()
            ),
            remedy: "see its log and the load of both machines",
        }
    }

    /// Waits for the replies of services to the requests that a node has sent so far.
    pub(super) async fn check_services(carriers: &Carriers, node: &Name) -> Option<Outage> {
        let began = Instant::now();
        loop {
            let waited = began.elapsed();
            // A carrier that does not reply gets a separate caveat.
            let (service, age) = carriers.reserve(node).await.ok()?.open_call?;
            if age >= OVERDUE {
                return Some(Outage {
                    what: format!("the service {service} did not answer a request of {node}"),
                    remedy: "start `glomer-nats services`, or lower --rate if its log names dropped messages",
                });
            } else if age < waited {
                return None;
            }
            sleep(PAUSE).await;
        }
    }

    /// Records a caveat if the nodes coped with the loss. Otherwise the run is not completed,
    /// because the loss may have caused its failure.
    pub(super) fn add_to(self, run: Run, case: &Case, plan: Plan) -> Run {
        let undisturbed = Tested::of(case.clone(), plan, run);
        let has_coped = undisturbed.validity() == Validity::True;
        let mut run = undisturbed.run;
        let Outage { what, remedy } = self;
        run.lacks_final_phase |= !has_coped;
        match run.problem {
            None if has_coped => run.doubts.push(what),
            None => run.problem = Some(cluster_problem(format!("{what}: {remedy}"))),
            Some(_) => run.doubts.push(format!("{what}: {remedy}")),
        }
        run
    }
}

/// Returns the problem of a run that no node is to blame for.
pub(super) fn cluster_problem(text: String) -> Problem {
    Problem {
        node: None,
        kind: out_of_reach(text),
        stderr: Vec::new(),
        log: None,
    }
}
