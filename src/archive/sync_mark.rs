//! How far the archive was durable at the last sync.
//!
//! This is a small file of its own, so that the files with records are the same on all nodes. It is
//! written after each sync, but not synced itself. If it is older, missing or damaged, opening the
//! archive reads more than it must.
//!
//! ```text
//! 8 bytes    the number behind the last durable record before the first gap
//! 8 bytes    the number behind the last durable record after that gap, or 0
//! 4 bytes    CRC-32 of the above
//! ```

use crate::Error;
use crate::files::Files;

const NAME: &str = "synced";

/// All records before these numbers were durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SyncMark {
    pub(crate) main: u64,
    pub(crate) aside: u64,
}

impl SyncMark {
    /// What the file says. Without it, nothing counts as durable.
    pub(crate) fn read(files: &Files) -> Result<Self, Error> {
        let mut bytes = [0; 20];
        match files.open(NAME) {
            Ok(file) => file.read(&mut bytes, 0)?,
            Err(error) if error.is_missing() => return Ok(Self::default()),
            Err(error) => return Err(error),
        };
        let mut numbers = bytes.as_chunks::<8>().0.iter().map(|number| u64::from_le_bytes(*number));
        let (main, aside) = (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0));
        let found = Self { main, aside };
        Ok(if bytes.as_slice() == found.encoded() { found } else { Self::default() })
    }

    /// Writes the file. `is_urgent` says that the one before it was wrong, not only older.
    pub(crate) fn write(&self, files: &Files, is_urgent: bool) -> Result<(), Error> {
        let file = match files.open(NAME) {
            Err(error) if error.is_missing() => files.create(NAME)?,
            opened => opened?,
        };
        file.write(&self.encoded(), 0)?;
        if is_urgent { file.sync() } else { Ok(()) }
    }

    fn encoded(&self) -> Vec<u8> {
        let mut bytes = [self.main.to_le_bytes(), self.aside.to_le_bytes()].concat();
        bytes.extend_from_slice(&crc32fast::hash(&bytes).to_le_bytes());
        bytes
    }
}
