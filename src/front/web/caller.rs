//! Who sends a request: a program with its key, somebody who has signed in, or a process at the node's
//! own socket.
//!
//! A process at the socket may do everything. With the header `watchword-as`, it has only the rights of
//! that administrator. With the header `idempotency-key`, a request that is sent again makes its changes
//! once, at any node. The header `watchword-ticket` goes into the audit records of its changes.

use std::sync::Arc;

use axum::extract::{ConnectInfo, Request};
use axum::http::header::{AUTHORIZATION, USER_AGENT};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode};
use data_encoding::BASE64;
use watchword_admin::{ActorContext, Admin, AdminError};
use watchword_api::{ACTING_AS, Audience, BACKGROUND, Declaration, IDEMPOTENCY_KEY, TICKET};
use watchword_base::sender::Sender;
use watchword_core::access::actor::Actor;
use watchword_core::history::{Digest, ticket};
use watchword_core::id::{RequestId, UserId};
use watchword_core::login::browser::Browser;

use super::error::{ApiError, ApiResult};
use super::route::BodyDigest;
use super::sdk::freshness;
use super::server::{CertificateDigest, LocalProcess};

/// Longest idempotency key, in bytes.
const KEY_BYTES_MAX: usize = 255;

/// The caller of a request over the network, as an extension of the request.
#[derive(Clone)]
struct Authenticated(Actor);

/// Checks the key, session or certificate of a request over the network. This happens before its body is
/// read, so that strangers cannot fill the node's memory.
pub(super) async fn authenticate(admin: &Admin, request: &mut Request) -> ApiResult<()> {
    if request.extensions().get::<Sender>().is_none() {
        return Ok(());
    }
    let admin = freshness::applied(admin, request.extensions());
    let certificate = request.extensions().get::<CertificateDigest>();
    let holder = match (secret(request.headers()), certificate) {
        (Some(secret), _) => admin.holder(&secret).await?,
        (None, Some(CertificateDigest(digest))) => admin.holder_of_certificate(*digest).await?,
        (None, None) => {
            let missing = "an API key is required; send Authorization: Bearer KEY, or use HTTP Basic with \
                 the key as the password";
            return Err(ApiError::refused(StatusCode::UNAUTHORIZED, missing));
        }
    };
    let Some(actor) = holder else {
        if secret(request.headers()).is_some_and(|secret| admin.has_timed_out(&secret)) {
            return Err(ApiError::timed_out());
        }
        let reason = "the API key or session is invalid, revoked or expired";
        return Err(ApiError::refused(StatusCode::UNAUTHORIZED, reason));
    };
    if !request.headers().contains_key(BACKGROUND) {
        admin.note_activity(&actor);
    }
    request.extensions_mut().insert(Authenticated(actor));
    Ok(())
}

/// Returns `admin` acting for the sender of a request, if the sender may call this operation.
pub(super) async fn authorize(
    admin: &Admin,
    head: &Parts,
    operation: &Declaration,
) -> ApiResult<Admin> {
    let source = head.extensions.get::<Sender>().map(Sender::to_string).unwrap_or_default();
    let browser = Browser::of_user_agent(&header(head, &USER_AGENT).unwrap_or_default());
    let admin = freshness::applied(admin, &head.extensions);
    if operation.audience == Audience::Anybody {
        // No user has this id, so nothing is permitted.
        let nobody = ActorContext::new(Actor::User(UserId([0; 16])), &source, None);
        return Ok(admin.with_context(nobody.in_browser(browser)).for_operation(operation));
    }
    let actor = actor(&admin, head).await?;
    let request = request_id(head, &actor)?;
    let context = ActorContext::new(actor, &source, request).in_browser(browser);
    let admin = admin.with_context(context.with_ticket(ticket(head, operation)?));
    admin.authorize(operation)?;
    Ok(admin.for_operation(operation))
}

async fn actor(admin: &Admin, head: &Parts) -> ApiResult<Actor> {
    let process = head.extensions.get::<ConnectInfo<LocalProcess>>();
    match (head.extensions.get::<Authenticated>(), process, header(head, &ACTING_AS)) {
        (Some(Authenticated(actor)), _, None) => Ok(actor.clone()),
        (Some(_), _, Some(_)) => {
            Err(ApiError::invalid(format!("{ACTING_AS} is allowed only on a node's local socket")))
        }
        (None, Some(process), None) => {
            Ok(Actor::Local { node: admin.node(), name: process.name().into() })
        }
        (None, Some(process), Some(user)) => Ok(Actor::Administrator {
            user: admin.acting_user(&user).await?,
            through: process.name().into(),
        }),
        (None, None, _) => {
            Err(ApiError::refused(StatusCode::UNAUTHORIZED, "an API key is required"))
        }
    }
}

/// The id of a request that has an idempotency key. Nodes of all releases must derive the same.
fn request_id(head: &Parts, actor: &Actor) -> ApiResult<Option<RequestId>> {
    let Some(key) = header(head, &IDEMPOTENCY_KEY) else { return Ok(None) };
    let invalid =
        |expected: &str| ApiError::invalid(format!("{IDEMPOTENCY_KEY} must be {expected}"));
    let key = if head.extensions.get::<Authenticated>().is_none() {
        key.parse().map_err(|_| invalid("32 hexadecimal digits"))?
    } else if (1..=KEY_BYTES_MAX).contains(&key.len()) {
        let Digest(digest) = Digest::default().then(key.as_bytes());
        RequestId(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default()))
    } else {
        return Err(invalid(&format!("1 to {KEY_BYTES_MAX} characters")));
    };
    // The same key for something else, or from somebody else, is another request. But an
    // administrator at a node's socket draws the key at random, and may repeat the request at
    // another node.
    let caller = (!matches!(actor, Actor::Local { .. })).then_some(actor);
    let body = head.extensions.get::<BodyDigest>().map(|BodyDigest(digest)| digest);
    // With HTTP/2, the whole address would name the node as well.
    let path = head.uri.path_and_query();
    Ok(Some(ActorContext::request(key, &format!("{} {path:?} {caller:?} {body:?}", head.method))))
}

/// The reason or ticket of a request that may change something.
fn ticket(head: &Parts, operation: &Declaration) -> ApiResult<Option<Arc<str>>> {
    let Some(text) = header(head, &TICKET).filter(|_| !operation.is_safe()) else {
        return Ok(None);
    };
    let text = text.trim();
    if !ticket::is_valid(text) {
        let reason = format!(
            "the ticket must be one line of at most {} bytes, without control characters",
            ticket::BYTES_MAX
        );
        return Err(AdminError::field("ticket", reason).into());
    }
    Ok((!text.is_empty()).then(|| text.into()))
}

/// A header as text. Names of users may have any letters.
fn header(head: &Parts, name: &HeaderName) -> Option<String> {
    Some(String::from_utf8_lossy(head.headers.get(name)?.as_bytes()).into_owned())
}

/// The key or the secret of a sign-in. HTTP Basic takes it as the password (RFC 7617).
fn secret(headers: &HeaderMap) -> Option<String> {
    let (scheme, shown) = headers.get(AUTHORIZATION)?.to_str().ok()?.trim().split_once(' ')?;
    let shown = shown.trim();
    if scheme.eq_ignore_ascii_case("bearer") {
        return Some(shown.to_owned());
    }
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    // The name may be in any encoding.
    let both = BASE64.decode(shown.as_bytes()).ok()?;
    String::from_utf8_lossy(&both).split_once(':').map(|(_, password)| password.to_owned())
}
