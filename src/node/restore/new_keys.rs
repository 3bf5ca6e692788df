//! Replaces the keys that a compromised host has given away, before a restored node writes its store.
//!
//! The cluster can replace only what it has made itself. It [marks](watchword_core::exposure) all other
//! secrets for the security check. The key of the fingerprints stays: it opens nothing, and with another one
//! a revoked secret could come back.

use watchword_base::{clock, random};
use watchword_core::access::actor::Actor;
use watchword_core::command::{
    Change, ChangeOrigin, ChangeSigningKey, KeyChange, NoteExposure, RetireKeys, UseKey,
};
use watchword_core::id::{RequestId, SigningKeyId};
use watchword_core::node::FOUNDER;
use watchword_core::sealed::KeyId;
use watchword_core::web::KeyPurpose;
use watchword_core::{Applied, Command, Entry, Refusal, State};
use watchword_keys::signing::{NewSigningKey, common_name};
use watchword_keys::{DataKey, KeyError, Keyring, Owner, RecoveryKey, ResealError};

/// What [`replace_keys`] has done.
#[derive(Debug)]
pub struct ReplacedKeys {
    /// The new data key.
    pub data_key: KeyId,
    /// The new recovery key. `None`: the state has no backup schedule.
    pub recovery_key: Option<RecoveryKey>,
    /// Whether SAML applications need a new certificate.
    pub has_new_saml_key: bool,
    /// How many secrets the security check lists.
    pub exposed_secrets: usize,
}

/// Why the keys could not be replaced.
#[derive(Debug, thiserror::Error)]
pub enum ReplaceKeysError {
    /// A key cannot be made or stored.
    #[error("cannot replace the keys")]
    Key(#[from] KeyError),
    /// A secret cannot be sealed again.
    #[error("cannot encrypt the secrets with the new data encryption key")]
    Reseal(#[from] ResealError),
    /// The state refuses a step.
    #[error("cannot replace the keys")]
    Refused(#[source] Refusal),
}

/// Gives `state`, which is at the newest feature level, a new data key, signing keys and recovery key. Each
/// step is an entry after `index`, which it raises. Afterwards `keys` holds only the new data key.
///
/// # Errors
/// When a secret does not open, or the keyring cannot be written. The state is of no use then.
pub(super) fn replace_keys(
    state: &mut State,
    index: &mut u64,
    keys: &Keyring,
) -> Result<ReplacedKeys, ReplaceKeysError> {
    finish_rotation(state, index, keys)?;
    apply(state, index, NoteExposure.into())?;

    let generation = state.data_keys().generation + 1;
    let new = DataKey::generate(generation)?;
    let data_key = new.id();
    let recovery_key = state.backup_schedule().map(|_| RecoveryKey::generate()).transpose()?;
    let use_key = UseKey {
        key: data_key,
        generation,
        holders: state.nodes().full().map(|(id, _)| id).collect(),
        request_keys: Vec::new(),
        fingerprint_key: keys.fingerprint_key(state)?.map(|it| it.seal_under(&new)).transpose()?,
        recovery_key: recovery_key.as_ref().map(|it| it.seal_under(&new)).transpose()?,
    };
    keys.hold(new)?;
    apply(state, index, use_key.into())?;
    finish_rotation(state, index, keys)?;

    for purpose in [KeyPurpose::Tokens, KeyPurpose::Saml] {
        if state.has_signing_key(purpose) {
            replace_signing_keys(state, index, keys, purpose)?;
        }
    }
    Ok(ReplacedKeys {
        data_key,
        recovery_key,
        has_new_saml_key: state.has_signing_key(KeyPurpose::Saml),
        exposed_secrets: state.exposed_secrets().len(),
    })
}

/// Finishes a rotation of the data key, if `state` is in one, as it may be after [`State::rewound`].
///
/// # Errors
/// As [`replace_keys`].
pub(super) fn finish_rotation(
    state: &mut State,
    index: &mut u64,
    keys: &Keyring,
) -> Result<(), ReplaceKeysError> {
    if state.data_keys().is_settled {
        return Ok(());
    }
    for command in keys.reseal(state, usize::MAX)? {
        apply(state, index, command)?;
    }
    let generation = state.data_keys().generation;
    apply(state, index, RetireKeys { generation }.into())?;
    Ok(keys.retire(state.data_keys())?)
}

fn replace_signing_keys(
    state: &mut State,
    index: &mut u64,
    keys: &Keyring,
    purpose: KeyPurpose,
) -> Result<(), ReplaceKeysError> {
    let id = SigningKeyId(random::bytes().map_err(KeyError::from)?);
    let made = NewSigningKey::generate(common_name(purpose), clock::now())?;
    let key = keys.seal(Owner::SigningKey(id), &made.key)?;
    let add = KeyChange::Add { purpose, certificate: made.certificate.into(), key, delay_ms: None };
    // The key that signs can only go last, and the others make room for the new one.
    let signer = state.signing_key(purpose, state.time()).map(|(id, _)| id);
    let old = state.signing_keys().filter(|(id, it)| it.purpose == purpose && Some(*id) != signer);
    let mut changes: Vec<_> = old.map(|(id, _)| (id, KeyChange::Remove)).collect();
    changes.extend([(id, add), (id, KeyChange::Activate)]);
    changes.extend(signer.map(|id| (id, KeyChange::Remove)));
    for (id, change) in changes {
        apply(state, index, ChangeSigningKey { id, change }.into())?;
    }
    Ok(())
}

/// Applies one command, with an audit record if it is a change. The state's time stays.
fn apply(state: &mut State, index: &mut u64, mut command: Command) -> Result<(), ReplaceKeysError> {
    if command.is_change() {
        let node = state.nodes().full().next().map_or(FOUNDER, |(id, _)| id);
        command = Command::from(Change {
            request: RequestId(random::bytes().map_err(KeyError::from)?),
            since: *index,
            actor: Actor::Node(node),
            from: Default::default(),
            command: Box::new(command),
            origin: ChangeOrigin::Manual,
            file: None,
            job: None,
            ticket: None,
        });
    }
    *index += 1;
    match state.apply(*index, &Entry { time: state.time(), command }) {
        Applied::Refused(refusal) => Err(ReplaceKeysError::Refused(refusal)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::command::{AddUser, EnableFeature, Found, NewPassword, StartBackups};
    use watchword_core::data_key::Secret;
    use watchword_core::exposure::ExposedSecret;
    use watchword_core::format::FEATURE_LEVEL;
    use watchword_core::id::{ClusterId, UserId};
    use watchword_core::node::Authority;
    use watchword_core::user::name::UserName;
    use watchword_keys::config::KeySource;

    use super::*;

    const JO: UserId = UserId([1; 16]);

    /// A cluster with backups, a user and a SAML key, and the index of its last entry.
    fn cluster(keys: &Keyring) -> (State, u64) {
        let seal = |owner| keys.seal(owner, b"secret").expect("it seals");
        let cluster = ClusterId([7; 16]);
        let key = seal(Owner::AuthorityKey(cluster));
        let authority = Authority { cluster, certificate: [1].into(), key };
        let id = SigningKeyId([2; 16]);
        let change = KeyChange::Add {
            purpose: KeyPurpose::Saml,
            certificate: [2].into(),
            key: seal(Owner::SigningKey(id)),
            delay_ms: None,
        };
        let user = AddUser {
            id: JO,
            name: UserName::canonical("jo").expect("a name"),
            aliases: Vec::new(),
            profile: Default::default(),
            password: Some(NewPassword::new(seal(Owner::UserPassword(JO)))),
            enabled: true,
            devices: Vec::new(),
        };
        let commands: [Command; 5] = [
            EnableFeature { level: FEATURE_LEVEL }.into(),
            Found { authority, address: "node1:7400".into(), public_key: [3; 44].into() }.into(),
            StartBackups { recovery_key: seal(Owner::BackupPassphrase) }.into(),
            ChangeSigningKey { id, change }.into(),
            user.into(),
        ];
        let mut state = State::default();
        let time = clock::now();
        for (index, command) in (1..).zip(commands) {
            assert_eq!(state.apply(index, &Entry { time, command }), Applied::Done);
        }
        (state, 5)
    }

    #[test]
    fn old_keys_open_and_sign_nothing_and_other_secrets_are_listed() {
        let dir = tempfile::tempdir().expect("a directory");
        let source = KeySource::File(dir.path().join("key"));
        let keys = Keyring::create(dir.path(), &source).expect("a keyring");
        let (mut state, mut index) = cluster(&keys);
        let fingerprint = |keys: &Keyring, state: &State| {
            let key = keys.fingerprint_key(state).expect("it opens").expect("a key");
            key.fingerprint("token", &[b"key"]).expect("a fingerprint")
        };
        let before = fingerprint(&keys, &state);

        let replaced = replace_keys(&mut state, &mut index, &keys).expect("new keys");

        let keys = Keyring::load(dir.path(), &source).expect("the keyring");
        assert_eq!(keys.ids(), [replaced.data_key]);
        assert!(state.secrets().all(|(_, seal)| seal.key() == Some(replaced.data_key)));
        let open = |owner, secret| keys.open(owner, state.secret(secret).expect("a secret"));
        assert_eq!(
            **open(Owner::UserPassword(JO), Secret::UserPassword(JO)).expect("it opens"),
            *b"secret"
        );
        let stored = open(Owner::BackupPassphrase, Secret::BackupPassphrase).expect("it opens");
        assert!(replaced.recovery_key.expect("a recovery key").matches(&stored));
        let (signer, _) = state.signing_key(KeyPurpose::Saml, state.time()).expect("a key");
        assert_ne!(signer, SigningKeyId([2; 16]));
        assert_eq!(state.signing_keys().count(), 1);
        assert_eq!(state.exposed_secrets(), [ExposedSecret::Sealed(Secret::UserPassword(JO))]);
        assert_eq!(fingerprint(&keys, &state), before);
    }
}
