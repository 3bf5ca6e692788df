//! Files that other users may not read.
//!
//! A file gets its name when it is complete. Until then it has a random name, which no other file
//! has.

use std::ffi::OsString;
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use tempfile::NamedTempFile;
use watchword_base::size_limit::{self, MIB};
use zeroize::Zeroizing;

use super::KeyError;

/// The end of such a random name.
const UNFINISHED: &str = ".unfinished";
/// The largest file with keys, certificates or another secret.
pub(crate) const FILE_BYTES_MAX: u64 = 8 * MIB;

/// Reads a file that [is private](is_private).
///
/// # Errors
/// When it cannot be read, is too large, or others may read it.
pub fn read_private(path: &Path) -> Result<Zeroizing<Vec<u8>>, KeyError> {
    let failed = |source| KeyError::File { path: path.to_owned(), source };
    let found = std::fs::metadata(path).map_err(failed)?;
    if !is_private(found.mode(), found.gid()) {
        return Err(KeyError::Exposed { path: path.to_owned(), mode: found.mode() & 0o777 });
    }
    size_limit::read_file(path, FILE_BYTES_MAX).map(Zeroizing::new).map_err(failed)
}

/// Whether `mode` gives access to nobody but the owner and, if this process is in it, the `group`.
/// Kubernetes hands secrets and volumes over by their group.
pub fn is_private(mode: u32, group: u32) -> bool {
    mode & 0o007 == 0 && (mode & 0o070 == 0 || own_groups().contains(&group))
}

/// The groups of this process.
pub(crate) fn own_groups() -> Vec<u32> {
    let further = rustix::process::getgroups().unwrap_or_default();
    further.into_iter().chain([rustix::process::getegid()]).map(|group| group.as_raw()).collect()
}

/// Writes a file that only its owner may read, durably, in place of the earlier one. Every reader
/// finds either the old file or the new one.
///
/// # Errors
/// When it cannot be written; then the old one stands.
pub fn replace_private(path: &Path, bytes: &[u8]) -> Result<(), KeyError> {
    place(path, bytes, |file| file.persist(path).map_err(|error| error.error))
}

/// Writes a new file that only its owner may read, durably. It is there whole or not at all.
///
/// # Errors
/// When it cannot be written, or is there already.
pub fn create_private(path: &Path, bytes: &[u8]) -> Result<(), KeyError> {
    place(path, bytes, |file| file.persist_noclobber(path).map_err(|error| error.error))
}

fn place<T>(
    path: &Path,
    bytes: &[u8],
    name: impl FnOnce(NamedTempFile) -> io::Result<T>,
) -> Result<(), KeyError> {
    let write = || {
        // It is private from the first moment on.
        let mut builder = tempfile::Builder::new();
        let prefix = prefix(path);
        builder.prefix(&prefix).suffix(UNFINISHED);
        let file = builder.tempfile_in(directory(path));
        let mut file = file.map_err(|error| without_temporary_name(&error, directory(path)))?;
        file.write_all(bytes)?;
        file.as_file().sync_all()?;
        name(file)?;
        sync_parent(path)
    };
    write().map_err(|source| KeyError::File { path: path.to_owned(), source })
}

/// The error without the random name, which nobody knows.
fn without_temporary_name(error: &io::Error, directory: &Path) -> io::Error {
    let reason = match error.kind() {
        io::ErrorKind::NotFound => format!("directory {} not found", directory.display()),
        _ => error.to_string().split(" at path ").next().unwrap_or_default().to_owned(),
    };
    io::Error::new(error.kind(), reason)
}

/// Durably removes a file that [`replace_private`] wrote, and unfinished ones that it left. If
/// there is none, that is no error. Only for directories that belong to the node alone.
///
/// # Errors
/// When it is there and cannot be removed.
pub fn remove_private(path: &Path) -> Result<(), KeyError> {
    let failed = |source| KeyError::File { path: path.to_owned(), source };
    let mut was_there = false;
    for name in names_of(path).map_err(failed)? {
        match std::fs::remove_file(directory(path).join(name)) {
            Ok(()) => was_there = true,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(failed(error)),
        }
    }
    if was_there { sync_parent(path).map_err(failed) } else { Ok(()) }
}

/// The names of a file and of the unfinished files for it.
fn names_of(path: &Path) -> io::Result<Vec<OsString>> {
    let name = path.file_name().unwrap_or_default();
    // An unfinished file of release 0.1.0.
    let mut before = name.to_owned();
    before.push(".new");
    let prefix = prefix(path);
    let mut left = Vec::new();
    let entries = match std::fs::read_dir(directory(path)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(left),
        entries => entries?,
    };
    for entry in entries {
        let found = entry?.file_name();
        let bytes = found.as_encoded_bytes();
        let is_unfinished =
            bytes.starts_with(prefix.as_encoded_bytes()) && bytes.ends_with(UNFINISHED.as_bytes());
        if found == name || found == before || is_unfinished {
            left.push(found);
        }
    }
    Ok(left)
}

/// The beginning of such a random name.
fn prefix(path: &Path) -> OsString {
    let mut prefix = OsString::from(".");
    prefix.push(path.file_name().unwrap_or_default());
    prefix.push(".");
    prefix
}

fn directory(path: &Path) -> &Path {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    directory.unwrap_or(Path::new("."))
}

fn sync_parent(path: &Path) -> io::Result<()> {
    std::fs::File::open(directory(path))?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_huge_file_is_refused() {
        let file = NamedTempFile::new().expect("a file");
        file.as_file().set_len(FILE_BYTES_MAX + 1).expect("grown");
        let Err(KeyError::File { source, .. }) = read_private(file.path()) else { panic!("read") };
        assert_eq!(source.kind(), io::ErrorKind::FileTooLarge);
    }

    #[test]
    fn a_file_is_written_beside_all_others_and_removed_with_what_was_left_of_it() {
        let dir = tempfile::tempdir().expect("a directory");
        let names = || {
            let all = std::fs::read_dir(dir.path()).expect("read");
            let mut names: Vec<_> = all.map(|one| one.expect("an entry").file_name()).collect();
            names.sort();
            names
        };
        let key = dir.path().join("key");
        create_private(&key, b"one").expect("written");
        create_private(&key, b"two").expect_err("it is there already");
        assert_eq!(**read_private(&key).expect("only its owner reads it"), *b"one");
        replace_private(&key, b"two").expect("written");
        assert_eq!(**read_private(&key).expect("read"), *b"two");
        assert_eq!(names(), ["key"]);
        for left in [".key.a1b2c3.unfinished", "key.new", ".keys.a1b2c3.unfinished", "key.old"] {
            std::fs::write(dir.path().join(left), "").expect("written");
        }
        for _ in 0..2 {
            remove_private(&key).expect("removed");
            assert_eq!(names(), [".keys.a1b2c3.unfinished", "key.old"]);
        }
    }
}
