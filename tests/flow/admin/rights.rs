//! Rights end, an owner remains, and people hear of changes: also before an upgrade is finished.

use std::time::Duration;

use watchword_api::{
    self as api, BlockSpec, BypassSpec, InvitationSpec, Objection, RoleFilter, SignIn,
    UnblockReason, UserState,
};
use watchword_auth::AppAnswer;
use watchword_core::user::device::Contact;

use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{Outcome as _, Rejected, Scene, flow, text};

/// Long enough for the leader to look at what has changed.
const LOOK: Duration = Duration::from_secs(2);

/// Adds somebody with a role, and returns the secret of a session in the console.
async fn administrator(at: &Scene, name: &str, role: &str) -> String {
    let passcode = Some(at.user(name).with_password(PASSWORD).with_hotp().await.passcode(0));
    appoint(at, name, role).await;
    let (username, password) = (name.to_owned(), text(PASSWORD));
    at.sign_in(SignIn { username, password, passcode, ..SignIn::default() }).await
}

/// Whether a user has an invitation, and whether a bypass.
async fn helped(at: &Scene, name: &str) -> [bool; 2] {
    let user = at.view(name).await;
    [user.invited_until.is_some(), user.bypass_until.is_some()]
}

#[test]
fn what_a_help_desk_has_issued_ends_when_it_may_no_longer_help() {
    flow(async |at| {
        let desk = administrator(&at, "desk", "helpdesk").await;
        for name in ["bob", "jo"] {
            at.user(name).await;
            let body = InvitationSpec {
                seconds: 600,
                mail: false,
                replaces: None,
                choose_password: false,
            };
            at.perform_as(&desk, api::InviteUser { user: name.to_owned(), body }).await.done();
            let body = BypassSpec { reason: "phone at home".to_owned(), seconds: None };
            at.perform_as(&desk, api::BypassUser { user: name.to_owned(), body }).await.done();
        }
        appoint(&at, "bob", "owner").await;
        assert_eq!([helped(&at, "bob").await, helped(&at, "jo").await], [[false; 2], [true; 2]]);
        let (user, query) = ("desk".to_owned(), RoleFilter::default());
        at.perform(api::RemoveAdministrator { user, query }).await.done();
        assert_eq!(helped(&at, "jo").await, [false; 2]);
    });
}

#[test]
fn the_session_of_a_blocked_administrator_does_not_come_back() {
    flow(async |at| {
        let ann = administrator(&at, "ann", "administrator").await;
        at.perform_as(&ann, api::ShowAccount {}).await.done();
        let body = BlockSpec { reason: "laptop stolen".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "ann".to_owned(), body }).await.done();
        at.perform_as(&ann, api::ShowAccount {}).await.refused();
        let query = UnblockReason::default();
        at.perform(api::UnblockUser { user: "ann".to_owned(), query }).await.done();
        at.perform_as(&ann, api::ShowCaller {}).await.refused();
    });
}

#[test]
fn the_only_owner_keeps_her_last_method_and_is_not_blocked_for_a_fraud() {
    flow(async |at| {
        at.set("fraud.block_days", "7").await;
        let ann = administrator(&at, "ann", "owner").await;
        let id = at.view("ann").await.devices.remove(0).id;
        let refused = at.perform(api::RemoveMethod { id }).await.refused();
        assert!(refused.starts_with("this change would lock out all owners"), "{refused}");

        let number = at.perform_as(&ann, api::ListOwnLogins {}).await.done()[0].number;
        at.perform_as(&ann, api::DisownLogin { number }).await.done();
        assert_eq!(at.view("ann").await.state, UserState::Enabled);
        at.perform_as(&ann, api::ShowCaller {}).await.refused();

        let (vpn, app) = (at.client("vpn").await, at.app("ann").await);
        at.wait(LOOK).await;
        let (answer, said) = tokio::join!(vpn.login("ann", PASSWORD), app.say(AppAnswer::Fraud));
        assert!(answer == Rejected && said.is_ok(), "{answer:?}, {said:?}");
        at.wait(LOOK).await;
        assert_eq!(at.view("ann").await.state, UserState::Enabled);
    });
}

#[test]
fn a_person_hears_of_a_bypass_and_of_an_invited_phone() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        at.set("notify.changes_by_others", "1").await;
        at.wait(LOOK).await;
        at.bypass("jo", None).await.done();
        let (_, first) = carrier.text(0).await;
        assert!(first.contains("only%20your%20password"), "{first}");
        at.app("jo").await;
        let (_, second) = carrier.text(1).await;
        assert!(second.contains("Added%20to%20your%20account"), "{second}");
        let link = first.split_once("not-me%2F").map(|(_, link)| link.to_owned());
        assert!(link.is_some(), "{first}");
        if let Some(link) = link {
            at.perform(api::DisputeChange { body: Objection { link } }).await.done();
            let jo = at.view("jo").await;
            assert_eq!((jo.state, jo.devices.len()), (UserState::Blocked, 1));
        }
    });
}

#[test]
fn a_link_from_before_a_restore_blocks_nobody_else() {
    flow(async |at| {
        let carrier = at.carrier().await;
        let mut sessions = Vec::new();
        for (name, number) in [("jo", "+442079460123"), ("kim", "+442079460124")] {
            let passcodes = at.user(name).with_password(PASSWORD).with_hotp().await;
            at.add_phone(name, number, Contact::Text).await;
            let (username, password) = (name.to_owned(), text(PASSWORD));
            // A restore skips ten passcodes.
            let passcode = Some(passcodes.passcode(if name == "jo" { 0 } else { 10 }));
            sessions.push(SignIn {
                username,
                password,
                passcode,
                portal: true,
                ..SignIn::default()
            });
        }
        let (backup, index) = (at.backup().await, at.entries() + 20);
        // Somebody makes new recovery codes in the entry at `index`, and gets a link by SMS.
        let link = async |sign_in: SignIn, sms: usize| {
            let session = at.sign_in(sign_in).await;
            while at.entries() + 1 < index {
                at.set("portal.name", &at.entries().to_string()).await;
            }
            at.perform_as(&session, api::ReplaceOwnCodes {}).await.done();
            let (_, said) = carrier.text(sms).await;
            let link = said.split_once("not-me%2F").expect("a link").1.to_owned();
            assert!(link.starts_with(&format!("{index}-")), "{link} is not about entry {index}");
            api::DisputeChange { body: Objection { link } }
        };
        let of_jo = link(sessions.remove(0), 0).await;
        at.restore(backup).await;
        let of_kim = link(sessions.remove(0), 1).await;
        assert_eq!(
            at.perform(of_jo).await.refused(),
            "this link has already been used or has expired"
        );
        assert_eq!(at.view("kim").await.state, UserState::Enabled);
        at.perform(of_kim).await.done();
        assert_eq!(at.view("kim").await.state, UserState::Blocked);
    });
}
