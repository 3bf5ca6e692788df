//! Roles, who has them for whom, and the keys of programs.

use watchword_api as api;

use super::{assert_mistake, assert_says, follow, form, owner, send, upload, value};
use crate::harness::{Outcome as _, Pages, Scene, Tab, flow};

async fn grants(at: &Scene, name: &str) -> Vec<String> {
    let all = at.perform(api::ListAdministrators {}).await.done().into_iter();
    let theirs = all.filter(|one| one.username == name).flat_map(|one| one.roles);
    theirs.map(|grant| format!("{} {:?}", grant.role, grant.groups)).collect()
}

fn offered(tab: &Tab, name: &str) -> Vec<String> {
    let inputs = form(tab).all("input").into_iter();
    inputs.filter(|input| input.get("name") == name).map(|input| input.get("value")).collect()
}

#[test]
fn a_help_desk_for_a_misspelt_group_is_corrected_in_place() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("carl").in_groups(&["Sales"]).await;
        at.groups(&["sales"]).await;
        let bob = at.user("bob").with_password("horse").with_hotp().await;
        let body = api::GrantView { role: "helpdesk".to_owned(), groups: vec!["sales".to_owned()] };
        at.perform(api::AddAdministrator { user: "bob".to_owned(), body }).await.done();
        let mut desk = at.browser(Pages::Console);
        desk.sign_in("bob", "horse", &bob.passcode(0)).await;
        assert!(!desk.open("/people").await.text.contains("carl"));

        tab.open("/administrators").await;
        follow(&mut tab, "Edit bob").await;
        assert_says(&tab, "Sales 1 user sales No members");
        send(&mut tab, &[("groups", "")]).await;
        assert_mistake(&tab, "groups", "Select at least one group");
        send(&mut tab, &[("groups", "Sales")]).await;
        assert_eq!(grants(&at, "bob").await, [r#"helpdesk ["Sales"]"#]);
        assert!(desk.open("/people").await.text.contains("carl"), "in the session that is open");

        follow(&mut tab, "Revoke session for bob").await;
        send(&mut tab, &[]).await;
        assert!(!desk.open("/people").await.text.contains("carl"));
    });
}

#[test]
fn a_role_is_made_with_ticks_given_changed_and_removed() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("bob").in_groups(&["Sales"]).await;
        tab.open("/administrators").await;
        follow(&mut tab, "Create role").await;
        send(&mut tab, &[("name", "auditor")]).await;
        assert_mistake(&tab, "permissions", "at least one");
        send(&mut tab, &[("permissions", "clients.edit"), ("permissions", "logins.see")]).await;
        assert_mistake(&tab, "name", "already");
        send(&mut tab, &[("name", "network")]).await;
        assert_says(&tab, "View the sign-in log. View applications. Manage applications.");

        follow(&mut tab, "Assign role").await;
        assert_eq!(offered(&tab, "groups"), ["Sales"]);
        send(&mut tab, &[("user", "bob"), ("role", "network")]).await;
        assert_eq!(grants(&at, "bob").await, ["network []"]);
        follow(&mut tab, "Edit role network").await;
        assert_says(&tab, "1 user has this role");
        send(&mut tab, &[("permissions", "nodes.see")]).await;
        let roles = at.perform(api::ListRoles {}).await.done();
        assert_eq!(roles.last().expect("a role").permissions, ["nodes.see"]);
        follow(&mut tab, "Remove role network").await;
        send(&mut tab, &[]).await;
        assert_eq!(tab.status, 422, "somebody has it");
        tab.open("/administrators/remove?user=bob&role=network").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "Review activity: bob");
        tab.open("/administrators").await;
        follow(&mut tab, "Remove role network").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "Role network removed");
    });
}

#[test]
fn a_form_that_was_left_open_does_not_give_back_a_right() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("bob").in_groups(&["Sales"]).await;
        let put = async |permission: &str| {
            let permissions = vec![permission.to_owned()];
            let body = api::RoleSpec { name: "desk".to_owned(), permissions };
            at.perform(api::PutRole { body }).await.done();
        };
        let give = async |groups: Vec<String>| {
            let body = api::GrantView { role: "desk".to_owned(), groups };
            at.perform(api::AddAdministrator { user: "bob".to_owned(), body }).await.done();
        };
        put("users.edit").await;
        give(Vec::new()).await;

        tab.open("/administrators/role?name=desk").await;
        put("users.see").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "changed after you opened this form");
        send(&mut tab, &[]).await;
        assert_says(&tab, "Role desk saved");
        let roles = at.perform(api::ListRoles {}).await.done();
        assert_eq!(roles.last().expect("a role").permissions, ["users.see"]);

        tab.open("/administrators/edit?user=bob&role=desk").await;
        give(vec!["Sales".to_owned()]).await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "changed after you opened this form");
        assert_eq!(grants(&at, "bob").await, [r#"desk ["Sales"]"#]);
    });
}

#[test]
fn a_form_that_was_left_open_does_not_give_back_the_last_group() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("bob").in_groups(&["vpn"]).await;
        tab.open("/people/named/bob/edit").await;
        at.edit_user("bob", |bob| bob.groups = Some(Vec::new())).await.done();
        send(&mut tab, &[("new-group", "interns")]).await;
        assert_says(&tab, "changed after you opened this form");
        send(&mut tab, &[]).await;
        assert_eq!(at.view("bob").await.groups, ["interns"]);
    });
}

#[test]
fn no_form_about_roles_or_tokens_locks_the_last_owner_out() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        // This owner has no way to sign in, and so does not count.
        at.user("bob").in_groups(&["Sales"]).await;
        let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "bob".to_owned(), body }).await.done();
        let token = at.view("ann").await.devices.remove(0).id;
        for (address, fields) in [
            ("/administrators/remove?user=ann&role=owner".to_owned(), ""),
            ("/administrators/remove-role?name=owner".to_owned(), ""),
            ("/people/named/ann/erase".to_owned(), "sure=yes"),
            (format!("/tokens/delete?serial={token}"), ""),
        ] {
            tab.go(tab.to(&address, Some(fields.to_owned()))).await;
            let said = tab.page.news().concat();
            assert!(tab.status == 422 && said.contains("owner"), "{address}: {said}");
        }
        for (address, typed) in [
            ("edit?user=ann&role=owner", &[("scope", "groups"), ("groups", "Sales")][..]),
            ("role?name=owner", &[("permissions", "users.see")][..]),
        ] {
            tab.open(&format!("/administrators/{address}")).await;
            send(&mut tab, typed).await;
            let said = tab.page.news().concat();
            assert!(tab.status == 422 && said.contains("owner"), "{address}: {said}");
        }
        assert_eq!(grants(&at, "ann").await, ["owner []"]);
        assert_eq!(at.view("ann").await.devices.len(), 1);
    });
}

#[test]
fn one_of_very_many_groups_is_found_by_a_search() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        for person in 0..6 {
            let groups: Vec<_> = (0..20).map(|number| format!("Team {person}-{number}")).collect();
            let groups: Vec<_> = groups.iter().map(String::as_str).collect();
            at.user(&format!("user{person}")).in_groups(&groups).await;
        }
        tab.open("/administrators/add").await;
        assert!(tab.page.0.len() < 20_000, "{}", tab.page.0.len());
        let search = [("groups-more-search", "team 5-19"), ("picker", "groups-more")];
        send(&mut tab, &[&search[..], &[("user", "user0"), ("scope", "groups")]].concat()).await;
        assert_eq!(offered(&tab, "groups-more"), ["", "Team 5-19"]);
        send(&mut tab, &[("groups-more", "Team 5-19")]).await;
        assert_eq!(grants(&at, "user0").await, [r#"helpdesk ["Team 5-19"]"#]);
    });
}

#[test]
fn a_key_gets_the_permissions_and_groups_that_are_ticked() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("carl").in_groups(&["Sales"]).await;
        let protocol = api::ClientProtocol::Sdk(api::SdkChange {});
        let body =
            api::ClientSpec { name: "shop".to_owned(), protocol, policy: Default::default() };
        at.perform(api::AddApplication { body }).await.done();
        tab.open("/administrators").await;
        follow(&mut tab, "Create API key").await;
        follow(&mut tab, "Create API key for shop").await;
        assert_eq!(value(&tab, "permissions"), "logins.decide");
        let ticks = [("permissions", "users.see"), ("scope", "groups"), ("groups", "Sales")];
        upload(&mut tab, "", &ticks).await;
        assert_says(&tab, "It will not be shown again");
        tab.reload().await;
        let keys = at.perform(api::ListKeys {}).await.done();
        let keys: Vec<_> =
            keys.iter().map(|it| (it.permissions.concat(), it.groups.concat())).collect();
        assert_eq!(keys, [("users.see".to_owned(), "Sales".to_owned())]);
    });
}
