//! A name in a file never moves a right to another record.

use watchword_api::{self as api, Deletion, GroupSpec};

use super::{apply, apply_and_delete, export, gateway, request};
use crate::harness::{Outcome as _, Scene, flow};

const TOKEN: &str = "wwk_000102030405060708090a0b0c0d0e0f_key-of-the-scim-client-0123456789";

async fn exported(at: &Scene) -> String {
    toml::to_string(&export(at).await).expect("TOML")
}

async fn add_group(at: &Scene, name: &str) {
    at.perform(api::AddGroup { body: GroupSpec { name: name.to_owned() } }).await.done();
}

async fn rename_group(at: &Scene, name: &str, new: &str) {
    let body = GroupSpec { name: new.to_owned() };
    at.perform(api::RenameGroup { name: name.to_owned(), body }).await.done();
}

fn allowed_groups(at: &Scene) -> Vec<String> {
    at.look(|state| {
        let (_, vpn) = state.client_by_name("vpn").expect("the application");
        vpn.allowed_groups().iter().map(ToString::to_string).collect()
    })
}

#[test]
fn a_renamed_group_keeps_its_rights_until_the_file_names_its_namesake() {
    flow(async |at| {
        let source = format!("[sources.entra]\ntoken = '{TOKEN}'\n");
        apply(&at, &source).await.done();
        let id = at.add_scim_group(TOKEN, "VPN Users").await;
        let written = source
            + "[groups.'VPN Users']\nlink.source = 'entra'\n"
            + &gateway("vpn", "192.0.2.1")
            + "[applications.vpn.policy]\nallowed_groups = ['VPN Users']\n\
               second_factor_of = ['VPN Users: totp']\nreply = ['VPN Users: Filter-Id=vpn']";
        apply(&at, &written).await.done();
        let old_export = exported(&at).await;

        at.rename_scim_group(TOKEN, &id, "VPN Staff").await;
        at.add_scim_group(TOKEN, "VPN Users").await;
        for file in [&written, &old_export] {
            let plan = apply_and_delete(&at, file).await.done();
            assert!(plan.changes.is_empty() && plan.warnings[0].contains("VPN Staff"), "{plan:?}");
        }
        assert_eq!(allowed_groups(&at), ["VPN Staff"]);

        let moved = exported(&at)
            .await
            .replace(r#"allowed_groups = ["VPN Staff"]"#, r#"allowed_groups = ["VPN Users"]"#);
        assert_eq!(apply(&at, &moved).await.done().changes[0].widens_access, ["more users"]);
        assert_eq!(allowed_groups(&at), ["VPN Users"]);
    });
}

#[test]
fn the_namesake_of_a_deleted_administrator_gets_no_role_also_after_a_restore() {
    flow(async |at| {
        for name in ["ann", "bob"] {
            at.user(name).await;
        }
        let body = api::GrantView { role: "auditor".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "bob".to_owned(), body }).await.done();
        // The one is known by an id, the other by having been applied.
        let by_id = exported(&at).await;
        let by_name = "[administrators.ann]\nroles = [{ role = 'auditor' }]";
        apply(&at, by_name).await.done();
        for name in ["ann", "bob"] {
            at.perform(api::DeleteUser { user: name.to_owned(), query: Deletion::default() })
                .await
                .done();
            at.user(name).await;
        }
        at.restore(at.backup().await).await;
        for file in [&by_id, by_name] {
            let plan = apply(&at, file).await.done();
            assert!(
                plan.changes.is_empty() && plan.warnings[0].contains("was deleted"),
                "{plan:?}"
            );
        }
        // An id is void beside another name.
        let copied = by_id.replace("administrators.bob", "administrators.cy");
        at.user("cy").await;
        apply(&at, &copied).await.done();
        assert_eq!(Vec::from_iter(export(&at).await["administrators"].keys()), ["cy"]);
    });
}

#[test]
fn an_export_does_not_change_what_another_file_means() {
    flow(async |at| {
        let file = |group: &str| {
            gateway("vpn", "192.0.2.1")
                + &format!("[applications.vpn.policy]\nallowed_groups = ['{group}']")
        };
        add_group(&at, "staff").await;
        apply(&at, &file("staff")).await.done();
        rename_group(&at, "staff", "employees").await;
        add_group(&at, "staff").await;
        apply(&at, &exported(&at).await).await.done();
        assert!(apply(&at, &file("staff")).await.done().changes.is_empty());

        for group in ["employees", "staff"] {
            apply(&at, &file(group)).await.done();
            assert_eq!(allowed_groups(&at), [group]);
        }
    });
}

#[test]
fn the_role_of_a_deleted_group_does_not_pass_to_its_namesake() {
    flow(async |at| {
        apply(&at, "groups.ops.roles = [{ role = 'auditor' }]").await.done();
        let file = exported(&at).await;
        apply_and_delete(&at, "[groups]").await.done();
        assert!(apply(&at, &file).await.refused().contains("changed by a later file"));
        let mut named = request(&file);
        named.body.overwrite = vec!["groups.ops".to_owned()];
        assert_eq!(at.perform(named).await.done().changes.len(), 1);
        assert!(
            apply(&at, &file).await.done().warnings.is_empty(),
            "the new group is the file's own"
        );
        apply_and_delete(&at, "[groups]").await.done();
        add_group(&at, "ops").await;
        let plan = apply(&at, &file).await.done();
        assert!(plan.changes.is_empty() && plan.warnings[0].contains("was deleted"), "{plan:?}");
    });
}
