//! Passwords that people change themselves: an expired one in the sign-in, a local one afterwards.
//!
//! If a directory will need the old password, the id of the sign-in carries it, sealed. So neither the
//! log nor a page has to keep it.

use smol_str::SmolStr;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, LoginAdvice, LoginState, LoginStep, LoginView, PasswordRequest, ProblemCode,
    RenewalView, SignIn,
};
use watchword_auth::metrics::count_password_change;
use watchword_auth::{ApiLogin, NewPasswordError, PasswordPrompt};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::id::{ClientId, RequestId};
use watchword_core::login::attempt::{Asker, Reason, Verdict};
use watchword_core::state::State;
use watchword_core::user::User;
use zeroize::Zeroizing;

use super::account::{SessionHolder, session_holder};
use crate::SelfService;
use crate::session::sign_in_site::sign_in_site;

/// Stands between the id of a sign-in and the sealed password. Neither has this letter.
const BEFORE_PASSWORD: char = '~';

/// What a step of a sign-in knows of a password that may have expired.
pub(crate) struct OldPassword {
    login: ApiLogin,
    /// The password, if this is the first step.
    typed: Option<Zeroizing<String>>,
    /// The same, from an earlier step.
    sealed: Option<String>,
}

/// Takes the sealed password out of the id of `sign_in`.
pub(crate) fn take_old_password(
    caller: &Caller,
    client: ClientId,
    sign_in: &mut SignIn,
) -> OldPassword {
    let (name, sealed) = sign_in.login.as_deref().map(split_id).unzip();
    let (name, sealed) = (name.map(str::to_owned), sealed.flatten().map(str::to_owned));
    sign_in.login = name;
    if let Some(replaced) = sign_in.page.as_mut().and_then(|page| page.replaces.as_mut()) {
        let length = split_id(replaced).0.len();
        replaced.truncate(length);
    }
    let typed = sign_in.password.clone().filter(|_| sign_in.login.is_none());
    let login = own_login(caller, Asker::Client(client), sign_in.username.as_str().into());
    OldPassword { login, typed: typed.map(Zeroizing::new), sealed }
}

/// The sign-in `shown`, which asks for a new password if it was refused only for the old one.
pub(crate) fn ask_for_password(
    caller: &Caller,
    shown: LoginView,
    old: OldPassword,
) -> Result<LoginView> {
    let expired = caller.cluster.look(|state| {
        let attempt = state.attempts().get(shown.attempt?)?;
        let reasons = [Reason::PasswordExpired, Reason::PasswordMustChange];
        reasons.map(Verdict::Refused).contains(&attempt.verdict).then_some(attempt.request)
    });
    let shown = match expired.map(|id| caller.logins.api().password_prompt(&old.login, id)) {
        None => shown,
        Some(Some(prompt)) => asking(&prompt, shown),
        // Only somebody who has just typed the right password learns this.
        Some(None) if old.typed.is_some() => {
            LoginView { advice: Some(LoginAdvice::ChangePassword), ..shown }
        }
        Some(None) => LoginView { advice: Some(LoginAdvice::Expired), ..shown },
    };
    let Some(name) = &shown.id else { return Ok(shown) };
    // A sign-in whose text could not be sent has no question, but it goes on.
    let ticket = shown.progress.as_ref().and_then(|progress| progress.ticket.as_ref());
    let sealed = match &old.typed {
        Some(typed) => {
            caller.logins.api().seal_expired_password(&old.login, ticket.unwrap_or(name), typed)?
        }
        None => old.sealed,
    };
    let id = sealed.map(|sealed| format!("{name}{BEFORE_PASSWORD}{sealed}"));
    Ok(LoginView { id: id.or_else(|| shown.id.clone()), ..shown })
}

/// A request of the caller at the nodes' own pages. It has no id yet.
pub(super) fn own_login(caller: &Caller, asker: Asker, username: SmolStr) -> ApiLogin {
    let (remote, browser) = (caller.context.from.clone(), caller.context.browser);
    let (id, text) = (RequestId([0; 16]), SmolStr::default());
    ApiLogin { asker, id, username, remote, server: None, browser, text }
}

/// Whether the id of a sign-in carries a sealed password. The log must not keep such an answer.
pub(crate) fn carries_password(id: &str) -> bool {
    id.contains(BEFORE_PASSWORD)
}

fn split_id(id: &str) -> (&str, Option<&str>) {
    id.split_once(BEFORE_PASSWORD).map_or((id, None), |(name, sealed)| (name, Some(sealed)))
}

fn asking(prompt: &PasswordPrompt, refused: LoginView) -> LoginView {
    LoginView {
        status: LoginState::Open,
        id: Some(prompt.request.to_string()),
        asks: Some(LoginStep::Password),
        typed: true,
        expires: Some(rfc3339(prompt.expires)),
        advice: None,
        attempt: None,
        ..refused
    }
}

#[compiled_here]
impl Handler<api::RenewPassword> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::RenewPassword) -> Result<RenewalView> {
        let api::PasswordRenewal { login: id, portal, application, password } = op.body;
        let site = sign_in_site(caller, portal, application.as_deref()).await?;
        let (name, sealed) = split_id(&id);
        let unknown = || AdminError::NotFound { what: "sign-in", name: name.to_owned() };
        let refused: RequestId = name.parse().map_err(|_| unknown())?;
        let login = own_login(caller, Asker::Client(site.client), SmolStr::default());
        let Some(new) = password.map(Zeroizing::new) else {
            caller.cluster.catch_up().await?;
            let prompt =
                caller.logins.api().password_prompt(&login, refused).ok_or_else(unknown)?;
            let PasswordPrompt { username, is_reset, length_min, .. } = prompt;
            let asks = PasswordRequest { username: username.to_string(), is_reset, length_min };
            return Ok(RenewalView { login: id.clone(), asks: Some(asks) });
        };
        // If the caller goes away after the directory's change, the log must still hear of it.
        let (logins, sealed) = (caller.logins.clone(), sealed.map(str::to_owned));
        let renewing = tokio::spawn(async move {
            logins.api().renew_password(&login, (refused, sealed.as_deref()), &new).await
        });
        let renewed = renewing.await.map_err(|_| AdminError::UnexpectedResult)??;
        let next = renewed.ok_or_else(unknown)?.map_err(field_error)?;
        Ok(RenewalView { login: next.to_string(), asks: None })
    }

    /// The same password gets the same answer without a receipt.
    fn repetition(_: &api::RenewPassword) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ChangeOwnPassword> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::ChangeOwnPassword) -> Result<()> {
        let [current, new] = [op.body.current, op.body.password].map(Zeroizing::new);
        match change_own_password(caller, &current, &new).await {
            // The same form may have come twice at once.
            Err(AdminError::Refused(Refusal::PasswordReplaced)) => {
                change_own_password(caller, &current, &new).await
            }
            changed => changed,
        }
    }
}

async fn change_own_password(caller: &Caller, current: &str, new: &str) -> Result<()> {
    let state = caller.state().await?;
    let SessionHolder { user, session, client } = session_holder(caller, &state)?;
    state.check_password_change(user, session)?;
    let login = own_login(caller, Asker::StepUp(client), state.own_name(user));
    let checked = caller.logins.api().own_password_change(&login, user, (current, new)).await?;
    let checked = checked.inspect_err(|error| count_password_change(true, error.name()));
    if let Some(change) = checked.map_err(field_error)? {
        caller.propose(change.into()).await?;
        count_password_change(true, "changed");
    }
    Ok(())
}

/// The fewest characters of the next password of `user`. `None`: the portal cannot change it.
pub(crate) fn own_length_min(state: &State, user: &User) -> Option<u64> {
    let settings = state.settings();
    let is_offered = settings.password_self_service() == 1;
    (is_offered && user.password.is_some()).then(|| settings.password_length_min())
}

pub(crate) fn field_error(error: NewPasswordError) -> AdminError {
    let name = if error == NewPasswordError::CurrentWrong { "current" } else { "password" };
    let invalid = AdminError::field(name, error.to_string()).with_code(match error {
        NewPasswordError::ShorterThan(_) | NewPasswordError::TooShort => {
            ProblemCode::PasswordTooShort
        }
        NewPasswordError::TooLong => ProblemCode::PasswordTooLong,
        NewPasswordError::TooSimple => ProblemCode::PasswordTooSimple,
        NewPasswordError::Guessable => ProblemCode::PasswordGuessable,
        NewPasswordError::UsedBefore => ProblemCode::PasswordReused,
        NewPasswordError::TooRecent => ProblemCode::PasswordTooRecent,
        NewPasswordError::NotAllowed => ProblemCode::PasswordNotAllowed,
        NewPasswordError::CurrentWrong => ProblemCode::PasswordIncorrect,
        NewPasswordError::Locked => ProblemCode::PasswordLocked,
        NewPasswordError::Impossible => ProblemCode::PasswordUnchangeable,
    });
    match error {
        NewPasswordError::ShorterThan(min) => invalid.with_value("min", min),
        _ => invalid,
    }
}
