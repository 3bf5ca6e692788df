//! Values that many formats have: keys, hash functions, numbers and named fields.
//!
//! Errors name the field and never its value, which may be a key that stands in the wrong place.

use std::collections::BTreeMap;
use std::str::FromStr;

use data_encoding::{BASE32_NOPAD, HEXLOWER_PERMISSIVE};
use watchword_api::{DeviceKind, DeviceSpec, read_algorithm};
use zeroize::Zeroizing;

use super::Omission;

/// The most fields that a record may have.
const FIELDS_MAX: usize = 1_000;
/// As much of a text as messages and labels show.
const SHOWN_LETTERS_MAX: usize = 60;
/// Why a counter-based token needs its counter.
pub(super) const NO_COUNTER: &str =
    "the file has no counter, so previously used passcodes could be replayed";

/// The bytes of a key.
pub(super) type Key = Zeroizing<Vec<u8>>;

/// The fields of a record. The case of their names does not count.
#[derive(Default)]
pub(super) struct Fields(BTreeMap<String, Zeroizing<String>>);

impl Fields {
    /// Refuses a second value for a name: programs differ in which one they take.
    pub(super) fn insert(&mut self, name: &str, value: &str) -> Result<(), Omission> {
        if self.0.len() >= FIELDS_MAX {
            return Err(Omission::invalid("too many fields"));
        }
        match self.0.insert(name.to_ascii_lowercase(), Zeroizing::new(value.to_owned())) {
            Some(_) => Err(Omission::Invalid(format!("duplicate field {:?}", shown(name)))),
            None => Ok(()),
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(&name.to_ascii_lowercase())
    }

    /// `None` if the field is absent or empty.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let value = self.0.get(&name.to_ascii_lowercase())?;
        Some(value.as_str()).filter(|value| !value.is_empty())
    }

    pub(super) fn required(&self, name: &str) -> Result<&str, Omission> {
        self.get(name).ok_or_else(|| Omission::Invalid(format!("{name} is missing")))
    }

    pub(super) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Omission> {
        self.get(name).map(|text| number(name, text)).transpose()
    }

    pub(super) fn required_number<T: FromStr>(&self, name: &str) -> Result<T, Omission> {
        number(name, self.required(name)?)
    }
}

pub(super) fn number<T: FromStr>(name: &str, text: &str) -> Result<T, Omission> {
    text.trim().parse().map_err(|_| Omission::Invalid(format!("{name} is not a valid number")))
}

/// The kind of an OATH token, by its name in any case.
pub(super) fn kind(name: &str) -> Result<DeviceKind, Omission> {
    match name.to_ascii_lowercase().as_str() {
        "totp" => Ok(DeviceKind::Totp),
        "hotp" => Ok(DeviceKind::Hotp),
        _ => Err(Omission::other_kind(name)),
    }
}

/// A token with the usual parameters.
pub(super) fn token(kind: DeviceKind, key: &[u8], algorithm: &str) -> Result<DeviceSpec, Omission> {
    if key.is_empty() {
        return Err(Omission::invalid("the secret key is missing"));
    }
    let algorithm = read_algorithm(algorithm).ok_or_else(|| {
        Omission::unsupported(
            "unsupported hash algorithm; only SHA-1, SHA-256 and SHA-512 are supported",
        )
    })?;
    // The equals sign says that this is base32, even if it looks like something else.
    let key = Some(BASE32_NOPAD.encode(key) + "=");
    Ok(DeviceSpec { key, algorithm, ..DeviceSpec::new(kind) })
}

/// A parameter that decides which passcodes a token makes.
#[derive(Clone, Copy)]
pub(super) enum Parameter {
    Algorithm,
    Digits,
    Period,
}

impl Parameter {
    /// What the preview says if a file lacks it, and the token keeps the usual value.
    pub(super) fn assumed(self) -> String {
        let (name, usual) = match self {
            Self::Algorithm => ("hash algorithm", "SHA-1"),
            Self::Digits => ("number of digits", "6"),
            Self::Period => ("time step", "30 seconds"),
        };
        format!("the file has no {name}; {usual} is assumed")
    }
}

/// The parameters of a token, as far as a file has them.
pub(super) struct Parameters<'a> {
    pub(super) algorithm: Option<&'a str>,
    pub(super) digits: Option<u8>,
    pub(super) period_seconds: Option<u32>,
}

impl Parameters<'_> {
    /// A token with these parameters. Each one that is assumed is added to `losses`.
    pub(super) fn token(
        &self,
        kind: DeviceKind,
        key: &[u8],
        losses: &mut Vec<String>,
    ) -> Result<DeviceSpec, Omission> {
        let mut device = token(kind, key, self.algorithm.unwrap_or("sha1"))?;
        losses.extend(self.algorithm.is_none().then(|| Parameter::Algorithm.assumed()));
        match self.digits {
            Some(digits) => device.digits = digits,
            None => losses.push(Parameter::Digits.assumed()),
        }
        match (kind, self.period_seconds) {
            (DeviceKind::Totp, Some(seconds)) => device.period_seconds = seconds,
            (DeviceKind::Totp, None) => losses.push(Parameter::Period.assumed()),
            (DeviceKind::Hotp, _) => {}
        }
        Ok(device)
    }
}

/// The whole steps that are nearest to a drift in seconds.
pub(super) fn drift_steps(seconds: i32, period_seconds: u32) -> i32 {
    (f64::from(seconds) / f64::from(period_seconds.max(1))).round() as i32
}

pub(super) fn hexadecimal(text: &str) -> Result<Key, Omission> {
    let key = HEXLOWER_PERMISSIVE.decode(text.as_bytes());
    key.map(Zeroizing::new)
        .map_err(|_| Omission::invalid("the secret key is not valid hexadecimal"))
}

/// Decodes a key as authenticator apps do: in any case, and without the bits that fill no byte. Keys
/// that scripts have made of random letters have such bits, and a strict decoder refuses them.
pub(super) fn base32(text: &str) -> Result<Key, Omission> {
    let mut key = Zeroizing::new(Vec::with_capacity(text.len()));
    let (mut buffer, mut bits) = (0_u16, 0);
    for letter in text.trim_end_matches('=').bytes() {
        let digit = match letter.to_ascii_uppercase() {
            b' ' | b'-' => continue,
            letter @ b'A'..=b'Z' => letter - b'A',
            digit @ b'2'..=b'7' => digit - b'2' + 26,
            _ => return Err(Omission::invalid("the secret key is not valid base32")),
        };
        buffer = (buffer << 5) | u16::from(digit);
        bits += 5;
        if bits >= 8 {
            bits -= 8;
            key.push((buffer >> bits) as u8);
        }
    }
    Ok(key)
}

/// The beginning of a text on one line, for a message or a label.
pub(super) fn shown(text: &str) -> String {
    let letters = text.trim().chars().take(SHOWN_LETTERS_MAX);
    letters.map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}
