//! The check of a caller: begins one by passkey, ends any, and shows it. The other methods are in
//! `login/verification.rs`.

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, CallerCheckKind, HelpCallView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::revocation::Issuer;
use watchword_core::command::{AskForPasskey, EndCall};
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::recovery::{CallerCheck, HelpCall};

use super::{now, portal_url};
use crate::Recovery;

/// The page of the portal at which a caller enters the number.
const VERIFY_PAGE: &str = "verify";

#[compiled_here]
impl Handler<api::VerifyByPasskey> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::VerifyByPasskey) -> Result<HelpCallView> {
        let state = caller.state().await?;
        let (user, record) = caller.find_visible(&state, api::VerifyByPasskey::NEEDS, &op.user)?;
        if !state.settings().is_portal_open(record) {
            return Err(no_passkey_check("the portal is disabled for this user"));
        }
        // Four digits, and no leading zero that could be left out.
        let number = 1_000 + u32::from_be_bytes(caller.draw()?) % 9_000;
        match caller.propose(AskForPasskey { user, number }.into()).await {
            Ok(()) => begun_call(caller, user).await,
            Err(AdminError::Refused(Refusal::DeviceUnknown)) => {
                Err(no_passkey_check("the user has no passkey"))
            }
            Err(error) => Err(error),
        }
    }
}

fn no_passkey_check(why: &str) -> AdminError {
    AdminError::Conflict(format!("cannot verify the caller by passkey: {why}; use another method"))
}

#[compiled_here]
impl Handler<api::EndRecovery> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::EndRecovery) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::EndRecovery::NEEDS, &op.user)?;
        caller.propose(EndCall { user }.into()).await
    }
}

/// The check that this request has begun, unless another administrator has replaced it.
pub(super) async fn begun_call(caller: &Caller, user: UserId) -> Result<HelpCallView> {
    let state = caller.state().await?;
    let call = state.help_call(user, now(&state)).map(|it| call_view(caller, &state, user, it));
    Ok(call.filter(|call| call.is_own).ok_or(Refusal::HelpCallUnknown)?)
}

pub(super) fn call_view(
    caller: &Caller,
    state: &State,
    user: UserId,
    call: &HelpCall,
) -> HelpCallView {
    let viewer = state.issuer(&caller.context.actor);
    let is_own = viewer == Some(call.helper);
    let (check, number, reason) = match &call.check {
        CallerCheck::Method => (CallerCheckKind::Method, None, None),
        CallerCheck::Passkey { number } => (CallerCheckKind::Passkey, Some(*number), None),
        CallerCheck::Approval { reason } => {
            (CallerCheckKind::Approval, None, Some(reason.to_string()))
        }
    };
    HelpCallView {
        id: id_of(call),
        username: state.own_name(user).to_string(),
        check,
        helper: helper_name(state, call.helper),
        is_own,
        started: rfc3339(call.since),
        expires: rfc3339(call.until()),
        cleared: call.cleared.map(rfc3339),
        number: number.filter(|_| is_own),
        url: number.and_then(|_| portal_url(state, VERIFY_PAGE)),
        reason,
        may_approve: call.awaits_approval()
            && viewer.is_some_and(|viewer| call.may_be_approved_by(viewer, user))
            && caller.is_permitted(state, api::ApproveRecovery::NEEDS, Some(user)),
    }
}

pub(super) fn id_of(call: &HelpCall) -> String {
    call.since.0.to_string()
}

pub(super) fn helper_name(state: &State, helper: Issuer) -> String {
    match helper {
        Issuer::Administrator(id) => state.own_name(id).to_string(),
        Issuer::Key(_) => "API key".to_owned(),
        Issuer::Host => "local administrator".to_owned(),
        Issuer::User => "user".to_owned(),
    }
}
