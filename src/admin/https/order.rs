//! The two steps of an ACME order (RFC 8555 section 7.4): opening it, and bringing it to its end.
//!
//! The authority says where the order stands. So any leader can make either step, also again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use hyper::StatusCode;
use serde::Deserialize;
use serde_json::json;
use tokio::time::sleep;
use watchword_core::https::{Acme, AcmeChallenge, OpenOrder};
use watchword_keys::certificate::AcmeKey;

use super::acme::{AcmeError, AcmeProblem, AcmeSession, header_of, parse};
use super::view::challenge_kind;

/// The shortest and the longest pause between two questions about an order.
const POLL: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(60)];
/// How long one attempt waits for the authority. The next attempt continues the same order.
const ATTEMPT_MAX: Duration = Duration::from_secs(600);
/// How many pages of the account's orders are read, and how many of the last orders in them.
const PAGES_MAX: usize = 50;
const RECENT_ORDERS: usize = 5;

#[derive(Deserialize)]
struct Order {
    status: String,
    identifiers: Vec<Identifier>,
    #[serde(default)]
    authorizations: Vec<String>,
    finalize: String,
    certificate: Option<String>,
    error: Option<AcmeProblem>,
}

#[derive(Deserialize)]
struct Identifier {
    value: String,
}

#[derive(Deserialize)]
struct Authorization {
    status: String,
    identifier: Identifier,
    #[serde(default)]
    challenges: Vec<Challenge>,
}

#[derive(Deserialize)]
struct Challenge {
    #[serde(rename = "type")]
    kind: String,
    url: String,
    status: String,
    #[serde(default)]
    token: String,
    error: Option<AcmeProblem>,
}

#[derive(Deserialize)]
struct Account {
    orders: Option<String>,
}

#[derive(Deserialize)]
struct OrderList {
    orders: Option<Vec<String>>,
}

/// Opens an order, and returns what the nodes must answer.
pub(super) async fn open(session: &mut AcmeSession, acme: &Acme) -> Result<OpenOrder, AcmeError> {
    // Not every authority lists orders. Let's Encrypt answers a new order with the open one instead.
    let unrecorded = unfinished(session, acme).await.unwrap_or_else(|error| {
        tracing::debug!(%error, "the CA does not list the account's orders");
        None
    });
    let (url, order) = match unrecorded {
        Some(found) => found,
        None => {
            let names: Vec<_> =
                acme.names.iter().map(|name| json!({ "type": "dns", "value": &**name })).collect();
            let url = session.directory.new_order.clone();
            let answer = session.post(&url, Some(json!({ "identifiers": names }))).await?;
            (header_of(&answer, "location")?, parse::<Order>(&answer)?)
        }
    };
    let challenges = open_challenges(session, &order, acme.challenge).await?;
    let answer = |(name, challenge): (String, Challenge)| {
        (Arc::from(name), Arc::from(session.key_authorization(&challenge.token)))
    };
    Ok(OpenOrder { url: url.into(), answers: challenges.into_iter().map(answer).collect() })
}

/// Has the authority check the names, and returns the file with the certificate for `key`.
pub(super) async fn finish(
    session: &mut AcmeSession,
    acme: &Acme,
    url: &str,
    key: &AcmeKey,
) -> Result<Vec<u8>, AcmeError> {
    let (end, mut has_asked) = (tokio::time::Instant::now() + ATTEMPT_MAX, false);
    while tokio::time::Instant::now() < end {
        let answer = session.post(url, None).await.map_err(lost_if_gone)?;
        let order: Order = parse(&answer)?;
        match (order.status.as_str(), &order.certificate) {
            ("pending", _) if !has_asked => {
                for (_, challenge) in open_challenges(session, &order, acme.challenge).await? {
                    if challenge.status == "pending" {
                        session.post(&challenge.url, Some(json!({}))).await?;
                    }
                }
                has_asked = true;
            }
            ("pending" | "processing", _) => {}
            ("ready", _) => {
                let request = key.request(acme.names.iter().map(|it| it.to_string()).collect())?;
                let payload = json!({ "csr": BASE64URL_NOPAD.encode(&request) });
                session.post(&order.finalize, Some(payload)).await?;
            }
            ("valid", Some(certificate)) => {
                return Ok(session.post(certificate, None).await.map_err(lost_if_gone)?.body);
            }
            _ => return Err(AcmeError::Lost(why_invalid(session, &order, acme.challenge).await)),
        }
        let [shortest, longest] = POLL;
        sleep(answer.retry_after().unwrap_or(shortest).clamp(shortest, longest)).await;
    }
    Err(AcmeError::Away("the order did not complete within ten minutes".to_owned()))
}

/// Finds an order that a leader has opened, but could not record before it died.
async fn unfinished(
    session: &mut AcmeSession,
    acme: &Acme,
) -> Result<Option<(String, Order)>, AcmeError> {
    let (mut next, mut urls) = (session.get::<Account>(&acme.account).await?.orders, Vec::new());
    for _ in 0..PAGES_MAX {
        let Some(page) = next.take() else { break };
        let answer = session.post(&page, None).await?;
        urls.extend(parse::<OrderList>(&answer)?.orders.unwrap_or_default());
        let link = answer.header("link").into_iter().find(|link| link.contains("\"next\""));
        next = link.and_then(|link| link.split(['<', '>']).nth(1)).map(str::to_owned);
    }
    let wanted: BTreeSet<&str> = acme.names.iter().map(|name| &**name).collect();
    urls.reverse();
    urls.truncate(RECENT_ORDERS);
    for url in urls {
        let order: Order = session.get(&url).await?;
        let names: BTreeSet<&str> = order.identifiers.iter().map(|it| it.value.as_str()).collect();
        if names == wanted && matches!(order.status.as_str(), "pending" | "ready") {
            return Ok(Some((url, order)));
        }
    }
    Ok(None)
}

/// The names that the authority has not checked yet, each with its challenge of this kind.
async fn open_challenges(
    session: &mut AcmeSession,
    order: &Order,
    kind: AcmeChallenge,
) -> Result<Vec<(String, Challenge)>, AcmeError> {
    let (kind, mut open) = (challenge_kind(kind), Vec::new());
    for url in &order.authorizations {
        let Authorization { status, identifier, challenges } = session.get(url).await?;
        if status != "pending" {
            continue;
        }
        let Some(challenge) = challenges.into_iter().find(|it| it.kind == kind.as_str()) else {
            return Err(AcmeError::Lost(format!(
                "the CA does not validate domains on port {}; choose the other port",
                kind.port()
            )));
        };
        open.push((identifier.value, challenge));
    }
    Ok(open)
}

async fn why_invalid(session: &mut AcmeSession, order: &Order, kind: AcmeChallenge) -> String {
    for url in &order.authorizations {
        // The order's own reason is the next best.
        let Ok(checked) = session.get::<Authorization>(url).await else { continue };
        if let Some(problem) = checked.challenges.iter().find_map(|it| it.error.as_ref()) {
            let (name, port) = (&checked.identifier.value, challenge_kind(kind).port());
            return format!(
                "the CA could not validate {name}; check that port {port} reaches a node ({})",
                problem.said()
            );
        }
    }
    match &order.error {
        Some(problem) => format!("the CA rejected the order: {}", problem.said()),
        None => "the order expired".to_owned(),
    }
}

/// An order that the authority has forgotten, or no longer shows, cannot go on.
fn lost_if_gone(error: AcmeError) -> AcmeError {
    const GONE: [StatusCode; 3] = [StatusCode::NOT_FOUND, StatusCode::GONE, StatusCode::FORBIDDEN];
    match &error {
        AcmeError::Refused { status, .. } if !GONE.contains(status) => error,
        AcmeError::Refused { .. } | AcmeError::Malformed(_) => AcmeError::Lost(error.to_string()),
        _ => error,
    }
}
