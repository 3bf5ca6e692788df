//! The outage plan of a directory, on whole nodes.

use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_api::{self as api, AlertCode, AlertView};
use watchword_auth::AppAnswer;
use watchword_core::command::{
    AddDirectory, PutDirectory, SetOutagePlan, StartEmergency, StopEmergency,
};
use watchword_core::directory::{Bind, DirectoryKind, Ldap, Search};
use watchword_core::id::DirectoryId;
use watchword_core::login::attempt::Reason;
use watchword_core::outage::{OutagePlan, OutageStart};
use watchword_radius::packet::Code;

use crate::harness::{
    Accepted, LdapDirectory, LdapMood, Nas, Outcome as _, Question, Rejected, Scene, User,
    approval, flow, flow_of_three, ldap_password, minutes, text, texts,
};

/// Longer than the leader takes to start or end an emergency.
const NOTICED: Duration = Duration::from_secs(40);

/// Jo is on call, and Sam is not. The plan covers the VPN.
struct Company {
    at: Scene,
    directory: LdapDirectory,
    id: DirectoryId,
    vpn: Nas,
    jo: User,
    sam: User,
    /// The counter of Jo's token.
    counter: u64,
}

impl Company {
    async fn new(at: &Scene, start: OutageStart) -> Self {
        let directory = at.ldap_directory(1).await;
        at.groups(&["on-call"]).await;
        let jo = at.user("jo").with_hotp().in_groups(&["on-call"]).await;
        let sam = at.user("sam").with_hotp().await;
        let vpn = at.client_with("vpn", |policy| policy.first_factor = text("ad")).await;
        let id = at.look(|state| state.directory_by_name("ad").expect("added").0);
        let plan = at.look(|state| OutagePlan {
            groups: [state.group_by_name("on-call").expect("added").0].into(),
            clients: [state.client_by_name("vpn").expect("added").0].into(),
            start,
            hours: 1,
            password_days: 14,
        });
        at.carry_out(SetOutagePlan { directory: id, plan }).await;
        for node in at.nodes() {
            node.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Outages))))
                .await;
        }
        let mut company = Self { at: at.clone(), directory, id, vpn, jo, sam, counter: 0 };
        assert_eq!(company.sign_in(&ldap_password("jo")).await, Some(Accepted));
        assert!(company.serial().await.is_some());
        company
    }

    /// Signs Jo in with this password and the next passcode.
    async fn sign_in(&mut self, password: &str) -> Option<Code> {
        let typed = format!("{password},{}", self.jo.passcode(self.counter));
        let code = self.vpn.try_login("jo", &typed).await;
        self.counter += u64::from(code == Some(Accepted));
        code
    }

    /// The serial of Jo's stored password, once the node's background work is done.
    async fn serial(&self) -> Option<u32> {
        self.at.wait(Duration::from_secs(2)).await;
        self.at.look(|state| Some(state.stored_password(state.named("jo")?.0)?.serial))
    }

    async fn turn(&self, mood: LdapMood) {
        self.directory.set_mood(mood);
        self.at.wait(NOTICED).await;
    }

    fn is_in_emergency(&self) -> bool {
        self.at.look(|state| state.is_in_emergency(self.id, state.time()))
    }

    /// For each sign-in that the emergency filter finds, whether it was allowed.
    async fn marked(&self) -> Vec<bool> {
        let query = api::AttemptQuery { emergency: true, ..api::AttemptQuery::default() };
        let found = self.at.perform(api::ListAttempts { query }).await.done().items;
        found.iter().map(|attempt| attempt.accepted).collect()
    }

    /// Checks the reason and the mark of the latest sign-in.
    async fn assert_denied(&self, reason: Reason, is_marked: bool) {
        let last = self.at.attempts().await.pop().expect("a sign-in");
        assert_eq!((last.reason, last.emergency), (reason.to_string(), is_marked));
    }

    async fn drill(&self, credential: &str) -> api::TestReport {
        let credential = credential.to_owned();
        let username = "jo".to_owned();
        let body = api::TestLogin { username, credential, challenge: None, client: None };
        self.at.perform(api::RunOutageDrill { name: "ad".to_owned(), body }).await.done()
    }

    /// Adds the directory `other`, on the same server.
    async fn add_other_directory(&self) {
        let other = self.at.look(|state| state.directory(self.id).expect("added").kind.clone());
        let DirectoryKind::Ldap(ldap) = other else { panic!("another kind") };
        let search =
            Search { base: "dc=example".into(), filter: "(uid={user})".into(), account: None };
        let kind = DirectoryKind::Ldap(Ldap { bind: Bind::Search(search), ..ldap });
        let put = PutDirectory { id: DirectoryId([9; 16]), name: "other".into(), kind };
        self.at.carry_out(AddDirectory(put)).await;
    }

    async fn listed_jo(&self) -> api::OutageUser {
        let list = api::ListOutageUsers { name: "ad".to_owned(), query: Default::default() };
        self.at.perform(list).await.done().items.remove(0)
    }

    async fn alerts(&self) -> Vec<AlertView> {
        let mut alerts = self.at.perform(api::ListAlerts {}).await.done();
        alerts.retain(|alert| alert.code == Some(AlertCode::DirectoryEmergency));
        alerts
    }
}

#[test]
#[ignore = "slow"]
fn exactly_the_planned_users_get_in_while_no_node_reaches_the_directory() {
    flow_of_three(async |at| {
        let mut company = Company::new(&at, OutageStart::Automatic).await;
        let password = ldap_password("jo");
        let wifi = at.client_with("wifi", |policy| policy.first_factor = text("ad")).await;
        let sam = |counter| format!("{},{}", ldap_password("sam"), company.sam.passcode(counter));
        assert_eq!(company.vpn.login("sam", &sam(0)).await, Accepted);
        let sam = sam(1);

        company.directory.drop_packets(0);
        company.directory.drop_packets(1);
        at.wait(NOTICED).await;
        assert!(!company.is_in_emergency(), "one node still reaches it");
        company.directory.drop_packets(2);
        at.wait(NOTICED).await;
        assert!(company.alerts().await[0].is_critical());
        for node in 0..3 {
            company.vpn = company.vpn.at(node);
            assert_eq!(company.sign_in(&password).await, Some(Accepted));
        }
        assert_eq!(company.sign_in("a guess").await, Some(Rejected));
        assert_eq!(company.vpn.try_login("sam", &sam).await, None);
        let jo = format!("{password},{}", company.jo.passcode(company.counter));
        assert_eq!(wifi.try_login("jo", &jo).await, None);
        assert_eq!(company.marked().await, [true, true, true, false]);

        // Its answer counts at once, although the emergency has not ended yet.
        company.directory.set_password("jo", "a new password");
        (0..3).for_each(|node| company.directory.pass_packets(node));
        assert_eq!(company.sign_in(&password).await, Some(Rejected));
        assert_eq!(company.marked().await.len(), 4);
        assert_eq!(company.serial().await, None);
        at.wait(NOTICED).await;
        assert!(!company.is_in_emergency());
    });
}

#[test]
fn hash_follows_the_directory_and_an_unchanged_password_costs_no_entry() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Automatic).await;
        let first = company.serial().await;
        at.restart().await;
        for _ in 0..3 {
            assert_eq!(company.sign_in(&ldap_password("jo")).await, Some(Accepted));
        }
        assert_eq!(company.sign_in("a guess").await, Some(Rejected));
        assert_eq!(company.serial().await, first);

        company.directory.set_password("jo", "second password");
        assert_eq!(company.sign_in("second password").await, Some(Accepted));
        let second = company.serial().await;
        assert!(second.is_some() && second != first);

        // The node must compare the hash to know that this rejection is about it.
        at.restart().await;
        company.directory.set_password("jo", "third password");
        assert_eq!(company.sign_in("second password").await, Some(Rejected));
        assert_eq!(company.serial().await, None);

        assert_eq!(company.sign_in("third password").await, Some(Accepted));
        assert!(company.serial().await.is_some());
        at.edit_user("jo", |user| user.enabled = Some(false)).await.done();
        assert_eq!(company.serial().await, None);
    });
}

#[test]
fn leaver_who_has_tried_the_directory_gains_nothing_by_cutting_it_off() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Automatic).await;
        company.directory.know_only_listed();
        assert_eq!(company.sign_in(&ldap_password("jo")).await, Some(Rejected));
        company.turn(LdapMood::Down).await;
        assert!(company.is_in_emergency());
        assert_eq!(company.sign_in(&ldap_password("jo")).await, None);
    });
}

#[test]
fn stranger_deletes_no_hash_under_a_spelling_that_the_directory_does_not_know() {
    flow(async |at| {
        let company = Company::new(&at, OutageStart::Automatic).await;
        // To Watchword, all these names mean Jo.
        company.directory.set_password("jö", &ldap_password("jo"));
        company.directory.know_only_listed();
        let serial = company.serial().await;
        for name in ["jo", "JO", "jó"] {
            assert_eq!(company.vpn.try_login(name, "a guess,123456").await, Some(Rejected));
            assert_eq!(company.serial().await, serial, "{name}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn directory_that_answers_in_any_way_starts_no_emergency() {
    let slow = LdapMood::Slow(Duration::from_secs(20));
    for mood in [Some(LdapMood::Busy), Some(LdapMood::RejectsAccount), Some(slow), None] {
        flow(async move |at| {
            let mut company = Company::new(&at, OutageStart::Automatic).await;
            match mood {
                Some(mood) => company.directory.set_mood(mood),
                None => company.directory.intercept(0),
            }
            for _ in 0..2 {
                company.sign_in(&ldap_password("jo")).await;
                at.wait(NOTICED).await;
            }
            assert!(at.look(|state| state.emergency(company.id).is_none()), "{mood:?}");

            at.carry_out(StartEmergency { directory: company.id }).await;
            company.sign_in(&ldap_password("jo")).await;
            at.wait(NOTICED).await;
            assert!(!company.is_in_emergency(), "{mood:?}");
            assert!(at.attempts().await.iter().all(|attempt| !attempt.emergency), "{mood:?}");
        });
    }
}

#[test]
fn waivers_do_not_apply_and_wrong_passwords_lock() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Manual).await;
        let password = ldap_password("jo");
        let waive = |policy: &mut api::PolicyChange| {
            policy.trusted_networks = texts(&["10.0.0.0/8"]);
            policy.remember_seconds = Some(3_600);
        };
        at.edit_client("vpn", waive).await.done();
        assert_eq!(company.sign_in(&password).await, Some(Accepted));
        company.turn(LdapMood::Down).await;
        assert_eq!(company.sign_in(&password).await, None, "nobody has started it");
        at.carry_out(StartEmergency { directory: company.id }).await;
        at.bypass("jo", None).await.done();

        let asked = company.vpn.ask(&Question::login("jo", &password)).await;
        assert_eq!(asked.prompt(), "Enter your passcode: ");
        let answer = Question::login("jo", &company.jo.passcode(company.counter)).answering(&asked);
        assert_eq!(company.vpn.ask(&answer).await.code, Accepted);
        company.counter += 1;

        at.set("lockout.password_failures", "3").await;
        for guess in ["one", "two", "three"] {
            assert_eq!(company.sign_in(guess).await, Some(Rejected));
        }
        assert_eq!(company.sign_in(&password).await, Some(Rejected));
        assert_eq!(at.last_reason().await, Reason::PasswordLocked.to_string());
    });
}

#[test]
#[ignore = "slow"]
fn flapping_directory_pages_once_and_gets_no_more_hours() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Automatic).await;
        let password = ldap_password("jo");
        let server = at.mail_server().await;
        at.set("alert.mail", "ops@example.org").await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        for _ in 0..3 {
            company.turn(LdapMood::Down).await;
            assert_eq!(company.sign_in(&password).await, Some(Accepted));
            company.turn(LdapMood::Well).await;
            assert!(!company.is_in_emergency());
            at.pass(minutes(15)).await;
        }
        let title = AlertCode::DirectoryEmergency.title();
        assert_eq!(server.mails().iter().filter(|mail| mail.contains(title)).count(), 1);

        company.turn(LdapMood::Down).await;
        at.pass(minutes(15)).await;
        at.wait(NOTICED).await;
        assert_eq!(company.sign_in(&password).await, None);
        assert!(company.alerts().await[0].text.contains("expired"));

        company.turn(LdapMood::Well).await;
        at.pass(minutes(61)).await;
        assert!(company.alerts().await.is_empty());
    });
}

#[test]
fn push_notification_works_after_a_new_data_key_until_the_emergency_is_stopped() {
    flow(async |at| {
        let company = Company::new(&at, OutageStart::Manual).await;
        at.edit_client("vpn", |policy| policy.number_matching = Some(false)).await.done();
        let app = at.app("jo").await;
        at.rekey().await;
        company.directory.set_mood(LdapMood::Down);
        at.carry_out(StartEmergency { directory: company.id }).await;
        for code in [Accepted, Rejected] {
            let typed = format!("{},push", ldap_password("jo"));
            let sent = company.vpn.send(&Question::login("jo", &typed));
            let asked = app.wait_for(1).await;
            assert_eq!(asked.len(), 1);
            if code == Rejected {
                at.carry_out(StopEmergency { directory: company.id }).await;
            }
            let said = app.say(approval(None, "")).await;
            assert_eq!(company.vpn.receive(&sent).await.code, code, "{said:?}");
        }
    });
}

#[test]
fn directory_that_is_asked_first_and_is_down_too_keeps_nobody_out() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Automatic).await;
        company.add_other_directory().await;
        at.edit_client("vpn", |policy| policy.first_factor = text("other,ad")).await.done();
        company.turn(LdapMood::Down).await;
        assert_eq!(company.listed_jo().await.status, api::OutageUserStatus::Ready);
        assert_eq!(company.sign_in(&ldap_password("jo")).await, Some(Accepted));
        assert_eq!(company.sign_in("a guess").await, Some(Rejected));
    });
}

#[test]
fn nobody_is_ready_behind_a_directory_with_a_certificate_error() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Manual).await;
        let password = ldap_password("jo");
        company.add_other_directory().await;
        company.directory.intercept(0);
        at.edit_client("vpn", |policy| policy.first_factor = text("other,ad")).await.done();
        let reasons = company.listed_jo().await.reasons();
        assert!(reasons.starts_with("directory other is asked first"), "{reasons}");
        assert!(reasons.contains("certificate"), "{reasons}");
        let counts = at.perform(api::ShowOutageReadiness { name: "ad".to_owned() }).await.done();
        assert_eq!((counts.ready, counts.not_ready), (0, 1));
        assert!(
            company.drill(&password).await.detail.starts_with("directory other is asked first")
        );
        assert_eq!(company.sign_in(&password).await, None);

        at.edit_client("vpn", |policy| policy.first_factor = text("ad,other")).await.done();
        assert_eq!(company.listed_jo().await.status, api::OutageUserStatus::Ready);
    });
}

#[test]
fn each_denial_in_an_emergency_or_a_drill_is_marked() {
    flow(async |at| {
        let mut company = Company::new(&at, OutageStart::Manual).await;
        let password = ldap_password("jo");
        let wrong_passcode = format!("{password},000000");
        assert_eq!(company.sign_in("a guess").await, Some(Rejected));
        company.assert_denied(Reason::PasswordWrong, false).await;
        company.drill("another guess").await;
        company.assert_denied(Reason::PasswordWrong, true).await;
        company.drill(&wrong_passcode).await;
        company.assert_denied(Reason::PasscodeWrong, true).await;

        company.turn(LdapMood::Down).await;
        at.carry_out(StartEmergency { directory: company.id }).await;
        assert_eq!(company.sign_in(&password).await, Some(Accepted));
        // The second one is denied without a comparison.
        for _ in 0..2 {
            assert_eq!(company.sign_in("a guess").await, Some(Rejected));
            company.assert_denied(Reason::PasswordWrong, true).await;
        }
        assert_eq!(company.vpn.login("jo", &format!("{password},111111")).await, Rejected);
        company.assert_denied(Reason::PasscodeWrong, true).await;
        let asked = company.vpn.ask(&Question::login("jo", &password)).await;
        let answer = Question::login("jo", "222222").answering(&asked);
        assert_eq!(company.vpn.ask(&answer).await.code, Rejected);
        company.assert_denied(Reason::PasscodeWrong, true).await;
        assert_eq!(company.sign_in(&password).await, Some(Accepted));

        at.edit_client("vpn", |policy| policy.number_matching = Some(false)).await.done();
        let app = at.app("jo").await;
        let sent = company.vpn.send(&Question::login("jo", &format!("{password},push")));
        app.say(AppAnswer::Decline).await.done();
        assert_eq!(company.vpn.receive(&sent).await.code, Rejected);
        company.assert_denied(Reason::Declined, true).await;

        at.set("lockout.password_failures", "3").await;
        for guess in ["one", "two", "three", password.as_str()] {
            assert_eq!(company.sign_in(guess).await, Some(Rejected));
        }
        company.assert_denied(Reason::PasswordLocked, true).await;

        // Pat has no method, and Sam is outside the plan. Neither gets a response.
        at.user("pat").in_groups(&["on-call"]).await;
        for (name, is_marked) in [("pat", true), ("sam", false)] {
            assert_eq!(company.vpn.try_login(name, &ldap_password(name)).await, None);
            at.wait(minutes(2)).await;
            let last = at.attempts().await.pop().expect("a sign-in");
            assert_eq!((last.username.as_str(), last.emergency), (name, is_marked));
        }

        let marked = at.attempts().await.iter().filter(|it| it.emergency).count();
        assert_eq!(company.marked().await.len(), marked);
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/sign-ins?result=emergency").await;
        let rows = tab.page.all("tbody").pop().unwrap_or_default().all("tr");
        let is_marked =
            |row: &str| row.contains("directory emergency") || row.contains("outage drill");
        assert!(!rows.is_empty() && rows.iter().all(|row| is_marked(&row.text())));
    });
}
