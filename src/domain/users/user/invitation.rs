//! Invitations: codes by which users enrol, printed or sent by mail.

use std::time::Duration;

use watchword_admin_kit::mail::invitation::{invitation_mail, invitation_url, usual_ms};
use watchword_admin_kit::mail::reminder::{code_of, start_reminders};
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, Invitation, InvitationView, UserView};
use watchword_auth::code_digest;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::Refusal;
use watchword_core::command::{ChoosePassword, Command, InviteApp, WithdrawInvitation};
use watchword_core::id::UserId;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::user::User;
use zeroize::Zeroizing;

use super::user_by_id;
use crate::Users;
use crate::self_service::password::field_error;

/// How long an administrator waits for an invitation to be sent.
const MAIL_TIMEOUT: Duration = Duration::from_secs(10);
/// Why an invitation is not mailed to a user who [outranks](State::outranks_a_supplier) those who could
/// read it.
pub(crate) const OUTRANKS_MAIL: &str = "administrators with fewer permissions than this user can redirect email, so hand the code over \
     yourself";

/// Makes a code with which the user can enrol. It replaces an earlier code. It is valid
/// even if no mail server accepts the mail with the link.
#[compiled_here]
impl Handler<api::InviteUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::InviteUser) -> Result<Invitation> {
        let spec = op.body;
        let state = caller.state().await?;
        let (user, record) = caller.find_visible(&state, api::InviteUser::NEEDS, &op.user)?;
        let chooses_password = spec.choose_password;
        check_not_expired(record)?;
        if !chooses_password {
            check_usable(&state, record)?;
        }
        let missing = match spec.mail {
            true if record.profile.mail.is_empty() => Some("the user has no email address"),
            true if state.settings().app_url().is_empty() => {
                Some("the public URL (app.url) is not set")
            }
            _ => None,
        };
        if let Some(missing) = missing {
            return Err(AdminError::invalid(format!(
                "cannot send the invitation email: {missing}"
            )));
        }
        let seed = caller.draw()?;
        let (code, digest) = code_of(&caller.keys, &seed)?;
        let for_ms = match spec.seconds {
            api::InvitationSpec::AS_SET => usual_ms(&state),
            seconds => seconds.saturating_mul(1000),
        };
        if !state.invitation_ms().contains(&for_ms) {
            return Err(Refusal::ActivationTooLong.into());
        }
        let issuer = state.issuer(&caller.context.actor);
        let expires = state.capped_expiry(issuer, clock::now().plus_ms(for_ms));
        let by = caller.caller_name(&state);
        let replaces = spec.replaces.as_deref().map(parse_id).transpose()?;
        let command =
            Command::from(InviteApp { digest, user, by, for_ms, replaces, chooses_password });
        if chooses_password && !caller.is_repeated() {
            caller.check(&state, &command)?;
            // Only the portal can take the password.
            if let Some(reason) =
                state.foresee(clock::now(), command.clone())?.portal_obstacle(record)
            {
                return Err(Refusal::NoPasswordChoice(reason.into()).into());
            }
        }
        caller.propose(command).await?;
        // A copy of this request may have made the invitation minutes ago.
        let made = |state: &State| state.activations().get(&digest, state.time()).copied();
        let made = caller.cluster.look(made);
        let expires = rfc3339(made.map_or(expires, |invitation| invitation.expires));
        let is_mailed = spec.mail && !state.outranks_a_supplier(user);
        let unsent = if is_mailed {
            mail_invitation(caller, user, &code).await.err()
        } else {
            spec.mail.then(|| OUTRANKS_MAIL.to_owned())
        };
        let mail_failed = is_mailed && unsent.is_some() && !state.carriers(Medium::Mail).is_empty();
        if spec.mail
            && unsent.is_none()
            && let Err(error) = start_reminders(&caller.replica, vec![(digest, seed)], for_ms).await
        {
            tracing::warn!(
                error = chain(&error),
                "an invitation was mailed, but no reminders follow"
            );
        }
        let is_portal_only = state.invites_only_to_portal(record) || chooses_password;
        let is_for_portal = is_portal_only
            || (made.is_some_and(|invitation| invitation.replaces.is_none())
                && state.portal_obstacle(record).is_none());
        let link = |to_portal| invitation_url(state.settings(), &code, to_portal);
        let (url, portal_url) = (link(is_portal_only), link(true).filter(|_| is_for_portal));
        Ok(Invitation { code, expires, url, portal_url, unsent, mail_failed })
    }
}

#[compiled_here]
impl Handler<api::WithdrawInvitation> for Users {
    async fn handle(&self, caller: &Caller, op: api::WithdrawInvitation) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::WithdrawInvitation::NEEDS, &op.user)?;
        let command = WithdrawInvitation { user }.into();
        caller.check(&state, &command)?;
        if state.activations().invites(user, state.time()) || state.reminder(user).is_some() {
            caller.propose(command).await?;
        }
        user_by_id(caller, user).await
    }
}

/// A code has 80 random bits, so nobody finds one by trying.
#[compiled_here]
impl Handler<api::LookUpInvitation> for Users {
    async fn handle(&self, caller: &Caller, op: api::LookUpInvitation) -> Result<InvitationView> {
        let state = caller.state().await?;
        let digest = code_digest(&caller.keys, &op.body.code)?;
        let invitation = state.activations().get(&digest, clock::now());
        let invitation = invitation.ok_or(Refusal::ActivationUnknown)?;
        let user = state.user(invitation.user).ok_or(Refusal::ActivationUnknown)?;
        Ok(InvitationView {
            username: state.own_name(invitation.user).to_string(),
            language: user.profile.language.map(|language| language.to_string()),
            expires: rfc3339(invitation.expires),
            password_length_min: state
                .guest_with_code(&digest, clock::now())
                .map(|_| state.settings().password_length_min()),
        })
    }

    fn repetition(_: &api::LookUpInvitation) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ChooseFirstPassword> for Users {
    async fn handle(&self, caller: &Caller, op: api::ChooseFirstPassword) -> Result<()> {
        let state = caller.state().await?;
        let typed = Zeroizing::new(op.body.password);
        let digest = code_digest(&caller.keys, &op.body.code)?;
        let user =
            state.guest_with_code(&digest, clock::now()).ok_or(Refusal::ActivationUnknown)?;
        let record = state.user(user).ok_or(Refusal::ActivationUnknown)?;
        let password = caller
            .logins
            .factors
            .chosen_password((user, record), None, &typed)
            .await?
            .map_err(field_error)?;
        caller.replica.propose_alone(ChoosePassword { digest, user, password }.into()).await
    }

    fn repetition(_: &api::ChooseFirstPassword) -> Repetition {
        Repetition::Anew
    }
}

/// Mails an invitation to its user. The error says why no mail server accepted it.
pub(crate) async fn mail_invitation(
    caller: &Caller,
    user: UserId,
    code: &str,
) -> Result<(), String> {
    let (carriers, mail) = caller.cluster.look(|state| {
        (state.carriers(Medium::Mail), invitation_mail(state, user, code, false, state.time()))
    });
    let mail = mail.ok_or("the invitation is no longer valid")?;
    let sent = caller.reach.deliveries.send(&carriers, &mail, MAIL_TIMEOUT).await;
    sent.map(drop).map_err(|error| chain(&error))
}

/// Refuses to invite somebody who cannot sign in any more.
pub(crate) fn check_not_expired(user: &User) -> Result<()> {
    if user.has_ended(clock::now()) {
        let reason = "cannot invite this user: the account has expired; change its end date first";
        return Err(AdminError::Conflict(reason.to_owned()));
    }
    Ok(())
}

/// Refuses an invitation that `user` could not use.
pub(crate) fn check_usable(state: &State, user: &User) -> Result<()> {
    let Some(why) = state.invitation_dead_end(user) else { return Ok(()) };
    Err(AdminError::Conflict(format!(
        "cannot invite this user: the code works only with the password, in the portal \
         (invitation.needs_password), but {why}; fix that first, or assign a hardware token"
    )))
}
