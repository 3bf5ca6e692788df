//! What administrators see and do in the console: before a cut, on both sides of it, and afterwards.

use std::time::Duration;

use watchword_api as api;

use super::{
    Branch, allow, flow_with_branch, flow_with_deputy, flow_with_neighbour, quick_login, seconds,
    until_alone, until_leased,
};
use crate::harness::{Accepted, Browser, Html, Loaded, Outcome as _, Pages, Scene, minutes};
use crate::harness::{Rejected, assert_says, press};

/// Adds an administrator, who signs in to the console of this node.
async fn console_at(at: &Scene, name: &str, role: &str) -> Browser {
    let user = at.user(name).with_password("horse").with_hotp().await;
    let body = api::GrantView { role: role.to_owned(), groups: Vec::new() };
    at.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
    let mut console = at.browser(Pages::Console);
    console.sign_in(name, "horse", &user.passcode(0)).await;
    console
}

/// Asserts that the page says each of these once, and advises no command. Returns its text.
#[track_caller]
fn assert_once(page: Loaded, all: &[&str]) -> String {
    let text = Html(page.text).text();
    for words in all {
        assert_eq!(text.matches(words).count(), 1, "{words:?} in: {text}");
    }
    assert!(!text.contains("watchword site"), "a command: {text}");
    text
}

async fn terms(it: &Branch) -> Option<api::TermsView> {
    it.head.perform(api::ShowLeases {}).await.done().leases.pop()?.terms
}

#[test]
#[ignore = "slow"]
fn one_form_lets_a_site_go_on_alone_and_another_ends_that() {
    flow_with_branch(async |it| {
        let mut tab = it.head.console("ann", "owner", &[]).await;
        it.head.user("bo").in_groups(&["lisbon"]).await;
        tab.open("/nodes/alone").await;
        assert_says(&tab, "This site can maintain quorum independently");
        tab.open("/nodes/alone/allow?site=Lisbon").await;
        for words in
            api::ALONE_PRICE.into_iter().chain(["Applies to 3 users.", "No groups are selected"])
        {
            assert_says(&tab, words);
        }

        // A script sends the form like this after each choice.
        let groups = [("scope", "groups"), ("groups", "lisbon"), ("picker", "post-review")];
        press(&mut tab, "Enable offline mode", &groups).await;
        assert_says(&tab, "Applies to 1 user.");
        press(&mut tab, "Enable offline mode", &[("hours", "12"), ("served", "some")]).await;
        assert_says(&tab, "Select at least one application");
        press(&mut tab, "Enable offline mode", &[("hours", "169"), ("clients", "vpn")]).await;
        assert_says(&tab, "between 1 and 168 hours");
        assert_eq!(terms(&it).await, None);
        press(&mut tab, "Enable offline mode", &[("hours", "12")]).await;
        assert_says(&tab, "Offline mode enabled for Lisbon");
        let (clients, groups) = (vec!["vpn".to_owned()], vec!["lisbon".to_owned()]);
        let given = api::TermsView { hours: 12, clients, groups };
        assert_eq!(terms(&it).await.as_ref(), Some(&given));

        until_leased(&it.deputy).await;
        tab.open("/nodes").await;
        assert_says(&tab, "Available in offline mode");
        tab.open("/nodes/alone/allow?site=Lisbon").await;
        press(&mut tab, "Save", &[("hours", "2")]).await;
        assert_eq!(terms(&it).await, Some(api::TermsView { hours: 2, ..given }));
        tab.open("/nodes/alone/forbid?site=Lisbon").await;
        press(&mut tab, "Disable offline mode", &[]).await;
        assert_eq!(tab.page.news(), ["Offline mode disabled for Lisbon."]);
        assert_eq!(terms(&it).await, None);
        tab.open("/audit").await;
        assert_says(&tab, "ann enabled offline mode for the site Lisbon.");
        for words in [
            "Deputy node: 3.",
            "Duration in hours: 12.",
            "Applications: “vpn”.",
            "Groups: “lisbon”.",
        ] {
            assert_says(&tab, words);
        }
    });
}

#[test]
#[ignore = "slow"]
fn both_sides_say_that_the_site_is_alone_and_its_sign_ins_are_marked_afterwards() {
    flow_with_deputy(async |it| {
        let mut head = console_at(&it.head, "ann", "owner").await;
        let mut branch = console_at(&it.deputy, "bo", "owner").await;
        let mut help_desk = console_at(&it.deputy, "cy", "helpdesk").await;
        let informed = head.send("/people/named/alice/help", "act=sign-out").await;
        assert!(!assert_once(informed, &["was signed out"]).contains("has not replicated"));

        it.cut().await;
        let alone = [
            "This node is disconnected.",
            "Lisbon has been in offline mode since 20",
            "cluster until 20",
        ];
        for path in ["/", "/nodes", "/nodes/alone", "/people/named/alice", "/settings"] {
            let text = assert_once(branch.open(path).await, &alone);
            for untrue in
                ["cannot sign in through this node", "cannot process sign-ins", "Disable Lisbon"]
            {
                assert!(!text.contains(untrue), "{path}: {text}");
            }
        }
        assert_once(help_desk.open("/people").await, &alone);
        let away =
            ["Lisbon may be in offline mode", "has not responded since 20", "sign-ins until 20"];
        for path in ["/", "/alerts", "/nodes", "/nodes/alone"] {
            assert_once(head.open(path).await, &away);
        }

        let unaware = "This change has not replicated to Lisbon yet";
        let blocked = head.send("/people/named/alice/block", "reason=gone").await;
        assert_once(blocked, &["User blocked.", unaware]);
        assert!(!head.open("/people/named/alice").await.text.contains(unaware));
        let disabled = head.send("/people/bulk", "act=disable&scope=selected&name=alice").await;
        assert_once(disabled, &[unaware]);

        assert_eq!(it.branch_vpn.login("alice", &it.alice.both(it.odd().await)).await, Accepted);
        assert_eq!(it.branch_vpn.login("alice", "wrong123456").await, Rejected);
        it.heal().await;
        let objection = "offline at Lisbon; conflict: User";
        for path in ["/people/named/alice", "/sign-ins", "/sign-ins?result=alone"] {
            let text = assert_once(head.open(path).await, &[objection]);
            assert_eq!(text.matches("offline at Lisbon").count(), 2, "{path}: {text}");
        }
        let overview = head.open("/").await;
        assert!(overview.text.contains("sign-ins?result=objected"), "{overview:?}");
        assert_once(overview, &["the cluster would have denied"]);
        let report = head.open("/sign-ins?result=objected&hours=all").await;
        let query = api::AttemptQuery { objected: true, ..Default::default() };
        let login = it.head.perform(api::ListAttempts { query }).await.done().items.remove(0);
        let mark = login.alone.expect("the mark");
        assert!(report.text.contains(&login.time) && login.time < mark.handed_in, "{report:?}");
        assert_once(report, &["offline at Lisbon", objection]);

        // The file is in UTF-16, and its text is ASCII.
        let file =
            head.open("/sign-ins/export?result=alone&hours=all").await.text.replace('\0', "");
        let rows: Vec<Vec<_>> =
            file.lines().map(|row| row.split('\t').skip(6).take(4).collect()).collect();
        let why = mark.objection.expect("an objection");
        assert_eq!(
            rows,
            [
                ["alone_at", "objection", "reason_code", "reason_label"],
                ["Lisbon", why.as_str(), "passcode", "Passcode"],
                ["Lisbon", "", "wrong_password", "Incorrect password"]
            ]
        );
    });
}

#[test]
#[ignore = "slow"]
fn the_lease_of_a_removed_deputy_is_reclaimed() {
    flow_with_deputy(async |it| {
        let mut head = console_at(&it.head, "ann", "owner").await;
        assert!(!head.open("/nodes/alone").await.text.contains("nodes/alone/reclaim"));
        it.deputy.kill().await;
        it.head.wait(Duration::from_secs(5)).await;
        let removed = head.send("/nodes/remove?node=3", "").await;
        assert_once(removed, &["was removed but can process", "reclaim its lease"]);
        assert!(head.open("/nodes/alone").await.text.contains("nodes/alone/reclaim"));
        assert_once(head.open("/nodes/alone/reclaim").await, &["a passcode could be used twice"]);
        let text = assert_once(head.send("/nodes/alone/reclaim", "").await, &["Leases reclaimed"]);
        assert!(
            !text.contains("Reclaim leases") && !text.contains("may be in offline mode"),
            "{text}"
        );
    });
}

#[test]
#[ignore = "slow"]
fn the_pages_say_that_a_site_is_probably_alone_is_silent_or_has_lost_its_lease() {
    flow_with_neighbour(async |it| {
        let neighbour = it.head.node(3);
        let mut at_deputy = console_at(&it.deputy, "bo", "owner").await;
        let mut at_neighbour = console_at(&neighbour, "cy", "owner").await;
        allow(&it.head, &it.deputy, crate::alone::terms(&[])).await;
        it.deputy.cut_off();
        neighbour.cut_off();
        neighbour.keep_link_to(&it.deputy);
        until_alone(&it.deputy).await;
        it.head.wait(seconds(10)).await;
        let page = at_neighbour.open("/nodes").await;
        assert_once(page, &["Lisbon appears to have been in offline mode since 20"]);

        it.deputy.journal().set_full(true);
        assert_eq!(quick_login(&it.branch_vpn, "alice", "wrong,000000").await, None);
        let silent = ["Offline mode is unavailable at Lisbon", "cannot write its offline journal"];
        let text = assert_once(at_deputy.open("/nodes/alone").await, &silent);
        assert!(text.contains("Deputy node: node 3 Unavailable"), "{text}");

        it.head.pass(minutes(61)).await;
        let mut at_head = console_at(&it.head, "ann", "owner").await;
        let lapsed = ["Offline mode is unavailable at Lisbon", "(node 3) expired at 20"];
        let text = assert_once(at_head.open("/nodes/alone").await, &lapsed);
        assert!(text.contains("Deputy node: node 3 Lease expired"), "{text}");
    });
}
