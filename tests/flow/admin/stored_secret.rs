//! A directory's stored secret goes only where it went before, unless an edit gives it again.

use serde_json::{Value, json};
use watchword_api as api;

use crate::harness::{Outcome as _, Scene, flow};

const SECRET: &str = "a secret that is long enough";

async fn add(at: &Scene, fields: Value) {
    let body = serde_json::from_value(json!({ "name": "far", "fields": fields })).done();
    at.perform(api::AddDirectory { body }).await.done();
}

/// Returns the field that a refusal names.
async fn edit(at: &Scene, fields: Value) -> Result<(), String> {
    // These servers do not exist.
    let body =
        serde_json::from_value(json!({ "fields": fields, "connection_test": "skip" })).done();
    let edited = at.perform(api::EditDirectory { name: "far".to_owned(), body }).await;
    edited.map(drop).map_err(|error| error.pointer())
}

#[test]
fn another_ldap_server_or_weaker_tls_needs_the_password_again() {
    flow(async |at| {
        let ldap = json!({
            "servers": ["ldap://dc1", "ldap://dc2"], "fingerprints": ["ab".repeat(32)],
            "base": "dc=example", "filter": "(uid={user})",
            "account": "cn=reader", "password": SECRET,
        });
        add(&at, json!({ "ldap": ldap })).await;
        for harmless in [
            json!({ "servers": ["ldap://DC2", "ldap://dc1"] }),
            json!({ "servers": ["ldap://dc1"] }),
            json!({ "fingerprints": ["ab".repeat(32), "cd".repeat(32)] }),
            json!({ "timeout_ms": 5000 }),
        ] {
            assert_eq!(edit(&at, json!({ "ldap": harmless })).await, Ok(()), "{harmless}");
        }
        for mut exposing in [
            json!({ "servers": ["ldap://dc1", "ldap://dc3"] }),
            json!({ "servers": ["ldap://dc1:3389"] }),
            json!({ "authorities": [] }),
            json!({ "unprotected": true }),
            json!({ "domain": "other.test" }),
        ] {
            let refused = edit(&at, json!({ "ldap": exposing })).await;
            assert_eq!(refused, Err("/password".to_owned()), "{exposing}");
            exposing["password"] = json!(SECRET);
            assert_eq!(edit(&at, json!({ "ldap": exposing })).await, Ok(()), "{exposing}");
        }
        let anonymous = json!({ "ldap": { "servers": ["ldap://dc4"], "account": "" } });
        assert_eq!(edit(&at, anonymous).await, Ok(()));
    });
}

#[test]
fn another_radius_server_needs_the_shared_secret_again() {
    flow(async |at| {
        add(&at, json!({ "radius": { "servers": ["nps1", "nps2"], "secret": SECRET } })).await;
        assert_eq!(edit(&at, json!({ "radius": { "servers": ["nps2"] } })).await, Ok(()));
        let refused = edit(&at, json!({ "radius": { "servers": ["nps3"] } })).await;
        assert_eq!(refused, Err("/secret".to_owned()));
        let given = json!({ "radius": { "servers": ["nps3"], "secret": SECRET } });
        assert_eq!(edit(&at, given).await, Ok(()));
    });
}
