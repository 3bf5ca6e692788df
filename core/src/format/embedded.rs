//! Values inside the messages of other crates, which [`codec`](super::codec) encodes: the leader's
//! answer to a forwarded proposal, and the parts of a sealed challenge token.
//!
//! Such a message does not know the feature level, so the value is written in format 2 if that can
//! hold it. Any other value comes from a newer level, whose format all nodes know. It begins with
//! [`NEWER`] and the mark of its format.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error, SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Format;
use super::bytes::{Reader, Writer};
use super::stored::Stored;
use crate::command::{Applied, FirstProof};
use crate::login::challenge::ChallengeRef;

/// No tag of a variant begins with this byte.
const NEWER: u8 = u8::MAX;

macro_rules! embedded_enums {
    ($($type:ty),*) => {$(
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                let bytes = encode(self);
                // A tuple has no length in front of it.
                let mut tuple = serializer.serialize_tuple(bytes.len())?;
                bytes.iter().try_for_each(|byte| tuple.serialize_element(byte))?;
                tuple.end()
            }
        }

        impl<'de> Deserialize<'de> for $type {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                deserializer.deserialize_tuple(usize::MAX, Embedded(PhantomData))
            }
        }
    )*};
}

embedded_enums!(Applied, FirstProof);

fn encode(value: &impl Stored) -> Vec<u8> {
    let written = Writer::of(value, Format::V2);
    if written.needed() <= Format::V2 {
        let mut bytes = written.finish();
        bytes.remove(0);
        return bytes;
    }
    [vec![NEWER], Writer::of(value, Format::needed_for(value)).finish()].concat()
}

/// Takes as many bytes as a value has.
struct Embedded<T>(PhantomData<T>);

impl<'de, T: Stored> Visitor<'de> for Embedded<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the bytes of a value")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut bytes: A) -> Result<T, A::Error> {
        // If no byte can be read, the reader says that the value ends too early.
        let mut next = || bytes.next_element::<u8>().ok().flatten();
        let (format, first) = match next() {
            Some(NEWER) => (Format::of_bytes(next().as_slice()).map_err(Error::custom)?, None),
            first => (Format::V2, first),
        };
        Reader::streaming(format, first.as_slice(), &mut next).read().map_err(Error::custom)
    }
}

impl Serialize for ChallengeRef {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { id, expires } = self;
        (id, expires).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ChallengeRef {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Deserialize::deserialize(deserializer).map(|(id, expires)| Self { id, expires })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::codec;

    #[test]
    fn a_value_of_a_newer_format_is_read_and_so_is_what_follows_it() {
        for bytes in [&[1, 1, 9, 7][..], &[1, NEWER, 3, 1, 9, 7]] {
            let read: (FirstProof, u8) = codec::decode::<_, 64>(bytes).expect("decodes");
            assert_eq!(read, (FirstProof::Password { revision: 9 }, 7));
        }
        assert!(codec::decode::<(FirstProof, u8), 64>(&[1, NEWER, 99, 1, 9, 7]).is_err());
    }
}
