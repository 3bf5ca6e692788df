//! The pages of web applications, and of the keys that sign for them.

use axum::body::Body;
use axum::http::Request;
use watchword_api::{
    self as api, ClientProtocol, ClientView, OidcClientChange, SamlClientChange, SigningKeyState,
};

use super::{assert_mistake, assert_says, follow, form, owner, send, upload, value};
use crate::harness::{ORIGIN, Outcome as _, Scene, Tab, flow, text, texts};

const CALLBACK: &str = "https://wiki.example.org/callback";
const APP: &str = "00001111-aaaa-2222-bbbb-3333cccc4444";
const TENANT: &str = "aaaabbbb-0000-cccc-1111-dddd2222eeee";
const METADATA: &str = r#"<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:travel">
<SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
<NameIDFormat>urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress</NameIDFormat>
<AssertionConsumerService index="7" Location="https://travel.example.org/acs" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST"/>
</SPSSODescriptor></EntityDescriptor>"#;

/// Signs the owner in to a cluster with a public address and two groups, and opens a page.
async fn open(at: &Scene, page: &str) -> Tab {
    at.set("app.url", ORIGIN).await;
    at.user("jo").in_groups(&["sales", "Board"]).await;
    let mut tab = owner(at).await;
    tab.open(page).await;
    tab
}

async fn shown(at: &Scene, name: &str) -> ClientView {
    at.perform(api::ShowApplication { name: name.to_owned() }).await.done().record
}

fn shown_secret(tab: &Tab) -> String {
    let code = tab.page.all("code").into_iter().find(|code| code.get("class") == "spelled");
    code.unwrap_or_else(|| panic!("no secret in {}", tab.page.text())).text()
}

#[track_caller]
fn assert_copyable(tab: &Tab, wanted: &str) {
    let all: Vec<_> = tab.page.all("button").iter().map(|it| it.get("data-copy")).collect();
    assert!(all.iter().any(|text| text == wanted), "{wanted} is not in {all:?}");
}

fn has_field(tab: &Tab, name: &str) -> bool {
    form(tab).0.contains(&format!("name=\"{name}\""))
}

/// Whether the nodes know the application `wiki` by this secret. It offers them a code that is none.
async fn is_secret(at: &Scene, secret: &str) -> bool {
    let body = format!(
        "grant_type=authorization_code&code=none&redirect_uri={CALLBACK}&client_id=wiki&client_secret={secret}"
    );
    let request = Request::post("/sso/oidc/token")
        .header("content-type", "application/x-www-form-urlencoded")
        .body(Body::from(body));
    let answer = at.serve_web(request.expect("a request")).await.text;
    assert!(answer.contains("invalid_grant") || answer.contains("invalid_client"), "{answer}");
    answer.contains("invalid_grant")
}

#[test]
fn a_client_secret_is_shown_once_and_can_be_replaced() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?entry=oidc").await;
        send(&mut tab, &[("name", "wiki"), ("redirect_uris", "wiki.example.org")]).await;
        assert_mistake(&tab, "redirect_uris", "is not an absolute URL");
        send(&mut tab, &[("redirect_uris", CALLBACK), ("scope", "groups")]).await;
        assert_mistake(&tab, "groups", "Select a group");
        send(&mut tab, &[("groups", "sales")]).await;
        let first = shown_secret(&tab);
        assert_copyable(&tab, &format!("{ORIGIN}/sso"));
        assert!(is_secret(&at, &first).await && !is_secret(&at, "another").await);
        assert_eq!(shown(&at, "wiki").await.groups, ["sales"]);
        tab.reload().await;
        assert_eq!(shown_secret(&tab), first, "a reload neither loses it nor makes another");

        tab.open("/applications/named/wiki").await;
        assert!(!tab.page.0.contains(&first) && !tab.page.0.contains("SECRET"));
        follow(&mut tab, "Rotate secret").await;
        send(&mut tab, &[]).await;
        let second = shown_secret(&tab);
        assert!(second != first && is_secret(&at, &second).await && is_secret(&at, &first).await);
        tab.reload().await;
        assert_eq!(shown_secret(&tab), second);
    });
}

#[test]
fn an_app_has_no_secret_until_it_moves_to_a_server() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?kind=oidc").await;
        send(&mut tab, &[("name", "wiki"), ("redirect_uris", CALLBACK), ("runs", "device")]).await;
        assert_says(&tab, "None (PKCE required)");
        assert!(!tab.page.text().contains("Rotate secret"));
        follow(&mut tab, "Edit").await;
        send(&mut tab, &[("runs", "server")]).await;
        assert!(is_secret(&at, &shown_secret(&tab)).await);
    });
}

#[test]
fn the_rules_of_a_web_application_are_choices() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?kind=forward-auth").await;
        assert!(!has_field(&tab, "timeout") && !has_field(&tab, "disabled"));
        assert!(!form(&tab).text().contains("Handled by the application"));
        let typed = [
            ("name", "intranet"),
            ("sites", "https://intranet.example.org"),
            ("scope", "groups"),
            ("groups", "Board"),
            ("reuse", "limited"),
            ("reuse_for", "30"),
            ("passkey_alone", "yes"),
            ("remember_browser", "7"),
        ];
        send(&mut tab, &typed).await;
        assert_says(&tab, "User access Board");
        assert_says(&tab, "MFA prompt frequency After 30 minutes");
        let added = shown(&at, "intranet").await;
        assert_eq!((added.passkey_alone, added.remember_browser_seconds), (true, 7 * 86_400));

        follow(&mut tab, "Edit").await;
        // Only Jo is in that group, and has no method. The owner has one.
        assert_says(&tab, "0 of 1 user has an allowed method");
        let preview = [("scope", "everybody"), ("picker", "coverage")];
        send(&mut tab, &preview).await;
        assert_says(&tab, "1 of 2 users has an allowed method");
        tab.open("/applications/named/intranet/edit").await;
        // Taking the last tick away must not open it to everybody.
        send(&mut tab, &[("groups", "")]).await;
        assert_mistake(&tab, "groups", "Select a group");
        send(&mut tab, &[("scope", "everybody"), ("reuse", "session")]).await;
        assert_says(&tab, "User access All users");
        assert_eq!(shown(&at, "intranet").await.second_factor_seconds, None);
    });
}

#[test]
fn uploaded_metadata_outlasts_a_mistake_and_attributes_are_chosen() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?entry=saml").await;
        send(&mut tab, &[("name", "travel")]).await;
        assert_mistake(&tab, "metadata", "Select a metadata file");
        upload(&mut tab, "<html/>", &[]).await;
        assert_mistake(&tab, "metadata", "EntityDescriptor");
        upload(&mut tab, METADATA, &[("scope", "groups")]).await;
        assert_mistake(&tab, "groups", "Select a group");
        assert_eq!(value(&tab, "metadata"), METADATA);
        send(&mut tab, &[("scope", "everybody")]).await;
        assert_copyable(&tab, &format!("{ORIGIN}/sso/saml/sign-in"));
        let saml = shown(&at, "travel").await.saml.expect("SAML");
        assert_eq!((&*saml.entity_id, &*saml.name_id_format), ("urn:travel", "email"));

        follow(&mut tab, "Edit").await;
        let addresses = value(&tab, "consumer_urls") + "\nhttps://travel.example.org/new";
        let typed = [
            ("consumer_urls", addresses.as_str()),
            ("name_id", "upn"),
            ("attribute-name-2", ""),
            ("attribute-name-4", "memberOf"),
            ("attribute-name-5", "urn:oid:0.9.2342.19200300.100.1.1"),
            ("attribute-value-5", "id"),
        ];
        send(&mut tab, &typed).await;
        assert_says(&tab, "Application saved");
        let saml = shown(&at, "travel").await.saml.expect("SAML");
        let attributes =
            "username=username name=full_name memberOf=groups urn:oid:0.9.2342.19200300.100.1.1=id";
        assert_eq!((saml.attributes.join(" ").as_str(), &*saml.name_id), (attributes, "upn"));
        assert_eq!((saml.consumer_indexes[0], saml.consumer_urls.len()), (7, 2));
    });
}

#[test]
fn claims_are_mapped_in_rows_and_previewed_for_a_user() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?kind=oidc").await;
        let typed = [
            ("name", "wiki"),
            ("redirect_uris", CALLBACK),
            ("runs", "device"),
            ("group_filter", "s*"),
            ("attribute-name-1", "iss"),
            ("attribute-value-1", "fixed:"),
            ("attribute-text-1", "<b>Acme</b>"),
        ];
        send(&mut tab, &typed).await;
        assert_mistake(&tab, "attribute-name-1", "iss is reserved");
        send(&mut tab, &[("attribute-name-1", "tenant")]).await;
        let oidc = shown(&at, "wiki").await.oidc.expect("OpenID Connect");
        assert_eq!(oidc.attributes, ["tenant=fixed:<b>Acme</b>"]);
        assert!(oidc.full_claims);

        follow(&mut tab, "Preview claims").await;
        send(&mut tab, &[("user", "jo")]).await;
        assert_says(&tab, "ID token for jo");
        assert_says(&tab, "This user has no value for surname");
        let page = &tab.page.0;
        assert!(page.contains("sales") && page.contains("Acme"), "{page}");
        assert!(!page.contains("Board") && !page.contains("<b>Acme"), "{page}");

        let requested = r#"<AttributeConsumingService index="0"><RequestedAttribute Name="sn"/>
<RequestedAttribute Name="costCentre" isRequired="true"/></AttributeConsumingService></SPSSO"#;
        tab.open("/applications/add?entry=saml").await;
        upload(&mut tab, &METADATA.replace("</SPSSO", requested), &[("name", "travel")]).await;
        assert_says(&tab, "requires attributes that are not mapped: costCentre");
        let saml = shown(&at, "travel").await.saml.expect("SAML");
        assert_eq!(saml.attributes.last().map(String::as_str), Some("sn=surname"));
    });
}

#[test]
fn entra_gets_three_values_to_paste_and_nothing_replaces_its_second_factor() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?kind=entra").await;
        for waiver in ["unenrolled", "trusted_networks", "remember_browser", "first_factor"] {
            assert!(!has_field(&tab, waiver), "{waiver}");
        }
        send(&mut tab, &[("name", "office"), ("app_id", APP), ("tenants", "example.org")]).await;
        assert_mistake(&tab, "tenants", "is not a tenant ID");
        send(&mut tab, &[("tenants", TENANT)]).await;
        let discovery = format!("{ORIGIN}/sso/entra/.well-known/openid-configuration");
        for wanted in ["office", APP, discovery.as_str()] {
            assert_copyable(&tab, wanted);
        }
        assert_eq!(shown(&at, "office").await.second_factor_seconds, Some(300));
        at.set("app.url", "http://localhost:8080").await;
        tab.open("/applications/named/office").await;
        let warnings = tab.page.all("p").into_iter().filter(|it| it.get("class") == "notice warn");
        let warnings: Vec<_> = warnings.map(|it| it.text().to_lowercase()).collect();
        let is_about_https = |it: &String| it.contains("https") && !it.contains("app.url");
        assert!(warnings.iter().any(is_about_https), "{}", tab.page.text());
        assert_says(&tab, "Entra requirements See the warnings");
    });
}

#[test]
#[ignore = "slow"]
fn a_web_application_that_is_saved_as_it_is_stays_the_same() {
    flow(async |at| {
        let mut tab = open(&at, "/applications").await;
        let oidc = OidcClientChange {
            redirect_uris: texts(&["https://wiki.example.org/a,b"]),
            default_scopes: texts(&["groups", "profile"]),
            offline_seconds: Some(90),
            access_token_seconds: Some(90),
            attributes: texts(&["ou=fixed:ou=staff"]),
            ..OidcClientChange::default()
        };
        at.groups(&["sales", "gone", "Board"]).await;
        at.add_web_client("wiki", ClientProtocol::Oidc(oidc), |policy| {
            policy.groups = texts(&["sales", "gone", "Board"]);
            policy.second_factor_seconds = Some(90);
        })
        .await;
        let saml = SamlClientChange { metadata: text(METADATA), ..SamlClientChange::default() };
        at.add_web_client("travel", ClientProtocol::Saml(saml), |_| {}).await;
        for name in ["wiki", "travel"] {
            let before = shown(&at, name).await;
            tab.open(&format!("/applications/named/{name}/edit")).await;
            send(&mut tab, &[]).await;
            assert_says(&tab, "Application saved");
            let after = shown(&at, name).await;
            assert_eq!(format!("{after:?}"), format!("{before:?}"));
        }
    });
}

#[test]
fn the_page_of_an_application_says_why_its_request_was_refused() {
    flow(async |at| {
        let mut tab = open(&at, "/applications/add?entry=gitea").await;
        send(&mut tab, &[("name", "git"), ("host", "git.example.org")]).await;
        assert_says(&tab, &format!("--key git --secret {}", shown_secret(&tab)));
        let wrong = "https://git.example.org/user/oauth2/Watchword/callback";
        let query = format!("response_type=code&scope=openid&client_id=git&redirect_uri={wrong}");
        at.web_tab().open(&format!("/sso/oidc/authorize?{query}")).await;
        tab.open("/applications/named/git").await;
        assert_says(&tab, wrong);
    });
}

#[test]
fn a_vpn_needs_only_its_host_name_and_its_key_is_replaced_by_hand() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/applications/add?entry=cisco-asa-saml").await;
        assert_says(&tab, "the public URL, which is not set yet. Settings");
        at.set("app.url", ORIGIN).await;
        tab.reload().await;
        send(&mut tab, &[("name", "vpn"), ("host", "vpn.example.org/x"), ("profile", "A B")]).await;
        assert_mistake(&tab, "host", "Invalid hostname");
        send(&mut tab, &[("host", "VPN.example.org")]).await;
        assert_mistake(&tab, "profile", "letters, digits");
        send(&mut tab, &[("profile", "Staff")]).await;
        assert_says(&tab, "https://vpn.example.org/+CSCOE+/saml/sp/acs?tgname=Staff");
        assert_says(&tab, "base-url https://vpn.example.org trustpoint");
        assert_says(&tab, "tunnel-group Staff webvpn-attributes");

        let keys = async || at.perform(api::ListSigningKeys {}).await.done();
        let first = keys().await.remove(0);
        follow(&mut tab, "Download certificate").await;
        assert_eq!(tab.page.0, first.certificate);
        tab.open("/applications").await;
        follow(&mut tab, "Signing keys").await;
        assert!(!tab.page.0.contains("signing-keys/remove"), "the key is in use");
        follow(&mut tab, "Rotate").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "Not used until you activate it");
        follow(&mut tab, "Activate").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "Remains published until you remove it");
        follow(&mut tab, "Remove").await;
        send(&mut tab, &[]).await;
        let left = keys().await;
        let is_new =
            |key: &api::SigningKeyView| key.id != first.id && key.state == SigningKeyState::Active;
        assert!(matches!(&left[..], [only] if is_new(only)), "{left:?}");
        tab.open("/applications/signing-keys/file").await;
        assert_eq!(tab.page.0, left[0].certificate);
    });
}
