//! Signs a browser out for an application, whatever its protocol.
//!
//! Any site can send a browser here. So the session ends only if the request names that session, or
//! after the user has agreed.

use askama::Template;
use axum::response::Response;
use watchword_core::id::AccessId;
use watchword_sign_in::{Page, PageError, Visitor, render};

use crate::Sso;
use crate::reply::{Reply, or_unavailable};

/// The form by which the user agrees.
pub(crate) struct Confirmation<'a> {
    /// Where it is posted, behind the path of the front.
    pub(crate) action: &'static str,
    pub(crate) fields: &'a [(&'static str, String)],
}

#[derive(Template)]
#[template(path = "sign_out.html")]
struct SignOutPage<'a> {
    page: Page,
    username: &'a str,
    action: &'a str,
    fields: &'a [(&'static str, String)],
}

/// The page that asks the user. `None`: nobody is signed in, or the request names the session's `sid`.
pub(crate) async fn question(
    sso: &Sso,
    visitor: &Visitor,
    is_named: impl Fn(AccessId) -> bool,
    form: Confirmation<'_>,
) -> Result<Option<Response>, PageError> {
    let session = match visitor.session() {
        Some(secret) => sso.web.web_session(secret).await.map_err(PageError::internal)?,
        None => None,
    };
    let signed_in = session.and_then(|(_, it)| Some((it.person()?, it.web.as_ref()?.sid)));
    let Some((user, _)) = signed_in.filter(|(_, sid)| !is_named(*sid)) else { return Ok(None) };
    let (page, username) =
        (visitor.page().await, sso.web.decider.look(|state| state.own_name(user)));
    let Confirmation { action, fields } = form;
    render(&SignOutPage { page, username: &username, action, fields }).map(Some)
}

/// Ends the session, if there is one, and leads `back`, or else to the page that says so. It also ends
/// if the application's answer could not be written.
pub(crate) async fn end(
    sso: &Sso,
    visitor: &Visitor,
    back: Result<Option<Reply>, PageError>,
    is_after_form: bool,
) -> Response {
    let may_be_open = match visitor.session() {
        Some(secret) => !matches!(sso.web.web_session(secret).await, Ok(None)),
        None => visitor.has_failed_sign_out(),
    };
    let answer = match back {
        Err(error) => Err(error),
        Ok(Some(back)) if is_after_form => back.send_after_form(visitor).await,
        Ok(Some(back)) => back.send(visitor).await,
        Ok(None) => Ok(visitor.redirect("")),
    };
    let response = or_unavailable(visitor, answer).await;
    // Without an open session, nobody was asked, and any site may have sent the browser here.
    if is_after_form || may_be_open {
        return visitor.sign_out(response).await;
    }
    // A frame in another site shows no cookie, and must not remove one.
    if visitor.has_session() { visitor.forget_session(response) } else { response }
}
