//! The additional attributes that an administrator has picked, as texts for applications.
//!
//! LDAP does not mark a value as binary, and 16 random bytes can be valid UTF-8. So the attribute's name
//! decides how a value is written, and the value never does.

use data_encoding::BASE64;
use ldap3::SearchEntry;
use watchword_core::sync::SyncedAttribute;
use watchword_core::user::attribute::{Attribute, AttributeError};

/// Behind a name, it asks for base64. The server never sees it: most allow this option (RFC 4522) only for
/// certificates.
const BINARY_OPTION: &str = ";binary";
/// The attributes that hold security identifiers.
const SIDS: &[&str] = &[
    "objectSid",
    "sIDHistory",
    "securityIdentifier",
    "mS-DS-CreatorSID",
    "msExchMasterAccountSid",
    "msRTCSIP-OriginatorSid",
];
/// Other binary attributes that need no [`BINARY_OPTION`].
const BINARY: &[&str] = &[
    "objectGUID",
    "mS-DS-ConsistencyGuid",
    "msDS-CloudAnchor",
    "msExchMailboxGuid",
    "msExchArchiveGUID",
    "logonHours",
    "GUID",
];
/// Parts of the names of attributes that hold passwords, their hashes, or keys.
const SECRET_PARTS: &[&str] = &[
    "password",
    "passwd",
    "pwd",
    "secret",
    "credential",
    "nthash",
    "mslaps",
    "msfve",
    "trustauth",
    "principalkey",
    "privatekey",
    "masterkey",
    "otpkey",
    "krbmkey",
    "krb5key",
    "krbextradata",
    "pkcs12",
];
/// Attributes that only look like those.
const NOT_SECRET: &[&str] = &["secretary", "pwdLastSet", "pwdChangedTime"];

/// Why an LDAP attribute cannot become a user attribute.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum UserAttributeError {
    /// It is no name. Servers answer an OID with a name, under which nobody would look.
    #[error("{0:?} is not an LDAP attribute name; enter a name such as department")]
    Name(String),
    /// It would reach applications, the audit log and every help desk.
    #[error("{0} may contain a password or a key, so it cannot be synced; use another attribute")]
    Secret(String),
}

/// Checks an LDAP attribute that an administrator has picked.
///
/// # Errors
/// When it must not be read.
pub fn check_user_attribute(from: &str) -> Result<(), UserAttributeError> {
    let is_name = from.starts_with(|first: char| first.is_ascii_alphabetic())
        && from.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-;_".contains(&byte));
    if !is_name {
        return Err(UserAttributeError::Name(from.to_owned()));
    }
    let letters = from.to_ascii_lowercase().replace(['-', '_'], "");
    if SECRET_PARTS.iter().any(|part| letters.contains(part)) && !is_among(NOT_SECRET, from) {
        return Err(UserAttributeError::Secret(from.to_owned()));
    }
    Ok(())
}

/// The name by which the server knows the attribute `from`.
pub(super) fn requested(from: &str) -> &str {
    let split = from.split_at_checked(from.len().saturating_sub(BINARY_OPTION.len()));
    split.filter(|(_, end)| end.eq_ignore_ascii_case(BINARY_OPTION)).map_or(from, |(name, _)| name)
}

/// All values of one attribute. They are sorted, because a server may send them in any order (RFC 4511
/// section 4.1.7). The error is a remark for the list of problems.
pub(super) fn read(
    entry: &SearchEntry,
    SyncedAttribute { name, from }: &SyncedAttribute,
) -> Result<Vec<Attribute>, String> {
    let wanted = requested(from);
    // A session fetches the remaining ranges only of texts. One range alone is far above the limit.
    let is_range = |key: &String| {
        key.split_once(";range=").is_some_and(|(of, _)| of.eq_ignore_ascii_case(wanted))
    };
    if entry.attrs.keys().chain(entry.bin_attrs.keys()).any(is_range) {
        return Err(AttributeError::TooMany((&**name).into()).to_string());
    }
    let is_wanted = |key: &str| requested(key).eq_ignore_ascii_case(wanted);
    let texts = entry.attrs.iter().filter(|(key, _)| is_wanted(key));
    let texts = texts.flat_map(|(_, values)| values.iter().map(String::as_bytes));
    let others = entry.bin_attrs.iter().filter(|(key, _)| is_wanted(key));
    let others = others.flat_map(|(_, values)| values.iter().map(Vec::as_slice));
    let values = texts.chain(others).map(|value| written(from, value));
    let mut values = values.collect::<Result<Vec<_>, _>>()?;
    values.sort_unstable();
    Ok(values.iter().map(|value| Attribute::new(name, value)).collect())
}

/// A value of the attribute `from` as a text.
fn written(from: &str, value: &[u8]) -> Result<String, String> {
    if is_among(SIDS, from) {
        return sid(value).ok_or_else(|| format!("{from} is not a valid security identifier"));
    }
    if is_among(BINARY, from) || requested(from) != from {
        return Ok(BASE64.encode(value));
    }
    let text = str::from_utf8(value).map_err(|_| {
        format!("{from} is binary; to sync it in base64, map it as {from}{BINARY_OPTION}")
    })?;
    Ok(text.trim().to_owned())
}

/// Writes a security identifier (MS-DTYP sections 2.4.2.1 and 2.4.2.2).
fn sid(bytes: &[u8]) -> Option<String> {
    let (&[revision, count, a, b, c, d, e, f], rest) = bytes.split_first_chunk::<8>()?;
    let (parts, surplus) = rest.as_chunks::<4>();
    if revision != 1 || parts.len() != usize::from(count) || !surplus.is_empty() {
        return None;
    }
    let authority = u64::from_be_bytes([0, 0, a, b, c, d, e, f]);
    let authority =
        if authority >> 32 == 0 { authority.to_string() } else { format!("0x{authority:012X}") };
    let parts = parts.iter().map(|part| u32::from_le_bytes(*part).to_string());
    Some(["S-1".to_owned(), authority].into_iter().chain(parts).collect::<Vec<_>>().join("-"))
}

fn is_among(names: &[&str], name: &str) -> bool {
    names.iter().any(|one| one.eq_ignore_ascii_case(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What comes of `values` that the server sends under `key`, sorted into the maps as the library does.
    fn values(from: &str, key: &str, values: &[&[u8]]) -> Result<String, String> {
        let mut entry = SearchEntry { dn: String::new(), attrs: [].into(), bin_attrs: [].into() };
        let raw: Vec<_> = values.iter().map(|value| value.to_vec()).collect();
        if let Ok(texts) = raw.iter().cloned().map(String::from_utf8).collect() {
            entry.attrs.insert(key.to_owned(), texts);
        } else {
            entry.bin_attrs.insert(key.to_owned(), raw);
        }
        let all = read(&entry, &SyncedAttribute { name: "it".into(), from: from.into() })?;
        Ok(all.iter().map(|one| one.value.as_str()).collect::<Vec<_>>().join("|"))
    }

    #[test]
    fn the_name_decides_how_a_value_is_written_and_the_order_never_does() {
        const GUID: &str = "mS-DS-ConsistencyGuid";
        let administrators = b"\x01\x02\0\0\0\0\0\x05\x20\0\0\0\x20\x02\0\0";
        for (from, key, sent, expected) in [
            ("OU", "ou", &[&b"Sales "[..], &b"Legal"[..]][..], "Legal|Sales"),
            ("ou", "sn", &[&b"Doe"[..]][..], ""),
            ("objectsid", "objectSid", &[&administrators[..]][..], "S-1-5-32-544"),
            (GUID, GUID, &[&b"0123456789abcdef"[..]][..], "MDEyMzQ1Njc4OWFiY2RlZg=="),
            (GUID, GUID, &[&[0xff_u8; 16][..]][..], "/////////////////////w=="),
            ("badge;Binary", "badge", &[&b"abc"[..]][..], "YWJj"),
        ] {
            assert_eq!(values(from, key, sent).as_deref(), Ok(expected), "{from}");
        }
    }

    #[test]
    fn what_cannot_be_written_whole_is_a_problem() {
        for (from, key, sent, says) in [
            ("badge", "badge", &b"\xff"[..], "map it as badge;binary"),
            ("objectSid", "objectSid", &b"\x01\x02\0\0\0\0\0\x05\x20\0\0\0"[..], "not a valid"),
            ("badge;binary", "badge;range=0-1499", &b"\xff"[..], "too many values"),
        ] {
            let problem = values(from, key, &[sent]).expect_err(from);
            assert!(problem.contains(says), "{problem}");
        }
    }

    #[test]
    fn passwords_and_keys_cannot_be_picked_in_any_spelling() {
        let secret = "userPassword USERPASSWORD;binary unicodePwd sambaNTPassword ipaNTHash \
                      krbPrincipalKey ms-Mcs-AdmPwd msLAPS-EncryptedPassword ntPwdHistory \
                      supplementalCredentials ipatokenOTPkey 2.5.4.35 *";
        for name in secret.split(' ') {
            assert!(check_user_attribute(name).is_err(), "{name}");
        }
        for name in ["department", "secretary", "mS-DS-ConsistencyGuid", "sn;lang-ja"] {
            assert_eq!(check_user_attribute(name), Ok(()));
        }
    }
}
