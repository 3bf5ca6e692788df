//! The keys that sign for web applications. The first of each purpose comes with its first application, or
//! with the first request for the SAML metadata.

use std::sync::Arc;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use data_encoding::HEXLOWER;
use tokio_util::sync::CancellationToken;
use watchword_api::{self as api, SigningKeyState, SigningKeyView, SigningPurpose, listed};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_cluster::off_thread;
use watchword_core::access::actor::Actor;
use watchword_core::client::WebProtocol;
use watchword_core::command::{ChangeSigningKey, Entry, KeyChange};
use watchword_core::id::SigningKeyId;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::web::{KeyPurpose, SigningKey};
use watchword_core::{Command, Refusal};
use watchword_keys::certificate::pem;
use watchword_keys::signing::NewSigningKey;
use watchword_keys::{KeyError, Owner};

use crate::{ActorContext, Admin, AdminError, Handler, done};

/// For how long Entra keeps the keys that it has fetched.
pub(super) const CACHE_MS: u64 = 24 * 3_600_000;

/// For how long a key for tokens is published before it signs. Microsoft asks for two days.
const NOTICE_MS: u64 = 2 * CACHE_MS;

#[compiled_here]
impl Handler<api::ListSigningKeys> for Admin {
    async fn handle(&self, _: api::ListSigningKeys) -> Result<Vec<SigningKeyView>, AdminError> {
        let state = self.state_for(api::ListSigningKeys::NEEDS).await?;
        let mut keys: Vec<_> = state.signing_keys().collect();
        keys.sort_by_key(|(_, key)| (key.purpose == KeyPurpose::Saml, key.created));
        Ok(keys.into_iter().map(|(id, key)| view(&state, id, key)).collect())
    }
}

#[compiled_here]
impl Handler<api::AddSigningKey> for Admin {
    async fn handle(&self, op: api::AddSigningKey) -> Result<SigningKeyView, AdminError> {
        self.follow_data_key().await?;
        let id = SigningKeyId(self.draw()?);
        let (purpose, delay_ms) = match op.body.purpose {
            SigningPurpose::Tokens => (KeyPurpose::Tokens, Some(NOTICE_MS)),
            SigningPurpose::Saml => (KeyPurpose::Saml, None),
        };
        self.add_signing_key(id, purpose, delay_ms).await?;
        self.show_signing_key(&id.to_string()).await
    }
}

#[compiled_here]
impl Handler<api::ActivateSigningKey> for Admin {
    async fn handle(&self, op: api::ActivateSigningKey) -> Result<SigningKeyView, AdminError> {
        let (id, _) = find(&self.state().await?, &op.id)?;
        self.propose(ChangeSigningKey { id, change: KeyChange::Activate }.into()).await?;
        self.show_signing_key(&op.id).await
    }
}

#[compiled_here]
impl Handler<api::RemoveSigningKey> for Admin {
    async fn handle(&self, op: api::RemoveSigningKey) -> Result<(), AdminError> {
        let (id, _) = find(&self.state().await?, &op.id)?;
        self.propose(ChangeSigningKey { id, change: KeyChange::Remove }.into()).await
    }
}

impl Admin {
    /// Makes the first key for `purpose`, if there is none, before `command` adds the application that
    /// needs it. So no application is ever without a key, and one that is refused leaves none behind.
    pub(super) async fn provide_signing_key(
        &self,
        state: &State,
        purpose: KeyPurpose,
        command: &Command,
    ) -> Result<(), AdminError> {
        if state.signing_key(purpose, clock::now()).is_some() {
            return Ok(());
        }
        self.check(state, command)?;
        let entry = Entry { time: clock::now(), command: command.clone() };
        done(state.clone().apply(u64::MAX, &entry))?;
        self.add_first_signing_key(state, purpose).await
    }

    /// Until `stop`, creates the first SAML key when a request for the metadata needs it. Anybody can cause
    /// that, but only one at a time, and only while there is none.
    #[compiled_here]
    pub async fn provide_saml_key(self, stop: CancellationToken) {
        while stop.run_until_cancelled(self.logins.saml_key_requested()).await.is_some() {
            if let Some(Err(error)) = stop.run_until_cancelled(self.add_missing_saml_key()).await {
                log_throttle::once_a_second("first SAML key", |suppressed| {
                    tracing::warn!(
                        error = chain(&error),
                        suppressed,
                        "cannot create the SAML signing key"
                    );
                });
            }
        }
    }

    async fn add_missing_saml_key(&self) -> Result<(), AdminError> {
        let state = self.state().await?;
        if state.has_signing_key(KeyPurpose::Saml) {
            return Ok(());
        }
        let context = ActorContext::new(Actor::Node(self.node()), "", None);
        self.with_context(context).add_first_signing_key(&state, KeyPurpose::Saml).await
    }

    async fn add_first_signing_key(
        &self,
        state: &State,
        purpose: KeyPurpose,
    ) -> Result<(), AdminError> {
        // Two administrators who do this at once propose the same id, so only one key is added. The
        // authority makes it another id after a restore: applications cache keys by their ids.
        let authority = state.nodes().authority().ok_or(AdminError::NotFounded)?;
        let parts: [&[u8]; 2] = [name(purpose).as_bytes(), &authority.certificate];
        let id = SigningKeyId(self.keys.short_digest("first signing key", &parts)?);
        // A copy of the request skips this change, so it must not count as one of the request's.
        let context = ActorContext::new(self.context.actor.clone(), &self.context.from, None);
        match self.with_context(context).add_signing_key(id, purpose, None).await {
            Err(AdminError::Refused(Refusal::IdTaken)) => Ok(()),
            added => added,
        }
    }

    async fn add_signing_key(
        &self,
        id: SigningKeyId,
        purpose: KeyPurpose,
        delay_ms: Option<u64>,
    ) -> Result<(), AdminError> {
        let now = clock::now();
        let made = off_thread(move || NewSigningKey::generate(name(purpose), now)).await;
        let made = made.map_err(|_| KeyError::Sign)??;
        self.follow_data_key().await?;
        let key = self.keys.seal(Owner::SigningKey(id), &made.key)?;
        let change =
            KeyChange::Add { purpose, certificate: made.certificate.into(), key, delay_ms };
        self.propose(ChangeSigningKey { id, change }.into()).await
    }

    async fn show_signing_key(&self, id: &str) -> Result<SigningKeyView, AdminError> {
        let state = self.state().await?;
        let (id, key) = find(&state, id)?;
        Ok(view(&state, id, &key))
    }
}

/// The common name in a certificate.
fn name(purpose: KeyPurpose) -> &'static str {
    match purpose {
        KeyPurpose::Tokens => "Watchword tokens",
        KeyPurpose::Saml => "Watchword SAML",
    }
}

fn find(state: &State, id: &str) -> Result<(SigningKeyId, Arc<SigningKey>), AdminError> {
    let wanted = id.parse::<SigningKeyId>().ok();
    let found = state.signing_keys().find(|(id, _)| Some(*id) == wanted);
    let found = found.map(|(id, key)| (id, key.clone()));
    found.ok_or_else(|| AdminError::NotFound { what: "signing key", name: id.to_owned() })
}

pub(super) fn view(state: &State, id: SigningKeyId, key: &SigningKey) -> SigningKeyView {
    let now = clock::now().max(state.time());
    let is_active = state.signing_key(key.purpose, now).is_some_and(|(signer, _)| signer == id);
    let standing = match key.signs_from {
        _ if is_active => SigningKeyState::Active,
        Some(from) if from <= now => SigningKeyState::Replaced,
        Some(_) | None => SigningKeyState::Waiting,
    };
    SigningKeyView {
        id: id.to_string(),
        purpose: match key.purpose {
            KeyPurpose::Tokens => SigningPurpose::Tokens,
            KeyPurpose::Saml => SigningPurpose::Saml,
        },
        state: standing,
        created: rfc3339(key.created),
        signs_from: key.signs_from.map(rfc3339),
        fingerprint: HEXLOWER.encode(&sha256(&key.certificate)),
        sha1_fingerprint: HEXLOWER
            .encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, &key.certificate).as_ref()),
        certificate: pem("CERTIFICATE", &key.certificate),
        activation_warning: activation_warning(state, key, now).filter(|_| !is_active),
    }
}

fn activation_warning(state: &State, key: &SigningKey, now: Timestamp) -> Option<String> {
    let users: Vec<_> = state
        .clients()
        .filter_map(|(_, client)| Some((&client.name, &client.web()?.protocol)))
        .filter(|(_, protocol)| protocol.key_purpose() == Some(key.purpose))
        .collect();
    let known_from = key.created.plus_ms(CACHE_MS);
    let has_entra = users.iter().any(|(_, protocol)| matches!(protocol, WebProtocol::Entra(_)));
    match key.purpose {
        _ if users.is_empty() => None,
        KeyPurpose::Tokens if known_from <= now => None,
        KeyPurpose::Tokens if has_entra => Some(format!(
            "Entra caches signing keys for 24 hours, so it may reject sign-ins that use this \
             key until {}",
            rfc3339(known_from)
        )),
        KeyPurpose::Tokens => Some(
            "this key was published less than 24 hours ago; applications that have not \
             retrieved it yet may reject sign-ins"
                .to_owned(),
        ),
        KeyPurpose::Saml => {
            let mut names: Vec<_> = users.iter().map(|(name, _)| *name).collect();
            names.sort_unstable();
            Some(format!(
                "SAML applications reject sign-ins until they are updated with the new signing \
                 certificate; check {}",
                listed(names, "and")
            ))
        }
    }
}
