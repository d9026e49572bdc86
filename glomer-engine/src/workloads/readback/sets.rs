//! Follows which elements of a set the last read of each thread lacks.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome};
use glomer_checkers_core::internal::Excerpt;
use rustc_hash::FxHashMap;

use super::{Readback, Stage, Unseen};

pub(crate) struct SetReads<Op> {
    read: Op,
    /// Returns the element that an operation adds, or `None` for a read.
    added: fn(&Op) -> Option<&Edn>,
    indices: FxHashMap<Edn, usize>,
    elements: Vec<Element>,
    /// For each thread: whether its last read has each element.
    reads: FxHashMap<usize, Vec<bool>>,
}

struct Element {
    value: Edn,
    /// Whether reads must have it, because a node acknowledged or returned it.
    is_owed: bool,
    /// The index of the first operation that added it.
    write: usize,
}

impl<Op> SetReads<Op> {
    pub(crate) fn new(read: Op, added: fn(&Op) -> Option<&Edn>) -> SetReads<Op> {
        SetReads {
            read,
            added,
            indices: FxHashMap::default(),
            elements: Vec::new(),
            reads: FxHashMap::default(),
        }
    }
}

impl<Op: Clone> Readback<Op, Edn> for SetReads<Op> {
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<Op, Edn>) {
        match ((self.added)(&operation.op), &operation.outcome) {
            (Some(element), Outcome::Ok(_) | Outcome::Info) => {
                let index = *self.indices.entry(element.clone()).or_insert_with(|| {
                    self.elements.push(Element {
                        value: element.clone(),
                        is_owed: false,
                        write: operation.invoked.index,
                    });
                    self.elements.len() - 1
                });
                self.elements[index].is_owed |= operation.output().is_some();
            }
            (None, Outcome::Ok(read)) if stage == Stage::Final => {
                let mut has: Vec<bool> = vec![false; self.elements.len()];
                let returned = read.as_seq().unwrap_or_default().iter();
                for index in returned.filter_map(|element| self.indices.get(element)) {
                    has[*index] = true;
                    self.elements[*index].is_owed = true;
                }
                self.reads.insert(thread, has);
            }
            _ => {}
        }
    }

    fn unseen(&self, thread: usize) -> Option<(Op, Unseen)> {
        let Some(has) = self.reads.get(&thread) else {
            return Some((self.read.clone(), Unseen::ALL));
        };
        let all = self.elements.iter().enumerate();
        let mut lacking =
            all.filter(|(index, element)| element.is_owed && has.get(*index) != Some(&true));
        let (_, first) = lacking.next()?;
        let example = format!("value {}", Excerpt(&first.value));
        Some((
            self.read.clone(),
            Unseen {
                has_unique_value: true,
                ..Unseen::new(1 + lacking.count() as u64, example, [first.write])
            },
        ))
    }
}
