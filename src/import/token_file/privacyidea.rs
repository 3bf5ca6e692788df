//! The full exports of privacyIDEA and eduMFA: encrypted JSON, and YAML.
//!
//! Both hold what `TokenClass._to_dict` in `lib/tokenclass.py` returns. A token's state follows
//! `check_all` in the same file.

use chrono::{DateTime, NaiveDateTime};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use watchword_api::{DeviceKind, DeviceSpec};
use watchword_base::json_limit::JsonLimits;
use zeroize::Zeroizing;

use super::input::{Input, numbered};
use super::value::{self, Key, NO_COUNTER, Parameter, number, shown};
use super::{
    Entry, Item, Omission, Owner, Pin, TokenFile, TokenFileError, TokenState, fernet, unusable,
    yaml,
};
use crate::pskc::privacyidea::drift_steps;

const NO_PINS: &str = "this export has no PINs, because eduMFA and older privacyIDEA versions omit them. Users who \
 had a PIN will sign in without one until a new PIN is set";
const NO_OWNERS: &str =
    "no tokens are assigned to users; if this is unexpected, export again without “--no-user”";
/// The failed sign-ins after which privacyIDEA locks a token, unless it says otherwise.
const MAXFAIL: u64 = 10;
/// A real export of 32 MB has half as many objects and arrays. Values that are not read cost nothing.
const LIMITS: JsonLimits = JsonLimits { containers_max: 400_000, values_max: usize::MAX };

#[derive(Deserialize)]
struct Token {
    serial: String,
    #[serde(rename = "type")]
    kind: String,
    otpkey: Zeroizing<String>,
    description: Option<String>,
    otplen: Option<u32>,
    /// The next counter of HOTP, but the last used step of TOTP.
    counter: Option<u64>,
    active: bool,
    revoked: Option<bool>,
    locked: Option<bool>,
    failcount: Option<u64>,
    maxfail: Option<u64>,
    rollout_state: Option<String>,
    /// `None` if the export has no PINs; empty if the token has none.
    #[serde(rename = "_hashed_pin", default, deserialize_with = "null_as_empty")]
    pin: Option<String>,
    info_list: Info,
    /// The owner in JSON.
    user: Option<User>,
    /// The owner in YAML.
    owner: Option<String>,
}

#[derive(Deserialize)]
struct User {
    login: Option<String>,
    realm: Option<String>,
}

#[derive(Deserialize)]
struct Info {
    hashlib: Option<String>,
    #[serde(rename = "timeStep")]
    time_step: Option<String>,
    #[serde(rename = "timeShift")]
    time_shift: Option<String>,
    phone: Option<String>,
    dynamic_phone: Option<String>,
    validity_period_start: Option<String>,
    validity_period_end: Option<String>,
    count_auth: Option<String>,
    count_auth_max: Option<String>,
    count_auth_success: Option<String>,
    count_auth_success_max: Option<String>,
}

pub(super) fn read_encrypted(
    input: &Input<'_>,
    file: &mut TokenFile,
) -> Result<(), TokenFileError> {
    // An export to standard output has this message behind it.
    let lines = numbered(&input.text).map(|(_, line)| line);
    let token: String = lines.filter(|line| !line.starts_with("Successfully exported")).collect();
    let json = fernet::open(&token, input.options.secret)?;
    LIMITS
        .check(&json)
        .map_err(|excess| unusable(format!("the file {excess}; split it into smaller files")))?;
    let tokens: Vec<Token> = serde_json::from_slice(&json).map_err(|error| {
        let error = shown(&error.to_string());
        unusable(format!("the file was decrypted but is not a privacyIDEA export: {error}"))
    })?;
    file.is_encrypted = true;
    for (number, token) in (1_u64..).zip(&tokens) {
        token.add(format!("token {number}"), input, file)?;
    }
    check_owners(file);
    Ok(())
}

pub(super) fn read_yaml(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    yaml::for_each(input.whole()?, |mut record| {
        // eduMFA and older versions of privacyIDEA put these fields among the others.
        if let Some(fields) = record.value.as_object_mut()
            && !fields.contains_key("info_list")
        {
            // The fields are sorted, and the validity period stands just before this last one.
            if !fields.contains_key("window") {
                let line = record.line;
                return Err(unusable(format!(
                    "the record on line {line} is truncated or malformed: missing field `window`"
                )));
            }
            let info = fields.clone();
            fields.insert("info_list".to_owned(), info.into());
        }
        // The server keeps these as text, but an editor may have dropped the quotes.
        if let Some(Value::Object(info)) = record.value.get_mut("info_list") {
            for value in info.values_mut().filter(|value| value.is_number() || value.is_boolean()) {
                *value = Value::String(value.to_string());
            }
        }
        let place = format!("line {}", record.line);
        record.parse::<Token>()?.add(place, input, file)
    })?;
    check_owners(file);
    Ok(())
}

fn check_owners(file: &mut TokenFile) {
    if file.entries.iter().all(|entry| entry.owner.is_none()) {
        file.warn(NO_OWNERS);
    }
}

impl Token {
    fn add(
        &self,
        place: String,
        input: &Input<'_>,
        file: &mut TokenFile,
    ) -> Result<(), TokenFileError> {
        let owner = match &self.user {
            Some(user) => Owner::new(set(&user.login).unwrap_or_default(), set(&user.realm)),
            None => self.owner.as_deref().and_then(owner),
        };
        let mut losses = Vec::new();
        let item = self.item(&mut losses);
        let mut entry = Entry { losses, ..Entry::new(place, self.serial.clone(), owner, item) };
        entry.state = self.state();
        if let Err(omission) = self.apply_limits(&mut entry, input.options.now_seconds) {
            entry.item = Err(omission);
        }
        match self.pin.as_deref() {
            None => file.warn(NO_PINS),
            Some("") => {}
            Some(hash) if hash.starts_with("$argon2") => {
                entry.pin = Some(Pin::Argon2(Zeroizing::new(hash.to_owned())));
            }
            Some(pin) => {
                entry.pin = Some(Pin::Unusable(match pin.starts_with("@@") {
                    true => "the PIN is encrypted with the legacy server's key",
                    false => "the export does not include the salt for the PIN hash",
                }));
            }
        }
        file.add(entry)
    }

    fn item(&self, losses: &mut Vec<String>) -> Result<Item, Omission> {
        // Most other kinds have a key, too, which makes no passcodes for their owner.
        match self.kind.to_ascii_lowercase().as_str() {
            "sms" => self.phone().map(Item::Phone),
            "passkey" | "webauthn" | "u2f" => Err(Omission::passkey()),
            "push" => Err(Omission::unsupported("push tokens work only with the legacy server")),
            "tan" => Err(Omission::unsupported("the export contains only hashes of the TAN codes")),
            kind => self.oath(value::kind(kind)?, losses).map(Item::Token),
        }
    }

    fn phone(&self) -> Result<String, Omission> {
        let info = &self.info_list;
        let is_dynamic = matches!(set(&info.dynamic_phone), Some("1" | "True" | "true" | "TRUE"));
        match set(&info.phone) {
            _ if is_dynamic => Err(Omission::unsupported(
                "the phone number is stored in the directory and is not in the export",
            )),
            Some(phone) => Ok(phone.to_owned()),
            None => Err(Omission::invalid("the phone number is missing")),
        }
    }

    fn oath(&self, kind: DeviceKind, losses: &mut Vec<String>) -> Result<DeviceSpec, Omission> {
        let info = &self.info_list;
        let algorithm = set(&info.hashlib).unwrap_or("sha1");
        let mut device = value::token(kind, &key(&self.otpkey)?, algorithm)?;
        device.label = shown(set(&self.description).unwrap_or_default());
        match self.otplen {
            Some(digits) => device.digits = u8::try_from(digits).unwrap_or(u8::MAX),
            None => losses.push(Parameter::Digits.assumed()),
        }
        match kind {
            DeviceKind::Hotp => {
                device.counter = self.counter.ok_or_else(|| Omission::invalid(NO_COUNTER))?
            }
            DeviceKind::Totp => {
                device.period_seconds = number("timeStep", set(&info.time_step).unwrap_or("30"))?;
                let shift = set(&info.time_shift).unwrap_or("0");
                device.drift_steps = drift_steps(shift, device.period_seconds)
                    .ok_or_else(|| Omission::invalid("invalid timeShift or timeStep"))?;
                device.last_step = self.counter.filter(|step| *step > 0);
            }
        }
        Ok(device)
    }

    fn state(&self) -> TokenState {
        let has_failed = self.failcount.unwrap_or(0) >= self.maxfail.unwrap_or(MAXFAIL);
        match set(&self.rollout_state) {
            _ if self.revoked == Some(true) => TokenState::Revoked,
            Some(state) if state != "enrolled" => TokenState::Pending,
            _ if !self.active => TokenState::Disabled,
            _ if self.locked == Some(true) || has_failed => TokenState::Locked,
            _ => TokenState::Active,
        }
    }

    /// Applies the token's validity period, and the number of logins that it is good for.
    fn apply_limits(&self, entry: &mut Entry, now_seconds: u64) -> Result<(), Omission> {
        let info = &self.info_list;
        let start = set(&info.validity_period_start).map(time).transpose()?;
        let end = set(&info.validity_period_end).map(time).transpose()?;
        entry.limit_to(start, end, now_seconds);
        let count = |text: &Option<String>| number::<u64>("count_auth", set(text).unwrap_or("0"));
        for (used, most) in [
            (count(&info.count_auth)?, count(&info.count_auth_max)?),
            (count(&info.count_auth_success)?, count(&info.count_auth_success_max)?),
        ] {
            if most == 0 || entry.state != TokenState::Active {
                continue;
            }
            match used >= most {
                true => entry.state = TokenState::Expired,
                false => entry.losses.push(format!("the limit of {most} sign-ins is not imported")),
            }
        }
        Ok(())
    }
}

/// The owner in `login@realm`. A login may have an `@` itself, and `n/a` is nobody.
pub(super) fn owner(text: &str) -> Option<Owner> {
    let (name, realm) = text.rsplit_once('@')?;
    Owner::new(name, Some(realm))
}

/// A key is hexadecimal, or base32 after `--b32`, and the file does not say which. The chance that
/// 16 random bytes in base32 are hexadecimal digits too is below one in 10^11.
pub(super) fn key(text: &str) -> Result<Key, Omission> {
    if text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return value::hexadecimal(text);
    }
    let text = Zeroizing::new(text.trim_end_matches('=').to_ascii_uppercase());
    let key = data_encoding::BASE32_NOPAD.decode(text.as_bytes()).map(Zeroizing::new);
    key.map_err(|_| Omission::invalid("the secret key is not valid hexadecimal or base32"))
}

/// Seconds since 1970. Old versions wrote the server's local time, which is taken for UTC.
fn time(text: &str) -> Result<i64, Omission> {
    let zoned = DateTime::parse_from_str(text, "%Y-%m-%dT%H:%M%z")
        .or_else(|_| DateTime::parse_from_rfc3339(text))
        .map(|time| time.timestamp());
    let local = || NaiveDateTime::parse_from_str(text, "%d/%m/%y %H:%M");
    zoned
        .or_else(|_| local().map(|time| time.and_utc().timestamp()))
        .map_err(|_| Omission::invalid("invalid validity period"))
}

/// A value that is neither absent nor empty.
fn set(value: &Option<String>) -> Option<&str> {
    value.as_deref().filter(|text| !text.is_empty())
}

fn null_as_empty<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    Option::<String>::deserialize(deserializer).map(|text| Some(text.unwrap_or_default()))
}
