//! The [owners of API keys](watchword_core::access::key_owner): taking a key over, the alert about a held one,
//! and finding the owners of keys from earlier releases.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use watchword_api::{self as api, AlertCode, AlertView, KeyView};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::access::Holder;
use watchword_core::access::actor::Actor;
use watchword_core::command::{NoteKeyOwners, TakeOverKey};
use watchword_core::history::record::{Event, Record};
use watchword_core::id::{AccessId, UserId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::key_view;
use crate::replica::Replica;
use crate::{Admin, AdminError, Handler};

/// Pause between two looks for keys whose owners are pending.
const LOOK: Duration = Duration::from_secs(2);
/// So many owners fit into one entry.
const OWNERS_PER_ENTRY: usize = 256;

#[compiled_here]
impl Handler<api::TakeOverKey> for Admin {
    async fn handle(&self, op: api::TakeOverKey) -> Result<KeyView, AdminError> {
        let unknown = || AdminError::NotFound { what: "API key", name: op.id.clone() };
        let key = op.id.parse().map_err(|_| unknown())?;
        let state = self.state_for(api::TakeOverKey::NEEDS).await?;
        if state.accesses().get(key).is_none_or(|access| access.person().is_some()) {
            return Err(unknown());
        }
        self.propose(TakeOverKey { key }.into()).await?;
        let state = self.state().await?;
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
pub(crate) fn alerts(state: &State, now: Timestamp) -> Vec<AlertView> {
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
    replica: Replica,
}

impl Admin {
    /// The background work that gives older keys their owners.
    pub fn key_owner_lookup(&self) -> KeyOwnerLookup {
        KeyOwnerLookup { replica: self.replica.clone() }
    }
}

impl KeyOwnerLookup {
    /// Works at the leader once the upgrade is finished, and ends when no owner is pending.
    #[compiled_here]
    pub async fn run(self, stop: CancellationToken) {
        let mut look = tokio::time::interval(LOOK);
        while stop.run_until_cancelled(look.tick()).await.is_some() {
            let cluster = &self.replica.cluster;
            if !cluster.look(State::rules).holds_keys {
                continue;
            }
            if cluster.look(|state| state.keys_with_pending_owner().next().is_none()) {
                return;
            }
            if self.replica.leads()
                && let Err(error) = self.note_owners().await
            {
                tracing::warn!(error = chain(&error), "cannot look up the owners of API keys");
            }
        }
    }

    async fn note_owners(&self) -> Result<(), AdminError> {
        let cluster = &self.replica.cluster;
        let state = cluster.read_archived().await?;
        for command in owner_commands(cluster, &state).await? {
            self.replica.propose_alone(command.into()).await?;
        }
        Ok(())
    }
}

/// The commands that give the pending keys of `state` their owners. There are none while this node lacks a part
/// of the audit log.
pub(crate) async fn owner_commands(
    cluster: &Cluster,
    state: &State,
) -> Result<Vec<NoteKeyOwners>, AdminError> {
    let records = 0..state.history().next();
    if state.keys_with_pending_owner().next().is_none() || cluster.lacks_history(&records) {
        return Ok(Vec::new());
    }
    let cluster = cluster.clone();
    let reading = off_thread(move || {
        let mut makers = BTreeMap::new();
        let see = |_: u64, record: Record| {
            if let Record::Event(event) = record {
                note_maker(&mut makers, &event);
            }
            ControlFlow::Continue(())
        };
        cluster.visit_some_history(records, Order::OldestFirst, None, |_login| false, see)?;
        Ok::<_, HistoryError>(makers)
    });
    let makers = reading.await.map_err(|_| AdminError::UnexpectedResult)??;
    let owners: Vec<_> = state
        .keys_with_pending_owner()
        .map(|key| (key, makers.get(&key).copied().flatten()))
        .collect();
    Ok(owners.chunks(OWNERS_PER_ENTRY).map(|it| NoteKeyOwners { owners: it.to_vec() }).collect())
}

fn note_maker(makers: &mut BTreeMap<AccessId, Option<UserId>>, event: &Event) {
    if event.action != "key.add" {
        return;
    }
    let id = event.changes.iter().find(|change| change.field == "id");
    let Some(key) = id.and_then(|change| change.after.as_deref()?.parse().ok()) else { return };
    let maker = match &event.actor {
        Actor::Application { key, .. } => makers.get(key).copied().flatten(),
        actor => actor.user(),
    };
    makers.insert(key, maker);
}
