//! Reports for any period.

use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_api::{self as api, EvidenceQuery, PeriodQuery, PeriodReport, SignInCount};
use watchword_base::clock;
use watchword_core::time::Timestamp;

use super::{office, session};
use crate::harness::{Accepted, Outcome as _, Scene, days, flow, minutes, text};

async fn report(at: &Scene, period: &str) -> PeriodReport {
    let query = PeriodQuery { period: text(period), ..PeriodQuery::default() };
    at.perform(api::ShowPeriodReport { query }).await.done()
}

fn count(allowed: u64, denied: u64, users: u64) -> Option<SignInCount> {
    Some(SignInCount { allowed, without_mfa: 0, denied, users: Some(users) })
}

fn today() -> String {
    clock::rfc3339(clock::now())[..10].to_owned()
}

#[test]
fn totals_outlive_the_sign_in_log() {
    flow(async |at| {
        at.begin_time_lapse().await;
        at.set("history.days", "1").await;
        let (vpn, jo) = office(&at).await;
        let first_day = today();
        vpn.login("jo", "wrong,000000").await;
        assert_eq!(report(&at, "today").await.sign_ins, count(1, 1, 1), "before they are counted");
        at.count_totals().await;
        at.skip(days(9)).await;
        assert_eq!(at.attempts().await.len(), 0);
        at.restart().await;

        assert_eq!(report(&at, &first_day).await.sign_ins, count(1, 1, 1));
        let last_use = at.view("jo").await.devices[0].last_used.clone();
        assert!(last_use.is_some_and(|time| time.starts_with(&first_day)));
        assert!(at.view("jo").await.last_sign_in.is_some_and(|time| time.starts_with(&first_day)));
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Accepted);
        assert_eq!(report(&at, "30d").await.sign_ins, count(2, 1, 1));
        assert_eq!(report(&at, "2d").await.sign_ins, count(1, 0, 1));
    });
}

#[test]
fn sign_ins_that_are_counted_after_their_retention_are_not_reported_as_missing() {
    flow(async |at| {
        office(&at).await;
        at.pass(days(100)).await;
        assert_eq!(report(&at, "99d").await.missing.len(), 0);
    });
}

#[test]
fn coverage_leaves_out_expired_and_inactive_accounts() {
    flow(async |at| {
        at.user("idle").await;
        at.user("contractor").await;
        at.edit_user("contractor", |it| it.valid_until = Some(today())).await.done();
        let users = async || report(&at, "today").await.coverage.map(|it| it.users());
        assert_eq!(users().await, Some(2));
        at.pass(days(40)).await;
        assert_eq!(users().await, Some(1));
        at.set("user.inactive_days", "30").await;
        assert_eq!(users().await, Some(0));
    });
}

#[test]
fn period_before_the_data_is_missing_not_zero() {
    flow(async |at| {
        office(&at).await;
        assert_eq!(report(&at, "2020-Q1").await.sign_ins, None);
        let week = report(&at, "7d").await;
        let known: Vec<_> = week.days.iter().map(|day| day.sign_ins.is_some()).collect();
        assert_eq!(known, [false, false, false, false, false, false, true]);
        assert_eq!(week.missing.len(), 1);

        let mut tab = at.console("ann", "auditor", &[]).await;
        for page in ["/reports/usage?period=2020-Q1", "/audit?since=2020-01-01&until=2020-03-31"] {
            tab.open(page).await;
            assert!(tab.page.text().contains("no data"), "{}", tab.page.text());
        }
    });
}

#[test]
#[ignore = "slow"]
fn days_follow_the_time_zone_across_daylight_saving_time() {
    flow(async |at| {
        at.set("user.time_zone", "Europe/Berlin").await;
        let (vpn, jo) = office(&at).await;
        // 2027-03-27T23:00:00Z, the start of a day with 23 hours.
        let midnight = Timestamp(1_806_188_400_000);
        at.pass(Duration::from_millis(midnight.ms_since(clock::now())) - minutes(10)).await;
        for (counter, pause) in (1..).zip([0, 20, 22 * 60 + 40, 20]) {
            at.pass(minutes(pause)).await;
            assert_eq!(vpn.login("jo", &jo.both(counter)).await, Accepted);
        }
        let days = report(&at, "2027-03-27..2027-03-29").await.days;
        let counts: Vec<_> = days.iter().map(|day| day.sign_ins).collect();
        assert_eq!(counts, [count(1, 0, 1), count(2, 0, 1), count(1, 0, 1)]);
    });
}

#[test]
fn evidence_names_former_administrators_and_is_safe_to_open() {
    flow(async |at| {
        office(&at).await;
        session(&at, "desk", "helpdesk").await;
        let body = api::BypassSpec { reason: "=1+1 <b>lost</b>".to_owned(), seconds: None };
        at.perform(api::BypassUser { user: "jo".to_owned(), body }).await.done();
        let query = api::RoleFilter::default();
        at.perform(api::RemoveAdministrator { user: "desk".to_owned(), query }).await.done();
        let day = today();
        at.pass(days(2)).await;

        let evidence = async |period: &str| {
            at.perform(api::ShowEvidence { query: EvidenceQuery { period: text(period) } })
                .await
                .done()
        };
        let then = evidence(&day).await;
        let desk = &then.administrators[0];
        assert_eq!((&*desk.name, &*desk.detail, desk.until.is_some()), ("desk", "helpdesk", true));
        assert_eq!(then.bypasses.len(), 1);
        let now = evidence("today").await;
        assert_eq!((now.administrators.len(), now.bypasses.len()), (0, 0));

        let mut tab = at.console("ann", "auditor", &[]).await;
        tab.open(&format!("/reports/evidence?period={day}")).await;
        assert!(tab.page.text().contains("lost") && !tab.page.0.contains("<b>lost"));
        tab.open(&format!("/reports/evidence?period={day}&csv=yes")).await;
        assert!(tab.page.0.replace('\0', "").contains("'=1+1"), "{}", tab.page.0);
    });
}

#[test]
#[ignore = "slow"]
fn monthly_report_is_emailed_once() {
    flow(async |at| {
        let server = at.mail_server().await;
        office(&at).await;
        at.set("report.mail", "board@example.org").await;
        let start = async || {
            at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Reports)))).await;
            at.wait(minutes(3)).await;
        };
        start().await;
        assert_eq!(server.mails(), [""; 0], "last month has no data");
        at.pass(days(31)).await;
        at.wait(minutes(2)).await;
        at.restart().await;
        start().await;
        assert_eq!(server.recipients(), ["board@example.org"]);
        assert!(server.mails()[0].contains("- Allowed with MFA: 1"), "{:?}", server.mails());
    });
}
