//! How an answer gets from here through the browser to an application, and the pages for requests that
//! get none.

use askama::Template;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, LOCATION, REFERRER_POLICY, REFRESH,
};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use watchword_sign_in::{MessagePage, Page, PageError, PageResult, Visitor, english, render_as};

/// The policy of the shared pages without `form-action`. Chromium also applies that to each redirect by
/// which the application answers the form, and those may lead anywhere.
const POSTING_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
                              img-src 'self' data:; base-uri 'none'; frame-ancestors 'none'";

/// An answer for an application. Its address must be a registered one.
pub(crate) enum Reply {
    /// The browser loads this address.
    Redirect(String),
    /// The browser posts these fields.
    Post { to: String, fields: Vec<(&'static str, String)> },
}

#[derive(Template)]
#[template(path = "reply.html")]
struct ReplyPage<'a> {
    page: Page,
    to: &'a str,
    fields: Option<&'a [(&'static str, String)]>,
}

impl Reply {
    /// A redirect to `address`, with `fields` behind any query that it has.
    pub(crate) fn with_query(address: &str, fields: &[(&'static str, String)]) -> Self {
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        Self::Redirect(match (query.is_empty(), address.contains('?')) {
            (true, _) => address.to_owned(),
            (false, true) => format!("{address}&{query}"),
            (false, false) => format!("{address}?{query}"),
        })
    }

    /// Sends it to a browser that comes from the application.
    pub(crate) async fn send(self, visitor: &Visitor) -> PageResult {
        let Self::Redirect(to) = self else { return self.send_after_form(visitor).await };
        let to = HeaderValue::from_bytes(to.as_bytes()).map_err(PageError::internal)?;
        let headers = [(CACHE_CONTROL, "no-store"), (REFERRER_POLICY, "no-referrer")];
        Ok((StatusCode::SEE_OTHER, headers, [(LOCATION, to)]).into_response())
    }

    /// Sends it to a browser that may come from one of our forms. Their policy forbids a redirect to
    /// another site, so a page leads there.
    pub(crate) async fn send_after_form(self, visitor: &Visitor) -> PageResult {
        let (to, fields, header, value) = match &self {
            Self::Redirect(to) => (to, None, REFRESH, format!("0;url={to}")),
            Self::Post { to, fields } => {
                (to, Some(fields.as_slice()), CONTENT_SECURITY_POLICY, POSTING_POLICY.to_owned())
            }
        };
        let page = ReplyPage { page: visitor.page().await, to, fields };
        let mut response = render_as(StatusCode::OK, &page);
        let headers = response.headers_mut();
        headers.insert(
            header,
            HeaderValue::from_bytes(value.as_bytes()).map_err(PageError::internal)?,
        );
        // Without any referrer, a form would come with `Origin: null`, which some applications refuse.
        headers.insert(REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
        Ok(response)
    }
}

/// A page that leads nowhere. Its texts are in English.
pub(crate) async fn error_page(
    visitor: &Visitor,
    status: StatusCode,
    title: &str,
    text: &str,
) -> Response {
    render_as(status, &MessagePage::new(visitor.page().await, title, text).last())
}

/// The page for a request whose answer can go nowhere. A visitor can do nothing about it, so only
/// administrators learn the cause: see [`Sso::note_refusal`](crate::Sso::note_refusal).
pub(crate) async fn bad_request(visitor: &Visitor) -> Response {
    let title = english("We cannot sign you in to this application");
    error_page(visitor, StatusCode::BAD_REQUEST, title, NOT_SET_UP).await
}

/// The text of that page. It is also the error of a protocol that finds its client changed.
pub(crate) const NOT_SET_UP: &str = english(
    "The application sent a request that we cannot accept. Contact your help desk. Administrators can find the reason in the console.",
);

/// The page for an error outside the site's own pages.
pub(crate) async fn or_unavailable(visitor: &Visitor, answer: PageResult) -> Response {
    match answer {
        Ok(response) => response,
        Err(PageError::Unavailable) => {
            let (title, text) =
                (english("Temporarily unavailable"), english("Try again in a minute."));
            error_page(visitor, StatusCode::SERVICE_UNAVAILABLE, title, text).await
        }
        Err(_) => bad_request(visitor).await,
    }
}
