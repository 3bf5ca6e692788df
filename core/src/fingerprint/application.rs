//! API keys, and the secrets of RADIUS and OpenID Connect applications.
//!
//! A transaction may take a secret from one record and give it to another, or replace an API key to change its
//! permissions. Nobody has seen that secret revoked, so it lives on.

use super::{SecretFingerprint, remember};
use crate::client::{ClientKind, WebClient, WebProtocol};
use crate::command::Refusal;
use crate::id::{AccessId, ClientId, RequestId};
use crate::mutant::Mutant;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;

/// The secrets of one application.
#[derive(Default)]
struct Secrets {
    current: Option<SecretFingerprint>,
    /// The one before, and when it ends.
    previous: Option<(SecretFingerprint, Timestamp)>,
}

impl Secrets {
    fn of(kind: &ClientKind) -> Self {
        if let ClientKind::Radius(radius) = kind {
            let previous = radius.previous_secret.as_ref();
            return Self {
                current: radius.secret.fingerprint(),
                previous: previous.and_then(|it| Some((it.secret.fingerprint()?, it.until))),
            };
        }
        let ClientKind::Web(WebClient { protocol: WebProtocol::Oidc(oidc), .. }) = kind else {
            return Self::default();
        };
        let previous = oidc.secret.and_then(|secret| secret.previous);
        Self {
            current: oidc.secret.map(|secret| SecretFingerprint::of_digest(&secret.digest)),
            previous: previous.map(|it| (SecretFingerprint::of_digest(&it.digest), it.until)),
        }
    }

    fn all(&self) -> impl Iterator<Item = SecretFingerprint> {
        self.current.into_iter().chain(self.previous.map(|(secret, _)| secret))
    }

    fn valid(&self, now: Timestamp) -> impl Iterator<Item = SecretFingerprint> {
        let previous = self.previous.filter(|(_, until)| *until > now);
        self.current.into_iter().chain(previous.map(|(secret, _)| secret))
    }
}

impl State {
    /// Refuses an API key that was added before, and remembers any other.
    pub(crate) fn admit_api_key(&mut self, digest: &[u8; 32]) -> Result<(), Refusal> {
        if !self.rules().fingerprints_secrets {
            return Ok(());
        }
        let key = SecretFingerprint::of_digest(digest);
        if self.fingerprints.api_keys.get(&key).is_some_and(|by| self.is_final(*by)) {
            return Err(Refusal::ApiKeyRevoked);
        }
        remember(&mut self.fingerprints.api_keys, key, None);
        Ok(())
    }

    /// Notes which transaction, if any, removes the API key `id`.
    pub(crate) fn release_api_key(&mut self, id: AccessId) {
        let Some(transaction) = self.transactions.running else { return };
        let Some(access) = self.accesses.get(id) else { return };
        let key = SecretFingerprint::of_digest(&access.digest);
        if let Some(by) = self.fingerprints.api_keys.get_mut(&key) {
            *by = Some(transaction);
        }
    }

    /// Refuses `new` as the protocol of the application `id` if it has a revoked secret. Otherwise remembers
    /// the secrets that it replaces.
    pub(crate) fn admit_client_secrets(
        &mut self,
        id: ClientId,
        new: &ClientKind,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        if !self.rules().fingerprints_secrets {
            return Ok(());
        }
        let before = self.client(id).map(|old| Secrets::of(&old.kind)).unwrap_or_default();
        let after = Secrets::of(new);
        // A rotation can be taken back for as long as the previous secret works.
        for secret in after.valid(now).filter(|it| before.valid(now).all(|valid| valid != *it)) {
            let has_expired = before.all().any(|held| held == secret) && self.is_final(None);
            if has_expired || self.is_secret_revoked(id, secret) {
                return Err(Refusal::ClientSecretRevoked);
            }
        }
        for secret in before.all() {
            self.note_replaced(id, secret);
        }
        if let Some(current) = after.current {
            self.fingerprints.replaced.remove(&(current, id));
        } else if matches!(new, ClientKind::Radius(_)) {
            self.note_missing_fingerprint();
        }
        Ok(())
    }

    /// Forgets that any application has replaced the secrets of `kind`.
    pub(crate) fn revive_client_secrets(&mut self, kind: &ClientKind) {
        let secrets: Vec<_> = Secrets::of(kind).all().collect();
        for (key, _) in self.fingerprints.replaced.clone().iter() {
            if secrets.contains(&key.0) {
                self.fingerprints.replaced.remove(key);
            }
        }
    }

    /// Gives the shared secret of an application its fingerprint, if it still has this seal.
    pub(crate) fn mark_client_secret(
        &mut self,
        id: ClientId,
        seal: &Sealed,
        secret: SecretFingerprint,
    ) {
        let Some(radius) = self.client_mut(id).and_then(|client| client.radius_mut()) else {
            return;
        };
        if radius.secret == *seal {
            radius.secret = seal.with_fingerprint(Some(secret));
        }
        if let Some(previous) = radius.previous_secret.as_mut().filter(|it| it.secret == *seal) {
            previous.secret = seal.with_fingerprint(Some(secret));
            self.note_replaced(id, secret);
        }
    }

    /// Whether `id` has replaced this secret, or another application has and none uses it any more.
    fn is_secret_revoked(&self, id: ClientId, secret: SecretFingerprint) -> bool {
        let first = (secret, ClientId([0; 16]));
        let following = self.fingerprints.replaced.range(first..);
        let former_holders: Vec<ClientId> = following
            .take_while(|((other, _), _)| *other == secret)
            .filter(|(_, by)| self.is_final(**by))
            .map(|((_, client), _)| *client)
            .collect();
        if former_holders.is_empty() {
            return false;
        }
        former_holders.contains(&id)
            || self.clients().all(|(_, client)| Secrets::of(&client.kind).current != Some(secret))
    }

    fn note_replaced(&mut self, id: ClientId, secret: SecretFingerprint) {
        if !self.fingerprints.replaced.contains_key(&(secret, id)) {
            remember(&mut self.fingerprints.replaced, (secret, id), self.transactions.running);
        }
    }

    /// Whether the end of a secret in the transaction `by`, or outside any, binds the present change.
    fn is_final(&self, by: Option<RequestId>) -> bool {
        if Mutant::ReviveSecrets.is_active() {
            return false;
        }
        let Some(running) = self.transactions.running else { return true };
        by != Some(running) && !Mutant::ReapplyFile.is_active()
    }
}
