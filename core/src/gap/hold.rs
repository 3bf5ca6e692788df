//! What is held while a [review](super::review) is open. A lost entry may have taken any of it away.
//!
//! Nothing is removed from the state, and no list of held roles exists: all are held but those of the one
//! owner whom root has named. So no sync, import, configuration file or revert can release one.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::Refusal;
use crate::id::{AccessId, SourceId, UserId};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::self_service::Offer;
use crate::user::strength::EnrolledBy;

/// How long the users of a directory wait for its first sync, at most.
const SYNC_WAIT_MS: u64 = 5 * 60 * 1000;

impl State {
    /// Whether `user` has roles that wait for the review.
    pub fn has_held_roles(&self, user: UserId) -> bool {
        self.review().is_some_and(|review| review.owner != Some(user))
            && !self.grants(user).is_empty()
    }

    /// Refuses a permission that `actor` has, if it is held.
    pub(crate) fn check_review_hold(
        &self,
        actor: &Actor,
        permission: Permission,
    ) -> Result<(), Refusal> {
        let Some(review) = self.review() else { return Ok(()) };
        match *actor {
            Actor::Administrator { user, .. } | Actor::Session { user, .. }
                if self.has_held_roles(user) =>
            {
                Err(Refusal::RolesAwaitReview)
            }
            Actor::Application { key, .. }
                if !permission.outlasts_hold()
                    && self.accesses.get(key).is_some_and(|key| review.holds_key(key)) =>
            {
                Err(Refusal::KeyAwaitsReview)
            }
            _ => Ok(()),
        }
    }

    /// Checks that the user of `session` may take `offer` now. The user may have enrolled in the gap, so the
    /// password is not enough. Nor is a method: it may have been revoked, and must not leave a successor.
    ///
    /// # Errors
    /// When it adds a method, and neither an invitation nor a pass has opened the session.
    pub fn check_enrolment_hold(&self, offer: Offer, session: AccessId) -> Result<(), Refusal> {
        use Offer::*;
        let adds_method = match offer {
            App | Passkey | Text | Call | Authenticator | Token | Codes | Questions => true,
            Pin | Method | Language | Bypass => false,
        };
        let is_invited = matches!(
            self.voucher_in(session),
            EnrolledBy::Invitation | EnrolledBy::LaterInvitation | EnrolledBy::AccessPass
        );
        if self.is_under_review() && adds_method && !is_invited {
            return Err(Refusal::EnrolmentAwaitsReview);
        }
        Ok(())
    }

    /// Whether `user` must wait at `now` for the sync that finds the gap's leavers.
    pub(crate) fn awaits_sync(&self, user: UserId, now: Timestamp) -> bool {
        let Some(review) = self.review() else { return false };
        let Some(id) = self.link(user).map(|link| link.source) else { return false };
        review.syncing_since.is_none_or(|since| now.ms_since(since) < SYNC_WAIT_MS)
            && self.source(id).is_some_and(|it| it.directory().is_some() && !it.is_paused)
            && self.has_unsynced_long_gap(id)
    }

    /// Whether `source` has had no successful run since a long gap. That run finds the leavers of the whole
    /// gap at once, so their number is no sign of a mistake.
    pub(crate) fn has_unsynced_long_gap(&self, source: SourceId) -> bool {
        let since = self.source_status(source).and_then(|status| status.restored_from);
        since.is_some_and(|since| {
            self.closed_gaps().iter().any(|gap| gap.is_long() && gap.last_known >= since)
        })
    }
}
