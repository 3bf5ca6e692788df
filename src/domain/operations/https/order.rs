//! The two steps of an ACME order (RFC 8555 section 7.4): opening it, and bringing it to its end.
//!
//! The authority says where the order stands. So any leader can make either step, also again.
//!
//! Nothing here lists the account's orders: after such a request, step-ca can refuse every new order
//! of that account.

use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use hyper::StatusCode;
use serde::Deserialize;
use serde_json::json;
use tokio::time::sleep;
use watchword_core::https::{Acme, AcmeChallenge, OpenOrder};
use watchword_keys::certificate::certificate_request;

use super::acme::{AcmeError, AcmeProblem, AcmeSession, header_of, parse};
use super::view::challenge_kind;

/// The shortest and the longest pause between two questions about an order.
const POLL: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(60)];
/// How long one attempt waits for the authority. The next attempt continues the same order.
const ATTEMPT_MAX: Duration = Duration::from_secs(600);
/// How long the authority has to repeat a failed validation. Vault repeats it, and step-ca does not.
/// Both leave the order pending meanwhile, and only the challenge has the error (RFC 8555 section 8.2).
const REVALIDATION_WAIT: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
struct Order {
    status: String,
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

/// Opens an order, and returns what the nodes must answer.
pub(super) async fn open(session: &mut AcmeSession, acme: &Acme) -> Result<OpenOrder, AcmeError> {
    let names: Vec<_> =
        acme.names.iter().map(|name| json!({ "type": "dns", "value": &**name })).collect();
    let new_order = session.directory.new_order.clone();
    let created = session.post(&new_order, Some(json!({ "identifiers": names }))).await?;
    let (url, order) = (header_of(&created, "location")?, parse::<Order>(&created)?);
    let challenges = open_challenges(session, &order, acme.challenge).await?;
    let answer = |(name, challenge): (String, Challenge)| {
        (Arc::from(name), Arc::from(session.key_authorization(&challenge.token)))
    };
    Ok(OpenOrder { url: url.into(), answers: challenges.into_iter().map(answer).collect() })
}

/// Has the authority check the names, and returns the file with the certificate for `key`,
/// which is in PKCS#8.
pub(super) async fn finish(
    session: &mut AcmeSession,
    acme: &Acme,
    url: &str,
    key: &[u8],
) -> Result<Vec<u8>, AcmeError> {
    let (begun, mut has_asked) = (tokio::time::Instant::now(), false);
    while begun.elapsed() < ATTEMPT_MAX {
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
            ("pending", _) if begun.elapsed() >= REVALIDATION_WAIT => {
                if let Some(why) = validation_failure(session, &order, acme.challenge).await {
                    return Err(AcmeError::Lost(why));
                }
            }
            ("pending" | "processing", _) => {}
            ("ready", _) => {
                let names = acme.names.iter().map(|it| it.to_string()).collect();
                let request = certificate_request(key, names)?;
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
    Err(AcmeError::Unfinished)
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
            return Err(AcmeError::Lost(match kind.port() {
                Some(port) => {
                    format!(
                        "the CA does not validate domains on port {port}; choose the other port"
                    )
                }
                None => "the CA does not validate domains by DNS; choose another method".to_owned(),
            }));
        };
        open.push((identifier.value, challenge));
    }
    Ok(open)
}

async fn why_invalid(session: &mut AcmeSession, order: &Order, kind: AcmeChallenge) -> String {
    match (validation_failure(session, order, kind).await, &order.error) {
        (Some(why), _) => why,
        (None, Some(problem)) => format!("the CA rejected the order: {}", problem.said()),
        (None, None) => "the order expired".to_owned(),
    }
}

/// Why the authority could not validate a name, if one of the challenges says so.
async fn validation_failure(
    session: &mut AcmeSession,
    order: &Order,
    kind: AcmeChallenge,
) -> Option<String> {
    for url in &order.authorizations {
        // The order's own status and reason are the next best.
        let Ok(checked) = session.get::<Authorization>(url).await else { continue };
        // A challenge may keep the error of an earlier try.
        if checked.status == "valid" {
            continue;
        }
        if let Some(problem) = checked.challenges.iter().find_map(|it| it.error.as_ref()) {
            let name = &checked.identifier.value;
            let advice = match challenge_kind(kind).port() {
                Some(port) => format!("port {port} reaches a node"),
                None => "the DNS hook waits until all name servers have the record".to_owned(),
            };
            let said = problem.said();
            return Some(format!("the CA could not validate {name}; check that {advice} ({said})"));
        }
    }
    None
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
