//! Logs what administrators have changed here, and who they are.
//!
//! A line names the changed record and its fields. It contains no values except yes and no, because
//! others may be secret.

use axum::body::{Body, to_bytes};
use axum::extract::rejection::RawPathParamsRejection;
use axum::extract::{ConnectInfo, MatchedPath, RawPathParams, Request};
use axum::middleware::Next;
use axum::response::Response;
use serde_json::Value;
use watchword_core::user::name::UserName;

use super::server::LocalProcess;

/// Requests that look like a change but are none, or that are one step of many and are logged
/// elsewhere.
const TOLD_NOT: [&str; 5] = [
    "/v1/test",
    "/v1/directories/{name}/test",
    "/v1/providers/{name}/test",
    "/v1/import/differences",
    "/v1/rekey",
];

/// The longest body whose fields are logged, in bytes. Longer ones are imports.
const FIELDS_BYTES_MAX: usize = 64 * 1024;

/// Passes a request on, and logs it if it has changed something.
pub(super) async fn tell(
    path: MatchedPath,
    names: Result<RawPathParams, RawPathParamsRejection>,
    request: Request,
    next: Next,
) -> Response {
    let (parts, body) = request.into_parts();
    let is_trial = parts.uri.query().is_some_and(|query| query.contains("dry_run=true"));
    if parts.method.is_safe() || is_trial || TOLD_NOT.contains(&path.as_str()) {
        return next.run(Request::from_parts(parts, body)).await;
    }
    let by = parts.extensions.get::<ConnectInfo<LocalProcess>>();
    let by = by.map_or_else(String::new, |ConnectInfo(caller)| caller.name());
    let method = parts.method.clone();
    // The body has arrived completely, and its length was checked.
    let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let said = if body.len() > FIELDS_BYTES_MAX { &[] } else { &body[..] };
    let said: Value = serde_json::from_slice(said).unwrap_or_default();
    let response = next.run(Request::from_parts(parts, Body::from(body))).await;
    if response.status().is_success() {
        let named = names.as_ref().ok().and_then(|names| Some(names.iter().next()?.1));
        let (of, fields) = (subject(path.as_str(), named, &said), fields(&said));
        let what = format!("{method} {}", path.as_str());
        tracing::info!(by, what, of, fields, "an administrator has changed something");
    }
    response
}

/// What a request to `path` is about: the name in the path, or the name of the new record.
fn subject(path: &str, named: Option<&str>, said: &Value) -> String {
    let added = || ["username", "name", "user"].iter().find_map(|key| said.get(key)?.as_str());
    let Some(name) = named.or_else(added) else { return String::new() };
    // Some administrators type a mail address. The log must contain none, so it gets the canonical
    // name.
    let user = path.starts_with("/v1/users").then(|| UserName::canonical(name).ok()).flatten();
    user.map_or_else(|| name.to_owned(), |user| user.as_str().to_owned())
}

/// The fields of a request that have a value.
fn fields(said: &Value) -> String {
    let field = |(name, value): (&String, &Value)| match value {
        Value::Null => None,
        Value::Bool(value) => Some(format!("{name}={value}")),
        _ => Some(name.clone()),
    };
    let mut fields: Vec<_> = said.as_object().into_iter().flatten().filter_map(field).collect();
    fields.sort_unstable();
    fields.join(", ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_change_is_told_by_its_fields_and_never_by_their_values() {
        let edit = json!({ "username": null, "mail": "jo@example.org", "enabled": false });
        assert_eq!(fields(&edit), "enabled=false, mail");
        assert_eq!(fields(&json!([{ "username": "jo" }])), "");
        assert_eq!(fields(&Value::Null), "");
    }

    #[test]
    fn users_are_named_as_the_nodes_know_them() {
        let of = |path, named, said| subject(path, named, &said);
        assert_eq!(of("/v1/users/{name}", Some("Jo@example.org"), Value::Null), "jo");
        assert_eq!(of("/v1/users", None, json!({ "username": "CORP\\Jo" })), "jo");
        assert_eq!(of("/v1/clients/{name}", Some("VPN"), json!({ "name": "new" })), "VPN");
        assert_eq!(of("/v1/drain", None, json!(true)), "");
    }
}
