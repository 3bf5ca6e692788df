//! Keys of tokens, as people copy them. Nodes and the readers of files must understand them alike.

use std::ops::RangeInclusive;

use data_encoding::{BASE32_NOPAD, HEXUPPER};
use watchword_core::factor::{Algorithm, KEY_BYTES_MAX, KEY_BYTES_MIN, SHORT_KEY_BYTES_MIN};
use zeroize::Zeroizing;

use crate::{DeviceKind, DeviceSpec, InvalidRequest};

const URI_SCHEME: &str = "otpauth://";

/// A key in base32 (RFC 4648 section 6) or hexadecimal, as people copy it: any case, spaces,
/// hyphens, padding.
///
/// # Errors
/// When it is neither, has another length than keys have, or may be either. `0x` in front says that
/// it is hexadecimal, `=` at its end that it is base32.
pub fn parse_key(text: &str) -> Result<Zeroizing<Vec<u8>>, InvalidRequest> {
    parse_key_of(text, KEY_BYTES_MIN..=KEY_BYTES_MAX)
}

/// A key that is too short for [`parse_key`], but that an import takes if it is asked to.
pub fn parse_short_key(text: &str) -> Option<Zeroizing<Vec<u8>>> {
    parse_key_of(text, SHORT_KEY_BYTES_MIN..=KEY_BYTES_MAX)
        .ok()
        .filter(|key| key.len() < KEY_BYTES_MIN)
}

fn parse_key_of(
    text: &str,
    bytes: RangeInclusive<usize>,
) -> Result<Zeroizing<Vec<u8>>, InvalidRequest> {
    let invalid = |reason: &str| Err(InvalidRequest::new(reason));
    // Somebody may have copied the key from a URI, with its padding.
    let text = Zeroizing::new(text.trim().to_ascii_uppercase().replace("%3D", "="));
    let told = text.strip_prefix("0X");
    let compact: String = told
        .unwrap_or(&text)
        .chars()
        .filter(|letter| !letter.is_whitespace() && !matches!(letter, '-' | '='))
        .collect();
    let compact = Zeroizing::new(compact);
    let base32 = BASE32_NOPAD.decode(compact.as_bytes()).ok().filter(|_| told.is_none());
    let hexadecimal = HEXUPPER.decode(compact.as_bytes()).ok().filter(|_| !text.contains('='));
    let length = base32.as_ref().or(hexadecimal.as_ref()).map(Vec::len);
    let read = [base32, hexadecimal].into_iter().flatten().map(Zeroizing::new);
    let mut keys = read.filter(|key| bytes.contains(&key.len()));
    match (keys.next(), keys.next()) {
        (Some(key), None) => Ok(key),
        (Some(_), Some(_)) => invalid(
            "the key could be base32 or hexadecimal; add the prefix 0x for hexadecimal or the \
             suffix = for base32",
        ),
        (None, _) => match length {
            Some(length) => invalid(&format!(
                "the key must be {KEY_BYTES_MIN} to {KEY_BYTES_MAX} bytes long, but is {length} \
                 bytes"
            )),
            None => invalid("the key is neither base32 nor hexadecimal"),
        },
    }
}

impl DeviceSpec {
    /// If the key is a whole `otpauth://` URI, as authenticator apps export it, takes the
    /// parameters from the URI.
    ///
    /// # Errors
    /// When the URI is for another kind of token, or has a parameter with a malformed value.
    pub fn resolved(mut self) -> Result<Self, InvalidRequest> {
        let Some(uri) = self.key.as_deref().map(str::trim) else { return Ok(self) };
        let is_uri =
            uri.get(..URI_SCHEME.len()).is_some_and(|it| it.eq_ignore_ascii_case(URI_SCHEME));
        if !is_uri {
            return Ok(self);
        }
        let uri = Zeroizing::new(uri.to_owned());
        let invalid = |what: &str| InvalidRequest::new(format!("the otpauth:// URI {what}"));
        let rest = uri.get(URI_SCHEME.len()..).unwrap_or_default();
        let (path, query) =
            rest.split_once('?').ok_or_else(|| invalid("does not contain a secret key"))?;
        let kind = match path.split('/').next().unwrap_or_default().to_ascii_lowercase().as_str() {
            "totp" => DeviceKind::Totp,
            "hotp" => DeviceKind::Hotp,
            _ => return Err(invalid("must be of type totp or hotp")),
        };
        if kind != self.kind {
            return Err(invalid("does not match the token type"));
        }
        self.key = None;
        for (name, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
            let malformed = || invalid(&format!("has an invalid {name} parameter"));
            match name.to_ascii_lowercase().as_str() {
                "secret" => self.key = Some(format!("{value}=")),
                "algorithm" => self.algorithm = read_algorithm(value).ok_or_else(malformed)?,
                "digits" => self.digits = value.parse().map_err(|_| malformed())?,
                "period" => self.period_seconds = value.parse().map_err(|_| malformed())?,
                "counter" => self.counter = value.parse().map_err(|_| malformed())?,
                _ => {}
            }
        }
        if self.key.is_some() { Ok(self) } else { Err(invalid("does not contain a secret key")) }
    }
}

/// The hash function by any of its usual names: `SHA-1`, `HMAC-SHA1`, `HmacSHA1`.
pub fn read_algorithm(name: &str) -> Option<Algorithm> {
    let name = name.to_ascii_lowercase().replace(['-', '_', ' '], "");
    match name.strip_prefix("hmac").unwrap_or(&name) {
        "sha1" => Some(Algorithm::Sha1),
        "sha256" => Some(Algorithm::Sha256),
        "sha512" => Some(Algorithm::Sha512),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_read_as_people_copy_them() {
        let key = parse_key("gezd gnbv-gy3t qojq GEZDGNBVGY3TQOJQ").expect("base32");
        assert_eq!(**key, *b"12345678901234567890");
        for text in ["", "GEZDGNBV", "GEZDGNBVGY3TQOJQ1", "not base 32 at all, really!"] {
            assert!(parse_key(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_key_that_may_be_read_in_two_ways_is_not_guessed() {
        let digits = "3132333435363738393031323334353637383930";
        assert_eq!(**parse_key(digits).expect("hexadecimal"), *b"12345678901234567890");
        let either = "ABCDEF2345ABCDEF2345ABCDEF234567";
        let error = parse_key(either).expect_err("either").to_string();
        assert!(error.starts_with("the key could be base32 or hexadecimal"), "{error}");
        let [hexadecimal, base32] = [format!("0x{either}"), format!("{either}=")]
            .map(|key| parse_key(&key).expect("told").to_vec());
        assert_eq!((hexadecimal.len(), base32.len()), (16, 20));
    }

    #[test]
    fn a_whole_uri_is_as_good_as_its_key() {
        let spec = |key: &str| DeviceSpec {
            key: Some(key.to_owned()),
            ..DeviceSpec::new(DeviceKind::Totp)
        };
        let uri = "otpauth://totp/Acme:jo?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ%3D&issuer=Acme&algorithm=SHA256&digits=8&period=60";
        let read = spec(uri).resolved().expect("reads");
        assert_eq!((read.algorithm, read.digits, read.period_seconds), (Algorithm::Sha256, 8, 60));
        let key = parse_key(read.key.as_deref().expect("a key")).expect("base32");
        assert_eq!(**key, *b"12345678901234567890");
        for uri in
            ["otpauth://hotp/jo?secret=GEZD", "otpauth://totp/jo", "otpauth://totp/jo?digits=8"]
        {
            assert!(spec(uri).resolved().is_err(), "{uri}");
        }
    }
}
