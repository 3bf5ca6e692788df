//! Format 6: the fingerprints of secrets, and the records of configuration files.

use std::sync::Arc;

use crate::command::{
    AppliedRecord, Command, FingerprintedSecret, NoteFingerprints, Refusal, Transaction, UseKey,
};
use crate::data_key::Secret;
use crate::fingerprint::{FormerToken, SecretFingerprint};
use crate::format::layout::{additions, layouts};
use crate::sealed::Sealed;
use crate::user::import::UsedUp;

additions! { V6:
    enum Command {
        320 => NoteFingerprints(NoteFingerprints),
    }
    enum Refusal {
        320 => TokenKeyTaken,
        321 => TokenKeyRevoked,
        322 => ApiKeyRevoked,
        323 => ClientSecretRevoked,
    }
    struct UseKey {
        fingerprint_key: Option<Sealed>,
    }
    struct Transaction {
        records: Vec<([u8; 16], AppliedRecord)>,
        revision: Option<u64>,
    }
}

layouts! { V6:
    struct SecretFingerprint([u8; 16])
    struct FormerToken {
        used: UsedUp,
        is_revoked: bool,
    }
    struct NoteFingerprints {
        items: Vec<FingerprintedSecret>,
        completes: Option<u64>,
    }
    struct FingerprintedSecret {
        secret: Secret,
        seal: Sealed,
        fingerprint: SecretFingerprint,
    }
    struct AppliedRecord {
        values: Arc<[[u8; 8]]>,
        versions: Arc<[[u8; 8]]>,
    }
}
