//! Reads a file or a stream up to a limit. More than that is an error, never a silent cut.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// Bytes of a mebibyte.
pub const MIB: u64 = 1024 * 1024;

/// A reader that fails with [`io::ErrorKind::FileTooLarge`] once its input exceeds a limit.
pub struct Limited<R> {
    input: R,
    bytes_read: u64,
    bytes_max: u64,
}

impl<R: Read> Limited<R> {
    /// Reads at most `bytes_max` bytes of `input`.
    pub fn new(input: R, bytes_max: u64) -> Self {
        Self { input, bytes_read: 0, bytes_max }
    }
}

impl Limited<File> {
    /// Opens a file. A pipe or a device has no size, so it fails only while it is read.
    ///
    /// # Errors
    /// When it cannot be opened, or has more than `bytes_max` bytes.
    pub fn open(path: &Path, bytes_max: u64) -> io::Result<Self> {
        let file = File::open(path)?;
        if file.metadata()?.len() > bytes_max {
            return Err(too_large(bytes_max));
        }
        Ok(Self::new(file, bytes_max))
    }

    /// The open file.
    pub fn file(&self) -> &File {
        &self.input
    }
}

impl<R: Read> Read for Limited<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.input.read(buffer)?;
        self.bytes_read += length as u64;
        if self.bytes_read > self.bytes_max {
            return Err(too_large(self.bytes_max));
        }
        Ok(length)
    }
}

/// Reads a whole file.
///
/// # Errors
/// When it cannot be read, or has more than `bytes_max` bytes.
pub fn read_file(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut file = Limited::open(path, bytes_max)?;
    // A buffer that grows would leave copies of a secret behind.
    let length = usize::try_from(file.file().metadata()?.len()).map_err(io::Error::other)?;
    let mut bytes = Vec::with_capacity(length);
    file.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Reads a whole file in UTF-8.
///
/// # Errors
/// As [`read_file`], and when it has another encoding.
pub fn read_to_string(path: &Path, bytes_max: u64) -> io::Result<String> {
    let invalid =
        || io::Error::new(io::ErrorKind::InvalidData, "not valid UTF-8; save it as UTF-8");
    crate::text::certain(&read_file(path, bytes_max)?).ok_or_else(invalid)
}

fn too_large(bytes_max: u64) -> io::Error {
    let reason = format!("the file exceeds the {} MB limit", bytes_max.div_ceil(MIB));
    io::Error::new(io::ErrorKind::FileTooLarge, reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_is_read_up_to_its_limit_and_never_cut() {
        let read =
            |length| io::copy(&mut Limited::new(io::repeat(0).take(length), MIB), &mut io::sink());
        assert_eq!(read(MIB).expect("fits"), MIB);
        let error = read(u64::MAX).expect_err("too large");
        assert_eq!(error.to_string(), "the file exceeds the 1 MB limit");
    }

    #[test]
    fn a_file_is_refused_by_its_size_before_it_is_read() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml");
        let refused = Limited::open(&path, 10).err().map(|error| error.kind());
        assert_eq!(refused, Some(io::ErrorKind::FileTooLarge));
        assert!(read_file(&path, MIB).expect("fits").starts_with(b"[package]"));
    }
}
