//! What is known about passkeys, and the root certificates of the makers whose attestations are trusted.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::user::strength::{self, PasskeyModel};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Applications";
    service: Policies;

    /// List attestation roots.
    ListPasskeyRoots: GET "/passkey-roots" {
        audience: Needs(SeeClients),
        answer: Items<PasskeyRootView>,
    }

    /// Add the certificates in a file as attestation roots.
    AddPasskeyRoots: POST "/passkey-roots" {
        audience: Needs(EditAdministrators),
        influence: Everybody,
        body: Json<PasskeyRootUpload>,
        answer: Items<PasskeyRootView>,
    }

    /// Remove an attestation root.
    RemovePasskeyRoot: DELETE "/passkey-roots/{fingerprint}" {
        audience: Needs(EditAdministrators),
        influence: Everybody,
        path: { fingerprint: String },
        answer: NoContent,
    }

    /// List the models of attested passkeys, the most common first.
    ListPasskeyModels: GET "/passkey-models" {
        audience: Needs(SeeClients),
        answer: Items<PasskeyModelView>,
    }
}

/// A file with attestation roots.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeyRootUpload {
    /// A PEM or DER file, in base64. PEM may also be sent as it is.
    pub certificate: String,
}

/// An attestation root as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyRootView {
    /// The organisation and the common name in its subject.
    pub subject: String,
    /// Its SHA-256 digest, in hexadecimal.
    pub fingerprint: String,
    /// When it expires. It then attests no new passkeys.
    pub expires: String,
    /// How many passkeys are attested by it.
    pub passkeys: u64,
}

/// A model of which users have attested passkeys.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyModelView {
    /// Its AAGUID.
    pub model: String,
    /// The subjects of the roots that have attested it.
    pub attested_by: Vec<String>,
    /// How many attested passkeys are of this model.
    pub passkeys: u64,
}

/// What is known about a passkey. Only an attestation proves the model and the flags.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PasskeyView {
    /// The strictest rule that it meets: `any`, `device-bound` or `attested`.
    pub grade: PasskeyGrade,
    /// The AAGUID of its authenticator. Absent: it has named none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// Whether it may be copied to other devices (backup eligible). Absent: it was added before
    /// feature level 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub syncable: Option<bool>,
    /// Whether it had such a copy when it was added (backup state).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub synced: Option<bool>,
    /// Why its attestation failed when it was added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attestation_failure: Option<AttestationFailure>,
}

impl AttestationFailure {
    /// The reason in words.
    pub fn text(self) -> &'static str {
        match self {
            Self::Missing => "not attested: the browser sent no attestation certificate",
            Self::UnsupportedFormat => "not attested: the attestation format is not supported",
            Self::UnknownRoot => {
                "not attested: its maker's root was not among the attestation roots"
            }
            Self::Expired => {
                "not attested: the attestation certificate was expired or not yet valid"
            }
            Self::InvalidCertificate => "not attested: the attestation certificate is invalid",
            Self::InvalidSignature => "not attested: the attestation signature is invalid",
            Self::Other => "not attested",
        }
    }
}

impl PasskeyView {
    /// Its grade in words.
    pub fn grade_label(&self) -> &'static str {
        match self.grade {
            PasskeyGrade::Any if self.syncable.is_none() => "treated as synced",
            PasskeyGrade::Any => "synced",
            PasskeyGrade::DeviceBound => "device-bound",
            PasskeyGrade::Attested => "device-bound, attested",
        }
    }
}

state_words! {
    /// How much is known about where a passkey is. Each grade includes those before it.
    #[derive(Default)]
    PasskeyGrade {
        /// It may be synced.
        #[default]
        Any = "any",
        /// Its authenticator says that it cannot be copied.
        DeviceBound = "device-bound",
        /// A trusted maker has proved that.
        Attested = "attested",
    }

    /// Why an attestation proves nothing.
    AttestationFailure {
        /// The browser sent no certificate. The user may have declined.
        Missing = "missing",
        /// Its format is neither `packed` nor `fido-u2f`.
        UnsupportedFormat = "unsupported_format",
        /// Its certificate leads to no attestation root.
        UnknownRoot = "unknown_root",
        /// A certificate is outside its dates.
        Expired = "expired",
        /// A certificate does not meet the requirements of Web Authentication.
        InvalidCertificate = "invalid_certificate",
        /// The signature is wrong.
        InvalidSignature = "invalid_signature",
        /// A reason of a later release.
        #[serde(other)]
        Other = "other",
    }
}

impl PasskeyGrade {
    /// Whether a policy with this grade takes all passkeys.
    pub fn is_any(&self) -> bool {
        *self == Self::Any
    }
}

impl From<strength::PasskeyGrade> for PasskeyGrade {
    fn from(grade: strength::PasskeyGrade) -> Self {
        match grade {
            strength::PasskeyGrade::Any => Self::Any,
            strength::PasskeyGrade::DeviceBound => Self::DeviceBound,
            strength::PasskeyGrade::Attested => Self::Attested,
        }
    }
}

impl From<PasskeyGrade> for strength::PasskeyGrade {
    fn from(grade: PasskeyGrade) -> Self {
        match grade {
            PasskeyGrade::Any => Self::Any,
            PasskeyGrade::DeviceBound => Self::DeviceBound,
            PasskeyGrade::Attested => Self::Attested,
        }
    }
}

/// Reads an AAGUID, with or without hyphens. `None` also for all zeros, which name no model.
pub fn parse_aaguid(text: &str) -> Option<PasskeyModel> {
    let digits = text.trim().replace('-', "");
    let is_hex = digits.len() == 32 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    let number = u128::from_str_radix(&digits, 16).ok();
    number.filter(|number| is_hex && *number != 0).map(u128::to_be_bytes)
}

/// An AAGUID as makers write it.
pub fn aaguid_text(model: &PasskeyModel) -> String {
    let mut text = format!("{:032x}", u128::from_be_bytes(*model));
    for place in [8, 13, 18, 23] {
        text.insert(place, '-');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_aaguid_is_read_in_any_spelling_and_written_in_one() {
        let usual = "00112233-4455-6677-8899-aabbccddeeff";
        for text in [usual, " 00112233445566778899AABBCCDDEEFF "] {
            assert_eq!(parse_aaguid(text).as_ref().map(aaguid_text).as_deref(), Some(usual));
        }
        let signed = "+0112233445566778899aabbccddeeff";
        for text in ["", "key", &usual[1..], signed, &aaguid_text(&[0; 16])] {
            assert_eq!(parse_aaguid(text), None, "{text}");
        }
    }
}
