//! Writes and reads bytes, as bincode 2 does in its standard configuration.
//!
//! A number below 251 is one byte. A larger one is a marker and two, four or eight bytes, little
//! endian. A sequence begins with its length, and a variant with its tag. Nothing else is written:
//! only the layout says what the bytes mean.

use std::borrow::Cow;

use super::Format;
use super::codec::{DecodeError, EncodeError};
use super::layout::Since;
use super::stored::Stored;

const TWO_BYTES: u8 = 251;
const FOUR_BYTES: u8 = 252;
const EIGHT_BYTES: u8 = 253;

/// Most entries and records fit, so the vector need not grow.
const USUAL_BYTES: usize = 256;

/// A writer with a sink hands its bytes over when it has so many.
const PIECE_BYTES: usize = 64 * 1024;

/// Takes the bytes of a long value, piece by piece.
type Sink<'a> = &'a mut dyn FnMut(&[u8]);

/// Writes values in one format.
pub(crate) struct Writer<'a> {
    bytes: Vec<u8>,
    sink: Option<Sink<'a>>,
    format: Format,
    needed: Format,
}

impl<'a> Writer<'a> {
    /// Begins with the mark of `format`.
    pub(super) fn new(format: Format, capacity: usize) -> Self {
        let mut bytes = Vec::with_capacity(capacity);
        bytes.push(format.mark());
        Self { bytes, sink: None, format, needed: Format::OLDEST }
    }

    /// The same for a long value. All but its last bytes go to `sink`.
    pub(super) fn streaming(format: Format, sink: Sink<'a>) -> Self {
        Self { sink: Some(sink), ..Self::new(format, 2 * PIECE_BYTES) }
    }

    /// Ends a row of a table. Here the bytes so far may go to the sink.
    pub(super) fn end_row(&mut self) {
        if let Some(sink) = &mut self.sink
            && self.bytes.len() >= PIECE_BYTES
        {
            sink(&self.bytes);
            self.bytes.clear();
        }
    }

    /// Writes one value.
    pub(super) fn of(value: &impl Stored, format: Format) -> Self {
        let mut out = Self::new(format, USUAL_BYTES);
        value.write(&mut out);
        out
    }

    pub(super) fn format(&self) -> Format {
        self.format
    }

    /// The oldest format that has everything that was written so far. If it is newer than the
    /// writer's own, something is missing in the bytes, or unknown to their readers.
    pub(super) fn needed(&self) -> Format {
        self.needed
    }

    /// Notes that the value has something that came with `format`.
    pub(super) fn need(&mut self, format: Format) {
        self.needed = self.needed.max(format);
    }

    pub(super) fn finish(self) -> Vec<u8> {
        self.bytes
    }

    /// The bytes, unless readers of the format would miss something, or could not read them.
    pub(super) fn finish_whole(self) -> Result<Vec<u8>, EncodeError> {
        match self.needed.mark() <= self.format.mark() {
            true => Ok(self.bytes),
            false => Err(EncodeError::FeatureDisabled(self.needed.level())),
        }
    }

    pub(super) fn byte(&mut self, byte: u8) {
        self.bytes.push(byte);
    }

    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    pub(super) fn number(&mut self, number: u64) {
        if let Ok(small @ ..TWO_BYTES) = u8::try_from(number) {
            self.byte(small);
        } else if let Ok(number) = u16::try_from(number) {
            self.byte(TWO_BYTES);
            self.bytes(&number.to_le_bytes());
        } else if let Ok(number) = u32::try_from(number) {
            self.byte(FOUR_BYTES);
            self.bytes(&number.to_le_bytes());
        } else {
            self.byte(EIGHT_BYTES);
            self.bytes(&number.to_le_bytes());
        }
    }

    pub(super) fn length(&mut self, length: usize) {
        self.number(length as u64);
    }

    /// Begins a variant that came with the format `since`.
    pub(super) fn tag(&mut self, since: Format, tag: u64) {
        self.need(since);
        self.number(tag);
    }

    /// Writes a field that older formats lack. Their readers take its default.
    pub(super) fn added<T: Stored + Default + PartialEq>(&mut self, since: Since, field: &T) {
        if self.format >= since.format {
            field.write(self);
        } else if !since.is_moved && *field != T::default() {
            self.need(since.format);
        }
    }
}

/// The bytes do not match the layout.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub enum Malformed {
    /// More bytes should follow.
    #[error("it ends too early")]
    Truncated,
    /// The bytes are no value of this type.
    #[error("it holds an invalid {0}")]
    Invalid(&'static str),
}

/// Reads values in one format. It takes memory only for bytes that are there, so a few damaged bytes
/// cannot claim a huge value.
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
    /// Gives further bytes, for a value whose end nobody knows in advance.
    more: Option<&'a mut dyn FnMut() -> Option<u8>>,
    format: Format,
}

impl<'a> Reader<'a> {
    /// Reads the mark of the format at the beginning of `bytes`.
    pub(super) fn new(bytes: &'a [u8]) -> Result<Self, DecodeError> {
        let format = Format::of_bytes(bytes)?;
        Ok(Self { rest: bytes.get(1..).unwrap_or_default(), more: None, format })
    }

    /// Reads `first`, and then one byte after the other from `more`.
    pub(super) fn streaming(
        format: Format,
        first: &'a [u8],
        more: &'a mut dyn FnMut() -> Option<u8>,
    ) -> Self {
        Self { rest: first, more: Some(more), format }
    }

    /// Reads `bytes`, which must be exactly one value.
    pub(super) fn whole<T>(
        bytes: &'a [u8],
        read: impl FnOnce(&mut Self) -> Result<T, Malformed>,
    ) -> Result<T, DecodeError> {
        let mut input = Self::new(bytes)?;
        let value = read(&mut input)?;
        input.finish().map(|()| value)
    }

    /// Checks that nothing is left.
    pub(super) fn finish(self) -> Result<(), DecodeError> {
        match self.rest.len() {
            0 => Ok(()),
            more => Err(DecodeError::TrailingBytes(more)),
        }
    }

    pub(super) fn format(&self) -> Format {
        self.format
    }

    pub(super) fn read<T: Stored>(&mut self) -> Result<T, Malformed> {
        T::read(self)
    }

    /// Reads a field that older formats lack.
    pub(super) fn added<T: Stored + Default>(&mut self, since: Since) -> Result<T, Malformed> {
        if self.format >= since.format { self.read() } else { Ok(T::default()) }
    }

    /// Reads the next byte only if it is `byte`.
    pub(super) fn skip(&mut self, byte: u8) -> bool {
        self.rest.strip_prefix(&[byte]).map(|rest| self.rest = rest).is_some()
    }

    pub(super) fn byte(&mut self) -> Result<u8, Malformed> {
        match self.rest.split_first() {
            Some((&byte, rest)) => {
                self.rest = rest;
                Ok(byte)
            }
            None => self.more.as_mut().and_then(|more| more()).ok_or(Malformed::Truncated),
        }
    }

    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        if let Some((array, rest)) = self.rest.split_first_chunk() {
            self.rest = rest;
            return Ok(*array);
        }
        let mut array = [0; N];
        for byte in &mut array {
            *byte = self.byte()?;
        }
        Ok(array)
    }

    /// Reads a length, and so many bytes.
    pub(super) fn bytes(&mut self) -> Result<Cow<'a, [u8]>, Malformed> {
        let length = self.length()?;
        match self.rest.split_at_checked(length) {
            Some((bytes, rest)) => {
                self.rest = rest;
                Ok(bytes.into())
            }
            None => (0..length).map(|_| self.byte()).collect(),
        }
    }

    pub(super) fn number(&mut self) -> Result<u64, Malformed> {
        match self.byte()? {
            small @ ..TWO_BYTES => Ok(small.into()),
            TWO_BYTES => Ok(u16::from_le_bytes(self.array()?).into()),
            FOUR_BYTES => Ok(u32::from_le_bytes(self.array()?).into()),
            EIGHT_BYTES => Ok(u64::from_le_bytes(self.array()?)),
            _ => Err(Malformed::Invalid("number")),
        }
    }

    pub(super) fn length(&mut self) -> Result<usize, Malformed> {
        self.number()?.try_into().map_err(|_| Malformed::Invalid("length"))
    }
}
