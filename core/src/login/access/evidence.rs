//! Why a user got in. A session, token, cookie, bind or redemption keeps this, and works for as long as
//! `Situation::upholds` it. `docs/develop/decisions/grants.md` has the design.

use std::sync::Arc;

use smol_str::SmolStr;

use super::policy;
use super::requirement::Requirement;
use super::{Access, Origin, Situation, Waiver};
use crate::client::{PORTAL, SecondFactor};
use crate::factor::Factor;
use crate::id::{ClientId, UserId};
use crate::login::attempt::{Acceptance, Asker, Exemption, Verdict};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::User;
use crate::user::device::Device;
use crate::user::strength::{PasskeyGrade, PasskeyRule};

/// The sign-in on which a grant rests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// The application whose policy accepted it.
    pub client: ClientId,
    /// The method or the waiver. `None`: unknown, as for a grant from before feature level 5.
    pub by: Option<Acceptance>,
    /// Number of the attempt.
    pub attempt: u64,
    /// When that was accepted.
    pub time: Timestamp,
    /// The user's address then.
    pub address: SmolStr,
    /// The methods that the application allowed the user then.
    pub allowed: SecondFactor,
    /// The passkeys that it allowed then.
    pub passkeys: PasskeyRule,
}

impl Evidence {
    /// What is known of a grant from before feature level 5, which was `last_used` at that time.
    pub fn missing(client: ClientId, allowed: SecondFactor, last_used: Timestamp) -> Self {
        Self {
            client,
            by: None,
            attempt: 0,
            time: last_used,
            address: SmolStr::default(),
            allowed,
            passkeys: PasskeyRule::default(),
        }
    }

    /// The same evidence, with its time corrected if a clock stamped it while it ran ahead.
    pub(crate) fn corrected(&self, shift: Shift) -> Arc<Self> {
        let time = if shift.corrects_all_times { shift.moment(self.time) } else { self.time };
        Arc::new(Self { time, ..self.clone() })
    }
}

impl State {
    /// The evidence of the attempt with this `number`. `None`: it let nobody in, or is no longer kept.
    pub fn evidence_of(&self, number: u64) -> Option<Evidence> {
        let attempt = self.attempts.get(number)?;
        let (Asker::Client(client), Verdict::Accepted(by)) = (attempt.asker, attempt.verdict)
        else {
            return None;
        };
        let Requirement { allowed, passkeys } = self.requirement_of(number, attempt)?;
        Some(Evidence {
            client,
            by: Some(by),
            attempt: number,
            time: attempt.time,
            address: attempt.remote.clone(),
            allowed,
            passkeys,
        })
    }

    /// Whether a grant of `user` with this `evidence` works at `now`. `None`: a name that no user has.
    pub fn upholds(&self, user: Option<UserId>, evidence: &Evidence, now: Timestamp) -> bool {
        let origin = Origin { evidence: Some(evidence), ..Origin::signed(&evidence.address) };
        let now = now.max(self.time);
        let Some(situation) = Situation::at(self, evidence.client, user, origin, now) else {
            return false;
        };
        if !self.has_expired_exemptions(now) {
            return situation.upholds(evidence);
        }
        // Only the next entry removes them from the policy, and using a grant needs none.
        let mut policy = situation.policy.clone();
        policy.set_rules(policy.rules().at(now));
        Situation { policy: &policy, ..situation }.upholds(evidence)
    }

    /// The same for a bind, or a sign-in that is yet to be redeemed. The state has no record of these that a
    /// [revocation](crate::access::revocation) could remove.
    pub fn upholds_sign_in(
        &self,
        user: Option<UserId>,
        evidence: &Evidence,
        now: Timestamp,
    ) -> bool {
        evidence.attempt >= self.gap_state.first_attempt
            && user.is_none_or(|user| !self.is_revoked(user, evidence.attempt))
            && self.upholds(user, evidence, now)
    }
}

impl Situation<'_> {
    /// Asks [`Self::decide`] what a sign-in would need now, and compares that with `evidence`.
    fn upholds(&self, evidence: &Evidence) -> bool {
        let access = self.decide();
        if let Access::Denied(_) = access {
            return false;
        }
        let Some(user) = self.user else { return true };
        let allowed = self.policy.second_factor_for(user.1);
        match evidence.by {
            None => {
                let was_exempt = evidence.allowed == SecondFactor::None;
                *allowed == evidence.allowed
                    || (was_exempt && self.user_exemption(user.0).is_some())
            }
            Some(by) => *allowed == SecondFactor::None || self.still_counts(by, user, evidence),
        }
    }

    /// Whether the method or waiver `by` still satisfies a policy that requires a second factor.
    fn still_counts(
        &self,
        by: Acceptance,
        (id, user): (UserId, &User),
        evidence: &Evidence,
    ) -> bool {
        let Self { state, asker, policy, now, .. } = *self;
        let is_no_stricter = || self.allows_what_it_did(user, evidence);
        let has_waiver = |is_it: fn(&Waiver) -> bool| self.waivers().any(|waiver| is_it(&waiver));
        // The session in which users add or remove a method stays open. That event ends their others.
        let is_own_page = asker.is_at_own_pages();
        // Users enroll through their tunnel, so it lasts as long as the waiver that it came from.
        let is_tunnel = policy.disconnect.is_some();
        let exemptions = || state.exemptions_for(self.client, policy, user);
        match by {
            Acceptance::Passcode(_)
            | Acceptance::Approved(_)
            | Acceptance::Called(_)
            | Acceptance::Texted(_)
            | Acceptance::Replied(_)
            | Acceptance::Recovery(_)
            | Acceptance::Answered(_)
            | Acceptance::Passkey(_)
            | Acceptance::PasskeyAlone(_) => {
                match state.shown_by(by).filter(|device| device.user == Some(id)) {
                    // An old method opens the portal until it has served to add the new one.
                    Some(device) if asker == Asker::Client(PORTAL) => {
                        state.takes(policy, user, device, now)
                    }
                    Some(device) => state.accepts_method(asker, policy, user, device, now),
                    None => is_own_page && is_no_stricter(),
                }
            }
            // A method is behind these, but the attempt does not name it.
            Acceptance::NewPin | Acceptance::Burst | Acceptance::Session => is_no_stricter(),
            Acceptance::Remembered => policy.remembering.is_some() && is_no_stricter(),
            Acceptance::Browser => policy.remember_browser_ms > 0 && is_no_stricter(),
            // Only the portal takes it, and its session is short.
            Acceptance::Invited => true,
            Acceptance::FirstFactor | Acceptance::UnknownUser => false,
            Acceptance::TrustedNetwork => has_waiver(|it| matches!(it, Waiver::TrustedNetwork(_))),
            Acceptance::Exempt(Exemption::Disabled) => has_waiver(|it| *it == Waiver::Disabled),
            Acceptance::Exempt(Exemption::User) => has_waiver(|it| matches!(it, Waiver::User(_))),
            Acceptance::Exempt(Exemption::Unenrolled) | Acceptance::OldServer
                if is_own_page && user.has_enrolled =>
            {
                is_no_stricter()
            }
            Acceptance::Exempt(Exemption::Unenrolled) if is_tunnel => {
                exemptions().unenrolled_until.is_some_and(|until| until > now)
            }
            Acceptance::Exempt(Exemption::Unenrolled) => {
                policy::exempts(Some(&exemptions()), user, now, Exemption::Unenrolled)
                    || state.is_enrolment_network(asker, user, self.origin.place())
                    || Mutant::OutliveExemption.is_active()
            }
            Acceptance::OldServer => {
                (is_tunnel || !user.has_enrolled)
                    && policy.old_server.is_some_and(|old| old.is_asked(now))
            }
            // The state cannot tell when an outage is over, so it excuses one session.
            Acceptance::Exempt(Exemption::Undelivered) => {
                policy.exemptions.undelivered
                    && now.ms_since(evidence.time) < state.settings.web_session_ms()
            }
            // Below feature level 5, the state forgets these when they are used up.
            Acceptance::Bypass | Acceptance::AccessPass if !state.rules().keeps_evidence => true,
            Acceptance::Bypass => user.unexpired_bypass(now).is_some_and(|bypass| {
                bypass.used_in == Some(evidence.attempt) && state.takes_bypass(policy, user, bypass)
            }),
            Acceptance::AccessPass => state.unexpired_pass(id, now).is_some_and(|pass| {
                pass.first_attempt <= evidence.attempt && state.takes_pass(asker, policy, user)
            }),
        }
    }

    /// Whether the policy allows `user` every method that it allowed at the sign-in.
    fn allows_what_it_did(&self, user: &User, evidence: &Evidence) -> bool {
        let allowed = self.policy.second_factor_for(user);
        let passkeys = &self.policy.passkeys;
        let is_kept = |factor| allowed.allows(factor) || !evidence.allowed.allows(factor);
        let has_ended_since = |method: &Device| {
            let campaign = self.state.barring_campaign(self.asker, user, method, self.now);
            campaign.is_some_and(|(_, campaign)| evidence.time < campaign.deadline)
        };
        Factor::ALL.into_iter().all(is_kept)
            && !self.methods().any(has_ended_since)
            && (*passkeys == evidence.passkeys || passkeys.needed_grade() == PasskeyGrade::Any)
    }
}
