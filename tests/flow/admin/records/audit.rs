//! The audit: its sentences, its filters and its weight.

use watchword_api::{self as api, AuditQuery, BlockSpec, NoFields};
use watchword_core::user::device::Contact;

use super::{ann_as, latest_time, listed, mistake};
use crate::harness::{Html, Outcome as _, Scene, days, flow, text, texts};

async fn count(at: &Scene, action: &str) -> usize {
    let query = AuditQuery { action: text(action), ..AuditQuery::default() };
    at.perform(api::ListChanges { query }).await.done().items.len()
}

#[test]
fn the_audit_speaks_in_sentences() {
    flow(async |at| {
        at.client("vpn").await;
        at.edit_client("vpn", |policy| policy.application = text("Contoso VPN")).await.done();
        at.user("jo").with_password("horse").await;
        at.app("jo").await;
        at.revoke_first_device("jo").await;
        at.edit_user("jo", |edit| edit.mail = text("jo@example.org")).await.done();
        at.edit_user("jo", |edit| edit.mail = text("jo@example.com")).await.done();
        at.set_pin("jo", "739182").await.done();
        let body = BlockSpec { reason: "laptop stolen".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        at.edit_user("jo", |edit| edit.enabled = Some(false)).await.done();
        at.set("lockout.minutes", "45").await;

        let mut tab = ann_as(&at, "owner").await;
        let rows = listed(&mut tab, "/audit").await;
        for wanted in [
            "added the application vpn. Addresses: “",
            "updated the application vpn. Set the display name to “Contoso VPN”.",
            "added the user jo.",
            "jo added the app “",
            "” from jo’s account.",
            "updated jo’s account. Changed the email address from “jo@example.org” to “jo@example.com”.",
            "changed jo’s PIN. Set the PIN.",
            "blocked jo. Reason: “laptop stolen”.",
            "disabled jo.",
            "” from the default to 45 minutes.",
            "changed ann’s roles. Assigned the owner role.",
        ] {
            assert!(rows.iter().any(|row| row.contains(wanted)), "{wanted}: {rows:#?}");
        }
        for unwanted in ["octets", "kind.", "_", "(secret)", "{", "user.", "performed “"] {
            assert!(rows.iter().all(|row| !row.contains(unwanted)), "{unwanted}: {rows:#?}");
        }
    });
}

#[test]
fn the_audit_says_what_an_application_demands_in_the_words_of_its_form() {
    flow(async |at| {
        at.groups(&["board", "sales"]).await;
        at.client("vpn").await;
        for demand in ["app,hotp", "text", "any"] {
            at.edit_client("vpn", |policy| policy.second_factor = text(demand)).await.done();
        }
        for rule in ["board: app,call", "sales: any"] {
            at.edit_client("vpn", |policy| policy.second_factor_of = texts(&[rule])).await.done();
        }
        at.edit_client("vpn", |policy| policy.first_factor = text("none")).await.done();

        let rows = listed(&mut ann_as(&at, "auditor").await, "/audit?action=client.edit").await;
        let details = rows.iter().rev().filter_map(|row| Some(row.split_once("vpn. ")?.1));
        assert_eq!(
            details.collect::<Vec<_>>(),
            [
                "Changed the allowed methods from “Any method” to “Watchword app; HOTP token”.",
                "Changed the allowed methods from “Watchword app; HOTP token” to “SMS”.",
                "Changed the allowed methods from “SMS” to “Any method”.",
                "Set group policy 1 to “board: Watchword app; Voice call”.",
                "Changed group policy 1 from “board: Watchword app; Voice call” to “sales: Any method”.",
                "Changed primary authentication from each user’s own source to the application itself.",
            ]
        );
    });
}

#[test]
fn the_audit_is_filtered_by_the_days_of_its_reader() {
    flow(async |at| {
        for name in ["before", "wanted"] {
            at.user(name).await;
            at.pass(days(3)).await;
        }
        let mut tab = ann_as(&at, "auditor").await;
        tab.open("/audit?user=wanted").await;
        let time = latest_time(&tab);
        let day = &time[..10];
        let minute = |place: usize| time[place..place + 2].parse::<i32>().expect("a number");
        // In this time zone the change was made in the last minute of the day before.
        let west = -(minute(11) * 60 + minute(14) + 1);
        for (filter, names) in [
            (format!("since={day}"), &["ann", "wanted"][..]),
            (format!("until={day}"), &["wanted", "before"]),
            (format!("since={day}&until={day}"), &["wanted"]),
            (format!("since={day}&since-zone={west}"), &["ann"]),
            (format!("since={day}&since-zone={}", west + 1), &["ann", "wanted"]),
        ] {
            let rows = listed(&mut tab, &format!("/audit?action=user.add&{filter}")).await;
            let found = rows.iter().filter_map(|row| row.split(" user ").nth(1)?.split('.').next());
            assert_eq!(found.collect::<Vec<_>>(), names, "{filter}");
        }
        for (filter, field, words) in [
            ("since=2027-02-30", "since", "Enter a date"),
            ("since=2027-02-02&until=2027-02-01", "until", "The end date is before the start date"),
        ] {
            tab.open(&format!("/audit?by=carl&{filter}")).await;
            assert!(mistake(&tab, field).is_some_and(|it| it.contains(words)), "{:?}", tab.page);
            assert!(tab.page.0.contains(r#"value="carl""#));
        }
    });
}

#[test]
fn long_changes_keep_the_audit_light_and_none_is_lost() {
    flow(async |at| {
        at.user("jo").await;
        for number in 0..60 {
            let (name, group) = (format!("{}{number}", "&".repeat(50)), "ü".repeat(30));
            let groups = texts(&[&format!("{group}{number}"), "last"]);
            at.edit_user("jo", |edit| (edit.full_name, edit.groups) = (Some(name), groups))
                .await
                .done();
        }
        let mut tab = ann_as(&at, "auditor").await;
        let link = |page: &Html, words: &str| {
            page.all("a").iter().find(|it| it.text().contains(words)).map(|it| it.get("href"))
        };
        let (mut next, mut rows) = (Some("/audit?action=user.edit".to_owned()), 0);
        while let Some(address) = next {
            rows += listed(&mut tab, &address).await.len();
            // Style, script and logo need the rest of 60 KB.
            assert!(tab.page.0.len() < 38_000, "{} bytes", tab.page.0.len());
            next = link(&tab.page, "Older entries");
        }
        assert_eq!(rows, 60);
        tab.open("/audit?action=user.edit").await;
        let whole = link(&tab.page, "updated jo’s account").expect("a link to all details");
        tab.open(&whole).await;
        assert!(tab.page.text().contains("ü59”."), "{}", tab.page.text());
    });
}

#[test]
fn tests_of_phones_are_in_the_audit() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        let id = at.view("jo").await.devices.remove(0).id;
        assert!(at.perform(api::TestPhone { id, body: NoFields {} }).await.done().delivered);
        assert_eq!(carrier.requests().len(), 1);
        let mut tab = ann_as(&at, "auditor").await;
        let rows = listed(&mut tab, "/audit?user=jo").await;
        assert!(rows[0].ends_with("tested jo’s phone."), "{rows:?}");
    });
}

#[test]
fn a_reload_in_the_console_makes_no_second_key() {
    flow(async |at| {
        at.shop_key(&["users.edit"]).await;
        let mut tab = ann_as(&at, "owner").await;
        tab.open("/applications/named/shop/key").await;
        let form = tab.page.all("form").pop().expect("the form");
        let is_sent = |input: &Html| {
            !["checkbox", "radio"].contains(&&*input.get("type")) || input.has("checked")
        };
        let inputs = form.all("input").into_iter().filter(is_sent);
        let mut fields: Vec<_> =
            inputs.map(|it| format!("{}={}", it.get("name"), it.get("value"))).collect();
        let first_option =
            |list: &Html| format!("{}={}", list.get("name"), list.all("option")[0].get("value"));
        fields.extend(form.all("select").iter().map(first_option));
        tab.go(tab.to(&form.get("action"), Some(fields.join("&")))).await;
        let first = tab.page.text();
        assert!(first.contains("It will not be shown again"), "{first}");
        tab.reload().await;
        assert_eq!((tab.page.text(), count(&at, "key.add").await), (first, 2));
    });
}
