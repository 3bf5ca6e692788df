//! What the readers find in a file, in the same terms for every source.
//!
//! These types hold keys, so none of them has `Debug` that shows one.

use std::fmt;

use chrono::DateTime;
use watchword_api::DeviceSpec;
use zeroize::Zeroizing;

use super::value::shown;

/// One thing that a file holds: a token, a phone number, or something that cannot be imported.
#[derive(Clone)]
pub struct Entry {
    /// Where people find it: `line 12`, `token 3`, or the name of a file.
    pub place: String,
    /// Its serial number or id in the source. Empty if it has none.
    pub serial: String,
    /// Whose it is; `None` for a token in stock.
    pub owner: Option<Owner>,
    /// Whether the source would accept it.
    pub state: TokenState,
    /// The thing itself, or why it does not come along.
    pub item: Result<Item, Omission>,
    /// The PIN that the source asks for together with it.
    pub pin: Option<Pin>,
    /// Parts of it that do not come along although the rest does, each with its reason.
    pub losses: Vec<String>,
}

impl Entry {
    /// An active entry without a PIN. A token gets `serial`, too.
    pub(super) fn new(
        place: String,
        serial: String,
        owner: Option<Owner>,
        mut item: Result<Item, Omission>,
    ) -> Self {
        if let Ok(Item::Token(device)) = &mut item {
            device.serial.clone_from(&serial);
        }
        let state = TokenState::Active;
        Self { place, serial, owner, state, item, pin: None, losses: Vec::new() }
    }

    /// An entry of which nothing is known but its place.
    pub(super) fn omitted(place: String, omission: Omission) -> Self {
        Self::new(place, String::new(), None, Err(omission))
    }

    /// Applies the period in which the source accepts the token. Times are seconds since 1970.
    pub(super) fn limit_to(&mut self, start: Option<i64>, end: Option<i64>, now_seconds: u64) {
        let now = i64::try_from(now_seconds).unwrap_or(i64::MAX);
        if self.state != TokenState::Active {
            return;
        }
        if end.is_some_and(|end| end < now) {
            self.state = TokenState::Expired;
        } else if start.is_some_and(|start| start > now) {
            self.state = TokenState::Pending;
        } else if let Some(end) = end.and_then(|end| DateTime::from_timestamp(end, 0)) {
            let day = end.date_naive();
            self.losses.push(format!(
                "the expiry date ({day}) is not imported; tokens do not expire in Watchword"
            ));
        }
    }
}

/// A user, as the source names them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The login name, without the realm. It may be a mail address.
    pub name: String,
    /// The realm of privacyIDEA or Keycloak. Two realms may have different people of one name.
    pub realm: Option<String>,
}

impl Owner {
    /// `None` if the name is empty.
    pub(super) fn new(name: &str, realm: Option<&str>) -> Option<Self> {
        let realm = realm.filter(|realm| !realm.is_empty()).map(str::to_owned);
        (!name.is_empty()).then(|| Self { name: name.to_owned(), realm })
    }
}

/// What can be imported.
#[derive(Clone)]
pub enum Item {
    /// An OATH token. `counter` is the next one to accept and `last_step` the last one used, however
    /// the source counts. The node checks the key's length, the digits and the period.
    Token(DeviceSpec),
    /// A number that gets passcodes by SMS, as the source has it.
    Phone(String),
    /// Codes that work once each and have not been used. The list may be empty: an earlier export may
    /// have had codes that are used now.
    ScratchCodes(Vec<Zeroizing<String>>),
}

/// Why an entry does not come along.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Omission {
    /// The entry is sound, but Watchword has no use for it, such as a passkey.
    #[error("{0}")]
    Unsupported(String),
    /// The entry is damaged or incomplete.
    #[error("{0}")]
    Invalid(String),
}

impl Omission {
    pub(super) fn invalid(reason: impl Into<String>) -> Self {
        Self::Invalid(reason.into())
    }

    pub(super) fn unsupported(reason: impl Into<String>) -> Self {
        Self::Unsupported(reason.into())
    }

    pub(super) fn passkey() -> Self {
        Self::unsupported("passkeys cannot be imported because they are bound to the original site")
    }

    /// A kind of token that Watchword does not have, by the source's name for it.
    pub(super) fn other_kind(kind: &str) -> Self {
        Self::Unsupported(format!("tokens of type {:?} cannot be imported", shown(kind)))
    }
}

/// Whether the source would accept a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenState {
    /// It would, or the file does not say; see [`super::TokenFile::warnings`].
    Active,
    /// An administrator has switched off the token.
    Disabled,
    /// An administrator has switched off its owner; see [`super::TokenFile::disabled_users`].
    OwnerDisabled,
    /// An administrator has withdrawn it for good.
    Revoked,
    /// It is locked, for example after too many failures.
    Locked,
    /// Its validity has ended.
    Expired,
    /// Its validity has not begun, or its enrolment was never finished.
    Pending,
}

impl fmt::Display for TokenState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Active => "active",
            Self::Disabled | Self::OwnerDisabled => "disabled",
            Self::Revoked => "revoked",
            Self::Locked => "locked",
            Self::Expired => "expired",
            Self::Pending => "not yet active",
        })
    }
}

/// A PIN, as the source keeps it.
#[derive(Clone, PartialEq, Eq)]
pub enum Pin {
    /// The PIN itself.
    Clear(Zeroizing<String>),
    /// A hash of the bare PIN as a PHC string, `$argon2id$v=19$m=…`. Its cost is not checked.
    /// privacyIDEA also hashes the empty PIN, which means that there is none.
    Argon2(Zeroizing<String>),
    /// A PIN that nobody but the source can check, and why. Without it the token is weaker.
    Unusable(&'static str),
}
