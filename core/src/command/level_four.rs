//! How `apply` judges grants below feature level 5.
//!
//! Nodes of 1.0 may apply the same entries, so these answers must never change, not even where they are
//! wrong. Nothing else asks here: nodes ask [`State::upholds`] before they propose.

use std::sync::Arc;

use crate::access::Access;
use crate::client::{Client, SecondFactor};
use crate::id::{AccessId, ClientId, UserId};
use crate::login::access::Origin;
use crate::login::access::policy::{admit_in_log, exempts};
use crate::login::attempt::{Acceptance, Attempt, Exemption, Verdict};
use crate::login::lockout::admission::{Approach, Entrance};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::web::{Assurance, ClientSession, WebSession};

impl State {
    /// [`State::valid_access`] for `apply`.
    pub(crate) fn access_in_log(&self, id: AccessId, now: Timestamp) -> Option<&Arc<Access>> {
        if self.rules().keeps_evidence {
            return self.valid_access(id, now);
        }
        let access = self.open_access(id, now.max(self.time))?;
        access.person().is_none_or(|user| self.is_admitted(user)).then_some(access)
    }

    /// [`State::valid_client_session`] for `apply`.
    pub(super) fn client_session_in_log(&self, id: AccessId) -> Option<&Arc<ClientSession>> {
        let now = self.time;
        if self.rules().keeps_evidence {
            return self.valid_client_session(id, now);
        }
        let session = self.accesses.at_clients.get(id).filter(|session| session.until > now)?;
        // Used just now, so inactivity does not count.
        self.upholds_older_tokens(session, now, now).then_some(session)
    }

    /// Whether [`EndLapsedSessions`](super::EndLapsedSessions) would sign `user` out of `client`.
    pub fn has_left_application(&self, user: UserId, client: ClientId, now: Timestamp) -> bool {
        !self.upholds_older_application_session(user, client, now, now)
    }
}

/// Whether the user of the accepted `attempt`, which has this `number`, may redeem it at `client`.
pub(super) fn may_redeem(state: &State, client: &Client, number: u64, attempt: &Attempt) -> bool {
    let Verdict::Accepted(by) = attempt.verdict else { return false };
    let has_device = by
        .device()
        .is_none_or(|id| state.device(id).is_some_and(|device| device.user == attempt.user));
    let origin = Origin { entrance: Entrance::Proven, ..Origin::signed(&attempt.remote) };
    let approach = Approach::new(attempt.asker, &client.policy, origin);
    let is_admitted = |id| {
        state.user(id).is_some_and(|user| {
            admit_in_log(state, approach, (id, user), state.time).is_ok()
                && (client.is_open_to(user) || !state.rules().has_access_policies)
                && !state.is_revoked(id, number)
        })
    };
    has_device && attempt.user.map_or(client.allowed_groups().is_empty(), is_admitted)
}

/// Whether a web application still takes the second factor of `attempt`, or what has replaced it.
pub(super) fn may_enter(
    state: &State,
    (client_id, client): (ClientId, &Client),
    (user_id, user): (UserId, &User),
    attempt: &Attempt,
    (session, assurance): (&WebSession, &Assurance),
) -> bool {
    let Verdict::Accepted(by) = attempt.verdict else { return false };
    let policy = &client.policy;
    let demanded = policy.second_factor_for(user);
    let is_taken =
        |by| state.shown_by(by).is_none_or(|device| state.takes(policy, user, device, state.time));
    let has_second = match by {
        _ if *demanded == SecondFactor::None => true,
        Acceptance::FirstFactor => false,
        Acceptance::TrustedNetwork => policy.trusts(Some(attempt.remote.as_str())),
        Acceptance::Remembered => policy.remembering.is_some(),
        Acceptance::Browser => policy.remember_browser_ms > 0,
        Acceptance::Exempt(Exemption::Undelivered) => policy.exemptions.undelivered,
        Acceptance::Exempt(Exemption::User) => {
            state.exemption_at(user_id, (client_id, policy), state.time).is_some()
        }
        Acceptance::Exempt(why) => exempts(Some(&policy.exemptions), user, attempt.time, why),
        Acceptance::Session => assurance.factor.is_some_and(|factor| {
            demanded.allows(factor) && session.shown(factor).is_none_or(is_taken)
        }),
        Acceptance::AccessPass => !demanded.requires_passkey(),
        _ => is_taken(by),
    };
    has_second && client.is_open_to(user) && policy.denies(&attempt.remote).is_none()
}
