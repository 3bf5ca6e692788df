//! What an application is told about a user.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use watchword_api::{self as api, OidcClientChange};

use super::application::{Application, Tokens, with_wiki};
use crate::harness::{Outcome as _, text, texts};
use crate::people::scim::client::ScimClient;

const ALL_SCOPES: [(&str, &str); 1] = [("scope", "openid profile email groups")];
const MARKUP: &str = "</script><b>\"R&D\"</b> \\";

/// Gives Jo a given name, a surname, and two further attributes.
async fn describe_jo(app: &Application) {
    let attributes: [(&str, &[&str]); 4] = [
        ("given_name", &["Jo"]),
        ("surname", &["Example"]),
        ("department", &[MARKUP]),
        ("office", &["Berlin", "Paris"]),
    ];
    let owned = attributes.map(|(name, all)| (name.to_owned(), texts(all).unwrap_or_default()));
    app.at.edit_user("jo", |it| it.attributes = Some(BTreeMap::from(owned))).await.done();
}

/// The claims of the ID token that do not describe the sign-in.
fn about_user(tokens: &Tokens) -> Value {
    let of_sign_in = ["iss", "aud", "exp", "iat", "auth_time", "nonce", "acr", "amr", "sid"];
    let mut claims = tokens.claims.as_object().cloned().expect("an object");
    claims.retain(|name, _| !of_sign_in.contains(&name.as_str()));
    Value::Object(claims)
}

#[test]
fn the_id_token_has_the_claims_of_its_scopes_and_a_refresh_brings_them_up_to_date() {
    with_wiki(async |app| {
        describe_jo(&app).await;
        let mut tab = app.at.web_tab();
        let first = app.sign_in(&mut tab, &ALL_SCOPES).await?;
        let sub = &first.claims["sub"];
        let mut expected = json!({
            "sub": sub, "name": "Jo Example", "preferred_username": "jo", "given_name": "Jo",
            "family_name": "Example", "email": "jo@example.org", "email_verified": true,
            "groups": ["staff"],
        });
        assert_eq!(about_user(&first), expected);
        assert_eq!(app.user_info(&first.access).await.json()?, expected);

        app.at.edit_user("jo", |it| it.groups = texts(&["sales"])).await.done();
        expected["groups"] = json!(["sales"]);
        assert_eq!(about_user(&app.tokens(app.refresh(&first.refresh).await).await?), expected);

        let asked = [("claims", r#"{"id_token":{"email_verified":null}}"#)];
        assert_eq!(
            about_user(&app.sign_in(&mut tab, &asked).await?),
            json!({"sub": sub, "email": "jo@example.org", "email_verified": true})
        );
        Ok(())
    });
}

/// Checks that `app` gets what the last release gave it.
async fn assert_as_released(app: &Application) -> anyhow::Result<()> {
    let mut tab = app.at.web_tab();
    let first = app.sign_in(&mut tab, &ALL_SCOPES).await?;
    let sub = &first.claims["sub"];
    assert_eq!(about_user(&first), json!({"sub": sub}));
    assert_eq!(first.claims["exp"].as_u64(), first.claims["iat"].as_u64().map(|iat| iat + 900));
    assert!(first.access.starts_with("wwa_"), "{first:?}");
    let expected = json!({
        "sub": sub, "name": "Jo Example", "preferred_username": "jo", "email": "jo@example.org",
        "groups": ["staff"],
    });
    assert_eq!(app.user_info(&first.access).await.json()?, expected);

    let second = app.tokens(app.refresh(&first.refresh).await).await?;
    assert_eq!(about_user(&second), json!({"sub": sub}));
    app.refresh(&first.refresh).await.is_error(400, "invalid_grant")?;
    app.refresh(&second.refresh).await.is_error(400, "invalid_grant")?;

    // These claims were unknown, so they opened no scope.
    let asked = r#"{"id_token":{"given_name":null},"userinfo":{"email_verified":null}}"#;
    let tokens = app.sign_in(&mut tab, &[("claims", asked)]).await?;
    assert_eq!((tokens.scope.as_str(), about_user(&tokens)), ("openid", json!({"sub": sub})));

    let default_scopes = texts(&["groups"]);
    app.edit(OidcClientChange { default_scopes, ..OidcClientChange::default() }).await;
    let tokens = app.sign_in(&mut tab, &ALL_SCOPES).await?;
    assert_eq!(about_user(&tokens), json!({"sub": sub, "groups": ["staff"]}));
    Ok(())
}

#[test]
fn an_application_of_an_earlier_release_gets_what_it_got() {
    with_wiki(async |app| {
        describe_jo(&app).await;
        let old = app.another("old", |oidc| {
            (oidc.full_claims, oidc.refresh_repeat_seconds) = (Some(false), Some(0));
        });
        assert_as_released(&old.await).await
    });
}

#[test]
fn a_mapping_adds_whole_values_and_leaves_missing_ones_out() {
    with_wiki(async |app| {
        describe_jo(&app).await;
        let attributes = texts(&[
            "dept=attribute:department",
            "offices=attribute:office",
            "phone=attribute:phone",
            "tenant=fixed:o=example",
            "roles=groups",
            "preferred_username=mail",
        ]);
        app.edit(OidcClientChange { attributes, ..OidcClientChange::default() }).await;
        let tokens = app.sign_in(&mut app.at.web_tab(), &[]).await?;
        let expected = json!({
            "sub": tokens.claims["sub"], "dept": MARKUP, "offices": ["Berlin", "Paris"],
            "tenant": "o=example", "roles": ["staff"], "preferred_username": "jo@example.org",
        });
        assert_eq!(about_user(&tokens), expected);
        assert_eq!(app.user_info(&tokens.access).await.json()?, expected);

        for name in ["sub", "iss", "email_verified"] {
            let attributes = texts(&[&format!("{name}=mail")]);
            let why = app.refusal_of(OidcClientChange { attributes, ..Default::default() }).await;
            assert!(why.contains(&format!("the claim {name} is reserved")), "{why}");
        }
        Ok(())
    });
}

#[test]
fn all_of_a_thousand_groups_are_sent_unless_a_filter_picks_some() {
    with_wiki(async |app| {
        let groups: Vec<_> = (0..1_000).map(|number| format!("team-{number:03}")).collect();
        app.at.edit_user("jo", |it| it.groups = Some(groups.clone())).await.done();
        let mut tokens = app.sign_in(&mut app.at.web_tab(), &ALL_SCOPES).await?;
        assert_eq!(tokens.claims["groups"], json!(groups));

        for (group_filter, expected) in [
            (texts(&["team-007", "team-99*8"]), json!(["team-007", "team-998"])),
            (texts(&["Team-*"]), json!([])),
        ] {
            app.edit(OidcClientChange { group_filter, ..OidcClientChange::default() }).await;
            tokens = app.tokens(app.refresh(&tokens.refresh).await).await?;
            assert_eq!(tokens.claims["groups"], expected);
            assert_eq!(app.user_info(&tokens.access).await.json()?["groups"], expected);
        }
        Ok(())
    });
}

#[test]
fn an_address_is_verified_only_if_somebody_can_vouch_for_it() {
    with_wiki(async |app| {
        let (at, address) = (&app.at, "pia@partner.example");
        let for_pia = app.for_new_user(address).await;
        let told = async |app: &Application| {
            let tokens = app.sign_in(&mut at.web_tab(), &ALL_SCOPES).await.expect("tokens");
            json!([tokens.claims["email"], tokens.claims["email_verified"]])
        };
        assert_eq!(told(&app).await, json!(["jo@example.org", true]));
        assert_eq!(told(&for_pia).await, json!([null, null]));

        let scim = ScimClient::connect(at, "partner").await;
        scim.add("/Users", json!({"userName": address, "emails": [{"value": address}]})).await;
        assert_eq!(told(&for_pia).await, json!([address, false]));
        let body = serde_json::from_value(json!({"limits": {"domains": ["partner.example"]}}))?;
        at.perform(api::EditSource { name: "partner".to_owned(), body }).await.done();
        assert_eq!(told(&for_pia).await, json!([address, true]));

        // The address is Pia's name, so Jo must not get her account with it.
        at.edit_user("jo", |it| it.mail = text(address)).await.done();
        assert_eq!(told(&app).await, json!([null, null]));
        // Of two users with an equal right to an address, neither has proved it.
        at.user("mo").await;
        for user in ["jo", "mo"] {
            at.edit_user(user, |it| it.mail = text("desk@example.org")).await.done();
        }
        assert_eq!(told(&app).await, json!(["desk@example.org", false]));

        let body = serde_json::from_value(json!({"limits": {"domains": []}}))?;
        at.perform(api::EditSource { name: "partner".to_owned(), body }).await.done();
        at.perform(api::RemoveSource { name: "partner".to_owned() }).await.done();
        assert_eq!(told(&for_pia).await, json!([address, false]));
        at.edit_user(address, |it| it.mail = text("pia@example.org")).await.done();
        assert_eq!(told(&for_pia).await, json!(["pia@example.org", true]));

        let attributes = texts(&["email=fixed:all@partner.example"]);
        app.edit(OidcClientChange { attributes, ..OidcClientChange::default() }).await;
        assert_eq!(told(&for_pia).await, json!(["all@partner.example", false]));
        Ok(())
    });
}

#[test]
fn claims_keep_their_declared_types_and_are_added_and_removed_one_by_one() {
    with_wiki(async |app| {
        describe_jo(&app).await;
        let edit = async |add: &[&str], remove: &[&str]| {
            let body = json!({ "add_attributes": add, "remove_attributes": remove });
            let body = serde_json::from_value(body).expect("an edit");
            app.at.perform(api::EditApplication { name: "wiki".to_owned(), body }).await
        };
        edit(&["a=array:given_name", "old=mail", "office=string:attribute:office"], &[])
            .await
            .done();
        edit(
            &["none=array:attribute:phone", "admin=boolean:fixed:True", "uid=number:fixed:1001"],
            &["old"],
        )
        .await
        .done();
        edit(&["a=array:surname"], &[]).await.done();
        let tokens = app.sign_in(&mut app.at.web_tab(), &[]).await?;
        let expected = json!({ "sub": tokens.claims["sub"], "a": ["Example"], "none": [], "admin": true, "uid": 1001 });
        assert_eq!(about_user(&tokens), expected);

        let query = api::ClaimsQuery { user: text("jo"), scope: None };
        let preview =
            app.at.perform(api::PreviewClaims { name: "wiki".to_owned(), query }).await.done();
        let note = preview.notes.iter().find(|it| it.code == api::PreviewNoteCode::WrongType);
        assert_eq!(note.and_then(|it| it.claim.as_deref()), Some("office"));
        for (add, remove, words) in [
            (&["x=number:fixed:many"][..], &[][..], "cannot have the type number"),
            (&["x=string:groups"], &[], "cannot have the type string"),
            (&[], &["old"], "\"old\" not found"),
        ] {
            let why = edit(add, remove).await.expect_err(words).to_string();
            assert!(why.contains(words), "{why}");
        }
        Ok(())
    });
}
