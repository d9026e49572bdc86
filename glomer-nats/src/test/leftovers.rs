//! Refuses a run on a cluster with data. The run would blame the nodes for values that no client of it wrote.

use crate::carrier::testing::NodeRecord;
use crate::{Name, Result};

/// Returns an error unless a run can begin without data. `streams` are those of services with data.
pub(super) fn check(
    names: &[Name],
    records: &[NodeRecord],
    streams: &[&str],
    may_delete: bool,
) -> Result<()> {
    // Until a node has a client or starts with old data, all data comes from the start of the nodes, and is harmless.
    // After that, the data of every node counts, because nodes pass values on to each other.
    let is_used = records.iter().any(|record| !record.is_new);
    let with_data = |is_temporary: bool| -> Vec<String> {
        let nodes = names.iter().zip(records);
        let nodes = nodes.filter(|(_, record)| {
            is_used && record.has_data && record.has_temporary_disk == is_temporary
        });
        nodes
            .map(|(name, _)| format!("the disk of {name}"))
            .collect()
    };
    let mut locations = with_data(false);
    let mut advice = "End the nodes, and start them with empty folders in GLOMER_DISK";
    if locations.is_empty() && !may_delete {
        locations = with_data(true);
        if is_used || !records.iter().all(|record| record.services_are_new) {
            locations.extend(streams.iter().map(|name| format!("the stream {name}")));
        }
        advice = "Add --fresh to delete the data";
    }
    if locations.is_empty() {
        return Ok(());
    }
    Err(format!(
        "a test needs an empty cluster, but found data in {}. {advice}",
        locations.join(", ")
    )
    .into())
}
