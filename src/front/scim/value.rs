//! Brings what a client sends into the form of the schema: each name in its proper case, each value of its
//! type, and nothing empty. Texts stay as they were sent, because clients compare them later.

use serde_json::{Map, Value};

use crate::error::{ScimError, ScimResult};
use crate::schema::{Attribute, DataType, ResourceType};

/// A resource, or one value of a complex attribute.
pub(crate) type Object = Map<String, Value>;

/// The attributes of a resource that a client may set. Others are ignored (RFC 7644 section 3.3).
pub(crate) fn resource(kind: &ResourceType, sent: &Value) -> ScimResult<Object> {
    let sent = sent.as_object();
    let sent =
        sent.ok_or_else(|| ScimError::invalid_syntax("the request body must be a JSON object"))?;
    let resource = object(sent, |name| kind.attribute(name))?;
    match kind.attributes.iter().find(|one| one.is_required && !resource.contains_key(one.name)) {
        Some(missing) => Err(ScimError::invalid_value(format!("{} is required", missing.name))),
        None => Ok(resource),
    }
}

/// The whole value of an attribute. `None`: it is unassigned (RFC 7643 section 2.5).
pub(crate) fn whole(attribute: &Attribute, sent: &Value) -> ScimResult<Option<Value>> {
    if !attribute.is_multi_valued {
        return single(attribute, sent);
    }
    let values = items(sent).iter().filter_map(|one| single(attribute, one).transpose());
    let values: Vec<_> = values.collect::<ScimResult<_>>()?;
    Ok((!values.is_empty()).then_some(Value::Array(values)))
}

/// One value of an attribute.
pub(crate) fn single(attribute: &Attribute, sent: &Value) -> ScimResult<Option<Value>> {
    let wrong =
        |expected| Err(ScimError::invalid_value(format!("{} must be {expected}", attribute.name)));
    match (attribute.kind, sent) {
        (_, Value::Null) => Ok(None),
        (DataType::Boolean, _) => match boolean(sent) {
            Some(value) => Ok(Some(value.into())),
            None => wrong("true or false"),
        },
        (_, Value::String(text)) if text.trim().is_empty() => Ok(None),
        (DataType::Complex(_), Value::Object(sent)) => {
            let object = object(sent, |name| attribute.sub_attribute(name))?;
            Ok((!object.is_empty()).then_some(Value::Object(object)))
        }
        // Entra ID sends a manager as a bare id, or in a list of one.
        (DataType::Complex(_), Value::String(_)) if attribute.sub_attribute("value").is_some() => {
            Ok(Some(Value::Object(Object::from_iter([("value".to_owned(), sent.clone())]))))
        }
        (DataType::Complex(_), Value::Array(list)) if list.len() <= 1 => {
            single(attribute, list.first().unwrap_or(&Value::Null))
        }
        (DataType::Complex(_), _) => wrong("an object"),
        (_, Value::String(_)) => Ok(Some(sent.clone())),
        // Such as a postal code from a template without quotation marks.
        (DataType::Text, Value::Number(number)) => Ok(Some(number.to_string().into())),
        _ => wrong("a string"),
    }
}

/// The members of a group with nothing but their ids, so that one malformed member spoils no other. Its
/// text stands in for its id, and names no user. If no member has an id, they stay as they are: such a
/// request must not empty the group.
pub(crate) fn members(sent: &Value) -> Value {
    fn id(member: &Value) -> Option<&str> {
        field(member, "value").unwrap_or(member).as_str().filter(|id| !id.trim().is_empty())
    }
    if items(sent).iter().all(|member| id(member).is_none()) {
        return sent.clone();
    }
    let text = |member: &Value| id(member).map_or_else(|| member.to_string(), str::to_owned);
    items(sent).iter().map(|member| Value::String(text(member))).collect()
}

/// Entra ID sends booleans as the strings "True" and "False".
pub(crate) fn boolean(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| value.as_str()?.to_ascii_lowercase().parse().ok())
}

/// The items of a list. Any other value counts as a list of one.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// A field of a message, whose name may be in any case. `null` counts as absent.
pub(crate) fn field<'a>(message: &'a Value, name: &str) -> Option<&'a Value> {
    let found = message.as_object()?.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
    found.map(|(_, value)| value).filter(|value| !value.is_null())
}

fn object(sent: &Object, find: impl Fn(&str) -> Option<&'static Attribute>) -> ScimResult<Object> {
    let mut object = Object::new();
    for (name, value) in sent {
        if let Some(attribute) = find(name).filter(|attribute| !attribute.is_read_only)
            && let Some(value) = whole(attribute, value)?
        {
            object.insert(attribute.name.to_owned(), value);
        }
    }
    Ok(object)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::schema::{ENTERPRISE, USER};

    #[test]
    fn a_user_keeps_only_what_the_schema_has_and_never_a_password() {
        let sent = json!({
            "USERNAME": "Jo@Example.org", "id": "7", "password": "secret", "active": "False",
            "roles": [], "groups": [{ "value": "1" }], "title": "", "colour": "red",
            "name": { "givenname": "Jo", "middleName": null },
            "phoneNumbers": [{ "value": "(555) 0100", "primary": "True" }, {}],
            ENTERPRISE: { "manager": "12", "employeeNumber": 42 },
        });
        let kept = json!({
            "userName": "Jo@Example.org", "active": false, "name": { "givenName": "Jo" },
            "phoneNumbers": [{ "value": "(555) 0100", "primary": true }],
            ENTERPRISE: { "manager": { "value": "12" }, "employeeNumber": "42" },
        });
        assert_eq!(Value::Object(resource(&USER, &sent).unwrap()), kept);
    }

    #[test]
    fn a_value_of_the_wrong_type_is_refused() {
        for (sent, kind) in [
            (json!([]), "invalidSyntax"),
            (json!({ "userName": " " }), "invalidValue"),
            (json!({ "userName": ["jo"] }), "invalidValue"),
            (json!({ "userName": "jo", "active": "no" }), "invalidValue"),
            (json!({ "userName": "jo", "active": "" }), "invalidValue"),
            (json!({ "userName": "jo", "name": "Jo" }), "invalidValue"),
        ] {
            assert_eq!(resource(&USER, &sent).unwrap_err().kind(), kind, "{sent}");
        }
    }
}
