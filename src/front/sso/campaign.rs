//! A campaign's prompt after a sign-in, and the way from there to the portal. The portal asks only for
//! what that sign-in has not shown.

use askama::Template;
use axum::Extension;
use axum::response::{IntoResponse, Redirect};
use watchword_api::{AddPortalSession, CampaignTask, PORTAL_PAGE};
use watchword_base::clock;
use watchword_core::id::UserId;
use watchword_sign_in::{
    ApplicationVisit, CampaignNotice, Page, PageError, PageResult, Visitor, render,
};

use crate::Sso;

/// Tells a user who has just signed in what a campaign asks for.
#[derive(Template)]
#[template(path = "prompt.html")]
struct PromptPage<'a> {
    page: Page,
    task: CampaignTask,
    username: &'a str,
    portal: &'a str,
    /// Whether the portal accepts the whole sign-in.
    opens_portal: bool,
    /// If not, this stands for the password there. May be empty.
    ticket: String,
}

pub(crate) async fn prompt(sso: &Sso, visitor: &Visitor, user: UserId) -> PageResult {
    let session = sso.web.web_session(visitor.session().unwrap_or_default()).await;
    let Some((_, session)) = session.map_err(PageError::internal)? else {
        return Ok(visitor.redirect(""));
    };
    let found = sso.web.decider.look(|state| {
        let now = clock::now().max(state.time());
        let (_, campaign) = state.campaign_prompt(user, now)?;
        let language = state.user(user)?.profile.language.map(|it| it.to_string());
        let opens_portal = state.as_portal_session(&session, now).is_some();
        Some((CampaignTask::from(campaign), state.own_name(user), language, opens_portal))
    });
    let Some((task, username, language, opens_portal)) = found else {
        return Ok(visitor.redirect(""));
    };
    let ticket = if opens_portal { Ok(None) } else { sso.web.portal_ticket(&session) };
    render(&PromptPage {
        page: visitor.page().await.in_language(language.as_deref()),
        task,
        username: &username,
        portal: PORTAL_PAGE,
        opens_portal,
        ticket: ticket.map_err(PageError::internal)?.unwrap_or_default(),
    })
}

/// Leads to the choice of a method, with a session for the portal.
pub(crate) async fn set_up(
    Extension(visit): Extension<ApplicationVisit>,
    visitor: Visitor,
) -> PageResult {
    let portal = format!("{PORTAL_PAGE}enrol?add=true&back={}/", visit.root);
    let portal = Redirect::to(&portal).into_response();
    match visitor.call(AddPortalSession {}).await {
        Ok(session) => {
            Ok(visitor.set_session_at(portal, PORTAL_PAGE.trim_end_matches('/'), &session.secret))
        }
        Err(PageError::Unavailable) => Err(PageError::Unavailable),
        // The sign-in is too old by now, so the portal asks for its own.
        Err(_) => Ok(portal),
    }
}
