//! Logs what administrators have changed through this node's socket, and who they are.
//!
//! A line names the changed record and its fields. It contains no values except yes and no, because
//! others may be secret.

use axum::extract::ConnectInfo;
use axum::http::request::Parts;
use serde_json::Value;
use watchword_api::{self as api, Declaration, Operation, RequestParts};
use watchword_core::user::name::UserName;

use super::dispatch::OperationRoute;
use super::server::LocalProcess;

/// Operations that look like a change but are none, or that are one step of many and are logged
/// elsewhere.
const UNLOGGED: [Declaration; 7] = [
    api::TryLogin::DECLARATION,
    api::TestDirectory::DECLARATION,
    api::TestProvider::DECLARATION,
    api::TestAlerts::DECLARATION,
    api::TestPhone::DECLARATION,
    api::CompareUsers::DECLARATION,
    api::ReplaceDataKey::DECLARATION,
];

/// The longest body whose fields are logged, in bytes. Longer ones are imports.
const FIELDS_BYTES_MAX: usize = 64 * 1024;

/// Logs a request that has succeeded, if it has changed something.
pub(super) fn record(route: &OperationRoute, head: &Parts, request: &RequestParts<'_>) {
    let Some(process) = head.extensions.get::<ConnectInfo<LocalProcess>>() else { return };
    let operation = &route.declaration;
    if !is_change(operation, request) {
        return;
    }
    let body = if request.body.len() > FIELDS_BYTES_MAX { &[] } else { request.body };
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    let named = request.path.first().map(|(_, value)| *value);
    let (of, fields) = (subject(operation.path, named, &body), fields(&body));
    let (by, what) = (process.name(), format!("{} {}", operation.method, operation.path));
    tracing::info!(by, what, of, fields, "an administrator has changed something");
}

/// Whether this is a change that an administrator asks for, and no test or dry run.
pub(super) fn is_change(operation: &Declaration, request: &RequestParts<'_>) -> bool {
    !operation.is_safe()
        && operation.needs().is_some()
        && !api::DryRun::is_in(request.query)
        && UNLOGGED.iter().all(|one| one.name != operation.name)
}

/// What a request to `path` is about: the name in the path, or the name of the new record.
fn subject(path: &str, named: Option<&str>, body: &Value) -> String {
    let added = || ["username", "name", "user"].iter().find_map(|key| body.get(key)?.as_str());
    let Some(name) = named.or_else(added) else { return String::new() };
    // Some administrators type a mail address. The log must contain none, so it gets the canonical
    // name.
    let user = path.starts_with("/users").then(|| UserName::canonical(name).ok()).flatten();
    user.map_or_else(|| name.to_owned(), |user| user.as_str().to_owned())
}

/// The fields of a request that have a value.
fn fields(body: &Value) -> String {
    let field = |(name, value): (&String, &Value)| match value {
        Value::Null => None,
        Value::Bool(value) => Some(format!("{name}={value}")),
        _ => Some(name.clone()),
    };
    let mut fields: Vec<_> = body.as_object().into_iter().flatten().filter_map(field).collect();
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
        let of = |path, named, body| subject(path, named, &body);
        assert_eq!(of("/users/{user}", Some("Jo@example.org"), Value::Null), "jo");
        assert_eq!(of("/users", None, json!({ "username": "CORP\\Jo" })), "jo");
        assert_eq!(of("/applications/{name}", Some("VPN"), json!({ "name": "new" })), "VPN");
        assert_eq!(of("/drain", None, json!(true)), "");
    }
}
