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
                    Self::Other => "The node has failed",
                }
            }

            /// Each code, with what it means.
            pub const CODES: &[(&str, &str)] = &[$(($code, $meaning)),+];
        }
    };
}

problem_kinds! {
    Invalid = "invalid", "The request makes no sense":
        "A field or parameter is missing, unknown or wrong. Nothing was changed.";
    Unauthorized = "unauthorized", "Nobody has signed in":
        "Show a key or the secret of a sign-in: it is missing, wrong or has ended.";
    Forbidden = "forbidden", "Not allowed":
        "The key or role lacks a permission, or does not cover this user.";
    ForeignOrigin = "foreign_origin", "Another site's page":
        "A page of another site may change nothing here.";
    NotFound = "not_found", "Not found": "There is no such record or page.";
    WrongMethod = "wrong_method", "Wrong method": "The page takes other methods.";
    TooSlow = "too_slow", "Too slow": "The body did not arrive in time.";
    Conflict = "conflict", "Conflict":
        "The present state does not allow it, such as a name that is taken.";
    SecondFactor = "second_factor", "Second factor needed":
        "Show your second factor again: POST account/reassurance. Then repeat the request.";
    Changed = "changed", "Changed meanwhile":
        "Somebody else has changed the record since you read it. Read it again.";
    TooLong = "too_long", "Too long": "The body is longer than this takes.";
    WrongContentType = "wrong_content_type", "Not JSON":
        "Send JSON, and the header Content-Type: application/json.";
    TooMany = "too_many", "Too many requests": "Ask again after the time in Retry-After.";
    Unavailable = "unavailable", "Not now":
        "This node cannot answer. Ask another one; send a change with the same Idempotency-Key.";
}

/// An error with which a node has answered.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct Problem {
    /// What is wrong.
    pub kind: ProblemKind,
    /// Its cause, if the kind has several. Nodes before 0.4.0 send none.
    pub code: Option<ProblemCode>,
    /// The values that belong to the code, such as a limit, by their names.
    pub values: BTreeMap<String, String>,
    /// The HTTP status.
    pub status: StatusCode,
    /// What is wrong here, and what to do, in one line.
    pub detail: String,
    /// The field of the body that is wrong, as a JSON pointer (RFC 6901).
    pub pointer: Option<String>,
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
        let ProblemBody { kind, code, values, detail, pointer } =
            serde_json::from_slice(response.body()).ok()?;
        let kind = ProblemKind::of(kind.rsplit('#').next()?);
        Some(Self { kind, code, values, status: response.status(), detail, pointer })
    }
}
