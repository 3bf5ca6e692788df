//! Errors as SCIM reports them (RFC 7644 section 3.12).

use axum::http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use watchword_api::{CallError, ProblemKind};

/// Seconds after which a client may try again, if the node could not answer.
const RETRY_SECONDS: u16 = 2;

/// Why a request is refused.
#[derive(Debug)]
pub struct ScimError {
    status: StatusCode,
    /// The `scimType`, for programs.
    kind: Option<&'static str>,
    /// For the administrator who reads the client's log.
    detail: String,
}

pub(crate) type ScimResult<T> = Result<T, ScimError>;

impl ScimError {
    pub(crate) fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self { status, kind: None, detail: detail.into() }
    }

    fn bad_request(kind: &'static str, detail: impl Into<String>) -> Self {
        Self { kind: Some(kind), ..Self::new(StatusCode::BAD_REQUEST, detail) }
    }

    pub(crate) fn invalid_syntax(detail: impl Into<String>) -> Self {
        Self::bad_request("invalidSyntax", detail)
    }

    pub(crate) fn invalid_value(detail: impl Into<String>) -> Self {
        Self::bad_request("invalidValue", detail)
    }

    pub(crate) fn invalid_filter(detail: impl Into<String>) -> Self {
        Self::bad_request("invalidFilter", detail)
    }

    pub(crate) fn invalid_path(detail: impl Into<String>) -> Self {
        Self::bad_request("invalidPath", detail)
    }

    pub(crate) fn no_target(detail: impl Into<String>) -> Self {
        Self::bad_request("noTarget", detail)
    }

    pub(crate) fn mutability(detail: impl Into<String>) -> Self {
        Self::bad_request("mutability", detail)
    }

    pub(crate) fn not_found(what: &str, id: &str) -> Self {
        Self::new(StatusCode::NOT_FOUND, format!("{what} {id:?} not found"))
    }

    pub(crate) fn internal(error: impl ToString) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, error.to_string())
    }

    /// Whether something in the request is invalid.
    pub(crate) fn is_invalid(&self) -> bool {
        self.status == StatusCode::BAD_REQUEST
    }

    /// Whether something in the request is taken.
    pub(crate) fn is_conflict(&self) -> bool {
        self.status == StatusCode::CONFLICT
    }

    pub(crate) fn detail(&self) -> &str {
        &self.detail
    }

    #[cfg(test)]
    pub(crate) fn kind(&self) -> &'static str {
        self.kind.unwrap_or_default()
    }
}

impl From<CallError<Self>> for ScimError {
    fn from(error: CallError<Self>) -> Self {
        let problem = match error {
            CallError::Refused(problem) => problem,
            CallError::Transport(error) => return error,
            CallError::Request(error) => return Self::internal(error),
            CallError::Unexpected(error) => return Self::internal(error),
        };
        let (status, kind) = match problem.kind {
            ProblemKind::Invalid => (problem.status, Some("invalidValue")),
            ProblemKind::Conflict => (problem.status, Some("uniqueness")),
            // Clients take 409 for a duplicate, and would not try again.
            ProblemKind::Changed => (StatusCode::SERVICE_UNAVAILABLE, None),
            _ => (problem.status, None),
        };
        Self { status, kind, detail: problem.detail }
    }
}

impl IntoResponse for ScimError {
    fn into_response(self) -> Response {
        let mut body = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:Error"],
            "status": self.status.as_str(),
            "detail": self.detail,
        });
        if let Some((fields, kind)) = body.as_object_mut().zip(self.kind) {
            fields.insert("scimType".to_owned(), kind.into());
        }
        let mut response = respond(self.status, &body);
        let headers = response.headers_mut();
        if self.status == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if [StatusCode::TOO_MANY_REQUESTS, StatusCode::SERVICE_UNAVAILABLE].contains(&self.status) {
            headers.insert(RETRY_AFTER, RETRY_SECONDS.into());
        }
        response
    }
}

/// The answer to a request that the port has refused before it has reached this front.
pub fn refusal(status: StatusCode, detail: String) -> Response {
    let detail = match status {
        StatusCode::UNAUTHORIZED => {
            "the bearer token is missing, invalid or was replaced; send the current SCIM token as \
         Authorization: Bearer TOKEN"
                .to_owned()
        }
        _ => detail,
    };
    crate::route::counted(ScimError::new(status, detail).into_response())
}

/// An answer in SCIM's media type.
pub(crate) fn respond(status: StatusCode, body: &Value) -> Response {
    (status, [(CONTENT_TYPE, "application/scim+json")], body.to_string()).into_response()
}
