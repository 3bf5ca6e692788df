//! Checks a login that the client's [old server](crate::login::access::old_server) has accepted.

use super::verdict::Stale;
use crate::client::{ClientPolicy, FirstFactor};
use crate::command::{FirstProof, LoginClaim, Moment};
use crate::id::DirectoryId;
use crate::state::State;

/// Checks that the client still asks this directory, as it is now, about this user. The caller has
/// checked that the name is the user's, and that the user is neither blocked nor locked.
pub(super) fn check_old_server(
    state: &State,
    at: Moment,
    command: &LoginClaim,
    policy: Option<&ClientPolicy>,
    first: FirstProof,
    (directory, revision): (DirectoryId, u64),
) -> Result<(), Stale> {
    let user = command.user.and_then(|user| state.user(user)).ok_or(Stale)?;
    let is_current = state.directory(directory).is_some_and(|it| it.revision == revision);
    // A test in the console has no policy, and lets nobody in.
    let is_asked = policy.is_none_or(|policy| {
        // If the client has checked the password, only its signature says whose password that was.
        let expected = match policy.first_factor {
            FirstFactor::None => FirstProof::Signed,
            FirstFactor::Sources(_) | FirstFactor::UserSource(_) => {
                FirstProof::Directory { directory, revision }
            }
        };
        let lasts =
            policy.old_server.is_some_and(|old| old.directory == directory && old.is_asked(at.now));
        first == expected && lasts
    });
    let counts = is_current
        && is_asked
        && !state.is_under_review()
        && state.may_use_old_server(user, &command.username);
    if counts { Ok(()) } else { Err(Stale) }
}
