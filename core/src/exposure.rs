//! The secrets from before a host was compromised.
//!
//! Root on a full node can open every seal, and sees each API key and client secret that passes through. A new
//! data key does not change these secrets, and most of them only their other party can replace. So the state
//! keeps a digest of each. A secret is exposed for as long as it has one of these digests.

use crate::client::Client;
use crate::data_key::Secret;
use crate::fingerprint::SecretFingerprint;
use crate::id::{AccessId, ClientId};
use crate::sealed::Sealed;
use crate::settings::{Setting, Value};
use crate::sha256::sha256_of;
use crate::state::State;

/// A secret that an administrator or a user must replace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExposedSecret<'a> {
    /// One that is sealed.
    Sealed(Secret),
    /// An API key.
    ApiKey(AccessId),
    /// The client secret of an OpenID Connect application, or the previous one while it is valid.
    OidcSecret(ClientId),
    /// The URL in this setting.
    Setting(&'a str),
}

impl State {
    /// The exposed secrets that still work. Those of a deleted user return with the user.
    pub fn exposed_secrets(&self) -> Vec<ExposedSecret<'_>> {
        if self.exposed.is_empty() {
            return Vec::new();
        }
        let unsealed = self.unsealed_secrets().into_iter();
        let unsealed = unsealed.filter(|(_, digest)| self.exposed.contains_key(digest));
        let mut all: Vec<_> = unsealed.map(|(secret, _)| secret).collect();
        all.dedup();
        let sealed =
            self.secrets().filter(|(it, seal)| self.is_in_use(*it) && self.is_exposed(seal));
        all.extend(sealed.map(|(secret, _)| ExposedSecret::Sealed(secret)));
        all
    }

    /// Whether the secret in `sealed` is exposed. With a fingerprint, it stays so if somebody enters it again.
    pub fn is_exposed(&self, sealed: &Sealed) -> bool {
        let mut digests = sealed.fingerprint().into_iter().chain([digest(sealed.as_bytes())]);
        digests.any(|digest| self.exposed.contains_key(&digest))
    }

    pub(crate) fn expose_secrets(&mut self) {
        let seals = self.secrets().map(|(_, seal)| seal);
        let sealed = seals.map(|it| it.fingerprint().unwrap_or_else(|| digest(it.as_bytes())));
        let unsealed = self.unsealed_secrets().into_iter().map(|(_, digest)| digest);
        let all: Vec<_> = sealed.chain(unsealed).map(|digest| (digest, ())).collect();
        self.exposed.extend(all);
    }

    /// Follows a secret from its `old` seal to one under a new data key.
    pub(crate) fn follow_exposure(&mut self, old: &Sealed, new: &Sealed) {
        if !self.exposed.is_empty() && self.exposed.remove(&digest(old.as_bytes())).is_some() {
            self.exposed.insert(digest(new.as_bytes()), ());
        }
    }

    fn unsealed_secrets(&self) -> Vec<(ExposedSecret<'_>, SecretFingerprint)> {
        let keys = self.accesses.iter().filter(|(_, it)| it.person().is_none());
        let keys = keys.filter(|(_, key)| key.is_open(self.time));
        let mut all: Vec<_> =
            keys.map(|(id, key)| (ExposedSecret::ApiKey(id), digest(&key.digest))).collect();
        for (id, client) in self.clients() {
            all.extend(self.oidc_secrets(client).map(|it| (ExposedSecret::OidcSecret(id), it)));
        }
        for (key, value) in self.settings.values.iter() {
            if let Value::Text(url) = value
                && !url.is_empty()
                && Setting::is_secret_url(key)
            {
                all.push((ExposedSecret::Setting(key), digest(url.as_bytes())));
            }
        }
        all
    }

    fn oidc_secrets(&self, client: &Client) -> impl Iterator<Item = SecretFingerprint> {
        let secret = client.oidc().and_then(|oidc| oidc.secret);
        let previous = secret.and_then(|it| it.previous).filter(|it| it.until > self.time);
        let both = secret.map(|it| it.digest).into_iter().chain(previous.map(|it| it.digest));
        both.map(|secret| digest(&secret))
    }

    /// Whether the secret opens anything, and stands for its record in the list.
    fn is_in_use(&self, secret: Secret) -> bool {
        match secret {
            Secret::UserPassword(user) | Secret::UserPin(user, 0) => self.user(user).is_some(),
            // The address for waking an app approves nothing, and a restore ends scratch codes.
            Secret::DeviceKey(id) => self.device(id).is_some_and(|it| it.oath().is_some()),
            Secret::AppToken(id) | Secret::Answer(id, 0) => self.device(id).is_some(),
            Secret::ClientSecret(id) => self.client(id).is_some(),
            Secret::PreviousClientSecret(id) => {
                self.client(id).and_then(Client::previous_secret_until) > Some(self.time)
            }
            Secret::DirectorySecret(_)
            | Secret::ProviderPassword(_)
            | Secret::HttpsKey
            | Secret::EapKey
            | Secret::AcmeAccountKey
            | Secret::AcmeCertificateKey
            | Secret::SigningKey(_)
            | Secret::BackupPassphrase => true,
            // A restore deletes these.
            Secret::StoredPassword(_) => false,
            // The first three go with another secret, and a new identity has a new CA.
            Secret::UserNtHash(_)
            | Secret::UserPin(..)
            | Secret::Answer(..)
            | Secret::AuthorityKey => false,
        }
    }
}

fn digest(bytes: &[u8]) -> SecretFingerprint {
    let hash = sha256_of(&[b"watchword exposure", bytes]);
    SecretFingerprint(hash.first_chunk().copied().unwrap_or_default())
}
