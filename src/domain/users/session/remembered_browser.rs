//! Remembered browsers: see [`watchword_core::login::memory::remembered_browser`].

use watchword_admin_kit::access::digest;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, BrowserSecret, BrowserView, LoginView, RememberedBrowserView};
use watchword_auth::LoginStatus;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::command::{ForgetBrowsers, RememberBrowser};
use watchword_core::id::{BrowserId, ClientId, UserId};
use watchword_core::login::attempt::{Acceptance, Reason};
use watchword_core::login::memory::remembered_browser::RememberedBrowser;
use watchword_core::state::State;

use crate::Sessions;
use crate::login::view;
use crate::self_service::account::session_holder;

/// How the secret of a browser begins. It is no key and no session, and opens nothing by itself.
const BROWSER_MARK: &str = "wwb";

#[compiled_here]
impl Handler<api::RememberOwnBrowser> for Sessions {
    async fn handle(&self, caller: &Caller, _: api::RememberOwnBrowser) -> Result<BrowserSecret> {
        let state = caller.state().await?;
        let is_web = |id| state.accesses().get(id).is_some_and(|access| access.web.is_some());
        let (user, session) = match caller.context.actor {
            Actor::Session { user, session } if is_web(session) => (user, session),
            _ => session_holder(caller, &state).map(|holder| (holder.user, holder.session))?,
        };
        // The secret is always new. One that the browser brings may have been planted there.
        let (id, secret) = caller.new_secret(BROWSER_MARK)?;
        let (id, digest) = (BrowserId(id.0), digest(&secret));
        caller.propose(RememberBrowser { id, digest, user, session }.into()).await?;
        Ok(BrowserSecret { id: id.to_string(), secret })
    }
}

#[compiled_here]
impl Handler<api::ListOwnBrowsers> for Sessions {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListOwnBrowsers,
    ) -> Result<Vec<RememberedBrowserView>> {
        let state = caller.state().await?;
        Ok(views(&state, session_holder(caller, &state)?.user))
    }
}

#[compiled_here]
impl Handler<api::ForgetOwnBrowser> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::ForgetOwnBrowser) -> Result<()> {
        let user = session_holder(caller, &caller.state().await?)?.user;
        forget_browser(caller, user, &op.id).await
    }
}

#[compiled_here]
impl Handler<api::ListBrowsers> for Sessions {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListBrowsers,
    ) -> Result<Vec<RememberedBrowserView>> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ListBrowsers::NEEDS, &op.user)?;
        Ok(views(&state, user))
    }
}

#[compiled_here]
impl Handler<api::ForgetBrowsers> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::ForgetBrowsers) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ForgetBrowsers::NEEDS, &op.user)?;
        caller.propose(ForgetBrowsers { user, browser: None }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ForgetBrowser> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::ForgetBrowser) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ForgetBrowser::NEEDS, &op.user)?;
        forget_browser(caller, user, &op.id).await
    }
}

/// A sign-in at `client`, which says whether its browser can be remembered.
pub(super) fn sign_in_view(caller: &Caller, client: ClientId, status: &LoginStatus) -> LoginView {
    let may_remember = match status {
        LoginStatus::Open(_) => true,
        LoginStatus::Accepted { by, .. } => by.device().is_some() || *by == Acceptance::NewPin,
        LoginStatus::Refused { .. } => false,
    };
    let ms = caller.cluster.look(|state| Some(state.client(client)?.policy.remember_browser_ms));
    let seconds = ms.map(|ms| ms / 1000).filter(|seconds| may_remember && *seconds > 0);
    let needs_next = matches!(status, LoginStatus::Refused { reason: Reason::NotItsTurn, .. });
    let advice = needs_next.then_some(api::LoginAdvice::NextCode);
    LoginView { remember_browser_seconds: seconds, advice, ..view(status, false) }
}

async fn forget_browser(caller: &Caller, user: UserId, id: &str) -> Result<()> {
    let browser = Some(id.parse().map_err(|_| Refusal::BrowserUnknown)?);
    caller.propose(ForgetBrowsers { user, browser }.into()).await
}

/// The browsers that count for `user` now, the newest first.
pub fn views(state: &State, user: UserId) -> Vec<RememberedBrowserView> {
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
