//! The CSV export of privacyIDEA and eduMFA: `owner, serial, key, type, digits[, time step]`.
//!
//! It has no header and no quotes. Only `pi-tokenjanitor` writes the time step; the older
//! `privacyidea-token-janitor` writes `None`, and eduMFA nothing.

use watchword_api::DeviceKind;

use super::input::{Input, cut_short, numbered};
use super::privacyidea::{key, owner};
use super::value::{self, number};
use super::{Entry, Item, Omission, TokenFile, TokenFileError};

const SEPARATOR: &str = ", ";
/// One more than a row has.
const FIELDS_MAX: usize = 7;
const LACKS: &str = "this format does not include counters, hash algorithms, PINs, phone numbers or token status \
 (disabled or revoked); export with “--format pi” or as YAML instead";

pub(super) fn is_row(line: &str) -> bool {
    let fields = fields(line);
    let [owner, _, _, kind, _, ..] = fields[..] else { return false };
    (owner == "n/a" || owner.contains('@')) && value::kind(kind).is_ok()
}

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let text = input.undamaged()?;
    // `pi-tokenjanitor` does not end the last line, so only its content shows whether it is whole.
    let last = fields(text.lines().next_back().unwrap_or_default());
    let is_whole = match last[..] {
        [_, _, _, kind, digits] => kind.eq_ignore_ascii_case("hotp") && !digits.is_empty(),
        [_, _, _, _, _, step] => step == "None" || (step.len() > 1 && step.parse::<u32>().is_ok()),
        _ => false,
    };
    if input.is_open_ended && !is_whole {
        return Err(cut_short());
    }
    file.warn(LACKS);
    for (line, row) in numbered(text) {
        let place = format!("line {line}");
        let fields = fields(row);
        let entry = match fields[..] {
            [name, serial, _, _, _] | [name, serial, _, _, _, _] if is_row(row) => {
                let mut losses = Vec::new();
                let item = token(&fields, &mut losses);
                Entry { losses, ..Entry::new(place, serial.to_owned(), owner(name), item) }
            }
            _ => Entry::omitted(place, not_a_row()),
        };
        file.add(entry)?;
    }
    Ok(())
}

fn token(fields: &[&str], losses: &mut Vec<String>) -> Result<Item, Omission> {
    let [_, _, text, kind, digits, step @ ..] = fields else { return Err(not_a_row()) };
    let key = key(text)?;
    // The keys that privacyIDEA makes are as long as their hash.
    let algorithm = match key.len() {
        32 => "SHA-256",
        64 => "SHA-512",
        _ => "SHA-1",
    };
    if algorithm != "SHA-1" {
        losses.push(format!(
            "the file has no hash algorithm; {algorithm} is assumed based on the key length"
        ));
    }
    let mut device = value::token(value::kind(kind)?, &key, algorithm)?;
    device.digits = number("the number of digits", digits)?;
    match (device.kind, step) {
        // The import adds no such token, but recognises one that is there already.
        (DeviceKind::Hotp, _) => {
            losses.push(
                "the file has no counter, so previously used passcodes could be replayed"
                    .to_owned(),
            );
        }
        (DeviceKind::Totp, [] | ["None"]) => {
            losses.push("the file has no time step; 30 seconds is assumed".to_owned());
        }
        (DeviceKind::Totp, [step, ..]) => device.period_seconds = number("the time step", step)?,
    }
    Ok(Item::Token(device))
}

fn fields(line: &str) -> Vec<&str> {
    line.splitn(FIELDS_MAX, SEPARATOR).collect()
}

fn not_a_row() -> Omission {
    Omission::invalid(
        "each row must contain an owner, serial number, secret key, type and number of digits",
    )
}
