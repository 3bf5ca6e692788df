//! Moving user by user: the logins of people without a method go to the old MFA server.

use std::cell::RefCell;
use std::rc::Rc;

use watchword_api::{self as api, DeviceKind, DeviceSpec, MoveQuery, MoveStatus, PolicyChange};
use watchword_radius::attribute::AttributeType;
use watchword_sim::peer::directory::CORP;

use crate::harness::chap::{question, response};
use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Pages, Question, Rejected, Scene, Tab, User, assert_says,
    flow, flow_of_three, minutes, press, text, texts,
};

/// What the old server takes from anybody at once.
const BOTH: &str = "horse,999999";

/// The names about which the old server was asked.
type Heard = Rc<RefCell<Vec<String>>>;

fn pass_on(policy: &mut PolicyChange) {
    (policy.old_server, policy.old_server_until) = (text(CORP), text("2999-01-01"));
}

/// A gateway with an old server. Alice has moved, and Bob has not.
async fn moving(at: &Scene) -> (Nas, User, Heard) {
    let heard = Heard::default();
    let log = heard.clone();
    let old_server = at.directory(move |name, typed| {
        log.borrow_mut().push(name.to_owned());
        let said = |kind, value: &str| (kind, value.as_bytes().to_vec());
        match typed {
            "horse" => Some(vec![
                said(AttributeType::STATE, "asked"),
                said(AttributeType::REPLY_MESSAGE, "Your old passcode?"),
            ]),
            // MS-CHAPv2 has no password.
            BOTH | "999999" | "" => Some(vec![said(AttributeType::FILTER_ID, "old")]),
            "as alice" => Some(vec![said(AttributeType::USER_NAME, "alice")]),
            _ => None,
        }
    });
    old_server.await;
    let vpn = at.client_with("vpn", pass_on).await;
    at.user("bob").with_password("horse").in_groups(&["sales"]).await;
    (vpn, at.user("alice").with_password("horse").with_hotp().await, heard)
}

async fn give_token(at: &Scene, user: &str) {
    let body = DeviceSpec::new(DeviceKind::Hotp);
    at.perform(api::AddToken { user: user.to_owned(), body }).await.done();
}

#[test]
fn the_old_server_decides_for_those_who_have_not_moved_and_hears_of_nobody_else() {
    flow_of_three(async |at| {
        let (vpn, alice, heard) = moving(&at).await;
        assert_eq!(vpn.login("alice", &alice.both(0)).await, Accepted);
        for name in ["alice", "CORP\\Alice", "alice@corp.example", "nobody"] {
            assert_eq!(vpn.login(name, BOTH).await, Rejected, "{name}");
        }
        assert!(heard.borrow().is_empty(), "{heard:?}");

        let asked = vpn.ask(&Question::login("bob", "horse")).await;
        assert_eq!((asked.code, asked.prompt().as_str()), (Asked, "Your old passcode?"));
        // The answer, and its copies, may go to any node.
        let sent = vpn.sealed(&Question::login("bob", "999999").answering(&asked));
        for node in [1, 2] {
            let accept = vpn.at(node).ask_again(&sent).await;
            assert_eq!(accept.first(AttributeType::FILTER_ID), Some(&b"old"[..]));
        }
        assert_eq!(*heard.borrow(), ["bob", "bob"]);
        assert_eq!(at.node(2).last_reason().await, "accepted by the old server");

        assert_eq!(vpn.ask(&question("bob", &response("bob", "horse"))).await.code, Accepted);
        assert_eq!(vpn.login("bob", "as alice").await, Rejected);
        assert_eq!(vpn.login("bob", "horse,000000").await, Rejected);
        assert_eq!(at.last_reason().await, "wrong password");
    });
}

#[test]
fn somebody_who_moves_during_a_login_is_not_let_in_by_the_old_server() {
    flow(async |at| {
        let (vpn, ..) = moving(&at).await;
        let asked = vpn.ask(&Question::login("bob", "horse")).await;
        give_token(&at, "bob").await;
        assert_eq!(
            vpn.ask(&Question::login("bob", "999999").answering(&asked)).await.code,
            Rejected
        );

        // The old server's accept is on its way.
        at.user("cy").await;
        at.hold(CORP);
        let sent = vpn.send(&Question::login("cy", BOTH));
        vpn.assert_silence("a slow server").await;
        give_token(&at, "cy").await;
        at.release(CORP);
        assert_eq!(vpn.receive(&sent).await.code, Rejected);
    });
}

#[test]
fn a_request_that_may_name_somebody_else_does_not_reach_the_old_server() {
    flow(async |at| {
        let (vpn, _, heard) = moving(&at).await;
        let twice = Question::login("bob", BOTH).with(AttributeType::USER_NAME, b"alice");
        let eap =
            Question::named("bob").with(AttributeType::EAP_MESSAGE, b"\x02\x01\x00\x08\x01bob");
        for question in [twice, eap, Question::login("alice@corp\\bob", BOTH)] {
            assert_eq!(vpn.ask(&question).await.code, Rejected);
        }
        assert!(heard.borrow().is_empty(), "{heard:?}");
    });
}

#[test]
fn a_client_that_checks_the_password_itself_must_sign_the_name_for_the_old_server() {
    flow(async |at| {
        let (vpn, ..) = moving(&at).await;
        let unsigned = |typed| Question::login("bob", typed).unsigned();
        assert_eq!(vpn.ask(&unsigned(BOTH)).await.code, Accepted);
        at.edit_client("vpn", |it| it.first_factor = text("none")).await.done();
        assert_eq!(vpn.ask(&unsigned("999999")).await.code, Rejected);
        assert_eq!(vpn.login("bob", "999999").await, Accepted);
        // An RD Gateway sends only the name.
        assert_eq!(vpn.ask(&Question::named("bob")).await.code, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn the_old_server_may_wait_for_its_user() {
    flow(async |at| {
        let (vpn, ..) = moving(&at).await;
        let radius = api::RadiusEdit { timeout_ms: Some(65_000), ..api::RadiusEdit::default() };
        let body = api::DirectoryEdit {
            fields: Some(api::DirectoryFields::Radius(radius)),
            ..Default::default()
        };
        at.perform(api::EditDirectory { name: CORP.to_owned(), body }).await.done();
        at.edit_client("vpn", |it| it.timeout_ms = Some(75_000)).await.done();
        assert_eq!(vpn.login("bob", BOTH).await, Accepted);
        at.hold(CORP);
        let sent = vpn.send(&Question::login("bob", "999999"));
        at.wait(minutes(1)).await;
        at.release(CORP);
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn a_silent_old_server_lets_nobody_in_and_does_not_stop_those_who_have_moved() {
    flow(async |at| {
        let (vpn, alice, _) = moving(&at).await;
        at.cut(CORP);
        vpn.send(&Question::login("bob", "horse"));
        assert_eq!(vpn.login("alice", &alice.both(0)).await, Accepted);
        at.wait(minutes(1)).await;
        vpn.assert_silence("a silent old server").await;
        // The help desk can still let him in.
        let body = api::BypassSpec { reason: "the old server is down".to_owned(), seconds: None };
        at.perform(api::BypassUser { user: "bob".to_owned(), body }).await.done();
        assert_eq!(vpn.login("bob", "horse").await, Accepted);
    });
}

async fn send(tab: &mut Tab, address: &str, form: &str) {
    tab.go(tab.to(address, Some(form.to_owned()))).await;
}

#[test]
fn the_portal_demands_the_old_second_factor_for_the_first_method() {
    flow(async |at| {
        moving(&at).await;
        let advice = async || at.edit_client("vpn", |_| {}).await.done().warnings().concat();
        assert!(!advice().await.contains("portal"));
        at.open_enrolment().await;
        assert!(advice().await.contains("application edit portal --old-server corp"));
        assert_eq!(at.edit_client("portal", pass_on).await.done().exempt, "none");
        assert!(!advice().await.contains("portal"));

        let mut tab = at.tab(Pages::Portal);
        send(&mut tab, "/sign-in", "username=bob&password=horse").await;
        assert_says(&tab, "Your old passcode?");
        assert_says(&tab, "Verify your identity");
        send(&mut tab, "/sign-in/next", "answer=999999").await;
        assert_says(&tab, "Choose a method");

        // After the date, the password is not enough either.
        at.edit_client("portal", |it| it.old_server_until = text("2001-01-01")).await.done();
        send(&mut at.tab(Pages::Portal), "/sign-in", "username=bob&password=horse").await;
        assert_eq!(at.last_reason().await, "user has no device");
    });
}

#[test]
fn the_report_says_who_has_moved_and_who_depends_on_the_old_server() {
    flow(async |at| {
        let (vpn, ..) = moving(&at).await;
        at.user("abe").await;
        at.user("cy").with_hotp().await;
        at.revoke_first_device("cy").await;
        assert_eq!(vpn.login("bob", BOTH).await, Accepted);
        let report =
            async || at.perform(api::ShowMove { query: MoveQuery::default() }).await.done();
        let all = report().await.users;
        let all: Vec<_> =
            all.iter().map(|it| (&*it.username, it.status, it.last_login.is_some())).collect();
        let expected = [
            ("bob", MoveStatus::Waiting, true),
            ("abe", MoveStatus::Waiting, false),
            ("cy", MoveStatus::Stranded, false),
            ("alice", MoveStatus::Moved, false),
        ];
        assert_eq!(all, expected);

        // A role for one group sees only that.
        let mut tab = at.console("desk", "helpdesk", &["sales"]).await;
        tab.open("/reports/move").await;
        assert_says(&tab, "Using legacy MFA server 1 Invitation required 0 Migrated 0");
        assert!(tab.page.text().contains("bob") && !tab.page.text().contains("alice"));

        at.edit_client("vpn", |it| it.old_server_until = text("2001-01-01")).await.done();
        assert_eq!(vpn.login("bob", BOTH).await, Rejected);
        let after = report().await;
        assert_eq!((after.waiting, after.stranded), (0, 3));
    });
}

#[test]
fn legacy_server_that_a_review_has_revoked_needs_its_date_again() {
    flow(async |at| {
        let (vpn, ..) = moving(&at).await;
        let backup = at.backup().await;
        at.wait(crate::harness::minutes(2)).await;
        at.restore(backup).await;
        assert_eq!(vpn.login("bob", BOTH).await, Rejected);
        let body = api::ReviewDecision { keep: Some(Vec::new()), ..Default::default() };
        at.perform(api::FinishRestoreReview { body }).await.done();
        assert_eq!(vpn.login("bob", BOTH).await, Rejected);
        let advice = at.edit_client("vpn", |_| {}).await.done().warnings().concat();
        assert!(advice.contains("stopped by a restore"), "{advice}");

        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/applications/named/vpn/edit").await;
        press(&mut tab, "Save", &[("old_server_until", "2999-01-01")]).await;
        press(&mut tab, "Save changes", &[]).await;
        assert_says(&tab, "corp, until 2999-01-01");
        assert_eq!(vpn.login("bob", BOTH).await, Accepted);
    });
}

#[test]
fn an_old_server_that_cannot_work_is_refused_with_the_reason() {
    flow(async |at| {
        moving(&at).await;
        at.client("wifi").await;
        for (client, server, until, reason) in [
            ("wifi", Some(CORP), None, "requires an end date"),
            ("wifi", None, Some("2999-01-01"), "has no legacy MFA server"),
            ("wifi", Some(CORP), Some("soon"), "invalid date"),
            ("wifi", Some("duo"), Some("2999-01-01"), "duo"),
            ("console", Some(CORP), Some("2999-01-01"), "only RADIUS applications and the portal"),
        ] {
            let edit = at.edit_client(client, |it| {
                (it.old_server, it.old_server_until) =
                    (server.and_then(text), until.and_then(text));
            });
            let said = edit.await.refused();
            assert!(said.contains(reason), "{said}");
        }
        let ended = at.edit_client("vpn", |it| it.old_server = text("none")).await.done();
        assert!(ended.old_server.is_none());
    });
}

#[test]
fn the_old_server_does_not_hear_of_a_non_member() {
    flow(async |at| {
        let (vpn, _, heard) = moving(&at).await;
        at.edit_client("vpn", |it| it.allowed_groups = texts(&["sales"])).await.done();
        assert_eq!(vpn.login("bob", BOTH).await, Accepted);
        at.edit_user("bob", |it| it.groups = texts(&[])).await.done();
        assert_eq!(vpn.login("bob", BOTH).await, Rejected);
        assert_eq!(at.last_reason().await, "not in a group that may use this application");
        assert_eq!(*heard.borrow(), ["bob"]);
    });
}
