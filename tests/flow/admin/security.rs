//! The security check: its lines, their figures and authors, its recommendations, and who sees what.

use watchword_api::{
    self as api, MfaException, MfaExceptionKind as Kind, Proportion, Provenance, Remedy,
    SecurityCheckCode as Code, SecurityReport, UserExemptionSpec,
};

use crate::harness::{
    Accepted, Outcome as _, Pages, Scene, assert_says, days, flow, minutes, text, texts,
};
use crate::people::campaign;

pub(super) async fn check(at: &Scene) -> SecurityReport {
    at.perform(api::CheckSecurity {}).await.done()
}

#[track_caller]
fn line<'a>(report: &'a SecurityReport, kind: Kind, scope: &str) -> &'a MfaException {
    let found = report.exceptions.iter().find(|it| it.kind == kind && it.scope() == scope);
    found.unwrap_or_else(|| panic!("no {kind} at {scope}: {:?}", report.exceptions))
}

fn remedy(report: &SecurityReport, code: Code) -> Option<&Remedy> {
    report.recommendations.iter().find(|it| it.code == code)?.advice.remedy.as_ref()
}

/// A VPN with three exceptions, and four sign-ins of which one has used MFA.
async fn company(at: &Scene) {
    at.user("kiosk").with_password("correct horse").in_groups(&["kiosks"]).await;
    at.user("scanner").with_password("correct horse").await;
    let kim = at.user("kim").with_password("correct horse").with_hotp().await;
    let vpn = at.client_with("vpn", |it| it.second_factor_of = texts(&["kiosks: none"])).await;
    at.edit_client("vpn", |it| it.trusted_networks = texts(&["100.0.0.0/8"])).await.done();
    let (until, reason) = ("never".to_owned(), "service account".to_owned());
    let body = UserExemptionSpec { application: text("vpn"), policy: None, until, reason };
    at.perform(api::ExemptUser { user: "scanner".to_owned(), body }).await.done();
    assert_eq!(vpn.login("kim", &kim.both(0)).await, Accepted);
    at.bypass("kim", None).await.done();
    for name in ["kiosk", "scanner", "kim"] {
        assert_eq!(vpn.login(name, "correct horse").await, Accepted);
    }
}

#[test]
fn invitations_of_a_campaign_have_its_author() {
    flow(async |at| {
        at.begin_time_lapse().await;
        at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        at.user("jo").with_password("correct horse").in_groups(&["sales"]).await;
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        campaign::add(&at, campaign::enrolment(&at, "sales", 240).await).await;
        at.run_timers(minutes(6)).await;
        let report = check(&at).await;
        assert_eq!(line(&report, Kind::Invitations, "portal").provenance, Provenance::Recorded);
    });
}

#[test]
#[ignore = "slow"]
fn each_exception_has_its_users_its_uses_and_its_author() {
    flow(async |at| {
        company(&at).await;
        at.bypass("kiosk", None).await.done();
        let report = check(&at).await;
        assert!(report.is_complete && !report.is_limited);
        assert_eq!(report.mfa_sign_ins, Some(Proportion { count: 1, total: 4 }));
        assert_eq!(report.passkey_users, Some(Proportion { count: 0, total: 3 }));
        assert_eq!(report.ended_exception_uses, Some(1), "Kim's bypass is used up");
        let facts = |kind, scope: &str| {
            let line = line(&report, kind, scope);
            (line.users, line.uses, line.provenance, line.expires.is_some())
        };
        let recorded = Provenance::Recorded;
        assert_eq!(facts(Kind::GroupOverride, "vpn"), (Some(1), Some(1), recorded, false));
        assert_eq!(facts(Kind::TrustedNetwork, "vpn"), (Some(3), Some(0), recorded, false));
        assert_eq!(facts(Kind::ExemptUser, "vpn"), (Some(1), Some(1), recorded, false));
        assert_eq!(facts(Kind::Bypass, "All"), (Some(1), Some(0), recorded, true));
        assert_eq!(report.exceptions.len(), 4);
        assert!(!report.passed.contains(&Code::UnusedExceptions), "the log is too short to tell");
        assert_eq!(remedy(&report, Code::UnusedExceptions), None);

        // A later edit of the list is not the origin of what it had before.
        let set_at = line(&report, Kind::TrustedNetwork, "vpn").set_at.clone();
        at.pass(days(31)).await;
        let networks = texts(&["203.0.113.0/24", "100.0.0.0/8"]);
        at.edit_client("vpn", |it| it.trusted_networks = networks).await.done();
        let report = check(&at).await;
        let wide = line(&report, Kind::TrustedNetwork, "vpn");
        assert_eq!((&wide.subject, &wide.set_at), (&text("100.0.0.0/8"), &set_at));
        assert_eq!(report.mfa_sign_ins, Some(Proportion::default()));
        let review = Remedy::ReviewApplication { application: "vpn".to_owned() };
        for code in [Code::UnusedExceptions, Code::PermanentExceptions, Code::WideTrustedNetwork] {
            assert_eq!(remedy(&report, code), Some(&review), "{code}");
        }

        at.set("history.days", "1").await;
        at.set("audit.days", "0").await;
        at.pass(days(8)).await;
        let report = check(&at).await;
        assert_eq!(line(&report, Kind::GroupOverride, "vpn").author(), "Older than the audit log");
    });
}

#[test]
fn a_recommendation_passes_after_its_remedy() {
    flow(async |at| {
        at.set("lockout.password_failures", "0").await;
        let report = check(&at).await;
        assert_eq!(report.recommendations[0].code, Code::NoPasswordLockout);
        let lockout = Remedy::apply_settings([("lockout.password_failures", 10)]);
        assert_eq!(remedy(&report, Code::NoPasswordLockout), Some(&lockout));
        let verify = Remedy::apply_settings([("recovery.verify_caller", 1)]);
        assert_eq!(remedy(&report, Code::CallerUnverified), Some(&verify));

        at.set("lockout.password_failures", "10").await;
        assert!(check(&at).await.passed.contains(&Code::NoPasswordLockout));
    });
}

#[test]
fn inactive_users_are_named_until_they_are_disabled() {
    flow(async |at| {
        at.begin_time_lapse().await;
        at.user("idle").await;
        assert!(check(&at).await.passed.contains(&Code::InactiveUsers));
        at.skip(days(91)).await;
        at.user("new").await;
        let report = check(&at).await;
        let found = report.recommendations.iter().find(|it| it.code == Code::InactiveUsers);
        assert!(found.expect("a finding").finding.ends_with("90 days: idle"));
        at.set("user.inactive_days", "89").await;
        assert!(check(&at).await.passed.contains(&Code::InactiveUsers));
    });
}

#[test]
fn exposed_secrets_are_counted_and_listed_until_they_are_gone() {
    flow(async |at| {
        at.client("vpn").await;
        at.user("jo").with_hotp().await;
        assert!(check(&at).await.passed.contains(&Code::ExposedSecrets));
        at.propose(watchword_core::command::NoteExposure).await;
        at.rekey().await;

        let listed = at.perform(api::ListExposedSecrets {}).await.done();
        let is_listed =
            |kind, holder: &str| listed.iter().any(|it| it.kind == kind && it.holder == holder);
        assert!(is_listed(api::ExposedSecretKind::ApplicationSecret, "vpn"), "{listed:?}");
        assert!(is_listed(api::ExposedSecretKind::TokenKey, "jo"), "{listed:?}");
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/security").await;
        assert_says(&tab, &format!("Secrets from before a host was compromised: {}", listed.len()));

        let user = at.look(|state| state.named("jo").expect("jo").0);
        at.propose(watchword_core::command::DeleteUser { user }).await;
        tab.open("/security/exposed").await;
        assert_says(&tab, "Application secret vpn");
        assert!(!tab.page.text().contains("Token key"));
    });
}

#[test]
fn the_console_shows_the_check_and_exports_it_without_formulas() {
    flow(async |at| {
        company(&at).await;
        at.client_with("=wiki", |it| it.second_factor = text("none")).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/security").await;
        assert_says(&tab, "40 % of sign-ins used MFA in 30 days");
        assert_says(&tab, "Trusted network 100.0.0.0/8 vpn 4 users");
        assert_says(&tab, "Administrators with a phishable method: ann");
        assert_says(&tab, "checks passed");

        // The file is in UTF-16, and its text is ASCII.
        let file = tab.ask(&tab.to("/security/export", None)).await.text.replace('\0', "");
        assert!(file.contains("exception\tpassword_only\tPassword only\t'=wiki\t"), "{file}");
        assert!(file.contains("high\twide_trusted_network\t"), "{file}");

        tab.open("/applications").await;
        assert_says(&tab, "Exceptions: Group override, Trusted network, User exemption");
    });
}

#[test]
fn a_role_for_one_group_learns_nothing_about_other_users() {
    flow(async |at| {
        company(&at).await;
        let ann = at.user("ann").with_password("horse").with_hotp().await;
        let (name, permissions) = ("apps".to_owned(), vec!["clients.see".to_owned()]);
        at.perform(api::PutRole { body: api::RoleSpec { name, permissions } }).await.done();
        for (role, groups) in [("helpdesk", vec!["kiosks".to_owned()]), ("apps", Vec::new())] {
            let body = api::GrantView { role: role.to_owned(), groups };
            at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
        }
        let mut tab = at.tab(Pages::Console);
        tab.go(tab.to("/sign-in", text("username=ann&password=horse"))).await;
        tab.go(tab.to("/sign-in/next", Some(format!("answer={}", ann.passcode(0))))).await;
        tab.open("/security").await;
        assert_says(&tab, SecurityReport::LIMITED);
        assert_says(&tab, "Group override kiosks vpn 1 user 1");
        assert_says(&tab, "Trusted network 100.0.0.0/8 vpn 1 user 0");
        let page = tab.page.text();
        assert!(!page.contains("scanner") && !page.contains("idle timeout"), "{page}");
    });
}
