//! An upgrade that nobody finishes.

use watchword_api::{self as api, AlertCode, Postponement};
use watchword_core::format::FEATURE_LEVEL;

use crate::harness::{
    Outcome as _, Scene, assert_says, days, flow_at_level, flow_of_three_at_level, minutes, press,
    text,
};

const PREVIOUS: u32 = FEATURE_LEVEL - 1;

/// Does what the leader does once a minute. Returns the feature level afterwards.
async fn check(at: &Scene) -> u32 {
    at.admin(async |admin| admin.upgrade_finisher().check().await).await.done();
    at.look(|state| state.feature_level())
}

async fn has_alert(at: &Scene) -> bool {
    let alerts = at.perform(api::ListAlerts {}).await.done();
    alerts.iter().any(|alert| alert.code == Some(AlertCode::UpgradeUnfinished))
}

#[test]
fn unfinished_upgrade_raises_an_alert_and_finishes_after_seven_days() {
    flow_at_level(PREVIOUS, async |at| {
        at.begin_time_lapse().await;
        check(&at).await;
        assert!(!has_alert(&at).await);
        at.skip(days(6)).await;
        assert_eq!(check(&at).await, PREVIOUS);
        assert!(has_alert(&at).await);
        at.restart().await;
        at.skip(days(1)).await;
        assert_eq!(check(&at).await, FEATURE_LEVEL);
        assert!(!has_alert(&at).await);
        check(&at).await;
        assert_eq!(at.look(|state| state.incidents().count()), 0);
    });
}

#[test]
fn only_an_owner_postpones_the_upgrade() {
    flow_at_level(PREVIOUS, async |at| {
        at.begin_time_lapse().await;
        check(&at).await;
        let postpone = |days| api::PostponeUpgrade { body: Postponement { days } };
        let key = at.shop_key(&["nodes.see", "nodes.edit"]).await;
        at.perform_as(&key, postpone(10)).await.refused();
        at.perform(postpone(91)).await.refused();

        let mut tab = at.console("olga", "owner", &[]).await;
        tab.open("/nodes/postpone").await;
        press(&mut tab, "Postpone upgrade", &[("days", "10")]).await;
        assert_says(&tab, "Upgrade postponed");
        let shorter = at.perform(postpone(1)).await.done();
        assert_eq!(shorter.postponed_by.as_deref(), Some("olga"));
        at.skip(days(9)).await;
        assert_eq!(check(&at).await, PREVIOUS);
        at.skip(days(1)).await;
        assert_eq!(check(&at).await, FEATURE_LEVEL);
    });
}

#[test]
fn preview_names_whom_each_changed_default_affects() {
    flow_at_level(PREVIOUS, async |at| {
        at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        for name in ["mailed", "unreached"] {
            at.user(name).with_password("correct horse").await;
        }
        at.edit_user("mailed", |it| it.mail = text("mailed@example.org")).await.done();
        at.user("gone").with_hotp().await;
        let seconds = Some(days(90).as_secs());
        let body = api::BlockSpec { reason: "left".to_owned(), seconds, until_unblocked: false };
        at.perform(api::BlockUser { user: "gone".to_owned(), body }).await.done();
        let mut tab = at.console("olga", "owner", &[]).await;

        let effects = at.perform(api::PreviewUpgrade {}).await.done().effects;
        let effects: Vec<_> =
            effects.iter().map(|it| format!("{}: {}", it.code, it.affected.join(", "))).collect();
        let expected = [
            "invitation_needed: unreached",
            "invitation_on_request: mailed",
            "block_stays: gone",
            "idle_timeout: olga",
        ];
        assert_eq!(effects, expected);
        tab.open("/nodes/upgrade").await;
        assert_says(&tab, "when they may return. gone");
        press(&mut tab, "Finish upgrade", &[]).await;
        assert!(at.perform(api::PreviewUpgrade {}).await.done().effects.is_empty());
    });
}

#[test]
fn wall_clock_alone_finishes_no_upgrade() {
    flow_at_level(PREVIOUS, async |at| {
        check(&at).await;
        at.pass(days(8)).await;
        assert_eq!(check(&at).await, PREVIOUS);
    });
}

#[test]
#[ignore = "slow"]
fn upgrade_is_not_scheduled_while_a_release_is_unknown() {
    flow_of_three_at_level(PREVIOUS, async |at| {
        at.lead().await;
        at.node(2).kill().await;
        at.wait(minutes(1)).await;
        check(&at).await;
        assert_eq!(at.perform(api::ShowUpgrade {}).await.done().finishes_at, None);
        at.node(2).power_on().await;
        at.wait(minutes(1)).await;
        check(&at).await;
        assert!(at.node(1).perform(api::ShowUpgrade {}).await.done().finishes_at.is_some());
    });
}

#[test]
fn outdated_data_takes_no_change_until_a_majority_has_raised_it() {
    for level in 1..PREVIOUS {
        flow_of_three_at_level(level, async |at| {
            let body = api::UserSpec { username: "jo".to_owned(), ..Default::default() };
            let refused = at.perform(api::AddUser { body: body.clone() }).await.refused();
            assert!(refused.contains("a majority of the voters"), "{refused}");
            let status = at.perform(api::ShowStatus {}).await.done();
            assert!(!status.ready, "{status:?}");

            at.node(2).run(async |node| node.admin.data_upgrader().run().await).await;
            at.perform(api::AddUser { body }).await.done();
            assert_eq!(at.look(|state| state.feature_level()), PREVIOUS);
        });
    }
}
