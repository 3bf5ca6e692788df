//! The form of an application.

use std::time::Duration;

use watchword_api::{self as api, ClientView, CoverageQuery, CoverageReport};
use watchword_base::clock;
use watchword_core::user::device::Contact;

use super::{assert_mistake, assert_says, form, owner, send, value};
use crate::harness::{
    Accepted, Outcome as _, Pages, Rejected, Scene, Tab, flow, minutes, text, texts,
};

const EDIT: &str = "/applications/named/vpn/edit";

async fn vpn(at: &Scene) -> ClientView {
    at.perform(api::ShowApplication { name: "vpn".to_owned() }).await.done().record
}

/// Ticks the box that accepts whom the change affects, and saves.
async fn accept(tab: &mut Tab) {
    let mut names = form(tab).all("input").into_iter().map(|input| input.get("name"));
    let name = names.find(|name| name.starts_with("accept-")).expect("a box to tick");
    send(tab, &[(name.as_str(), "yes")]).await;
}

#[test]
fn a_mistake_stands_beside_its_field_and_keeps_the_secret() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.client("vpn").await;
        let taken = at.client("wifi").await.address().to_owned();
        tab.open(EDIT).await;
        send(&mut tab, &[("secret", " hush hush "), ("addresses", "192.0.2.1\n192.0.2.x")]).await;
        assert_mistake(&tab, "addresses", "Invalid IP address or range \"192.0.2.x\"");
        assert_eq!(value(&tab, "secret"), " hush hush ");
        assert_eq!(tab.page.0.matches("hush hush").count(), 1, "only its own box has the secret");
        send(&mut tab, &[("addresses", taken.as_str())]).await;
        assert_mistake(&tab, "addresses", "is already used by application \"wifi\"");
        send(&mut tab, &[("addresses", "192.0.2.1"), ("trusted_networks", "office")]).await;
        assert_mistake(&tab, "trusted_networks", "Invalid IP address");
        let grace =
            [("trusted_networks", ""), ("unenrolled", "grace"), ("grace_ends", "2001-01-01")];
        send(&mut tab, &grace).await;
        assert_mistake(&tab, "grace_ends", "future date");
        send(&mut tab, &[("grace_ends", "2999-01-01"), ("timeout", "45")]).await;
        assert_says(&tab, "Application saved");
        assert!(!tab.page.0.contains("hush"));
        let saved = vpn(&at).await;
        assert!(saved.old_secret_until.is_some(), "the secret has come through four mistakes");
        assert_eq!((saved.exempt.as_str(), saved.timeout_ms), ("unenrolled:2999-01-01", 45_000));

        tab.open(EDIT).await;
        send(&mut tab, &[("secret", "short")]).await;
        assert_mistake(&tab, "secret", "8 to 128");
    });
}

#[test]
fn the_password_of_a_person_never_comes_back() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/applications/named/gone/test").await;
        send(&mut tab, &[("username", "ann"), ("typed", "battery staple")]).await;
        assert_eq!((tab.status, value(&tab, "username").as_str()), (422, "ann"));
        assert!(!tab.page.0.contains("staple"));
    });
}

#[test]
fn a_form_that_is_saved_as_it_is_changes_nothing() {
    flow(async |at| {
        at.groups(&["sales, north", "a: b"]).await;
        let mut tab = owner(&at).await;
        at.client_with("vpn", |policy| {
            policy.second_factor = text("call,app");
            policy.second_factor_of = texts(&["sales, north: hotp,app", "a: b: none"]);
            policy.exempt = text("disabled,unenrolled:2001-02-03");
            (policy.timeout_ms, policy.remember_seconds) = (Some(1_500), Some(90));
        })
        .await;
        at.ldap_application("wiki", "192.0.2.30", |_| {}).await;
        at.plug_in("windows", |_| {}).await;
        for name in ["vpn", "wiki", "windows", "portal", "console"] {
            let show = async || {
                let shown = at.perform(api::ShowApplication { name: name.to_owned() }).await;
                format!("{:?}", shown.done().record)
            };
            let before = show().await;
            tab.open(&format!("/applications/named/{name}/edit")).await;
            send(&mut tab, &[]).await;
            assert_says(&tab, "Application saved");
            assert_eq!(show().await, before);
        }
    });
}

#[test]
fn the_form_says_whom_a_change_affects_before_it_is_saved() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.carrier().await;
        at.client("vpn").await;
        for name in ["texted", "newcomer", "left"] {
            at.user(name).await;
        }
        at.add_phone("texted", "+442079460123", Contact::Text).await;
        at.edit_user("left", |user| user.enabled = Some(false)).await.done();
        tab.open(EDIT).await;
        assert_says(
            &tab,
            "2 of 3 users have an allowed method. 1 user without an allowed method newcomer",
        );

        // As the script asks after each tick.
        send(&mut tab, &[("demand", "some"), ("factors", "hotp"), ("picker", "coverage")]).await;
        assert_says(&tab, "1 of 3 users has an allowed method. 1 user would no longer have");
        assert_says(&tab, "would no longer have an allowed method texted");
        send(&mut tab, &[]).await;
        assert_says(&tab, "Changes not saved: 1 user would have no allowed method");
        assert_eq!(vpn(&at).await.second_factor, "any");
        // The tick is for one person, and does not cover two.
        send(&mut tab, &[("factors", "app"), ("accept-1-0", "yes")]).await;
        assert_says(&tab, "Changes not saved: 2 users");
        accept(&mut tab).await;
        assert_eq!(vpn(&at).await.second_factor, "app");

        tab.open(EDIT).await;
        send(&mut tab, &[("demand", "none")]).await;
        assert_says(&tab, "3 users would be able to sign in with only a password");
        send(&mut tab, &[("demand", "any")]).await;
        assert_eq!(vpn(&at).await.second_factor, "any");
    });
}

#[test]
fn rules_for_groups_are_chosen_ordered_changed_and_removed() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.client("vpn").await;
        at.user("jo").in_groups(&["Sales, North", "board"]).with_hotp().await;
        tab.open(EDIT).await;
        assert_says(&tab, "Sales, North (1 user)");
        send(&mut tab, &[("new-group", "Sales, North"), ("new-rule", "some")]).await;
        assert_mistake(&tab, "factors-of-new-rule", "Select at least one");
        send(&mut tab, &[("factors-of-new-rule", "hotp")]).await;
        assert_says(&tab, "Sales, North: HOTP token");

        tab.open(EDIT).await;
        send(&mut tab, &[("new-group", "board"), ("new-rule", "none"), ("new-place", "first")])
            .await;
        assert_says(&tab, "1 user would be able to sign in with only a password");
        accept(&mut tab).await;
        assert_eq!(vpn(&at).await.second_factor_of, ["board: none", "Sales, North: hotp"]);

        tab.open(EDIT).await;
        send(&mut tab, &[("rule-board", "remove"), ("rule-Sales%2C%20North", "any")]).await;
        assert_eq!(vpn(&at).await.second_factor_of, ["Sales, North: any"]);

        // Somebody else adds a rule while the form is open.
        tab.open(EDIT).await;
        let rules = texts(&["board: hotp", "Sales, North: any"]);
        at.edit_client("vpn", |policy| policy.second_factor_of = rules).await.done();
        send(&mut tab, &[("rule-Sales%2C%20North", "remove")]).await;
        assert_says(&tab, "changed after you opened this form");
        send(&mut tab, &[]).await;
        assert_eq!(vpn(&at).await.second_factor_of, ["board: hotp"]);
    });
}

#[test]
fn the_count_is_the_same_with_the_index_and_leaves_out_what_cannot_work() {
    flow(async |at| {
        at.groups(&["board"]).await;
        at.user("token").in_groups(&["sales"]).with_hotp().await;
        at.user("texted").await;
        at.add_phone("texted", "+442079460123", Contact::Text).await;
        let count = async |rules: &str| -> CoverageReport {
            let query = CoverageQuery { second_factor_of: text(rules), ..Default::default() };
            at.perform(api::CountCoverage { query }).await.done()
        };
        // The first count begins to write the index.
        let first = count("").await;
        assert_eq!((first.asked, &first.lacking.names[..]), (2, &["texted".to_owned()][..]));
        at.wait(Duration::from_secs(1)).await;
        assert_eq!(count("").await, first);
        assert_eq!(count("sales: app").await.lacking.count, 2);
        at.carrier().await;
        assert_eq!(count("").await.lacking.count, 0);
        at.revoke_first_device("token").await;
        assert_eq!(count("").await.lacking.names, ["token"]);

        let role = serde_json::json!({ "name": "gateways", "permissions": ["clients.see"] });
        at.perform(api::PutRole { body: serde_json::from_value(role).expect("a role") })
            .await
            .done();
        let desk = at.user("desk").with_password("horse").with_hotp().await;
        for (role, groups) in [("gateways", vec![]), ("helpdesk", vec!["board".to_owned()])] {
            let body = api::GrantView { role: role.to_owned(), groups };
            at.perform(api::AddAdministrator { user: "desk".to_owned(), body }).await.done();
        }
        at.user("chair").in_groups(&["board"]).await;
        let mut browser = at.browser(Pages::Console);
        browser.sign_in("desk", "horse", &desk.passcode(0)).await;
        let answer = at.request(browser.secret(), "GET /reports/coverage", &[]).await;
        let seen: CoverageReport = serde_json::from_str(&answer.text).expect("a report");
        assert_eq!(
            (seen.asked, seen.lacking.names),
            (1, vec!["chair".to_owned()]),
            "only the board"
        );
    });
}

#[test]
fn a_deadline_is_a_date_in_the_time_zone_of_the_organisation() {
    flow(async |at| {
        // The simulation begins on 15 January 2027.
        at.set("user.time_zone", "America/Chicago").await;
        let nas = at.client_with("vpn", |it| it.exempt = text("unenrolled:2027-01-17")).await;
        at.user("jo").with_password("correct horse").await;
        assert_eq!(vpn(&at).await.exempt, "unenrolled:2027-01-17");

        // Neither another zone nor sending back the date that is shown moves the deadline.
        at.set("user.time_zone", "Pacific/Honolulu").await;
        assert_eq!(vpn(&at).await.exempt, "unenrolled:2027-01-17T06:00:00Z");
        let exempt = text("disabled,unenrolled:2027-01-17T06:00:00Z");
        at.edit_client("vpn", |it| it.exempt = exempt).await.done();

        // 2027-01-17T06:00:00Z.
        let midnight_in_chicago = 1_800_165_600_000;
        let now = at.run(async |_| clock::now()).await;
        at.pass(Duration::from_millis(midnight_in_chicago - now.0) - minutes(10)).await;
        assert_eq!(nas.login("jo", "correct horse").await, Accepted);
        at.pass(minutes(20)).await;
        assert_eq!(nas.login("jo", "correct horse").await, Rejected);

        // It is 17 January in UTC, but still the day before in Honolulu.
        let mut tab = owner(&at).await;
        tab.open(EDIT).await;
        send(&mut tab, &[("grace_ends", "2027-01-17")]).await;
        assert_says(&tab, "1 user would gain access");
    });
}

#[test]
fn disconnect_attributes_and_address_are_chosen_from_lists() {
    flow(async |at| {
        at.client("vpn").await;
        let mut tab = owner(&at).await;
        let mut save = async |typed: &[(&str, &str)]| {
            tab.open(EDIT).await;
            send(&mut tab, typed).await;
            vpn(&at).await.disconnect.map(|rule| format!("{} to {}", rule.attributes, rule.address))
        };
        let custom = [
            ("uses_disconnect", "yes"),
            ("disconnect_preset", "custom"),
            ("disconnect", "user-name"),
            ("disconnect", "nas-identifier"),
            ("disconnect_target", "fixed"),
            ("disconnect_address", "192.0.2.9"),
        ];
        assert_eq!(save(&custom).await, text("user-name,nas-identifier to 192.0.2.9"));
        let behind_balancer = [("disconnect_target", "nas-ip")];
        assert_eq!(save(&behind_balancer).await, text("user-name,nas-identifier to nas-ip"));
    });
}
