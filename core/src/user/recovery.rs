//! How a help desk gets a user back in, and how it knows that its caller is that user.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::revocation::Issuer;
use crate::client::{CONSOLE, ClientPolicy, PORTAL};
use crate::factor::recovery::{RecoveryCode, RecoveryDigest};
use crate::id::{DeviceId, UserId};
use crate::limits::{APPROVAL_MS, VERIFICATION_MS};
use crate::login::access::policy;
use crate::login::attempt::{Acceptance, Asker, Attempt, Verdict};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::{Bypass, User};

/// A code that stands in for the second factor of one user, a few times and for some hours. It looks like a
/// recovery code, so it cannot be guessed, and works wherever those can be typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessPass {
    /// Its [digest](AccessPass::digest_of).
    pub digest: RecoveryDigest,
    /// When it expires.
    pub until: Timestamp,
    /// How many sign-ins it is still good for.
    pub uses_left: u32,
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who has issued it.
    pub by: Arc<str>,
    /// Whose right it depends on.
    pub issuer: Issuer,
    /// Number of the first attempt that could use it. Grants from earlier ones rest on another pass.
    pub first_attempt: u64,
    /// Wrong passwords that the portal has checked for its sake, although the user was locked out.
    pub wrong_passwords: u32,
}

impl AccessPass {
    /// The digest of `code` as a pass of `user`.
    pub fn digest_of(code: &RecoveryCode, user: UserId) -> RecoveryDigest {
        code.digest(DeviceId(user.0))
    }
}

/// The latest call in which somebody claims to be a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HelpCall {
    /// Who has taken the call. Nobody else can rely on it: the real user may be calling another desk.
    pub helper: Issuer,
    /// When the check began.
    pub since: Timestamp,
    /// How the caller is checked.
    pub check: CallerCheck,
    /// When the caller was verified, or the recovery approved.
    pub cleared: Option<Timestamp>,
}

/// How a caller is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallerCheck {
    /// By an app, a passcode, an SMS or a call.
    Method,
    /// By a passkey in the portal, where the caller enters the number that the help desk has read out.
    Passkey {
        /// The number.
        number: u32,
    },
    /// By a second administrator, because the caller has lost everything.
    Approval {
        /// How the helper has identified the caller.
        reason: Arc<str>,
    },
}

impl HelpCall {
    /// When it is forgotten.
    pub fn until(&self) -> Timestamp {
        let lasts_ms = match self.check {
            CallerCheck::Method | CallerCheck::Passkey { .. } => VERIFICATION_MS,
            CallerCheck::Approval { .. } => APPROVAL_MS,
        };
        self.cleared.unwrap_or(self.since).plus_ms(lasts_ms)
    }

    /// Whether it is a request that nobody has approved yet.
    pub fn awaits_approval(&self) -> bool {
        matches!(self.check, CallerCheck::Approval { .. }) && self.cleared.is_none()
    }

    /// Whether `approver` is a second person for this call about `user`.
    pub fn may_be_approved_by(&self, approver: Issuer, user: UserId) -> bool {
        match approver {
            Issuer::Host => true,
            Issuer::Administrator(id) => approver != self.helper && id != user,
            Issuer::User | Issuer::Key(_) => false,
        }
    }
}

impl Attempt {
    /// Whether a help desk has verified `user` by it.
    fn verifies(&self, user: UserId) -> bool {
        matches!(self.asker, Asker::HelpDesk | Asker::Event(CONSOLE))
            && matches!(self.verdict, Verdict::Accepted(_))
            && self.user == Some(user)
    }
}

impl State {
    /// The pass of `user`, if one is valid at `now`.
    pub fn access_pass(&self, user: UserId, now: Timestamp) -> Option<&AccessPass> {
        self.unexpired_pass(user, now).filter(|pass| pass.uses_left > 0)
    }

    /// The same, even if it is used up. What it has opened ends with it.
    pub fn unexpired_pass(&self, user: UserId, now: Timestamp) -> Option<&AccessPass> {
        self.access_passes.get(&user).filter(|pass| pass.until > now).map(Arc::as_ref)
    }

    /// The pass of `user`, if it can still be used, or keeps a session or a token alive.
    pub fn effective_pass(&self, user: UserId, now: Timestamp) -> Option<&AccessPass> {
        self.unexpired_pass(user, now).filter(|pass| {
            pass.uses_left > 0 || self.has_grant_by(user, Acceptance::AccessPass, now)
        })
    }

    /// The same for a one-time bypass.
    pub fn effective_bypass(&self, user: UserId, now: Timestamp) -> Option<&Bypass> {
        self.user(user)?.unexpired_bypass(now).filter(|bypass| {
            bypass.used_in.is_none() || self.has_grant_by(user, Acceptance::Bypass, now)
        })
    }

    /// All passes that are valid at `now`.
    pub fn access_passes(&self, now: Timestamp) -> impl Iterator<Item = (UserId, &AccessPass)> {
        let all = self.access_passes.iter().map(|(&user, pass)| (user, pass.as_ref()));
        all.filter(move |(_, pass)| pass.until > now && pass.uses_left > 0)
    }

    /// The pass of `user`, if it counts in a request of `asker` under `policy`. The portal always takes it.
    /// Elsewhere it counts like a bypass, but never in place of a passkey: it can be phished.
    pub fn access_pass_at(
        &self,
        asker: Asker,
        policy: &ClientPolicy,
        user: UserId,
        now: Timestamp,
    ) -> Option<&AccessPass> {
        let pass = self.access_pass(user, now)?;
        self.takes_pass(asker, policy, self.user(user)?).then_some(pass)
    }

    pub(crate) fn takes_pass(&self, asker: Asker, policy: &ClientPolicy, user: &User) -> bool {
        let is_portal = matches!(asker, Asker::Client(PORTAL) | Asker::StepUp(PORTAL));
        let takes_less = matches!(asker, Asker::Client(_))
            && !policy::needs_second(self, asker)
            && !policy.second_factor_for(user).requires_passkey();
        is_portal || takes_less
    }

    /// Takes so many `uses` off the pass of `user`.
    pub(crate) fn use_access_pass(&mut self, user: UserId, uses: u32) {
        let Some(pass) = self.access_passes.get_mut(&user).map(Arc::make_mut) else { return };
        pass.uses_left = pass.uses_left.saturating_sub(uses);
        if pass.uses_left == 0 && !self.rules().keeps_evidence {
            self.access_passes.remove(&user);
        }
    }

    /// Uses up the bypass of `user`, for the attempt that is recorded next.
    pub(crate) fn use_bypass(&mut self, user: UserId) {
        if !self.rules().keeps_evidence {
            return self.remove_bypass(user);
        }
        let attempt = self.attempts.next();
        if let Some(bypass) = self.user_mut(user).and_then(|user| user.bypass.as_mut()) {
            bypass.used_in = Some(attempt);
        }
    }

    /// The call about `user`, while it counts at `now`.
    pub fn help_call(&self, user: UserId, now: Timestamp) -> Option<&HelpCall> {
        self.help_calls.get(&user).filter(|call| call.until() > now)
    }

    /// All calls that count at `now`.
    pub fn help_calls(&self, now: Timestamp) -> impl Iterator<Item = (UserId, &HelpCall)> {
        let all = self.help_calls.iter().map(|(&user, call)| (user, call));
        all.filter(move |(_, call)| call.until() > now)
    }

    /// Whether `actor` must verify the caller before giving `user` a way to sign in. A node's socket never
    /// must, so the last owner can be helped.
    pub fn must_verify(&self, actor: &Actor, user: UserId, now: Timestamp) -> bool {
        if self.settings.recovery_verify_caller() == 0 {
            return false;
        }
        let Some(helper) = self.issuer(actor) else { return false };
        let is_cleared = |call: &HelpCall| call.helper == helper && call.cleared.is_some();
        let is_exempt = [Issuer::Host, Issuer::User, Issuer::Administrator(user)].contains(&helper);
        !is_exempt
            && self.user(user).is_some_and(|user| user.has_enrolled)
            && !self.help_call(user, now).is_some_and(is_cleared)
    }

    /// Begins a check of the caller who claims to be `user`, in place of an earlier one.
    pub(crate) fn begin_call(&mut self, user: UserId, helper: Issuer, check: CallerCheck) {
        self.forget_ended_recoveries();
        self.help_calls.insert(user, HelpCall { helper, since: self.time, check, cleared: None });
    }

    /// Notes a step of a verification by a method. It began before the attempt with the number `first`,
    /// and may have succeeded already.
    pub(crate) fn note_verification(&mut self, user: UserId, helper: Issuer, first: u64) {
        let call = self.help_call(user, self.time);
        if !call.is_some_and(|call| call.helper == helper && call.cleared.is_some()) {
            self.begin_call(user, helper, CallerCheck::Method);
        }
        if self.attempts.iter_from(first).any(|(_, attempt)| attempt.verifies(user)) {
            self.clear_call(user);
        }
    }

    /// Clears the call that waits for `attempt`, if there is one.
    pub(crate) fn follow_verification(&mut self, attempt: &Attempt) {
        if let Some(user) = attempt.user.filter(|user| attempt.verifies(*user))
            && self.help_call(user, self.time).is_some_and(|it| it.check == CallerCheck::Method)
            // What is typed is checked before its step is noted, so it may belong to another helper.
            && matches!(attempt.verdict, Verdict::Accepted(Acceptance::Approved(_) | Acceptance::Called(_) | Acceptance::Replied(_)))
        {
            self.clear_call(user);
        }
    }

    /// Lets the helper of the call about `user` go on.
    pub(crate) fn clear_call(&mut self, user: UserId) {
        if let Some(call) = self.help_calls.get_mut(&user) {
            call.cleared = Some(self.time);
        }
    }

    /// Drops the passes and calls that have ended.
    pub(crate) fn forget_ended_recoveries(&mut self) {
        let now = self.time;
        let passes = self.access_passes.iter().filter(|(_, pass)| pass.until > now);
        self.access_passes = passes.map(|(&user, pass)| (user, pass.clone())).collect();
        self.help_calls = self.help_calls(now).map(|(user, call)| (user, call.clone())).collect();
    }
}
