//! Signing keys: the first one, the next one, and what they outlast.

use serde_json::Value;
use watchword_api::SigningKeyState::{Active, Replaced, Waiting};
use watchword_api::{self as api, SigningKeyState, SigningKeyView, SigningPurpose};

use super::{assert_has, entra, get, oidc, saml};
use crate::harness::{ORIGIN, Outcome, Scene, days, flow, flow_of_three, minutes};

async fn keys(at: &Scene) -> Vec<SigningKeyView> {
    at.perform(api::ListSigningKeys {}).await.done()
}

async fn states(at: &Scene) -> Vec<SigningKeyState> {
    keys(at).await.iter().map(|key| key.state).collect()
}

async fn add_key(at: &Scene, purpose: SigningPurpose) -> SigningKeyView {
    at.perform(api::AddSigningKey { body: api::SigningKeySpec { purpose } }).await.done()
}

/// The keys for tokens that applications find, the one that signs first. A node reads their numbers from
/// the private keys, so this also shows that it can open them.
async fn published(at: &Scene) -> Vec<Value> {
    let answer = get(at, "/sso/oidc/keys").await.text;
    let set: Value = serde_json::from_str(&answer).unwrap_or_else(|_| panic!("{answer}"));
    set["keys"].as_array().unwrap_or_else(|| panic!("{answer}")).clone()
}

async fn published_ids(at: &Scene) -> Vec<String> {
    published(at).await.iter().map(|key| key["kid"].as_str().expect("an id").to_owned()).collect()
}

#[test]
#[ignore = "slow"]
fn two_first_applications_at_once_get_one_key_that_outlasts_a_new_data_key_and_a_restore() {
    flow_of_three(async |at| {
        at.set("app.url", ORIGIN).await;
        let (one, other) = (at.node(1), at.node(2));
        tokio::join!(
            one.add_web_client("wiki", oidc(), |_| {}),
            other.add_web_client("microsoft", entra(), |_| {}),
        );
        assert_eq!(states(&at).await, [Active]);
        let before = published(&at).await;
        assert_eq!(before.len(), 1);

        at.rekey().await;
        assert_eq!(published(&at.node(2)).await, before);
        at.restore(at.backup().await).await;
        assert_eq!((published(&at).await, states(&at).await), (before, vec![Active]));
    });
}

#[test]
fn the_next_key_for_tokens_is_published_two_days_before_it_signs() {
    flow(async |at| {
        at.add_web_client("microsoft", entra(), |_| {}).await;
        let old = keys(&at).await.remove(0).id;
        let new = add_key(&at, SigningPurpose::Tokens).await;
        assert_has(&new.activation_warning.expect("a warning"), "Entra caches signing keys");
        let (new, remove) = (new.id, |id: &String| api::RemoveSigningKey { id: id.clone() });
        assert_has(&at.perform(remove(&old)).await.refused(), "in use");

        at.pass(days(2) - minutes(1)).await;
        assert_eq!(published_ids(&at).await, [old.clone(), new.clone()]);
        assert_eq!(keys(&at).await[1].activation_warning, None);
        assert_eq!(states(&at).await, [Active, Waiting]);
        at.pass(minutes(2)).await;
        assert_eq!(published_ids(&at).await, [new.clone(), old.clone()]);
        assert_eq!(states(&at).await, [Replaced, Active]);

        at.perform(remove(&old)).await.done();
        assert_eq!(published_ids(&at).await, [new]);
        assert_has(
            &at.perform(remove(&old)).await.refused(),
            &format!("signing key {old:?} not found"),
        );
    });
}

#[test]
fn a_key_for_saml_signs_only_when_it_is_activated_and_the_old_one_can_come_back() {
    flow(async |at| {
        at.add_web_client("vpn", saml(), |_| {}).await;
        let old = keys(&at).await.remove(0);
        let new = add_key(&at, SigningPurpose::Saml).await;
        assert_has(new.activation_warning.as_deref().expect("a warning"), "check vpn");
        assert_eq!((new.fingerprint.len(), new.sha1_fingerprint.len()), (64, 40));
        at.pass(days(3)).await;
        assert_eq!(states(&at).await, [Active, Waiting]);

        for (key, expected) in [(&new, [Replaced, Active]), (&old, [Active, Replaced])] {
            at.perform(api::ActivateSigningKey { id: key.id.clone() }).await.done();
            assert_eq!(states(&at).await, expected);
            assert_eq!(get(&at, "/sso/saml/certificate.pem").await.text, key.certificate);
            let setup = api::ShowApplicationSetup { name: "vpn".to_owned() };
            let values = at.perform(setup).await.done().values;
            assert!(values.iter().any(|line| line.value == key.fingerprint), "{values:?}");
        }
    });
}
