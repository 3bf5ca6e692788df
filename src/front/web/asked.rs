//! The operations of administrators, in the name of whoever asks.
//!
//! Somebody who can open the node's socket may do everything. With the header `watchword-as`, only that is
//! allowed which this administrator may do: to try out a role, or to work with fewer rights. With
//! the header `idempotency-key`, a request that is sent again makes its changes once, at any node.

use axum::extract::{ConnectInfo, FromRequestParts};
use axum::http::StatusCode;
use axum::http::header::IF_MATCH;
use axum::http::request::Parts;
use watchword_admin::{Admin, By};
use watchword_core::access::actor::Actor;
use watchword_core::history::Digest;
use watchword_core::id::{RequestId, UserId};

use super::error::ApiError;
use super::route::{BodyDigest, Needs, Reads};
use super::sdk::Known;
use super::server::{LocalProcess, Source};

/// The administrator in whose name the request is made.
const AS: &str = "watchword-as";
/// Identifies the request.
pub(super) const KEY: &str = "idempotency-key";
/// Most letters of a program's key.
const KEY_MAX: usize = 255;

/// The operations, for the sender of this request.
pub(super) struct Asked(pub(super) Admin);

impl Reads for Asked {}

/// The operations for somebody who has not signed in, and may only do that.
pub(super) struct Stranger(pub(super) Admin);

impl Reads for Stranger {}

impl FromRequestParts<Admin> for Stranger {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, admin: &Admin) -> Result<Self, ApiError> {
        let from = parts.extensions.get::<Source>().map(|source| source.0.to_string());
        // No user has this id, so nothing is permitted.
        let nobody = Actor::User(UserId([0; 16]));
        Ok(Self(admin.by(By::new(nobody, &from.unwrap_or_default(), None))))
    }
}

/// The request that a program names by this key, in letters of its choice.
fn key_of(key: &str) -> Result<RequestId, ApiError> {
    if key.is_empty() || key.len() > KEY_MAX {
        return Err(ApiError::invalid(format!("{KEY} takes 1 to {KEY_MAX} letters")));
    }
    let Digest(digest) = Digest::default().then(key.as_bytes());
    Ok(RequestId(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default())))
}

impl FromRequestParts<Admin> for Asked {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, admin: &Admin) -> Result<Self, ApiError> {
        let header = |name: &str| {
            let value = parts.headers.get(name)?;
            // Names may hold letters of all kinds.
            Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
        };
        let caller = parts.extensions.get::<ConnectInfo<LocalProcess>>();
        let name = caller.map_or_else(String::new, |ConnectInfo(caller)| caller.name());
        let known = parts.extensions.get::<Known>().map(|Known(actor)| actor.clone());
        let is_remote = known.is_some();
        let source = parts.extensions.get::<Source>().map(|source| source.0.to_string());
        if source.is_some() && !is_remote {
            return Err(ApiError::refused(StatusCode::UNAUTHORIZED, "show a key"));
        }
        let actor = match (known, header(AS)) {
            (Some(actor), None) => actor,
            (Some(_), Some(_)) => {
                let reason = format!("{AS} counts only at a node's own socket");
                return Err(ApiError::invalid(reason));
            }
            (None, None) => Actor::Local { node: admin.node(), name: name.into() },
            (None, Some(user)) => {
                Actor::Administrator { user: admin.id_of(&user).await?, through: name.into() }
            }
        };
        let key = match header(KEY) {
            None => None,
            Some(key) if is_remote => Some(key_of(&key)?),
            Some(key) => Some(
                key.parse::<RequestId>()
                    .map_err(|_| ApiError::invalid(format!("{KEY} takes 32 hexadecimal digits")))?,
            ),
        };
        // The same key for something else, or from somebody else, is another request. But an
        // administrator at a node's socket draws the key at random, and may repeat the request at
        // another node.
        let body = parts.extensions.get::<BodyDigest>().map(|BodyDigest(digest)| digest);
        // With HTTP/2, the address names the node as well.
        let path = parts.uri.path_and_query();
        let caller = (!matches!(actor, Actor::Local { .. })).then_some(&actor);
        let what = || format!("{} {path:?} {caller:?} {body:?}", parts.method);
        let request = key.map(|key| By::request(key, &what()));
        let admin = admin.by(By::new(actor, &source.unwrap_or_default(), request));
        if let Some(Needs(permission)) = parts.extensions.get() {
            admin.allow(*permission)?;
        }
        Ok(Self(match header(IF_MATCH.as_str()) {
            None => admin,
            Some(any) if any.trim() == "*" => admin,
            // No record has another version.
            Some(version) => {
                admin.if_version(version.trim().trim_matches('"')).ok_or_else(|| {
                    ApiError::invalid(format!(
                        "{version} is no version: send the ETag of the record"
                    ))
                })?
            }
        }))
    }
}
