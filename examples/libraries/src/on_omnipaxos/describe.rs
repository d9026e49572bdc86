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
                HeartbeatMsg::Request(it) => ("HeartbeatRequest", format!("round {}", it.round)),
                HeartbeatMsg::Reply(it) => ("HeartbeatReply", format!("round {}", it.round)),
            };
        }
    };
    match paxos {
        PaxosMsg::PrepareReq(it) => ("PrepareReq", format!("ballot {}", it.n.n)),
        PaxosMsg::Prepare(it) => ("Prepare", format!("ballot {}", it.n.n)),
        PaxosMsg::NotAccepted(it) => ("NotAccepted", format!("ballot {}", it.n.n)),
        PaxosMsg::Promise(it) => (
            "Promise",
            format!("ballot {}, accepted {}", it.n.n, it.accepted_idx),
        ),
        PaxosMsg::AcceptSync(it) => {
            let (index, entries) = (it.log_sync.sync_idx, it.log_sync.suffix.len());
            let base = if has_snapshot(wire) {
                "snapshot"
            } else {
                "keep"
            };
            ("AcceptSync", format!("{base} {index}, add {entries}"))
        }
        PaxosMsg::AcceptDecide(it) => (
            "AcceptDecide",
            format!("add {}, decided {}", it.entries.len(), it.decided_idx),
        ),
        PaxosMsg::Accepted(it) => ("Accepted", format!("up to {}", it.accepted_idx)),
        PaxosMsg::Decide(it) => ("Decide", format!("up to {}", it.decided_idx)),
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
    matches!(&paxos.msg, PaxosMsg::AcceptSync(it) if it.log_sync.decided_snapshot.is_some())
}
