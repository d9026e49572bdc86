//! A loss or a delay of messages that no fault asked for, and after which the run continued.

use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::Run;
use glomer_engine::internal::engine::problem::Problem;
use glomer_test::internal::case::Case;
use glomer_test::internal::judge::Trial;
use tokio::time::{sleep, timeout};

use super::carriers::{Carriers, out_of_reach};
use crate::Name;
use crate::carrier::link_counts::LinkCounts;
use crate::nats::Nats;

/// Time after which a request to a service counts as lost.
const OVERDUE: Duration = Duration::from_secs(5);

/// Time without a reply after which the server counts as stalled.
const STALL: Duration = Duration::from_secs(2);

/// The same for a carrier, or a message between nodes. It is longer, so that a stall of the test's own
/// server is named as such.
const LINK_STALL: Duration = Duration::from_millis(2500);

/// Time between two questions to the server or a carrier.
const PAUSE: Duration = Duration::from_millis(100);

/// The advice if NATS lost messages although no client lost its connection.
const CHECK_ROUTES: &str =
    "see the logs of the carriers and the servers, and check the routes between the servers";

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

    pub(super) fn unreachable(node: &Name) -> Outage {
        Outage {
            what: format!(
                "the carrier of {node} restarted, or did not reply to the test for a while"
            ),
            remedy: CHECK_ROUTES,
        }
    }

    /// Waits until the server stalls, a carrier is out of reach, or a message between nodes is missing.
    pub(super) async fn wait(nats: &Nats, carriers: &Carriers, nodes: &[Name]) -> Outage {
        let watch_links = async {
            loop {
                if let Err(outage) = Outage::check_links(carriers, nodes).await {
                    return outage;
                }
                sleep(PAUSE).await;
            }
        };
        tokio::select! {
            outage = Outage::wait_for_stall(nats) => outage,
            outage = watch_links => outage,
        }
    }

    /// Waits until the server stalls, which clients notice before the connection counts as lost.
    async fn wait_for_stall(nats: &Nats) -> Outage {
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

    /// Waits for the messages that the nodes have sent each other so far.
    pub(super) async fn check_links(carriers: &Carriers, nodes: &[Name]) -> Result<(), Outage> {
        let before = link_counts(carriers, nodes).await?;
        let deadline = Instant::now() + LINK_STALL;
        loop {
            let is_overdue = Instant::now() >= deadline;
            let now = link_counts(carriers, nodes).await?;
            let missing = now.iter().find_map(|(dest, arrivals)| {
                let (src, _) = before.iter().find(|(src, departures)| {
                    arrivals.arrived_from(src.as_str()) < departures.sent_to(dest.as_str())
                })?;
                Some((src, dest))
            });
            let Some((src, dest)) = missing else {
                return Ok(());
            };
            if is_overdue {
                return Err(Outage {
                    what: format!(
                        "NATS lost a message from {src} to {dest}, or delayed it for {LINK_STALL:?}"
                    ),
                    remedy: CHECK_ROUTES,
                });
            }
            sleep(PAUSE).await;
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
    pub(super) fn add_to(self, mut run: Run, case: &Case, plan: Plan) -> Run {
        run.epilogue.has_outside_loss = true;
        let undisturbed = Trial::new(case.clone(), plan, run);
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

/// Returns the counts of all carriers that keep any.
async fn link_counts<'a>(
    carriers: &Carriers,
    nodes: &'a [Name],
) -> Result<Vec<(&'a Name, LinkCounts)>, Outage> {
    let counts = try_join_all(nodes.iter().map(|node| async move {
        match timeout(LINK_STALL, carriers.reserve(node)).await {
            Ok(Ok(record)) => Ok(record.link_counts.map(|counts| (node, counts))),
            _ => Err(Outage::unreachable(node)),
        }
    }));
    Ok(counts.await?.into_iter().flatten().collect())
}

/// Returns the problem of a run that no node is to blame for.
pub(super) fn cluster_problem(text: String) -> Problem {
    Problem::without_node(out_of_reach(text))
}
