//! People who log in.

pub(crate) mod account_diff;
pub mod activation;
pub mod annotation;
pub mod app_token;
pub mod attribute;
mod block;
pub mod changed;
pub mod deleted;
pub mod device;
pub mod device_ids;
pub mod enrolment;
pub(crate) mod erasure;
pub mod first_method;
pub(crate) mod former_name;
pub mod import;
pub mod method_kind;
pub mod name;
pub mod name_index;
pub mod naming;
pub mod notice;
mod recovered;
pub mod recovery;
pub mod reminder;
pub(crate) mod restriction;
pub mod self_service;
pub mod strength;
pub mod unconfirmed;

use std::sync::{Arc, LazyLock};

use serde::{Deserialize, Serialize};

use crate::access::revocation::Issuer;
use crate::factor::Factor;
use crate::id::UserId;
use crate::language::Language;
use crate::login::lockout::Lockout;
use crate::sealed::Sealed;
use crate::settings::Settings;
use crate::sparse::{SharedDefault, Sparse};
use crate::sync::SourceLink;
use crate::time::{DAY_MS, Timestamp};
use crate::user::attribute::Attributes;
use crate::user::device_ids::DeviceIds;
use crate::user::name::UserName;
use crate::user::name_index::FullName;

/// One user. A change makes a new value, which shares its texts with the old one. Fields that few
/// users need are boxed or [`Sparse`], because there are many users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// Canonical name; unique.
    pub name: UserName,
    /// The aliases, and `name` itself if it has a domain, in order; see [`name_index`].
    pub names: Arc<[FullName]>,
    /// The fields that an administrator can edit.
    pub profile: Sparse<Profile>,
    /// False for a disabled user, whom all clients refuse unless they exempt disabled users.
    pub enabled: bool,
    /// The local password, if the user has one.
    pub password: Option<Box<Password>>,
    /// The PIN that the user must show with each second factor, if there is one.
    pub pin: Option<Box<Pin>>,
    /// The user's devices, in the order of their enrolment.
    pub devices: DeviceIds,
    /// Whether the user has ever had a device.
    pub has_enrolled: bool,
    /// Whether an earlier source has left a mail address for which it could not vouch.
    pub has_unvouched_mail: bool,
    /// Whether a source has ever deprovisioned the user.
    pub was_leaver: bool,
    /// How the user wants to be asked, where there is a choice.
    pub method: Option<Method>,
    /// The block, which may have expired already.
    pub block: Option<Box<Block>>,
    /// The latest bypass, which may be used up or expired.
    pub bypass: Option<Box<Bypass>>,
    /// Failed passwords.
    pub password_lockout: Sparse<Lockout>,
    /// Failed passcodes.
    pub passcode_lockout: Sparse<Lockout>,
    /// When the user was added.
    pub created: Timestamp,
    /// Where the user comes from. `None`: an administrator or program has added the user.
    pub link: Option<Arc<SourceLink>>,
}

/// The descriptive part of a user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// Full name, for people.
    pub full_name: Arc<str>,
    /// Mail address.
    pub mail: Arc<str>,
    /// Names of groups, sorted, without duplicates.
    pub groups: Arc<[Arc<str>]>,
    /// The language for messages and calls to the user, if one was set.
    pub language: Option<Language>,
    /// When the account ends: see [`User::end_date`].
    pub valid_until: Option<Timestamp>,
    /// Further attributes.
    pub attributes: Sparse<Attributes>,
}

impl SharedDefault for Profile {
    fn shared() -> &'static Self {
        static EMPTY: LazyLock<Profile> = LazyLock::new(Profile::default);
        &EMPTY
    }
}

/// How to ask for the second factor if the user has not typed one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Method {
    /// In an app.
    App,
    /// With a call.
    Call,
    /// With a texted passcode.
    Text,
    /// For a passcode of a token.
    Passcode,
    /// For a passkey. Only the nodes' own pages can do that.
    Passkey,
}

impl Method {
    /// All methods.
    pub const ALL: [Self; 5] = [Self::App, Self::Call, Self::Text, Self::Passcode, Self::Passkey];

    /// The method with this name.
    pub fn parse(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|method| method.name() == word)
    }

    /// Its name, as administrators write it.
    pub fn name(self) -> &'static str {
        match self {
            Self::App => "app",
            Self::Call => "call",
            Self::Text => "text",
            Self::Passcode => "passcode",
            Self::Passkey => "passkey",
        }
    }

    /// The method that asks for this factor. Recovery codes and questions have none: a user must
    /// ask for them.
    pub fn of(factor: Factor) -> Option<Self> {
        match factor {
            Factor::App => Some(Self::App),
            Factor::Call => Some(Self::Call),
            Factor::Text => Some(Self::Text),
            Factor::Totp | Factor::Hotp => Some(Self::Passcode),
            Factor::Passkey => Some(Self::Passkey),
            Factor::Recovery | Factor::Questions => None,
        }
    }
}

/// A local password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Password {
    /// The argon2id hash in PHC format, sealed for the user's id.
    pub hash: Sealed,
    /// The NT hash of the same password, sealed for the user's id, of a user who may log in by
    /// MS-CHAPv2.
    pub nt_hash: Option<Sealed>,
    /// Log index of the change that set it: proof that a check was made against this password.
    pub revision: u64,
    /// Whether somebody else has chosen it, and it lets nobody in until the user has chosen another.
    pub is_temporary: bool,
}

/// Digits that only the user knows, in case a phone or token is stolen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pin {
    /// The argon2id hash in PHC format, sealed for the user's id.
    pub hash: Sealed,
    /// How many digits it has. Nodes need this if the user types it after a password. Zero if it
    /// [is imported](Self::is_imported).
    pub digits: u8,
    /// Log index of the change that set it.
    pub revision: u64,
    /// The time of that change.
    pub set: Timestamp,
    /// Whether somebody else has chosen it, and the user must choose another.
    pub is_temporary: bool,
    /// Number of the first attempt that may go on with a new PIN. An earlier attempt relied on a
    /// password that was changed since, or on a device that was revoked.
    pub renewable_from: u64,
    /// The hashes of earlier PINs, the latest first.
    pub earlier: Arc<[Sealed]>,
}

/// Every attempt of a blocked user is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block {
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who has blocked the user.
    pub by: Arc<str>,
    /// When the block began.
    pub since: Timestamp,
    /// When it ends. `None`: when an administrator unblocks the user.
    pub until: Option<Timestamp>,
}

/// Permission for one login without second factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bypass {
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who has granted it.
    pub by: Arc<str>,
    /// When it expires, used or not.
    pub until: Timestamp,
    /// Log index of the grant: proof that an attempt relies on this one.
    pub revision: u64,
    /// Whose right it depends on.
    pub issuer: Option<Issuer>,
    /// Number of the attempt that has used it. What that sign-in has opened ends with the bypass.
    pub used_in: Option<u64>,
}

impl Pin {
    /// A PIN from another server, which the entry `revision` sets.
    pub(crate) fn imported(hash: Sealed, revision: u64, set: Timestamp) -> Self {
        let earlier = Arc::default();
        Self { hash, digits: 0, revision, set, is_temporary: false, renewable_from: 0, earlier }
    }

    /// Whether it comes from another server. Then it may have any length and any letters, and its
    /// user may be used to typing it first.
    pub fn is_imported(&self) -> bool {
        self.digits == 0
    }

    /// Whether the user must change it at `now`. The settings say how long a PIN is valid.
    pub fn has_expired(&self, now: Timestamp, settings: &Settings) -> bool {
        let days = settings.pin_days();
        self.is_temporary || (days > 0 && now.ms_since(self.set) >= days * DAY_MS)
    }

    /// The hashes of this PIN and of the earlier ones, the latest first.
    pub fn hashes(&self) -> impl Iterator<Item = &Sealed> {
        std::iter::once(&self.hash).chain(self.earlier.iter())
    }
}

impl User {
    /// An enabled user who has nothing but a name.
    pub(crate) fn new(name: UserName, created: Timestamp) -> Self {
        Self {
            name,
            names: Arc::default(),
            profile: Sparse::default(),
            enabled: true,
            password: None,
            pin: None,
            devices: DeviceIds::default(),
            has_enrolled: false,
            has_unvouched_mail: false,
            was_leaver: false,
            method: None,
            block: None,
            bypass: None,
            password_lockout: Sparse::default(),
            passcode_lockout: Sparse::default(),
            created,
            link: None,
        }
    }

    /// The further names, in order.
    pub fn aliases(&self) -> impl Iterator<Item = &FullName> {
        self.names.iter().filter(|name| name.to_user_name() != self.name)
    }

    /// From when on the user cannot sign in. For a user of a source, the profile only shows the source's
    /// date: the source says when the user has left.
    pub fn end_date(&self) -> Option<Timestamp> {
        self.profile.valid_until.filter(|_| self.link.is_none())
    }

    /// Whether the end date has come at `now`.
    pub fn has_ended(&self, now: Timestamp) -> bool {
        self.end_date().is_some_and(|end| end <= now)
    }

    /// The block that is active at `now`.
    pub fn block_at(&self, now: Timestamp) -> Option<&Block> {
        self.block.as_deref().filter(|block| block.until.is_none_or(|until| until > now))
    }

    /// The bypass that is valid at `now`.
    pub fn bypass_at(&self, now: Timestamp) -> Option<&Bypass> {
        self.unexpired_bypass(now).filter(|bypass| bypass.used_in.is_none())
    }

    /// The same, even if it is used up.
    pub fn unexpired_bypass(&self, now: Timestamp) -> Option<&Bypass> {
        self.bypass.as_deref().filter(|bypass| bypass.until > now)
    }
}

/// A user and its id, as look-ups return it.
pub type UserEntry<'a> = (UserId, &'a Arc<User>);

#[cfg(test)]
mod tests {
    use super::*;

    /// With the counters of its `Arc`, each of these fills a size class of the allocator.
    #[test]
    fn the_records_of_which_there_are_millions_stay_small() {
        let sizes = [size_of::<User>(), size_of::<device::Device>()];
        assert!(sizes.iter().all(|size| *size <= 144), "{sizes:?}: box what few records have");
        assert!(size_of::<Profile>() <= 80, "a profile is boxed, and 80 is its size class");
    }
}
