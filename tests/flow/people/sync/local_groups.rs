//! Administrators put a synced user into groups of their own.

use watchword_api::RuleSpec;

use super::{add_source, hire, run};
use crate::harness::{Outcome as _, assert_says, flow, press, text, texts};

#[test]
fn an_edit_of_a_synced_user_keeps_the_groups_of_the_source() {
    flow(async |at| {
        hire(&at, 1);
        let rule = RuleSpec { groups: vec!["staff".to_owned()], ..RuleSpec::default() };
        add_source(&at, "corp", rule).await;
        run(&at).await;
        let user = at.edit_user("p0", |user| user.groups = texts(&["vpn"])).await.done();
        assert_eq!(user.groups, ["staff", "vpn"]);
        assert_eq!(user.local_groups, texts(&["vpn"]));
        at.edit_user("p0", |user| user.valid_until = text("2099-12-31")).await.refused();

        let mut tab = at.console("desk", "owner", &[]).await;
        tab.open("/people/named/p0/edit").await;
        press(&mut tab, "Save", &[("groups", ""), ("new-group", "lab")]).await;
        assert_says(&tab, "Added manually");
        assert_says(&tab, "Synced from corp");
        run(&at).await;
        assert_eq!(at.view("p0").await.groups, ["lab", "staff"]);

        let many = (0..1_000).map(|number| format!("team{number}")).collect();
        at.edit_user("p0", |user| user.groups = Some(many)).await.done();
        tab.open("/people/named/p0/edit").await;
        press(&mut tab, "Save", &[("new-group", "night shift")]).await;
        assert_says(&tab, "And 992 more.");
    });
}
