//! What people do about their own accounts, where time and providers matter.

use watchword_admin::{ActorContext, Admin, AdminError};
use watchword_api::{
    self as api, AccountEdit, EnrolmentAnswer, EnrolmentSpec, InvitationSpec, SignIn,
};
use watchword_core::user::device::Contact;
use watchword_sim::peer::provider::CARRIER;

use crate::harness::{Outcome as _, flow, minutes, text};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+442079460123";

fn sign_in(passcode: Option<String>) -> SignIn {
    let (username, password) = ("jo".to_owned(), text(PASSWORD));
    SignIn { username, password, passcode, portal: true, ..SignIn::default() }
}

/// The operations of Jo, who signs in to the portal with this passcode.
async fn jo(admin: Admin, passcode: Option<String>) -> Result<Admin, AdminError> {
    let secret = admin
        .call(api::CreateSession { body: sign_in(passcode) })
        .await?
        .secret
        .expect("a session");
    let actor = admin.holder(&secret).await?.expect("its holder");
    Ok(admin.with_context(ActorContext::new(actor, "", None)))
}

#[test]
#[ignore = "slow"]
fn a_person_hears_of_a_change_though_the_provider_was_away_and_the_node_restarts() {
    flow(async |at| {
        let carrier = at.carrier().await;
        let passcode = at.user("jo").with_password(PASSWORD).with_hotp().await.passcode(0);
        at.add_phone("jo", NUMBER, Contact::Text).await;
        at.cut(CARRIER);
        let edit = AccountEdit { pin: text("8302"), ..AccountEdit::default() };
        let change = async |admin| {
            jo(admin, Some(passcode)).await?.call(api::EditAccount { body: edit }).await
        };
        at.admin(change).await.done();
        at.wait(minutes(2)).await;
        assert!(carrier.requests().is_empty());
        at.repair(CARRIER);
        at.restart().await;
        let (number, said) = carrier.text(0).await;
        assert!(number == NUMBER[1..] && said.contains("PIN%20was%20changed"), "{number}: {said}");
    });
}

#[test]
fn an_invited_person_needs_the_code_until_a_method_is_there() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let enrol = async |admin: Admin| {
            let code = admin
                .call(api::InviteUser {
                    user: "jo".to_owned(),
                    body: InvitationSpec {
                        seconds: 600,
                        mail: false,
                        replaces: None,
                        choose_password: false,
                    },
                })
                .await?
                .code;
            let asked = admin.call(api::CreateSession { body: sign_in(None) }).await?;
            assert_eq!((asked.secret, asked.login.ways), (None, vec!["invitation".to_owned()]));
            let answer = SignIn { login: asked.login.id, ..sign_in(Some(code)) };
            assert!(admin.call(api::CreateSession { body: answer }).await?.secret.is_some());
            admin.call(api::CreateSession { body: sign_in(None) }).await
        };
        assert_eq!(at.admin(enrol).await.done().login.ways, ["invitation"]);
    });
}

#[test]
fn a_password_is_not_enough_to_have_texts_sent_without_end() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.open_enrolment().await;
        at.user("jo").with_password(PASSWORD).await;
        let flood = async |admin| {
            let jo = jo(admin, None).await?;
            for _ in 0..20 {
                let (kind, number) = ("text".to_owned(), NUMBER.to_owned());
                let tried = jo
                    .call(api::BeginEnrolment {
                        body: EnrolmentSpec { kind, number, ..Default::default() },
                    })
                    .await?;
                let wrong = EnrolmentAnswer { answer: text("0"), ..Default::default() };
                jo.call(api::AnswerEnrolment { id: tried.id.clone(), body: wrong }).await?;
            }
            Ok(())
        };
        assert!(at.admin(flood).await.refused().starts_with("too many enrolment attempts"));
        assert_eq!(carrier.requests().len(), 10);
    });
}

#[test]
fn numbers_that_were_mistyped_do_not_block_the_next_one() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.open_enrolment().await;
        at.user("jo").with_password(PASSWORD).await;
        let mistype = async |admin| {
            let jo = jo(admin, None).await?;
            for last in 0..5 {
                let (kind, number) = ("text".to_owned(), format!("+44207946012{last}"));
                let tried = jo
                    .call(api::BeginEnrolment {
                        body: EnrolmentSpec { kind, number, ..Default::default() },
                    })
                    .await?;
                assert!(!tried.failed, "number {last}");
            }
            Ok(())
        };
        at.admin(mistype).await.done();
        assert_eq!(carrier.requests().len(), 5);
    });
}

#[test]
fn a_portal_session_from_the_console_has_no_role_and_ends_with_the_console_session() {
    flow(async |at| {
        let user = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let body = api::GrantView { role: "owner".into(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "jo".into(), body }).await.done();
        let console = at.sign_in(SignIn { portal: false, ..sign_in(Some(user.passcode(0))) }).await;
        let open = async |secret: &str| at.perform_as(secret, api::AddPortalSession {}).await;
        let portal = open(&console).await.done().secret;
        at.perform_as(&portal, api::ShowAccount {}).await.done();
        assert!(at.perform_as(&portal, api::ShowCaller {}).await.done().permissions.is_empty());
        assert!(open(&portal).await.is_err());

        at.perform_as(&console, api::SignOut {}).await.done();
        assert_eq!(at.request(&portal, "GET /account", &[]).await.status, 401);
    });
}

#[test]
fn a_closed_portal_is_closed_to_every_session() {
    flow(async |at| {
        let user = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        let of_portal = at.sign_in(sign_in(Some(user.passcode(0)))).await;
        at.set("portal.open:sales", "0").await;
        let body = SignIn { portal: false, ..sign_in(Some(user.passcode(1))) };
        for secret in [of_portal, at.sign_in(body).await] {
            let german = AccountEdit { language: text("de"), ..AccountEdit::default() };
            for answer in [
                at.perform_as(&secret, api::ShowAccount {}).await.map(drop),
                at.perform_as(&secret, api::ListOwnLogins {}).await.map(drop),
                at.perform_as(&secret, api::ListOwnSessions {}).await.map(drop),
                at.perform_as(&secret, api::EditAccount { body: german }).await.map(drop),
            ] {
                assert_eq!(answer.refused(), "the portal is disabled");
            }
            at.perform_as(&secret, api::SignOut {}).await.done();
        }
    });
}

#[test]
fn an_invitation_that_needs_the_password_still_replaces_the_old_method() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.set("invitation.needs_password", "1").await;
        let methods = async || at.perform(api::ListMethods { user: "jo".to_owned() }).await.done();
        let old = methods().await.remove(0).id;
        let body = InvitationSpec {
            seconds: 600,
            mail: false,
            replaces: Some(old.clone()),
            choose_password: false,
        };
        let code = at.perform(api::InviteUser { user: "jo".to_owned(), body }).await.done().code;

        let asked = at.perform(api::CreateSession { body: sign_in(None) }).await.done();
        let session = at.sign_in(SignIn { login: asked.login.id, ..sign_in(Some(code)) }).await;
        let (kind, number) = ("text".to_owned(), NUMBER.to_owned());
        let body = EnrolmentSpec { kind, number, ..Default::default() };
        let id = at.perform_as(&session, api::BeginEnrolment { body }).await.done().id;
        let body =
            EnrolmentAnswer { answer: Some(carrier.passcode(0).await), ..Default::default() };
        at.perform_as(&session, api::AnswerEnrolment { id, body }).await.done();

        let left = methods().await;
        assert!(matches!(&left[..], [only] if only.id != old));
        assert!(at.view("jo").await.invited_until.is_none());
    });
}
