//! The review of a long gap: an owner says which of the [held](super::hold) privileges stay.
//!
//! A new kind of thing to decide is a variant of [`ReviewItem`]. [`State::review_items`] lists it, and
//! [`FinishReview`](crate::command::FinishReview) says what becomes of it.

use std::sync::Arc;

use super::Gap;
use crate::access::{Access, Holder};
use crate::id::{AccessId, ClientId, GroupId, UserId};
use crate::login::attempt::{Asker, Attempt, Verdict};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// A review that is not finished. It never ends by itself.
#[derive(Clone, Default)]
pub struct Review {
    /// How many gaps were closed before its first one.
    pub(crate) earlier_gaps: u64,
    /// The owner whose roles are not held.
    pub(crate) owner: Option<UserId>,
    /// The held API keys, each with its last use before the gap. They are known by their digests, because a
    /// configuration file changes a key by replacing it.
    pub(crate) keys: OrdMap<[u8; 32], Option<Timestamp>>,
    /// The last sign-in of each administrator before the gap.
    pub(crate) last_seen: OrdMap<UserId, Timestamp>,
    /// The last sign-in of each user since the gap.
    pub(crate) signed_in: OrdMap<UserId, Timestamp>,
    /// When the cluster went on after the latest long gap. `None`: it has not yet.
    pub(crate) syncing_since: Option<Timestamp>,
}

/// Something that the review keeps or revokes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReviewItem {
    /// The legacy MFA server of an application.
    LegacyServer(ClientId),
    /// The roles that a user was given directly.
    UserRoles(UserId),
    /// The roles that a group gives to its members.
    GroupRoles(GroupId),
    /// An API key with administrative permissions.
    Key(AccessId),
}

impl Review {
    /// The owner whom root has named.
    pub fn owner(&self) -> Option<UserId> {
        self.owner
    }

    /// When the administrator `user` last signed in before the gap.
    pub fn last_seen(&self, user: UserId) -> Option<Timestamp> {
        self.last_seen.get(&user).copied()
    }

    /// The day on which `key` was last used before the gap.
    pub fn last_use(&self, key: &Access) -> Option<Timestamp> {
        self.keys.get(&key.digest).copied().flatten()
    }

    /// Who has signed in since the gap, and when last. Some may have been deleted since.
    pub fn signed_in(&self) -> impl Iterator<Item = (UserId, Timestamp)> {
        self.signed_in.iter().map(|(&user, &time)| (user, time))
    }

    /// Whether `user` is among them.
    pub fn has_signed_in(&self, user: UserId) -> bool {
        self.signed_in.contains_key(&user)
    }

    pub(super) fn holds_key(&self, key: &Access) -> bool {
        self.keys.contains_key(&key.digest)
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let moment = |time| shift.moment(time);
        self.keys = self.keys.iter().map(|(&key, used)| (key, used.map(moment))).collect();
        for times in [&mut self.last_seen, &mut self.signed_in] {
            *times = times.iter().map(|(&user, &time)| (user, moment(time))).collect();
        }
        self.syncing_since = self.syncing_since.map(moment);
    }
}

impl State {
    /// The open review.
    pub fn review(&self) -> Option<&Review> {
        self.gap_state.review.as_deref()
    }

    /// Whether a review is open.
    pub fn is_under_review(&self) -> bool {
        self.gap_state.review.is_some()
    }

    /// The gaps that the open review is about, the oldest first.
    pub fn gaps_under_review(&self) -> &[Gap] {
        let earlier = self.review().and_then(|it| usize::try_from(it.earlier_gaps).ok());
        earlier.and_then(|earlier| self.closed_gaps().get(earlier..)).unwrap_or_default()
    }

    /// Goes up with each gap, so that nobody finishes a review without having seen the latest.
    pub fn review_version(&self) -> u64 {
        self.closed_gaps().len() as u64
    }

    /// What the open review decides, in order.
    pub fn review_items(&self) -> Vec<ReviewItem> {
        let Some(review) = self.review() else { return Vec::new() };
        let mut items = Vec::new();
        for (id, client) in self.clients() {
            if client.policy.old_server.is_some_and(|old| old.is_asked(self.time)) {
                items.push(ReviewItem::LegacyServer(id));
            }
        }
        for (id, grants) in self.administrators() {
            if grants.iter().any(|grant| grant.via.is_none()) {
                items.push(ReviewItem::UserRoles(id));
            }
        }
        for (id, group) in self.groups() {
            if !group.grants.is_empty() {
                items.push(ReviewItem::GroupRoles(id));
            }
        }
        for (id, key) in self.accesses.iter() {
            if is_administrative(key) && review.holds_key(key) {
                items.push(ReviewItem::Key(id));
            }
        }
        items
    }

    /// Opens a review for the gap that is being closed. An open one keeps its holds, but loses its owner:
    /// a lost entry may have named another.
    pub(super) fn open_review(&mut self) {
        let mut review = match self.review() {
            Some(open) => Review { owner: None, syncing_since: None, ..open.clone() },
            None => Review {
                earlier_gaps: self.review_version(),
                last_seen: self.last_sign_ins_of_administrators(),
                ..Review::default()
            },
        };
        // All keys, because a configuration file could give any of them more permissions.
        for (_, key) in self.accesses.iter().filter(|(_, access)| access.person().is_none()) {
            if !review.holds_key(key) {
                review.keys.insert(key.digest, key.used);
            }
        }
        self.gap_state.review = Some(Arc::new(review));
    }

    /// Releases the roles of `user` in place of those of the owner who was named before.
    pub(crate) fn name_reviewer(&mut self, user: UserId) {
        if let Some(review) = &mut self.gap_state.review {
            Arc::make_mut(review).owner = Some(user);
        }
    }

    /// Lists the user of `attempt` for the review, if it is a sign-in that was accepted.
    pub(crate) fn note_for_review(&mut self, attempt: &Attempt) {
        if let Some(review) = &mut self.gap_state.review
            && let Some(user) = signed_in_user(attempt)
        {
            Arc::make_mut(review).signed_in.insert(user, attempt.time);
        }
    }

    fn last_sign_ins_of_administrators(&self) -> OrdMap<UserId, Timestamp> {
        let counted = self.administrators();
        let counted = counted.filter_map(|(id, _)| Some((id, self.totals.last_sign_in(id)?)));
        let mut last: OrdMap<_, _> = counted.collect();
        // The totals lag behind.
        for (_, attempt) in self.attempts.iter_from(0) {
            if let Some(user) = signed_in_user(attempt).filter(|it| !self.grants(*it).is_empty()) {
                last.insert(user, attempt.time);
            }
        }
        last
    }
}

fn is_administrative(key: &Access) -> bool {
    match &key.holder {
        Holder::Application { permissions, .. } => permissions.iter().any(|it| !it.outlasts_hold()),
        Holder::Person { .. } => false,
    }
}

fn signed_in_user(attempt: &Attempt) -> Option<UserId> {
    match (attempt.asker, attempt.verdict) {
        (Asker::Client(_), Verdict::Accepted(_)) => attempt.user,
        _ => None,
    }
}
