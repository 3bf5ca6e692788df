//! A record, and how it lies in a file.
//!
//! ```text
//! 4 bytes    CRC-32 of what follows; it begins with the number of the record
//! 4 bytes    length + 1; the highest bit is set if the record is the first of its segment
//!             the record
//! ```
//!
//! The length is never 0, so that zeros, which a crash may leave, are no record.

use std::ops::ControlFlow;

use crc32fast::Hasher;

/// The longest record.
pub const RECORD_BYTES_MAX: usize = 1 << 20;
/// What stands in the place of a record that no node has any more.
pub const LOST: &[u8] = &[];

/// Bytes before each record.
pub(crate) const HEAD_BYTES: usize = 8;

const CHECK_BYTES: usize = 4;
const BEGINS_SEGMENT: u32 = 1 << 31;

/// A record. The archive does not know what it means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Record<O = Vec<u8>> {
    /// Whether a new segment begins with it.
    pub begins_segment: bool,
    /// The content, at most [`RECORD_BYTES_MAX`].
    pub bytes: O,
}

impl<O: AsRef<[u8]>> Record<O> {
    /// The same record, without a copy of its content.
    pub fn borrowed(&self) -> Record<&[u8]> {
        Record { begins_segment: self.begins_segment, bytes: self.bytes.as_ref() }
    }
}

/// Consecutive records that somebody collects, up to some length.
pub(crate) struct Records {
    pub(crate) first: u64,
    pub(crate) records: Vec<Record>,
    /// How many more bytes may come, if there is a record already.
    room: usize,
}

impl Records {
    pub(crate) fn new(first: u64, bytes_max: usize) -> Self {
        Self { first, records: Vec::new(), room: bytes_max }
    }

    /// Adds a record. Says stop if it does not follow the others, or is too long.
    pub(crate) fn add(&mut self, number: u64, record: Record<&[u8]>) -> ControlFlow<()> {
        let is_next = number.checked_sub(self.first) == Some(self.records.len() as u64);
        let room = self.room.checked_sub(record.bytes.len());
        if !is_next || (room.is_none() && !self.records.is_empty()) {
            return ControlFlow::Break(());
        }
        self.room = room.unwrap_or(0);
        let Record { begins_segment, bytes } = record;
        self.records.push(Record { begins_segment, bytes: bytes.to_vec() });
        ControlFlow::Continue(())
    }
}

/// Why there is no record at some place.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RecordError {
    /// It needs this many bytes.
    Short(usize),
    /// It was changed, or never was one.
    Damaged,
}

/// Appends a record to `bytes`. Its length must have been checked.
pub(crate) fn encode(number: u64, record: Record<&[u8]>, bytes: &mut Vec<u8>) {
    let length = u32::try_from(record.bytes.len() + 1).unwrap_or(0);
    let mark = if record.begins_segment { BEGINS_SEGMENT } else { 0 };
    let length = (length | mark).to_le_bytes();
    let mut check = hasher(number);
    check.update(&length);
    check.update(record.bytes);
    bytes.extend_from_slice(&check.finalize().to_le_bytes());
    bytes.extend_from_slice(&length);
    bytes.extend_from_slice(record.bytes);
}

/// The record at the beginning of `bytes`, and what follows it.
pub(crate) fn split(bytes: &[u8], number: u64) -> Result<(Record<&[u8]>, &[u8]), RecordError> {
    let whole = length_at(bytes)?;
    let (frame, rest) = bytes.split_at_checked(whole).ok_or(RecordError::Short(whole))?;
    let (expected, checked) =
        frame.split_first_chunk::<CHECK_BYTES>().ok_or(RecordError::Damaged)?;
    let (length, content) = checked.split_first_chunk::<4>().ok_or(RecordError::Damaged)?;
    let mut check = hasher(number);
    check.update(checked);
    if check.finalize() != u32::from_le_bytes(*expected) {
        return Err(RecordError::Damaged);
    }
    let begins_segment = u32::from_le_bytes(*length) & BEGINS_SEGMENT != 0;
    Ok((Record { begins_segment, bytes: content }, rest))
}

/// How many bytes the record at the beginning of `bytes` takes. This does not check the record.
pub(crate) fn length_at(bytes: &[u8]) -> Result<usize, RecordError> {
    let (head, _) =
        bytes.split_first_chunk::<HEAD_BYTES>().ok_or(RecordError::Short(HEAD_BYTES))?;
    let [.., a, b, c, d] = *head;
    let length = u32::from_le_bytes([a, b, c, d]) & !BEGINS_SEGMENT;
    match (length as usize).checked_sub(1) {
        Some(length) if length <= RECORD_BYTES_MAX => Ok(HEAD_BYTES + length),
        _ => Err(RecordError::Damaged),
    }
}

/// A checksum that begins with the number, so that a record that was moved is noticed.
fn hasher(number: u64) -> Hasher {
    Hasher::new_with_initial((number ^ (number >> 32)) as u32)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_record_is_read_as_it_was_written(
            number: u64,
            begins_segment: bool,
            bytes in prop::collection::vec(any::<u8>(), 0..300),
            rest in prop::collection::vec(any::<u8>(), 0..9),
        ) {
            let record = Record { begins_segment, bytes };
            let mut written = Vec::new();
            encode(number, record.borrowed(), &mut written);
            let whole = written.len();
            written.extend_from_slice(&rest);
            prop_assert_eq!(split(&written, number), Ok((record.borrowed(), rest.as_slice())));
            prop_assert_eq!(split(&written, number ^ 1), Err(RecordError::Damaged));
            for end in 0..whole {
                let needed = if end < HEAD_BYTES { HEAD_BYTES } else { whole };
                prop_assert_eq!(split(&written[..end], number), Err(RecordError::Short(needed)));
            }
        }

        #[test]
        fn a_changed_byte_is_noticed(
            number: u64,
            bytes in prop::collection::vec(any::<u8>(), 0..300),
            at: prop::sample::Index,
            change in 1u8..,
        ) {
            let mut written = Vec::new();
            encode(number, Record { begins_segment: false, bytes: &bytes }, &mut written);
            let at = at.index(written.len());
            written[at] ^= change;
            prop_assert!(split(&written, number).is_err());
        }

        #[test]
        fn no_bytes_make_it_panic(number: u64, bytes in prop::collection::vec(any::<u8>(), 0..99)) {
            let _ = split(&bytes, number);
        }
    }

    #[test]
    fn zeros_are_no_record() {
        assert_eq!(split(&[0; 64], 0), Err(RecordError::Damaged));
        assert_eq!(length_at(&[0; 64]), Err(RecordError::Damaged));
    }
}
