//! No change creates a group by mistake.

use watchword_api::{self as api, DryRun, GrantView, KeySpec, SettingsEdit};

use crate::harness::{Outcome as _, flow, flow_at_both_levels, text, texts};

#[test]
fn rule_or_scope_for_an_unknown_group_is_refused() {
    flow_at_both_levels(async |at| {
        at.user("jo").in_groups(&["Admins"]).await;
        at.client("vpn").await;
        at.shop_key(&["users.see"]).await;
        for (name, exists) in [("admins", false), ("Operators", false), ("Admins", true)] {
            let groups = vec![name.to_owned()];
            let rule = format!("{name}: totp");
            let role = GrantView { role: "helpdesk".to_owned(), groups: groups.clone() };
            let key = KeySpec { groups, ..KeySpec::default() };
            let changes = [(format!("portal.open:{name}"), text("0"))].into();
            let setting = SettingsEdit { changes, ..SettingsEdit::default() };
            let results = [
                at.edit_client("vpn", |it| it.second_factor_of = texts(&[&rule])).await.is_ok(),
                at.perform(api::AddAdministrator { user: "jo".to_owned(), body: role })
                    .await
                    .is_ok(),
                at.perform(api::AddKey { name: "shop".to_owned(), body: key }).await.is_ok(),
                at.perform(api::EditSettings { query: DryRun::default(), body: setting })
                    .await
                    .is_ok(),
            ];
            assert_eq!(results, [exists; 4], "{name}");
        }
        assert_eq!(at.look(|state| state.group_count()), 1);
    });
}

#[test]
fn user_leaves_a_group_with_a_rule_only_for_one_that_exists() {
    flow(async |at| {
        at.user("jo").in_groups(&["staff"]).await;
        at.client_with("vpn", |it| it.second_factor_of = texts(&["staff: totp"])).await;
        let put_into =
            async |groups: &[&str]| at.edit_user("jo", |it| it.groups = texts(groups)).await;
        assert!(put_into(&["staff", "Staff"]).await.refused().contains("did you mean"));
        assert!(put_into(&["employees"]).await.refused().contains("would leave \"staff\""));
        put_into(&["staff", "sales"]).await.done();
        at.groups(&["Staff"]).await;
        put_into(&["Staff"]).await.done();
    });
}
