//! The CSV export of privacyIDEA and eduMFA: `owner, serial, key, type, digits[, time step]`.
//!
//! It has no header row, so the columns are known by their places. Only `pi-tokenjanitor` writes the
//! time step; the older `privacyidea-token-janitor` writes `None`, and eduMFA nothing.

use watchword_api::DeviceKind;

use super::input::{Input, cut_short, numbered};
use super::privacyidea::{key, owner};
use super::value::{self, NO_COUNTER, Parameters, number};
use super::{Entry, Item, Omission, TokenFile, TokenFileError};
use crate::table::{check_cell, headless};

const LACKS: &str = "this format does not include counters, hash algorithms, PINs, phone numbers or token status \
 (disabled or revoked); export with “--format pi” or as YAML instead";
const NOT_A_ROW: &str = "each row must begin with an owner, serial number, secret key and type";
const SURPLUS: &str = "the extra columns in this row are ignored";
const ZEROS: &str =
    "a spreadsheet application may have removed leading zeros from the serial number";

/// Whether `text` begins with a row of such an export.
pub(super) fn is_file(text: &str) -> bool {
    lines(text)
        .find(|(_, line)| !line.starts_with('#'))
        .is_some_and(|(_, line)| Row::parse(line).is_some())
}

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let text = input.undamaged()?;
    if input.is_open_ended && !ends_whole(text) {
        return Err(cut_short());
    }
    file.warn(LACKS);
    for (number, line) in lines(text) {
        let place = format!("line {number}");
        let Some(row) = Row::parse(line) else {
            file.add(Entry::omitted(place, Omission::invalid(NOT_A_ROW)))?;
            continue;
        };
        let mut losses = Vec::new();
        let item = row.token(&mut losses);
        // A spreadsheet that reads a cell as a number also drops the blank before it.
        let is_original = line.contains(&format!(", {}, ", row.serial));
        let is_number = row.serial.parse::<u64>().is_ok() && !row.serial.starts_with('0');
        losses.extend((is_number && !is_original).then(|| ZEROS.to_owned()));
        file.add(Entry { losses, ..Entry::new(place, row.serial, owner(&row.owner), item) })?;
    }
    Ok(())
}

fn lines(text: &str) -> impl Iterator<Item = (u64, &str)> {
    numbered(text).filter(|(_, line)| headless::is_content(line))
}

/// `pi-tokenjanitor` and some spreadsheets do not end the last line, so only its content shows
/// whether it is whole.
fn ends_whole(text: &str) -> bool {
    let mut rows = text.lines().rev().map(Row::parse);
    let Some(Some(last)) = rows.next() else { return false };
    match (last.kind, last.rest.as_slice()) {
        (_, []) => false,
        (DeviceKind::Hotp, _) => true,
        // Nothing is missing if the row before it has no time step either.
        (DeviceKind::Totp, [_]) => {
            let before = rows.map_while(|row| row).find(|row| row.kind == DeviceKind::Totp);
            before.is_some_and(|row| row.rest.len() == 1)
        }
        (DeviceKind::Totp, [_, step]) => {
            is_none(step) || (step.len() > 1 && step.parse::<u32>().is_ok())
        }
        (DeviceKind::Totp, _) => true,
    }
}

/// Whether a cell has no value, in Python's way or a spreadsheet's.
fn is_none(cell: &str) -> bool {
    cell.is_empty() || cell.eq_ignore_ascii_case("None")
}

struct Row {
    owner: String,
    serial: String,
    key: String,
    kind: DeviceKind,
    /// The digits, the time step, and whatever somebody has added.
    rest: Vec<String>,
}

impl Row {
    fn parse(line: &str) -> Option<Self> {
        let is_owner =
            |cell: &str| cell.is_empty() || cell.eq_ignore_ascii_case("n/a") || cell.contains('@');
        let cells = headless::cells(
            line,
            |cells| matches!(cells, [owner, _, _, kind, ..] if is_owner(owner) && value::kind(kind).is_ok()),
        );
        let mut cells = cells?.into_iter();
        let (owner, serial, key) = (cells.next()?, cells.next()?, cells.next()?);
        let kind = value::kind(&cells.next()?).ok()?;
        Some(Self { owner, serial, key, kind, rest: cells.collect() })
    }

    fn token(&self, losses: &mut Vec<String>) -> Result<Item, Omission> {
        check_cell("serial", &self.serial)
            .and_then(|()| check_cell("key", &self.key))
            .map_err(|error| Omission::Invalid(error.to_string()))?;
        let key = key(&self.key)?;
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
        let mut rest =
            self.rest.iter().map(|cell| Some(cell.as_str()).filter(|cell| !is_none(cell)));
        let digits = rest.next().flatten();
        let step = match self.kind {
            DeviceKind::Totp => rest.next().flatten(),
            // The import adds no such token, but recognises one that is there already.
            DeviceKind::Hotp => {
                losses.push(NO_COUNTER.to_owned());
                None
            }
        };
        losses.extend(rest.any(|cell| cell.is_some()).then(|| SURPLUS.to_owned()));
        let parameters = Parameters {
            algorithm: Some(algorithm),
            digits: digits.map(|text| number("the number of digits", text)).transpose()?,
            period_seconds: step.map(|text| number("the time step", text)).transpose()?,
        };
        parameters.token(self.kind, &key, losses).map(Item::Token)
    }
}
