//! The page at the path of the front: it says who is signed in, and signs that person out.

use askama::Template;
use axum::routing::get;
use axum::{Extension, Router};
use watchword_api::PORTAL_PAGE;
use watchword_sign_in::{Page, PageError, PageResult, Site, Visitor, render};

use crate::Sso;

#[derive(Template)]
#[template(path = "home.html")]
struct HomePage<'a> {
    page: Page,
    /// `None`: nobody is signed in.
    username: Option<&'a str>,
    portal: &'a str,
}

pub(crate) fn pages() -> Router<Site> {
    Router::new().route("/", get(home))
}

/// The name of the person who has a session in this browser.
pub(crate) async fn signed_in_name(
    sso: &Sso,
    visitor: &Visitor,
) -> Result<Option<String>, PageError> {
    let session = match visitor.session() {
        Some(secret) => sso.web.web_session(secret).await.map_err(PageError::internal)?,
        None => None,
    };
    let user = session.and_then(|(_, session)| session.person());
    Ok(user.map(|user| sso.web.decider.look(|state| state.own_name(user).to_string())))
}

async fn home(Extension(sso): Extension<Sso>, visitor: Visitor) -> PageResult {
    let username = signed_in_name(&sso, &visitor).await?;
    let page = visitor.page().await;
    let home = render(&HomePage { page, username: username.as_deref(), portal: PORTAL_PAGE })?;
    Ok(if visitor.has_failed_sign_out() { visitor.sign_out(home).await } else { home })
}
