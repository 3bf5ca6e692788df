//! The list of sign-ins can be filtered by each of its columns, and charts have axes.

use watchword_api::{self as api, AttemptQuery, ReasonCode};
use watchword_radius::attribute::AttributeType;

use super::{ann_as, latest_time, listed, mistake};
use crate::harness::{Accepted, Html, Outcome as _, Question, Rejected, days, flow, text};

#[test]
fn sign_ins_are_found_by_what_their_columns_show() {
    flow(async |at| {
        let first =
            at.client_with("vpn-1", |policy| policy.application = text("Contoso VPN")).await;
        let second =
            at.client_with("vpn-2", |policy| policy.application = text("Contoso VPN")).await;
        let wiki = at.client("wiki").await;
        let jo = at.user("jo").with_password("horse").with_hotp().await;
        let from = |name: &str, address: &str| {
            Question::login(name, "wrong,000000")
                .with(AttributeType::CALLING_STATION_ID, address.as_bytes())
        };
        first.ask(&from("CONTOSO\\carl", "192.0.2.1")).await;
        second.ask(&from("dora", "192.0.2.10")).await;
        assert_eq!(wiki.login("jo", &jo.both(0)).await, Accepted);
        // A help desk may not list the applications themselves.
        let mut tab = ann_as(&at, "helpdesk").await;

        tab.open("/sign-ins?result=accepted").await;
        let options: Vec<_> =
            tab.page.all("select")[0].all("option").iter().map(Html::text).collect();
        assert_eq!(options, ["Any", "console", "Contoso VPN", "portal", "wiki"]);
        for (filter, names) in [
            ("application=Contoso+VPN", &["dora", "CONTOSO\\carl"][..]),
            ("application=wiki", &["jo"]),
            ("application=vpn-2", &["dora"]),
            ("application=gone", &[]),
            ("client=vpn-2", &["dora"]),
            ("user=CONTOSO%5Ccarl", &["CONTOSO\\carl"]),
            ("code=unknown_user", &["dora", "CONTOSO\\carl"]),
            ("remote=192.0.2.1", &["CONTOSO\\carl"]),
            ("remote=192.0.2.0/24&result=refused", &["dora", "CONTOSO\\carl"]),
            ("remote=firefox+on+windows&result=accepted", &["ann"]),
        ] {
            assert_eq!(listed(&mut tab, &format!("/sign-ins?{filter}")).await, names, "{filter}");
        }
    });
}

#[test]
fn unknown_application_is_an_error_and_a_removed_one_is_not() {
    flow(async |at| {
        at.client("wiki").await;
        assert_eq!(at.client("vpn").await.login("jo", "wrong").await, Rejected);
        at.perform(api::RemoveApplication { name: "vpn".to_owned() }).await.done();
        let search = async |name: &str| {
            let query = AttemptQuery { application: text(name), ..AttemptQuery::default() };
            at.perform(api::ListAttempts { query }).await
        };
        for (name, count) in [("vpn", 1), ("vpn (removed)", 1), ("wiki", 0), ("No application", 0)]
        {
            assert_eq!(search(name).await.done().items.len(), count, "{name}");
        }
        for name in ["vnp", "wik"] {
            let refusal = search(name).await.refused();
            assert!(refusal.contains(&format!("application \"{name}\" not found")), "{refusal}");
        }
    });
}

#[test]
fn a_sign_in_has_a_code_beside_its_released_text_and_names_the_method() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("horse").with_hotp().await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Rejected);

        let query = AttemptQuery::default();
        let log = at.perform(api::ListAttempts { query }).await.done().items;
        let [accepted, denied] = &log[..] else { panic!("{log:?}") };
        let method = accepted.method_id.as_deref().expect("the token");
        assert_eq!(accepted.reason, format!("passcode of {method}"));
        assert_eq!(accepted.reason_code, Some(ReasonCode::Passcode));
        let denied = serde_json::json!(denied);
        assert_eq!(denied["reason"], "passcode used already");
        assert_eq!(denied["reason_code"], "passcode_reused");
        assert!(denied["method_id"].is_null(), "{denied}");
    });
}

#[test]
fn a_row_links_to_the_user_after_a_rename_and_never_to_a_namesake() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        for name in ["kim.lee", "gone"] {
            let user = at.user(name).with_password("horse").with_hotp().await;
            assert_eq!(vpn.login(name, &user.both(0)).await, Accepted);
        }
        at.edit_user("kim.lee", |kim| kim.username = text("kim.park")).await.done();
        let deletion = api::DeleteUser { user: "gone".to_owned(), query: Default::default() };
        at.perform(deletion).await.done();
        for namesake in ["kim.lee", "gone"] {
            at.user(namesake).with_password("other").await;
        }

        let mut tab = ann_as(&at, "helpdesk").await;
        assert_eq!(listed(&mut tab, "/sign-ins?client=vpn").await, ["gone", "kim.lee"]);
        let mut links: Vec<_> = tab.page.all("td").iter().flat_map(|cell| cell.all("a")).collect();
        links.retain(|link| !link.get("href").contains("/sign-ins/number/"));
        let [link] = &links[..] else { panic!("{links:?}") };
        assert!(link.get("href").ends_with("/kim.park"), "{link:?}");
    });
}

#[test]
fn sign_ins_of_one_day_are_found() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        for name in ["before", "wanted"] {
            vpn.login(name, "wrong,000000").await;
            at.pass(days(2)).await;
        }
        let mut tab = ann_as(&at, "auditor").await;
        tab.open("/sign-ins?user=wanted").await;
        let address = format!("/sign-ins?hours=day&day={}", &latest_time(&tab)[..10]);
        assert_eq!(listed(&mut tab, &address).await, ["wanted"]);
        assert_eq!(listed(&mut tab, "/sign-ins?hours=day").await, [""; 0]);
        assert_eq!(mistake(&tab, "day").as_deref(), Some("Select a date."));
    });
}

#[test]
fn charts_have_axes_and_stay_light_over_a_year() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        vpn.ask_all(&vec![Question::login("stranger", "wrong,000000"); 42]).await;
        let mut tab = ann_as(&at, "auditor").await;
        for (page, step) in
            [("/reports/usage?period=30d", "day"), ("/reports/usage?period=365d", "7 days")]
        {
            tab.open(page).await;
            assert!(tab.page.text().contains(&format!("Sign-ins per {step}")), "{:?}", tab.page);
            let labels: Vec<_> = tab.page.all("text").iter().map(Html::text).collect();
            assert_eq!(labels[..3], ["60", "30", "0"], "{page}");
            assert_eq!(labels[3..].iter().filter(|label| label.len() > 4).count(), 4, "{labels:?}");
            assert!(tab.page.0.len() < 25_000, "{page} has {} bytes", tab.page.0.len());
        }
    });
}
