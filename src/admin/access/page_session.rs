//! A sign-in at a page, and its session.

use watchword_api::{self as api, SignedIn};
use watchword_auth::{ApiLogin, LoginStatus};
use watchword_core::client::PORTAL;
use watchword_core::id::AccessId;

use super::secret_text;
use super::sign_in_site::SignInSite;
use crate::login::page::{PageInput, page_view};
use crate::self_service::invitation::can_email_invitation;
use crate::self_service::password::OldPassword;
use crate::{Admin, AdminError};

impl Admin {
    /// Takes a step of a sign-in at the pages of `site`.
    pub(super) async fn sign_in_at_page(
        &self,
        login: &ApiLogin,
        site: SignInSite,
        input: PageInput,
        old_password: OldPassword,
    ) -> Result<SignedIn, AdminError> {
        let shown = input.step.ticket.as_deref();
        let ticket = shown.and_then(|text| self.logins.open_ticket(login.asker, text));
        let (request, page) = self.page_step(login, ticket, input).await?;
        let shown = self.sign_in_view(site.client, &page.status);
        let LoginStatus::Accepted { attempt, .. } = page.status else {
            let sealed = page.ticket.map(|ticket| self.logins.seal_ticket(login.asker, &ticket));
            let mut shown = page_view(&page, shown, sealed.transpose()?);
            if let Some((progress, ticket)) = shown.progress.as_mut().zip(page.ticket)
                && site.client == PORTAL
                && page.may_retry
            {
                progress.may_request_invitation = self
                    .cluster
                    .look(|state| can_email_invitation(&self.keys, state, ticket.user()));
            }
            let login = self.ask_for_password(shown, old_password)?;
            return Ok(SignedIn { login, secret: None, expires: None });
        };
        let sign_in = page.ticket.map_or(request.0, |ticket| ticket.id().0);
        let secret = self.secret_of_sign_in(&sign_in, attempt)?;
        let ending = async {
            match &page.ticket {
                Some(ticket) => self.logins.end_ticket(ticket).await,
                None => Ok(()),
            }
        };
        let opening = self.open_session(page_view(&page, shown, None), attempt, site, secret);
        let (ended, signed_in) = tokio::join!(ending, opening);
        ended?;
        signed_in
    }

    /// The id and the secret of the session that `attempt` opens. Each copy of a form, and each tab that
    /// waits, gets the same. So it does not matter which answer the browser keeps.
    pub(super) fn secret_of_sign_in(
        &self,
        sign_in: &[u8; 16],
        attempt: u64,
    ) -> Result<(AccessId, String), AdminError> {
        let parts: [&[u8]; 2] = [sign_in, &attempt.to_be_bytes()];
        let id = AccessId(self.keys.short_digest("session of a page", &parts)?);
        let secret = self.keys.digest("secret of a session", &parts)?;
        Ok((id, secret_text(api::SESSION_MARK, id, &secret)))
    }
}
