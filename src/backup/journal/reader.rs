//! Reads a journal, which may come from anywhere. Everything here blocks.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::Path;

use watchword_core::sha256::sha256;
use watchword_keys::{RecoveryKey, SEAL_OVERHEAD_BYTES};
use zeroize::Zeroizing;

use super::{
    ENTRIES, FRAME_HEAD_BYTES, JournalHeader, JournalKey, JournalKeys, KEYS, MAGIC, MARK, Mark,
    place,
};
use crate::{FileName, Folder, ListedFile};

const HEADER_BYTES_MAX: u64 = 1024;
/// Far more than a writer puts into a frame.
const FRAME_BYTES_MAX: u32 = 32 * 1024 * 1024;
const MARK_FRAME_BYTES: u64 = FRAME_HEAD_BYTES + (SEAL_OVERHEAD_BYTES + 1 + Mark::BYTES) as u64;

/// Why a journal cannot be read any further.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// The file is no journal.
    #[error("not a Watchword journal")]
    Foreign,
    /// The file is intact, but does not open.
    #[error("encrypted with another recovery key")]
    OtherKey,
    /// A frame is not what a node has written there.
    #[error("corrupt or modified at byte {0}")]
    Damaged(u64),
    /// This release does not know an entry.
    #[error("log entry {0} needs a newer release")]
    Newer(u64),
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// A frame after the keys.
pub enum Frame {
    /// Consecutive entries.
    Entries {
        /// The index of the first.
        first: u64,
        /// Their bytes; see [`Frame::pieces`].
        bytes: Zeroizing<Vec<u8>>,
    },
    /// The end of a batch.
    Mark(Mark),
}

impl Frame {
    /// The entries in the `bytes` of [`Frame::Entries`]. One that has no command is empty.
    pub fn pieces(mut bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
        std::iter::from_fn(move || {
            let (length, rest) = bytes.split_first_chunk()?;
            let (piece, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
            bytes = rest;
            Some(piece)
        })
    }
}

/// Where a journal begins and ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JournalSpan {
    /// Its first mark.
    pub start: Mark,
    /// Its last mark.
    pub end: Mark,
    /// The offset of a damaged frame, if the end was found by reading up to one.
    pub damaged_at: Option<u64>,
}

impl JournalSpan {
    /// Whether the journal has more than marks.
    pub fn has_entries(&self) -> bool {
        self.start.position.index < self.end.position.index
    }
}

/// An open journal.
pub struct Reader<R> {
    input: BufReader<R>,
    key: JournalKey,
    file: [u8; 32],
    offset: u64,
    length: u64,
}

/// The header of the journal that `input` begins with.
///
/// # Errors
/// When it is no journal.
pub fn read_header(input: impl Read) -> Result<JournalHeader, JournalError> {
    let lines = header_lines(&mut BufReader::new(input))?;
    let header = lines.strip_prefix(MAGIC.as_bytes()).ok_or(JournalError::Foreign)?;
    serde_json::from_slice(header).map_err(|_| JournalError::Foreign)
}

fn header_lines(input: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut input = input.take(HEADER_BYTES_MAX);
    let mut lines = Vec::new();
    input.read_until(b'\n', &mut lines)?;
    input.read_until(b'\n', &mut lines)?;
    Ok(lines)
}

/// The spans of those `files` in `folder` that are journals and open with `key`, by their starts.
///
/// # Errors
/// When a file cannot be read.
pub fn spans<'a>(
    folder: &Folder,
    files: impl IntoIterator<Item = &'a ListedFile>,
    key: &JournalKey,
) -> Result<Vec<(FileName, JournalSpan)>, crate::FolderError> {
    let mut spans = Vec::new();
    for file in files.into_iter().filter(|file| file.name.is_journal()) {
        let path = folder.path_of(&file.name);
        match Reader::open(&path, key).and_then(|(reader, _)| reader.span()) {
            Ok(span) => spans.push((file.name.clone(), span)),
            Err(JournalError::Io(error)) if error.kind() != io::ErrorKind::NotFound => {
                return Err(crate::folder::failed("read", &path)(error));
            }
            // A restore could not use it either.
            Err(_) => {}
        }
    }
    spans.sort_by_key(|(name, span)| {
        let JournalSpan { start, end, .. } = span;
        (end.position.epoch, start.position.index, end.position.index, name.created)
    });
    Ok(spans)
}

impl Reader<File> {
    /// Opens the journal at `path`, and returns it with its keys.
    ///
    /// # Errors
    /// When it does not open with `key`.
    pub fn open(path: &Path, key: &JournalKey) -> Result<(Self, JournalKeys), JournalError> {
        Self::new(File::open(path)?, key)
    }
}

impl<R: Read + Seek> Reader<R> {
    /// The same for any `input`. What is added to it later is ignored.
    ///
    /// # Errors
    /// When it does not open with `key`.
    pub fn new(mut input: R, key: &JournalKey) -> Result<(Self, JournalKeys), JournalError> {
        let length = input.seek(SeekFrom::End(0))?;
        input.rewind()?;
        let mut input = BufReader::new(input);
        let lines = header_lines(&mut input)?;
        read_header(&*lines)?;
        let offset = lines.len() as u64;
        let mut reader = Self { input, key: key.clone(), file: sha256(&lines), offset, length };
        let sealed = reader.next_sealed()?.ok_or(JournalError::Damaged(offset))?;
        let frame = reader.open_at(offset, &sealed).ok_or(JournalError::OtherKey)?;
        let Some((&KEYS, pieces)) = frame.split_first() else {
            return Err(JournalError::Damaged(offset));
        };
        let mut pieces = Frame::pieces(pieces);
        let data_keys = Zeroizing::new(pieces.next().unwrap_or_default().to_vec());
        let earlier = pieces.next().filter(|key| !key.is_empty()).map(RecoveryKey::from_passphrase);
        Ok((reader, JournalKeys { data_keys, earlier }))
    }

    /// The next frame. `None` at the end, also if a crash has cut that off.
    ///
    /// # Errors
    /// When the frame is damaged.
    pub fn next_frame(&mut self) -> Result<Option<Frame>, JournalError> {
        let offset = self.offset;
        let Some(sealed) = self.next_sealed()? else { return Ok(None) };
        let frame = self.open_at(offset, &sealed).and_then(decode);
        frame.map(Some).ok_or(JournalError::Damaged(offset))
    }

    /// Where the file begins and ends.
    ///
    /// # Errors
    /// When it has no first mark.
    pub fn span(mut self) -> Result<JournalSpan, JournalError> {
        let Some(Frame::Mark(start)) = self.next_frame()? else {
            return Err(JournalError::Damaged(self.offset));
        };
        let mut span = JournalSpan { start, end: start, damaged_at: None };
        let first_batch = self.offset;
        self.seek(self.length.saturating_sub(MARK_FRAME_BYTES).max(first_batch))?;
        if let Ok(Some(Frame::Mark(end))) = self.next_frame() {
            return Ok(JournalSpan { end, ..span });
        }
        self.seek(first_batch)?;
        loop {
            match self.next_frame() {
                Ok(Some(Frame::Mark(end))) => span.end = end,
                Ok(Some(Frame::Entries { .. })) => {}
                Ok(None) => return Ok(span),
                Err(JournalError::Damaged(at)) => {
                    return Ok(JournalSpan { damaged_at: Some(at), ..span });
                }
                Err(error) => return Err(error),
            }
        }
    }

    fn seek(&mut self, offset: u64) -> io::Result<()> {
        self.offset = self.input.seek(SeekFrom::Start(offset))?;
        Ok(())
    }

    fn open_at(&self, offset: u64, sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        self.key.0.open(place(&self.file, offset), sealed).ok()
    }

    fn next_sealed(&mut self) -> Result<Option<Vec<u8>>, JournalError> {
        let Some(left) = self.length.checked_sub(self.offset + FRAME_HEAD_BYTES) else {
            return Ok(None);
        };
        let length = self.read_number()?;
        let complement = self.read_number()?;
        let checksum = self.read_number()?;
        if length != !complement || length > FRAME_BYTES_MAX {
            return self.end_if_torn(left);
        }
        let length = u64::from(length);
        if length > left {
            return Ok(None);
        }
        let mut sealed = Vec::with_capacity(length as usize);
        self.input.by_ref().take(length).read_to_end(&mut sealed)?;
        if crc32fast::hash(&sealed) != checksum {
            return self.end_if_torn(left - length);
        }
        self.offset += FRAME_HEAD_BYTES + length;
        Ok(Some(sealed))
    }

    fn read_number(&mut self) -> io::Result<u32> {
        let mut bytes = [0; 4];
        self.input.read_exact(&mut bytes)?;
        Ok(u32::from_be_bytes(bytes))
    }

    /// After a power cut, a file may be longer than what has reached the disk. Then the bytes that are `left`
    /// after a damaged frame are zeros.
    fn end_if_torn(&mut self, left: u64) -> Result<Option<Vec<u8>>, JournalError> {
        for byte in self.input.by_ref().take(left).bytes() {
            if byte? != 0 {
                return Err(JournalError::Damaged(self.offset));
            }
        }
        Ok(None)
    }
}

fn decode(mut frame: Zeroizing<Vec<u8>>) -> Option<Frame> {
    match frame.split_first()? {
        (&MARK, mark) => Mark::decode(mark).map(Frame::Mark),
        (&ENTRIES, rest) => {
            let first = u64::from_be_bytes(*rest.first_chunk()?);
            frame.drain(..1 + size_of::<u64>());
            Some(Frame::Entries { first, bytes: frame })
        }
        _ => None,
    }
}
