//! Issues a temporary access pass.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::revocation::Issuer;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_text;
use crate::command::{Apply, Moment, Refusal, Text};
use crate::factor::recovery::RecoveryDigest;
use crate::id::UserId;
use crate::limits::{ACCESS_PASS_MS, ACCESS_PASS_USES};
use crate::state::State;
use crate::user::recovery::AccessPass;

/// Gives a user a temporary access pass, in place of an earlier one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssueAccessPass {
    /// The user.
    pub user: UserId,
    /// See [`AccessPass::digest_of`].
    pub digest: RecoveryDigest,
    /// How long it lasts, in milliseconds.
    pub for_ms: u64,
    /// How many sign-ins it is good for.
    pub uses: u32,
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who does it.
    pub by: Arc<str>,
}

impl IssueAccessPass {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::HelpUsers;
}

impl Apply for IssueAccessPass {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        check_text(&self.reason, true, Text::Reason)?;
        if !ACCESS_PASS_MS.contains(&self.for_ms) || !ACCESS_PASS_USES.contains(&self.uses) {
            return Err(Refusal::AccessPassMalformed);
        }
        // The pass would be of no use to a user who stays locked.
        state.user_mut(self.user).ok_or(Refusal::UserUnknown)?.passcode_lockout.clear();
        let pass = AccessPass {
            digest: self.digest,
            until: state.capped_expiry(at.issuer, at.now.plus_ms(self.for_ms)),
            uses_left: self.uses,
            reason: self.reason.clone(),
            by: self.by.clone(),
            issuer: at.issuer.unwrap_or(Issuer::Host),
            first_attempt: if state.rules().keeps_evidence { state.attempts.next() } else { 0 },
            wrong_passwords: 0,
        };
        state.forget_ended_recoveries();
        state.access_passes.insert(self.user, Arc::new(pass));
        Ok(())
    }
}

impl Audited for IssueAccessPass {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.issue_pass"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject { target: Target::AccessPass(self.user), ..Subject::user(state, self.user) }
    }

    fn reason(&self) -> Option<&Arc<str>> {
        Some(&self.reason)
    }
}
