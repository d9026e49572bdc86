//! The definitions of the isolation levels, by brute force.
//!
//! An execution is an order of commits and, for each transaction, the set of earlier ones that it sees
//! (Cerone, Bernardi and Gotsman, 2015). The oracle tries all of them. Sets are bit masks over the order.

use glomer_checkers::history::typed::Outcome;

use super::store::{Op, SMALL_KEYS, Txn, writes};

pub(super) fn holds(txns: &[Txn], has_lists: bool, model: &str) -> bool {
    let (level, scope) = match (
        model.strip_prefix("strong-session-"),
        model.strip_prefix("strong-"),
    ) {
        (Some(level), _) => (level, Scope::Session),
        (None, Some(level)) => (level, Scope::All),
        (None, None) => (model, Scope::None),
    };
    let mut execution = Execution {
        txns,
        has_lists,
        level,
        scope,
        order: Vec::new(),
        visible: Vec::new(),
    };
    execution.can_finish()
}

/// The transactions that real time orders.
#[derive(PartialEq)]
enum Scope {
    None,
    Session,
    All,
}

struct Execution<'a> {
    txns: &'a [Txn],
    has_lists: bool,
    level: &'a str,
    scope: Scope,
    order: Vec<&'a Txn>,
    visible: Vec<u32>,
}

impl Execution<'_> {
    fn can_finish(&mut self) -> bool {
        if self.has_lists && !self.lists_have_one_order() {
            return false;
        }
        let is_left = |txn: &&Txn| !self.order.iter().any(|done| std::ptr::eq(*done, *txn));
        let left: Vec<&Txn> = self.txns.iter().filter(is_left).collect();
        if !left.iter().any(|txn| txn.is_ok()) {
            return true;
        }
        left.iter().any(|&txn| {
            if txn.outcome == Outcome::Fail || left.iter().any(|other| self.precedes(other, txn)) {
                return false;
            }
            // Seeing more never helps a later transaction, so the least set suffices.
            let Some(visible) = self
                .sets()
                .find(|&set| self.may_see(txn, set) && self.explains(txn, set))
            else {
                return false;
            };
            self.order.push(txn);
            self.visible.push(visible);
            let can_finish = self.can_finish();
            self.order.pop();
            self.visible.pop();
            can_finish
        })
    }

    fn sets(&self) -> std::ops::Range<u32> {
        0..1 << self.order.len()
    }

    fn precedes(&self, one: &Txn, other: &Txn) -> bool {
        let is_in_scope = self.scope == Scope::All
            || self.scope == Scope::Session && one.process == other.process;
        is_in_scope && one.is_ok() && one.end.unwrap() < other.start
    }

    fn may_see(&self, txn: &Txn, set: u32) -> bool {
        let sees = |index: usize| set >> index & 1 == 1;
        let sees_all = |must: &dyn Fn(&Txn) -> bool| {
            self.order
                .iter()
                .enumerate()
                .all(|(index, other)| sees(index) || !must(other))
        };
        let is_prefix = (set + 1).is_power_of_two();
        let is_transitive =
            || (0..self.order.len()).all(|index| !sees(index) || self.visible[index] & !set == 0);
        let has_no_conflict = || {
            sees_all(&|other| {
                (0..SMALL_KEYS).any(|key| other.writes(key).zip(txn.writes(key)).next().is_some())
            })
        };
        match self.level {
            "read-committed" | "monotonic-atomic-view" => set == 0,
            "read-atomic" => true,
            "update-atomic" => has_no_conflict(),
            "causal-cerone" => is_transitive(),
            "parallel-snapshot-isolation" => is_transitive() && has_no_conflict(),
            "prefix" => is_prefix,
            "snapshot-isolation" => {
                is_prefix && has_no_conflict() && sees_all(&|other| self.precedes(other, txn))
            }
            "serializable" | "repeatable-read" => sees_all(&|_| true),
            other => panic!("{other} has no definition"),
        }
    }

    fn explains(&self, txn: &Txn, mut set: u32) -> bool {
        !txn.is_ok()
            || txn.ops.iter().enumerate().all(|(index, op)| {
                let Op::Read(key, read) = op else { return true };
                let gives = |set: &u32| {
                    let list = self.list(*key, *set).chain(writes(&txn.ops[..index], *key));
                    if self.has_lists {
                        list.eq(read.iter().copied())
                    } else {
                        list.last() == read.last().copied()
                    }
                };
                match self.level {
                    // Each read has its own set.
                    "read-committed" => self.sets().any(|set| gives(&set)),
                    // The set may grow between reads.
                    "monotonic-atomic-view" => {
                        let larger = self.sets().filter(|larger| set & !larger == 0).find(gives);
                        set = larger.unwrap_or(set);
                        larger.is_some()
                    }
                    _ => gives(&set),
                }
            })
    }

    fn list(&self, key: usize, set: u32) -> impl Iterator<Item = u64> {
        let seen = self
            .order
            .iter()
            .enumerate()
            .filter(move |(index, _)| set >> index & 1 == 1);
        seen.flat_map(move |(_, txn)| txn.writes(key))
    }

    /// Returns whether each read can still be a prefix of the final list.
    fn lists_have_one_order(&self) -> bool {
        let mut ops = self
            .txns
            .iter()
            .filter(|txn| txn.is_ok())
            .flat_map(|txn| &txn.ops);
        ops.all(|op| match op {
            Op::Read(key, read) => self
                .list(*key, u32::MAX)
                .zip(read)
                .all(|(one, other)| one == *other),
            Op::Write(..) => true,
        })
    }
}
