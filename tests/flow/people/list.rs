//! The list of people, and the page of one.

use watchword_api::{self as api, AttemptQuery, AuditQuery, UserFilter, UserOrder, UserSpec};
use watchword_core::user::device::Contact;

use super::{assert_says, console, encoded, follow, press};
use crate::harness::{Outcome as _, Rejected, Scene, Tab, flow, minutes, text};

/// Adds some people, in this order: user name, full name, mail address and group.
async fn staff(at: &Scene) {
    for (username, full_name, mail, group) in [
        ("sob", "Seán O'Brien", "", "Sales"),
        ("carl", "", "", "Staff"),
        ("jm", "Jürgen Müller", "", "board"),
        ("bmiller", "Bob Miller", "bob@example.org", "Staff"),
        ("amiller", "Anne-Marie Miller", "bob.office@example.net", "Sales"),
    ] {
        let [username, full_name, mail, group] =
            [username, full_name, mail, group].map(String::from);
        let body =
            UserSpec { username, full_name, mail, groups: vec![group], ..Default::default() };
        at.perform(api::AddUser { body }).await.done();
        at.pass(minutes(1)).await;
    }
}

/// The names of all whom the filter selects, read in pages of two.
async fn listed(at: &Scene, filter: UserFilter) -> String {
    let list = api::ListUsers { query: UserFilter { limit: Some(2), ..filter } };
    let (mut names, mut after) = (Vec::new(), None);
    loop {
        let mut list = list.clone();
        list.query.after = after;
        let page = at.perform(list).await.done();
        names.extend(page.items.into_iter().map(|user| user.username));
        after = page.next;
        if after.is_none() {
            return names.join(" ");
        }
    }
}

/// The people in the table of a page.
fn rows(tab: &Tab) -> String {
    let links = tab.page.all("tbody").into_iter().flat_map(|rows| rows.all("a"));
    links.map(|link| link.text()).collect::<Vec<_>>().join(", ")
}

#[test]
fn domain_accents_punctuation_and_order_do_not_matter_in_a_search() {
    flow(async |at| {
        staff(&at).await;
        // The first search has no index yet; the second round has one.
        for _ in 0..2 {
            for (typed, meant) in [
                ("CONTOSO\\carl", "carl"),
                ("carl@contoso.example", "carl"),
                ("Miller, Bob", "amiller bmiller"),
                ("Miller, Anne Marie", "amiller"),
                ("Jurgen Muller", "jm"),
                ("MÜLLER", "jm"),
                ("O’Brien", "sob"),
                ("obrien sean", "sob"),
                ("bob@example.org", "bmiller"),
                ("@example.net", "amiller"),
                ("Miller, Carl", ""),
                (",", ""),
            ] {
                let filter = UserFilter { q: text(typed), ..UserFilter::default() };
                assert_eq!(listed(&at, filter).await, meant, "{typed}");
            }
        }
        let mut tab = console(&at, "helpdesk", &[]).await;
        for (typed, page) in
            [("CONTOSO\\carl", "carl"), ("O’Brien", "sob"), ("Muller Jurgen", "jm")]
        {
            tab.open(&format!("/people?find={}", encoded(typed))).await;
            assert_eq!(tab.visit.path, format!("/people/named/{page}"));
        }
    });
}

#[test]
fn records_are_found_by_a_full_name_but_nobody_is_changed_by_one() {
    flow(async |at| {
        staff(&at).await;
        let vpn = at.client("vpn").await;
        for name in ["CONTOSO\\bmiller", "amiller"] {
            assert_eq!(vpn.login(name, "guess").await, Rejected);
        }
        let logins = async |user: &str| {
            let query = AttemptQuery { user: text(user), ..AttemptQuery::default() };
            at.perform(api::ListAttempts { query }).await
        };
        let found = logins("Miller, Bob").await.done().items;
        assert!(matches!(&found[..], [one] if one.username.ends_with("bmiller")), "{found:?}");
        assert!(logins("Miller").await.refused().contains("user \"Miller\" not found"));
        let query = AuditQuery { user: text("Jurgen Muller"), ..AuditQuery::default() };
        let found = at.perform(api::ListChanges { query }).await.done().items;
        assert!(matches!(&found[..], [one] if one.about == "jm"), "{found:?}");
        assert!(
            at.bypass("Bob Miller", None).await.refused().contains("user \"Bob Miller\" not found")
        );

        at.edit_user("carl", |carl| carl.full_name = text("Bob Miller")).await.done();
        assert!(logins("Miller, Bob").await.refused().contains("bmiller, carl"));
        // A help desk for one group learns nothing of the others.
        let mut tab = console(&at, "helpdesk", &["Sales"]).await;
        tab.open("/sign-ins?user=Miller%2C%20Bob").await;
        assert!(!tab.page.0.contains("bmiller"), "{:?}", tab.page);
        tab.open("/sign-ins?user=Miller%2C%20Anne-Marie").await;
        assert!(rows(&tab).contains("amiller"), "{:?}", tab.page);
    });
}

#[test]
fn people_are_sorted_across_pages_and_after_changes() {
    flow(async |at| {
        staff(&at).await;
        let sorted = async |sort, descending| {
            listed(&at, UserFilter { sort, descending, ..UserFilter::default() }).await
        };
        for (sort, names) in [
            (None, "amiller bmiller carl jm sob"),
            (Some(UserOrder::Name), "amiller bmiller carl jm sob"),
            (Some(UserOrder::Groups), "jm amiller sob bmiller carl"),
            (Some(UserOrder::Added), "sob carl jm bmiller amiller"),
        ] {
            assert_eq!(sorted(sort, false).await, names, "{sort:?}");
            let backwards: Vec<_> = names.split(' ').rev().collect();
            assert_eq!(sorted(sort, true).await, backwards.join(" "), "{sort:?}");
        }
        at.edit_user("sob", |sob| sob.full_name = text("Ärne Berg")).await.done();
        assert_eq!(sorted(Some(UserOrder::Name), false).await, "amiller sob bmiller carl jm");
        let query =
            UserFilter { sort: Some(UserOrder::Name), after: text("gone"), ..Default::default() };
        assert!(at.perform(api::ListUsers { query }).await.refused().contains("the list changed"));

        let mut tab = console(&at, "owner", &[]).await;
        tab.open("/people?group=Staff").await;
        follow(&mut tab, "Created").await;
        assert_eq!(tab.visit.path, "/people?group=Staff&sort=added");
        assert_eq!(rows(&tab), "carl, Bob Miller");
        follow(&mut tab, "Created").await;
        assert_eq!(rows(&tab), "Bob Miller, carl");
        assert!(tab.page.0.contains(r#"aria-sort="descending""#), "{:?}", tab.page);
    });
}

#[test]
fn a_short_list_is_sorted_by_its_headings() {
    flow(async |at| {
        for name in ["wifi", "Citrix", "adfs"] {
            at.client(name).await;
        }
        let mut tab = console(&at, "owner", &[]).await;
        tab.open("/applications").await;
        follow(&mut tab, "Name").await;
        assert_eq!(rows(&tab), "adfs, Citrix, console, portal, wifi");
        follow(&mut tab, "Name").await;
        assert_eq!(rows(&tab), "wifi, portal, console, Citrix, adfs");
    });
}

#[test]
fn only_people_with_a_method_that_works_can_sign_in() {
    flow(async |at| {
        for name in ["nothing", "codes", "phone"] {
            at.user(name).await;
        }
        at.add_codes("codes", 2).await;
        at.add_phone("phone", "+442079460123", Contact::Text).await;
        at.user("disabled").with_hotp().await;
        at.edit_user("disabled", |user| user.enabled = Some(false)).await.done();
        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/people?status=ready").await;
        for count in ["Active (1)", "Not enrolled (2)", "No SMS or voice provider (1)"] {
            assert_says(&tab, count);
        }
        assert_eq!(rows(&tab), "desk");
        tab.open("/people/named/phone").await;
        assert_says(&tab, "No SMS or voice provider is configured for the user's phone number.");

        // No user changes, so the index must follow the providers by itself.
        at.carrier().await;
        tab.open("/people?status=ready").await;
        assert_says(&tab, "Active (2)");
        assert_says(&tab, "No SMS or voice provider (0)");
        assert_eq!(rows(&tab), "desk, phone");
    });
}

#[test]
fn all_wrong_passwords_are_counted_and_the_tries_after_the_lock() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let mut tab = console(&at, "helpdesk", &[]).await;
        for (name, limit, counted) in [("jo", "10", "10 times"), ("mo", "20", "11 times")] {
            at.set("lockout.password_failures", limit).await;
            at.user(name).with_password("horse").with_hotp().await;
            for guess in 0..11 {
                assert_eq!(vpn.login(name, &format!("guess {guess}")).await, Rejected);
            }
            tab.open(&format!("/people/named/{name}")).await;
            assert_says(&tab, &format!("Incorrect password: {counted}"));
            let is_locked =
                tab.page.text().contains("1 more attempt was denied during the lockout.");
            assert_eq!(is_locked, name == "jo");
        }
    });
}

#[test]
fn people_who_are_called_by_dots_are_opened_and_changed() {
    flow(async |at| {
        let mut tab = console(&at, "owner", &[]).await;
        for name in [".", ".."] {
            at.user(name).with_hotp().await;
            tab.open(&format!("/people?q={name}")).await;
            follow(&mut tab, name).await;
            follow(&mut tab, "Edit").await;
            press(&mut tab, "Save", &[("full_name", "Dot")]).await;
            follow(&mut tab, "Block").await;
            press(&mut tab, "Block", &[("reason", "a test")]).await;
            let user = at.view(name).await;
            assert_eq!((&*user.full_name, user.state), ("Dot", api::UserState::Blocked));
            follow(&mut tab, "Delete").await;
            press(&mut tab, "Delete user", &[]).await;
            assert_says(&tab, "Dot deleted.");
        }
    });
}

#[test]
fn groups_are_ticked_or_picked_and_a_new_one_is_no_twin() {
    flow(async |at| {
        staff(&at).await;
        let mut tab = console(&at, "owner", &[]).await;
        let groups = async || at.view("carl").await.groups.join(" ");
        for (typed, then) in [
            (("groups", "board"), "board"),
            (("new-group", "sales"), "Sales board"),
            (("new-group", "north"), "Sales board north"),
            (("full_name", "Carl"), "Sales board north"),
        ] {
            tab.open("/people/named/carl/edit").await;
            press(&mut tab, "Save", &[typed]).await;
            assert_eq!(groups().await, then);
        }
        let many: Vec<_> = (0..50).map(|number| format!("team{number}")).collect();
        at.edit_user("jm", |jm| jm.groups = Some(many)).await.done();
        tab.open("/people/named/carl/edit").await;
        press(&mut tab, "Search", &[("picker", "other-group"), ("other-group-search", "M49")])
            .await;
        assert!(tab.page.0.contains("team49") && !tab.page.0.contains("team1"), "{:?}", tab.page);
        press(&mut tab, "Save", &[("other-group", "team49")]).await;
        assert_eq!(groups().await, "Sales board north team49");
    });
}
