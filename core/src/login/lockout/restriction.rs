//! Everything stored about a user's account that stops sign-ins, in one list.
//!
//! The user's page and `user show` name the entries. Mandatory caller verification compares the list before
//! and after a change. `docs/develop/decisions/defence.md` says how each entry ends.

use crate::access::actor::Actor;
use crate::command::Refusal;
use crate::id::UserId;
use crate::state::State;
use crate::time::Timestamp;

/// Something that stops a user at some or all applications.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restriction {
    /// What it is.
    pub kind: RestrictionKind,
    /// When it ends by itself. `None`: somebody must act.
    pub until: Option<Timestamp>,
}

/// The kinds of [`Restriction`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestrictionKind {
    /// The user is disabled.
    Disabled,
    /// The user's end date has passed.
    EndDatePassed,
    /// An administrator or a fraud report has blocked the user.
    Blocked,
    /// The user has been inactive for too long.
    Inactive,
    /// Too many passwords were wrong.
    PasswordLockout,
    /// Too many passwords from unfamiliar locations were wrong. Familiar ones still work.
    UnfamiliarLockout,
    /// Too many second factors have failed.
    PasscodeLockout,
    /// Nothing that can be guessed counts any more.
    GuessBudgetSpent,
    /// The user must choose a new PIN, which not every application can ask for.
    PinExpired,
}

impl RestrictionKind {
    /// Whether [`UnblockUser`](crate::command::UnblockUser) ends it.
    pub fn ends_with_unlock(self) -> bool {
        match self {
            Self::Blocked
            | Self::Inactive
            | Self::PasswordLockout
            | Self::UnfamiliarLockout
            | Self::PasscodeLockout => true,
            Self::Disabled | Self::EndDatePassed | Self::GuessBudgetSpent | Self::PinExpired => {
                false
            }
        }
    }
}

impl Restriction {
    /// Whether it is of the same kind as `other`, and lasts at least as long.
    pub(crate) fn covers(self, other: Self) -> bool {
        self.kind == other.kind
            && self.until.is_none_or(|until| other.until.is_some_and(|end| end <= until))
    }
}

impl State {
    /// What stops the user `id` at `now`, the most general first.
    pub fn restrictions(&self, id: UserId, now: Timestamp) -> Vec<Restriction> {
        use RestrictionKind::*;
        let Some(user) = self.user(id) else { return Vec::new() };
        let lasting = |kind, holds: bool| holds.then_some(Restriction { kind, until: None });
        let ending = |kind, until: Option<Timestamp>| until.map(|_| Restriction { kind, until });
        let passwords = &user.password_lockout;
        let closed_until = passwords.closed_until(now, self.settings.password_limits());
        let has_expired_pin =
            user.pin.as_ref().is_some_and(|it| it.has_expired(now, &self.settings));
        let all = [
            lasting(Disabled, !user.enabled),
            lasting(EndDatePassed, user.has_ended(now)),
            user.block_at(now).map(|block| Restriction { kind: Blocked, until: block.until }),
            lasting(Inactive, self.is_inactive((id, user), now)),
            ending(PasswordLockout, passwords.locked_until(now))
                .or(ending(UnfamiliarLockout, closed_until)),
            ending(PasscodeLockout, user.passcode_lockout.locked_until(now)),
            lasting(GuessBudgetSpent, self.is_budget_spent(id)),
            lasting(PinExpired, has_expired_pin),
        ];
        all.into_iter().flatten().collect()
    }

    /// Checks that `actor` may unlock `user` at `now`. Below feature level 5, `apply` overlooks some
    /// lockouts, so a node asks here before it proposes.
    ///
    /// # Errors
    /// When the caller must be verified first.
    pub fn check_unlock(&self, actor: &Actor, user: UserId, now: Timestamp) -> Result<(), Refusal> {
        let lifts = self.restrictions(user, now).iter().any(|it| it.kind.ends_with_unlock());
        if lifts && self.must_verify(actor, user, now) {
            return Err(Refusal::CallerUnverified);
        }
        Ok(())
    }
}
