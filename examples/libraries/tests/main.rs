//! The findings of `docs/findings.md`: their searches and controls, and reproductions without Glomer.

mod alone;
mod causal;
mod chores;
mod figures;
mod findings;
mod how_to;
mod invariants;
mod keys;
mod openraft;
mod replicas;
mod searches;
mod storage;
mod survival;
