//! An API key is held when its owner loses access, until another administrator takes it over.

use std::time::Duration;

use watchword_admin::AdminError;
use watchword_api::{self as api, AlertCode, KeySpec, MadeKey, RoleFilter, UpgradeEnd};

use super::evidence::session;
use super::owner::appoint;
use crate::harness::{
    Outcome as _, Scene, assert_says, days, flow, flow_at_both_levels, press, text, texts,
};

async fn add_key(at: &Scene, secret: &str, permissions: &[&str]) -> MadeKey {
    at.shop_key(&["users.see"]).await;
    let body = KeySpec { permissions: texts(permissions), ..KeySpec::default() };
    at.perform_as(secret, api::AddKey { name: "shop".to_owned(), body }).await.done()
}

fn secret(key: &MadeKey) -> &str {
    key.secret.as_deref().expect("a secret")
}

async fn list_users(at: &Scene, key: &MadeKey) -> Result<(), AdminError> {
    at.perform_as(secret(key), api::ListUsers { query: Default::default() }).await.map(drop)
}

async fn alerts(at: &Scene) -> usize {
    let all = at.perform(api::ListAlerts {}).await.done();
    all.iter().filter(|alert| alert.code == Some(AlertCode::ApiKeyHeld)).count()
}

async fn remove_role(at: &Scene, user: &str) {
    let (user, query) = (user.to_owned(), RoleFilter::default());
    at.perform(api::RemoveAdministrator { user, query }).await.done();
}

/// Takes access from the administrator `way` in that way, or gives it back.
async fn set_access(at: &Scene, way: &str, has_access: bool) {
    let user = way.to_owned();
    match (way, has_access) {
        ("disabled", _) => _ = at.edit_user(way, |it| it.enabled = Some(has_access)).await.done(),
        ("blocked", false) => {
            let body = api::BlockSpec { reason: "left".to_owned(), ..Default::default() };
            at.perform(api::BlockUser { user, body }).await.done();
        }
        ("blocked", true) => {
            let query = api::UnblockReason { reason: String::new() };
            at.perform(api::UnblockUser { user, query }).await.done();
        }
        ("deleted", false) => {
            at.perform(api::DeleteUser { user, query: Default::default() }).await.done()
        }
        ("deleted", true) => {
            let body = api::RestoreSpec { username: None };
            at.perform(api::RestoreUser { user, body }).await.done();
        }
        ("demoted", false) => {
            appoint(at, way, "helpdesk").await;
            remove_role(at, way).await;
        }
        ("demoted", true) => appoint(at, way, "administrator").await,
        (_, false) => {
            at.edit_user(way, |it| it.valid_until = text("2027-01-16")).await.done();
            at.pass(days(3)).await;
        }
        (_, true) => _ = at.edit_user(way, |it| it.valid_until = text("never")).await.done(),
    }
}

#[test]
fn key_is_held_however_its_owner_loses_access_and_stays_held_when_he_returns() {
    flow(async |at| {
        for way in ["deleted", "disabled", "blocked", "demoted", "expired"] {
            let owner = session(&at, way, "administrator").await;
            let key = add_key(&at, &owner, &["users.edit", "clients.edit"]).await;
            let second = add_key(&at, secret(&key), &["users.see"]).await;
            list_users(&at, &second).await.done();
            for has_access in [false, true] {
                set_access(&at, way, has_access).await;
                for key in [&key, &second] {
                    assert!(list_users(&at, key).await.refused().contains("on hold"), "{way}");
                }
                assert_eq!(alerts(&at).await, 2, "{way}");
            }
            for key in [&key, &second] {
                assert!(!at.perform(api::TakeOverKey { id: key.key.id.clone() }).await.done().held);
                list_users(&at, key).await.done();
            }
        }
    });
}

#[test]
fn held_key_still_signs_users_in_and_provisions_them() {
    flow(async |at| {
        let adam = session(&at, "adam", "administrator").await;
        let key = add_key(&at, &adam, &["logins.decide", "users.see"]).await;
        let body = api::ScimSourceSpec { name: "entra".to_owned(), limits: None };
        let token = at.perform_as(&adam, api::AddScimSource { body }).await.done().token;
        assert_eq!(alerts(&at).await, 0);
        remove_role(&at, "adam").await;
        for (secret, kept) in [(secret(&key), "logins.decide"), (&token, "users.provision")] {
            assert_eq!(at.perform_as(secret, api::ShowCaller {}).await.done().permissions, [kept]);
        }
        let body = api::ScimUserSpec {
            attributes: r#"{"userName": "jo"}"#.to_owned(),
            skipped: Vec::new(),
        };
        at.perform_as(&token, api::AddScimUser { body }).await.done();
        assert_eq!(alerts(&at).await, 2);
    });
}

#[test]
fn only_another_administrator_takes_a_held_key_over_and_then_answers_for_it() {
    flow(async |at| {
        let adam = session(&at, "adam", "administrator").await;
        let key = add_key(&at, &adam, &["users.see"]).await;
        appoint(&at, "adam", "auditor").await;
        let query = RoleFilter { role: text("administrator") };
        at.perform(api::RemoveAdministrator { user: "adam".to_owned(), query }).await.done();
        appoint(&at, "adam", "administrator").await;
        let refused =
            at.perform_as(&adam, api::TakeOverKey { id: key.key.id.clone() }).await.refused();
        assert!(refused.contains("another administrator"), "{refused}");

        let mut tab = at.console("ann", "administrator", &[]).await;
        tab.open("/applications/named/shop").await;
        assert_says(&tab, "Owner: adam");
        assert_says(&tab, "On hold");
        tab.open(&format!("/applications/take-over-key?id={}", key.key.id)).await;
        press(&mut tab, "Take over API key", &[]).await;
        assert_says(&tab, "Owner: ann");
        list_users(&at, &key).await.done();
        remove_role(&at, "ann").await;
        list_users(&at, &key).await.refused();
    });
}

#[test]
fn upgrade_finds_the_owners_of_older_keys_in_the_audit_log() {
    flow_at_both_levels(async |at| {
        let adam = session(&at, "adam", "administrator").await;
        let first = add_key(&at, &adam, &["users.see", "clients.edit"]).await;
        let second = add_key(&at, secret(&first), &["users.see"]).await;
        let ann = session(&at, "ann", "administrator").await;
        let honest = add_key(&at, &ann, &["users.see"]).await;
        remove_role(&at, "adam").await;
        if !at.is_upgraded() {
            let effects = at.perform(api::PreviewUpgrade {}).await.done().effects;
            let held = effects.iter().find(|it| it.code == api::UpgradeEffectCode::KeyHeld);
            assert_eq!(held.map(|it| it.affected.len()), Some(2), "{effects:?}");
            at.perform(api::FinishUpgrade { body: UpgradeEnd::default() }).await.done();
            at.wait(Duration::from_secs(5)).await;
        }
        at.restart().await;
        list_users(&at, &first).await.refused();
        list_users(&at, &second).await.refused();
        list_users(&at, &honest).await.done();
        assert_eq!(alerts(&at).await, 2);
    });
}

#[test]
fn key_keeps_its_owner_and_its_hold_when_a_file_changes_it() {
    const KEY: &str = "wwk_000102030405060708090a0b0c0d0e0f_key-of-the-nightly-script-0123456789";
    let file = |permissions: &str| {
        let text = format!(
            "applications.scripts.protocol.sdk = {{}}
             keys.nightly = {{ application = 'scripts', permissions = [{permissions}], secret = '{KEY}' }}"
        );
        let configuration = toml::from_str(&text).expect("TOML");
        let body = api::ConfigurationSpec { configuration, ..Default::default() };
        api::ApplyConfiguration { query: Default::default(), body }
    };
    flow(async move |at| {
        let list = async || at.perform_as(KEY, api::ListUsers { query: Default::default() }).await;
        let dan = session(&at, "dan", "administrator").await;
        at.perform_as(&dan, file("'users.see'")).await.done();
        at.perform(file("'users.see', 'logins.see'")).await.done();
        list().await.done();
        remove_role(&at, "dan").await;
        for permissions in ["'users.see', 'logins.see'", "'users.see'", "'users.see', 'users.edit'"]
        {
            at.perform(file(permissions)).await.done();
            assert!(list().await.refused().contains("on hold"), "{permissions}");
            assert_eq!(alerts(&at).await, 1);
        }
    });
}
