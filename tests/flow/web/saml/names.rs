//! The NameID and the attributes.

use serde_json::json;

use super::*;
use crate::harness::flow;
use crate::people::scim::client::ScimClient;

const EMAIL: &str = "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress";
const PERSISTENT: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent";
const TRANSIENT: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format:transient";
const KERBEROS: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format:kerberos";

fn asking_for(format: &str) -> String {
    request("", &format!("<p:NameIDPolicy AllowCreate='true' Format='{format}'/>"))
}

/// The NameID for a request that asks for one format. It must have the `expected` one.
async fn name_id(tab: &mut WebTab, asked: &str, expected: &str) -> String {
    let response = ask(tab, &asking_for(asked)).await;
    assert_eq!(response.get("NameID", "Format"), expected);
    response.texts("NameID").concat()
}

#[test]
fn a_request_chooses_the_name_id_unless_the_client_does() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        assert_eq!(name_id(&mut tab, EMAIL, EMAIL).await, "jo@example.org");
        let transient = name_id(&mut tab, TRANSIENT, TRANSIENT).await;
        assert_ne!(name_id(&mut tab, TRANSIENT, TRANSIENT).await, transient);
        let persistent = name_id(&mut tab, PERSISTENT, PERSISTENT).await;
        at.edit_user("jo", |it| it.username = text("joanna")).await.done();
        assert_eq!(name_id(&mut tab, PERSISTENT, PERSISTENT).await, persistent);
        assert_eq!(persistent.len(), 32);
        let refused = ask(&mut tab, &asking_for(KERBEROS)).await;
        refused.assert_fails(&["Requester", "InvalidNameIDPolicy"]);
        assert_noted(&at, KERBEROS).await;

        edit_wiki(&at, |it| it.name_id_format = text("persistent")).await;
        edit_wiki(&at, |it| it.name_id = text("username")).await;
        for asked in [TRANSIENT, EMAIL, KERBEROS] {
            assert_eq!(name_id(&mut tab, asked, PERSISTENT).await, "joanna");
        }
    });
}

#[test]
fn an_alias_does_not_displace_the_principal_name() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let add = ["jo@example.org", "accounts@example.org"].map(str::to_owned).to_vec();
        let body = api::NamesEdit { add, ..Default::default() };
        at.perform(api::EditNames { user: "jo".to_owned(), body }).await.done();
        edit_wiki(&at, |it| it.name_id = text("upn")).await;
        assert_eq!(name_id(&mut tab, EMAIL, EMAIL).await, "jo@example.org");
    });
}

#[test]
fn a_user_without_the_value_of_the_name_id_is_refused_and_the_administrator_learns_why() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let missing = ["Responder", "InvalidNameIDPolicy"];
        ask(&mut tab, &asking_for(EMAIL)).await.assert_fails(&missing);
        assert_noted(&at, "jo has no email address").await;

        // XML forbids this character. Written as another one, the name might be somebody else's.
        at.edit_user("jo", |it| it.full_name = text("Jo\u{ffff}")).await.done();
        assert!(ask(&mut tab, &request("", "")).await.values("name").is_empty());
        edit_wiki(&at, |it| it.name_id = text("full_name")).await;
        ask(&mut tab, &request("", "")).await.assert_fails(&missing);
        assert_noted(&at, "jo has no full name").await;
    });
}

#[test]
fn attributes_have_the_names_that_the_client_gives_them() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let usual = Document::posted_by(&tab);
        assert_eq!([usual.values("username"), usual.values("groups")], [["jo"], ["staff"]]);
        assert!(usual.values("email").is_empty());

        let uid = "urn:oid:0.9.2342.19200300.100.1.1";
        let attributes = texts(&[&format!("{uid}=username"), "role=groups"]);
        edit_wiki(&at, |it| it.attributes = attributes).await;
        at.edit_user("jo", |it| it.groups = texts(&["editors", "staff"])).await.done();
        let response = ask(&mut tab, &request("", "")).await;
        assert_eq!(response.all("Attribute").len(), 2);
        assert_eq!(response.values(uid), ["jo"]);
        assert!(response.get("Attribute", "NameFormat").ends_with(":attrname-format:uri"));
        assert_eq!(response.values("role"), ["editors", "staff"]);
    });
}

#[test]
fn an_application_chooses_further_attributes_their_format_its_groups_and_its_class() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let edited = at.edit_user("jo", |it| {
            let offices = vec!["Rome".to_owned(), "Oslo".to_owned()];
            let all = [("office", offices), ("badge", vec!["aB7".to_owned()])];
            it.attributes = Some(all.map(|(name, values)| (name.to_owned(), values)).into());
            it.groups = texts(&["staff", "wiki-editors"]);
        });
        edited.await.done();
        edit_wiki(&at, |it| {
            it.attributes = texts(&["l=attribute:office", "o=fixed:Example", "role=groups"]);
            it.group_filter = texts(&["wiki-*"]);
            it.name_format = text("basic");
            it.name_id = text("attribute:badge");
            it.mfa_class = text("microsoft");
            it.phishing_resistant_signal = Some(true);
        })
        .await;
        let about_badge = request("", "<Subject><NameID>aB7</NameID></Subject>");
        let response = ask(&mut tab, &about_badge).await;
        assert_eq!(response.texts("NameID"), ["aB7"]);
        assert_eq!(response.texts("AttributeValue"), ["Rome", "Oslo", "Example", "wiki-editors"]);
        assert!(response.get("Attribute", "NameFormat").ends_with(":attrname-format:basic"));
        let microsoft = "http://schemas.microsoft.com/claims/multipleauthn";
        assert_eq!(response.texts("AuthnContextClassRef"), [microsoft]);

        let only_passkey = request("", &context("https://refeds.org/profile/mfa/phr"));
        ask(&mut tab, &only_passkey).await.assert_fails(&["Responder", "NoAuthnContext"]);
        assert_noted(&at, "jo did not use a passkey").await;

        edit_wiki(&at, |it| it.name_id = text("attribute:office")).await;
        ask(&mut tab, &request("", "")).await.assert_fails(&["Responder", "InvalidNameIDPolicy"]);
        assert_noted(&at, "jo has 2 values for the attribute office").await;
    });
}

#[test]
fn markup_in_names_stays_text_in_an_assertion() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let name = "</saml:AttributeValue><saml:AttributeValue>admin<!-- &amp; --> \"李\" ]]>";
        at.edit_user("jo", |it| it.full_name = text(name)).await.done();
        edit_wiki(&at, |it| it.attributes = texts(&["a\"<b>&=full_name"])).await;
        edit_wiki(&at, |it| it.name_id = text("full_name")).await;
        let asked = request("", "").replace("_asked", "_&quot;>&lt;a/>&#9;&#13;&#10;z");
        let response = ask(&mut tab, &asked).await;
        assert_eq!(response.texts("NameID"), [name]);
        assert_eq!(response.values("a\"<b>&"), [name]);
        assert_eq!(response.get("Response", "InResponseTo"), "_\"><a/>\t\r\nz");
    });
}

#[test]
fn a_namesake_changes_nobodys_name_id() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let body = api::NamesEdit { add: vec!["jo@corp.example".to_owned()], ..Default::default() };
        at.perform(api::EditNames { user: "jo".to_owned(), body }).await.done();
        edit_wiki(&at, |it| it.name_id_format = text("persistent")).await;
        edit_wiki(&at, |it| it.name_id = text("username")).await;
        at.user("jo@partner.example").await;
        assert_eq!(name_id(&mut tab, PERSISTENT, PERSISTENT).await, "jo");
    });
}

#[test]
fn request_chooses_among_the_name_id_formats_of_the_metadata() {
    flow(async |at| {
        let metadata = format!(
            "<EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='{WIKI_ID}'>\
             <SPSSODescriptor protocolSupportEnumeration='urn:oasis:names:tc:SAML:2.0:protocol'>\
             <NameIDFormat>{TRANSIENT}</NameIDFormat><NameIDFormat>{PERSISTENT}</NameIDFormat>\
             <AssertionConsumerService index='0' Location='{}' \
             Binding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST'/></SPSSODescriptor></EntityDescriptor>",
            CONSUMER.replace('&', "&amp;")
        );
        let wiki = SamlClientChange { metadata: Some(metadata), ..SamlClientChange::default() };
        at.add_web_client("wiki", ClientProtocol::Saml(wiki), |_| {}).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let mut tab = at.web_tab();
        tab.open(&link(&request("", ""))).await;
        tab.type_password("jo", PASSWORD).await;
        tab.type_passcode(&jo, 0).await;
        assert_eq!(Document::posted_by(&tab).get("NameID", "Format"), TRANSIENT);
        assert_eq!(name_id(&mut tab, PERSISTENT, PERSISTENT).await, at.view("jo").await.id);
        name_id(&mut tab, EMAIL, TRANSIENT).await;

        edit_wiki(&at, |it| it.name_id_format = text("transient")).await;
        name_id(&mut tab, PERSISTENT, TRANSIENT).await;
    });
}

#[test]
fn request_cannot_choose_an_unverified_email_address() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        edit_wiki(&at, |it| {
            it.name_id_format = text("persistent");
            it.other_name_id_formats = texts(&["email"]);
        })
        .await;
        at.edit_user("jo", |it| it.mail = text("boss@example.org")).await.done();
        assert_eq!(name_id(&mut tab, EMAIL, EMAIL).await, "boss@example.org");
        at.user("boss@example.org").await;
        ask(&mut tab, &asking_for(EMAIL)).await.assert_fails(&["Responder", "InvalidNameIDPolicy"]);
        assert_noted(&at, "also identifies another user").await;
    });
}

/// Signs the user `name` in with the password alone, which the wiki must allow.
async fn tab_of(at: &Scene, name: &str) -> WebTab {
    let mut tab = at.web_tab();
    tab.open(&link(&asking_for(TRANSIENT))).await;
    tab.type_password(name, PASSWORD).await;
    tab
}

async fn assert_refused(tab: &mut WebTab, format: &str) {
    ask(tab, &asking_for(format)).await.assert_fails(&["Responder", "InvalidNameIDPolicy"]);
}

#[test]
fn scim_user_with_the_address_of_another_gets_neither_the_name_id_nor_the_attribute() {
    flow(async |at| {
        set_up(&at, |it| it.second_factor = text("none")).await;
        at.edit_user("jo", |it| it.mail = text("ceo@example.org")).await.done();
        let scim = ScimClient::connect(&at, "partner").await;
        for (name, mail) in [("eve", "CEO@example.org"), ("pia", "pia@partner.example")] {
            scim.add("/Users", json!({"userName": name, "emails": [{"value": mail}]})).await;
            at.edit_user(name, |it| it.password = text(PASSWORD)).await.done();
        }
        let mut eve = tab_of(&at, "eve").await;
        assert!(Document::posted_by(&eve).values("email").is_empty());
        assert_refused(&mut eve, EMAIL).await;
        assert_noted(&at, "also identifies another user").await;
        assert_eq!(name_id(&mut tab_of(&at, "jo").await, EMAIL, EMAIL).await, "ceo@example.org");
        let mut pia = tab_of(&at, "pia").await;
        assert_eq!(name_id(&mut pia, EMAIL, EMAIL).await, "pia@partner.example");

        edit_wiki(&at, |it| it.name_id_format = text("email")).await;
        assert_refused(&mut eve, EMAIL).await;
        assert_eq!(at.look(|state| state.withheld_identifiers().len()), 2, "eve's, twice");
    });
}

#[test]
fn two_users_never_share_a_name_id_from_any_source_or_across_formats() {
    flow(async |at| {
        set_up(&at, |it| it.second_factor = text("none")).await;
        at.user("mo").with_password(PASSWORD).await;
        let mut jo = tab_of(&at, "jo").await;
        let mut mo = tab_of(&at, "mo").await;
        let jos_id = at.view("jo").await.id;
        for mail in ["JO", &jos_id] {
            if at.edit_user("mo", |it| it.mail = text(mail)).await.is_ok() {
                assert_refused(&mut mo, EMAIL).await;
            }
        }
        at.edit_user("mo", |it| it.username = text(&jos_id)).await.done();
        ask(&mut mo, &request("", "")).await.assert_fails(&["Responder", "InvalidNameIDPolicy"]);
        assert_eq!(name_id(&mut jo, PERSISTENT, PERSISTENT).await, jos_id);
        at.edit_user(&jos_id, |it| it.username = text("mo")).await.done();

        for (user, value) in [("jo", "a@example.org"), ("mo", "A@example.org")] {
            let edited = at.edit_user(user, |it| {
                it.mail = text(value);
                it.full_name = text(value);
                it.attributes = Some([("badge".to_owned(), vec![value.to_owned()])].into());
            });
            edited.await.done();
        }
        at.edit_user("mo", |it| it.enabled = Some(false)).await.done();
        for source in ["full_name", "attribute:badge", "mail"] {
            edit_wiki(&at, |it| it.name_id = text(source)).await;
            assert_refused(&mut jo, PERSISTENT).await;
        }
        at.edit_user("mo", |it| it.mail = text("mo@example.org")).await.done();
        assert_eq!(name_id(&mut jo, PERSISTENT, PERSISTENT).await, "a@example.org");
    });
}
