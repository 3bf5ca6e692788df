//! Which event ends which of a user's temporary grants. docs/reference/roles.md shows this table, and
//! a test tries each of its cells.

use crate::format::Rules;
use crate::id::{AccessId, UserId};
use crate::state::State;

/// Something that lets its holder in without all factors, or lets the holder add a factor.
#[derive(Clone, Copy)]
enum TemporaryGrant {
    /// In the console or the portal.
    Session,
    /// With the tokens and cookies of web applications.
    WebSession,
    RememberedBrowser,
    RememberedLogin,
    Burst,
    /// Or another second factor of a login that has not gone on yet.
    Approval,
    /// It can still be redeemed, repeated or open a session, or keeps an LDAP connection bound.
    AcceptedLogin,
    /// It stands for the password while a browser is asked for the second factor.
    PasswordTicket,
    MethodOnTrial,
    Invitation,
    /// Or a temporary access pass.
    Bypass,
}

/// A column of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AccountEvent {
    /// The user is blocked, disabled or deleted.
    ShutOut,
    SignedOutEverywhere,
    /// A report that blocks the user is [`Self::ShutOut`].
    FraudReported,
    PasswordChanged,
    MethodRemoved,
    MailChanged,
}

/// Whether a grant ends under the rules of a feature level.
type Ends = fn(Rules) -> bool;

const NO: Ends = |_| false;
const YES: Ends = |_| true;
const V3: Ends = |rules| rules.revokes_early;
const V4: Ends = |rules| rules.revokes_all_grants;

impl TemporaryGrant {
    const ALL: [Self; 11] = [
        Self::Session,
        Self::WebSession,
        Self::RememberedBrowser,
        Self::RememberedLogin,
        Self::Burst,
        Self::Approval,
        Self::AcceptedLogin,
        Self::PasswordTicket,
        Self::MethodOnTrial,
        Self::Invitation,
        Self::Bypass,
    ];

    /// A remembered login, a burst and an approval name their method, and count only while the user
    /// has it. A help desk resets a password or a method, and invites the user, in any order.
    #[rustfmt::skip]
    fn ends_with(self, event: AccountEvent) -> Ends {
        let [shut_out, signed_out, fraud, password, method, mail] = match self {
            Self::Session =>           [V3, YES, V4, YES, YES, NO],
            Self::WebSession =>        [V3, YES, V3, YES, YES, NO],
            Self::RememberedBrowser => [V3, YES, V3, YES, YES, NO],
            Self::RememberedLogin =>   [V3, V4,  V3, V4,  NO,  NO],
            Self::Burst =>             [V3, V4,  V3, V4,  NO,  NO],
            Self::Approval =>          [V3, V4,  V4, V4,  NO,  NO],
            Self::AcceptedLogin =>     [V4, V4,  V4, V4,  V4,  NO],
            Self::PasswordTicket =>    [YES, YES, YES, YES, NO, NO],
            Self::MethodOnTrial =>     [V3, V4,  V4, V4,  NO,  NO],
            Self::Invitation =>        [V3, V4,  V4, NO,  NO,  V4],
            Self::Bypass =>            [V3, V4,  V4, NO,  NO,  NO],
        };
        match event {
            AccountEvent::ShutOut => shut_out,
            AccountEvent::SignedOutEverywhere => signed_out,
            AccountEvent::FraudReported => fraud,
            AccountEvent::PasswordChanged => password,
            AccountEvent::MethodRemoved => method,
            AccountEvent::MailChanged => mail,
        }
    }
}

impl State {
    /// Ends what `event` ends for `user`.
    pub(crate) fn revoke(&mut self, user: UserId, event: AccountEvent) {
        self.revoke_except(user, event, None);
    }

    /// The same, but the session in which the user has caused the event stays.
    pub(crate) fn revoke_except(
        &mut self,
        user: UserId,
        event: AccountEvent,
        session: Option<AccessId>,
    ) {
        let (rules, now) = (self.rules(), self.time);
        for grant in TemporaryGrant::ALL.into_iter().filter(|it| it.ends_with(event)(rules)) {
            match grant {
                TemporaryGrant::Session => self.accesses.end_others_of(user, session, now),
                TemporaryGrant::WebSession => self.accesses.end_web_of(user, session, now),
                TemporaryGrant::RememberedBrowser => self.browsers.end_all_of(user),
                TemporaryGrant::RememberedLogin => self.recent_logins.forget_user(user),
                TemporaryGrant::Burst => self.burst_answers.forget_user(user),
                TemporaryGrant::Approval => {
                    self.open_challenges.forget_approvals(user);
                    self.unfinished.forget_factors(user, &self.attempts);
                }
                TemporaryGrant::AcceptedLogin => {
                    self.revoked_before.insert(user, self.attempts.next());
                }
                TemporaryGrant::PasswordTicket => self.revoke_tickets(user),
                TemporaryGrant::MethodOnTrial => self.enrolments.end_all_of(user),
                TemporaryGrant::Invitation => self.activations.withdraw(user),
                TemporaryGrant::Bypass => {
                    self.remove_bypass(user);
                    self.access_passes.remove(&user);
                }
            }
        }
        match event {
            AccountEvent::ShutOut
            | AccountEvent::SignedOutEverywhere
            | AccountEvent::FraudReported => self.forget_stored_password(user),
            AccountEvent::PasswordChanged => self.forget_changed_password(user),
            AccountEvent::MethodRemoved | AccountEvent::MailChanged => {}
        }
        // A session at a gateway rests on its evidence alone: a new password or a stranger's prompt must
        // not cut a tunnel, and an application may allow disabled users.
        match event {
            AccountEvent::SignedOutEverywhere => self.disconnect_user_within_limit(user),
            AccountEvent::ShutOut => self.disconnect_if_shut_out(user),
            AccountEvent::MethodRemoved => self.disconnect_after_method_removal(user),
            AccountEvent::FraudReported
            | AccountEvent::PasswordChanged
            | AccountEvent::MailChanged => {}
        }
    }

    /// A ticket that stands for the password of `user` counts only while this has not risen since its issue.
    pub fn ticket_generation(&self, user: UserId) -> u64 {
        self.ticket_generations.get(&user).copied().unwrap_or(0)
    }

    /// A generation is unique in the cluster, so a deleted and restored user never gets an earlier one.
    pub(crate) fn revoke_tickets(&mut self, user: UserId) {
        if self.rules().revokes_tickets {
            self.last_ticket_generation += 1;
            self.ticket_generations.insert(user, self.last_ticket_generation);
        }
    }

    /// Whether the accepted login `attempt` of `user` has been revoked since.
    pub fn is_revoked(&self, user: UserId, attempt: u64) -> bool {
        attempt < self.gap_state.first_attempt
            || self.revoked_before.get(&user).is_some_and(|first_valid| attempt < *first_valid)
    }
}
