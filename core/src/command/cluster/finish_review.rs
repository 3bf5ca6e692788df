//! Finishes the review of a long gap; see [`crate::gap::review`].

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{
    Applied, Apply, Command, EndAccess, GrantGroupRoles, GrantRoles, Moment, Refusal,
};
use crate::gap::review::{Review, ReviewItem};
use crate::state::State;

/// Revokes what is not kept, and releases all holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FinishReview {
    /// The [`State::review_version`] that was reviewed.
    pub version: u64,
    /// What stays. The roles of the owner whom root has named always do.
    pub keep: Vec<ReviewItem>,
}

impl FinishReview {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditAdministrators;

    /// What it revokes in `state`.
    pub fn revoked(&self, state: &State) -> Vec<ReviewItem> {
        let reviewer = state.review().and_then(Review::owner).map(ReviewItem::UserRoles);
        let mut items = state.review_items();
        items.retain(|item| !self.keep.contains(item) && Some(*item) != reviewer);
        items
    }

    /// The ordinary changes that come first. [`Change`](crate::command::Change) records each by itself.
    pub(in crate::command) fn changes(&self, state: &State) -> Vec<Command> {
        let change = |item| match item {
            ReviewItem::UserRoles(user) => Some(GrantRoles { user, grants: Vec::new() }.into()),
            ReviewItem::GroupRoles(group) => {
                Some(GrantGroupRoles { group, grants: Vec::new() }.into())
            }
            ReviewItem::Key(access) => Some(EndAccess { access }.into()),
            ReviewItem::LegacyServer(_) => None,
        };
        self.revoked(state).into_iter().filter_map(change).collect()
    }
}

impl Apply for FinishReview {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if !state.is_under_review() {
            return Err(Refusal::NoOpenReview);
        }
        if self.version != state.review_version() {
            return Err(Refusal::ChangedMeanwhile);
        }
        let mut next = state.clone();
        // The envelope has made them, if there is one.
        for change in self.changes(state) {
            if let Applied::Refused(refusal) = change.apply(&mut next, at) {
                return Err(refusal);
            }
        }
        for item in self.revoked(state) {
            if let ReviewItem::LegacyServer(id) = item {
                next.revise_client(at.index, id, |client| {
                    client.policy.old_server.iter_mut().for_each(|old| old.until = None);
                });
            }
        }
        next.gap_state.review = None;
        next.forget_all_withheld();
        *state = next;
        Ok(())
    }
}

impl Audited for FinishReview {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "restore_review.finish"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::LegacyServers)
    }
}
