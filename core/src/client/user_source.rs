//! Keeps [`FirstFactor::UserSource`] in step with the sync sources.

use std::sync::Arc;

use super::{FirstFactor, Source};
use crate::state::State;
use crate::user::User;

impl State {
    /// Where `user` comes from. A SCIM client checks no passwords, so its users have local ones.
    pub fn own_source(&self, user: &User) -> Source {
        let directory = user.link.as_ref().and_then(|link| self.source(link.source)?.directory());
        directory.map_or(Source::Local, |directory| Source::Directory(directory.id))
    }

    /// Every source that users can come from.
    pub fn user_sources(&self) -> Arc<[Source]> {
        let directories = self.directories().map(|(id, _)| id);
        let synced = directories.filter(|&id| self.sources_of_directory(id).next().is_some());
        synced.map(Source::Directory).chain([Source::Local]).collect()
    }

    /// Call this after the entry `index` has added, changed or removed a sync source.
    pub(crate) fn follow_user_sources(&mut self, index: u64) {
        let sources = self.user_sources();
        let outdated = self.clients().filter(|(_, client)| {
            matches!(&client.policy.first_factor, FirstFactor::UserSource(old) if *old != sources)
        });
        for id in outdated.map(|(id, _)| id).collect::<Vec<_>>() {
            let first_factor = FirstFactor::UserSource(sources.clone());
            self.revise_client(index, id, |client| client.policy.first_factor = first_factor);
        }
    }
}
