//! Why a request is refused, in the same words for the application and for its administrator.

use axum::Json;
use axum::http::StatusCode;
use axum::http::header::RETRY_AFTER;
use axum::response::{IntoResponse, Response};
use serde_json::json;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_base::sender::Sender;
use watchword_core::id::ClientId;

use crate::Sso;
use crate::parameters::Parameters;

/// Longest `error_description`, in characters.
const DESCRIPTION_MAX: usize = 400;
/// The error that is no refusal: the application should ask again.
const UNAVAILABLE: &str = "temporarily_unavailable";

/// An error of OAuth (RFC 6749 sections 4.1.2.1 and 5.2).
pub(super) struct Refusal {
    /// The code for the application.
    pub(super) error: &'static str,
    /// See [`watchword_auth::web::WebRefusal::cause`].
    cause: &'static str,
    /// What is wrong. It holds no secret.
    detail: String,
}

impl Refusal {
    pub(super) fn new(error: &'static str, cause: &'static str, detail: impl Into<String>) -> Self {
        Self { error, cause, detail: detail.into() }
    }

    pub(super) fn invalid_request(cause: &'static str, detail: impl Into<String>) -> Self {
        Self::new("invalid_request", cause, detail)
    }

    pub(super) fn invalid_grant(cause: &'static str, detail: impl Into<String>) -> Self {
        Self::new("invalid_grant", cause, detail)
    }

    /// This node cannot tell what the answer is.
    pub(super) fn undecided() -> Self {
        Self::new(
            UNAVAILABLE,
            "unavailable",
            "This node is temporarily unable to process the request. Try again.",
        )
    }

    /// Notes it for the administrators of `client`.
    pub(super) fn note(&self, sso: &Sso, client: Option<ClientId>, from: Sender) {
        sso.note_refusal(client, from, self.cause, self.detail.as_str());
    }

    /// The `error_description`, in the characters that it may have.
    pub(super) fn description(&self) -> String {
        let allowed = |letter| match letter {
            '"' => '\'',
            '\\' => '/',
            ' '..='~' => letter,
            _ => '?',
        };
        self.detail.chars().map(allowed).take(DESCRIPTION_MAX).collect()
    }

    /// Whether the application may get another answer if it asks again.
    pub(super) fn is_temporary(&self) -> bool {
        self.error == UNAVAILABLE
    }
}

impl From<watchword_auth::Error> for Refusal {
    fn from(error: watchword_auth::Error) -> Self {
        log_throttle::once_a_second("oidc", |suppressed| {
            tracing::warn!(error = chain(&error), suppressed, "cannot answer an application");
        });
        Self::undecided()
    }
}

/// The answer to a call of the application.
impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let body = Json(json!({"error": self.error, "error_description": self.description()}));
        match self.is_temporary() {
            true => (StatusCode::SERVICE_UNAVAILABLE, [(RETRY_AFTER, "1")], body).into_response(),
            false => (StatusCode::BAD_REQUEST, body).into_response(),
        }
    }
}

/// The issuer.
pub(super) fn issuer(sso: &Sso) -> Result<String, Refusal> {
    let detail = "The public URL (app.url) is not set. Set it to the cluster's URL.";
    sso.base_url().ok_or_else(|| Refusal::new(UNAVAILABLE, "app_url", detail))
}

/// The value of a parameter that must be there.
pub(super) fn required<'a>(sent: &'a Parameters, name: &str) -> Result<&'a str, Refusal> {
    let missing = || {
        Refusal::invalid_request("request", format!("The request is missing the {name} parameter."))
    };
    sent.get(name).ok_or_else(missing)
}

/// Checks that none of `names` came twice (RFC 6749 section 3.1).
pub(super) fn check_single(sent: &Parameters, names: &[&str]) -> Result<(), Refusal> {
    let twice = |name| {
        Refusal::invalid_request(
            "request",
            format!("The request contains a duplicate {name} parameter."),
        )
    };
    sent.repeated(names).map(twice).map_or(Ok(()), Err)
}
