//! Filters, pasted lists, notes and holds.

use watchword_api::{self as api, Deletion, MethodType, NameList, NoteSpec, UserFilter, UserOrder};
use watchword_core::user::device::Contact;

use super::campaign::usernames;
use super::{console, press};
use crate::harness::{Outcome as _, assert_says, flow, text};

#[test]
fn users_are_filtered_and_sorted_by_method() {
    flow(async |at| {
        at.user("app").with_hotp().await;
        at.user("none").await;
        at.user("sms").await;
        at.add_phone("sms", "+442079460123", Contact::Text).await;
        let all = UserFilter::default;
        assert_eq!(
            usernames(&at, UserFilter { method: Some(MethodType::Text), ..all() }).await,
            ["sms"]
        );
        let sorted = UserFilter { sort: Some(UserOrder::Method), ..all() };
        assert_eq!(usernames(&at, sorted).await, ["none", "sms", "app"]);
        assert_eq!(usernames(&at, UserFilter { source: text("local"), ..all() }).await.len(), 3);
        assert!(usernames(&at, UserFilter { unused_days: Some(1), ..all() }).await.is_empty());
    });
}

#[test]
fn methods_and_users_that_were_not_used_are_found() {
    flow(async |at| {
        at.begin_time_lapse().await;
        let vpn = at.client("vpn").await;
        let busy = at.user("busy").with_password("correct horse").with_hotp().await;
        at.user("idle").with_hotp().await;
        at.skip(crate::harness::minutes(5 * 24 * 60)).await;
        assert_eq!(vpn.login("busy", &busy.both(0)).await, crate::harness::Accepted);
        at.skip(crate::harness::minutes(60)).await;
        at.count_totals().await;
        let all = UserFilter::default;
        assert_eq!(usernames(&at, UserFilter { unused_days: Some(3), ..all() }).await, ["idle"]);
        assert_eq!(usernames(&at, UserFilter { inactive_days: Some(3), ..all() }).await, ["idle"]);
        let sorted = UserFilter { sort: Some(UserOrder::LastSignIn), ..all() };
        assert_eq!(usernames(&at, sorted).await, ["idle", "busy"]);
    });
}

#[test]
fn a_pasted_column_names_each_user_once_and_reports_the_other_lines() {
    flow(async |at| {
        for (name, full_name) in [("ann", "Ann Lee"), ("jo", "Jo Berg"), ("jo2", "Jo Berg")] {
            at.user(name).await;
            let mail = text(&format!("{name}@example.org"));
            at.edit_user(name, |it| (it.full_name, it.mail) = (text(full_name), mail)).await.done();
        }
        let lines = [
            "Name\tDepartment",
            "",
            "Ann Lee\tSales",
            " JO@example.org ",
            "ann",
            "Jo Berg",
            "Gone\tjo2@example.org",
        ];
        let body = NameList { lines: lines.map(str::to_owned).into() };
        let found = at.perform(api::MatchUsers { body }).await.done();
        assert_eq!(Vec::from_iter(found.users.iter().map(|it| &*it.username)), ["ann", "jo"]);
        assert_eq!(Vec::from_iter(found.unmatched.iter().map(|it| it.line)), [6, 7]);
        assert!(found.header.is_some());

        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/admin/people/list").await;
        press(&mut tab, "Find users", &[("lines", &lines.join("\r\n"))]).await;
        assert_says(&tab, "2 lines not matched");
        assert_says(&tab, "2 users found");
    });
}

#[test]
fn a_user_on_hold_cannot_be_deleted() {
    flow(async |at| {
        at.user("jo").await;
        let jo = || "jo".to_owned();
        let body = NoteSpec { text: "parental leave".to_owned() };
        at.perform(api::HoldUser { user: jo(), body }).await.done();
        let delete = || api::DeleteUser { user: jo(), query: Deletion::default() };
        assert!(at.perform(delete()).await.refused().contains("hold"));
        at.perform(api::ReleaseUser { user: jo() }).await.done();
        at.perform(delete()).await.done();
    });
}

#[test]
fn the_search_finds_users_groups_and_applications() {
    flow(async |at| {
        at.client("sales-vpn").await;
        at.user("salesman").in_groups(&["sales"]).await;
        let mut tab = console(&at, "owner", &[]).await;
        tab.open("/admin/people?find=sales").await;
        assert_says(&tab, "Results for “sales”");
        let links: Vec<_> = tab.page.all("a").iter().map(|link| link.get("href")).collect();
        for page in ["people/named/salesman", "groups/named/sales", "applications/named/sales"] {
            assert!(links.iter().any(|link| link.contains(page)), "{page}: {links:?}");
        }
    });
}
