//! Whether a user may try to log in: the state of the account, and which locks apply to this request.

use std::sync::Arc;

use crate::client::{CONSOLE, ClientPolicy, FirstFactor, LookupAccount, PORTAL};
use crate::id::UserId;
use crate::login::access::Origin;
use crate::login::access::policy;
use crate::login::attempt::{Asker, Reason};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;

/// Wrong passwords that anybody can try in the portal despite a lockout, while the user has a temporary
/// access pass. They are few, because a directory counts them, too.
const PASS_TRIES: u32 = 3;
/// The same for somebody who sends the pass with the password.
const PASS_HOLDER_TRIES: u32 = 6;

/// What a request shows before its first factor is checked. A lock stops only what it protects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Entrance {
    /// Nothing: it may come from anybody.
    #[default]
    Password,
    /// A session that has the first factor.
    Session,
    /// A signature of one of the user's passkeys. The password comes with it.
    PasskeyAndPassword,
    /// Such a signature alone, or a login that was accepted already.
    Proven,
    /// The user's temporary access pass. The password comes with it.
    AccessPass,
}

/// A request, as far as its admission depends on it.
#[derive(Clone, Copy)]
pub struct Approach<'a> {
    /// Who asks.
    pub asker: Asker,
    /// The policy. `None`: an administrator tests one that is not known here.
    pub policy: Option<&'a ClientPolicy>,
    /// Where the request comes from.
    pub origin: Origin<'a>,
    /// Whether disabled users may log in.
    pub exempts_disabled: bool,
}

impl<'a> Approach<'a> {
    /// A request of `asker` under `policy`.
    pub fn new(asker: Asker, policy: &'a ClientPolicy, origin: Origin<'a>) -> Self {
        Self { asker, policy: Some(policy), origin, exempts_disabled: policy.exemptions.disabled }
    }

    /// Whether the request has a password for Watchword to check.
    fn tries_password(&self) -> bool {
        let is_asked = self.policy.is_none_or(|policy| policy.first_factor != FirstFactor::None);
        matches!(
            self.origin.entrance,
            Entrance::Password | Entrance::PasskeyAndPassword | Entrance::AccessPass
        ) && (is_asked || self.asker == Asker::AdminTest)
    }
}

impl State {
    /// Whether `user` may go on with this request at `now`.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub fn admit(
        &self,
        approach: Approach<'_>,
        (id, user): (UserId, &User),
        now: Timestamp,
    ) -> Result<(), Reason> {
        let Approach { asker, exempts_disabled, origin, .. } = approach;
        if let Some(evidence) = origin.evidence {
            // Disabled users never get a session, whatever the policy exempts.
            policy::check_account(user, now, exempts_disabled && !self.is_at_pages(asker))?;
            let is_inactive = self.is_inactive((id, user), now) && self.is_idle(evidence.time, now);
            let is_disabled = is_inactive && !Mutant::IgnoreInactivity.is_active();
            return if is_disabled { Err(Reason::Inactive) } else { Ok(()) };
        }
        let is_verification = matches!(asker, Asker::HelpDesk | Asker::Event(CONSOLE));
        if is_verification || !self.rules().has_smart_lockout {
            return policy::admit_for(asker, user, now, exempts_disabled);
        }
        policy::check_account(user, now, exempts_disabled)?;
        if asker.is_login() && self.is_inactive((id, user), now) {
            return Err(Reason::Inactive);
        }
        let passwords = &user.password_lockout;
        let is_closed = || {
            passwords.closed_until(now, self.settings.password_limits()).is_some()
                && !self.is_known(asker, id, origin)
        };
        // Otherwise a guesser could keep the user from changing the password in the portal.
        let pass = || if is_portal(asker) { self.access_pass(id, now) } else { None };
        let tries =
            if origin.entrance == Entrance::AccessPass { PASS_HOLDER_TRIES } else { PASS_TRIES };
        let has_try = || {
            self.rules().admits_pass_in_lockout
                && pass().is_some_and(|it| it.wrong_passwords < tries)
        };
        if approach.tries_password()
            && (passwords.locked_until(now).is_some() || is_closed())
            && !has_try()
        {
            return Err(Reason::PasswordLocked);
        }
        let has_passkey =
            matches!(origin.entrance, Entrance::PasskeyAndPassword | Entrance::Proven);
        if user.passcode_lockout.locked_until(now).is_some() && !has_passkey && pass().is_none() {
            return Err(Reason::PasscodeLocked);
        }
        Ok(())
    }

    /// Counts a wrong password against the pass of the user `id`, if it came to the portal during a lockout.
    pub(crate) fn count_against_pass(&mut self, asker: Asker, id: UserId) {
        let limits = self.settings.password_limits();
        let is_locked = self.user(id).is_some_and(|user| {
            let passwords = &user.password_lockout;
            passwords
                .locked_until(self.time)
                .or(passwords.closed_until(self.time, limits))
                .is_some()
        });
        if is_locked
            && is_portal(asker)
            && self.rules().admits_pass_in_lockout
            && let Some(pass) = self.access_passes.get_mut(&id).map(Arc::make_mut)
        {
            pass.wrong_passwords = pass.wrong_passwords.saturating_add(1);
        }
    }

    /// Checks that the user exists, and is not disabled, blocked, past the end date or inactive at `now`.
    /// This is all that a role or a single sign-on session needs, because no application's policy applies.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub fn check_standing(&self, id: UserId, now: Timestamp) -> Result<(), Reason> {
        let now = now.max(self.time);
        let user = self.user(id).ok_or(Reason::UserUnknown)?;
        policy::check_account(user, now, false)?;
        if self.is_inactive((id, user), now) { Err(Reason::Inactive) } else { Ok(()) }
    }

    /// Checks that the service account of an LDAP application may bind, or stay bound, at `now`. It never
    /// signs in, so inactivity does not apply.
    ///
    /// # Errors
    /// The reason for the refusal.
    pub fn check_service_account(
        &self,
        account: &LookupAccount,
        now: Timestamp,
    ) -> Result<(), Reason> {
        let now = now.max(self.time);
        match account {
            LookupAccount::User(id) => {
                policy::check_account(self.user(*id).ok_or(Reason::UserDisabled)?, now, false)
            }
            // A sync source may have added the account as a user, and dropped it again. That does not
            // concern the application, but a block does.
            LookupAccount::Entry { object, .. } => {
                let synced = object.and_then(|object| self.user_of_any_source(object));
                synced.map_or(Ok(()), |(_, user)| policy::check_block(user, now))
            }
        }
    }

    /// Whether a request is more than a stranger's: its origin is familiar, or it shows something of `user`.
    pub fn is_known(&self, asker: Asker, user: UserId, origin: Origin<'_>) -> bool {
        origin.entrance != Entrance::Password
            || asker == Asker::AdminTest
            || self.is_familiar(user, origin.place())
    }

    /// Whether so many more wrong guesses at `now` could make a lock or the guess budget stop `user`.
    pub fn may_lock(&self, (id, user): (UserId, &User), more: usize, now: Timestamp) -> bool {
        let (passwords, passcodes) =
            (self.settings.password_limits(), self.settings.passcode_limits());
        let ends_budget = || {
            let cost = u64::from(self.passcode_cost(user)).saturating_mul(more as u64);
            (1..=cost).contains(&self.guesses_left(id))
        };
        user.password_lockout.would_lock(more, now, passwords)
            || user.password_lockout.would_close(more, now, passwords)
            || user.passcode_lockout.would_lock(more, now, passcodes)
            || (self.guesses(id).is_some() && ends_budget())
    }
}

fn is_portal(asker: Asker) -> bool {
    matches!(asker, Asker::Client(PORTAL) | Asker::StepUp(PORTAL))
}
