//! Our metadata, and the change of the certificate.

use axum::body::Body;
use axum::http::Request;
use watchword_api::{SigningKeySpec, SigningPurpose};

use super::*;
use crate::harness::{Loaded, ORIGIN, flow, flow_of_three};

async fn get(at: &Scene, name: &str) -> Loaded {
    at.serve_web(Request::get(format!("/sso/saml/{name}")).body(Body::empty()).expect("a request"))
        .await
}

/// A certificate as XML has it.
fn without_armour(pem: &str) -> String {
    pem.lines().filter(|line| !line.starts_with("-----")).collect()
}

/// Expects that each node publishes these certificates, and signs with the first.
async fn assert_keys(at: &Scene, tab: &mut WebTab, certificates: &[&str]) {
    for node in at.nodes() {
        let metadata = Document::parse(&get(&node, "metadata").await.text);
        assert_eq!(metadata.texts("X509Certificate"), certificates);
        assert_eq!(without_armour(&get(&node, "certificate.pem").await.text), certificates[0]);
        let response = ask(tab, &request("", "")).await;
        assert_eq!(response.texts("X509Certificate"), [certificates[0]; 2]);
    }
}

#[test]
fn the_metadata_names_our_addresses_or_what_is_missing() {
    flow(async |at| {
        let page = get(&at, "metadata").await;
        assert!(page.status == 404 && page.text.contains("Set app.url"), "{}", page.text);
        at.set("app.url", ORIGIN).await;
        let (first, certificate) = tokio::join!(get(&at, "metadata"), get(&at, "certificate.pem"));
        assert_eq!([first.status, certificate.status], [200, 200], "before any application");
        set_up(&at, |_| {}).await;
        let page = get(&at, "metadata").await;
        assert_eq!(page.text, first.text, "the application gets the key that was published");
        assert_eq!(page.headers["content-type"], "application/samlmetadata+xml");
        let metadata = Document::parse(&page.text);
        assert_eq!(metadata.get("EntityDescriptor", "entityID"), OUR_ID);
        let services = metadata.all("SingleSignOnService");
        let places: Vec<_> = services.iter().filter_map(|it| it.attribute("Location")).collect();
        assert_eq!(places, [SIGN_IN, SIGN_IN]);
        assert!(metadata.all("SingleLogoutService").is_empty());
        let with_logout = Document::parse(&get(&at, "metadata-with-logout").await.text);
        assert_eq!(with_logout.get("EntityDescriptor", "entityID"), OUR_ID);
        let place = with_logout.get("SingleLogoutService", "Location");
        assert_eq!(place, format!("{ORIGIN}/sso/saml/sign-out"));
        // A likely mix-up.
        let mistake =
            watchword_import::saml_metadata::read(&page.text).expect_err("no application");
        assert!(mistake.to_string().contains("describes an identity provider"), "{mistake}");
    });
}

#[test]
#[ignore = "slow"]
fn a_new_certificate_is_published_before_it_signs() {
    flow_of_three(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let old = at.perform(api::ListSigningKeys {}).await.done().remove(0);
        let body = SigningKeySpec { purpose: SigningPurpose::Saml };
        let new = at.perform(api::AddSigningKey { body }).await.done();
        let [was, next] = [&old, &new].map(|key| without_armour(&key.certificate));
        assert_keys(&at, &mut tab, &[&was, &next]).await;

        at.perform(api::ActivateSigningKey { id: new.id }).await.done();
        assert_keys(&at, &mut tab, &[&next, &was]).await;
        at.perform(api::RemoveSigningKey { id: old.id }).await.done();
        assert_keys(&at, &mut tab, &[&next]).await;
    });
}
