//! A lesser role cannot supply all factors of a greater one, and its tests reach no further than its role.

use serde_json::json;
use watchword_api::{
    self as api, AuditQuery, DirectoryTest, GrantView, InvitationSpec, Reassurance, RoleSpec,
    SignIn, TestLogin,
};
use watchword_core::user::device::Contact;

use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{Call, Outcome as _, ProviderLog, Scene, User, flow, text};

/// What the directory takes, after somebody has pointed it to a server of his own.
const SUPPLIED: &str = "in the directory";

/// Ann is an owner with a local password, a token and a phone. The console and the portal ask `sources`.
async fn with_owner(at: &Scene, sources: &str) -> (User, ProviderLog) {
    at.directory(|_, password| (password == SUPPLIED).then(Default::default)).await;
    let carrier = at.carrier().await;
    for client in ["console", "portal"] {
        at.edit_client(client, |it| it.first_factor = text(sources)).await.done();
    }
    at.set("portal.offers", "codes, passkey").await;
    let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
    at.add_phone("ann", "+442079460123", Contact::Text).await;
    appoint(at, "ann", "owner").await;
    (ann, carrier)
}

/// Signs in with a password and the next SMS. Returns the secret of the session.
async fn by_sms(at: &Scene, carrier: &ProviderLog, first: SignIn) -> String {
    let sent = carrier.requests().len();
    let asked = at.perform(api::CreateSession { body: first.clone() }).await.done();
    let passcode = Some(carrier.passcode(sent).await);
    at.sign_in(SignIn { login: asked.login.id, passcode, password: None, ..first }).await
}

fn with_password(name: &str, password: &str) -> SignIn {
    SignIn { username: name.to_owned(), password: text(password), ..SignIn::default() }
}

fn make_owner(name: &str) -> api::AddAdministrator {
    let body = GrantView { role: "owner".to_owned(), groups: Vec::new() };
    api::AddAdministrator { user: name.to_owned(), body }
}

/// Adds somebody with a role, a local password and a token. Returns the secret of a session.
async fn colleague(at: &Scene, name: &str, role: &str) -> String {
    let passcode = Some(at.user(name).with_password(PASSWORD).with_hotp().await.passcode(0));
    appoint(at, name, role).await;
    at.sign_in(SignIn { passcode, ..with_password(name, PASSWORD) }).await
}

#[test]
fn a_directory_and_an_sms_make_nobody_an_owner() {
    flow(async |at| {
        let (ann, carrier) = with_owner(&at, "corp").await;
        at.user("mal").await;
        let session = by_sms(&at, &carrier, with_password("ann", SUPPLIED)).await;
        let refused = at.perform_as(&session, make_owner("mal")).await.refused();
        assert!(
            refused.contains("sign in with an app, a hardware token or a passkey"),
            "{refused}"
        );
        at.perform_as(&session, api::ReplaceOwnCodes {}).await.refused();
        let body =
            InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: false };
        at.perform_as(&session, api::InviteUser { user: "ann".to_owned(), body }).await.refused();
        let caller = at.perform_as(&session, api::ShowCaller {}).await.done();
        assert!(caller.has(api::Permission::EditClients) && !caller.has(api::Permission::BackUp));
        assert_eq!(json!(caller)["needs_stronger_method"], true);

        let body = Reassurance { passcode: Some(ann.passcode(0)), ..Reassurance::default() };
        at.perform_as(&session, api::StepUp { body }).await.done();
        at.perform_as(&session, make_owner("mal")).await.done();
    });
}

#[test]
fn they_add_no_method_to_an_owners_account_in_the_portal() {
    flow(async |at| {
        let (_, carrier) = with_owner(&at, "local").await;
        let in_portal = |password| SignIn { portal: true, ..with_password("ann", password) };
        let own = by_sms(&at, &carrier, in_portal(PASSWORD)).await;
        at.edit_client("portal", |it| it.first_factor = text("corp")).await.done();
        let supplied = by_sms(&at, &carrier, in_portal(SUPPLIED)).await;
        at.edit_client("portal", |it| it.first_factor = text("local")).await.done();
        assert!(!at.perform_as(&supplied, api::ShowAccount {}).await.done().may_change);
        at.perform_as(&supplied, api::ReplaceOwnCodes {}).await.refused();
        at.perform_as(&own, api::ReplaceOwnCodes {}).await.done();
    });
}

#[test]
fn a_role_that_can_supply_both_factors_gains_nothing_from_any_other() {
    flow(async |at| {
        let (_, carrier) = with_owner(&at, "local,corp").await;
        at.user("desk").await;
        at.add_phone("desk", "+442079460124", Contact::Text).await;
        appoint(&at, "desk", "helpdesk").await;
        let may_help = async || {
            let session = by_sms(&at, &carrier, with_password("desk", SUPPLIED)).await;
            at.perform_as(&session, api::ShowCaller {}).await.done().has(api::Permission::HelpUsers)
        };
        colleague(&at, "adam", "administrator").await;
        assert!(may_help().await, "an administrator may do that anyway");

        let permissions = vec!["directories.edit".to_owned(), "providers.edit".to_owned()];
        let body = RoleSpec { name: "plumber".to_owned(), permissions };
        at.perform(api::PutRole { body }).await.done();
        colleague(&at, "pat", "plumber").await;
        assert!(!may_help().await);
    });
}

#[test]
fn an_owner_is_not_left_with_a_directory_and_a_phone_alone() {
    flow(async |at| {
        with_owner(&at, "corp").await;
        let devices = at.view("ann").await.devices;
        let token = devices.into_iter().find(|it| it.kind == api::DeviceType::Hotp).expect("one");
        let refused = at.perform(api::RemoveMethod { id: token.id }).await.refused();
        assert!(refused.starts_with("this change would lock out all owners"), "{refused}");
    });
}

#[test]
fn an_owners_invitation_is_not_mailed_through_an_administrators_server() {
    flow(async |at| {
        at.set("app.url", "https://mfa.example.org").await;
        let server = at.mail_server().await;
        at.user("ann").await;
        at.edit_user("ann", |it| it.mail = text("ann@example.org")).await.done();
        appoint(&at, "ann", "owner").await;
        let invite = async || {
            let body =
                InvitationSpec { seconds: 600, mail: true, replaces: None, choose_password: false };
            at.perform(api::InviteUser { user: "ann".to_owned(), body }).await.done()
        };
        assert_eq!(invite().await.unsent, None, "only owners can change the server");
        colleague(&at, "adam", "administrator").await;
        let kept = invite().await;
        assert!(kept.unsent.is_some_and(|why| why.contains("hand the code over")));
        assert!(!server.mails().concat().contains(&kept.code));
    });
}

#[test]
fn an_invitation_that_was_mailed_before_the_role_ends_with_it() {
    flow(async |at| {
        at.set("app.url", "https://mfa.example.org").await;
        at.mail_server().await;
        colleague(&at, "adam", "administrator").await;
        at.user("ann").with_password(PASSWORD).await;
        at.edit_user("ann", |it| it.mail = text("ann@example.org")).await.done();
        let body =
            InvitationSpec { seconds: 600, mail: true, replaces: None, choose_password: false };
        at.perform(api::InviteUser { user: "ann".to_owned(), body }).await.done();
        appoint(&at, "ann", "helpdesk").await;
        assert!(
            at.view("ann").await.invited_until.is_some(),
            "an administrator gains nothing by it"
        );
        appoint(&at, "ann", "owner").await;
        assert!(at.view("ann").await.invited_until.is_none());
    });
}

#[test]
fn a_test_of_a_password_needs_a_role_that_reaches_its_user_and_is_recorded() {
    flow(async |at| {
        with_owner(&at, "local").await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.ldap_application("wiki", "10.0.0.1", |_| {}).await;
        let at_directory = |name: &str| {
            let body = DirectoryTest { username: name.to_owned(), password: "a guess".to_owned() };
            api::TestDirectory { name: "corp".to_owned(), body }
        };
        let at_wiki = |name: &str| {
            let (username, credential) = (name.to_owned(), "a guess".to_owned());
            let body = TestLogin { username, credential, challenge: None, client: text("wiki") };
            api::TryLogin { body }
        };
        let auditor = colleague(&at, "aud", "auditor").await;
        at.perform_as(&auditor, at_directory("jo")).await.refused();
        let adam = colleague(&at, "adam", "administrator").await;
        for owner in ["ann", "OTHER\\ann"] {
            at.perform_as(&adam, at_directory(owner)).await.refused();
        }
        at.perform_as(&adam, at_directory("jo")).await.done();
        let desk = colleague(&at, "desk", "helpdesk").await;
        for owner in ["ann", "uid=ann,ou=people,dc=watchword"] {
            at.perform_as(&desk, at_wiki(owner)).await.refused();
        }
        at.perform_as(&desk, at_wiki("uid=jo,ou=people,dc=watchword")).await.done();

        let records = at.perform(api::ListChanges { query: AuditQuery::default() }).await.done();
        let tests = records.items.iter().filter(|it| it.action.starts_with("user.test"));
        let mut tests: Vec<_> = tests.map(|it| format!("{} {}", it.by, it.about)).collect();
        tests.sort();
        assert_eq!(tests, ["adam jo", "desk jo"]);
    });
}

#[test]
fn no_operation_on_a_user_reaches_an_owner_without_the_permission_for_administrators() {
    flow(async |at| {
        at.user("anna").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "anna", "owner").await;
        let secret = colleague(&at, "adam", "administrator").await;
        let lines = include_str!("repetition/script.txt").lines();
        let requests = lines.filter_map(|line| {
            let request = line.trim_start_matches("anew ").split(" => ").next()?;
            let mut parts = request.splitn(3, ' ');
            let (method, path) = parts.next().zip(parts.next())?;
            (!["GET", "#"].contains(&method) && path.starts_with("/users/anna"))
                .then(|| (format!("{method} {path}"), parts.next().unwrap_or_default().to_owned()))
        });
        let mut tried = 0;
        for (route, body) in requests {
            tried += 1;
            let call = Call { secret: secret.clone(), key: tried.to_string(), route, body };
            assert_eq!(at.send(&call).await.status, 403, "{call:?}");
        }
        assert!(tried > 15, "{tried}");
    });
}
