//! A first method needs the password and an invitation, unless an administrator has opened enrolment.

use std::net::{IpAddr, Ipv4Addr};

use watchword_api::{self as api, EnrolmentSpec, InvitationSpec, PORTAL_PAGE, SignIn};
use watchword_auth::AppError;
use watchword_base::sender::Sender;
use watchword_core::command::EnableFeature;

use super::enrolment::{add_authenticator, follow, passcode, shown_key};
use super::*;
use crate::harness::{
    ORIGIN, Outcome as _, flow, flow_at_both_levels, flow_of_three, flow_of_three_at_level, minutes,
};

const REQUEST: &str = "Email me an invitation";
const NEEDS_INVITATION: &str = "You need an invitation";
const ASK_HELP_DESK: &str = "Ask your help desk for an invitation.";
const MAY_ENROL: &str = "Choose a method";

async fn newcomer(at: &Scene, name: &str) {
    at.set("app.url", ORIGIN).await;
    at.user(name).with_password(PASSWORD).await;
    at.edit_user(name, |it| it.mail = text(&format!("{name}@example.org"))).await.done();
}

async fn at_portal(at: &Scene, name: &str) -> WebTab {
    let mut tab = at.web_tab();
    tab.open(PORTAL_PAGE).await;
    tab.type_password(name, PASSWORD).await;
    tab
}

async fn invite(at: &Scene, name: &str, seconds: u64, mail: bool) -> String {
    let body = InvitationSpec { seconds, mail, replaces: None, choose_password: false };
    at.perform(api::InviteUser { user: name.to_owned(), body }).await.done().code
}

async fn activate_app(at: &Scene, code: &str) -> Result<(), AppError> {
    let (code, key) = (code.to_owned(), [&[4][..], &[7; 64]].concat());
    at.run(async move |node| node.logins.prompts.activate_app(&code, &key, "phone").await.map(drop))
        .await
}

fn code_in(mail: &str) -> String {
    let code = mail.split("invitation#").nth(1).and_then(|rest| rest.get(..19));
    code.unwrap_or_else(|| panic!("no link: {mail}")).to_owned()
}

fn portal_sign_in(name: &str) -> SignIn {
    let (username, password) = (name.to_owned(), text(PASSWORD));
    SignIn { username, password, portal: true, ..SignIn::default() }
}

async fn may_enrol(at: &Scene, session: &str) -> bool {
    let body = EnrolmentSpec { kind: "authenticator".to_owned(), ..EnrolmentSpec::default() };
    at.perform_as(session, api::BeginEnrolment { body }).await.is_ok()
}

#[test]
fn new_employee_enrols_during_web_sign_in_with_requested_invitation() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        newcomer(&at, "jo").await;
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        tab.press("Set it up now", &[]).await;
        tab.assert_says(NEEDS_INVITATION);
        tab.press(REQUEST, &[]).await;
        tab.assert_says("We have sent an invitation");
        assert_eq!(server.recipients(), ["jo@example.org"]);

        let code = code_in(&server.mails()[0]);
        assert!(matches!(activate_app(&at, &code).await, Err(AppError::PasswordNeeded)));
        tab.press("Enter your invitation code", &[]).await;
        tab.type_answer("AAAA-AAAA-AAAA-AAAA").await;
        tab.assert_says("That code is not right");
        tab.type_answer(&code).await;
        add_authenticator(&at, &mut tab).await;
        assert_eq!(at.view("jo").await.invited_until, None);
    });
}

#[test]
fn no_waiver_of_the_portal_lets_the_password_enrol() {
    flow(async |at| {
        newcomer(&at, "jo").await;
        let refused = at.perform(api::CreateSession { body: portal_sign_in("jo") }).await.done();
        assert_eq!(refused.secret, None);
        at_portal(&at, "jo").await.assert_says(ASK_HELP_DESK);

        at.bypass("jo", None).await.done();
        assert!(!may_enrol(&at, &at.sign_in(portal_sign_in("jo")).await).await);
        at.edit_client("portal", |it| it.trusted_networks = texts(&["192.0.2.0/24"])).await.done();
        assert!(!at_portal(&at, "jo").await.page.text().contains(MAY_ENROL));
        at.edit_client("portal", |it| it.second_factor = text("none")).await.done();
        assert!(!may_enrol(&at, &at.sign_in(portal_sign_in("jo")).await).await);
    });
}

#[test]
fn administrators_and_formerly_enrolled_users_cannot_request_an_invitation() {
    flow(async |at| {
        let server = at.mail_server().await;
        at.set("notify.changes_by_others", "0").await;
        with_token(&at, "sam").await;
        at.edit_user("sam", |it| it.mail = text("sam@example.org")).await.done();
        at.revoke_first_device("sam").await;
        newcomer(&at, "ann").await;
        assert!(!at_portal(&at, "sam").await.page.text().contains(REQUEST));

        // Her page is open already when she gets the role.
        let mut tab = at_portal(&at, "ann").await;
        let body = api::GrantView { role: "helpdesk".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
        tab.press(REQUEST, &[]).await;
        at_portal(&at, "ann").await.assert_says(ASK_HELP_DESK);
        assert!(server.mails().iter().all(|mail| !mail.contains("invitation#")));
    });
}

#[test]
fn request_needs_the_current_password() {
    flow(async |at| {
        let server = at.mail_server().await;
        newcomer(&at, "jo").await;
        let mut tab = at.web_tab();
        tab.open(PORTAL_PAGE).await;
        tab.type_password("jo", "wrong").await;
        tab.post(&format!("{PORTAL_PAGE}sign-in/request-invitation"), &[]).await;
        let mut tab = at_portal(&at, "jo").await;
        at.edit_user("jo", |it| it.password = text("battery staple")).await.done();
        tab.press(REQUEST, &[]).await;
        assert_eq!(at.view("jo").await.invited_until, None);
        assert!(server.mails().iter().all(|mail| !mail.contains("invitation#")));
    });
}

#[test]
fn requests_repeat_the_open_invitation_and_are_limited_at_all_nodes() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        newcomer(&at, "jo").await;
        let code = invite(&at, "jo", InvitationSpec::AS_SET, true).await;
        for emails in [2, 3, 4, 4] {
            for _ in 0..2 {
                at_portal(&at, "jo").await.press(REQUEST, &[]).await;
            }
            assert_eq!(server.mails().len(), emails);
            at.pass(minutes(3)).await;
        }
        assert!(server.mails().iter().all(|mail| code_in(mail) == code));

        newcomer(&at, "mo").await;
        invite(&at, "mo", 600, false).await;
        let page = at_portal(&at, "mo").await.page.text();
        assert!(page.contains("invitation code") && !page.contains(REQUEST), "{page}");
    });
}

#[test]
fn failed_email_is_not_reported_as_sent() {
    flow(async |at| {
        at.mail_server().await;
        newcomer(&at, "unknown").await;
        let mut tab = at_portal(&at, "unknown").await;
        tab.press(REQUEST, &[]).await;
        tab.assert_says("We could not send the email.");
    });
}

#[test]
fn enrolment_networks_open_the_portal_only_there_and_only_for_new_users() {
    flow(async |at| {
        newcomer(&at, "jo").await;
        with_token(&at, "sam").await;
        at.revoke_first_device("sam").await;
        let changes = [("enrolment.networks".to_owned(), text("10.0.0.0/8 office"))].into();
        let body = api::SettingsEdit { changes, if_revision: None };
        let edit = api::EditSettings { query: api::DryRun::default(), body };
        assert!(at.perform(edit).await.refused().contains("invalid IP address"));
        at.set("enrolment.networks", "2001:db8::/32, 192.0.2.0/25").await;

        let mut outside = at.web_tab();
        outside.sender = Sender::At(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 200)));
        outside.open(PORTAL_PAGE).await;
        outside.type_password("jo", PASSWORD).await;
        outside.assert_says(NEEDS_INVITATION);
        at_portal(&at, "sam").await.assert_says("you cannot sign in right now");
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        tab.press("Set it up now", &[]).await;
        tab.assert_says(MAY_ENROL);

        at.set("enrolment.networks", "192.0.2.200").await;
        tab.press("Continue", &[("kind", "authenticator")]).await;
        tab.assert_says(ASKS_PASSWORD);
        at.set("enrolment.networks", "192.0.2.80").await;
        let mut tab = at.web_tab();
        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        tab.press("Set it up now", &[]).await;
        add_authenticator(&at, &mut tab).await;
    });
}

#[test]
fn upgrade_closes_default_enrolment_and_keeps_a_chosen_period() {
    for (exempt, stays_open) in [(None, false), (Some("unenrolled:2999-01-31"), true)] {
        for is_edited in [false, true] {
            flow_of_three_at_level(5, async move |at| {
                newcomer(&at, "jo").await;
                if is_edited {
                    at.edit_client("portal", |it| it.number_matching = Some(false)).await.done();
                }
                if let Some(exempt) = exempt {
                    at.edit_client("portal", |it| it.exempt = text(exempt)).await.done();
                }
                let session = at.sign_in(portal_sign_in("jo")).await;
                assert!(may_enrol(&at, &session).await);
                at.propose(EnableFeature { level: 6 }).await;
                assert_eq!(may_enrol(&at, &session).await, stays_open);
                assert_eq!(at_portal(&at, "jo").await.page.text().contains(MAY_ENROL), stays_open);
            });
        }
    }
}

#[test]
fn invitation_code_alone_enrols_the_app_only_for_a_user_without_a_password() {
    flow_at_both_levels(async |at| {
        newcomer(&at, "jo").await;
        with_token(&at, "sam").await;
        for name in ["guest", "late"] {
            at.user(name).await;
        }
        let late = invite(&at, "late", 600, false).await;
        at.edit_user("late", |it| it.password = text(PASSWORD)).await.done();
        let (jo, sam) = (invite(&at, "jo", 600, false).await, invite(&at, "sam", 600, false).await);
        for code in [jo, sam, late] {
            let activated = activate_app(&at, &code).await;
            assert_eq!(matches!(activated, Err(AppError::PasswordNeeded)), at.is_upgraded());
        }
        activate_app(&at, &invite(&at, "guest", 600, false).await).await.expect("no password");
    });
}

#[test]
fn user_with_a_temporary_password_requests_an_invitation_and_then_changes_it() {
    flow(async |at| {
        let server = at.mail_server().await;
        newcomer(&at, "jo").await;
        let temporary = at.edit_user("jo", |it| {
            it.password = text(PASSWORD);
            it.password_temporary = Some(true);
        });
        temporary.await.done();
        let mut tab = at_portal(&at, "jo").await;
        tab.press(REQUEST, &[]).await;
        tab.press("Enter your invitation code", &[]).await;
        let mail = server.mails().into_iter().find(|mail| mail.contains("invitation#"));
        tab.type_answer(&code_in(&mail.expect("an invitation"))).await;
        let chosen = "battery staple";
        tab.press("Change password", &[("password", chosen), ("again", chosen)]).await;
        tab.assert_says(MAY_ENROL);
    });
}

#[test]
fn first_enrolment_may_take_most_of_an_hour_and_its_page_survives_back() {
    for (choosing, installing) in [(50, 5), (5, 50)] {
        flow(async move |at| {
            newcomer(&at, "jo").await;
            let code = invite(&at, "jo", 86_400, false).await;
            let mut tab = at_portal(&at, "jo").await;
            tab.type_answer(&code).await;
            at.pass(minutes(choosing)).await;
            tab.press("Continue", &[("kind", "authenticator")]).await;
            let key = shown_key(&tab);
            at.pass(minutes(installing)).await;
            tab.press("Verify", &[("answer", "000000")]).await;
            // Back loads the address again, without a form.
            reload(&mut tab).await;
            tab.assert_says("That code is not right");
            assert_eq!(shown_key(&tab), key);
            assert!(!tab.address.contains('?'), "{}", tab.address);
            tab.press("Verify", &[("answer", &passcode(&at, &key).await)]).await;
            tab.assert_says("Your new sign-in method is ready to use.");
            assert_eq!(tab.cookie("watchword-setup"), None);
        });
    }
}

#[test]
fn expired_first_enrolment_starts_again_with_the_same_invitation() {
    flow(async |at| {
        newcomer(&at, "jo").await;
        let code = invite(&at, "jo", 86_400, false).await;
        let mut tab = at_portal(&at, "jo").await;
        tab.type_answer(&code).await;
        tab.press("Continue", &[("kind", "authenticator")]).await;
        at.pass(minutes(61)).await;
        tab.press("Verify", &[("answer", "000000")]).await;
        tab.assert_says("Sign in again.");
        tab.type_password("jo", PASSWORD).await;
        tab.type_answer(&code).await;
        tab.assert_says(MAY_ENROL);
    });
}

#[test]
fn guest_gets_from_the_app_and_from_each_sign_in_page_to_her_password() {
    flow(async |at| {
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        at.user("gia").await;
        let body =
            InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: true };
        let code = at.perform(api::InviteUser { user: "gia".to_owned(), body }).await.done().code;
        assert!(matches!(activate_app(&at, &code).await, Err(AppError::PasswordNeeded)));
        for start in [PORTAL_PAGE.to_owned(), wiki.link()] {
            let mut tab = at.web_tab();
            tab.open(&start).await;
            tab.type_password("gia", &code).await;
            follow(&mut tab, "No password yet? Use your invitation").await;
            tab.press("Continue", &[("code", &code)]).await;
            tab.assert_says("Choose a password");
        }
    });
}
