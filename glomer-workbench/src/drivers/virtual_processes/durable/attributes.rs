//! What a file or a folder has beside its content. A power loss keeps the latest of it.

use std::fs::{self, File, Permissions};
use std::io;
use std::path::Path;
use std::time::SystemTime;

use rustix::fs::{XattrFlags, getxattr, listxattr, setxattr};
use rustix::io::Errno;

/// The limit of Linux for the names of a file's extended attributes, and for each value.
const MAX_BYTES: usize = 64 << 10;

pub(super) struct Attributes {
    permissions: Permissions,
    modified: SystemTime,
    /// The names and values of the extended attributes that programs may set.
    extended: Vec<(Vec<u8>, Vec<u8>)>,
}

impl Attributes {
    pub(super) fn read(path: &Path) -> io::Result<Attributes> {
        let about = fs::metadata(path)?;
        let mut buffer = vec![0; MAX_BYTES];
        let names = match listxattr(path, &mut buffer[..]) {
            Err(Errno::NOTSUP) => Vec::new(),
            length => buffer[..length?].to_vec(),
        };
        let mut extended = Vec::new();
        for name in names.split(|byte| *byte == 0) {
            if name.starts_with(b"user.") {
                let length = getxattr(path, name, &mut buffer[..])?;
                extended.push((name.to_vec(), buffer[..length].to_vec()));
            }
        }
        Ok(Attributes {
            permissions: about.permissions(),
            modified: about.modified()?,
            extended,
        })
    }

    pub(super) fn write(&self, path: &Path) -> io::Result<()> {
        for (name, value) in &self.extended {
            setxattr(path, &name[..], value, XattrFlags::empty())?;
        }
        File::open(path)?.set_modified(self.modified)?;
        fs::set_permissions(path, self.permissions.clone())
    }
}
