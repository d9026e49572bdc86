//! What a file, a folder or a link has beside its content. A power loss keeps the latest of it.

use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::Path;

use rustix::fs::{XattrFlags, fsetxattr, lgetxattr, llistxattr};
use rustix::io::Errno;

use crate::drivers::folders;

/// The limit of Linux for the names of a file's extended attributes, and for each value.
const MAX_BYTES: usize = 64 << 10;

pub(super) struct Attributes {
    about: Metadata,
    /// The names and values of the extended attributes that programs may set.
    extended: Vec<(Vec<u8>, Vec<u8>)>,
}

impl Attributes {
    pub(super) fn read(path: &Path) -> io::Result<Attributes> {
        let about = fs::symlink_metadata(path)?;
        let mut buffer = vec![0; MAX_BYTES];
        let names = match llistxattr(path, &mut buffer[..]) {
            Err(Errno::NOTSUP) => Vec::new(),
            length => buffer[..length?].to_vec(),
        };
        let mut extended = Vec::new();
        for name in names.split(|byte| *byte == 0) {
            if name.starts_with(b"user.") {
                let length = lgetxattr(path, name, &mut buffer[..])?;
                extended.push((name.to_vec(), buffer[..length].to_vec()));
            }
        }
        Ok(Attributes { about, extended })
    }

    pub(super) fn write(&self, path: &Path) -> io::Result<()> {
        // The owner comes first, because a change of it clears the setuid bit.
        let current = fs::symlink_metadata(path)?;
        if (current.uid(), current.gid()) != (self.about.uid(), self.about.gid()) {
            lchown(path, Some(self.about.uid()), Some(self.about.gid()))?;
        }
        if current.is_symlink() {
            return Ok(());
        }

        let file = folders::open(path)?;
        for (name, value) in &self.extended {
            fsetxattr(&file, &name[..], value, XattrFlags::empty())?;
        }
        file.set_modified(self.about.modified()?)?;
        file.set_permissions(self.about.permissions())
    }
}
