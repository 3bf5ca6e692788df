//! The id of the data key that seals each secret.
//!
//! The state never holds a data key, only its id. That is enough to keep everything under one key:
//! the state takes no secret that is sealed under another key, and the nodes drop a key that
//! nothing needs any more.

use crate::id::{ClientId, DeviceId, DirectoryId, ProviderId, SigningKeyId, UserId};
use crate::sealed::{KeyId, Sealed};
use crate::state::State;

/// What the state knows about the data keys of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataKeys {
    /// New secrets must be sealed under this key. `None` before the cluster is founded: then
    /// nothing is checked.
    pub current: Option<KeyId>,
    /// How often the data key was replaced.
    pub generation: u64,
    /// False while something may be sealed under an earlier key.
    pub is_settled: bool,
    /// Log index of the last change of these fields, or of the key under which any secret is
    /// sealed.
    pub revision: u64,
}

impl Default for DataKeys {
    fn default() -> Self {
        Self { current: None, generation: 0, is_settled: true, revision: 0 }
    }
}

impl DataKeys {
    /// Whether `sealed` is sealed under the current key. True while there is none.
    pub fn is_current(&self, sealed: &Sealed) -> bool {
        self.current.is_none() || sealed.key() == self.current
    }
}

/// One of the secrets that the state holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secret {
    /// The password hash of a user.
    UserPassword(UserId),
    /// The NT hash of the same password.
    UserNtHash(UserId),
    /// The key of a device.
    DeviceKey(DeviceId),
    /// The shared secret of a client.
    ClientSecret(ClientId),
    /// The passphrase of scheduled backups.
    BackupPassphrase,
    /// The private key of the cluster's authority.
    AuthorityKey,
    /// The secret for asking a directory: the password of the account that searches, or the shared
    /// secret.
    DirectorySecret(DirectoryId),
    /// The shared secret of a client before the current one.
    PreviousClientSecret(ClientId),
    /// The password for a provider.
    ProviderPassword(ProviderId),
    /// The hash of a user's PIN (number 0), or of an earlier one.
    UserPin(UserId, u8),
    /// The hash of the answer to one of a user's questions, by its number.
    Answer(DeviceId, u8),
    /// The key by which an app makes passcodes.
    AppToken(DeviceId),
    /// The private key of the cluster's certificate for HTTPS.
    HttpsKey,
    /// The private key of the account at an ACME authority.
    AcmeAccountKey,
    /// The private key of the certificates that are ordered there.
    AcmeCertificateKey,
    /// A key that signs for web applications.
    SigningKey(SigningKeyId),
    /// The private key of the dedicated certificate for EAP.
    EapKey,
    /// The hash of a user's directory password, for an emergency.
    StoredPassword(UserId),
}

impl State {
    /// Returns which data key seals which secrets.
    pub fn data_keys(&self) -> &DataKeys {
        &self.data_keys
    }

    /// All sealed secrets that the state holds.
    pub fn secrets(&self) -> impl Iterator<Item = (Secret, &Sealed)> {
        let passwords = self.stored_users().flat_map(|(id, user)| {
            let hash = user.password.iter().map(move |one| (Secret::UserPassword(id), &one.hash));
            let nt_hash = user.password.iter().filter_map(|one| one.nt_hash.as_ref());
            let pins = user.pin.iter().flat_map(|pin| pin.hashes());
            let pins = (0u8..).zip(pins).map(move |(n, one)| (Secret::UserPin(id, n), one));
            hash.chain(nt_hash.map(move |sealed| (Secret::UserNtHash(id), sealed))).chain(pins)
        });
        let keys = self
            .stored_devices()
            .filter_map(|(id, device)| Some((Secret::DeviceKey(id), device.key()?)));
        let answers = self.stored_devices().flat_map(|(id, device)| {
            let questions = device.questions().unwrap_or_default();
            (0u8..).zip(questions).map(move |(n, one)| (Secret::Answer(id, n), &one.answer))
        });
        let tokens = self
            .stored_devices()
            .filter_map(|(id, app)| Some((Secret::AppToken(id), app.token.as_ref()?.key()?)));
        let keys = keys.chain(answers).chain(tokens);
        let clients = || self.clients.iter().chain(self.withheld.clients.iter());
        let secrets = clients()
            .filter_map(|(&id, client)| Some((Secret::ClientSecret(id), &client.radius()?.secret)));
        let authority = self.nodes.authority().map(|held| (Secret::AuthorityKey, &held.key));
        let backups = self.backup_schedule().map(|it| (Secret::BackupPassphrase, &it.passphrase));
        let searching = self.directories.iter().filter_map(|(&id, directory)| {
            Some((Secret::DirectorySecret(id), directory.kind.secret()?))
        });
        let previous = clients().filter_map(|(&id, client)| {
            let previous = client.radius()?.previous_secret.as_ref()?;
            Some((Secret::PreviousClientSecret(id), &previous.secret))
        });
        let providers = self.providers.iter().filter_map(|(&id, provider)| {
            let (_, password) = provider.fields.account.as_ref()?;
            Some((Secret::ProviderPassword(id), password))
        });
        let of_clients = secrets.chain(previous);
        let https =
            [Secret::HttpsKey, Secret::AcmeAccountKey, Secret::AcmeCertificateKey, Secret::EapKey];
        let keys = keys.chain(https.into_iter().filter_map(|key| Some((key, self.secret(key)?))));
        let stored = self.outages.passwords.hashes.iter();
        passwords
            .chain(stored.map(|(&id, password)| (Secret::StoredPassword(id), &password.hash)))
            .chain(keys)
            .chain(of_clients)
            .chain(authority)
            .chain(backups)
            .chain(searching)
            .chain(providers)
            .chain(self.signing_keys().map(|(id, one)| (Secret::SigningKey(id), &one.key)))
    }

    /// This secret; `None` when the state holds none.
    pub fn secret(&self, secret: Secret) -> Option<&Sealed> {
        match secret {
            Secret::UserPassword(id) => Some(&self.stored_user(id)?.password.as_ref()?.hash),
            Secret::UserNtHash(id) => self.stored_user(id)?.password.as_ref()?.nt_hash.as_ref(),
            Secret::StoredPassword(id) => Some(&self.stored_password(id)?.hash),
            Secret::DeviceKey(id) => self.stored_device(id)?.key(),
            Secret::AppToken(id) => self.stored_device(id)?.token.as_ref()?.key(),
            Secret::ClientSecret(id) => Some(&self.stored_client(id)?.radius()?.secret),
            Secret::PreviousClientSecret(id) => {
                Some(&self.stored_client(id)?.radius()?.previous_secret.as_ref()?.secret)
            }
            Secret::AuthorityKey => Some(&self.nodes.authority()?.key),
            Secret::BackupPassphrase => Some(&self.backup_schedule()?.passphrase),
            Secret::HttpsKey => Some(&self.https.certificate.as_ref()?.key),
            Secret::EapKey => Some(&self.https.eap_certificate.as_ref()?.key),
            Secret::AcmeAccountKey => Some(&self.https.acme.as_ref()?.account_key),
            Secret::AcmeCertificateKey => Some(&self.https.acme.as_ref()?.certificate_key),
            Secret::SigningKey(id) => Some(&self.signing_keys.get(&id)?.key),
            Secret::DirectorySecret(id) => self.directory(id)?.kind.secret(),
            Secret::UserPin(id, number) => {
                self.stored_user(id)?.pin.as_ref()?.hashes().nth(usize::from(number))
            }
            Secret::Answer(id, number) => {
                let questions = self.stored_device(id)?.questions()?;
                questions.get(usize::from(number)).map(|question| &question.answer)
            }
            Secret::ProviderPassword(id) => {
                self.provider(id)?.fields.account.as_ref().map(|(_, password)| password)
            }
        }
    }
}
