//! What `authelia storage user totp export` writes: YAML, or CSV.
//!
//! The fields are those of `internal/model/totp_configuration.go`. A user has one token at most, and
//! it has no state, drift or serial number.

use chrono::DateTime;
use data_encoding::BASE64;
use serde::Deserialize;
use watchword_api::{DeviceKind, DeviceSpec};
use zeroize::Zeroizing;

use super::input::{Input, numbered};
use super::value::{self, number};
use super::{Entry, Item, Omission, Owner, TokenFile, TokenFileError, yaml};

pub(super) const HEADER: &str = "issuer,username,algorithm,digits,period,secret";
const TOKENS: &str = "totp_configurations";
/// The lists that `authelia storage user webauthn export` writes, now and formerly.
const PASSKEYS: [&str; 2] = ["webauthn_credentials", "webauthn_devices"];
const NO_STATE: &str = "Authelia exports do not indicate which users are disabled";

#[derive(Deserialize)]
struct Token {
    username: String,
    algorithm: String,
    digits: u8,
    period: u32,
    /// Base64 of the key's base32 text.
    secret: Zeroizing<String>,
    last_used_at: Option<String>,
}

#[derive(Deserialize)]
struct Other {
    username: String,
}

/// Whether `line` begins one of Authelia's lists.
pub(super) fn is_list(line: &str) -> bool {
    line.split_once(':').is_some_and(|(name, _)| name == TOKENS || PASSKEYS.contains(&name))
}

pub(super) fn read_yaml(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    file.note(NO_STATE);
    yaml::for_each(input.whole()?, |record| {
        let place = format!("line {}", record.line);
        if record.list == TOKENS {
            let token: Token = record.parse()?;
            return file.add(entry(place, &token.username, token.device()));
        }
        let omission = match PASSKEYS.contains(&record.list) {
            true => Omission::passkey(),
            false => Omission::other_kind(record.list),
        };
        let owner = Owner::new(&record.parse::<Other>()?.username, None);
        file.add(Entry::new(place, String::new(), owner, Err(omission)))
    })
}

impl Token {
    fn device(&self) -> Result<DeviceSpec, Omission> {
        let text = BASE64.decode(self.secret.as_bytes()).map(Zeroizing::new);
        let text = text.map_err(|_| Omission::invalid("the secret is not valid base64"))?;
        let key = value::base32(&String::from_utf8_lossy(&text))?;
        let mut device = value::token(DeviceKind::Totp, &key, &self.algorithm)?;
        (device.digits, device.period_seconds) = (self.digits, self.period);
        if let Some(text) = &self.last_used_at {
            let time = DateTime::parse_from_rfc3339(text)
                .map_err(|_| Omission::invalid("last_used_at is not a valid time"))?;
            let seconds = u64::try_from(time.timestamp()).ok();
            device.last_step = seconds.and_then(|time| time.checked_div(self.period.into()));
        }
        Ok(device)
    }
}

pub(super) fn read_csv(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    file.note(NO_STATE);
    for (line, row) in numbered(input.whole()?).filter(|(_, row)| *row != HEADER) {
        let place = format!("line {line}");
        let fields: Vec<_> = row.splitn(7, ',').collect();
        let [_, name, algorithm, digits, period, secret] = fields[..] else {
            // Nothing is quoted, so a comma may belong to the issuer or to the user's name.
            let reason = "expected six fields; if a name contains a comma, export as YAML";
            file.add(Entry::omitted(place, Omission::invalid(reason)))?;
            continue;
        };
        let device = value::base32(secret).and_then(|key| {
            let mut device = value::token(DeviceKind::Totp, &key, algorithm)?;
            device.digits = number("digits", digits)?;
            device.period_seconds = number("period", period)?;
            Ok(device)
        });
        file.add(entry(place, name, device))?;
    }
    Ok(())
}

fn entry(place: String, name: &str, device: Result<DeviceSpec, Omission>) -> Entry {
    Entry::new(place, format!("authelia-{name}"), Owner::new(name, None), device.map(Item::Token))
}
