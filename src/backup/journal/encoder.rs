//! Makes the bytes of a journal.

use watchword_core::sha256::sha256;
use watchword_keys::{KeyError, RecoveryKey};
use zeroize::Zeroizing;

use super::{ENTRIES, JournalHeader, JournalKey, JournalKeys, KEYS, MAGIC, MARK, Mark, place};

/// Makes the frames of one file. If some are not written, the file cannot be continued.
pub struct Encoder {
    key: JournalKey,
    file: [u8; 32],
    /// The offset of `pending` in the file.
    offset: u64,
    pending: Vec<u8>,
}

impl Encoder {
    /// Begins a file whose first entry follows `start`.
    ///
    /// # Errors
    /// When a frame cannot be sealed, as for all functions here.
    pub fn begin(
        key: JournalKey,
        header: &JournalHeader,
        keys: &JournalKeys,
        start: Mark,
    ) -> Result<Self, KeyError> {
        let header = serde_json::to_string(header).map_err(|_| KeyError::Seal)?;
        let pending = format!("{MAGIC}{header}\n").into_bytes();
        let mut encoder = Self { key, file: sha256(&pending), offset: 0, pending };
        let mut frame = Zeroizing::new(vec![KEYS]);
        push_piece(&mut frame, &keys.data_keys)?;
        push_piece(&mut frame, keys.earlier.as_ref().map_or(&[], RecoveryKey::as_bytes))?;
        encoder.add(&frame)?;
        encoder.add_mark(start)?;
        Ok(encoder)
    }

    /// Adds consecutive entries, from the index `first` on. One that has no command is empty.
    pub fn add_entries<'a>(
        &mut self,
        first: u64,
        entries: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<(), KeyError> {
        let mut frame = vec![ENTRIES];
        frame.extend(first.to_be_bytes());
        for entry in entries {
            push_piece(&mut frame, entry)?;
        }
        self.add(&frame)
    }

    /// Ends a batch.
    pub fn add_mark(&mut self, mark: Mark) -> Result<(), KeyError> {
        self.add(&[&[MARK], &*mark.encode()].concat())
    }

    /// The length of the file, without what [`Encoder::take`] returns next.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// The bytes that were added since the last call.
    pub fn take(&mut self) -> Vec<u8> {
        self.offset += self.pending.len() as u64;
        std::mem::take(&mut self.pending)
    }

    fn add(&mut self, frame: &[u8]) -> Result<(), KeyError> {
        let offset = self.offset + self.pending.len() as u64;
        let sealed = self.key.0.seal(place(&self.file, offset), frame)?;
        let sealed = sealed.as_bytes();
        let length = length_of(sealed)?;
        self.pending.extend(length);
        self.pending.extend(length.map(|byte| !byte));
        self.pending.extend(crc32fast::hash(sealed).to_be_bytes());
        self.pending.extend_from_slice(sealed);
        Ok(())
    }
}

fn push_piece(frame: &mut Vec<u8>, piece: &[u8]) -> Result<(), KeyError> {
    frame.extend(length_of(piece)?);
    frame.extend_from_slice(piece);
    Ok(())
}

fn length_of(bytes: &[u8]) -> Result<[u8; 4], KeyError> {
    u32::try_from(bytes.len()).map(u32::to_be_bytes).map_err(|_| KeyError::Seal)
}
