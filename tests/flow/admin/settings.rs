//! The settings in the console: each has a place, and a change is reviewed before it counts.

use watchword_api as api;
use watchword_core::settings::table;

use crate::harness::{Outcome as _, Scene, assert_says, days, flow, press};

/// The settings that do not have their default.
async fn changed(at: &Scene) -> Vec<String> {
    let all = at.perform(api::ListSettings {}).await.done().settings;
    all.iter()
        .filter(|one| !one.is_default)
        .map(|one| format!("{} = {}", one.key, one.value))
        .collect()
}

#[test]
fn each_setting_stands_under_a_topic_and_an_untouched_form_changes_nothing() {
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        for (key, value) in [
            ("user.language", "is"),
            ("portal.colour", "#AA0000"),
            ("portal.suggests", "pin,codes"),
        ] {
            at.set(key, value).await;
        }
        tab.open("/settings").await;
        let tabs = tab.page.all("nav").pop().expect("the tabs").all("a");
        let mut shown = String::new();
        for page in tabs.iter().map(|it| it.get("href")).filter(|page| !page.ends_with("/keys")) {
            tab.open(&page).await;
            shown += &format!("{} ", tab.page.text());
            if page.contains("topic=") {
                press(&mut tab, "Review and apply", &[]).await;
                assert_says(&tab, "No changes to apply");
            }
        }
        let missing: Vec<_> =
            table().filter(|row| !shown.contains(&format!(" {} ", row.key))).collect();
        assert!(missing.is_empty(), "{missing:?}");
    });
}

#[test]
fn a_change_counts_after_its_review_and_a_mistake_keeps_what_was_typed() {
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        let before = changed(&at).await;
        tab.open("/settings?topic=lock-out").await;
        press(
            &mut tab,
            "Review and apply",
            &[("lockout.minutes", "45"), ("notify.mail", "nobody")],
        )
        .await;
        let boxes = tab.page.all("textarea");
        assert!(boxes[0].has("aria-invalid") && boxes[0].text() == "nobody", "{boxes:?}");
        press(&mut tab, "Review and apply", &[("notify.mail", "a@example.org\r\nb@example.org")])
            .await;
        assert_says(&tab, "Lockout duration lockout.minutes 15 minutes 45 minutes");
        assert_says(&tab, "This change applies to all users (1 user).");
        assert_eq!(changed(&at).await, before);

        at.set("pin.days", "90").await;
        press(&mut tab, "Apply", &[]).await;
        assert_says(&tab, "another administrator changed the settings");
        press(&mut tab, "Apply", &[]).await;
        assert_says(&tab, "Settings applied to all nodes");
        let after = changed(&at).await;
        for line in ["lockout.minutes = 45", "notify.mail = a@example.org, b@example.org"] {
            assert!(after.iter().any(|one| one == line), "{after:?}");
        }
        assert_eq!(after.len(), before.len() + 3, "{after:?}");
    });
}

#[test]
fn lists_switches_and_ticks_make_values_for_everybody_a_group_or_a_language() {
    flow(async |at| {
        at.groups(&["sales"]).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        let mut apply = async |page: &str, typed: &[(&str, &str)], expected: &str| {
            tab.open(page).await;
            press(&mut tab, "Review and apply", typed).await;
            press(&mut tab, "Apply", &[]).await;
            let after = changed(&at).await;
            assert!(after.iter().any(|one| one == expected), "{after:?}");
        };
        let order = [("method.order-0", "text"), ("method.order-1", ""), ("method.order-3", "app")];
        apply("/settings?topic=methods", &order, "method.order = text, app").await;
        apply("/settings?topic=passwords", &[("pin.weak", "yes")], "pin.weak = 1").await;
        let sales = "/settings?topic=portal&group=sales";
        apply(sales, &[("portal.suggests", "")], "portal.suggests:sales = none").await;
        let colour = [("portal.colour-other", "yes"), ("portal.colour", "#112233")];
        apply("/settings", &colour, "portal.colour = #112233").await;
        let italian = [("language", "it"), ("text", "Codice: {passcode}")];
        let message = "/settings/message?key=text.message";
        apply(message, &italian, "text.message.it = Codice: {passcode}").await;

        tab.open("/settings/groups").await;
        press(&mut tab, "Remove", &[]).await;
        assert_says(&tab, "This change applies to the group sales (0 users).");
        press(&mut tab, "Apply", &[]).await;
        assert!(changed(&at).await.iter().all(|one| !one.contains(":sales")));
    });
}

#[test]
fn only_an_owner_changes_the_settings_that_guard_owners() {
    flow(async |at| {
        let mut owner = at.console("ann", "owner", &[]).await;
        let mut lesser = at.console("bo", "administrator", &[]).await;
        for (topic, key, typed) in [
            ("methods", "passkey.wait_hours", "0"),
            ("lock-out", "lockout.guess_budget", "5000"),
            ("lock-out", "recovery.verify_caller", "yes"),
        ] {
            let page = format!("/settings?topic={topic}");
            lesser.open(&page).await;
            press(&mut lesser, "Review and apply", &[(key, typed)]).await;
            assert_says(&lesser, "administrators.edit");
            owner.open(&page).await;
            press(&mut owner, "Review and apply", &[(key, typed)]).await;
            press(&mut owner, "Apply", &[]).await;
            assert_says(&owner, "Settings applied to all nodes");
        }
        lesser.open("/settings?topic=lock-out").await;
        press(&mut lesser, "Review and apply", &[("lockout.minutes", "45")]).await;
        press(&mut lesser, "Apply", &[]).await;
        assert_says(&lesser, "Settings applied to all nodes");
    });
}

#[test]
fn a_limit_on_inactivity_says_how_many_users_it_would_disable() {
    flow(async |at| {
        at.console("ann", "owner", &[]).await;
        at.user("jo").await;
        at.user("sam").await;
        at.pass(days(4)).await;
        at.user("new").await;
        let warnings = async |limit: &str| {
            let changes = [("user.inactive_days".to_owned(), Some(limit.to_owned()))].into();
            let body = api::SettingsEdit { changes, if_revision: None };
            let query = api::DryRun { dry_run: true };
            at.perform(api::EditSettings { query, body }).await.done().warnings
        };
        let short = warnings("2").await;
        assert!(matches!(&short[..], [one] if one.contains("disables 2 users")), "{short:?}");
        assert!(warnings("30").await.is_empty());
    });
}
