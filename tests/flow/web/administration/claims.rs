//! The settings that say what applications are told, and the preview of that.

use serde_json::{Value, json};
use watchword_admin::AdminError;
use watchword_api::{self as api, ClaimsPreview, ClaimsQuery};

use super::{BACK, add, assert_has, edit, entra, oidc, saml};
use crate::harness::{ORIGIN, Outcome, Scene, flow, text};

const METADATA: &str = r#"<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:example:travel">
<SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
<SingleLogoutService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect" Location="https://travel.example.org/slo"/>
<AssertionConsumerService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://travel.example.org/acs" index="0"/>
<AttributeConsumingService index="0">
<RequestedAttribute Name="urn:oid:2.5.4.42" isRequired="true"/>
<RequestedAttribute Name="urn:example:last" FriendlyName="sn"/>
<RequestedAttribute Name="costCentre" isRequired="true"/>
<RequestedAttribute Name="shoeSize"/>
</AttributeConsumingService></SPSSODescriptor></EntityDescriptor>"#;

async fn preview(at: &Scene, name: &str, scope: Option<&str>) -> Result<ClaimsPreview, AdminError> {
    let query = ClaimsQuery { user: text("jo"), scope: scope.map(str::to_owned) };
    at.perform(api::PreviewClaims { name: name.to_owned(), query }).await
}

/// The claims in one part, but for the user's ID.
fn claims(preview: &ClaimsPreview, kind: &str) -> Vec<String> {
    let parts = preview.parts.iter().filter(|part| part.kind.as_str() == kind);
    let all = parts.flat_map(|part| &part.claims);
    let all = all.filter(|claim| !["sub", "Remote-Id"].contains(&claim.name.as_str()));
    all.map(|claim| format!("{}={}", claim.name, claim.values_text())).collect()
}

fn notes(preview: &ClaimsPreview) -> Vec<String> {
    let all = preview.notes.iter();
    all.map(|note| format!("{} {}", note.code, note.claim.as_deref().unwrap_or("-"))).collect()
}

async fn add_jo(at: &Scene, groups: &[String]) {
    let spec = json!({
        "username": "jo", "full_name": "Jo Doe", "mail": "jo@example.org", "groups": groups,
        "attributes": {"given_name": ["Jo"], "office": ["Rome", "Oslo"]},
    });
    let body = serde_json::from_value(spec).expect("a user");
    at.perform(api::AddUser { body }).await.done();
}

fn protocol(kind: &str, fields: Value) -> Value {
    json!({"protocol": {kind: fields}})
}

#[test]
fn new_applications_get_full_claims_and_the_attributes_of_their_metadata() {
    flow(async |at| {
        let (wiki, _) = at.add_web_client("wiki", oidc(), |_| {}).await;
        let shown = wiki.oidc.expect("OpenID Connect");
        let defaults = (true, 10);
        assert_eq!((shown.full_claims, shown.refresh_repeat_seconds), defaults);
        let same = json!({
            "full_claims": shown.full_claims, "attributes": [], "group_filter": [], "audience": "",
            "access_token_seconds": shown.access_token_seconds, "backchannel_logout_uri": "",
            "phishing_resistant_signal": false,
        });
        edit(&at, "wiki", protocol("oidc", same)).await.done();
        let changed = edit(&at, "wiki", protocol("oidc", json!({"id_token_seconds": 300}))).await;

        let spec = json!({"name": "travel", "protocol": {"saml": {"metadata": METADATA}}});
        let travel = add(&at, spec).await.done();
        assert_has(&travel.warnings().concat(), "requires the attribute costCentre");
        let shown = travel.saml.expect("SAML");
        assert_eq!(changed.done().oidc.expect("OpenID Connect").id_token_seconds, 300);
        let mapped = ["urn:oid:2.5.4.42=given_name", "urn:example:last=surname"];
        assert_eq!(shown.attributes, [&api::SAML_ATTRIBUTES_DEFAULT[..], &mapped[..]].concat());
        assert_eq!(shown.unmapped_attributes, ["costCentre"]);
        assert_eq!(shown.logout_url, "https://travel.example.org/slo");

        // A newer file must not release more about users.
        edit(&at, "travel", protocol("saml", json!({"attributes": ["uid=username"]}))).await.done();
        let travel = edit(&at, "travel", protocol("saml", json!({"metadata": METADATA}))).await;
        let shown = travel.done().saml.expect("SAML");
        assert_eq!(shown.attributes, ["uid=username"]);
        assert_eq!(shown.unmapped_attributes, ["urn:oid:2.5.4.42", "costCentre"]);
    });
}

#[test]
fn an_api_needs_no_redirect_uri_and_bad_settings_are_refused() {
    flow(async |at| {
        at.set("app.url", ORIGIN).await;
        let spec = json!({"name": "orders", "protocol": {"oidc": {"audience": "urn:orders"}}});
        add(&at, spec).await.done();
        let setup = at.perform(api::ShowApplicationSetup { name: "orders".into() }).await.done();
        assert!(setup.values.iter().any(|it| it.value == format!("{ORIGIN}/sso/oidc/introspect")));
        for (fields, reason) in [
            (json!({"audience": ""}), "at least one redirect URI"),
            (json!({"public": true}), "at least one redirect URI"),
            (json!({"attributes": ["sub=mail"]}), "the claim sub is reserved"),
            (json!({"attributes": ["a=attribute:Office"]}), "not a valid attribute name"),
            (json!({"access_token_seconds": 59}), "1 minute to 24 hours"),
            (json!({"backchannel_logout_uri": "app://logout"}), "must start with https://"),
            (json!({"backchannel_logout_uri": "https://a:b@example.org/"}), "username or password"),
            (json!({"backchannel_logout_uri": "https://example.org:0/"}), "between 1 and 65535"),
        ] {
            assert_has(&edit(&at, "orders", protocol("oidc", fields)).await.refused(), reason);
        }
    });
}

#[test]
fn a_mapping_warns_of_a_source_that_does_not_sync_its_values() {
    flow(async |at| {
        let body = serde_json::from_value(json!({"name": "hr"})).expect("a source");
        at.perform(api::AddScimSource { body }).await.done();
        at.add_web_client("vpn", saml(), |_| {}).await;
        let mapped = async |value: &str| {
            let fields = json!({"attributes": [format!("a={value}")]});
            edit(&at, "vpn", protocol("saml", fields)).await.done().warnings().concat()
        };
        assert_eq!(mapped("surname").await, "");
        assert_has(&mapped("sid").await, "source hr does not sync the SID");
    });
}

#[test]
fn the_preview_shows_what_each_protocol_would_send_and_what_could_go_wrong() {
    flow(async |at| {
        let mut groups: Vec<_> = (0..40).map(|number| format!("{number:0>120}")).collect();
        groups.push("wiki-editors".to_owned());
        add_jo(&at, &groups).await;
        at.add_web_client("wiki", oidc(), |_| {}).await;
        let all = notes(&preview(&at, "wiki", None).await.done());
        assert_eq!(all, ["no_access -", "missing_value family_name", "too_large -"]);

        let fields = json!({
            "group_filter": ["wiki-*"], "audience": BACK, "full_claims": false,
            "attributes": ["site=attribute:office", "tenant=fixed:a=b"],
        });
        edit(&at, "wiki", protocol("oidc", fields)).await.done();
        let shown = preview(&at, "wiki", Some("openid groups")).await.done();
        let (site, tenant) = (r#"site=["Rome", "Oslo"]"#, "tenant=a=b");
        assert_eq!(claims(&shown, "id_token"), [site, tenant]);
        assert_eq!(claims(&shown, "userinfo"), [r#"groups=["wiki-editors"]"#, site, tenant]);
        assert_eq!(claims(&shown, "access_token"), claims(&shown, "userinfo"));
        assert_eq!(notes(&shown), ["no_access -", "multiple_values site"]);
        assert_has(&preview(&at, "wiki", Some("mail")).await.refused(), "invalid scope");

        let fields = json!({"full_claims": true, "attributes": ["email=username"]});
        edit(&at, "wiki", protocol("oidc", fields)).await.done();
        let all = notes(&preview(&at, "wiki", Some("openid")).await.done());
        assert_eq!(all, ["no_access -", "email_unverified email_verified"]);

        at.add_web_client("vpn", saml(), |_| {}).await;
        let fields = json!({
            "name_id": "attribute:office", "name_format": "basic",
            "attributes": ["first=given_name", "last=surname"],
        });
        edit(&at, "vpn", protocol("saml", fields)).await.done();
        let shown = preview(&at, "vpn", None).await.done();
        assert_eq!(claims(&shown, "attributes"), ["first=Jo", "last=(no value)"]);
        let formats = shown.parts.iter().map(|part| part.claims[0].format.as_deref());
        assert_eq!(Vec::from_iter(formats), [Some("unspecified"), Some("basic")]);
        assert_eq!(notes(&shown), ["no_access -", "name_id_refused NameID", "missing_value last"]);

        let fields = json!({
            "sites": ["intranet.example.org"], "group_filter": ["*-editors"],
            "attributes": ["Remote-First=given_name"],
        });
        add(&at, json!({"name": "intranet", "protocol": {"forward-auth": fields}})).await.done();
        let headers = [
            "Remote-User=jo",
            "Remote-Name=Jo Doe",
            "Remote-Email=jo@example.org",
            r#"Remote-Groups=["wiki-editors"]"#,
            "Remote-First=Jo",
        ];
        assert_eq!(claims(&preview(&at, "intranet", None).await.done(), "headers"), headers);

        at.add_web_client("office", entra(), |_| {}).await;
        assert_has(&preview(&at, "office", None).await.refused(), "only for OpenID Connect");
    });
}
