//! What must hold in a cluster of Raft nodes after every turn.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::sim::Turn;
use glomer_test::Test;

use super::{Entry, Raft, Role};

pub fn add(test: Test) -> Test {
    test.always(votes_stay)
        .always(leaders_have_a_majority)
        .always(committed_entries_stay)
        .always(only_begun_rounds_are_confirmed)
}

/// A confirmation counts only for reads that began before it.
fn only_begun_rounds_are_confirmed((): &mut (), turn: &Turn<'_, Raft>) {
    for (peer, round) in &turn.state.confirmed {
        assert!(
            *round <= turn.state.round,
            "{peer} confirmed a round that {} has not begun",
            turn.node
        );
    }
}

/// The last durable term and vote of each node.
type Votes = BTreeMap<String, (u64, Option<String>)>;

/// A node never takes back a vote. It can only lose one that its disk did not have yet.
fn votes_stay(votes: &mut Votes, turn: &Turn<'_, Raft>) {
    if !turn.is_durable {
        return;
    }
    let node = turn.node;
    let term = turn.state.term;
    let vote = &turn.state.voted_for;
    let (old_term, old_vote) = votes.entry(node.to_owned()).or_default();
    assert!(*old_term <= term, "{node} went back to an earlier term");
    if *old_term == term && old_vote.is_some() {
        assert_eq!(old_vote, vote, "{node} changed its vote in term {term}");
    }
    *old_term = term;
    *old_vote = vote.clone();
}

/// For each term and candidate, the nodes that voted for it.
type Voters = BTreeMap<(u64, String), BTreeSet<String>>;

/// A majority of the nodes voted for each leader, in its term.
fn leaders_have_a_majority(voters: &mut Voters, turn: &Turn<'_, Raft>) {
    let node = turn.node;
    let term = turn.state.term;
    if let Some(candidate) = &turn.state.voted_for {
        let voters = voters.entry((term, candidate.clone())).or_default();
        voters.insert(node.to_owned());
    }
    if matches!(turn.state.role, Role::Leader(_)) {
        let votes = voters.get(&(term, node.to_owned()));
        let votes = votes.map_or(0, BTreeSet::len);
        assert!(
            votes > turn.state.nodes / 2,
            "{node} leads in term {term} with {votes} votes"
        );
    }
}

#[derive(Default)]
struct Logs {
    /// The entries that any node has applied.
    committed: Vec<Entry>,
    /// The terms of the entries on each node, also while the node is down.
    terms: BTreeMap<String, Vec<u64>>,
}

/// All nodes apply the same entries, and no majority would elect a node that lacks one of them.
fn committed_entries_stay(logs: &mut Logs, turn: &Turn<'_, Raft>) {
    let node = turn.node;
    let raft = turn.state;
    let applied = raft.log.get(..raft.applied);
    let applied = applied.unwrap_or_else(|| panic!("{node} lost an applied entry"));
    let known = applied.len().min(logs.committed.len());
    assert!(
        applied[..known] == logs.committed[..known],
        "{node} applied another entry than an earlier node"
    );
    // A single node applies an entry before its disk has it, and only the reply waits.
    if raft.nodes > 1 || turn.is_durable {
        logs.committed.extend_from_slice(&applied[known..]);
    }
    let terms = raft.log.iter().map(|entry| entry.term).collect();
    logs.terms.insert(node.to_owned(), terms);

    let Some(last) = logs.committed.last() else {
        return;
    };
    let index = logs.committed.len();
    let position = |terms: &[u64]| (terms.last().copied(), terms.len());
    for (candidate, terms) in &logs.terms {
        if terms.get(index - 1) == Some(&last.term) {
            continue;
        }
        let others = logs.terms.values();
        let voters = others.filter(|other| position(other) <= position(terms));
        assert!(
            voters.count() <= raft.nodes / 2,
            "a majority would elect {candidate}, which lacks the committed entry {index}"
        );
    }
}
