//! FreeIPA's tokens, from a search below `cn=otp` as the Directory Manager.
//!
//! The attributes mean what `daemons/ipa-slapi-plugins/libotp/otp_token.c` makes of them.

use chrono::NaiveDateTime;
use watchword_api::DeviceKind;

use super::input::Input;
use super::ldif::{self, Record};
use super::value::{self, Fields, Key, shown};
use super::{Entry, Item, Omission, Owner, TokenFile, TokenFileError, TokenState, unusable};
use crate::pskc::owner;

pub(super) const NO_TOKENS: &str =
    "no tokens found; use cn=otp as the search base, and bind as cn=Directory Manager";
const NO_ACCOUNTS: &str = "the file does not indicate which users are disabled; to include them, search the entire suffix \
 with the filter “(|(objectClass=ipaToken)(nsAccountLock=TRUE))” and request the attributes \
 “'*' nsAccountLock”";
const NO_DRIFT: &str = "FreeIPA tolerates up to five minutes of clock drift without recording it; tokens that have \
 drifted must be resynchronised after the import";
/// The attributes that are read. Others, such as `member`, may have many values.
const ATTRIBUTES: [&str; 16] = [
    "dn",
    "description",
    "nsAccountLock",
    "ipatokenUniqueID",
    "ipatokenOwner",
    "ipatokenDisabled",
    "ipatokenNotBefore",
    "ipatokenNotAfter",
    "ipatokenVendor",
    "ipatokenModel",
    "ipatokenOTPalgorithm",
    "ipatokenOTPdigits",
    "ipatokenTOTPtimeStep",
    "ipatokenTOTPclockOffset",
    "ipatokenTOTPwatermark",
    "ipatokenHOTPcounter",
];

/// Whether a file whose first line is `first`, apart from comments, is LDIF.
pub(super) fn is_ldif(first: &str) -> bool {
    first.starts_with("dn:") || first == "version: 1" || first.starts_with("search: ")
}

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    ldif::for_each(input.whole()?, |record| {
        let object = Object::parse(record)?;
        if is_set(&object.fields, "nsAccountLock") {
            file.add_disabled_user(&owner(object.fields.get("dn").unwrap_or_default()), None)?;
        }
        if object.kind == Some(DeviceKind::Totp) {
            file.warn(NO_DRIFT);
        }
        match object.kind {
            Some(kind) => file.add(object.entry(kind, record.line, input.options.now_seconds)),
            None => Ok(()),
        }
    })?;
    if file.disabled_users.is_empty() {
        file.warn(NO_ACCOUNTS);
    }
    Ok(())
}

/// What an entry of the directory says, as far as it matters here.
#[derive(Default)]
struct Object {
    /// `None` if it is no token.
    kind: Option<DeviceKind>,
    key: Option<Key>,
    fields: Fields,
}

impl Object {
    fn parse(record: &Record) -> Result<Self, TokenFileError> {
        let mut object = Self::default();
        for attribute in record.attributes() {
            let (name, value) = attribute?;
            let is = |known: &str| name.eq_ignore_ascii_case(known);
            if is("objectClass") && value.eq_ignore_ascii_case(b"ipatokenTOTP") {
                object.kind = Some(DeviceKind::Totp);
            } else if is("objectClass") && value.eq_ignore_ascii_case(b"ipatokenHOTP") {
                object.kind = Some(DeviceKind::Hotp);
            } else if is("ipatokenOTPkey") {
                object.key = Some(value);
            } else if is("description") && object.fields.has("description") {
                // The schema allows several, and the first one is the label.
            } else if ATTRIBUTES.into_iter().any(is) {
                object.fields.insert(name, &String::from_utf8_lossy(&value)).map_err(|error| {
                    unusable(format!("the entry on line {} is malformed: {error}", record.line))
                })?;
            }
        }
        Ok(object)
    }

    fn entry(&self, kind: DeviceKind, line: u64, now_seconds: u64) -> Entry {
        let fields = &self.fields;
        let serial = fields.get("ipatokenUniqueID").unwrap_or_default().to_owned();
        let owner = fields.get("ipatokenOwner").and_then(|name| Owner::new(&owner(name), None));
        let mut entry = Entry::new(format!("line {line}"), serial, owner, self.token(kind));
        if is_set(fields, "ipatokenDisabled") {
            entry.state = TokenState::Disabled;
        }
        match (time(fields, "ipatokenNotBefore"), time(fields, "ipatokenNotAfter")) {
            (Ok(start), Ok(end)) => entry.limit_to(start, end, now_seconds),
            (Err(omission), _) | (_, Err(omission)) => entry.item = Err(omission),
        }
        entry
    }

    fn token(&self, kind: DeviceKind) -> Result<Item, Omission> {
        let fields = &self.fields;
        fields.required("ipatokenUniqueID")?;
        let key = self.key.as_ref().ok_or_else(|| {
            Omission::invalid(
                "the secret key is missing; only cn=Directory Manager can read secret keys",
            )
        })?;
        let algorithm = fields.get("ipatokenOTPalgorithm").unwrap_or("sha1");
        let mut device = value::token(kind, key, algorithm)?;
        let made = ["ipatokenVendor", "ipatokenModel"].map(|it| fields.get(it).unwrap_or_default());
        device.label = shown(fields.get("description").unwrap_or(&made.join(" ")));
        device.digits = fields.required_number("ipatokenOTPdigits")?;
        match kind {
            DeviceKind::Hotp => device.counter = fields.required_number("ipatokenHOTPcounter")?,
            DeviceKind::Totp => {
                device.period_seconds = fields.number("ipatokenTOTPtimeStep")?.unwrap_or(30);
                let offset = fields.number("ipatokenTOTPclockOffset")?.unwrap_or(0);
                device.drift_steps = value::drift_steps(offset, device.period_seconds);
                // The watermark is the first step that is still unused.
                let watermark: Option<u64> = fields.number("ipatokenTOTPwatermark")?;
                device.last_step = watermark.and_then(|step| step.checked_sub(1));
            }
        }
        Ok(Item::Token(device))
    }
}

/// FreeIPA takes a token only if `ipatokenDisabled` is absent or says no.
fn is_set(fields: &Fields, name: &str) -> bool {
    fields.has(name) && !fields.get(name).is_some_and(|value| value.eq_ignore_ascii_case("false"))
}

/// A generalized time, in seconds since 1970.
fn time(fields: &Fields, name: &str) -> Result<Option<i64>, Omission> {
    let Some(text) = fields.get(name) else { return Ok(None) };
    let time = NaiveDateTime::parse_from_str(text, "%Y%m%d%H%M%SZ")
        .map_err(|_| Omission::Invalid(format!("{name} is not a valid time")))?;
    Ok(Some(time.and_utc().timestamp()))
}
