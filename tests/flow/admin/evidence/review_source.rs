//! What came through a suspect's directory, source or token is the suspect's work.

use watchword_admin::ActorContext;
use watchword_api::{
    self as api, DirectoryFields, DirectorySpec, LdapEdit, RuleSpec, RunSpec, SourceEdit,
    SourceSpec, UserState,
};
use watchword_core::access::actor::Actor;

use super::review::{revert_all, review};
use super::session;
use crate::harness::{Outcome as _, Scene, flow, text, texts};

async fn add_directory(at: &Scene, secret: &str, name: &str) {
    let ldap = LdapEdit {
        servers: texts(&["ldaps://ldap.example"]),
        base: text("dc=example"),
        filter: text("(uid={user})"),
        ..LdapEdit::default()
    };
    let body = DirectorySpec { name: name.to_owned(), fields: DirectoryFields::Ldap(ldap) };
    at.perform_as(secret, api::AddDirectory { body }).await.done();
}

/// Adds the source of the directory `name`, and has the cluster run it.
async fn sync(at: &Scene, secret: &str, name: &str) {
    let rules = Some(vec![RuleSpec::default()]);
    let fields = SourceEdit { preset: text("openldap"), rules, ..SourceEdit::default() };
    let body = SourceSpec { directory: name.to_owned(), fields };
    at.perform_as(secret, api::AddSource { body }).await.done();
    at.perform(api::RunSource { name: name.to_owned(), body: RunSpec::default() }).await.done();
}

#[test]
fn revert_blocks_the_users_of_the_suspects_source_and_no_others() {
    flow(async |at| {
        let ann = session(&at, "ann", "administrator").await;
        let mallory = session(&at, "mallory", "administrator").await;
        at.company().put(1, "jo@corp");
        at.company().put(2, "eve@evil");
        for (secret, name) in [(&mallory, "evil"), (&ann, "corp")] {
            add_directory(&at, secret, name).await;
            sync(&at, secret, name).await;
        }
        let changes = review(&at).await.changes;
        assert!(changes.iter().any(|it| it.entry.about == "eve" && it.depends_on.is_some()));
        revert_all(&at).await;
        assert_eq!(at.view("eve").await.state, UserState::Blocked);
        assert_eq!(at.view("jo").await.state, UserState::Enabled);
    });
}

#[test]
fn users_of_a_source_that_is_removed_already_are_still_found() {
    flow(async |at| {
        let mallory = session(&at, "mallory", "administrator").await;
        at.company().put(1, "eve@evil");
        add_directory(&at, &mallory, "evil").await;
        sync(&at, &mallory, "evil").await;
        at.perform(api::RemoveSource { name: "evil".to_owned() }).await.done();
        revert_all(&at).await;
        assert_eq!(at.view("eve").await.state, UserState::Disabled);
    });
}

#[test]
fn revert_blocks_whom_the_suspects_token_has_added_to_an_honest_source() {
    flow(async |at| {
        let body = api::ScimSourceSpec { name: "entra".to_owned(), limits: None };
        let real = at.perform(api::AddScimSource { body }).await.done().token;
        let provision = async |token: &str, name: &str| {
            let attributes = format!(r#"{{"userName": "{name}"}}"#);
            let body = api::ScimUserSpec { attributes, skipped: Vec::new() };
            at.perform_as(token, api::AddScimUser { body }).await.done();
        };
        let mallory = session(&at, "mallory", "administrator").await;
        provision(&real, "jo").await;
        let renewal = api::RenewScimToken { name: "entra".to_owned() };
        provision(&at.perform_as(&mallory, renewal).await.done().token, "eve").await;
        revert_all(&at).await;
        assert_eq!(at.view("eve").await.state, UserState::Blocked);
        assert_eq!(at.view("jo").await.state, UserState::Enabled);
    });
}

#[test]
fn key_of_an_administrator_who_leaves_the_directory_is_held() {
    flow(async |at| {
        let ann = session(&at, "ann", "administrator").await;
        at.company().put(1, "adam@corp");
        at.company().put(2, "jo@corp");
        add_directory(&at, &ann, "corp").await;
        sync(&at, &ann, "corp").await;
        crate::admin::owner::appoint(&at, "adam", "administrator").await;
        at.shop_key(&["users.see"]).await;
        let adding = at.admin(async |admin| {
            let actor =
                Actor::Administrator { user: admin.acting_user("adam").await?, through: "".into() };
            let body = api::KeySpec { permissions: texts(&["users.edit"]), ..Default::default() };
            let adam = admin.with_context(ActorContext::new(actor, "", None));
            adam.call(api::AddKey { name: "shop".to_owned(), body }).await
        });
        let key = adding.await.done().secret.expect("a secret");
        for is_disabled in [true, false] {
            at.company().change(1, |adam| adam.is_disabled = is_disabled);
            at.perform(api::RunSource { name: "corp".to_owned(), body: RunSpec::default() })
                .await
                .done();
            at.perform_as(&key, api::ShowUser { user: "jo".to_owned() }).await.refused();
        }
    });
}

#[test]
fn revert_removes_the_phone_that_the_suspects_source_has_given_to_an_existing_user() {
    flow(async |at| {
        let mallory = session(&at, "mallory", "administrator").await;
        at.user("jo@evil.example").with_hotp().await;
        at.company().put(1, "jo@evil");
        at.company().change(1, |jo| jo.phones = vec![("mobile".into(), "+49 171 2345678".into())]);
        add_directory(&at, &mallory, "evil").await;
        let rule = RuleSpec { phones: vec!["mobile".to_owned()], ..RuleSpec::default() };
        let fields =
            SourceEdit { preset: text("openldap"), rules: Some(vec![rule]), ..Default::default() };
        let body = SourceSpec { directory: "evil".to_owned(), fields };
        at.perform_as(&mallory, api::AddSource { body }).await.done();
        let body = RunSpec { link: true, ..RunSpec::default() };
        at.perform_as(&mallory, api::RunSource { name: "evil".to_owned(), body }).await.done();
        assert_eq!(at.view("jo").await.devices.len(), 2);
        revert_all(&at).await;
        let jo = at.view("jo").await;
        assert_eq!((jo.state, jo.devices.len()), (UserState::Enabled, 1));
    });
}
