//! The messages of omnipaxos in a few words, for diagrams.

use omnipaxos::messages::Message as Wire;
use omnipaxos::messages::ballot_leader_election::HeartbeatMsg;
use omnipaxos::messages::sequence_paxos::PaxosMsg;

use crate::registers::Command;

/// Returns the kind of a message and its description.
pub(super) fn describe(wire: &Wire<Command>) -> (&'static str, String) {
    let paxos = match wire {
        Wire::SequencePaxos(paxos) => &paxos.msg,
        Wire::BLE(election) => {
            return match &election.msg {
                HeartbeatMsg::Request(request) => {
                    ("HeartbeatRequest", format!("round {}", request.round))
                }
                HeartbeatMsg::Reply(reply) => ("HeartbeatReply", format!("round {}", reply.round)),
            };
        }
    };
    match paxos {
        PaxosMsg::PrepareReq(request) => ("PrepareReq", format!("ballot {}", request.n.n)),
        PaxosMsg::Prepare(prepare) => ("Prepare", format!("ballot {}", prepare.n.n)),
        PaxosMsg::NotAccepted(refusal) => ("NotAccepted", format!("ballot {}", refusal.n.n)),
        PaxosMsg::Promise(promise) => (
            "Promise",
            format!("ballot {}, accepted {}", promise.n.n, promise.accepted_idx),
        ),
        PaxosMsg::AcceptSync(sync) => {
            let index = sync.log_sync.sync_idx;
            let entries = sync.log_sync.suffix.len();
            let base = if has_snapshot(wire) {
                "snapshot"
            } else {
                "keep"
            };
            ("AcceptSync", format!("{base} {index}, add {entries}"))
        }
        PaxosMsg::AcceptDecide(accept) => (
            "AcceptDecide",
            format!(
                "add {}, decided {}",
                accept.entries.len(),
                accept.decided_idx
            ),
        ),
        PaxosMsg::Accepted(accepted) => ("Accepted", format!("up to {}", accepted.accepted_idx)),
        PaxosMsg::Decide(decide) => ("Decide", format!("up to {}", decide.decided_idx)),
        PaxosMsg::ProposalForward(entries) => ("ProposalForward", format!("add {}", entries.len())),
        PaxosMsg::Compaction(_) => ("Compaction", String::new()),
        PaxosMsg::AcceptStopSign(_) => ("AcceptStopSign", String::new()),
        PaxosMsg::ForwardStopSign(_) => ("ForwardStopSign", String::new()),
    }
}

/// Returns whether a leader sends a snapshot with this message.
pub(super) fn has_snapshot(wire: &Wire<Command>) -> bool {
    let Wire::SequencePaxos(paxos) = wire else {
        return false;
    };
    matches!(&paxos.msg, PaxosMsg::AcceptSync(sync) if sync.log_sync.decided_snapshot.is_some())
}
