//! Which user an account in Entra is.

use serde_json::{Value, json};
use watchword_admin::AdminError;
use watchword_api::{
    self as api, Deletion, EntraAccountOrigin, EntraAccountSpec, GrantView, SignIn,
};

use super::stand_in::{Entra, OTHER_TENANT, TENANT, guest, member, object, with};
use super::{arrive, assert_noted, assert_signs_in, set_up, verify};
use crate::admin::owner::PASSWORD;
use crate::harness::{Outcome as _, Scene, flow, text};
use crate::people::scim::client::ScimClient;

async fn accounts(at: &Scene, user: &str) -> Vec<(String, EntraAccountOrigin)> {
    let listed = at.perform(api::ListEntraAccounts { user: user.to_owned() }).await.done();
    listed.into_iter().map(|one| (one.object, one.origin)).collect()
}

async fn link(at: &Scene, user: &str, object: String) -> Result<(), AdminError> {
    let body = EntraAccountSpec { tenant: TENANT.to_uppercase(), object };
    at.perform(api::LinkEntraAccount { user: user.to_owned(), body }).await
}

async fn unlink(at: &Scene, user: &str, number: u64) -> Result<(), AdminError> {
    at.perform(api::UnlinkEntraAccount { user: user.to_owned(), object: object(number) }).await
}

/// Expects that the person is told so, and that administrators can read `why`.
async fn assert_unknown(at: &Scene, entra: &Entra, hint: &Value, why: &str) {
    let call = entra.call(hint);
    arrive(at, entra, &call).await.assert_says("Your Microsoft account is not set up");
    assert_noted(at, &call, why).await;
}

#[test]
fn a_name_links_an_account_once_and_only_after_the_second_factor() {
    flow(async |at| {
        let entra = set_up(&at).await;
        let jo = at.user("jo@example.org").with_hotp().await;
        // Two accounts have had the name, and both have begun a sign-in.
        let (first, second) = (member(1, "jo@example.org"), member(2, "jo@example.org"));
        let late = entra.call(&second);
        let mut tab = arrive(&at, &entra, &late).await;
        tab.press("Continue", &[]).await;
        tab.type_passcode(&jo, 5_000).await;
        assert!(tab.left_for.is_none() && accounts(&at, "jo").await.is_empty());
        assert_signs_in(&at, &entra, &first, &jo, 0).await;
        assert_eq!(accounts(&at, "jo").await, [(object(1), EntraAccountOrigin::Name)]);
        assert_unknown(&at, &entra, &second, "already linked to a different Entra account").await;
        tab.type_passcode(&jo, 1).await;
        assert_eq!(entra.judge(&late, tab.departure()).await, Err("access_denied".to_owned()));

        let data = api::ShowPersonalData { user: "jo".to_owned(), query: Default::default() };
        let data = at.perform(data).await.done();
        assert_eq!(data.entra_accounts[0].tenant.as_deref(), Some(TENANT));
        let linked = data.changes.iter().find(|change| change.action == "user.entra_link");
        let after = linked.and_then(|change| change.fields[0].after.clone());
        assert_eq!(after, Some(format!("{} in {TENANT}", object(1))), "{:#?}", data.changes);

        // The link outlasts a restore and a new name, even that of somebody else.
        at.user("alice@example.org").with_hotp().await;
        at.restore(at.backup().await).await;
        let renamed = entra.call(&member(1, "alice@example.org"));
        arrive(&at, &entra, &renamed).await.assert_says("Signing in as jo");
        let query = Deletion { erase: false };
        at.perform(api::DeleteUser { user: "jo".to_owned(), query }).await.done();
        arrive(&at, &entra, &renamed).await.assert_says("Signing in as alice");
    });
}

#[test]
fn no_namesake_and_no_guest_is_linked_by_name() {
    flow(async |at| {
        let entra = set_up(&at).await;
        at.user("jo@example.org").with_hotp().await;
        at.user("alice").with_hotp().await;
        at.user("EXAMPLE\\ann").with_hotp().await;
        for upn in ["jo@example.com", "alice@example.org", "ann@example.org", "x\\jo@example.org"] {
            assert_unknown(&at, &entra, &member(1, upn), "No user has the username").await;
        }
        let jo = member(1, "jo@example.org");
        let only_shown = with(jo.clone(), "upn", Value::Null);
        assert_unknown(&at, &entra, &only_shown, "optional claim upn").await;
        let invited = with(jo, "idp", format!("https://sts.example.org/{OTHER_TENANT}/"));
        for hint in [guest(1, "jo@example.org"), invited] {
            assert_unknown(&at, &entra, &hint, "Guest accounts").await;
        }
    });
}

#[test]
fn an_administrator_links_a_guest_and_removes_the_link() {
    flow(async |at| {
        let entra = set_up(&at).await;
        let jo = at.user("jo").with_hotp().await;
        at.user("alice").await;
        let hint = with(guest(1, "jo@example.com"), "upn", Value::Null);
        let advice = format!("--tenant {TENANT} --object {}", object(1));
        assert_unknown(&at, &entra, &hint, &advice).await;
        assert!(link(&at, "jo", "jo".to_owned()).await.refused().contains("not an object ID"));
        link(&at, "jo", format!("{{{}}}", object(1))).await.done();
        assert!(link(&at, "alice", object(1)).await.refused().contains("already linked to jo"));
        assert_eq!(accounts(&at, "jo").await, [(object(1), EntraAccountOrigin::Administrator)]);
        assert_signs_in(&at, &entra, &hint, &jo, 0).await;

        // A sign-in that is under way ends with the link.
        let call = entra.call(&hint);
        let mut tab = arrive(&at, &entra, &call).await;
        unlink(&at, "alice", 1).await.refused();
        unlink(&at, "jo", 1).await.done();
        verify(&mut tab, &jo, 1).await;
        assert_eq!(entra.judge(&call, tab.departure()).await, Err("access_denied".to_owned()));
        assert_unknown(&at, &entra, &hint, "not linked to a user").await;
    });
}

#[test]
fn the_object_id_from_scim_decides_before_any_name() {
    flow(async |at| {
        let entra = set_up(&at).await;
        let jo = at.user("jo@example.org").with_hotp().await;
        let scim = ScimClient::connect(&at, "tenant").await;
        scim.add("/Users", json!({"userName": "jo@example.org", "externalId": object(1)})).await;
        assert_eq!(accounts(&at, "jo").await, [(object(1), EntraAccountOrigin::Scim)]);
        assert_unknown(
            &at,
            &entra,
            &member(2, "jo@example.org"),
            "already linked to a different Entra account",
        )
        .await;
        assert_signs_in(&at, &entra, &guest(1, "joan@example.com"), &jo, 0).await;
        assert!(
            unlink(&at, "jo", 1).await.refused().contains("change it in the identity provider")
        );
    });
}

#[test]
fn a_role_for_some_groups_cannot_give_its_users_other_peoples_accounts() {
    flow(async |at| {
        at.user("jo").in_groups(&["branch"]).await;
        let passcode = Some(at.user("ann").with_password(PASSWORD).with_hotp().await.passcode(0));
        let body =
            GrantView { role: "administrator".to_owned(), groups: vec!["branch".to_owned()] };
        at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
        let (username, password) = ("ann".to_owned(), text(PASSWORD));
        let ann = at.sign_in(SignIn { username, password, passcode, ..SignIn::default() }).await;
        let body = EntraAccountSpec { tenant: TENANT.to_owned(), object: object(1) };
        let refused = at.perform_as(&ann, api::LinkEntraAccount { user: "jo".to_owned(), body });
        assert!(refused.await.refused().contains("users.edit"));
        link(&at, "jo", object(1)).await.done();
        let removal = api::UnlinkEntraAccount { user: "jo".to_owned(), object: object(1) };
        at.perform_as(&ann, removal).await.done();
    });
}
