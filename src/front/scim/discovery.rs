//! What a client reads to learn what this front can do (RFC 7644 section 4).

use serde_json::{Value, json};
use watchword_api::PAGE_MAX;

use crate::api_client::ScimCaller;
use crate::schema::{Attribute, DataType, GROUP, ResourceType, USER};

const CORE: &str = "urn:ietf:params:scim:schemas:core:2.0";

/// RFC 7643 section 5.
pub(crate) fn service_provider_config(caller: &ScimCaller) -> Value {
    json!({
        "schemas": [format!("{CORE}:ServiceProviderConfig")],
        "patch": { "supported": true },
        "bulk": { "supported": false, "maxOperations": 0, "maxPayloadSize": 0 },
        "filter": { "supported": true, "maxResults": PAGE_MAX },
        "changePassword": { "supported": false },
        "sort": { "supported": false },
        "etag": { "supported": false },
        "authenticationSchemes": [{
            "type": "oauthbearertoken",
            "name": "Bearer token",
            "description": "The token issued by `watchword scim add`.",
            "primary": true,
        }],
        "meta": {
            "resourceType": "ServiceProviderConfig",
            "location": caller.url("/ServiceProviderConfig"),
        },
    })
}

/// RFC 7643 section 6.
pub(crate) fn resource_types(caller: &ScimCaller) -> Vec<Value> {
    let describe = |kind: &ResourceType| {
        let extension = |one: &Attribute| json!({ "schema": one.name, "required": false });
        json!({
            "schemas": [format!("{CORE}:ResourceType")],
            "id": kind.name,
            "name": kind.name,
            "description": kind.description,
            "endpoint": kind.endpoint,
            "schema": kind.schema,
            "schemaExtensions": Vec::from_iter(kind.extensions().map(extension)),
            "meta": {
                "resourceType": "ResourceType",
                "location": caller.url(&format!("/ResourceTypes/{}", kind.name)),
            },
        })
    };
    vec![describe(&USER), describe(&GROUP)]
}

/// RFC 7643 section 7.
pub(crate) fn schemas(caller: &ScimCaller) -> Vec<Value> {
    let schema = |id: &str, name: &str, description: &str, all: &[Attribute]| {
        let location = caller.url(&format!("/Schemas/{id}"));
        json!({
            "schemas": [format!("{CORE}:Schema")],
            "id": id,
            "name": name,
            "description": description,
            "attributes": attributes(all),
            "meta": { "resourceType": "Schema", "location": location },
        })
    };
    let core =
        [USER, GROUP].map(|kind| schema(kind.schema, kind.name, kind.description, kind.attributes));
    let extension =
        |one: &Attribute| schema(one.name, "EnterpriseUser", one.description, one.sub_attributes());
    core.into_iter().chain(USER.extensions().map(extension)).collect()
}

fn attributes(all: &[Attribute]) -> Value {
    all.iter().filter(|one| !one.is_extension()).map(attribute).collect()
}

fn attribute(attribute: &Attribute) -> Value {
    let suggested = attribute.suggested;
    let (kind, detail) = match attribute.kind {
        DataType::Text if suggested.is_empty() => ("string", None),
        DataType::Text => ("string", Some(("canonicalValues", json!(suggested)))),
        DataType::Boolean => ("boolean", None),
        DataType::Time => ("dateTime", None),
        DataType::Reference(to) => ("reference", Some(("referenceTypes", json!([to])))),
        DataType::Complex(subs) => ("complex", Some(("subAttributes", attributes(subs)))),
    };
    let mut described = json!({
        "name": attribute.name,
        "type": kind,
        "multiValued": attribute.is_multi_valued,
        "description": attribute.description,
        "required": attribute.is_required,
        "caseExact": attribute.is_case_exact,
        "mutability": if attribute.is_read_only { "readOnly" } else { "readWrite" },
        "returned": "default",
        "uniqueness": if attribute.is_required { "server" } else { "none" },
    });
    if let Some((fields, (name, detail))) = described.as_object_mut().zip(detail) {
        fields.insert(name.to_owned(), detail);
    }
    described
}
