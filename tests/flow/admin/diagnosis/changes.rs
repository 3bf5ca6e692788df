//! Changes and syncs after which many users are denied.

use watchword_api as api;

use super::{NOTHING, PASSWORD, application, assert_tells, codes, diagnose, diagnose_user, staff};
use crate::harness::{Nas, Outcome as _, Scene, flow, minutes, text, texts};

async fn all_sign_in(gateway: &Nas, names: &[String], typed: &str) {
    for name in names {
        gateway.login(name, typed).await;
    }
}

async fn set_timeout(at: &Scene, timeout_ms: u64) {
    at.edit_client("vpn", |policy| policy.timeout_ms = Some(timeout_ms)).await.done();
}

#[test]
fn change_that_denies_many_is_named_until_it_is_undone() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        let names = staff(&at, 5).await;
        at.groups(&["empty"]).await;
        all_sign_in(&vpn, &names, PASSWORD).await;
        at.edit_client("vpn", |policy| policy.allowed_groups = texts(&["empty"])).await.done();
        all_sign_in(&vpn, &names[..2], PASSWORD).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING, "two users are not many");
        all_sign_in(&vpn, &names, PASSWORD).await;
        let view = diagnose_user(&at, "user3").await;
        assert_eq!(codes(&view), ["policy_denies"]);
        assert_tells(&view, "5 of 5 users: Not in an allowed group");
        let culprit = view.causes[0].change;
        assert!(culprit.is_some());

        // Later changes that have made no difference are not blamed.
        set_timeout(&at, 20_000).await;
        at.edit_client("vpn", |policy| policy.remember_seconds = Some(60)).await.done();
        all_sign_in(&vpn, &names, PASSWORD).await;
        assert_eq!(diagnose(&at).await.causes[0].change, culprit);

        at.edit_client("vpn", |policy| policy.allow_all_users = Some(true)).await.done();
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
    });
}

#[test]
fn policy_explains_only_the_sign_ins_that_it_has_denied() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        let wifi = application(&at, "wifi").await;
        let names = staff(&at, 3).await;
        at.groups(&["empty"]).await;
        all_sign_in(&vpn, &names, PASSWORD).await;
        at.edit_client("vpn", |policy| policy.allowed_groups = texts(&["empty"])).await.done();
        all_sign_in(&vpn, &names, PASSWORD).await;
        wifi.login("user0", "wrong").await;
        let view = diagnose_user(&at, "user0").await;
        assert_eq!(codes(&view), ["user_wrong_password", "policy_denies"]);

        at.edit_client("wifi", |policy| policy.allowed_groups = texts(&["empty"])).await.done();
        all_sign_in(&wifi, &names, PASSWORD).await;
        vpn.login("user1", PASSWORD).await;
        for (name, denying) in [("user0", "wifi"), ("user1", "vpn")] {
            assert_eq!(diagnose_user(&at, name).await.causes[0].subject, denying);
        }
    });
}

#[test]
fn users_who_were_denied_before_a_change_are_not_its_effect_and_stand_out_only_if_many() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        let names = staff(&at, 10).await;
        at.groups(&["empty"]).await;
        at.edit_client("vpn", |policy| policy.allowed_groups = texts(&["empty"])).await.done();
        at.pass(minutes(17)).await;
        all_sign_in(&vpn, &names[..5], PASSWORD).await;
        at.edit_client("vpn", |policy| policy.remember_seconds = Some(60)).await.done();
        all_sign_in(&vpn, &names[..5], PASSWORD).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
        all_sign_in(&vpn, &names[5..], PASSWORD).await;
        let view = diagnose(&at).await;
        assert_eq!(codes(&view), ["policy_denies"]);
        assert_eq!(view.causes[0].change, None);
    });
}

#[test]
fn typos_are_blamed_on_a_change_only_if_everybody_makes_them() {
    flow(async |at| {
        let vpn = application(&at, "vpn").await;
        let names = staff(&at, 6).await;
        all_sign_in(&vpn, &names, PASSWORD).await;
        at.edit_client("vpn", |policy| policy.remember_seconds = Some(60)).await.done();
        all_sign_in(&vpn, &names[..1], PASSWORD).await;
        all_sign_in(&vpn, &names[1..], "wrong").await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
        all_sign_in(&vpn, &names[..1], "wrong").await;
        assert_eq!(codes(&diagnose(&at).await), ["policy_denies"]);
    });
}

async fn sync(at: &Scene) {
    at.perform(api::RunSource { name: "ad".to_owned(), body: api::RunSpec::default() })
        .await
        .done();
}

async fn set_disabled(at: &Scene, numbers: std::ops::Range<u16>, is_disabled: bool) {
    numbers.for_each(|number| at.company().change(number, |it| it.is_disabled = is_disabled));
    sync(at).await;
}

#[test]
fn sync_that_disables_many_is_named_and_a_single_leaver_is_not() {
    flow(async |at| {
        at.ldap_directory(1).await;
        let rules = Some(vec![api::RuleSpec::default()]);
        let fields = api::SourceEdit { preset: text("openldap"), rules, ..Default::default() };
        let body = api::SourceSpec { directory: "ad".to_owned(), fields };
        at.perform(api::AddSource { body }).await.done();
        (0..10).for_each(|number| at.company().put(number, &format!("user{number}@ad")));
        sync(&at).await;

        set_disabled(&at, 0..1, true).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
        let view = diagnose_user(&at, "user0").await;
        assert_eq!(codes(&view), ["user_disabled"]);
        assert_tells(&view, "by Sync source ad");

        set_disabled(&at, 1..6, true).await;
        let view = diagnose_user(&at, "user4").await;
        assert_eq!(codes(&view), ["sync_disabled_users"]);
        assert_tells(&view, "has disabled 6 users");
        assert_tells(&view, "User user4 is among them.");

        let vpn = application(&at, "vpn").await;
        at.pass(minutes(300)).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
        let names: Vec<_> = (1..6).map(|number| format!("user{number}")).collect();
        all_sign_in(&vpn, &names, PASSWORD).await;
        assert_tells(&diagnose(&at).await, "has disabled at least 5 users");

        set_disabled(&at, 1..6, false).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
    });
}
