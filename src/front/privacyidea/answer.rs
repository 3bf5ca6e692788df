//! Answers in the form of privacyIDEA 3.14, with the fields that its plug-ins read.

use std::net::IpAddr;

use axum::Json;
use axum::http::StatusCode;
use axum::http::header::CACHE_CONTROL;
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value, json};
use watchword_auth::{CheckOutcome, TransactionStatus, TransactionStep};

/// The release of privacyIDEA whose answers these follow. Plug-ins choose their requests by it.
const VERSION: &str = "3.14";
/// Stands for the serial number of a token. A transaction does not say which devices the user has.
const SERIAL: &str = "watchword";
const REQUESTS: &str = "watchword_privacyidea_requests_total";

/// The answer to a request.
pub(crate) enum Answer {
    Checked(CheckOutcome),
    Polled(TransactionStatus),
    Failed(Failure),
}

/// Why a request does not become a login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    WrongKey,
    WrongAddress(IpAddr),
    /// A proxy has not said who has sent it.
    SenderUnknown,
    /// This parameter is missing.
    Missing(&'static str),
    /// This parameter appears twice.
    Repeated(&'static str),
    Malformed,
    /// Watchword does not have this part of the protocol. The text says what to do instead.
    NotServed(&'static str),
    /// The plug-in asks to refill the offline data that it has from another server.
    NoOfflineLogon,
    RateLimited,
    /// Another node may be able to decide it.
    Undecided,
}

/// Describes the metrics to the recorder of the process.
pub fn describe_metrics() {
    metrics::describe_counter!(REQUESTS, "Requests from privacyIDEA plug-ins, by result.");
}

impl IntoResponse for Answer {
    fn into_response(self) -> Response {
        let (result, response) = match self {
            Self::Checked(CheckOutcome::Accept) => {
                ("accept", decision("ACCEPT", json!({ "message": "The sign-in was accepted." })))
            }
            Self::Checked(CheckOutcome::Reject { message }) => {
                ("reject", decision("REJECT", json!({ "message": message.trim_end() })))
            }
            Self::Checked(CheckOutcome::Challenge { transaction, step, message }) => {
                ("challenge", decision("CHALLENGE", challenge(&transaction, step, &message)))
            }
            // At this code, Windows asks for the name again.
            Self::Checked(CheckOutcome::UnknownUser) => {
                ("reject", error(StatusCode::BAD_REQUEST, 904, "No user has this name."))
            }
            Self::Polled(status) => {
                let (authentication, status) = match status {
                    TransactionStatus::Approved => ("ACCEPT", "accept"),
                    TransactionStatus::Declined => ("DECLINED", "declined"),
                    TransactionStatus::Pending => ("REJECT", "pending"),
                };
                ("poll", decision(authentication, json!({ "challenge_status": status })))
            }
            Self::Failed(failure) => failure.answer(),
        };
        metrics::counter!(REQUESTS, "result" => result).increment(1);
        ([(CACHE_CONTROL, "no-store")], response).into_response()
    }
}

impl Failure {
    /// Its name in the metric, and its answer.
    fn answer(self) -> (&'static str, Response) {
        let forbidden = |why: &str| ("wrong_address", error(StatusCode::FORBIDDEN, 303, why));
        let malformed = |why: &str| ("malformed", error(StatusCode::BAD_REQUEST, 905, why));
        match self {
            Self::WrongKey => {
                let why =
                    "The path has no valid key. An administrator must set it to /privacyidea/KEY.";
                ("wrong_key", error(StatusCode::UNAUTHORIZED, 4033, why))
            }
            Self::WrongAddress(address) => forbidden(&format!(
                "The key is not valid from {address}. An administrator must add this address to the client."
            )),
            Self::SenderUnknown => forbidden(
                "The proxy does not say who has sent the request. It must add X-Forwarded-For.",
            ),
            Self::Missing(name) => malformed(&format!("The parameter {name} is missing.")),
            Self::Repeated(name) => malformed(&format!("The parameter {name} appears twice.")),
            Self::Malformed => malformed("The body must be a form, or a JSON object with strings."),
            Self::NotServed(why) => ("not_served", error(StatusCode::NOT_FOUND, 601, why)),
            // Only at this code does Windows delete the offline data of a security key.
            Self::NoOfflineLogon => {
                let why = "Watchword has no offline logon.";
                ("not_served", error(StatusCode::BAD_REQUEST, 905, why))
            }
            Self::RateLimited => {
                let why = "There are too many sign-ins at this moment. Try again.";
                ("rate_limited", error(StatusCode::TOO_MANY_REQUESTS, 303, why))
            }
            // Windows ignores the status. It asks its fallback host only if the body is empty.
            Self::Undecided => ("undecided", StatusCode::SERVICE_UNAVAILABLE.into_response()),
        }
    }
}

/// The details of a challenge.
fn challenge(transaction: &str, step: TransactionStep, message: &str) -> Value {
    let passcode = ("totp", "interactive");
    let (kind, mode) = match step {
        TransactionStep::Approval => ("push", "poll"),
        TransactionStep::Text => ("sms", "interactive"),
        TransactionStep::Passcode => passcode,
    };
    // A passcode is offered beside each push. Otherwise the PAM module would only poll, and never show the
    // number.
    let beside = (step == TransactionStep::Approval).then_some(passcode);
    let ways: Vec<_> = beside.into_iter().chain([(kind, mode)]).collect();
    let entry = |(kind, mode): &(&str, &str)| {
        json!({
            "type": kind,
            "client_mode": mode,
            "message": message,
            "serial": SERIAL,
            "transaction_id": transaction,
        })
    };
    json!({
        "type": kind,
        "client_mode": mode,
        "preferred_client_mode": mode,
        "message": message,
        "messages": [message],
        "serial": SERIAL,
        "transaction_id": transaction,
        "transaction_ids": vec![transaction; ways.len()],
        "multi_challenge": ways.iter().map(entry).collect::<Vec<_>>(),
    })
}

fn decision(authentication: &str, detail: Value) -> Response {
    let value = authentication == "ACCEPT";
    let result = json!({ "status": true, "value": value, "authentication": authentication });
    let mut body = envelope(2, result, detail);
    body.insert("versionnumber".to_owned(), VERSION.into());
    Json(body).into_response()
}

fn error(status: StatusCode, code: u16, message: &str) -> Response {
    let result = json!({ "status": false, "error": { "code": code, "message": message } });
    (status, Json(envelope(1, result, Value::Null))).into_response()
}

fn envelope(id: u8, result: Value, detail: Value) -> Map<String, Value> {
    let fields = [
        ("id", Value::from(id)),
        ("jsonrpc", Value::from("2.0")),
        ("result", result),
        ("detail", detail),
        ("version", Value::from("Watchword")),
    ];
    fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}
