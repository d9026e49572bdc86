//! The disk of a running node: a folder, memory, or none.

use std::ffi::OsString;
use std::io;

use crate::core::{Contents, Output};
#[cfg(feature = "disk")]
use crate::disk::store::{Directory, Durability, Store};
use crate::node::AnyNode;

/// The disk of a running node.
#[derive(Default)]
pub(super) struct NodeDisk {
    #[cfg(feature = "disk")]
    store: Option<Store<Directory>>,
}

impl NodeDisk {
    /// Attaches the disk in this folder to the node. Without a folder, the node uses memory if
    /// `enough` allows it.
    pub(super) fn set_up(
        node: &mut AnyNode,
        folder: Option<OsString>,
        enough: bool,
    ) -> io::Result<NodeDisk> {
        #[cfg(feature = "disk")]
        if let Some(path) = folder {
            let (store, contents) = Store::open(Directory::open(path)?)?;
            if let Some(warning) = store.warning() {
                node.core.log.warn(warning);
            }
            node.set_disk(contents);
            return Ok(NodeDisk { store: Some(store) });
        }
        #[cfg(not(feature = "disk"))]
        if enough && folder.is_some() {
            return Err(io::Error::other(
                "GLOMER_DISK names a folder for the node's disk, and the node is built without \
                 files: build it with the feature `disk` of glomer-runtime; or unset GLOMER_DISK, \
                 and it forgets everything when it ends",
            ));
        }
        if enough {
            node.use_memory_for_disk();
        }
        Ok(NodeDisk::default())
    }

    /// Writes the data of an output to the disk, which then has these `contents`.
    /// With `syncs`, it survives a crash of the machine;
    /// otherwise only the end of the process.
    #[cfg(feature = "disk")]
    pub(super) fn keep(
        &mut self,
        contents: &Contents,
        output: &Output,
        syncs: bool,
    ) -> io::Result<()> {
        if !output.has_writes() {
            return Ok(());
        }
        let Some(store) = self.store.as_mut() else {
            return Ok(());
        };
        let durability = if syncs {
            Durability::Machine
        } else {
            Durability::Process
        };
        store.keep(output, contents, durability).map_err(|error| {
            io::Error::new(
                error.kind(),
                format!("{error}; the node stops and does not send the messages that depend on it"),
            )
        })
    }

    /// Without the feature `disk`, a node has no writes.
    #[cfg(not(feature = "disk"))]
    #[expect(clippy::unused_self, reason = "as with the feature")]
    pub(super) fn keep(&mut self, _: &Contents, _: &Output, _: bool) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the error for a node that uses a disk but has none.
pub(super) fn missing() -> io::Error {
    let way = if cfg!(feature = "disk") {
        "set GLOMER_DISK to a folder of its own, as `glomer test` does"
    } else {
        "build it with the feature `disk` of glomer-runtime, and set GLOMER_DISK to a folder of \
         its own, as `glomer test` does"
    };
    io::Error::other(format!(
        "a handler uses the disk, but this node has none: {way}. To lose all data when the node \
         ends, use `Stdio::new().disk_or_memory()` in `main`"
    ))
}

#[cfg(all(test, not(feature = "disk")))]
mod tests {
    use super::*;
    use crate::handler;

    #[handler("keep", crate = crate)]
    fn keep(_: &u64) {}

    #[test]
    fn a_disk_that_cannot_be_had_is_not_replaced_by_memory() {
        let mut node = AnyNode::erased(0, |_| 0_u64).unwrap();
        let refused = NodeDisk::set_up(&mut node, Some("/tmp".into()), true).err();
        let text = refused.expect("the node does not start").to_string();
        assert!(text.contains("feature `disk`"), "{text}");
        // A node that uses no disk runs. `glomer test` sets the variable for every node.
        assert!(NodeDisk::set_up(&mut node, Some("/tmp".into()), false).is_ok());
        assert!(NodeDisk::set_up(&mut node, None, true).is_ok());
    }
}
