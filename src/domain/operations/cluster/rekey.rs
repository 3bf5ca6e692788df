//! Replaces the data key of the whole cluster, step by step, while users log in.
//!
//! The new key goes to every full node over the connections between members. The log learns only its id.
//! The state says how far the replacement is, so any node can continue what another has begun.

use watchword_admin_kit::error::done;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, RekeyView};
use watchword_base::compiled_here;
use watchword_cluster::KeyStillNeeded;
use watchword_core::command::{Reseal, ResealedSecret, RetireKeys, UseKey};
use watchword_core::data_key::Secret;
use watchword_core::sealed::Sealed;
use watchword_core::{Command, Refusal, State};
use watchword_keys::{DataKey, KeyError, Keyring, Owner};

use crate::Nodes;

/// Secrets that one step seals again. Enough to justify a fresh read, and few enough that an
/// interrupted step loses little.
const STEP_SECRETS: usize = 4_096;
/// Bytes of sealed secrets in one entry of the log.
const ENTRY_SEALED_BYTES: usize = 32 * 1024;
/// How often another key is handed out because nodes came or went meanwhile.
const HAND_OUTS_MAX: usize = 3;

#[compiled_here]
impl Handler<api::ReplaceDataKey> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::ReplaceDataKey) -> Result<RekeyView> {
        let state = caller.state_for(api::ReplaceDataKey::NEEDS).await?;
        if state.data_keys().is_settled && op.body.begin {
            use_new_key(caller, state).await?;
            return rekey_view(caller, true).await;
        }
        if !state.data_keys().is_settled {
            let generation = state.data_keys().generation;
            let (keys, of) = (caller.keys.clone(), state);
            let resealed = off_the_runtime(move || sealed_anew(&keys, &of)).await??;
            if resealed.is_empty() {
                if let Some(waits_for) = wait_for_witnesses(caller).await? {
                    return Ok(RekeyView {
                        waits_for: Some(waits_for),
                        ..rekey_view(caller, false).await?
                    });
                }
                caller.propose(RetireKeys { generation }.into()).await?;
            } else {
                let applied = caller.cluster.propose_many(commands(resealed)).await?;
                applied.into_iter().try_for_each(done)?;
            }
        }
        rekey_view(caller, false).await
    }

    /// The steps after the first have the same body, and a program may send all under one key.
    fn repetition(op: &api::ReplaceDataKey) -> Repetition {
        if op.body.begin { Repetition::Kept } else { Repetition::Anew }
    }

    async fn recall(&self, caller: &Caller, _op: api::ReplaceDataKey) -> Result<RekeyView> {
        rekey_view(caller, true).await
    }
}

async fn rekey_view(caller: &Caller, begun: bool) -> Result<RekeyView> {
    let state = caller.state().await?;
    off_the_runtime(move || view(&state, begun)).await
}

/// Returns why the earlier keys must stay a little longer. A witness may have to bring a site
/// entries that are sealed under them.
async fn wait_for_witnesses(caller: &Caller) -> Result<Option<String>> {
    match caller.cluster.check_earlier_keys_unneeded().await {
        Ok(()) => Ok(None),
        // A snapshot may take long on a slow link.
        Err(reason @ (KeyStillNeeded::Held(_) | KeyStillNeeded::Behind(_))) => {
            Ok(Some(reason.to_string()))
        }
        Err(reason @ KeyStillNeeded::Silent(_)) => Err(AdminError::Conflict(format!(
            "all secrets are encrypted with the new data encryption key, but {reason}, then \
             run the command again"
        ))),
    }
}

/// Hands a new key to every full node and uses it.
async fn use_new_key(caller: &Caller, mut state: State) -> Result<()> {
    if state.nodes().authority().is_none() {
        return Err(AdminError::NotFounded);
    }
    let mut refused = None;
    for _ in 0..HAND_OUTS_MAX {
        match hand_out_and_use(caller, &state).await {
            // A node that was removed meanwhile knows the key, so the next try needs another
            // one.
            Err(AdminError::Refused(refusal @ Refusal::NodesChanged(_))) => {
                refused = Some(refusal);
                state = caller.state().await?;
            }
            used => return used,
        }
    }
    Err(refused.map_or(AdminError::UnexpectedResult, AdminError::Refused))
}

async fn hand_out_and_use(caller: &Caller, state: &State) -> Result<()> {
    caller.cluster.poll_all().await?;
    let generation = state.data_keys().generation + 1;
    let new = DataKey::generate(generation)?;
    let (key, encoded) = (new.id(), new.encode());
    let request_keys = caller.request_keys_for(state, &new)?;
    let fingerprint_key = caller.keys.fingerprint_key(state)?;
    let fingerprint_key = fingerprint_key.map(|key| key.seal_under(&new)).transpose()?;
    let keys = caller.keys.clone();
    off_the_runtime(move || keys.hold(new)).await??;
    let holders = caller.cluster.hand_out(&encoded).await?;
    tracing::info!(%key, ?holders, "a new data key was handed out");
    caller.propose(UseKey { key, generation, holders, request_keys, fingerprint_key }.into()).await
}

/// Runs slow work (a passphrase, a walk over all users) on a thread of its own.
async fn off_the_runtime<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T> {
    watchword_cluster::off_thread(work).await.map_err(|_| AdminError::UnexpectedResult)
}

fn view(state: &State, begun: bool) -> RekeyView {
    let keys = state.data_keys();
    RekeyView {
        key: keys.current.map(|key| key.to_string()).unwrap_or_default(),
        begun,
        secrets: state.secrets().count() as u64,
        left: left(state).count() as u64,
        is_finished: keys.is_settled,
        waits_for: None,
    }
}

/// The secrets that are sealed under an earlier key.
fn left(state: &State) -> impl Iterator<Item = (Secret, &Sealed)> {
    let keys = state.data_keys();
    state.secrets().filter(|(_, sealed)| !keys.is_current(sealed))
}

/// Seals the first of these secrets under the current key. Returns none if none are left.
fn sealed_anew(keys: &Keyring, state: &State) -> Result<Vec<ResealedSecret>> {
    let anew = |(secret, old): (Secret, &Sealed)| {
        let owner = owner(state, secret).ok_or(AdminError::NotFounded)?;
        let clear = keys.open(owner, old).map_err(|error| match error {
            KeyError::DoesNotOpen => AdminError::Conflict(format!(
                "cannot decrypt {} with any data encryption key on this node; reset or remove \
                 it, then run the command again",
                name(state, secret)
            )),
            error => error.into(),
        })?;
        Ok(ResealedSecret { secret, old: old.clone(), new: keys.seal(owner, &clear)? })
    };
    left(state).take(STEP_SECRETS).map(anew).collect()
}

/// The record that a secret is sealed for.
fn owner(state: &State, secret: Secret) -> Option<Owner> {
    Some(match secret {
        Secret::UserPassword(id) => Owner::UserPassword(id),
        Secret::UserNtHash(id) => Owner::UserNtHash(id),
        Secret::BackupPassphrase => Owner::BackupPassphrase,
        Secret::DeviceKey(id) | Secret::AppToken(id) => Owner::DeviceKey(id),
        Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) => Owner::ClientSecret(id),
        Secret::AuthorityKey => Owner::AuthorityKey(state.nodes().authority()?.cluster),
        Secret::DirectorySecret(id) => Owner::DirectorySecret(id),
        Secret::HttpsKey | Secret::AcmeCertificateKey | Secret::EapKey => Owner::HttpsKey,
        Secret::AcmeAccountKey => Owner::AcmeAccountKey,
        Secret::SigningKey(id) => Owner::SigningKey(id),
        Secret::UserPin(id, _) => Owner::UserPin(id),
        Secret::ProviderPassword(id) => Owner::ProviderPassword(id),
        Secret::Answer(id, _) => Owner::DeviceKey(id),
    })
}

/// The name of a secret, for messages.
fn name(state: &State, secret: Secret) -> String {
    let user = |id| state.user(id).map_or_else(String::new, |user| user.name.to_string());
    match secret {
        Secret::UserPassword(id) | Secret::UserNtHash(id) => {
            format!("the password for user {}", user(id))
        }
        Secret::BackupPassphrase => "the scheduled backup passphrase".to_owned(),
        Secret::UserPin(id, _) => format!("the PIN for user {}", user(id)),
        Secret::Answer(id, number) => {
            format!("the answer to security question {} of method {id}", number + 1)
        }
        Secret::ProviderPassword(id) => {
            let provider = state.provider(id).map_or("", |provider| &provider.fields.name);
            format!("the password for provider {provider}")
        }
        Secret::DeviceKey(id) | Secret::AppToken(id) => format!("the secret key for method {id}"),
        Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) => {
            let client = state.client(id).map_or("", |client| &client.name);
            format!("the shared secret for application {client}")
        }
        Secret::HttpsKey | Secret::AcmeCertificateKey => {
            "the HTTPS certificate's private key".to_owned()
        }
        Secret::EapKey => "the EAP certificate's private key".to_owned(),
        Secret::SigningKey(id) => format!("signing key {id}"),
        Secret::AcmeAccountKey => "the ACME account key".to_owned(),
        Secret::AuthorityKey => "the cluster CA's private key".to_owned(),
        Secret::DirectorySecret(id) => {
            let directory = state.directory(id).map_or("", |directory| &directory.name);
            format!("the service account password for directory {directory}")
        }
    }
}

/// Commands that are short enough for the log.
fn commands(resealed: Vec<ResealedSecret>) -> Vec<Command> {
    let mut commands = Vec::new();
    let (mut items, mut bytes) = (Vec::new(), 0);
    for item in resealed {
        bytes += item.old.as_bytes().len() + item.new.as_bytes().len();
        items.push(item);
        if bytes >= ENTRY_SEALED_BYTES {
            commands.push(Reseal { items: std::mem::take(&mut items) }.into());
            bytes = 0;
        }
    }
    if !items.is_empty() {
        commands.push(Reseal { items }.into());
    }
    commands
}

#[cfg(test)]
mod tests {
    use watchword_core::Entry;
    use watchword_core::format::Format;

    use watchword_core::limits::{ENTRY_BYTES_MAX, RESEALED_MAX, SEALED_BYTES_MAX};
    use watchword_core::time::Timestamp;

    use super::*;

    #[test]
    fn every_entry_is_short_enough_whatever_the_secrets_are() {
        for length in [21, 60, 140, SEALED_BYTES_MAX] {
            let sealed = Sealed::new(&vec![7; length]);
            let item = ResealedSecret {
                secret: Secret::DeviceKey(watchword_core::id::DeviceId([0xff; 16])),
                old: sealed.clone(),
                new: sealed,
            };
            let commands = commands(vec![item; 3_000]);
            let mut count = 0;
            for command in commands {
                let Command::Reseal(Reseal { items }) = &command else { panic!("a reseal") };
                count += items.len();
                assert!(items.len() <= RESEALED_MAX, "{length}");
                let entry = Entry { time: Timestamp(u64::MAX), command };
                assert!(entry.encode(Format::NEWEST).expect("encodes").len() <= ENTRY_BYTES_MAX);
            }
            assert_eq!(count, 3_000);
        }
    }
}
