//! Errors as the API for programs tells them: `application/problem+json` (RFC 9457).

use axum::body::Bytes;
use axum::extract::Request;
use axum::http::header::{CONTENT_TYPE, IF_MATCH, IF_NONE_MATCH, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use serde_json::json;
use watchword_api::{ProblemKind, SDK_PATH, STATE_AGE};

use super::super::error::ErrorDetails;

/// Seconds after which a program may ask again, if it asked too often.
const TOO_MANY_SECONDS: u16 = 5;
/// Seconds after which it may ask this node again, if the node could not answer.
const UNAVAILABLE_SECONDS: u16 = 2;

/// Passes a request on, and translates an error.
pub(super) async fn translate(request: Request, next: Next) -> Response {
    let [expects, excludes] =
        [IF_MATCH, IF_NONE_MATCH].map(|name| request.headers().contains_key(name));
    let mut response = next.run(request).await;
    let Some(mut details) = response.extensions_mut().remove::<ErrorDetails>() else {
        return response;
    };
    let status = match details.code {
        // The program has named the version that it has seen.
        "changed" if expects => StatusCode::PRECONDITION_FAILED,
        "changed" if excludes => {
            "the record already exists, so the If-None-Match condition failed"
                .clone_into(&mut details.message);
            StatusCode::PRECONDITION_FAILED
        }
        _ => response.status(),
    };
    let mut answer = answer(status, document(status, details).into());
    if let Some(age) = response.headers().get(STATE_AGE) {
        answer.headers_mut().insert(STATE_AGE, age.clone());
    }
    answer
}

/// The answer that carries a problem's `document`.
pub(super) fn answer(status: StatusCode, document: Bytes) -> Response {
    let mut answer = (status, document).into_response();
    let headers = answer.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    let later = match status {
        StatusCode::TOO_MANY_REQUESTS => Some(TOO_MANY_SECONDS),
        StatusCode::SERVICE_UNAVAILABLE => Some(UNAVAILABLE_SECONDS),
        _ => None,
    };
    if let Some(seconds) = later {
        headers.insert(RETRY_AFTER, seconds.into());
    }
    if status == StatusCode::UNAUTHORIZED {
        let ways = HeaderValue::from_static("Bearer, Basic realm=\"Watchword\", charset=\"UTF-8\"");
        headers.insert(WWW_AUTHENTICATE, ways);
    }
    answer
}

/// The body of a problem.
pub(crate) fn document(status: StatusCode, details: ErrorDetails) -> String {
    let mut problem = json!({
        "type": format!("{SDK_PATH}/problems#{}", details.code),
        "title": ProblemKind::of(details.code).title(),
        "status": status.as_u16(),
        "detail": details.message,
    });
    if let Some(fields) = problem.as_object_mut() {
        fields.extend(details.cause.map(|code| ("code".to_owned(), json!(code))));
        if !details.values.is_empty() {
            fields.insert("values".to_owned(), json!(details.values));
        }
        fields.extend(details.pointer.map(|pointer| ("pointer".to_owned(), json!(pointer))));
        if !details.further.is_empty() {
            fields.insert("further_errors".to_owned(), json!(details.further));
        }
    }
    problem.to_string()
}
