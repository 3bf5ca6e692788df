//! Replaces the data key of the whole cluster, step by step, while users log in.
//!
//! The new key goes to every full node over the connections between members. The log learns only its id.
//! The state says how far the replacement is, so any node can continue what another has begun.

use watchword_admin_kit::error::done;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, RekeySpec, RekeyView};
use watchword_base::compiled_here;
use watchword_cluster::KeyStillNeeded;
use watchword_core::command::{RetireKeys, ScheduleBackups, UseKey};
use watchword_core::{Refusal, State};
use watchword_keys::{DataKey, RecoveryKey, ResealError};

use crate::Nodes;

/// Secrets that one step seals again. Enough to justify a fresh read, and few enough that an
/// interrupted step loses little.
const STEP_SECRETS: usize = 4_096;
/// How often another key is handed out because nodes came or went meanwhile.
const HAND_OUTS_MAX: usize = 3;

#[compiled_here]
impl Handler<api::ReplaceDataKey> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::ReplaceDataKey) -> Result<RekeyView> {
        let state = caller.state_for(api::ReplaceDataKey::NEEDS).await?;
        if state.data_keys().is_settled && op.body.begin {
            let recovery_key = new_recovery_key(caller, &state, op.body)?;
            use_new_key(caller, state, recovery_key.as_ref()).await?;
            return rekey_view(caller, true).await;
        }
        if !state.data_keys().is_settled {
            let generation = state.data_keys().generation;
            let (keys, of) = (caller.keys.clone(), state);
            let resealed = off_the_runtime(move || keys.reseal(&of, STEP_SECRETS)).await?;
            let resealed = resealed.map_err(|error| match error {
                ResealError::DoesNotOpen(_) => AdminError::Conflict(format!(
                    "{error}; reset or remove it, then run the command again"
                )),
                ResealError::Key(error) => error.into(),
            })?;
            if resealed.is_empty() {
                if let Some(waits_for) = wait_for_witnesses(caller).await? {
                    return Ok(RekeyView {
                        waits_for: Some(waits_for),
                        ..rekey_view(caller, false).await?
                    });
                }
                caller.propose(RetireKeys { generation }.into()).await?;
            } else {
                let applied = caller.cluster.propose_many(resealed).await?;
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

/// The recovery key that `spec` asks for. It is checked before any node gets a new data key.
fn new_recovery_key(
    caller: &Caller,
    state: &State,
    spec: RekeySpec,
) -> Result<Option<RecoveryKey>> {
    if !spec.new_recovery_key {
        return Ok(None);
    }
    caller.allow(ScheduleBackups::PERMISSION)?;
    if state.backup_schedule().is_none() {
        let reason = "backups are stopped, so there is no recovery key to replace";
        return Err(AdminError::field("new_recovery_key", reason));
    }
    Ok(Some(RecoveryKey::generate()?))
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
async fn use_new_key(
    caller: &Caller,
    mut state: State,
    recovery_key: Option<&RecoveryKey>,
) -> Result<()> {
    if state.nodes().authority().is_none() {
        return Err(AdminError::NotFounded);
    }
    let mut refused = None;
    for _ in 0..HAND_OUTS_MAX {
        match hand_out_and_use(caller, &state, recovery_key).await {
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

async fn hand_out_and_use(
    caller: &Caller,
    state: &State,
    recovery_key: Option<&RecoveryKey>,
) -> Result<()> {
    caller.cluster.poll_all().await?;
    let generation = state.data_keys().generation + 1;
    let new = DataKey::generate(generation)?;
    let (key, encoded) = (new.id(), new.encode());
    let request_keys = caller.request_keys_for(state, &new)?;
    let fingerprint_key = caller.keys.fingerprint_key(state)?;
    let fingerprint_key = fingerprint_key.map(|key| key.seal_under(&new)).transpose()?;
    let recovery_key = recovery_key.map(|key| key.seal_under(&new)).transpose()?;
    let keys = caller.keys.clone();
    off_the_runtime(move || keys.hold(new)).await??;
    let holders = caller.cluster.hand_out(&encoded).await?;
    tracing::info!(%key, ?holders, "a new data key was handed out");
    caller
        .propose(
            UseKey { key, generation, holders, request_keys, fingerprint_key, recovery_key }.into(),
        )
        .await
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
        left: state.secrets().filter(|(_, sealed)| !keys.is_current(sealed)).count() as u64,
        is_finished: keys.is_settled,
        waits_for: None,
    }
}
