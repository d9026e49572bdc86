//! The safety properties of a [`Raft`] cluster. They must hold at all times, even if no client notices.

use std::collections::BTreeMap;

use super::{Raft, Role, StateMachine};

/// What the nodes have done so far.
#[derive(Default)]
pub(crate) struct Seen {
    /// The leader of each term.
    leaders: BTreeMap<u64, String>,
    /// For each committed index, the term of its entry and the term of the first node that applied it.
    committed: BTreeMap<u64, (u64, u64)>,
    /// The index up to which the entries of each node are checked.
    checked: BTreeMap<String, u64>,
}

impl Seen {
    /// Checks a node after a message or a timer.
    pub(crate) fn check<M: StateMachine>(&mut self, node: &str, raft: &Raft<M>, is_durable: bool) {
        // A single node commits an entry before its disk has it, so a crash can undo that.
        if raft.nodes == 1 && !is_durable {
            return;
        }
        self.all_apply_the_same_entries(node, raft);
        let term = raft.term;
        let Role::Leader(leadership) = &raft.role else {
            return;
        };
        let first = self.leaders.entry(term).or_insert(node.to_owned());
        assert_eq!(first, node, "two leaders in term {term}");

        let mut committed = self.committed.iter().rev();
        if let Some((index, (wanted, _))) = committed.find(|(_, (_, by))| *by <= term)
            && *index >= raft.log.base.index
        {
            let found = raft.log.position(*index).map(|position| position.term);
            assert_eq!(
                found,
                Some(*wanted),
                "the leader {node} lacks the committed entry {index}"
            );
        }
        for (name, follower) in &leadership.followers {
            assert!(
                follower.confirmed <= leadership.round,
                "{name} confirmed a round that {node} has not begun"
            );
        }
    }

    fn all_apply_the_same_entries<M: StateMachine>(&mut self, node: &str, raft: &Raft<M>) {
        let checked = self.checked.entry(node.to_owned()).or_default();
        let from = (*checked).min(raft.commit).max(raft.log.base.index);
        for index in from..=raft.commit {
            let position = raft.log.position(index);
            let term = position.expect("a node keeps its last applied entry").term;
            let (first, _) = self.committed.entry(index).or_insert((term, raft.term));
            assert_eq!(
                *first, term,
                "{node} applied another entry {index} than an earlier node"
            );
        }
        *checked = raft.commit;
    }
}
