//! Explains why a cluster has no leader, from the answers to greetings. The protocol never depends on it.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::Context;
use serde::{Deserialize, Serialize};

use super::identity::Identity;
use super::log::Position;
use super::roster::{Readiness, Roster};

/// The age at which an answer no longer counts.
const MAX_AGE: Duration = Duration::from_secs(5);

/// What a node says about itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Status {
    pub(super) cluster: Identity,
    pub(super) readiness: Readiness,
    /// Its run, if the node considers itself a voting member.
    pub(super) voice: Option<u64>,
    /// The other member whose disk the node has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) disk_of: Option<String>,
    pub(super) last: Position,
    /// The runs whose votes the node would count.
    pub(super) roster: Roster,
}

#[derive(Default)]
pub(super) struct Census {
    answers: BTreeMap<String, (Duration, Status)>,
    /// The foreign cluster that the log has reported for each node.
    reported: BTreeMap<String, Identity>,
}

impl Census {
    pub(super) fn note(&mut self, cx: &Context, node: &str, status: Status) {
        self.answers.insert(node.to_owned(), (cx.now(), status));
    }

    /// Logs once if the sender belongs to another cluster.
    pub(super) fn report_if_foreign(&mut self, cx: &Context, own: Identity, other: Identity) {
        let sender = cx.sender();
        if own.is_foreign(other) && self.reported.insert(sender.to_owned(), other) != Some(other) {
            cx.log(format_args!(
                "Raft ignores {sender}, which belongs to another cluster: {other} instead of {own}. \
                 Both may have acknowledged writes. Back up all disks, and choose the cluster to keep. \
                 It needs the votes of a majority of all nodes. Only if it has them, restart the other \
                 cluster's nodes with empty disks and with founding forbidden"
            ));
        }
    }

    fn status(&self, cx: &Context, node: &str) -> Option<&Status> {
        let (time, status) = self.answers.get(node)?;
        (cx.now() < *time + MAX_AGE).then_some(status)
    }

    /// Returns the nodes with a recent answer that meets the condition.
    fn nodes<'a>(
        &self,
        cx: &'a Context,
        condition: impl Fn(&str, &Status) -> bool,
    ) -> Vec<&'a str> {
        let nodes = cx.node_ids().iter().map(String::as_str);
        nodes
            .filter(|node| {
                self.status(cx, node)
                    .is_some_and(|status| condition(node, status))
            })
            .collect()
    }

    fn silent<'a>(&self, cx: &'a Context) -> Vec<&'a str> {
        cx.peers()
            .filter(|node| self.status(cx, node).is_none())
            .collect()
    }

    /// Says why this node knows no cluster.
    pub(super) fn explain_formation(&self, cx: &Context) -> String {
        let forbidden = self.nodes(cx, |_, status| status.readiness == Readiness::Never);
        format!(
            "Raft has found no cluster, and too few nodes agree to found one.{}{} Start and connect \
             all nodes. Only if the cluster is new, let a majority found it, as with \
             GLOMER_RAFT_FOUNDING=majority",
            list("No answer from", &self.silent(cx)),
            list("Founding is forbidden on", &forbidden),
        )
    }

    /// Names the lost votes, if the nodes that answer are no majority without them.
    pub(super) fn explain_votes(&self, cx: &Context) -> Option<String> {
        let own = self.status(cx, cx.node_id())?;
        let foreign = self.nodes(cx, |_, status| own.cluster.is_foreign(status.cluster));
        let members = self.nodes(cx, |node, status| {
            status.voice.is_some() && !foreign.contains(&node)
        });
        // The newest log may have replaced a node that still considers itself a member.
        let newest = members
            .iter()
            .filter_map(|node| Some((*node, self.status(cx, node)?)))
            .max_by_key(|(_, status)| status.last);
        let voters = self.nodes(cx, |node, status| {
            let listed = newest.and_then(|(_, newest)| newest.roster.get(node).copied());
            members.contains(&node) && status.voice == listed
        });
        let lost = self.nodes(cx, |node, _| {
            !voters.contains(&node) && !foreign.contains(&node)
        });
        let silent = self.silent(cx);
        let majority = cx.node_ids().len() / 2 + 1;
        if voters.len() >= majority || (lost.is_empty() && foreign.is_empty()) {
            return None;
        }
        let mut misplaced = Vec::new();
        let mut without_disk = Vec::new();
        for node in lost {
            match &self.status(cx, node)?.disk_of {
                Some(owner) => misplaced.push(format!("{node} has the disk of {owner}")),
                None => without_disk.push(node),
            }
        }
        let hint = if foreign.len() >= majority {
            " They are a majority, so this node may have the wrong disk."
        } else {
            ""
        };
        let advice = if !misplaced.is_empty() {
            format!(
                "{}. Keep all disks, and restart each node with its own",
                misplaced.join(", ")
            )
        } else if !silent.is_empty() {
            "Keep all disks, and start or reconnect the nodes that do not answer".to_owned()
        } else if self
            .nodes(cx, |_, status| !status.cluster.is_tentative)
            .is_empty()
        {
            "No node has data, so restart all nodes with empty disks".to_owned()
        } else if let Some((survivor, _)) = newest {
            format!(
                "Keep the disk of {survivor}, which has the newest log of a member. Reattach the lost \
                 disks if they are intact. If that fails, stop all nodes first. Then start {survivor} on \
                 a copy of its disk, as the only node in its node list: it serves its data, which may \
                 lack the last writes"
            )
        } else {
            "Keep all disks, and reattach the lost ones if they are intact".to_owned()
        };
        Some(format!(
            "Raft has stopped: it has {} of the {majority} votes that it needs.{}{}{hint}{} {advice}",
            voters.len(),
            list(
                "No vote, after a lost disk or before admission:",
                &without_disk
            ),
            list("In another cluster:", &foreign),
            list("No answer from", &silent),
        ))
    }
}

/// Returns a sentence that names the nodes, or nothing without nodes.
fn list(label: &str, nodes: &[&str]) -> String {
    if nodes.is_empty() {
        return String::new();
    }
    format!(" {label} {}.", nodes.join(", "))
}
