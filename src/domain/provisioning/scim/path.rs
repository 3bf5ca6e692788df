//! Where an additional attribute is in what a SCIM client has sent.

use std::str::FromStr;

use serde_json::Value;
use watchword_api::{SCIM_ENTERPRISE, SCIM_ENTERPRISE_PATHS, SCIM_USER_PATHS};

/// What may stand before an attribute of the core schema.
const CORE_PREFIX: &str = "urn:ietf:params:scim:schemas:core:2.0:user:";
/// The attributes whose items have a `type`.
const TYPED: [&str; 3] = ["emails", "phonenumbers", "addresses"];

/// A path as in RFC 7644 section 3.5.2, such as `name.givenName` or `emails[type eq "work"].value`. It leads
/// to a text that the SCIM front keeps, and its only filter is that for a type.
pub(crate) struct ScimPath {
    /// The keys from the outside in, as the front writes them.
    keys: Vec<&'static str>,
    /// The type of the items that count. `None`: all of them.
    label: Option<String>,
}

impl ScimPath {
    /// Its values in the attributes of a user, in the client's order.
    pub(super) fn values<'a>(&self, user: &'a Value) -> Vec<&'a str> {
        let mut found = vec![user];
        for key in &self.keys {
            let inner = found.into_iter().filter_map(|value| value.get(*key));
            found = inner.flat_map(|value| self.items(value)).collect();
        }
        found.into_iter().filter_map(Value::as_str).map(str::trim).collect()
    }

    /// The items of a list that have the right type. Any other value is its own only item.
    fn items<'a>(&self, value: &'a Value) -> Vec<&'a Value> {
        let Value::Array(items) = value else { return vec![value] };
        let is_wanted = |item: &&Value| {
            let own = item.get("type").and_then(Value::as_str).unwrap_or_default();
            self.label.as_ref().is_none_or(|label| own.to_lowercase() == *label)
        };
        items.iter().filter(is_wanted).collect()
    }

    /// `text` is in lower case.
    fn read(text: &str) -> Option<Self> {
        let text = text.strip_prefix(CORE_PREFIX).unwrap_or(text);
        let Some((list, rest)) = text.split_once('[') else {
            return Some(Self { keys: keys(text)?, label: None });
        };
        let (label, inner) = rest.strip_prefix("type eq \"")?.split_once("\"]")?;
        if !TYPED.contains(&list) || label.contains('"') {
            return None;
        }
        Some(Self { keys: keys(&format!("{list}{inner}"))?, label: Some(label.to_owned()) })
    }
}

impl FromStr for ScimPath {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::read(&text.to_lowercase()).ok_or_else(|| {
            let known = [SCIM_USER_PATHS, SCIM_ENTERPRISE_PATHS].concat().join(", ");
            format!("{text:?} is not a SCIM attribute that Watchword stores; use one of: {known}")
        })
    }
}

/// The keys of a path in lower case that has no filter. As in requests, the extension's URN is optional.
fn keys(text: &str) -> Option<Vec<&'static str>> {
    let find = |paths: &[&'static str], text: &str| {
        paths.iter().copied().find(|path| path.eq_ignore_ascii_case(text))
    };
    if let Some(path) = find(SCIM_USER_PATHS, text) {
        return Some(path.split('.').collect());
    }
    let prefix = format!("{}:", SCIM_ENTERPRISE.to_lowercase());
    let path = find(SCIM_ENTERPRISE_PATHS, text.strip_prefix(prefix.as_str()).unwrap_or(text))?;
    Some([SCIM_ENTERPRISE].into_iter().chain(path.split('.')).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_is_read_as_providers_write_it() {
        let user = json!({
            "name": { "givenName": " Jo" },
            "emails": [{ "value": "b@example.org" }, { "value": "a@example.org", "type": "Work" }],
            SCIM_ENTERPRISE: { "department": "Sales", "manager": { "value": "7" } },
        });
        let department = format!("{SCIM_ENTERPRISE}:department");
        for (path, expected) in [
            ("NAME.givenname", "Jo"),
            ("urn:ietf:params:scim:schemas:core:2.0:User:name.givenName", "Jo"),
            ("title", ""),
            ("emails.value", "b@example.org a@example.org"),
            ("emails[type eq \"work\"].value", "a@example.org"),
            (department.as_str(), "Sales"),
            ("manager.value", "7"),
        ] {
            let read: ScimPath = path.parse().expect(path);
            assert_eq!(read.values(&user).join(" "), expected, "{path}");
        }
        for path in ["password", "name", "roles.value", "emails[primary eq true].value", "urn:a:b"]
        {
            assert!(path.parse::<ScimPath>().is_err(), "{path}");
        }
    }
}
