//! What a help desk looks for in a list of users, and counts.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use watchword_api::UserStatus;
use watchword_base::clock;
use watchword_core::access::role::UserScope;
use watchword_core::history::event::BY_USER;
use watchword_core::id::UserId;
use watchword_core::login::lockout::guess_budget::Guesses;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::sync::InvitationState;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use super::index::UserIdSet;
use super::index_text::IndexLine;
use crate::history::statistics::StatisticsCache;

/// After so many milliseconds without a login, a user counts as inactive.
pub(super) const INACTIVE_MS: u64 = 30 * 24 * 3_600 * 1_000;

/// Whether `user` has no method for every day but phones, and no provider reaches them.
pub fn is_unreachable(state: &State, user: &User) -> bool {
    let flags = UserFlags::of(state, user, state.time());
    flags.has(UserStatus::Telephone)
        && flags.with_providers(UserFlags::reached(state)).has(UserStatus::Unreachable)
}

/// A set of [`UserStatus`]. Two higher bits say which providers a user with only phones needs: so it
/// stays true when providers come and go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UserFlags(u32);

/// The bits of a user whose end date has passed, and of one whose end date is still to come.
const HAS_ENDED: u32 = 1 << 28;
const WILL_END: u32 = 1 << 29;
/// The bits of a user with only phones, by the providers that reach them.
const NEEDS_TEXT: u32 = 1 << 30;
const NEEDS_CALL: u32 = 1 << 31;

impl UserFlags {
    /// What the user's own record says at `now`. Invitations and logins are recorded elsewhere.
    pub fn of(state: &State, user: &User, now: Timestamp) -> Self {
        let block = user.block_at(now);
        let lockouts = [&user.password_lockout, &user.passcode_lockout];
        let is_locked = lockouts.iter().any(|lockout| lockout.locked_until(now).is_some());
        let closed_until =
            user.password_lockout.closed_until(now, state.settings().password_limits());
        let everyday = || state.devices_of(user).filter(|(_, device)| device.is_everyday());
        let has_none = everyday().next().is_none();
        let has_phones_only = !has_none && everyday().all(|(_, device)| device.phone().is_some());
        let phones =
            everyday().filter_map(|(_, device)| device.phone()).filter(|_| has_phones_only);
        let mut flags = Self::of_media(phones.map(|phone| phone.contact.into()));
        if user.end_date().is_some() {
            flags.0 |= if user.has_ended(now) { HAS_ENDED } else { WILL_END };
        }
        flags
            .with(UserStatus::Enabled, user.enabled && block.is_none() && !is_locked)
            .with(UserStatus::Disabled, !user.enabled)
            .with(UserStatus::NotDisabled, user.enabled)
            .with(UserStatus::Synced, user.link.is_some() && !user.is_leaver())
            .with(UserStatus::Deprovisioned, user.is_leaver())
            .with(UserStatus::Blocked, block.is_some())
            .with(UserStatus::Locked, is_locked || closed_until.is_some())
            .with(UserStatus::Fraud, block.is_some_and(|block| *block.by == *BY_USER))
            .with(UserStatus::Unenrolled, user.enabled && has_none)
            .with(UserStatus::Telephone, user.enabled && has_phones_only)
            .with(UserStatus::Bypassed, user.bypass_at(now).is_some())
    }

    /// The phones that a provider reaches.
    pub fn reached(state: &State) -> Self {
        let media = [Medium::Text, Medium::Call].into_iter();
        Self::of_media(media.filter(|medium| !state.carriers(*medium).is_empty()))
    }

    fn of_media(media: impl Iterator<Item = Medium>) -> Self {
        Self(media.fold(0, |bits, medium| {
            bits | if medium == Medium::Call { NEEDS_CALL } else { NEEDS_TEXT }
        }))
    }

    /// With what depends on the providers. `reached` is from [`Self::reached`].
    pub(super) fn with_providers(self, reached: Self) -> Self {
        let is_unreachable = self.has(UserStatus::Telephone) && self.0 & reached.0 == 0;
        let has_method = !self.has(UserStatus::Unenrolled) && !is_unreachable;
        let is_open = self.has(UserStatus::Enabled) && self.counts_as_enabled();
        self.with(UserStatus::Unreachable, is_unreachable)
            .with(UserStatus::Ready, is_open && has_method)
    }

    /// See [`State::counts_as_enabled`].
    pub(super) fn counts_as_enabled(self) -> bool {
        !self.has(UserStatus::Disabled) && !self.has(UserStatus::Dormant) && self.0 & HAS_ENDED == 0
    }

    /// Whether they change when time passes, although the record stays as it is.
    pub(super) fn may_expire(self) -> bool {
        let timed =
            [UserStatus::Blocked, UserStatus::Locked, UserStatus::Fraud, UserStatus::Bypassed];
        timed.into_iter().any(|status| self.has(status)) || self.0 & WILL_END != 0
    }

    pub(super) fn with(self, status: UserStatus, is_true: bool) -> Self {
        Self(self.0 | u32::from(is_true) << status as u32)
    }

    pub fn has(self, status: UserStatus) -> bool {
        self.0 & 1 << status as u32 != 0
    }
}

/// The users whose password somebody else may know.
pub fn suspicious(state: &State, now: Timestamp) -> impl Iterator<Item = (UserId, Guesses)> {
    state.guessed_users().filter(move |guessed| is_suspicious(state, *guessed, now))
}

pub fn is_suspicious(state: &State, (user, guesses): (UserId, Guesses), now: Timestamp) -> bool {
    guesses.are_suspicious(now) || state.is_budget_spent(user)
}

/// Finds out what is true of users now.
pub struct FlagReader<'a> {
    pub state: &'a State,
    now: Timestamp,
    invited: UserIdSet,
    guessed: UserIdSet,
    /// Whether the settings disable inactive users. Otherwise nobody has to be looked up for that.
    disables_inactive: bool,
    /// The phones that a provider reaches.
    reached: UserFlags,
    /// `None`: the logins of the last weeks are not known.
    statistics: Option<&'a StatisticsCache>,
}

impl<'a> FlagReader<'a> {
    pub fn new(state: &'a State, statistics: Option<&'a StatisticsCache>) -> Self {
        let now = clock::now().max(state.time());
        // After a restore, or with a short history, a login of three weeks ago is not known.
        let known_ms = now.ms_since(state.last_sign_ins_known_since());
        let statistics = statistics.filter(|_| known_ms >= INACTIVE_MS);
        let invited = state.activations().iter().filter(|one| one.expires > now);
        // A source stores a code before it mails it.
        let is_unsent = |user: &UserId| {
            state.link(*user).is_some_and(|link| link.invitation == InvitationState::Sending)
        };
        let invited = invited.map(|one| one.user).filter(|user| !is_unsent(user)).collect();
        let guessed = suspicious(state, now).map(|(user, _)| user).collect();
        let (disables_inactive, reached) =
            (state.settings().inactive_days() > 0, UserFlags::reached(state));
        Self { state, now, invited, guessed, disables_inactive, reached, statistics }
    }

    pub fn of_user(&self, id: UserId, user: &User) -> UserFlags {
        let flags = UserFlags::of(self.state, user, self.now);
        self.completed(id, flags, |statistics| statistics.last_login(id).max(user.created))
    }

    /// The same from the index, for a user who has not changed since it was written.
    pub fn of_line(&self, line: &IndexLine) -> UserFlags {
        if line.flags.may_expire() {
            return self.state.user(line.id).map_or(line.flags, |user| self.of_user(line.id, user));
        }
        // To look up a million users would take too long. Most have logged in lately, and stay active
        // for weeks.
        self.completed(line.id, line.flags, |statistics| {
            let known = Timestamp(line.active.load(Ordering::Relaxed));
            if self.now.ms_since(known) < INACTIVE_MS {
                return known;
            }
            let last = statistics.last_login(line.id).max(known);
            line.active.store(last.0, Ordering::Relaxed);
            last
        })
    }

    fn completed(
        &self,
        id: UserId,
        flags: UserFlags,
        last: impl Fn(&StatisticsCache) -> Timestamp,
    ) -> UserFlags {
        let is_inactive = !flags.has(UserStatus::Disabled)
            && self
                .statistics
                .is_some_and(|statistics| self.now.ms_since(last(statistics)) >= INACTIVE_MS);
        let is_dormant = self.disables_inactive
            && !flags.has(UserStatus::Disabled)
            && self.state.user(id).is_some_and(|user| self.state.is_inactive((id, user), self.now));
        flags
            .with(UserStatus::Dormant, is_dormant)
            .with_providers(self.reached)
            .with(UserStatus::Guessed, self.guessed.contains(id))
            .with(UserStatus::Invited, self.invited.contains(id))
            .with(UserStatus::Inactive, is_inactive)
    }
}

/// Whether `reach` covers the users who are in these groups.
pub fn covers(reach: &UserScope, groups: &[Arc<str>]) -> bool {
    match reach {
        UserScope::Everybody => true,
        UserScope::Groups(covered) => groups.iter().any(|group| covered.contains(group)),
    }
}
