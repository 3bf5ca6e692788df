//! Issues and revokes temporary access passes. The state keeps only a digest of the code.

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, AccessPassSpec, IssuedAccessPass};
use watchword_auth::in_groups;
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{IssueAccessPass, RevokeAccessPass};
use watchword_core::factor::recovery::{RecoveryCode, new_code};
use watchword_core::limits::{ACCESS_PASS_MS, ACCESS_PASS_USES};
use watchword_core::user::recovery::AccessPass;
use zeroize::Zeroizing;

use super::{now, portal_url};
use crate::Recovery;

#[compiled_here]
impl Handler<api::IssueAccessPass> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::IssueAccessPass) -> Result<IssuedAccessPass> {
        let state = caller.state().await?;
        let (user, record) = caller.find_visible(&state, api::IssueAccessPass::NEEDS, &op.user)?;
        let AccessPassSpec { reason, seconds, uses } = op.body;
        let for_ms = seconds.unwrap_or(AccessPassSpec::DEFAULT_SECONDS).saturating_mul(1000);
        let uses = uses.unwrap_or(AccessPassSpec::DEFAULT_USES);
        // `apply` refuses these, too, but cannot name the field.
        if !ACCESS_PASS_MS.contains(&for_ms) {
            return Err(AdminError::field("seconds", Refusal::AccessPassMalformed.to_string()));
        }
        if !ACCESS_PASS_USES.contains(&uses) {
            return Err(AdminError::field("uses", Refusal::AccessPassMalformed.to_string()));
        }
        let code = Zeroizing::new(new_code(caller.draw()?));
        let parsed = RecoveryCode::parse(&code).ok_or(AdminError::UnexpectedResult)?;
        let (digest, by) = (AccessPass::digest_of(&parsed, user), caller.caller_name(&state));
        let issue = IssueAccessPass { user, digest, for_ms, uses, reason: reason.into(), by };
        caller.propose(issue.into()).await?;
        // A copy of this request may have issued it minutes ago, and a key's own expiry shortens it.
        let after = caller.state().await?;
        let issued = after.access_pass(user, now(&after)).filter(|pass| pass.digest == digest);
        let expires = rfc3339(issued.ok_or(Refusal::AccessPassUnknown)?.until);
        let obstacle = state.portal_obstacle(record);
        Ok(IssuedAccessPass {
            pass: in_groups(&code),
            expires,
            uses,
            portal_url: portal_url(&state, "").filter(|_| obstacle.is_none()),
            portal_obstacle: obstacle.map(str::to_owned),
        })
    }
}

#[compiled_here]
impl Handler<api::RevokeAccessPass> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::RevokeAccessPass) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::RevokeAccessPass::NEEDS, &op.user)?;
        caller.propose(RevokeAccessPass { user }.into()).await
    }
}
