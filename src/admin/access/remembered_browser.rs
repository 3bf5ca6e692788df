//! Remembered browsers: see [`watchword_core::login::memory::remembered_browser`].

use watchword_api::{self as api, BrowserSecret, BrowserView, LoginView, RememberedBrowserView};
use watchword_auth::LoginStatus;
use watchword_base::clock::rfc3339;
use watchword_base::{clock, compiled_here};
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::command::{ForgetBrowsers, RememberBrowser};
use watchword_core::id::{BrowserId, ClientId, UserId};
use watchword_core::login::attempt::{Acceptance, Reason};
use watchword_core::login::memory::remembered_browser::RememberedBrowser;
use watchword_core::state::State;

use super::digest;
use crate::login::view;
use crate::{Admin, AdminError, Handler};

/// How the secret of a browser begins. It is no key and no session, and opens nothing by itself.
const BROWSER_MARK: &str = "wwb";

#[compiled_here]
impl Handler<api::RememberOwnBrowser> for Admin {
    async fn handle(&self, _: api::RememberOwnBrowser) -> Result<BrowserSecret, AdminError> {
        let state = self.state().await?;
        let is_web = |id| state.accesses().get(id).is_some_and(|access| access.web.is_some());
        let (user, session) = match self.context.actor {
            Actor::Session { user, session } if is_web(session) => (user, session),
            _ => self.session_holder(&state).map(|holder| (holder.user, holder.session))?,
        };
        // The secret is always new. One that the browser brings may have been planted there.
        let (id, secret) = self.new_secret(BROWSER_MARK)?;
        let (id, digest) = (BrowserId(id.0), digest(&secret));
        self.propose(RememberBrowser { id, digest, user, session }.into()).await?;
        Ok(BrowserSecret { id: id.to_string(), secret })
    }
}

#[compiled_here]
impl Handler<api::ListOwnBrowsers> for Admin {
    async fn handle(
        &self,
        _: api::ListOwnBrowsers,
    ) -> Result<Vec<RememberedBrowserView>, AdminError> {
        let state = self.state().await?;
        Ok(views(&state, self.session_holder(&state)?.user))
    }
}

#[compiled_here]
impl Handler<api::ForgetOwnBrowser> for Admin {
    async fn handle(&self, op: api::ForgetOwnBrowser) -> Result<(), AdminError> {
        let user = self.session_holder(&self.state().await?)?.user;
        self.forget_browser(user, &op.id).await
    }
}

#[compiled_here]
impl Handler<api::ListBrowsers> for Admin {
    async fn handle(
        &self,
        op: api::ListBrowsers,
    ) -> Result<Vec<RememberedBrowserView>, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ListBrowsers::NEEDS, &op.user)?;
        Ok(views(&state, user))
    }
}

#[compiled_here]
impl Handler<api::ForgetBrowsers> for Admin {
    async fn handle(&self, op: api::ForgetBrowsers) -> Result<(), AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ForgetBrowsers::NEEDS, &op.user)?;
        self.propose(ForgetBrowsers { user, browser: None }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ForgetBrowser> for Admin {
    async fn handle(&self, op: api::ForgetBrowser) -> Result<(), AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::ForgetBrowser::NEEDS, &op.user)?;
        self.forget_browser(user, &op.id).await
    }
}

impl Admin {
    /// A sign-in at `client`, which says whether its browser can be remembered.
    pub(super) fn sign_in_view(&self, client: ClientId, status: &LoginStatus) -> LoginView {
        let may_remember = match status {
            LoginStatus::Open(_) => true,
            LoginStatus::Accepted { by, .. } => by.device().is_some() || *by == Acceptance::NewPin,
            LoginStatus::Refused { .. } => false,
        };
        let ms = self.cluster.look(|state| Some(state.client(client)?.policy.remember_browser_ms));
        let seconds = ms.map(|ms| ms / 1000).filter(|seconds| may_remember && *seconds > 0);
        let needs_next = matches!(status, LoginStatus::Refused { reason: Reason::NotItsTurn, .. });
        let advice = needs_next.then_some(api::LoginAdvice::NextCode);
        LoginView { remember_browser_seconds: seconds, advice, ..view(status, false) }
    }

    async fn forget_browser(&self, user: UserId, id: &str) -> Result<(), AdminError> {
        let browser = Some(id.parse().map_err(|_| Refusal::BrowserUnknown)?);
        self.propose(ForgetBrowsers { user, browser }.into()).await
    }
}

/// The browsers that count for `user` now, the newest first.
pub(crate) fn views(state: &State, user: UserId) -> Vec<RememberedBrowserView> {
    let view = |one: &RememberedBrowser| {
        let client = state.client(one.client)?;
        let application = Some(&client.policy.application).filter(|name| !name.is_empty());
        Some(RememberedBrowserView {
            id: one.id.to_string(),
            application: application.unwrap_or(&client.name).to_string(),
            browser: BrowserView::of(one.browser),
            from: one.from.to_string(),
            since: rfc3339(one.since),
            expires: rfc3339(one.until),
            used: one.used.map(rfc3339),
        })
    };
    let mut browsers: Vec<_> = state.browsers_of(user, clock::now().max(state.time())).collect();
    browsers.sort_by_key(|one| std::cmp::Reverse(one.since));
    browsers.into_iter().filter_map(view).collect()
}
