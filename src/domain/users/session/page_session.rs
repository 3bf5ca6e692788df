//! A sign-in at a page, and its session.

use watchword_admin_kit::access::secret_text;
use watchword_admin_kit::{Caller, Result};
use watchword_api::{self as api, SignedIn};
use watchword_auth::{ApiLogin, LoginStatus};
use watchword_base::clock;
use watchword_core::client::PORTAL;
use watchword_core::id::{AccessId, UserId};
use watchword_core::login::access::outlook::Outlook;
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::state::State;

use super::open_session;
use super::remembered_browser::sign_in_view;
use super::sign_in_site::SignInSite;
use crate::login::page::{PageInput, page_step, page_view};
use crate::self_service::invitation::can_email_invitation;
use crate::self_service::password::{OldPassword, ask_for_password};

/// Takes a step of a sign-in at the pages of `site`.
pub(super) async fn sign_in_at_page(
    caller: &Caller,
    login: &ApiLogin,
    site: SignInSite,
    input: PageInput,
    old_password: OldPassword,
) -> Result<SignedIn> {
    let shown = input.step.ticket.as_deref();
    let ticket = shown.and_then(|text| caller.logins.tickets.open_ticket(login.asker, text));
    let (request, page) = page_step(caller, login, ticket, input).await?;
    let shown = sign_in_view(caller, site.client, &page.status);
    let LoginStatus::Accepted { attempt, .. } = page.status else {
        let sealed =
            page.ticket.map(|ticket| caller.logins.tickets.seal_ticket(login.asker, &ticket));
        let mut shown = page_view(&page, shown, sealed.transpose()?);
        if let Some((progress, ticket)) = shown.progress.as_mut().zip(page.ticket)
            && site.client == PORTAL
            && page.may_retry
        {
            progress.may_request_invitation = caller
                .cluster
                .look(|state| can_email_invitation(&caller.keys, state, ticket.user()));
        }
        if let Some((progress, ticket)) = shown.progress.as_mut().zip(page.ticket) {
            caller.cluster.look(|state| {
                progress.language = language_of(state, ticket.user());
                progress.has_no_usable_method = site.client == PORTAL
                    && page.may_retry
                    && page.ways.is_empty()
                    && has_no_usable_method(state, ticket.user(), &login.remote);
            });
        }
        let login = ask_for_password(caller, shown, old_password)?;
        return Ok(SignedIn { login, secret: None, expires: None });
    };
    let sign_in = page.ticket.map_or(request.0, |ticket| ticket.id().0);
    let secret = secret_of_sign_in(caller, &sign_in, attempt)?;
    let ending = async {
        match &page.ticket {
            Some(ticket) => caller.logins.tickets.end_ticket(ticket).await,
            None => Ok(()),
        }
    };
    let mut shown = page_view(&page, shown, None);
    shown.progress.get_or_insert_default().language =
        caller.cluster.look(|state| language_of(state, state.attempts().get(attempt)?.user?));
    let opening = open_session(caller, shown, attempt, site, secret);
    let (ended, signed_in) = tokio::join!(ending, opening);
    ended?;
    signed_in
}

fn language_of(state: &State, user: UserId) -> Option<String> {
    Some(state.user(user)?.profile.language?.to_string())
}

/// Only the portal needs to know. The other sites lead such a user there.
fn has_no_usable_method(state: &State, user: UserId, from: &str) -> bool {
    let situation = Situation::at(state, PORTAL, Some(user), Origin::signed(from), clock::now());
    let outlook = situation.map(|it| it.outlook(&Accounts::new()));
    outlook.is_some_and(|it| matches!(it, Outlook::SecondFactor(_)) && !it.is_open())
}

/// The id and the secret of the session that `attempt` opens. Each copy of a form, and each tab that
/// waits, gets the same. So it does not matter which answer the browser keeps.
pub(super) fn secret_of_sign_in(
    caller: &Caller,
    sign_in: &[u8; 16],
    attempt: u64,
) -> Result<(AccessId, String)> {
    let parts: [&[u8]; 2] = [sign_in, &attempt.to_be_bytes()];
    let id = AccessId(caller.keys.short_digest("session of a page", &parts)?);
    let secret = caller.keys.digest("secret of a session", &parts)?;
    Ok((id, secret_text(api::SESSION_MARK, id, &secret)))
}
