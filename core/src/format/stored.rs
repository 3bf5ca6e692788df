//! What a type must do to be stored, and how numbers, texts and containers do it. They are the same
//! in all formats.

use core::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use smol_str::SmolStr;

use super::Format;
use super::bytes::{Malformed, Reader, Writer};
use super::description::Description;
use super::holds::{ANYTHING, Holds, NOTHING, SECRETS, TEXTS, TIMES};
use crate::history::Digest;
use crate::id::{
    AccessId, BrowserId, CampaignId, ChallengeId, ClientId, ClusterId, DeviceId, DirectoryId,
    EnrolmentId, GroupId, ObjectId, PolicyId, ProviderId, RequestId, SigningKeyId, SourceId,
    TokenId, UserId,
};
use crate::language::Language;
use crate::recording::Recording;
use crate::sealed::{KeyId, Sealed};
use crate::sparse::{SharedDefault, Sparse};
use crate::state::FeatureLevel;
use crate::time::Timestamp;
use crate::user::attribute::Attributes;
use crate::user::device::PublicKey;
use crate::user::device_ids::DeviceIds;
use crate::user::name::UserName;

/// A type that has a layout. `layouts!` implements it for structs and enums.
#[diagnostic::on_unimplemented(note = "declare the layout of `{Self}` in core/src/format/v6.rs")]
pub(crate) trait Stored: Sized {
    /// What a field of this type must account for; see [`super::holds`].
    const HOLDS: Holds = ANYTHING;

    fn write(&self, out: &mut Writer);

    fn read(input: &mut Reader<'_>) -> Result<Self, Malformed>;

    /// The value with the names that `format` has for its fields and variants.
    fn describe(&self, format: Format) -> Description;

    /// Writes a sequence. Bytes do it faster.
    fn write_all(all: &[Self], out: &mut Writer) {
        out.length(all.len());
        all.iter().for_each(|one| one.write(out));
    }

    /// Reads a sequence. Bytes do it faster.
    fn read_all(input: &mut Reader<'_>) -> Result<Vec<Self>, Malformed> {
        (0..input.length()?).map(|_| input.read()).collect()
    }

    /// The same into shared memory. Empty sequences share one allocation.
    fn read_shared(input: &mut Reader<'_>) -> Result<Arc<[Self]>, Malformed> {
        Self::read_all(input).map(|all| if all.is_empty() { Arc::default() } else { all.into() })
    }
}

/// Implements [`Stored`] from three expressions: how to write, read and describe a value. The
/// type holds what its parameters hold, and what stands after `where`.
macro_rules! stored {
    ($(
        $(<$($param:ident),*>)? for $type:ty $(where $holds:ident)? {
            write($written:pat, $out:pat) => $write:expr,
            read($input:pat) => $read:expr,
            describe($described:pat, $format:pat) => $describe:expr,
        }
    )*) => {$(
        impl $(<$($param: Stored),*>)? Stored for $type {
            const HOLDS: Holds = NOTHING $(| $holds)? $($(| $param::HOLDS)*)?;

            fn write(&self, $out: &mut Writer) {
                let $written = self;
                $write;
            }

            fn read($input: &mut Reader<'_>) -> Result<Self, Malformed> {
                $read
            }

            fn describe(&self, $format: Format) -> Description {
                let $described = self;
                $describe
            }
        }
    )*};
}

impl Stored for u8 {
    const HOLDS: Holds = NOTHING;

    fn write(&self, out: &mut Writer) {
        out.byte(*self);
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
        input.byte()
    }

    fn describe(&self, _: Format) -> Description {
        Description::Byte(*self)
    }

    fn write_all(all: &[Self], out: &mut Writer) {
        out.length(all.len());
        out.bytes(all);
    }

    fn read_all(input: &mut Reader<'_>) -> Result<Vec<Self>, Malformed> {
        input.bytes().map(Vec::from)
    }

    fn read_shared(input: &mut Reader<'_>) -> Result<Arc<[Self]>, Malformed> {
        input.bytes().map(|all| if all.is_empty() { Arc::default() } else { all.into() })
    }
}

impl<const N: usize> Stored for [u8; N] {
    const HOLDS: Holds = NOTHING;

    fn write(&self, out: &mut Writer) {
        out.bytes(self);
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
        input.array()
    }

    fn describe(&self, format: Format) -> Description {
        Description::list(self, format)
    }
}

macro_rules! numbers {
    ($($type:ty),*) => {
        stored! {$(
            for $type {
                write(&number, out) => out.number(number.into()),
                read(input) => input.number()?.try_into().map_err(|_| Malformed::Invalid("number")),
                describe(&number, _) => Description::Number(number.into()),
            }
        )*}
    };
}

numbers!(u16, u32, u64);

stored! {
    // Zigzag: the lowest bit is the sign.
    for i32 {
        write(number, out) => ((number << 1) ^ (number >> 31)).cast_unsigned().write(out),
        read(input) => u32::read(input).map(|it| (it >> 1).cast_signed() ^ -(it & 1).cast_signed()),
        describe(&number, _) => Description::Number(number.into()),
    }
    for bool {
        write(&is_so, out) => out.byte(is_so.into()),
        read(input) => input.byte()?.try_into().map_err(|_| Malformed::Invalid("boolean")),
        describe(&is_so, _) => Description::Bool(is_so),
    }
    for Arc<str> where TEXTS {
        write(text, out) => u8::write_all(text.as_bytes(), out),
        read(input) => read_text(input),
        describe(text, _) => Description::text(text),
    }
    for SmolStr where TEXTS {
        write(text, out) => u8::write_all(text.as_bytes(), out),
        read(input) => read_text(input),
        describe(text, _) => Description::text(text),
    }
    for IpAddr {
        write(address, out) => match address {
            Self::V4(address) => (0u8, address.octets()).write(out),
            Self::V6(address) => (1u8, address.octets()).write(out),
        },
        read(input) => match input.number()? {
            0 => input.array::<4>().map(Self::from),
            1 => input.array::<16>().map(Self::from),
            _ => Err(Malformed::Invalid("address")),
        },
        describe(address, _) => Description::text(address),
    }
    for IpNet {
        write(range, out) => (range.addr(), range.prefix_len()).write(out),
        read(input) => {
            Self::new(input.read()?, input.read()?).map_err(|_| Malformed::Invalid("address range"))
        },
        describe(range, _) => Description::text(range),
    }
}

fn read_text<T: Default + for<'a> From<&'a str>>(input: &mut Reader<'_>) -> Result<T, Malformed> {
    match str::from_utf8(&input.bytes()?) {
        // Empty texts share one allocation.
        Ok("") => Ok(T::default()),
        Ok(text) => Ok(text.into()),
        Err(_) => Err(Malformed::Invalid("text")),
    }
}

stored! {
    for () {
        write(_, _) => {},
        read(_) => Ok(()),
        describe(_, _) => Description::Nothing,
    }
    <A, B> for (A, B) {
        write((a, b), out) => { a.write(out); b.write(out) },
        read(input) => Ok((input.read()?, input.read()?)),
        describe((a, b), format) => Description::List(vec![a.describe(format), b.describe(format)]),
    }
    <A, B, C> for (A, B, C) {
        write((a, b, c), out) => { a.write(out); b.write(out); c.write(out) },
        read(input) => Ok((input.read()?, input.read()?, input.read()?)),
        describe((a, b, c), format) => {
            Description::List(vec![a.describe(format), b.describe(format), c.describe(format)])
        },
    }
    <T> for Option<T> {
        write(value, out) => {
            value.is_some().write(out);
            value.iter().for_each(|it| it.write(out))
        },
        read(input) => bool::read(input)?.then(|| input.read()).transpose(),
        describe(value, format) => {
            value.as_ref().map_or(Description::Nothing, |it| it.describe(format))
        },
    }
    <T> for Box<T> {
        write(value, out) => T::write(value, out),
        read(input) => input.read().map(Self::new),
        describe(value, format) => T::describe(value, format),
    }
    <T> for Arc<T> {
        write(value, out) => T::write(value, out),
        read(input) => input.read().map(Self::new),
        describe(value, format) => T::describe(value, format),
    }
    <T> for Vec<T> {
        write(all, out) => T::write_all(all, out),
        read(input) => T::read_all(input),
        describe(all, format) => Description::list(all, format),
    }
    <T> for Arc<[T]> {
        write(all, out) => T::write_all(all, out),
        read(input) => T::read_shared(input),
        describe(all, format) => Description::list(all, format),
    }
    for Timestamp where TIMES {
        write(Self(ms), out) => ms.write(out),
        read(input) => input.read().map(Self),
        describe(&time, _) => Description::Time(time),
    }
    for Attributes where TEXTS {
        write(Self(all), out) => all.write(out),
        read(input) => Self::new(input.read::<Vec<_>>()?).map_err(|_| Malformed::Invalid("attributes")),
        describe(all, _) => Description::text(all),
    }
    for Sealed where SECRETS {
        write(sealed, out) => {
            // Earlier releases cannot open a seal that has a fingerprint.
            if sealed.fingerprint().is_some() {
                out.need(Format::V6);
            }
            sealed.0.write(out)
        },
        read(input) => input.read().map(Self),
        describe(sealed, _) => Description::Sealed(sealed.0.clone()),
    }
    for DeviceIds {
        write(all, out) => DeviceId::write_all(all, out),
        read(input) => (0..input.length()?).map(|_| input.read::<DeviceId>()).collect(),
        describe(all, format) => Description::list(&all[..], format),
    }
}

impl<T: Stored + SharedDefault> Stored for Sparse<T> {
    const HOLDS: Holds = T::HOLDS;

    fn write(&self, out: &mut Writer) {
        T::write(self, out);
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, Malformed> {
        input.read::<T>().map(Self::from)
    }

    fn describe(&self, format: Format) -> Description {
        T::describe(self, format)
    }
}

/// Types that are stored as the one value inside them.
macro_rules! wrappers {
    ($($($type:ident)|+ ($inner:ty) => $describe:expr,)*) => {
        stored! {$($(
            for $type {
                write(Self(inner), out) => <$inner>::write(inner, out),
                read(input) => input.read().map(Self),
                describe(Self(inner), format) => ($describe as fn(&$inner, _) -> _)(inner, format),
            }
        )+)*}
    };
}

wrappers! {
    UserId | DeviceId | ClientId | AccessId | DirectoryId | ProviderId | RequestId | ClusterId
        | TokenId | ChallengeId | EnrolmentId | SourceId | ObjectId
        | BrowserId | SigningKeyId | GroupId | PolicyId | CampaignId ([u8; 16]) => Stored::describe,
    KeyId([u8; 4]) => Stored::describe,
    Digest([u8; 32]) => Stored::describe,
    PublicKey(Arc<[u8]>) => Stored::describe,
    UserName(SmolStr) => Stored::describe,
    Recording(Arc<[u8]>) => |sound, _| Description::length(sound.len()),
    Language([u8; 2]) => |letters, _| Description::Language(Language(*letters)),
    FeatureLevel(u32) => Stored::describe,
}
