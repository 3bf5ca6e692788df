//! A command as the log holds it: decoded, and as the bytes that go to disk and to the peers.
//!
//! openraft clones entries whenever it reads the log, so a clone must cost no more than a counter.
//! The proposer encodes the bytes on its own task. The leader encodes a forwarded command again,
//! because the leader's time counts. From then on the bytes are written and sent as they are.

use std::fmt;
use std::sync::Arc;

use serde::de::{Deserializer, Error, Visitor};
use serde::{Deserialize, Serialize, Serializer};
use watchword_core::Entry;
use watchword_core::format::Format;
use watchword_core::format::codec::{DecodeError, EncodeError};

use watchword_core::time::Timestamp;

/// One command with its time, in both forms.
#[derive(Clone)]
pub(crate) struct EncodedCommand(Arc<CommandAndBytes>);

#[derive(Clone)]
struct CommandAndBytes {
    entry: Entry,
    format: Format,
    bytes: Box<[u8]>,
}

impl EncodedCommand {
    /// Encodes `entry` in `format`.
    pub(crate) fn new(entry: Entry, format: Format) -> Result<Self, EncodeError> {
        let bytes = entry.encode(format)?.into_boxed_slice();
        Ok(Self(Arc::new(CommandAndBytes { entry, format, bytes })))
    }

    /// The inverse: reads what [`EncodedCommand::bytes`] gave.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let (entry, format) = (Entry::decode(bytes)?, Format::of_bytes(bytes)?);
        Ok(Self(Arc::new(CommandAndBytes { entry, format, bytes: bytes.into() })))
    }

    /// Returns the same command with another time, in the format that its proposer chose.
    pub(crate) fn restamped(self, time: Timestamp) -> Result<Self, EncodeError> {
        let CommandAndBytes { entry, format, .. } = Arc::unwrap_or_clone(self.0);
        Self::new(Entry { time, ..entry }, format)
    }

    /// Returns the entry for `apply`.
    pub(crate) fn entry(&self) -> &Entry {
        &self.0.entry
    }

    /// Returns the format of its bytes.
    pub(crate) fn format(&self) -> Format {
        self.0.format
    }

    /// Returns the bytes that are stored and sent.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0.bytes
    }
}

impl fmt::Display for EncodedCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "command of {} bytes", self.0.bytes.len())
    }
}

impl fmt::Debug for EncodedCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for EncodedCommand {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.bytes())
    }
}

impl<'de> Deserialize<'de> for EncodedCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytes;
        impl Visitor<'_> for Bytes {
            type Value = EncodedCommand;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the bytes of a log entry")
            }

            fn visit_bytes<E: Error>(self, bytes: &[u8]) -> Result<EncodedCommand, E> {
                EncodedCommand::decode(bytes).map_err(E::custom)
            }
        }
        deserializer.deserialize_bytes(Bytes)
    }
}
