//! The cluster's data key: seals secrets before they enter the log, and opens them.
//!
//! Log, snapshot, backup and wire contain only sealed secrets. On disk the data key itself is
//! wrapped: by a key from a file or from systemd, by a passphrase, or within a PKCS#11 token. It is
//! in the clear only in the memory of this process. While an administrator replaces it, there are
//! two data keys, and each seal names its key.

pub mod certificate;
pub mod config;
mod data_key;
mod fingerprint_key;
pub mod identity;
pub mod jwt;
mod keyring_file;
mod passphrase;
mod pkcs11;
pub mod pki;
mod private_file;
pub mod proof_of_possession;
mod recovery_key;
mod request_key;
mod reseal;
mod sealing;
mod secret_file;
pub mod signing;
mod systemd_credential;
pub mod tls;
mod wrapping;

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use arc_swap::ArcSwap;
use watchword_core::data_key::DataKeys as InForce;
use watchword_core::id::{
    ChallengeId, ClientId, ClusterId, DeviceId, DirectoryId, ProviderId, RequestId, SigningKeyId,
    UserId,
};
use watchword_core::sealed::{KeyId, Sealed};
use zeroize::Zeroizing;

pub use data_key::DataKey;
use data_key::{DataKeys, KEYS_MAX};
pub use fingerprint_key::FingerprintKey;
use keyring_file::KeyringFile;
pub use passphrase::PassphraseKey;
pub use pkcs11::Pkcs11Error;
pub use private_file::{create_private, is_private, read_private, remove_private, replace_private};
pub use recovery_key::RecoveryKey;
pub use request_key::RequestKey;
pub use reseal::ResealError;
pub use sealing::SEAL_OVERHEAD_BYTES;
pub use secret_file::SecretFile;

use watchword_base::random::RandomError;

/// The owner of a sealed secret. It is part of the seal's key, so that a secret that was moved to
/// another record does not open.
#[derive(Clone, Copy, Debug)]
pub enum Owner {
    /// The password hash of a user.
    UserPassword(UserId),
    /// The NT hash of a user's password.
    UserNtHash(UserId),
    /// The hash of a user's directory password, for an emergency.
    StoredPassword(UserId),
    /// The key of a device.
    DeviceKey(DeviceId),
    /// The shared secret of a client.
    ClientSecret(ClientId),
    /// A [`RequestKey`], and an answer under such a key.
    Requests,
    /// The [`FingerprintKey`].
    FingerprintKey,
    /// A challenge issued to a client.
    Challenge(ClientId),
    /// The data key itself, under the wrapping key.
    DataKey,
    /// The private key of a cluster's authority.
    AuthorityKey(ClusterId),
    /// The private key of a node's certificate.
    NodeKey(ClusterId),
    /// A part of a backup, by its place in it.
    BackupPart([u8; 16]),
    /// The passphrase of scheduled backups.
    BackupPassphrase,
    /// The secret for asking a directory.
    DirectorySecret(DirectoryId),
    /// A directory's reply that the state keeps for a request.
    Reply(RequestId),
    /// An expired password of a user, which the sign-in carries until the user has chosen another.
    ExpiredPassword(UserId),
    /// The hash of a user's PIN.
    UserPin(UserId),
    /// The password for a provider.
    ProviderPassword(ProviderId),
    /// The state of a call about this challenge.
    Call(ChallengeId),
    /// A transaction of a plug-in.
    Transaction(ClientId),
    /// An entry, or a piece of a snapshot, that a witness stores; by its place in the log.
    Witnessed([u8; 16]),
    /// The private key of the cluster's certificate for HTTPS.
    HttpsKey,
    /// The private key of the account at an ACME authority.
    AcmeAccountKey,
    /// A private key that signs for web applications.
    SigningKey(SigningKeyId),
    /// What a browser or a web application carries between two steps, by a digest of its purpose.
    Web([u8; 16]),
    /// A part of the file in which a node keeps a job.
    Job,
}

impl Owner {
    fn additional_data(self) -> [u8; 17] {
        let (kind, id) = match self {
            Self::UserPassword(UserId(id)) => (1, id),
            Self::DeviceKey(DeviceId(id)) => (2, id),
            Self::ClientSecret(ClientId(id)) => (3, id),
            Self::Challenge(ClientId(id)) => (4, id),
            Self::DataKey => (5, [0; 16]),
            Self::FingerprintKey => (120, [0; 16]),
            Self::Requests => (20, [0; 16]),
            Self::AuthorityKey(ClusterId(id)) => (6, id),
            Self::NodeKey(ClusterId(id)) => (7, id),
            Self::BackupPart(id) => (8, id),
            Self::BackupPassphrase => (160, [0; 16]),
            Self::DirectorySecret(DirectoryId(id)) => (9, id),
            Self::Reply(RequestId(id)) => (10, id),
            Self::UserNtHash(UserId(id)) => (11, id),
            Self::UserPin(UserId(id)) => (12, id),
            Self::StoredPassword(UserId(id)) => (170, id),
            Self::ExpiredPassword(UserId(id)) => (109, id),
            Self::ProviderPassword(ProviderId(id)) => (13, id),
            Self::Call(ChallengeId(id)) => (14, id),
            Self::Transaction(ClientId(id)) => (21, id),
            Self::Witnessed(place) => (22, place),
            Self::HttpsKey => (60, [0; 16]),
            Self::AcmeAccountKey => (61, [0; 16]),
            Self::SigningKey(SigningKeyId(id)) => (62, id),
            Self::Web(purpose) => (63, purpose),
            Self::Job => (64, [0; 16]),
        };
        let mut data = [kind; 17];
        if let Some((_, rest)) = data.split_first_mut() {
            rest.copy_from_slice(&id);
        }
        data
    }
}

/// Why a key could not be made, read or used.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The random number generator failed.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// The ciphertext is damaged, under another key, or another record's.
    #[error("cannot decrypt a secret: it is damaged or was encrypted with a different key")]
    DoesNotOpen,
    /// Sealing failed.
    #[error("cannot encrypt a secret")]
    Seal,
    /// A signing key is missing, or cannot be made or used.
    #[error("no usable signing key found")]
    Sign,
    /// A file could not be read or written.
    #[error("cannot access {path}")]
    File {
        /// The file.
        path: PathBuf,
        /// The reason.
        source: std::io::Error,
    },
    /// Others than the owner may read a key file.
    #[error("{path} is readable by other users (mode {mode:03o}); run: chmod 600 {path}")]
    Exposed {
        /// The file.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// A key file does not hold a key.
    #[error("{0} must contain 64 hexadecimal digits")]
    KeyFileMalformed(PathBuf),
    /// A file with a secret is in a code page, or is not text.
    #[error("{0} is not valid UTF-8; save it as UTF-8")]
    SecretEncoding(PathBuf),
    /// A passphrase file is empty.
    #[error("no passphrase found in {0}")]
    PassphraseEmpty(PathBuf),
    /// The bytes are no data key.
    #[error("the data encryption key is malformed")]
    DataKeyMalformed,
    /// The cluster uses a key that this node never got.
    #[error("this node does not have the cluster's data encryption key {0}")]
    NotHeld(KeyId),
    /// Two keys with one id could not be told apart.
    #[error("data encryption key ID {0} is already in use; try again")]
    KeyIdTaken(KeyId),
    /// Too many attempts to replace the data key were cut off.
    #[error("the keyring is full (maximum {KEYS_MAX} data encryption keys)")]
    TooManyKeys,
    /// The keyring file is not one.
    #[error("{0} is damaged or from a newer release")]
    KeyringMalformed(PathBuf),
    /// The wrapped data key does not open.
    #[error("cannot decrypt {0} with the configured key or passphrase")]
    WrongKey(PathBuf),
    /// The data key is wrapped in another way than the node's file says.
    #[error(
        "the data encryption key is wrapped by {wrapped_by}, but [key] in the configuration \
         file specifies {configured}; if you changed [key], run: watchword rekey --wrap \
         --old-config FILE"
    )]
    WrappedOtherwise {
        /// The wrapping according to the keyring.
        wrapped_by: &'static str,
        /// The wrapping according to the node's configuration.
        configured: String,
    },
    /// The file is there already.
    #[error("{0} already exists")]
    Exists(PathBuf),
    /// systemd gives this process no credentials.
    #[error(
        "[key] systemd_credential: CREDENTIALS_DIRECTORY is not set; run this command in a \
         systemd unit with LoadCredentialEncrypted={0}:FILE"
    )]
    NoCredentials(String),
    /// This process gets credentials, but not this one.
    #[error(
        "[key] systemd_credential: {path} not found; the unit requires \
         LoadCredentialEncrypted={name}:FILE"
    )]
    CredentialAbsent {
        /// Its name.
        name: String,
        /// The expected path.
        path: PathBuf,
    },
    /// All users of the host can read a credential.
    #[error(
        "[key] systemd_credential: {path} is world-readable (mode {mode:03o}); use \
         LoadCredentialEncrypted= to create the file"
    )]
    CredentialExposed {
        /// The file.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// A PKCS#11 token does not do what it should.
    #[error(transparent)]
    Pkcs11(#[from] Pkcs11Error),
}

/// The data keys that this node holds.
pub struct Keyring {
    held: ArcSwap<HeldKeys>,
    /// The file that holds them, wrapped. Locked while the held keys change.
    file: Mutex<KeyringFile>,
}

#[derive(Clone)]
struct HeldKeys {
    /// The keys in the file.
    keys: DataKeys,
    /// Keys that the file no longer holds. They still open short-lived seals, such as challenges,
    /// until this process ends.
    retired: Vec<Arc<DataKey>>,
}

impl fmt::Debug for Keyring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Keyring(..)")
    }
}

impl Keyring {
    fn new(keys: DataKeys, file: KeyringFile) -> Self {
        let held = HeldKeys { keys, retired: Vec::new() };
        Self { held: ArcSwap::from_pointee(held), file: Mutex::new(file) }
    }

    /// Seals `secret` for `owner` under the current key.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn seal(&self, owner: Owner, secret: &[u8]) -> Result<Sealed, KeyError> {
        self.held.load().keys.current.sealing.seal(owner, secret)
    }

    /// Seals under the key that is `in_force`, even if this keyring has not followed it yet. An old
    /// state does not bring an earlier key back. This never waits for the file.
    ///
    /// # Errors
    /// [`KeyError::NotHeld`], or as [`Keyring::seal`].
    pub fn seal_under(
        &self,
        in_force: &InForce,
        owner: Owner,
        secret: &[u8],
    ) -> Result<Sealed, KeyError> {
        let held = self.held.load();
        let key = match in_force.current {
            Some(id) if in_force.generation >= held.keys.current.generation() => {
                held.get(id).ok_or(KeyError::NotHeld(id))?
            }
            Some(_) | None => &held.keys.current,
        };
        key.sealing.seal(owner, secret)
    }

    /// Opens what was sealed for `owner`.
    ///
    /// # Errors
    /// [`KeyError::DoesNotOpen`].
    pub fn open(&self, owner: Owner, sealed: &Sealed) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        self.open_bytes(owner, sealed.as_bytes())
    }

    /// Opens bytes that claim to be sealed for `owner`; they may come from anywhere.
    ///
    /// # Errors
    /// [`KeyError::DoesNotOpen`].
    pub fn open_bytes(&self, owner: Owner, sealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        let (id, _) = KeyId::split(sealed).ok_or(KeyError::DoesNotOpen)?;
        let held = self.held.load();
        held.get(id).ok_or(KeyError::DoesNotOpen)?.sealing.open(owner, sealed)
    }

    /// A digest of `parts`, in order, that only nodes can make: another for each `purpose`, and
    /// under another data key.
    ///
    /// # Errors
    /// Never with a key of the right length.
    pub fn digest(&self, purpose: &str, parts: &[&[u8]]) -> Result<[u8; 32], KeyError> {
        self.current().sealing.digest(purpose, parts).ok_or(KeyError::Seal)
    }

    /// Returns the same digest in 16 bytes. Use it only where nobody gains anything from another
    /// text with the same digest.
    ///
    /// # Errors
    /// As [`Keyring::digest`].
    pub fn short_digest(&self, purpose: &str, parts: &[&[u8]]) -> Result<[u8; 16], KeyError> {
        let digest = self.digest(purpose, parts)?;
        Ok(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default()))
    }

    /// The key that seals.
    pub fn current(&self) -> Arc<DataKey> {
        self.held.load().keys.current.clone()
    }

    /// Ids of the keys that the file holds.
    pub fn ids(&self) -> Vec<KeyId> {
        self.held.load().keys.all.iter().map(|key| key.id()).collect()
    }

    /// From now on, seals under the current key. An old state does not bring an earlier key back.
    ///
    /// # Errors
    /// [`KeyError::NotHeld`]. Then the earlier key stays the current one.
    pub fn follow(&self, in_force: &InForce) -> Result<(), KeyError> {
        let current = self.current();
        let Some(id) = in_force.current.filter(|id| *id != current.id()) else { return Ok(()) };
        if in_force.generation < current.generation() {
            return Ok(());
        }
        let _alone = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let mut held = HeldKeys::clone(&self.held.load());
        held.keys.current = held.keys.get(id).ok_or(KeyError::NotHeld(id))?.clone();
        self.held.store(Arc::new(held));
        Ok(())
    }

    /// Keeps `key` beside the others, wrapped in the same way. It is on disk when this returns.
    ///
    /// # Errors
    /// When it cannot be written, or there are too many.
    pub fn hold(&self, key: DataKey) -> Result<(), KeyError> {
        let file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let mut held = HeldKeys::clone(&self.held.load());
        match held.get(key.id()) {
            Some(other) if other.as_bytes() == key.as_bytes() => return Ok(()),
            Some(other) => return Err(KeyError::KeyIdTaken(other.id())),
            None if held.keys.all.len() >= KEYS_MAX => return Err(KeyError::TooManyKeys),
            None => held.keys.all.push(Arc::new(key)),
        }
        file.replace(&held.keys)?;
        self.held.store(Arc::new(held));
        Ok(())
    }

    /// Whether the file holds keys that nobody needs any more.
    pub fn has_retired(&self, in_force: &InForce) -> bool {
        let held = self.held.load();
        in_force.is_settled && held.keys.all.iter().any(|key| is_over(key, in_force))
    }

    /// Takes the keys that nobody needs any more out of the file, durably.
    ///
    /// # Errors
    /// When the current key is missing, or the file cannot be written; then nothing changes.
    pub fn retire(&self, in_force: &InForce) -> Result<(), KeyError> {
        self.follow(in_force)?;
        let file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let mut held = HeldKeys::clone(&self.held.load());
        let keys = std::mem::take(&mut held.keys.all);
        let (over, needed) = keys.into_iter().partition(|key| is_over(key, in_force));
        held.keys.all = needed;
        held.retired.extend::<Vec<_>>(over);
        file.replace(&held.keys)?;
        self.held.store(Arc::new(held));
        Ok(())
    }

    /// Returns the keys that a state with `in_force` needs, for a node that was admitted or for a
    /// backup. They must leave this process only through a connection between nodes, or encrypted.
    ///
    /// # Errors
    /// [`KeyError::NotHeld`].
    pub fn export(&self, in_force: &InForce) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        let held = self.held.load();
        let current = match in_force.current {
            Some(id) => held.get(id).ok_or(KeyError::NotHeld(id))?,
            None => &held.keys.current,
        };
        // The state may still need keys that were retired since.
        Ok(needed(current, held.keys.all.iter().chain(&held.retired), in_force).encode())
    }

    /// The same from all keys in earlier `exports`, for a state that was restored.
    ///
    /// # Errors
    /// [`KeyError::NotHeld`], or as [`Keyring::holds`].
    pub fn export_from(
        exports: &[Zeroizing<Vec<u8>>],
        in_force: &InForce,
    ) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        let mut all: Vec<Arc<DataKey>> = Vec::new();
        for export in exports {
            let DataKeys { current, all: keys } = DataKeys::decode(export)?;
            for key in [current].into_iter().chain(keys) {
                if all.iter().all(|known| known.id() != key.id()) {
                    all.push(key);
                }
            }
        }
        let current = match in_force.current {
            Some(id) => all.iter().find(|key| key.id() == id).ok_or(KeyError::NotHeld(id))?,
            None => all.first().ok_or(KeyError::DataKeyMalformed)?,
        };
        Ok(needed(current, all.iter(), in_force).encode())
    }

    /// Opens what was sealed for `owner` under one of the `exported` keys, without a keyring file.
    ///
    /// # Errors
    /// [`KeyError::DoesNotOpen`], or as [`Keyring::holds`].
    pub fn open_with_exported(
        exported: &[u8],
        owner: Owner,
        sealed: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>, KeyError> {
        let keys = DataKeys::decode(exported)?;
        let key = sealed.key().and_then(|id| keys.get(id)).ok_or(KeyError::DoesNotOpen)?;
        key.sealing.open(owner, sealed.as_bytes())
    }

    /// Whether all keys in `exported` are held.
    ///
    /// # Errors
    /// When `exported` is not what [`Keyring::export`] gives.
    pub fn holds(&self, exported: &[u8]) -> Result<bool, KeyError> {
        let (held, keys) = (self.held.load(), DataKeys::decode(exported)?);
        let is_held = |key: &Arc<DataKey>| {
            held.get(key.id()).is_some_and(|other| other.as_bytes() == key.as_bytes())
        };
        Ok(keys.all.iter().all(is_held))
    }
}

impl HeldKeys {
    fn get(&self, id: KeyId) -> Option<&Arc<DataKey>> {
        self.keys.get(id).or_else(|| self.retired.iter().find(|key| key.id() == id))
    }
}

/// `current`, and those of `keys` under which a state with `in_force` may still have secrets.
fn needed<'a>(
    current: &'a Arc<DataKey>,
    keys: impl Iterator<Item = &'a Arc<DataKey>>,
    in_force: &InForce,
) -> DataKeys {
    let earlier = keys.filter(|key| {
        !in_force.is_settled && key.generation() <= in_force.generation && key.id() != current.id()
    });
    let all = [current].into_iter().chain(earlier).take(KEYS_MAX).cloned().collect();
    DataKeys { current: current.clone(), all }
}

/// Whether `key` is no longer needed once everything is sealed under the current key. A key of a
/// later generation may soon be the current one, so it is kept.
fn is_over(key: &DataKey, in_force: &InForce) -> bool {
    let is_current = in_force.current.is_none_or(|current| current == key.id());
    !is_current && key.generation() <= in_force.generation
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::KeySource;

    /// A keyring with a first key, and its directory.
    fn keyring() -> (Keyring, tempfile::TempDir, KeySource) {
        let dir = tempfile::tempdir().expect("temporary directory");
        let source = KeySource::File(dir.path().join("key"));
        (Keyring::create(dir.path(), &source).expect("creates"), dir, source)
    }

    fn in_force(key: KeyId, generation: u64, is_settled: bool) -> InForce {
        InForce { current: Some(key), generation, is_settled, revision: 0 }
    }

    #[test]
    fn a_secret_opens_only_for_its_owner_and_undamaged() {
        let (keys, _dir, _) = keyring();
        let owner = Owner::DeviceKey(DeviceId([1; 16]));
        let sealed = keys.seal(owner, b"secret").expect("seals");
        assert_eq!(**keys.open(owner, &sealed).expect("opens"), *b"secret");
        for other in [
            Owner::DeviceKey(DeviceId([2; 16])),
            Owner::UserPassword(UserId([1; 16])),
            Owner::UserNtHash(UserId([1; 16])),
            Owner::ClientSecret(ClientId([1; 16])),
        ] {
            assert!(keys.open(other, &sealed).is_err(), "{other:?}");
        }
        for position in 0..sealed.as_bytes().len() {
            let mut damaged = sealed.as_bytes().to_vec();
            damaged[position] ^= 1;
            assert!(keys.open_bytes(owner, &damaged).is_err(), "byte {position}");
        }
        for length in 0..sealed.as_bytes().len() {
            assert!(keys.open_bytes(owner, &sealed.as_bytes()[..length]).is_err());
        }
    }

    #[test]
    fn the_same_secret_is_sealed_differently_each_time() {
        let (keys, _dir, _) = keyring();
        let seal = || keys.seal(Owner::DataKey, b"secret").expect("seals");
        assert_ne!(seal(), seal());
    }

    #[test]
    fn a_key_is_held_before_it_is_used_and_the_one_before_opens_until_the_process_ends() {
        let (keys, dir, source) = keyring();
        let load = || Keyring::load(dir.path(), &source).expect("opens");
        let first = keys.current().id();
        let old = keys.seal(Owner::DataKey, b"old").expect("seals");
        let next = DataKey::generate(1).expect("a key");
        let second = next.id();
        let unheld = keys.follow(&in_force(second, 1, false));
        assert!(matches!(unheld, Err(KeyError::NotHeld(id)) if id == second));
        let again = DataKey::decode(&next.encode()).expect("a key");
        keys.hold(next).expect("written");
        keys.hold(again).expect("held already");
        assert_eq!(load().ids(), [first, second]);
        assert_eq!(keys.current().id(), first, "not in force yet");
        assert!(!keys.has_retired(&in_force(first, 0, true)), "it is about to follow");

        keys.follow(&in_force(second, 1, false)).expect("held");
        keys.follow(&in_force(first, 0, true)).expect("a state that is old");
        assert_eq!(keys.current().id(), second);
        let new = keys.seal(Owner::DataKey, b"new").expect("seals");
        assert_eq!((old.key(), new.key()), (Some(first), Some(second)));
        assert!(!keys.has_retired(&in_force(second, 1, false)));
        let settled = in_force(second, 1, true);
        assert!(keys.has_retired(&settled));
        keys.retire(&settled).expect("written");
        assert!(!keys.has_retired(&settled));
        assert!(keys.open(Owner::DataKey, &old).is_ok() && keys.open(Owner::DataKey, &new).is_ok());
        let restarted = load();
        assert_eq!((restarted.current().id(), restarted.ids()), (second, vec![second]));
        assert!(restarted.open(Owner::DataKey, &old).is_err());
        assert_eq!(**restarted.open(Owner::DataKey, &new).expect("opens"), *b"new");
    }

    #[test]
    fn the_later_of_the_states_key_and_the_keyrings_seals_for_a_witness() {
        let (keys, _dir, _) = keyring();
        let next = DataKey::generate(1).expect("a key");
        let (old, new) = (in_force(keys.current().id(), 0, true), in_force(next.id(), 1, false));
        let under = |state| keys.seal_under(state, Owner::Witnessed([1; 16]), b"entry");
        assert!(matches!(under(&new), Err(KeyError::NotHeld(_))));
        keys.hold(next).expect("written");
        assert_eq!(under(&old).expect("seals").key(), old.current);
        let sealed = under(&new).expect("seals");
        assert_eq!(sealed.key(), new.current);
        assert!(keys.open(Owner::Witnessed([1; 16]), &sealed).is_ok());
        assert!(keys.open(Owner::Witnessed([2; 16]), &sealed).is_err());
        keys.follow(&new).expect("held");
        assert_eq!(under(&old).expect("seals").key(), new.current);
    }

    #[test]
    fn a_key_of_an_attempt_that_was_cut_off_goes_with_the_next_and_a_later_one_stays() {
        let (keys, _dir, _) = keyring();
        let [lost, used, later] = [1, 1, 2].map(|number| DataKey::generate(number).expect("a key"));
        let (current, next) = (used.id(), later.id());
        for key in [lost, used, later] {
            keys.hold(key).expect("written");
        }
        keys.retire(&in_force(current, 1, true)).expect("written");
        assert_eq!(keys.ids(), [current, next]);
    }

    #[test]
    fn what_is_exported_is_what_the_state_needs_also_when_it_was_retired_meanwhile() {
        let (keys, _dir, _) = keyring();
        let first = keys.current().id();
        let next = DataKey::generate(1).expect("a key");
        let second = next.id();
        keys.hold(next).expect("written");
        keys.hold(DataKey::generate(2).expect("a key")).expect("written");
        let ids = |in_force: &InForce| {
            let exported = keys.export(in_force).expect("held");
            assert!(keys.holds(&exported).expect("keys"));
            let keys = DataKeys::decode(&exported).expect("keys");
            (keys.current.id(), keys.all.iter().map(|key| key.id()).collect::<Vec<_>>())
        };
        assert_eq!(ids(&in_force(first, 0, true)), (first, vec![first]));
        let rotating = in_force(second, 1, false);
        assert_eq!(ids(&rotating), (second, vec![second, first]));
        keys.retire(&in_force(second, 1, true)).expect("written");
        assert_eq!(ids(&rotating), (second, vec![second, first]));
        assert_eq!(ids(&in_force(second, 1, true)), (second, vec![second]));
        let (other, _other_dir, _) = keyring();
        assert!(!other.holds(&keys.export(&rotating).expect("held")).expect("keys"));
        assert!(other.holds(b"garbage").is_err());
    }

    #[test]
    fn the_number_of_keys_has_a_bound() {
        let (keys, _dir, _) = keyring();
        for _ in 1..KEYS_MAX {
            keys.hold(DataKey::generate(1).expect("a key")).expect("written");
        }
        let one_more = keys.hold(DataKey::generate(1).expect("a key"));
        assert!(matches!(one_more, Err(KeyError::TooManyKeys)));
    }

    #[test]
    fn debug_shows_no_key() {
        let (keys, _dir, _) = keyring();
        assert_eq!(format!("{keys:?}"), "Keyring(..)");
    }
}
