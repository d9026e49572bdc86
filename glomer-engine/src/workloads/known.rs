//! The workloads of a command.

use super::{
    AnyWorkload, Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend,
    TxnRwRegister, UniqueIds,
};

/// The workloads of a command: Maelstrom's, and the ones that a program added.
#[derive(Clone, Debug)]
pub struct Workloads(Vec<AnyWorkload>);

impl Default for Workloads {
    fn default() -> Workloads {
        Workloads(vec![
            AnyWorkload::new(Echo),
            AnyWorkload::new(UniqueIds),
            AnyWorkload::new(Broadcast::default()),
            AnyWorkload::new(GSet::default()),
            AnyWorkload::new(GCounter),
            AnyWorkload::new(PnCounter),
            AnyWorkload::new(LinKv::default()),
            AnyWorkload::new(Kafka::default()),
            AnyWorkload::new(TxnListAppend::default()),
            AnyWorkload::new(TxnRwRegister::default()),
        ])
    }
}

impl Workloads {
    /// Adds a workload. It replaces one of the same name.
    pub fn add(&mut self, workload: AnyWorkload) {
        self.0.retain(|other| other.name() != workload.name());
        self.0.push(workload);
    }

    /// Returns all workloads.
    pub fn iter(&self) -> std::slice::Iter<'_, AnyWorkload> {
        self.0.iter()
    }

    /// Returns the workload with this name.
    ///
    /// # Errors
    /// If no workload has this name. The error lists the names.
    pub fn get(&self, name: &str) -> Result<&AnyWorkload, String> {
        let found = self.iter().find(|workload| workload.name() == name);
        found.ok_or_else(|| {
            let names: Vec<&str> = self.iter().map(AnyWorkload::name).collect();
            format!(
                "unknown workload `{name}`; choose one of {}",
                names.join(", ")
            )
        })
    }
}

impl AnyWorkload {
    /// Returns whether Maelstrom has a workload of this name. The run of a seed depends on that, so that
    /// a workload with another checker has the same runs as the one that it extends.
    pub(crate) fn is_maelstroms(&self) -> bool {
        Workloads::default().get(self.name()).is_ok()
    }

    /// Returns whether this is a user's workload. Its name may still be one of Maelstrom's.
    pub fn is_custom(&self) -> bool {
        !Workloads::default()
            .iter()
            .any(|built_in| built_in.has_type_of(self))
    }

    /// Returns whether this is the built-in workload with that name, and not a user's workload that shares it.
    #[doc(hidden)]
    pub fn is_built_in(&self, name: &str) -> bool {
        self.name() == name && !self.is_custom()
    }
}
