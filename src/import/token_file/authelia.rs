//! What `authelia storage user totp export` writes: YAML, or CSV.
//!
//! The fields are those of `internal/model/totp_configuration.go`. A user has one token at most, and
//! it has no state, drift or serial number.

use chrono::DateTime;
use data_encoding::{BASE32_NOPAD, BASE64};
use serde::Deserialize;
use watchword_api::{DeviceKind, DeviceSpec};
use zeroize::Zeroizing;

use super::input::Input;
use super::value::{self, NO_COUNTER, Parameter, Parameters};
use super::{Entry, Item, Omission, Owner, TokenFile, TokenFileError, unusable, yaml};
use crate::table::{AppRow, RowError, read_app_tokens, token_columns};

/// The columns that a row may lack.
const PARAMETERS: [(&str, Parameter); 3] = [
    ("algorithm", Parameter::Algorithm),
    ("digits", Parameter::Digits),
    ("period_seconds", Parameter::Period),
];
/// The bytes of the keys that Authelia makes, formerly and now.
const KEY_BYTES: [usize; 2] = [20, 32];
const TOKENS: &str = "totp_configurations";
/// The lists that `authelia storage user webauthn export` writes, now and formerly.
const PASSKEYS: [&str; 2] = ["webauthn_credentials", "webauthn_devices"];
const NO_STATE: &str = "Authelia exports do not indicate which users are disabled";

#[derive(Deserialize)]
struct Token {
    username: String,
    algorithm: Option<String>,
    digits: Option<u8>,
    period: Option<u32>,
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
            let mut losses = Vec::new();
            let device = token.device(&mut losses);
            return file.add(Entry { losses, ..entry(place, &token.username, device) });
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
    fn device(&self, losses: &mut Vec<String>) -> Result<DeviceSpec, Omission> {
        let text = BASE64.decode(self.secret.as_bytes()).map(Zeroizing::new);
        let text = text.map_err(|_| Omission::invalid("the secret is not valid base64"))?;
        let key = value::base32(&String::from_utf8_lossy(&text))?;
        let parameters = Parameters {
            algorithm: self.algorithm.as_deref(),
            digits: self.digits,
            period_seconds: self.period,
        };
        let mut device = parameters.token(DeviceKind::Totp, &key, losses)?;
        if let Some(text) = &self.last_used_at {
            let time = DateTime::parse_from_rfc3339(text)
                .map_err(|_| Omission::invalid("last_used_at is not a valid time"))?;
            let seconds = u64::try_from(time.timestamp()).ok();
            let period = u64::from(device.period_seconds);
            device.last_step = seconds.and_then(|time| time.checked_div(period));
        }
        Ok(device)
    }
}

/// Whether `text` has the columns `issuer,username,algorithm,digits,period,secret`, or enough of them
/// to tell. A vendor's list has serial numbers.
pub(super) fn is_csv(text: &str) -> bool {
    let columns = token_columns(text);
    let has = |name: &'static str| columns.contains(&name);
    has("key") && !has("serial") && (has("issuer") || PARAMETERS.iter().all(|(name, _)| has(name)))
}

pub(super) fn read_csv(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    file.note(NO_STATE);
    let mut rows =
        read_app_tokens(input.undamaged()?).map_err(|error| unusable(error.to_string()))?;
    // The bytes of the longest key before the last row, and of the last row's.
    let (mut longest, mut last) = (None::<usize>, None::<usize>);
    for (line, row) in rows.by_ref() {
        let place = format!("line {line}");
        longest = longest.max(last.take());
        let entry = match row {
            Ok(row) => {
                let key = value::base32(row.device.key.as_deref().unwrap_or_default());
                last = key.as_ref().ok().map(|key| key.len());
                csv_entry(place, row, key)
            }
            // The rest of the file is lost, which is more than one bad row.
            Err(error @ RowError::Read(_)) => return Err(unusable(error.to_string())),
            // Authelia quotes nothing, so a comma may belong to the issuer or to the user's name.
            Err(error @ RowError::Fields(..)) => {
                let reason = format!("{error}; if a name contains a comma, export as YAML");
                Entry::omitted(place, Omission::Invalid(reason))
            }
            Err(error) => Entry::omitted(place, Omission::Invalid(error.to_string())),
        };
        file.add(entry)?;
    }
    // Some spreadsheets do not end the last line, so only its key shows whether it is whole.
    let is_whole = last
        .is_some_and(|last| longest.map_or(KEY_BYTES.contains(&last), |longest| last >= longest));
    if !is_whole {
        input.whole()?;
    }
    rows.notes().iter().for_each(|note| file.note(note));
    rows.doubts().iter().for_each(|doubt| file.warn(doubt));
    Ok(())
}

fn csv_entry(place: String, row: AppRow, key: Result<value::Key, Omission>) -> Entry {
    let AppRow { username, device, absent } = row;
    let assumed = PARAMETERS.iter().filter(|(column, _)| absent.contains(column));
    let losses = assumed.map(|(_, parameter)| parameter.assumed()).collect();
    let device = key.and_then(|key| {
        if device.kind == DeviceKind::Hotp && absent.contains(&"counter") {
            return Err(Omission::invalid(NO_COUNTER));
        }
        // The equals sign says that this is base32, even if it looks like something else.
        Ok(DeviceSpec { key: Some(BASE32_NOPAD.encode(&key) + "="), ..device })
    });
    Entry { losses, ..entry(place, &username, device) }
}

fn entry(place: String, name: &str, device: Result<DeviceSpec, Omission>) -> Entry {
    Entry::new(place, format!("authelia-{name}"), Owner::new(name, None), device.map(Item::Token))
}
