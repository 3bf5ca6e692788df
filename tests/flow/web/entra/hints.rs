//! Requests that are not Entra's, and Microsoft's keys.

use serde_json::{Value, json};
use watchword_base::clock;

use super::stand_in::{CLOUD, Key, OTHER_TENANT, TENANT, member, part, with};
use super::{arrive, assert_noted, assert_refused, set_up};
use crate::harness::{days, flow, minutes};

fn jo() -> Value {
    member(1, "jo@example.org")
}

#[test]
fn a_hint_counts_only_if_microsoft_has_just_signed_it_for_us() {
    flow(async |at| {
        let entra = set_up(&at).await;
        at.user("jo@example.org").with_hotp().await;
        // The key for personal accounts.
        let mut personal = entra.key();
        (personal.id, personal.issuer) = ("own".to_owned(), format!("{CLOUD}/{OTHER_TENANT}/v2.0"));
        entra.cloud.keys.borrow_mut().insert(0, personal.clone());
        let (now, key, entries) = (clock::now().seconds(), entra.key(), at.entries());
        let changed = |name: &str, value: Value| key.sign(&with(jo(), name, value));
        let good = key.sign(&jo());
        let parts: Vec<_> = good.split('.').collect();
        let headed = |alg: &str| part(&json!({"alg": alg, "kid": "first"}));
        let foreign = with(jo(), "iss", format!("{CLOUD}/{OTHER_TENANT}/v2.0"));
        for (hint, why) in [
            (format!("{}.{}.", headed("none"), parts[1]), "not RS256"),
            (format!("{}.{}.{}", headed("HS256"), parts[1], parts[2]), "not RS256"),
            ("jo@example.org".to_owned(), "not a valid JSON Web Token"),
            (
                format!("{}.{}.{}", parts[0], part(&member(2, "jo@example.org")), parts[2]),
                "signature",
            ),
            (key.sign(&with(foreign, "tid", OTHER_TENANT)), OTHER_TENANT),
            (changed("tid", json!(OTHER_TENANT)), "add it to the application's tenants"),
            (changed("aud", json!(OTHER_TENANT)), "app registration"),
            (changed("aud", json!("ABCD")), "app registration"),
            (changed("iss", json!(format!("{CLOUD}.example.org/{TENANT}/v2.0"))), "issued by"),
            (personal.sign(&jo()), "issued by"),
            (changed("iat", json!(now - 700)), "old request"),
            (changed("iat", json!(now + 400)), "clock"),
            (changed("iat", Value::Null), "valid iat"),
            (changed("oid", json!("jo")), "valid oid"),
            (changed("sub", json!("")), "valid sub"),
        ] {
            let call = entra.call(&jo()).with("id_token_hint", &hint);
            assert_refused(&at, &entra, &call, "access_denied", why).await;
        }
        for (name, value, error) in [
            ("response_type", "code", "unsupported_response_type"),
            ("response_mode", "query", "invalid_request"),
            ("scope", "profile", "invalid_scope"),
        ] {
            assert_refused(&at, &entra, &entra.call(&jo()).with(name, value), error, name).await;
        }
        // These get no answer at all.
        for (name, value) in [("client_id", "abcd"), ("redirect_uri", "https://example.org/")] {
            let call = entra.call(&jo()).with(name, value);
            arrive(&at, &entra, &call).await.assert_says("a request that we cannot accept");
            assert_noted(&at, &call, value).await;
        }
        assert_eq!(at.entries(), entries, "a stranger writes nothing to the log");
        for age in [0, 301, 650] {
            let late = entra.call(&with(jo(), "iat", now - age));
            arrive(&at, &entra, &late).await.assert_says("Verify your identity");
        }
    });
}

#[test]
fn microsofts_keys_are_cached_follow_a_rollover_and_outlast_an_outage() {
    flow(async |at| {
        let entra = set_up(&at).await;
        at.user("jo@example.org").with_hotp().await;
        let (cloud, first) = (&entra.cloud, entra.key());
        let passes = async || {
            arrive(&at, &entra, &entra.call(&jo())).await.assert_says("Verify your identity");
        };
        let fails = async |key: &Key, error: &str, why: &str| {
            let call = entra.call(&jo()).with("id_token_hint", &key.sign(&jo()));
            assert_refused(&at, &entra, &call, error, why).await;
        };
        passes().await;
        passes().await;
        assert_eq!(cloud.fetches.get(), 1);

        // Made-up keys cause one fetch in a while.
        at.pass(minutes(1)).await;
        let mut second = Key::new("second");
        for number in 0..5 {
            second.id = format!("made-up {number}");
            fails(&second, "access_denied", "not among Microsoft's published keys").await;
        }
        assert_eq!(cloud.fetches.get(), 2);

        // Microsoft signs with a new key at once, and withdraws the old one later.
        at.pass(minutes(1)).await;
        cloud.keys.borrow_mut().push(second);
        passes().await;
        cloud.keys.borrow_mut().remove(0);
        at.pass(minutes(61)).await;
        fails(&first, "access_denied", "not among Microsoft's published keys").await;

        cloud.is_down.set(true);
        at.pass(minutes(120)).await;
        passes().await;
        at.pass(days(1)).await;
        fails(&entra.key(), "temporarily_unavailable", "503").await;
        cloud.is_down.set(false);
        at.pass(minutes(1)).await;
        passes().await;
    });
}
