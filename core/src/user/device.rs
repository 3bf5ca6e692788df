//! Devices of users: OATH tokens, apps, phones, and codes on paper.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::access::revocation::Issuer;
use crate::factor::recovery::RecoveryDigest;
use crate::factor::{Algorithm, Factor};
use crate::id::UserId;
use crate::limits::{EXTENSION_KEYS_MAX, PASSKEY_BYTES_MAX, PHONE_DIGITS, TEXT_BYTES_MAX};
use crate::sealed::Sealed;
use crate::time::Timestamp;
use crate::user::import::ImportMark;
use crate::user::strength::{EnrolledBy, PasskeyTraits};

/// One enrolled device of one user, or a token that lies in stock. It is removed when revoked:
/// nothing can rely on it afterwards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Device {
    /// The owner. `None` if the device is in stock.
    pub user: Option<UserId>,
    /// The serial number printed on it: unique; empty if it has none.
    pub serial: Arc<str>,
    /// A name for people ("blue token").
    pub label: Arc<str>,
    /// The kind of device.
    pub kind: Kind,
    /// When it was enrolled.
    pub created: Timestamp,
    /// The last export of its key, with the administrator who got it.
    pub exported: Option<Arc<Export>>,
    /// The token inside an app that shows passcodes; see [`super::app_token`].
    pub token: Option<Arc<Device>>,
    /// The administrator or program that has made recovery codes, and so has seen them.
    pub issuer: Option<Box<Issuer>>,
    /// Where the number of a phone comes from, if that is known.
    pub origin: Option<PhoneOrigin>,
    /// What later imports recognise it by, if it has come from a file.
    pub imported: Option<Arc<ImportMark>>,
    /// How its user got it. `None`: before releases kept that, or it is in stock.
    pub enrolled_by: Option<EnrolledBy>,
}

/// Where the number of a phone comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PhoneOrigin {
    /// The user has proved it in the portal. No source replaces it.
    Proved,
    /// The user's source has given it, and replaces it when it changes there.
    Source,
}

/// The last export of a device's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Export {
    /// The time.
    pub at: Timestamp,
    /// The administrator who got it.
    pub by: Arc<str>,
}

/// The kind of a device, with the data for recognising it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// An OATH token.
    Oath {
        /// The shared key, sealed for the device's id.
        key: Sealed,
        /// How passcodes are made.
        oath: Oath,
    },
    /// An app that signs its user's answers.
    App {
        /// Its ECDSA key on P-256, an uncompressed point (SEC 1 section 2.3.3). The private half
        /// was made on the phone, and stays there.
        public_key: PublicKey,
        /// The address for the push that wakes the app when a login waits, sealed for the device's
        /// id. `None`: the app asks the nodes by itself.
        push: Option<Sealed>,
    },
    /// A phone.
    Phone(Phone),
    /// Recovery codes that have not been used.
    Codes(Arc<[RecoveryDigest]>),
    /// Recovery codes from another server that have not been used. They have only a few digits, so
    /// their digests have a key.
    ScratchCodes {
        /// That key, sealed for the device's id.
        key: Sealed,
        /// The digests.
        codes: Arc<[RecoveryDigest]>,
    },
    /// Questions that only the user can answer.
    Questions(Arc<[Question]>),
    /// A passkey or a security key.
    Passkey(Box<Passkey>),
}

/// A credential of WebAuthn.
#[derive(Clone, PartialEq, Eq)]
pub struct Passkey {
    /// Its id, by which browsers find it.
    pub credential: Arc<[u8]>,
    /// Its public key in the form of COSE (RFC 9052 section 7).
    pub public_key: Arc<[u8]>,
    /// The counter of its last signature. Many passkeys do not count, and always say zero.
    pub counter: u32,
    /// How a browser reaches it, such as `usb` or `internal`. Empty if that is not known.
    pub transports: Arc<[Arc<str>]>,
    /// What its authenticator has said about itself. `None`: it was added before releases kept that.
    pub traits: Option<PasskeyTraits>,
}

impl Passkey {
    /// Whether it is short enough to be one.
    pub fn is_well_formed(&self) -> bool {
        let fits = |bytes: &[u8]| (1..=PASSKEY_BYTES_MAX).contains(&bytes.len());
        // A comma behind each, so that empty ones count, too.
        let transports: usize = self.transports.iter().map(|name| name.len() + 1).sum();
        fits(&self.credential) && fits(&self.public_key) && transports <= TEXT_BYTES_MAX
    }

    /// Whether a signature with this counter is newer than the last one. Otherwise there are two copies
    /// of a key that cannot be copied.
    pub fn takes(&self, counter: u32) -> bool {
        counter > self.counter || (counter, self.counter) == (0, 0)
    }
}

impl std::fmt::Debug for Passkey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Passkey").field("counter", &self.counter).finish_non_exhaustive()
    }
}

/// A question, and the hash of its answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// The question as the user reads it.
    pub text: Arc<str>,
    /// The argon2id hash of the answer in PHC format, sealed for the device's id.
    pub answer: Sealed,
}

/// A phone, and how its user is asked there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Phone {
    /// The number in E.164 format: `+`, the country code and the rest, only digits.
    pub number: Arc<str>,
    /// The keys to dial after somebody has answered: digits, `*`, `#`, and `,` for a pause of a
    /// second.
    pub extension: Arc<str>,
    /// How its user is asked.
    pub contact: Contact,
}

/// How the user of a phone is asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Contact {
    /// With a text that contains a passcode.
    Text,
    /// With a call.
    Call,
    /// With a text, to which the user replies with another text.
    Reply,
}

impl Phone {
    /// Whether all of it can be dialled.
    pub fn is_well_formed(&self) -> bool {
        let digits = self.number.strip_prefix('+').unwrap_or_default();
        let is_number = digits.bytes().all(|digit| digit.is_ascii_digit());
        let is_extension = self
            .extension
            .bytes()
            .all(|key| key.is_ascii_digit() || matches!(key, b'*' | b'#' | b','));
        PHONE_DIGITS.contains(&digits.len())
            && is_number
            && is_extension
            && self.extension.len() <= EXTENSION_KEYS_MAX
    }

    /// The last two digits, for people who must not see the whole number.
    pub fn hint(&self) -> String {
        let hidden = self.number.len().saturating_sub(2);
        format!("…{}", self.number.get(hidden..).unwrap_or_default())
    }
}

/// An uncompressed point of P-256: 65 bytes.
#[derive(Clone, PartialEq, Eq)]
pub struct PublicKey(pub(crate) Arc<[u8]>);

impl PublicKey {
    /// Octets of such a point.
    pub const BYTES: usize = 65;

    /// Wraps a point; `None` when `bytes` cannot be one.
    pub fn new(bytes: &[u8]) -> Option<Self> {
        let is_uncompressed = bytes.len() == Self::BYTES && bytes.first() == Some(&4);
        is_uncompressed.then(|| Self(bytes.into()))
    }

    /// The point.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl std::fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PublicKey(..)")
    }
}

impl Device {
    /// Whether the user can log in with it while no provider can be reached.
    pub fn needs_no_provider(&self) -> bool {
        matches!(self.factor(), Factor::Totp | Factor::Hotp | Factor::App | Factor::Passkey)
    }

    /// Returns the factor of this kind.
    pub fn factor(&self) -> Factor {
        match &self.kind {
            Kind::Oath { oath, .. } => oath.factor(),
            Kind::App { .. } => Factor::App,
            Kind::Phone(Phone { contact: Contact::Text | Contact::Reply, .. }) => Factor::Text,
            Kind::Phone(Phone { contact: Contact::Call, .. }) => Factor::Call,
            Kind::Codes(_) | Kind::ScratchCodes { .. } => Factor::Recovery,
            Kind::Questions(_) => Factor::Questions,
            Kind::Passkey(_) => Factor::Passkey,
        }
    }

    /// How it makes passcodes, if it does.
    pub fn oath(&self) -> Option<&Oath> {
        match &self.kind {
            Kind::Oath { oath, .. } => Some(oath),
            _ => None,
        }
    }

    /// The token inside an app, or else the device itself.
    pub(crate) fn token_mut(&mut self) -> &mut Self {
        match self.token {
            Some(ref mut token) => Arc::make_mut(token),
            None => self,
        }
    }

    pub(crate) fn oath_mut(&mut self) -> Option<&mut Oath> {
        match &mut self.kind {
            Kind::Oath { oath, .. } => Some(oath),
            _ => None,
        }
    }

    /// The number, if it is a phone.
    pub fn phone(&self) -> Option<&Phone> {
        match &self.kind {
            Kind::Phone(phone) => Some(phone),
            _ => None,
        }
    }

    /// The recovery codes that are left, if it is a sheet of them.
    pub fn codes(&self) -> Option<&[RecoveryDigest]> {
        match &self.kind {
            Kind::Codes(codes) | Kind::ScratchCodes { codes, .. } => Some(codes),
            _ => None,
        }
    }

    pub(crate) fn codes_mut(&mut self) -> Option<&mut Arc<[RecoveryDigest]>> {
        match &mut self.kind {
            Kind::Codes(codes) | Kind::ScratchCodes { codes, .. } => Some(codes),
            _ => None,
        }
    }

    /// Whether it is a token whose key has fewer than 128 bits.
    pub fn has_short_key(&self) -> bool {
        self.imported.as_ref().is_some_and(|mark| mark.has_short_key)
    }

    /// The credential, if it is a passkey.
    pub fn passkey(&self) -> Option<&Passkey> {
        match &self.kind {
            Kind::Passkey(passkey) => Some(passkey),
            _ => None,
        }
    }

    /// The questions, if it is a device of that kind.
    pub fn questions(&self) -> Option<&[Question]> {
        match &self.kind {
            Kind::Questions(questions) => Some(questions),
            _ => None,
        }
    }

    /// Its sealed secret, if it has one: the key of a token or of scratch codes, or where to push to an
    /// app.
    pub fn key(&self) -> Option<&Sealed> {
        self.kind.key()
    }

    pub(crate) fn key_mut(&mut self) -> Option<&mut Sealed> {
        match &mut self.kind {
            Kind::Oath { key, .. } | Kind::ScratchCodes { key, .. } => Some(key),
            Kind::App { push, .. } => push.as_mut(),
            Kind::Phone(_) | Kind::Codes(_) | Kind::Questions(_) | Kind::Passkey(_) => None,
        }
    }
}

impl Kind {
    /// A time-based token (RFC 6238) that has not been used yet.
    pub fn totp(key: Sealed, algorithm: Algorithm, digits: u8, period_seconds: u32) -> Self {
        let totp =
            Totp { algorithm, digits, period_seconds, drift: 0, deviation: 0, last_step: None };
        Self::Oath { key, oath: Oath::Totp(totp) }
    }

    /// An event-based token (RFC 4226) whose next counter is `next_counter`.
    pub fn hotp(key: Sealed, algorithm: Algorithm, digits: u8, next_counter: u64) -> Self {
        Self::Oath { key, oath: Oath::Hotp(Hotp { algorithm, digits, next_counter }) }
    }

    /// The sealed secret of such a device, if it has one.
    pub fn key(&self) -> Option<&Sealed> {
        match self {
            Self::Oath { key, .. } | Self::ScratchCodes { key, .. } => Some(key),
            Self::App { push, .. } => push.as_ref(),
            Self::Phone(_) | Self::Codes(_) | Self::Questions(_) | Self::Passkey(_) => None,
        }
    }

    /// All its sealed secrets.
    pub(crate) fn seals(&self) -> impl Iterator<Item = &Sealed> {
        let questions = match self {
            Self::Questions(questions) => questions,
            _ => &[][..],
        };
        self.key().into_iter().chain(questions.iter().map(|question| &question.answer))
    }
}

/// The moving part of an OATH token: its parameters, and what was used up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Oath {
    /// RFC 6238.
    Totp(Totp),
    /// RFC 4226.
    Hotp(Hotp),
}

/// A time-based token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Totp {
    /// Hash function.
    pub algorithm: Algorithm,
    /// 6, 7 or 8.
    pub digits: u8,
    /// 30 or 60.
    pub period_seconds: u32,
    /// Steps by which the token's clock is ahead (negative: behind); see [`crate::login::drift`].
    pub drift: i32,
    /// Steps by which the last accepted passcode was ahead of that.
    pub deviation: i32,
    /// The last step that was accepted. It and all before it are used up.
    pub last_step: Option<u64>,
}

/// An event-based token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hotp {
    /// Hash function.
    pub algorithm: Algorithm,
    /// 6, 7 or 8.
    pub digits: u8,
    /// The lowest counter that may still be accepted. All before it are used up.
    pub next_counter: u64,
}

impl Oath {
    /// Returns the factor of this device.
    pub fn factor(&self) -> Factor {
        match self {
            Self::Totp(_) => Factor::Totp,
            Self::Hotp(_) => Factor::Hotp,
        }
    }

    /// Number of digits of its passcodes.
    pub fn digits(&self) -> u8 {
        match self {
            Self::Totp(totp) => totp.digits,
            Self::Hotp(hotp) => hotp.digits,
        }
    }

    /// Hash function.
    pub fn algorithm(&self) -> Algorithm {
        match self {
            Self::Totp(totp) => totp.algorithm,
            Self::Hotp(hotp) => hotp.algorithm,
        }
    }
}
