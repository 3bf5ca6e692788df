//! The names that applications had, so that the sign-in log can show them after a rename or a removal.

use std::sync::Arc;

use crate::id::ClientId;
use crate::limits::CLIENTS_MAX;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// Each name by its application, and the number of the first sign-in that no longer had it.
pub(crate) type FormerClientNames = OrdMap<(ClientId, u64), Arc<str>>;

impl State {
    /// The name that `client` had at the sign-in with this number, if it has lost that name since.
    pub fn former_client_name(&self, client: ClientId, attempt: u64) -> Option<&Arc<str>> {
        let later = (client, attempt.saturating_add(1))..=(client, u64::MAX);
        self.former_client_names.range(later).next().map(|(_, name)| name)
    }

    /// The last name of an application that was removed.
    pub fn removed_client_name(&self, client: ClientId) -> Option<&Arc<str>> {
        let mut own = self.former_client_names.range((client, 0)..=(client, u64::MAX));
        own.next_back().map(|(_, name)| name).filter(|_| self.client(client).is_none())
    }

    /// The removed applications whose names are known.
    pub fn removed_clients(&self) -> impl Iterator<Item = ClientId> {
        let mut all: Vec<_> = self.former_client_names.keys().map(|(client, _)| *client).collect();
        all.dedup();
        all.into_iter().filter(|client| self.client(*client).is_none())
    }

    /// Records that `client` no longer has `name`.
    pub(crate) fn note_former_client_name(&mut self, client: ClientId, name: Arc<str>) {
        if !self.rules().keeps_record_context {
            return;
        }
        let names = &mut self.former_client_names;
        if names.len() >= CLIENTS_MAX {
            let oldest = names.keys().min_by_key(|(_, attempt)| *attempt).copied();
            oldest.and_then(|key| names.remove(&key));
        }
        names.entry((client, self.attempts.next())).or_insert(name);
    }
}
