//! Directories that keep an [outage plan](watchword_core::outage) from working: the application asks them first,
//! and they fail in a way that is no outage. The state does not show this, so only a probe can.

use std::sync::Arc;

use watchword_core::client::{ClientPolicy, Source};
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::state::State;

use crate::DirectoryAccess;
use crate::examine::linked_user::Asking;

/// The errors of the directories that one application asks before the one with the plan.
pub struct EarlierErrors {
    policy: ClientPolicy,
    errors: Vec<(DirectoryId, String)>,
}

impl EarlierErrors {
    /// Probes the directories that `policy` names before `planned`, from this node.
    pub async fn probe(
        directories: Arc<DirectoryAccess>,
        policy: ClientPolicy,
        planned: DirectoryId,
    ) -> Self {
        let mut errors = Vec::new();
        for source in policy.first_factor.sources() {
            let Source::Directory(id) = *source else { continue };
            if id == planned {
                break;
            }
            if let Some(error) = directories.clone().error_of(id).await {
                errors.push((id, error));
            }
        }
        Self { policy, errors }
    }

    /// Why a sign-in of `user` would end before the plan applies.
    pub fn obstacle(&self, state: &State, user: UserId) -> Option<String> {
        let user = state.user(user)?;
        let sources = self.policy.first_factor.sources_for(state, user);
        self.errors.iter().find_map(|(id, error)| {
            let directory = state.directory(*id)?;
            let is_asked = sources.contains(&Source::Directory(*id))
                && Asking::among(state, sources, user, *id, directory) != Asking::Never;
            is_asked
                .then(|| format!("directory {} is asked first, and fails: {error}", directory.name))
        })
    }
}
