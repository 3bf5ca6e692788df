//! Invitations: codes by which users enrol, printed or sent by mail.

use std::time::Duration;

use watchword_admin_kit::mail::invitation::{invitation_mail, invitation_url, usual_ms};
use watchword_admin_kit::mail::reminder::{
    code_of, current_code, repeatable_seed, start_reminders,
};
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, Invitation, InvitationView, UserView};
use watchword_auth::code_digest;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::Refusal;
use watchword_core::access::permission::Permission;
use watchword_core::command::{ChoosePassword, Command, InviteApp, WithdrawInvitation};
use watchword_core::id::UserId;
use watchword_core::outbox::{MessageId, Priority, Topic};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::reminder::CodeSeed;
use watchword_delivery::DeliveryError;
use zeroize::Zeroizing;

use super::user_by_id;
use crate::Users;
use crate::self_service::password::field_error;

/// How long an administrator waits for an invitation to be sent.
const MAIL_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(25);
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
        let chooses_password = spec.choose_password || state.awaits_password(user);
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
        // Anyone who sees a guest's code can sign in as the guest. A help desk only has it emailed again.
        let may_see_code = !chooses_password
            || state
                .check_permission(&caller.context.actor, Permission::EditUsers, Some(user))
                .is_ok();
        let was_emailed = state.invitation_seed(user, clock::now()).is_some();
        let repeats = spec.mail && !spec.choose_password && !may_see_code && was_emailed;
        let repeated = if repeats { reusable_seed(caller, &state, user)? } else { None };
        let seed = repeated.map_or_else(|| caller.draw(), Ok)?;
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
        let withheld = if spec.mail { why_withheld(&state, user) } else { None };
        let is_mailed = spec.mail && withheld.is_none();
        let has_outbox = state.rules().has_outbox;
        let invite = InviteApp {
            digest,
            user,
            by,
            for_ms,
            replaces,
            chooses_password: chooses_password && repeated.is_none(),
            seed: has_outbox.then_some(seed),
            email: (has_outbox && is_mailed).then_some(Priority::Requested),
        };
        let command = Command::from(invite.clone());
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
        let email = if !is_mailed {
            EmailProgress { unsent: withheld, ..EmailProgress::default() }
        } else if has_outbox {
            await_email(caller, user).await
        } else {
            let unsent = email_before_upgrade(caller, &invite, seed).await.err();
            EmailProgress { has_failed: unsent.is_some(), unsent, is_queued: false }
        };
        let is_portal_only = state.invites_only_to_portal(record) || chooses_password;
        let is_for_portal = is_portal_only
            || (made.is_some_and(|invitation| invitation.replaces.is_none())
                && state.portal_obstacle(record).is_none());
        let link =
            |to_portal| invitation_url(state.settings(), &code, to_portal).filter(|_| may_see_code);
        Ok(Invitation {
            url: link(is_portal_only),
            portal_url: link(true).filter(|_| is_for_portal),
            code: if may_see_code { code } else { String::new() },
            expires,
            unsent: email.unsent,
            mail_failed: email.has_failed,
            queued: email.is_queued,
        })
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

/// An invitation of a bulk action.
pub(crate) struct PlannedInvitation {
    pub command: InviteApp,
    pub seed: CodeSeed,
}

/// Invites `user` by email, among many. A link that the user has keeps working, and a guest stays a guest.
pub(crate) fn bulk_invitation(
    worker: &Caller,
    state: &State,
    user: UserId,
) -> Result<PlannedInvitation> {
    let repeated = reusable_seed(worker, state, user)?;
    let seed = repeated.map_or_else(|| worker.draw(), Ok)?;
    let has_outbox = state.rules().has_outbox;
    let command = InviteApp {
        digest: code_of(&worker.keys, &seed)?.1,
        user,
        by: worker.caller_name(state),
        for_ms: usual_ms(state),
        replaces: None,
        chooses_password: state.awaits_password(user) && repeated.is_none(),
        seed: has_outbox.then_some(seed),
        email: has_outbox.then_some(Priority::Bulk),
    };
    Ok(PlannedInvitation { command, seed })
}

/// The seed of the invitation of `user`, if that may be emailed again and last longer. A code for a phone
/// call may not, because it needs no password, and neither may a guest's code that was handed over.
fn reusable_seed(caller: &Caller, state: &State, user: UserId) -> Result<Option<CodeSeed>> {
    let now = clock::now();
    let Some((open, record)) = state.activations().of_user(user, now).zip(state.user(user)) else {
        return Ok(None);
    };
    let may_last = if open.chooses_password {
        state.invitation_seed(user, now).is_some()
    } else {
        open.portal_only_from.is_some() || state.portal_obstacle(record).is_some()
    };
    let seed = repeatable_seed(state, user, now).filter(|_| may_last && state.rules().has_outbox);
    Ok(current_code(&caller.keys, state, user, seed, now)?.and(seed))
}

fn why_withheld(state: &State, user: UserId) -> Option<String> {
    if state.outranks_a_supplier(user) {
        return Some(OUTRANKS_MAIL.to_owned());
    }
    state.carriers(Medium::Mail).is_empty().then(|| DeliveryError::NoProvider.to_string())
}

/// What has become of the email with an invitation.
#[derive(Default)]
pub(crate) struct EmailProgress {
    /// Why it has not gone out.
    pub unsent: Option<String>,
    pub has_failed: bool,
    pub is_queued: bool,
}

impl EmailProgress {
    pub(crate) fn of(state: &State, user: UserId) -> Self {
        let outbox = state.outbox();
        let topics = [Topic::Invitation, Topic::SyncInvitation];
        let Some(record) = topics.into_iter().find_map(|it| outbox.get(MessageId::to(user, it)))
        else {
            return Self::default();
        };
        let has_failed = !record.reason.is_empty();
        let unsent = if has_failed { &*record.reason } else { "it is waiting in the outbox" };
        Self {
            unsent: Some(unsent.to_owned()),
            has_failed,
            is_queued: outbox.due(record).is_some(),
        }
    }
}

/// Waits until the outbox has tried the invitation of `user`, but not for long.
pub(crate) async fn await_email(caller: &Caller, user: UserId) -> EmailProgress {
    let deadline = tokio::time::Instant::now() + MAIL_TIMEOUT;
    loop {
        let progress = caller.cluster.look(|state| {
            let is_open = state.outbox().get(MessageId::to(user, Topic::Invitation)).is_some();
            if is_open { EmailProgress::of(state, user) } else { EmailProgress::default() }
        });
        if !progress.is_queued || progress.has_failed || tokio::time::Instant::now() >= deadline {
            return progress;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Emails an invitation that the outbox does not have, because the cluster is below feature level 6.
pub(crate) async fn email_before_upgrade(
    caller: &Caller,
    invite: &InviteApp,
    seed: CodeSeed,
) -> Result<(), String> {
    if invite.email.is_some() {
        return Ok(());
    }
    let (code, digest) = code_of(&caller.keys, &seed).map_err(|error| chain(&error))?;
    let (carriers, mail) = caller.cluster.look(|state| {
        (
            state.carriers(Medium::Mail),
            invitation_mail(state, invite.user, &code, false, state.time()),
        )
    });
    let mail = mail.ok_or("the invitation is no longer valid")?;
    let sent = caller.reach.deliveries.send(&carriers, &mail, MAIL_TIMEOUT).await;
    sent.map_err(|error| chain(&error))?;
    if let Err(error) = start_reminders(&caller.replica, vec![(digest, seed)], invite.for_ms).await
    {
        tracing::warn!(error = chain(&error), "an invitation was mailed, but no reminders follow");
    }
    Ok(())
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
