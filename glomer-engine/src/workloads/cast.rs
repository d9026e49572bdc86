//! The node of each client.

use glomer_checkers_core::internal::Cast;

use super::Setting;

/// The methods of [`Setting`] that are not part of the API.
pub trait SettingExt {
    /// Returns which process sends its requests to which node.
    fn cast(&self) -> Cast;
}

impl SettingExt for Setting {
    fn cast(&self) -> Cast {
        Cast::new(self.nodes.clone(), self.concurrency).serving(self.named_client_nodes.as_deref())
    }
}
