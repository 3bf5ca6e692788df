//! Notices that a user's password was set in the directory.

use super::SourceLink;
use crate::id::UserId;
use crate::state::State;
use crate::time::Timestamp;

/// How far a directory's clock may be ahead when it stamps a change that we have made, in milliseconds.
const CLOCK_TOLERANCE_MS: u64 = 5_000;

impl SourceLink {
    /// Notes the `reported` time of the password, and returns whether somebody has set another since.
    pub(super) fn follow_password(&mut self, reported: Option<Timestamp>) -> bool {
        let Some(reported) = reported else { return false };
        let was_renewed = std::mem::take(&mut self.is_password_renewed);
        let Some(known) = self.password_changed.replace(reported) else { return false };
        if was_renewed {
            return reported == Timestamp(0) || reported > known.plus_ms(CLOCK_TOLERANCE_MS);
        }
        reported != known
    }
}

impl State {
    /// Notes that a user has changed the directory's password in a sign-in. That has ended the older
    /// sessions already, and the next run must not end the new one.
    pub(crate) fn note_renewed_password(&mut self, id: UserId, now: Timestamp) {
        let is_read = self.link(id).is_some_and(|link| link.scim.is_none());
        if is_read && self.rules().follows_directory_passwords {
            self.change_link(id, |link| {
                link.password_changed = Some(now);
                link.is_password_renewed = true;
            });
        }
    }
}
