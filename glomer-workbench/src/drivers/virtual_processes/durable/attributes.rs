//! What a file or a folder has beside its content. A power loss keeps the latest of it.

use std::fs::{self, File, Permissions};
use std::io;
use std::path::Path;
use std::time::SystemTime;

use rustix::fs::{XattrFlags, getxattr, listxattr, setxattr};

pub(super) struct Attributes {
    permissions: Permissions,
    modified: SystemTime,
    /// The names and values of the extended attributes that programs may set.
    extended: Vec<(Vec<u8>, Vec<u8>)>,
}

impl Attributes {
    pub(super) fn read(path: &Path) -> io::Result<Attributes> {
        let about = fs::metadata(path)?;
        // The call fails on a file system without extended attributes.
        let names = read_sized(|buffer| listxattr(path, buffer)).unwrap_or_default();
        let mut extended = Vec::new();
        for name in names
            .split(|byte| *byte == 0)
            .filter(|name| name.starts_with(b"user."))
        {
            extended.push((
                name.to_vec(),
                read_sized(|buffer| getxattr(path, name, buffer))?,
            ));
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

/// Returns the bytes of a call that returns their number if it gets an empty buffer.
fn read_sized(call: impl Fn(&mut [u8]) -> rustix::io::Result<usize>) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; call(&mut [])?];
    if !bytes.is_empty() {
        call(&mut bytes)?;
    }
    Ok(bytes)
}
