//! Below feature level 6, `apply` does not know when a directory's password was set. So a run signs out the
//! users who have a session from before that.

use watchword_core::id::{SourceId, UserId};
use watchword_core::state::State;
use watchword_core::sync::{DirectoryPreset, SourcePerson};
use watchword_core::time::Timestamp;

/// The users of `people` whom a run must sign out.
pub(super) fn users_to_sign_out(
    state: &State,
    id: SourceId,
    people: &[SourcePerson],
) -> Vec<UserId> {
    let directory = state.source(id).and_then(|source| source.directory());
    let Some(directory) = directory else { return Vec::new() };
    if state.rules().follows_directory_passwords {
        return Vec::new();
    }
    let mut users = Vec::new();
    for person in people {
        let Some((user, _)) = state.linked_user(id, person.object) else { continue };
        let changed = match person.password_changed {
            // After a reset that the user must follow with a change, a domain gives no time.
            Some(Timestamp(0)) if directory.preset == DirectoryPreset::ActiveDirectory => {
                Timestamp(u64::MAX)
            }
            Some(changed) => changed,
            None => continue,
        };
        let accesses = state.accesses();
        let mut sessions = accesses.sessions_of(user).filter_map(|session| accesses.get(session));
        if sessions.any(|session| session.is_open(state.time()) && session.since < changed) {
            users.push(user);
        }
    }
    users
}
