//! What a help desk looks for in a list of users, and counts.

use watchword_api::UserStatus;
use watchword_core::history::event::BY_USER;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

/// After so many milliseconds without a login, a user counts as inactive.
pub(super) const INACTIVE_MS: u64 = 30 * 24 * 3_600 * 1_000;

/// Whether `user` has no method for every day but phones, and no provider reaches them.
pub(crate) fn is_unreachable(state: &State, user: &User) -> bool {
    let flags = UserFlags::of(state, user, state.time());
    flags.has(UserStatus::Telephone)
        && flags.with_providers(UserFlags::reached(state)).has(UserStatus::Unreachable)
}

/// A set of [`UserStatus`]. Two higher bits say which providers a user with only phones needs: so it
/// stays true when providers come and go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct UserFlags(u32);

/// The bits of a user whose end date has passed, and of one whose end date is still to come.
const HAS_ENDED: u32 = 1 << 16;
const WILL_END: u32 = 1 << 17;

impl UserFlags {
    /// What the user's own record says at `now`. Invitations and logins are recorded elsewhere.
    pub(super) fn of(state: &State, user: &User, now: Timestamp) -> Self {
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
            .with(UserStatus::Blocked, block.is_some())
            .with(UserStatus::Locked, is_locked || closed_until.is_some())
            .with(UserStatus::Fraud, block.is_some_and(|block| *block.by == *BY_USER))
            .with(UserStatus::Unenrolled, user.enabled && has_none)
            .with(UserStatus::Telephone, user.enabled && has_phones_only)
            .with(UserStatus::Bypassed, user.bypass_at(now).is_some())
    }

    /// The phones that a provider reaches.
    pub(super) fn reached(state: &State) -> Self {
        let media = [Medium::Text, Medium::Call].into_iter();
        Self::of_media(media.filter(|medium| !state.carriers(*medium).is_empty()))
    }

    fn of_media(media: impl Iterator<Item = Medium>) -> Self {
        Self(
            media.fold(0, |bits, medium| {
                bits | if medium == Medium::Call { 0x8000 } else { 0x4000 }
            }),
        )
    }

    /// With what depends on the providers. `reached` is from [`Self::reached`].
    pub(super) fn with_providers(self, reached: Self) -> Self {
        let is_unreachable = self.has(UserStatus::Telephone) && self.0 & reached.0 == 0;
        let has_method = !self.has(UserStatus::Unenrolled) && !is_unreachable;
        let is_open = self.has(UserStatus::Enabled)
            && !self.has(UserStatus::Dormant)
            && self.0 & HAS_ENDED == 0;
        self.with(UserStatus::Unreachable, is_unreachable)
            .with(UserStatus::Ready, is_open && has_method)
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

    pub(super) fn has(self, status: UserStatus) -> bool {
        self.0 & 1 << status as u32 != 0
    }
}
