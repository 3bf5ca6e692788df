//! The defaults of web applications, and what is refused.

use serde_json::json;
use watchword_api::{self as api, WHOLE_SESSION_SECONDS};

use super::{APP_ID, BACK, TENANT, add, assert_has, edit, entra, oidc};
use crate::harness::{ORIGIN, Outcome, flow, text};

const METADATA: &str = r#"<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:example:vpn">
<SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
<NameIDFormat>urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress</NameIDFormat>
<AssertionConsumerService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://a.example.org/acs" index="0"/>
<AssertionConsumerService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://b.example.org/acs" index="7" isDefault="true"/>
</SPSSODescriptor></EntityDescriptor>"#;

#[test]
fn a_web_application_needs_a_public_address() {
    flow(async |at| {
        let spec = json!({"name": "wiki", "protocol": {"forward-auth": {"sites": ["Wiki.Example.org:443/"]}}});
        assert_has(&add(&at, spec.clone()).await.refused(), "require the public URL");
        at.set("app.url", ORIGIN).await;
        assert_eq!(add(&at, spec).await.done().known_by, ["https://wiki.example.org"]);
        assert!(at.perform(api::ListSigningKeys {}).await.done().is_empty(), "nothing is signed");
    });
}

#[test]
fn new_applications_check_passwords_as_the_portal_does_and_entra_checks_none() {
    flow(async |at| {
        at.directory(|_, _| Some(Vec::new())).await;
        let directory = at.perform(api::ListDirectories {}).await.done().remove(0).name;
        let sources = format!("{directory},local");
        let portal = at.edit_client("portal", |it| it.first_factor = text(&sources)).await.done();

        let (wiki, _) = at.add_web_client(" Wiki ", oidc(), |_| {}).await;
        assert_eq!((&wiki.first_factor, wiki.exempt.as_str()), (&portal.first_factor, "none"));
        assert_eq!((wiki.number_matching, wiki.second_factor_seconds), (true, None));
        assert_eq!((wiki.known_by, wiki.advice), (vec!["Wiki".to_owned()], None));

        let (microsoft, secret) = at.add_web_client("microsoft", entra(), |_| {}).await;
        assert_eq!((microsoft.first_factor.as_str(), secret), ("none", None));
        assert_eq!((microsoft.number_matching, microsoft.second_factor_seconds), (true, Some(300)));
        assert_eq!(microsoft.entra.expect("Entra").cloud, "global");

        let loud = format!(" {{{}}} ", TENANT.to_uppercase());
        let change =
            json!({"tenants": [loud, TENANT], "app_id": APP_ID.to_uppercase(), "cloud": "US-Gov"});
        let edited = edit(&at, "microsoft", json!({"protocol": {"entra": change}})).await.done();
        let shown = edited.entra.expect("Entra");
        assert_eq!((shown.tenants, &*shown.app_id), (vec![TENANT.to_owned()], APP_ID));
        assert_eq!((&*shown.cloud, edited.second_factor_seconds), ("us-gov", Some(300)));
    });
}

#[test]
fn an_edit_keeps_what_it_does_not_name() {
    flow(async |at| {
        at.groups(&["staff", "board"]).await;
        at.add_web_client("wiki", oidc(), |_| {}).await;
        let policy = json!({
            "groups": [" staff", "", "staff", "board"], "second_factor_seconds": 600,
            "passkey_alone": true, "remember_browser_seconds": 3600,
        });
        edit(&at, "wiki", json!({"policy": policy})).await.done();
        let change = json!({"name": "pages", "protocol": {"oidc": {"offline_seconds": 60}}});
        let pages = edit(&at, "wiki", change).await.done();
        assert_eq!(pages.groups, ["staff", "board"]);
        assert_eq!((pages.second_factor_seconds, pages.passkey_alone), (Some(600), true));
        let oidc = pages.oidc.expect("OpenID Connect");
        assert_eq!((&*oidc.client_id, oidc.redirect_uris), ("wiki", vec![BACK.to_owned()]));
        assert_eq!((oidc.public, oidc.secret, oidc.offline_seconds), (false, None, 60));

        let policy = json!({"groups": [], "second_factor_seconds": WHOLE_SESSION_SECONDS});
        let pages = edit(&at, "pages", json!({"policy": policy})).await.done();
        assert_eq!((pages.groups.len(), pages.second_factor_seconds), (0, None));
    });
}

#[test]
fn what_could_not_work_is_refused_and_leaves_nothing_behind() {
    flow(async |at| {
        at.set("app.url", ORIGIN).await;
        let back = json!({"oidc": {"redirect_uris": [BACK]}});
        let entra = json!({"entra": {"app_id": APP_ID, "tenants": [TENANT]}});
        let saml = |field: &str, value| {
            let mut saml = json!({"entity_id": "urn:vpn", "consumer_urls": [BACK]});
            saml[field] = value;
            json!({"saml": saml})
        };
        let none = json!({});
        for (protocol, policy, reason) in [
            (json!({"oidc": {}}), &none, "at least one redirect URI"),
            (
                json!({"oidc": {"redirect_uris": ["wiki.example.org/back"]}}),
                &none,
                "not an absolute URL",
            ),
            (json!({"oidc": {"redirect_uris": ["https://*.example.org/"]}}), &none, "wildcard"),
            (
                json!({"oidc": {"redirect_uris": [format!("{BACK}#top")]}}),
                &none,
                "without spaces or #",
            ),
            (
                json!({"oidc": {"redirect_uris": [BACK], "default_scopes": ["mail"]}}),
                &none,
                "email",
            ),
            (back.clone(), &json!({"first_factor": "none"}), "requires primary authentication"),
            (back.clone(), &json!({"require_user_match": false}), "unknown or disabled users"),
            (back, &json!({"reply": ["Filter-Id=wiki"]}), "they apply only to RADIUS"),
            (json!({"entra": {"tenants": [TENANT]}}), &none, "app registration"),
            (json!({"entra": {"app_id": APP_ID, "tenants": ["example.org"]}}), &none, "tenant ID"),
            (json!({"entra": {"app_id": APP_ID, "cloud": "mars"}}), &none, "global, us-gov, china"),
            (entra, &json!({"trusted_networks": ["192.0.2.0/24"]}), "Conditional Access"),
            (json!({"saml": {}}), &none, "metadata or entity ID"),
            (json!({"saml": {"metadata": "<html></html>"}}), &none, "no EntityDescriptor"),
            (saml("consumer_urls", json!(["app://acs"])), &none, "must start with https://"),
            (
                saml("consumer_urls", json!(["1=https://a.org/", "1=https://b.org/"])),
                &none,
                "same index (1)",
            ),
            (saml("attributes", json!(["mail"])), &none, "NAME=VALUE"),
            (saml("attributes", json!(["a=phone"])), &none, "full_name"),
            (saml("attributes", json!(["a=mail", "a=upn"])), &none, "listed more than once"),
            (saml("name_id", json!("groups")), &none, "must identify a single user"),
            (json!({"forward-auth": {}}), &none, "at least one site"),
            (json!({"forward-auth": {"sites": [BACK]}}), &none, "use https://wiki.example.org"),
            (json!({"sdk": {}}), &json!({"groups": ["staff"]}), "create or sync the group first"),
            (json!({"sdk": {}}), &json!({"second_factor_seconds": 0}), "only to web applications"),
        ] {
            let spec = json!({"name": "wiki", "protocol": protocol, "policy": policy});
            let said = add(&at, spec.clone()).await.map(|_| spec.to_string());
            assert_has(&said.unwrap_or_else(|error| error.to_string()), reason);
        }
        assert!(at.perform(api::ListApplications {}).await.done().is_empty());
        assert!(at.perform(api::ListSigningKeys {}).await.done().is_empty());
    });
}

#[test]
fn metadata_describes_a_saml_application_and_a_newer_file_keeps_its_name_id() {
    flow(async |at| {
        at.set("app.url", ORIGIN).await;
        let spec = json!({"name": "vpn", "protocol": {"saml": {"metadata": METADATA}}});
        let vpn = add(&at, spec).await.done().saml.expect("SAML");
        assert_eq!((&*vpn.entity_id, &*vpn.name_id_format), ("urn:example:vpn", "email"));
        assert_eq!(vpn.consumer_urls, ["https://b.example.org/acs", "https://a.example.org/acs"]);
        assert_eq!(vpn.consumer_indexes, [7, 0]);
        assert_eq!(vpn.attributes, api::SAML_ATTRIBUTES_DEFAULT);

        let change = async |saml| edit(&at, "vpn", json!({"protocol": {"saml": saml}})).await;
        let urls = ["https://c.example.org/acs?a=1", "https://a.example.org/acs"];
        let vpn = change(json!({"consumer_urls": urls, "name_id_format": "persistent"})).await;
        assert_eq!(vpn.done().saml.expect("SAML").consumer_indexes, [1, 0]);
        let vpn = change(json!({"metadata": METADATA})).await.done().saml.expect("SAML");
        assert_eq!((vpn.consumer_indexes, &*vpn.name_id_format), (vec![7, 0], "persistent"));

        let copy = json!({"name": "copy", "protocol": {"saml": {"metadata": METADATA}}});
        assert_has(&add(&at, copy).await.refused(), "is already used by vpn");
        let other_kind = edit(&at, "vpn", json!({"protocol": {"oidc": {}}})).await;
        assert_has(&other_kind.refused(), "is of type saml");
    });
}
