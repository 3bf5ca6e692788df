//! Records the owners of API keys.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::access::actor::Actor;
use watchword_core::command::NoteKeyOwners;
use watchword_core::history::record::{Event, Record};
use watchword_core::id::{AccessId, UserId};
use watchword_core::state::State;

use crate::{AdminError, Result};

/// So many owners fit into one entry.
const OWNERS_PER_ENTRY: usize = 256;

/// The commands that give the pending keys of `state` their owners. There are none while this node lacks a part
/// of the audit log.
pub async fn owner_commands(cluster: &Cluster, state: &State) -> Result<Vec<NoteKeyOwners>> {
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
