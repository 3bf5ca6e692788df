//! The keys that sign for web applications. The first of each purpose comes with its first application, or
//! with the first request for the SAML metadata.

use std::sync::Arc;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use data_encoding::HEXLOWER;
use watchword_admin_kit::error::done;
use watchword_admin_kit::{ActorContext, AdminError, Caller, Handler, Result};
use watchword_api::{self as api, SigningKeyState, SigningKeyView, SigningPurpose, listed};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_base::{compiled_here, log_throttle};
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
use watchword_keys::signing::{NewSigningKey, common_name};
use watchword_keys::{KeyError, Owner};

use crate::Applications;

/// For how long Entra keeps the keys that it has fetched.
pub(super) const CACHE_MS: u64 = 24 * 3_600_000;
/// For how long a key for tokens is published before it signs. Microsoft asks for two days.
const NOTICE_MS: u64 = 2 * CACHE_MS;

#[compiled_here]
impl Handler<api::ListSigningKeys> for Applications {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListSigningKeys,
    ) -> Result<Vec<SigningKeyView>> {
        let state = caller.state_for(api::ListSigningKeys::NEEDS).await?;
        let mut keys: Vec<_> = state.signing_keys().collect();
        keys.sort_by_key(|(_, key)| (key.purpose == KeyPurpose::Saml, key.created));
        Ok(keys.into_iter().map(|(id, key)| view(&state, id, key)).collect())
    }
}

#[compiled_here]
impl Handler<api::AddSigningKey> for Applications {
    async fn handle(&self, caller: &Caller, op: api::AddSigningKey) -> Result<SigningKeyView> {
        caller.follow_data_key().await?;
        let id = SigningKeyId(caller.draw()?);
        let (purpose, delay_ms) = match op.body.purpose {
            SigningPurpose::Tokens => (KeyPurpose::Tokens, Some(NOTICE_MS)),
            SigningPurpose::Saml => (KeyPurpose::Saml, None),
        };
        add_signing_key(caller, id, purpose, delay_ms).await?;
        show_signing_key(caller, &id.to_string()).await
    }
}

#[compiled_here]
impl Handler<api::ActivateSigningKey> for Applications {
    async fn handle(&self, caller: &Caller, op: api::ActivateSigningKey) -> Result<SigningKeyView> {
        let (id, _) = find(&caller.state().await?, &op.id)?;
        caller.propose(ChangeSigningKey { id, change: KeyChange::Activate }.into()).await?;
        show_signing_key(caller, &op.id).await
    }
}

#[compiled_here]
impl Handler<api::RemoveSigningKey> for Applications {
    async fn handle(&self, caller: &Caller, op: api::RemoveSigningKey) -> Result<()> {
        let (id, _) = find(&caller.state().await?, &op.id)?;
        caller.propose(ChangeSigningKey { id, change: KeyChange::Remove }.into()).await
    }
}

/// Makes the first key for `purpose`, if there is none, before `command` adds the application that
/// needs it. So no application is ever without a key, and one that is refused leaves none behind.
pub(super) async fn provide_signing_key(
    caller: &Caller,
    state: &State,
    purpose: KeyPurpose,
    command: &Command,
) -> Result<()> {
    if state.signing_key(purpose, clock::now()).is_some() {
        return Ok(());
    }
    caller.check(state, command)?;
    let entry = Entry { time: clock::now(), command: command.clone() };
    done(state.clone().apply(u64::MAX, &entry))?;
    add_first_signing_key(caller, state, purpose).await
}

/// Creates the first SAML key when a request for the metadata needs it. Anybody can cause
/// that, but only one at a time, and only while there is none.
#[compiled_here]
pub async fn provide_saml_key(caller: &Caller) {
    loop {
        caller.logins.web.saml_key_requested().await;
        if let Err(error) = add_missing_saml_key(caller).await {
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

async fn add_missing_saml_key(caller: &Caller) -> Result<()> {
    let state = caller.state().await?;
    if state.has_signing_key(KeyPurpose::Saml) {
        return Ok(());
    }
    let context = ActorContext::new(Actor::Node(caller.node()), "", None);
    add_first_signing_key(&caller.with_context(context), &state, KeyPurpose::Saml).await
}

async fn add_first_signing_key(caller: &Caller, state: &State, purpose: KeyPurpose) -> Result<()> {
    // Two administrators who do this at once propose the same id, so only one key is added. The
    // authority makes it another id after a restore: applications cache keys by their ids.
    let authority = state.nodes().authority().ok_or(AdminError::NotFounded)?;
    let parts: [&[u8]; 2] = [common_name(purpose).as_bytes(), &authority.certificate];
    let id = SigningKeyId(caller.keys.short_digest("first signing key", &parts)?);
    // A copy of the request skips this change, so it must not count as one of the request's.
    let context = ActorContext::new(caller.context.actor.clone(), &caller.context.from, None)
        .with_ticket(caller.context.ticket.clone());
    match add_signing_key(&caller.with_context(context), id, purpose, None).await {
        Err(AdminError::Refused(Refusal::IdTaken)) => Ok(()),
        added => added,
    }
}

async fn add_signing_key(
    caller: &Caller,
    id: SigningKeyId,
    purpose: KeyPurpose,
    delay_ms: Option<u64>,
) -> Result<()> {
    let now = clock::now();
    let made = off_thread(move || NewSigningKey::generate(common_name(purpose), now)).await;
    let made = made.map_err(|_| KeyError::Sign)??;
    caller.follow_data_key().await?;
    let key = caller.keys.seal(Owner::SigningKey(id), &made.key)?;
    let change = KeyChange::Add { purpose, certificate: made.certificate.into(), key, delay_ms };
    caller.propose(ChangeSigningKey { id, change }.into()).await
}

async fn show_signing_key(caller: &Caller, id: &str) -> Result<SigningKeyView> {
    let state = caller.state().await?;
    let (id, key) = find(&state, id)?;
    Ok(view(&state, id, &key))
}

fn find(state: &State, id: &str) -> Result<(SigningKeyId, Arc<SigningKey>)> {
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
