//! Translates between the routes of a node's socket and those of the API for programs.
//!
//! Both have the same operations and records. The names of some routes differ, and the API has one
//! shape for all lists.

use hyper::Method;
use serde_json::{Value, json};
use watchword_front_web::SDK_PATH;

/// Beginnings of routes at the socket, and of the same in the API. The first that fits counts.
const ROUTES: [(&str, &str); 7] = [
    ("/v1/audit/verify", "/events/verification"),
    ("/v1/audit", "/events"),
    ("/v1/events", "/history"),
    ("/v1/clients", "/applications"),
    ("/v1/devices", "/methods"),
    ("/v1/tokens", "/members/tokens"),
    ("/v1", ""),
];

/// The route of the API for a route of the socket. Others stay as they are.
pub(crate) fn route(path: &str) -> String {
    let begins = |(old, _): &&(&str, &str)| {
        path.strip_prefix(old).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '?']))
    };
    let Some((old, new)) = ROUTES.iter().find(begins) else { return path.to_owned() };
    let rest = path.strip_prefix(old).unwrap_or_default();
    let (path, query) =
        rest.split_once('?').map_or((rest, None), |(path, query)| (path, Some(query)));
    // What belongs to a user.
    let path = match (path.strip_prefix("/users"), path.rsplit_once('/')) {
        (Some(_), Some((user, "devices"))) => format!("{user}/methods"),
        (Some(_), Some((user, "invitation"))) => format!("{user}/enrolments"),
        _ => path.to_owned(),
    };
    let query = query.map(|query| format!("?{query}")).unwrap_or_default();
    format!("{SDK_PATH}{new}{path}{query}")
}

/// An answer of the API as the socket gives it to the same request. `path` is the route of the socket.
pub(crate) fn answer(method: &Method, path: &str, answer: Value) -> Value {
    let is_list = path.starts_with("/v1/") && answer.get("items").is_some();
    let Value::Object(mut list) = answer else { return answer };
    if !is_list {
        return Value::Object(list);
    }
    let items = list.remove("items").unwrap_or_default();
    let field = |name: &str| list.get(name).cloned().unwrap_or_default();
    let route = path.split('?').next().unwrap_or_default();
    match route {
        // The results of a batch.
        _ if method != Method::GET => items,
        "/v1/users" => json!({ "users": items, "next": field("next"), "total": 0 }),
        "/v1/stock" => {
            let total = items.as_array().map_or(0, Vec::len);
            json!({ "tokens": items, "total": total })
        }
        "/v1/attempts" => json!({ "attempts": items, "next": field("end") }),
        "/v1/audit" => {
            json!({ "changes": items, "next": field("end"), "missing": field("missing") })
        }
        _ => items,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_route_of_the_socket_has_one_in_the_api() {
        for (old, new) in [
            ("/v1/users?limit=7", "/users?limit=7"),
            ("/v1/users/jo/devices", "/users/jo/methods"),
            ("/v1/users/jo/invitation", "/users/jo/enrolments"),
            ("/v1/clients/vpn", "/applications/vpn"),
            ("/v1/audit/verify", "/events/verification"),
            ("/v1/audit?from=0", "/events?from=0"),
            ("/v1/tokens/7", "/members/tokens/7"),
            ("/v1/import/differences", "/import/differences"),
        ] {
            assert_eq!(route(old), format!("{SDK_PATH}{new}"));
        }
        assert_eq!(route("/MultiFactorAuthMobile/v1/push"), "/MultiFactorAuthMobile/v1/push");
    }
}
