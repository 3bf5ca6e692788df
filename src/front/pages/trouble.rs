//! Whatever goes wrong ends on a page that says what happened and what to do.
//!
//! Handlers only return a [`Problem`]. Requests that reach no handler end here, too: a form that is cut
//! off, an address that is misspelt, a bookmark of a step.

use axum::Extension;
use axum::extract::Request;
use axum::http::header::{CONTENT_SECURITY_POLICY, REFERER};
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::console::{CONSOLE_PATH, sentence};
use super::nodes::Problem;
use super::page::{Message, show_as};
use super::visitor::Visitor;
use super::words::english;

/// Without a majority, no node can say who is signed in. So it tells nobody more than this.
const NO_MAJORITY: &str = "This node has no answer from a majority of the nodes, or from a server that it has asked. If you have just \
    changed something, look whether it was done. If this lasts, run on a node's host: watchword status";

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        (StatusCode::CONFLICT, Extension(self)).into_response()
    }
}

/// Puts a page in the place of an error.
pub(crate) async fn explain(visitor: Visitor, request: Request, next: Next) -> Response {
    let is_form = request.method() == Method::POST;
    let here = request.uri().path_and_query().map_or("", |here| here.as_str());
    let here = here.trim_start_matches('/').to_owned();
    let before = request.headers().get(REFERER).and_then(|before| before.to_str().ok());
    let before = before.and_then(|before| before.split_once(&format!("{CONSOLE_PATH}/")));
    let before = before.map_or("", |(_, page)| page).to_owned();
    let mut response = next.run(request).await;
    let (status, problem) = (response.status(), response.extensions_mut().remove::<Problem>());
    if !status.is_client_error() || response.headers().contains_key(CONTENT_SECURITY_POLICY) {
        return response;
    }
    let (status, title, text) = match (&problem, status) {
        // A link to a page of the console shows that page, after the sign-in.
        (Some(Problem::SignedOut), _) if !visitor.site().is_portal() => {
            let wanted = (!is_form && !here.starts_with("live/")).then_some(&*here);
            return visitor.signed_out(visitor.wanting(visitor.go("sign-in"), wanted));
        }
        (Some(Problem::SignedOut), _) => return visitor.signed_out(visitor.go("?done=ended")),
        (Some(Problem::SecondFactor), _) => return visitor.go(&format!("confirm?then={here}")),
        (Some(Problem::Unavailable), _) => {
            let page = visitor.page().await;
            let title = english("This does not work at the moment");
            let text =
                if page.is_portal() { english("Try again in a minute.") } else { NO_MAJORITY };
            let message = Message::new(page, title, text);
            // A page that waits takes no notice, and asks again.
            return show_as(StatusCode::SERVICE_UNAVAILABLE, &message.leading_to(&here));
        }
        // A page that waits shows nothing by itself: the browser has to load it again.
        (Some(_), _) if visitor.is_htmx => return visitor.go(&here.replace("wait=true", "")),
        // An administrator goes on with the person or the list that was open.
        (Some(Problem::Gone(text) | Problem::Refused(text)), _) if !visitor.site().is_portal() => {
            let (text, next) = (sentence(text), if before == here { "" } else { &before });
            let message = Message::new(visitor.page().await, "That did not work", &text);
            return show_as(status, &message.leading_to(next));
        }
        (Some(Problem::Gone(text) | Problem::Refused(text)), _) => {
            (status, english("That did not work"), text.as_str())
        }
        (None, StatusCode::METHOD_NOT_ALLOWED) => return visitor.go(""),
        (None, StatusCode::FORBIDDEN) => (
            status,
            english("That did not work"),
            english("Another site has sent this form, so nothing was changed."),
        ),
        (None, _) if is_form => (
            status,
            english("That did not work"),
            english("The form did not arrive whole, so nothing was changed. Try again."),
        ),
        (None, _) => (
            StatusCode::NOT_FOUND,
            english("There is no such page"),
            english("The address may be misspelt, or the page has moved."),
        ),
    };
    show_as(status, &Message::new(visitor.page().await, title, text))
}
