//! The files in multiOTP's folder `users`, as `WriteData` in `multiotp.class.php` writes them.
//!
//! A line is `name=value`, or `name:=value` if the value is encrypted. The cipher is XOR with the
//! name and a key, and most installations keep the key that comes with the program.

use data_encoding::{BASE64, HEXUPPER};
use md5::{Digest, Md5};
use watchword_api::DeviceKind;
use zeroize::Zeroizing;

use super::input::{Input, numbered};
use super::value::{self, Fields};
use super::{Entry, Item, Omission, Owner, Pin, TokenFile, TokenFileError, TokenState, unusable};

pub(super) const HEADER: &str = "multiotp-database-format-v3";
/// The issuer in its URIs, unless an administrator has set another.
pub(super) const ISSUER: &str = "multiOTP";
/// The keys of the command line and of the PHP class.
const DEFAULT_KEYS: [&str; 2] = ["DefaultCliEncryptionKey", "MuLtIoTpEnCrYpTiOn"];
/// The key of a user who has not been given one: the example of RFC 4226.
const DEFAULT_SEED: &[u8] = b"12345678901234567890";
/// A code takes far more memory than its text, so these two are checked before any is kept.
const SCRATCH_CODES_MAX: usize = 1_000;
const SCRATCH_DIGITS_MIN: usize = 6;

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let text = input.whole()?;
    // It stands behind all fields that matter.
    let hash = numbered(text).find_map(|(_, line)| line.strip_prefix("encryption_hash="));
    let hash = hash.ok_or_else(|| unusable("the file is truncated: encryption_hash is missing"))?;
    let secret = input.options.secret.map(str::trim);
    let Some(key) = DEFAULT_KEYS.into_iter().chain(secret).find(|key| key_hash(key) == hash) else {
        return Err(secret.map_or(TokenFileError::Encrypted, |_| TokenFileError::WrongKey));
    };
    file.is_encrypted |= !DEFAULT_KEYS.contains(&key);
    let user = User::parse(text, key)?;
    if !user.0.has("request_prefix_pin") {
        return Err(unusable("not a multiOTP user file; import the multiOTP “users” folder"));
    }

    let name = user_name(input)?;
    let serial = user.0.get("token_serial");
    let serial = serial.map_or_else(|| format!("multiotp-{name}"), str::to_owned);
    let (state, pin) = (user.state()?, user.pin()?);
    if state == TokenState::OwnerDisabled {
        file.add_disabled_user(&name, None)?;
    }
    let phone = user.0.get("sms").map(|number| Item::Phone(number.to_owned()));
    let others = phone.into_iter().map(Ok).chain([user.scratch_codes()]);
    let others = others.map(|item| (String::new(), item));
    for (serial, item) in std::iter::once((serial, user.token())).chain(others) {
        let entry = Entry::new(input.shown_name(), serial, Owner::new(&name, None), item);
        // Recovery codes count without a PIN here, and the import says so.
        let is_codes = matches!(entry.item, Ok(Item::ScratchCodes(_)));
        let pin = if is_codes { None } else { pin.clone() };
        file.add(Entry { state, pin, ..entry })?;
    }
    Ok(())
}

/// Refuses the key that everybody knows.
pub(super) fn check_key(key: &[u8]) -> Result<(), Omission> {
    match key == DEFAULT_SEED {
        true => Err(Omission::unsupported(
            "the token uses multiOTP's default secret key, which is publicly known",
        )),
        false => Ok(()),
    }
}

/// The fields of a user, in the clear.
struct User(Fields);

impl User {
    fn parse(text: &str, key: &str) -> Result<Self, Omission> {
        let mut fields = Fields::default();
        for (line, text) in numbered(text).skip(1).filter(|(_, text)| !text.starts_with(';')) {
            let damaged = || Omission::Invalid(format!("line {line} is malformed"));
            let (name, value) = text.split_once('=').ok_or_else(damaged)?;
            match name.strip_suffix(':') {
                Some(name) => {
                    let clear = decrypt(name, value, key).ok_or_else(damaged)?;
                    fields.insert(name, &clear)?;
                }
                None => fields.insert(name, value)?,
            }
        }
        Ok(Self(fields))
    }

    fn token(&self) -> Result<Item, Omission> {
        let fields = &self.0;
        let kind = value::kind(fields.required("algorithm")?)?;
        let key = value::hexadecimal(fields.required("token_seed")?)?;
        check_key(&key)?;
        let algorithm = fields.get("token_algo_suite").unwrap_or("sha1");
        let mut device = value::token(kind, &key, algorithm)?;
        device.digits = fields.required_number("number_of_digits")?;
        match kind {
            DeviceKind::Hotp => {
                let last: i64 = fields.required_number("last_event")?;
                device.counter = u64::try_from(last).map_or(0, |last| last + 1);
            }
            DeviceKind::Totp => {
                let period: u32 = fields.required_number("time_interval")?;
                device.period_seconds = period;
                let drift = fields.required_number("delta_time")?;
                device.drift_steps = value::drift_steps(drift, period);
                // It is the start of the step that matched, not the time of the login.
                let last: u64 = fields.required_number("last_login")?;
                device.last_step = last.checked_div(period.into()).filter(|step| *step > 0);
            }
        }
        Ok(Item::Token(device))
    }

    fn state(&self) -> Result<TokenState, Omission> {
        Ok(match (self.is("desactivated")?, self.is("locked")?) {
            (true, _) => TokenState::OwnerDisabled,
            (false, true) => TokenState::Locked,
            (false, false) => TokenState::Active,
        })
    }

    /// Every user has a PIN, but only some are asked for it.
    fn pin(&self) -> Result<Option<Pin>, Omission> {
        let is_replaced = self.0.number::<u8>("request_ldap_pwd")?.unwrap_or(0) > 0;
        let is_asked = self.is("request_prefix_pin")? && !is_replaced;
        let pin = self.0.get("user_pin").filter(|_| is_asked);
        Ok(pin.map(|pin| Pin::Clear(Zeroizing::new(pin.to_owned()))))
    }

    fn scratch_codes(&self) -> Result<Item, Omission> {
        let codes = self.0.get("scratch_passwords").unwrap_or_default().split(',').map(str::trim);
        let codes = codes.filter(|code| !code.is_empty());
        if codes.clone().count() > SCRATCH_CODES_MAX {
            return Err(Omission::Invalid(format!("more than {SCRATCH_CODES_MAX} scratch codes")));
        }
        if codes.clone().any(|code| code.len() < SCRATCH_DIGITS_MIN) {
            return Err(Omission::invalid("scratch codes must be 6 to 8 digits"));
        }
        Ok(Item::ScratchCodes(codes.map(|code| Zeroizing::new(code.to_owned())).collect()))
    }

    fn is(&self, name: &str) -> Result<bool, Omission> {
        Ok(self.0.required_number::<u8>(name)? > 0)
    }
}

/// The file is `NAME.db`, or `id0xHEX.db` with the name in hexadecimal.
fn user_name(input: &Input<'_>) -> Result<String, Omission> {
    let name = input.path().next().and_then(|name| name.strip_suffix(".db"));
    let name = name.and_then(|name| match name.strip_prefix("id0x") {
        Some(digits) => String::from_utf8(value::hexadecimal(digits).ok()?.to_vec()).ok(),
        None => Some(name.to_owned()),
    });
    name.filter(|name| !name.is_empty()).ok_or_else(|| {
        Omission::invalid(
            "cannot determine the user from the file name; rename the file to USER.db",
        )
    })
}

/// `CalculateControlHash`: it tells which key a file has.
fn key_hash(key: &str) -> String {
    let text = Zeroizing::new(format!("CaLcUlAtE{key}cOnTrOlHaSh"));
    HEXUPPER.encode(&Md5::digest(text.as_bytes()))
}

fn decrypt(name: &str, text: &str, key: &str) -> Option<Zeroizing<String>> {
    let bytes = BASE64.decode(text.as_bytes()).ok()?;
    let pad = name.bytes().cycle().zip(key.bytes().cycle());
    let clear = bytes.into_iter().zip(pad).map(|(byte, (name, key))| byte ^ name ^ key);
    String::from_utf8(clear.collect()).ok().map(Zeroizing::new)
}
