//! Distribution groups count until the upgrade is finished, and its preview names who loses by that.

use super::*;
use crate::harness::{ReadFault, flow_of_three_at_level};

#[test]
fn upgrade_preview_lists_users_who_depend_on_a_distribution_group() {
    flow_of_three_at_level(4, async |at| {
        at.company().nest_by_distribution_group(1);
        with_people(&at, 3).await;
        edit(&at, SourceEdit { preset: text("active-directory"), ..SourceEdit::default() }).await;
        run(&at).await;
        // The next sync disables this one anyway.
        at.company().delete(2);

        let preview = at.perform(api::PreviewUpgrade {}).await.done();
        let lost: Vec<_> =
            preview.losing_access.iter().map(|it| (&*it.username, it.deprovisioned)).collect();
        assert_eq!(lost, [("p1", true)]);
        at.company().set_fault("corp", Some(ReadFault::FailAfter(1)));
        let preview = at.perform(api::PreviewUpgrade {}).await.done();
        assert_eq!((preview.losing_access.len(), &*preview.unchecked_sources[0].name), (0, "corp"));
        at.company().set_fault("corp", None);

        let full_sync = async || {
            let body = RunSpec { full: true, ..RunSpec::default() };
            at.perform(api::RunSource { name: "corp".to_owned(), body }).await.done();
            at.view("p1").await.state
        };
        assert_eq!(full_sync().await, api::UserState::Enabled);
        at.perform(api::FinishUpgrade { body: api::UpgradeEnd::default() }).await.done();
        assert_eq!(full_sync().await, api::UserState::Disabled);
    });
}

#[test]
fn upgrade_preview_lists_the_groups_of_the_rule_that_matches_instead() {
    flow_of_three_at_level(4, async |at| {
        at.company().nest_by_distribution_group(0);
        with_people(&at, 1).await;
        let rule = |filter: Option<String>, group: &str| RuleSpec {
            filter,
            groups: vec![group.to_owned()],
            ..RuleSpec::default()
        };
        let rules = Some(vec![rule(text("(uid=p0)"), "staff"), rule(None, "kiosk")]);
        edit(&at, SourceEdit { preset: text("active-directory"), rules, ..SourceEdit::default() })
            .await;
        run(&at).await;
        let preview = at.perform(api::PreviewUpgrade {}).await.done();
        assert_eq!(preview.losing_access[0].effect(), "removed from staff; added to kiosk");
    });
}
