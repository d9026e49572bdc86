//! The node of each client, for checkers.

use glomer_checkers_core::internal::Cast;

use super::Setting;

/// The methods of [`Setting`] that are not part of the API.
pub trait SettingExt {
    /// Returns which process sends its requests to which node.
    fn cast(&self) -> Cast;
}

impl SettingExt for Setting {
    fn cast(&self) -> Cast {
        Cast::new(self.client_nodes().to_vec(), self.concurrency)
    }
}
