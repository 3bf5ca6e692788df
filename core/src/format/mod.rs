//! How the state, log entries, answers and the history are stored and sent.
//!
//! The working types say nothing about bytes. Each format is a module here that says what it adds to
//! the one before. A released format never changes, and `core/tests/golden` holds its bytes.
//!
//! | module | feature level | release |
//! |---|---|---|
//! | `v1` | 1 | f4e0539 |
//! | `v2` | 2 | 06e0438 |
//! | `v3` | 3 | b681ed8 |
//! | `v4` | 4 | 2f9dcf6 |
//! | `v5` | 5 | d1a78b4 |
//! | `v6` | 6 | open until the next release |
//!
//! A node reads every format, and writes that of the enabled feature level. So nodes of two releases
//! compute the same digests, and a cluster can go back until its level is raised. [`Rules`] says
//! which rules `apply` follows at each level.

mod audit_fields;
mod bytes;
pub mod codec;
mod description;
mod embedded;
mod holds;
mod layout;
mod outdated;
mod preview;
mod rules;
mod snapshot;
mod stored;
mod v1;
mod v2;
mod v3;
mod v4;
mod v5;
mod v6;

pub(crate) use audit_fields::Fields;
pub use outdated::Raise;
pub use preview::LoginPreview;
pub use rules::Rules;
pub use snapshot::SnapshotError;
pub(crate) use stored::Stored;

use serde::Serialize;

use crate::command::{Command, Entry, RecordDigest, Refusal};
use crate::history::free_text::TextPieces;
use crate::history::record::{Record, Salt};
use crate::id::UserId;
use crate::settings::Setting;
use crate::sha256::sha256;
use crate::state::State;
use crate::user::User;
use bytes::{Reader, Writer};
use codec::{DecodeError, EncodeError};
use layout::Since;

/// The highest feature level that this release understands.
pub const FEATURE_LEVEL: u32 = Format::NEWEST.level();

/// A format. Each feature level has one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Format(u8);

impl Format {
    const V1: Self = Self(1);
    const V2: Self = Self(2);
    const V3: Self = Self(3);
    const V4: Self = Self(4);
    const V5: Self = Self(5);
    const V6: Self = Self(6);

    /// The format of an empty log, which every release reads.
    pub const OLDEST: Self = Self::V1;
    /// The newest format that this release knows.
    pub const NEWEST: Self = Self::V6;

    /// The format of a feature level.
    pub fn of_level(level: u32) -> Self {
        Self::all().find(|format| format.level() >= level).unwrap_or(Self::NEWEST)
    }

    /// The format in which `bytes` are written.
    ///
    /// # Errors
    /// When they begin with no known format.
    pub fn of_bytes(bytes: &[u8]) -> Result<Self, DecodeError> {
        let &mark = bytes.first().ok_or(DecodeError::Empty)?;
        Self::all().rfind(|format| format.mark() == mark).ok_or(DecodeError::UnknownFormat(mark))
    }

    /// Its feature level.
    pub const fn level(self) -> u32 {
        self.0 as u32
    }

    /// Whether a store may keep its data outside the database. Earlier releases look only there.
    pub fn allows_files(self) -> bool {
        Rules::at(self.level()).has_store_files
    }

    fn all() -> impl DoubleEndedIterator<Item = Self> {
        (Self::OLDEST.0..=Self::NEWEST.0).map(Self)
    }

    /// The first byte of what is written in it. Format 2 only adds variants to format 1, and was
    /// released with the same byte.
    fn mark(self) -> u8 {
        if self == Self::V2 { Self::V1.0 } else { self.0 }
    }

    /// The oldest format that can hold `value`.
    fn needed_for(value: &impl Stored) -> Self {
        Self::all().find(|format| format.holds(value)).unwrap_or(Self::NEWEST)
    }

    fn holds(self, value: &impl Stored) -> bool {
        self == Self::NEWEST || Writer::of(value, self).needed() <= self
    }

    /// One value as bytes, which name their format.
    pub(crate) fn encode(self, value: &impl Stored) -> Vec<u8> {
        Writer::of(value, self).finish()
    }

    /// The inverse of [`Format::encode`].
    pub(crate) fn decode<T: Stored>(bytes: &[u8]) -> Option<T> {
        Reader::whole(bytes, T::read).ok()
    }

    /// The version of a record: a digest of its bytes.
    pub(crate) fn version(self, record: &impl Stored) -> RecordDigest {
        let digest = sha256(Writer::of(record, self).finish());
        std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default())
    }
}

impl State {
    /// The format of the enabled feature level.
    pub fn format(&self) -> Format {
        Format::of_level(self.feature_level.0)
    }

    /// Checks that the enabled feature level knows everything in `command`.
    ///
    /// # Errors
    /// Names the level that it needs. There may be nodes that cannot read the command.
    pub fn check_level(&self, command: &Command) -> Result<(), Refusal> {
        match self.format().holds(command) {
            true => Ok(()),
            false => Err(Refusal::FeatureDisabled(command.feature_level())),
        }
    }

    /// Checks that the enabled feature level knows `setting`.
    ///
    /// # Errors
    /// Names the level that it needs. There may be nodes that would refuse the setting.
    pub fn check_setting_level(&self, setting: &Setting) -> Result<(), Refusal> {
        let released = [
            (Format::V1, v1::SETTINGS),
            (Format::V2, v2::SETTINGS),
            (Format::V3, v3::SETTINGS),
            (Format::V4, v4::SETTINGS),
            (Format::V5, v5::SETTINGS),
        ];
        let first = released.into_iter().find(|(_, keys)| keys.contains(&setting.key));
        match first.map_or(Format::NEWEST, |(format, _)| format) {
            needed if needed <= self.format() => Ok(()),
            needed => Err(Refusal::FeatureDisabled(needed.level())),
        }
    }

    /// The version of a user. Wrong passwords and passcodes do not change it.
    pub(crate) fn user_version(&self, id: UserId) -> Option<RecordDigest> {
        let (password_lockout, passcode_lockout) = Default::default();
        let user = User { password_lockout, passcode_lockout, ..User::clone(self.user(id)?) };
        let aliases: Vec<_> = user.aliases().cloned().collect();
        Some(self.format().version(&(user, aliases, self.grants(id).to_vec())))
    }
}

impl Command {
    /// The feature level that must be enabled before this command may be proposed.
    pub fn feature_level(&self) -> u32 {
        Format::needed_for(self).level()
    }
}

impl Entry {
    /// The entry as the log holds it.
    ///
    /// # Errors
    /// When it cannot be written in `format`.
    pub fn encode(&self, format: Format) -> Result<Vec<u8>, EncodeError> {
        Writer::of(self, format).finish_whole()
    }

    /// The entry with the released names of its fields, for JSON. Secrets stay sealed.
    pub fn described(&self) -> impl Serialize + use<> {
        self.describe(Format::NEWEST)
    }

    /// Reads an entry in any format.
    ///
    /// # Errors
    /// When `bytes` are not exactly one entry.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        Reader::whole(bytes, Self::read)
    }
}

impl Record {
    const SALT: Since = Since::new(Format::V3);
    const TYPED_NAME: Since = Since::new(Format::V6);
    const FREE_TEXT: Since = Since::new(Format::V6);
    const EVENT_TAG: u8 = 2;

    /// Whether `bytes` are an encoded [`Record::Event`]. Reads only their beginning.
    pub fn is_event(bytes: &[u8]) -> bool {
        Reader::new(bytes).is_ok_and(|mut input| input.skip(Self::EVENT_TAG))
    }

    /// The record without a salt. A state makes only records that its own format can hold.
    pub fn encode(&self, format: Format) -> Vec<u8> {
        self.encode_parts(format, None, None, &Vec::new())
    }

    /// The record as the archive holds it. A sign-in that has found no user ends with its `typed_name`, and
    /// an event with the `pieces` of its [free text](crate::history::free_text).
    pub(crate) fn encode_parts(
        &self,
        format: Format,
        salt: Option<Salt>,
        typed_name: Option<UserId>,
        pieces: &TextPieces,
    ) -> Vec<u8> {
        let mut out = Writer::of(self, format);
        out.added(Self::SALT, &salt);
        if self.has_found_no_user() {
            out.added(Self::TYPED_NAME, &typed_name);
        } else if matches!(self, Self::Event(_)) {
            out.added(Self::FREE_TEXT, pieces);
        }
        out.finish()
    }

    /// The [typed name](crate::history::typed_name) at the end of an encoded sign-in that has found no user.
    pub(crate) fn typed_name_in(sign_in: &[u8]) -> Option<UserId> {
        if Format::of_bytes(sign_in).ok()? < Self::TYPED_NAME.format {
            return None;
        }
        Some(UserId(*sign_in.last_chunk()?)).filter(|id| id.is_typed_name())
    }

    fn has_found_no_user(&self) -> bool {
        matches!(self, Self::Attempt { attempt, .. } if attempt.user.is_none())
    }

    /// Reads a record in any format.
    ///
    /// # Errors
    /// When `bytes` are not exactly one record.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let (mut record, _, pieces) = Self::decode_parts(bytes)?;
        if let Self::Event(event) = &mut record {
            event.join_texts(&pieces);
        }
        Ok(record)
    }

    /// The inverse of [`Self::encode_parts`], without the typed name.
    pub(crate) fn decode_parts(
        bytes: &[u8],
    ) -> Result<(Self, Option<Salt>, TextPieces), DecodeError> {
        Reader::whole(bytes, |input| {
            let record = Self::read(input)?;
            let salt = input.added(Self::SALT)?;
            let mut pieces = Vec::new();
            if record.has_found_no_user() {
                input.added::<Option<UserId>>(Self::TYPED_NAME)?;
            } else if matches!(record, Self::Event(_)) {
                pieces = input.added(Self::FREE_TEXT)?;
            }
            Ok((record, salt, pieces))
        })
    }
}
