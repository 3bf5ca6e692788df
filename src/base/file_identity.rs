//! Tells a file from its copies.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::time::UNIX_EPOCH;

/// When the file was created. If the file system does not say, its inode number.
pub fn file_identity(file: &Metadata) -> [u8; 16] {
    let created = file.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    created.map_or(file.ino().into(), |since| since.as_nanos()).to_be_bytes()
}
