//! CRDTs for the tests of `Test::replicas`, each with versions that have a planted bug.

pub mod crdts;
pub mod or_set;
