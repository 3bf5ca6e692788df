//! The [owners of API keys](watchword_core::access::key_owner): taking a key over, the alert about a held one,
//! and finding the owners of keys from earlier releases.

use std::time::Duration;

use watchword_admin_kit::access::key_owner::owner_commands;
use watchword_admin_kit::{AdminError, Caller, Handler, LeaderTask, Replica, Result};
use watchword_api::{self as api, AlertCode, AlertView, KeyView};
use watchword_base::compiled_here;
use watchword_core::access::Holder;
use watchword_core::command::TakeOverKey;
use watchword_core::id::AccessId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::key_view;
use crate::ApiKeys;

/// Pause between two looks for keys whose owners are pending.
const LOOK: Duration = Duration::from_secs(2);

#[compiled_here]
impl Handler<api::TakeOverKey> for ApiKeys {
    async fn handle(&self, caller: &Caller, op: api::TakeOverKey) -> Result<KeyView> {
        let unknown = || AdminError::NotFound { what: "API key", name: op.id.clone() };
        let key = op.id.parse().map_err(|_| unknown())?;
        let state = caller.state_for(api::TakeOverKey::NEEDS).await?;
        if state.accesses().get(key).is_none_or(|access| access.person().is_some()) {
            return Err(unknown());
        }
        caller.propose(TakeOverKey { key }.into()).await?;
        let state = caller.state().await?;
        Ok(key_view(&state, key, state.accesses().get(key).ok_or_else(unknown)?))
    }
}

/// The name of the owner of `key`, if it has one.
pub(super) fn owner_name(state: &State, key: AccessId) -> Option<String> {
    let user = state.key_owner(key)?.user()?;
    if state.user(user).is_some() {
        return Some(state.own_name(user).to_string());
    }
    Some(match state.restorable_user(user) {
        Some(entry) => format!("{} (deleted)", entry.user.name),
        None => "a deleted user".to_owned(),
    })
}

/// One alert for each held key that has not expired at `now`.
pub fn alerts(state: &State, now: Timestamp) -> Vec<AlertView> {
    state.held_keys().filter_map(|key| alert(state, key, now)).collect()
}

fn alert(state: &State, key: AccessId, now: Timestamp) -> Option<AlertView> {
    let access = state.accesses().get(key).filter(|access| access.is_open(now))?;
    let Holder::Application { client, permissions, .. } = &access.holder else { return None };
    let effect = if permissions.iter().all(|it| it.outlasts_hold()) {
        "It still works"
    } else {
        "Its administrative requests are denied"
    };
    let text = format!(
        "The API key {:?} belongs to {}, who lost access and may have a copy. {effect}. Replace \
         the key, or run: watchword key take-over {key}",
        format!("{} {}", state.client(*client)?.name, access.label).trim_end(),
        owner_name(state, key)?
    );
    Some(AlertCode::ApiKeyHeld.about(key, text))
}

/// Finds in the audit log who has made the keys of earlier releases.
pub struct KeyOwnerLookup {
    pub replica: Replica,
}

#[compiled_here]
impl LeaderTask for KeyOwnerLookup {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "cannot look up the owners of API keys";

    async fn step(&mut self) -> Result<()> {
        let cluster = &self.replica.cluster;
        if !cluster.look(has_pending_owners) {
            return Ok(());
        }
        let state = cluster.read_archived().await?;
        for command in owner_commands(cluster, &state).await? {
            self.replica.propose_alone(command.into()).await?;
        }
        Ok(())
    }
}

fn has_pending_owners(state: &State) -> bool {
    state.rules().holds_keys && state.keys_with_pending_owner().next().is_some()
}
