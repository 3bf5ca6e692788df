//! Errors of the API: `application/problem+json` (RFC 9457).

use std::collections::BTreeMap;

use bytes::Bytes;
use http::{Response, StatusCode};
use serde::Deserialize;

use crate::ProblemCode;

macro_rules! problem_kinds {
    ($($variant:ident = $code:literal, $title:literal: $meaning:literal;)+) => {
        /// What is wrong, for programs. The codes never change.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum ProblemKind {
            $(#[doc = $meaning] $variant,)+
            /// A defect of the node, or a code that this release does not know.
            Other,
        }

        impl ProblemKind {
            /// The kind with this code.
            pub fn of(code: &str) -> Self {
                match code {
                    $($code => Self::$variant,)+
                    _ => Self::Other,
                }
            }

            /// Its name for people.
            pub fn title(self) -> &'static str {
                match self {
                    $(Self::$variant => $title,)+
                    Self::Other => "Internal server error",
                }
            }

            /// Each code, with what it means.
            pub const CODES: &[(&str, &str)] = &[$(($code, $meaning)),+];
        }
    };
}

problem_kinds! {
    Invalid = "invalid", "Invalid request":
        "A field or parameter is missing, unknown or invalid. No changes were made.";
    Unauthorized = "unauthorized", "Authentication required":
        "The API key or session token is missing, invalid or expired.";
    Forbidden = "forbidden", "Access denied":
        "The API key or role lacks a required permission, or the user is outside its scope.";
    ForeignOrigin = "foreign_origin", "Cross-origin request denied":
        "Cross-origin requests cannot make changes.";
    NotFound = "not_found", "Not found": "The requested resource does not exist.";
    WrongMethod = "wrong_method", "Method not allowed": "The endpoint does not support this HTTP method.";
    TooSlow = "too_slow", "Request timeout": "The request body was not received in time.";
    Conflict = "conflict", "Conflict":
        "The request conflicts with the current state, for example because a name is already in \
         use.";
    SecondFactor = "second_factor", "Second factor required":
        "Verify your second factor again with POST account/reassurance, then retry the request.";
    Changed = "changed", "Resource modified":
        "The resource was modified after you read it. Read it again and retry.";
    TooLong = "too_long", "Request too large": "The request body exceeds the size limit.";
    WrongContentType = "wrong_content_type", "Unsupported media type":
        "Send a JSON body with the header Content-Type: application/json.";
    TooMany = "too_many", "Too many requests": "Retry after the interval in the Retry-After header.";
    Unavailable = "unavailable", "Service unavailable":
        "This node cannot process the request. Retry on another node, using the same \
         Idempotency-Key for changes.";
}

/// An error with which a node has answered.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct Problem {
    /// What is wrong.
    pub kind: ProblemKind,
    /// Its cause, if the kind has several.
    pub code: Option<ProblemCode>,
    /// The values that belong to the code, such as a limit, by their names.
    pub values: BTreeMap<String, String>,
    /// The HTTP status.
    pub status: StatusCode,
    /// What is wrong here, and what to do, in one line.
    pub detail: String,
    /// The field of the body that is wrong, as a JSON pointer (RFC 6901).
    pub pointer: Option<String>,
    /// The other errors of a request that is checked as a whole.
    pub further_errors: Vec<crate::FurtherError>,
}

/// The body of an error. Routes outside [`SDK_PATH`](crate::SDK_PATH) name the fields differently.
#[derive(Deserialize)]
struct ProblemBody {
    #[serde(rename = "type", alias = "error")]
    kind: String,
    code: Option<ProblemCode>,
    #[serde(default)]
    values: BTreeMap<String, String>,
    #[serde(alias = "message")]
    detail: String,
    pointer: Option<String>,
    #[serde(default)]
    further_errors: Vec<crate::FurtherError>,
}

impl Problem {
    /// The name of the field that is wrong: the last part of the pointer that is no index of a list.
    pub fn field(&self) -> Option<String> {
        let mut parts = self.pointer.as_deref()?.rsplit('/');
        let name = parts.find(|part| !part.bytes().all(|byte| byte.is_ascii_digit()))?;
        Some(name.replace("~1", "/").replace("~0", "~"))
    }

    /// Reads an error of any port of a node. `None`: the answer has another form.
    pub fn read(response: &Response<Bytes>) -> Option<Self> {
        let ProblemBody { kind, code, values, detail, pointer, further_errors } =
            serde_json::from_slice(response.body()).ok()?;
        let kind = ProblemKind::of(kind.rsplit('#').next()?);
        Some(Self {
            kind,
            code,
            values,
            status: response.status(),
            detail,
            pointer,
            further_errors,
        })
    }
}
