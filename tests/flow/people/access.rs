//! One user's access: the end date, exemptions, and the rule that applies at each application.

use watchword_api::{
    self as api, AccessRule, AccessVerdict, AccessView, ExemptionTarget, UserAccessQuery,
    UserExemptionQuery, UserExemptionSpec,
};

use super::{console, follow};
use crate::harness::{
    Accepted, Outcome as _, Rejected, Scene, assert_says, days, flow, press, text, texts,
};

async fn access(at: &Scene, user: &str, from: &str) -> AccessView {
    let query = UserAccessQuery { application: text("vpn"), from: text(from) };
    at.perform(api::ShowUserAccess { user: user.to_owned(), query }).await.done().remove(0).access
}

fn exempt(user: &str, until: &str) -> api::ExemptUser {
    let (until, reason) = (until.to_owned(), "service account".to_owned());
    let body = UserExemptionSpec { application: text("vpn"), policy: None, until, reason };
    api::ExemptUser { user: user.to_owned(), body }
}

async fn today(at: &Scene) -> String {
    at.perform(api::ShowCaller {}).await.done().today
}

#[test]
fn an_account_works_to_the_end_of_its_last_day_and_other_edits_keep_that_date() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let kim = at.user("kim").with_password("correct horse").with_hotp().await;
        let last_day = today(&at).await;
        at.edit_user("kim", |kim| kim.valid_until = text(&last_day)).await.done();
        let edited = at.edit_user("kim", |kim| kim.full_name = text("Kim Lee")).await.done();
        assert_eq!((edited.valid_until, edited.expired), (text(&last_day), false));
        assert_eq!(vpn.login("kim", &kim.both(0)).await, Accepted);

        at.pass(days(1)).await;
        assert_eq!(vpn.login("kim", &kim.both(1)).await, Rejected);
        assert_eq!(access(&at, "kim", "").await.rule, AccessRule::EndDatePassed);
        let mut tab = console(&at, "owner", &[]).await;
        tab.open("/people").await;
        assert_says(&tab, "Expired");
        tab.open("/people/named/kim").await;
        assert_says(&tab, &format!("Account expired at the end of {last_day}."));

        tab.open("/people/named/kim/edit").await;
        press(&mut tab, "Save", &[("valid_until", "")]).await;
        assert_eq!(at.view("kim").await.valid_until, None);
        assert_eq!(vpn.login("kim", &kim.both(2)).await, Accepted);
    });
}

#[test]
fn an_end_date_is_in_the_time_zone_of_the_organisation() {
    flow(async |at| {
        at.client("vpn").await;
        at.set("user.time_zone", "America/Chicago").await;
        at.user("kim").await;
        let kim = at.edit_user("kim", |kim| kim.valid_until = text("2001-01-31")).await.done();
        assert_eq!(kim.valid_until, text("2001-01-31"));
        assert_eq!(access(&at, "kim", "").await.until, text("2001-02-01T06:00:00Z"));
        let refusal = at.edit_user("kim", |kim| kim.valid_until = text("31.1.")).await.refused();
        assert!(refusal.contains("YYYY-MM-DD"), "{refusal}");
    });
}

#[test]
fn an_exemption_ends_with_its_day_and_lets_no_outsider_in() {
    flow(async |at| {
        at.user("scanner").with_password("correct horse").in_groups(&["vpn-users"]).await;
        at.user("guest").with_password("correct horse").await;
        let vpn = at.client_with("vpn", |it| it.allowed_groups = texts(&["vpn-users"])).await;
        let refusal = at.perform(exempt("scanner", "2001-01-31")).await.refused();
        assert!(refusal.contains("is in the past"), "{refusal}");
        let granted = at.perform(exempt("scanner", &today(&at).await)).await.done();
        assert_eq!(granted.warning(), None);
        assert_eq!(at.perform(exempt("guest", "never")).await.done().not_in_group_at, ["vpn"]);
        assert_eq!(vpn.login("scanner", "correct horse").await, Accepted);
        assert_eq!(vpn.login("guest", "correct horse").await, Rejected);
        let shown = access(&at, "scanner", "").await;
        assert_eq!((shown.rule, shown.until.is_some()), (AccessRule::UserExempt, true));

        at.pass(days(1)).await;
        assert_eq!(vpn.login("scanner", "correct horse").await, Rejected);
        let exempt_users = async || -> Vec<String> {
            let list = api::ListUserExemptions { query: UserExemptionQuery::default() };
            at.perform(list).await.done().into_iter().map(|one| one.username).collect()
        };
        assert_eq!(exempt_users().await, ["guest"]);
        let query = ExemptionTarget { application: text("vpn"), policy: None };
        at.perform(api::UnexemptUser { user: "guest".to_owned(), query }).await.done();
        assert!(exempt_users().await.is_empty());
    });
}

#[test]
fn the_console_exempts_a_user_in_one_step_and_never_for_ever_by_accident() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("scanner").with_password("correct horse").await;
        let mut tab = console(&at, "owner", &[]).await;
        let typed = [("target", "application:vpn"), ("reason", "ticket 4711"), ("until", "")];
        tab.open("/people/named/scanner/exempt").await;
        press(&mut tab, "Exempt user", &typed).await;
        assert_says(&tab, "Enter an end date");

        tab.open("/people/named/scanner/exempt").await;
        press(&mut tab, "Exempt user", &typed[..2]).await;
        assert_says(&tab, "User exemption, until");
        assert_says(&tab, "ticket 4711");
        assert_eq!(vpn.login("scanner", "correct horse").await, Accepted);
        press(&mut tab, "Remove", &[]).await;
        assert_says(&tab, "Exemption removed.");
        assert_eq!(vpn.login("scanner", "correct horse").await, Rejected);
    });
}

#[test]
fn a_help_desk_learns_which_rule_applies_but_not_the_networks() {
    flow(async |at| {
        at.user("ann").with_password("correct horse").with_hotp().in_groups(&["vpn-users"]).await;
        let kim = at.user("kim").with_password("correct horse").with_hotp().await;
        let vpn = at
            .client_with("vpn", |it| {
                it.allowed_groups = texts(&["vpn-users"]);
                it.denied_networks = texts(&["203.0.113.0/24"]);
            })
            .await;
        let usual = access(&at, "ann", "198.51.100.7").await;
        assert_eq!(
            (usual.verdict, usual.rule),
            (AccessVerdict::SecondFactor, AccessRule::AllUsers)
        );
        let denied = access(&at, "ann", "203.0.113.7").await;
        assert_eq!(
            (denied.rule, denied.network),
            (AccessRule::NetworkDenied, text("203.0.113.0/24"))
        );

        assert_eq!(vpn.login("kim", &kim.both(0)).await, Rejected);
        let mut tab = console(&at, "helpdesk", &[]).await;
        tab.open("/people/named/kim").await;
        assert_says(&tab, "Not in an allowed group: vpn-users");
        follow(&mut tab, "View details").await;
        assert_says(&tab, "Current rule");
        follow(&mut tab, "Check access").await;
        assert_says(&tab, "Not in an allowed group: vpn-users");

        tab.open("/people/named/ann/access?application=vpn&from=203.0.113.7").await;
        assert_says(&tab, "Denied network");
        assert!(!tab.page.text().contains("/24"), "{:?}", tab.page);
        tab.open("/people/named/ann/access?from=office").await;
        assert_says(&tab, "Invalid IP address");
    });
}
