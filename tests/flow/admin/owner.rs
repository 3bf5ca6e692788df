//! An owner who can sign in remains, also where only a directory could tell.

use watchword_admin::{ActorContext, AdminError};
use watchword_api::{self as api, ClientView, DirectoryTest, GrantView};
use watchword_core::access::actor::Actor;
use watchword_core::id::UserId;
use watchword_core::user::device::Contact;

use crate::harness::{Outcome as _, Rejected, Scene, days, flow, text, texts};

pub(crate) const PASSWORD: &str = "correct horse";

/// Gives a user a role.
pub(crate) async fn appoint(at: &Scene, user: &str, role: &str) {
    let body = GrantView { role: role.to_owned(), groups: Vec::new() };
    at.perform(api::AddAdministrator { user: user.to_owned(), body }).await.done();
}

#[test]
fn a_directory_that_cannot_be_searched_must_first_accept_the_owner_in_a_test() {
    flow(async |at| {
        at.directory(|_, password| (password == "in the directory").then(Default::default)).await;
        at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        let ask = async |sources: &str| {
            at.edit_client("console", |it| it.first_factor = text(sources)).await
        };
        let test = async |password: &str| {
            let body = DirectoryTest { username: "ann".to_owned(), password: password.to_owned() };
            at.perform(api::TestDirectory { name: "corp".to_owned(), body }).await.done();
        };
        test(PASSWORD).await;
        for sources in ["corp", "corp,local"] {
            let refused = ask(sources).await.refused();
            assert!(refused.contains("watchword directory test corp ann"), "{refused}");
        }
        ask("local,corp").await.done();
        test("in the directory").await;
        ask("corp").await.done();
    });
}

/// Sets the console's denied networks.
async fn deny(at: &Scene, networks: &[&str]) -> Result<ClientView, AdminError> {
    at.edit_client("console", |it| it.denied_networks = texts(networks)).await
}

#[track_caller]
fn assert_locks_out<T>(result: Result<T, AdminError>) {
    let refusal = result.map(drop).refused();
    assert!(refusal.contains("would lock out all owners"), "{refusal}");
}

#[test]
fn denied_networks_that_cover_every_owner_are_refused_in_any_spelling() {
    flow(async |at| {
        at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        for networks in [
            &["0.0.0.0/0", "::/0"][..],
            &["0.0.0.0/0"],
            &["128.0.0.0/1", "0.0.0.0/1"],
            &["0.0.0.0/1", "10.0.0.0/8", "128.0.0.0/2", "192.0.0.0/3"],
        ] {
            assert_locks_out(deny(&at, networks).await);
        }
        deny(&at, &["0.0.0.0/1", "::/0"]).await.done();

        let file = "[applications.console]\npolicy.denied_networks = ['0.0.0.0/0']";
        let configuration = toml::from_str(file).expect("TOML");
        let body = api::ConfigurationSpec { configuration, ..Default::default() };
        assert_locks_out(
            at.perform(api::ApplyConfiguration { query: Default::default(), body }).await,
        );

        let name = || "admins".to_owned();
        let from_application = text("console");
        let body = api::SharedPolicySpec { name: name(), from_application, ..Default::default() };
        at.perform(api::AddPolicy { body }).await.done();
        let body = api::PolicyAssignment { applications: vec!["console".to_owned()] };
        at.perform(api::AssignPolicy { name: name(), body }).await.done();
        let mut body = api::SharedPolicyEdit::default();
        body.rules.denied_networks = texts(&["0.0.0.0/0", "::/0"]);
        assert_locks_out(at.perform(api::EditPolicy { name: name(), body }).await);
    });
}

#[test]
fn all_of_ipv4_can_be_denied_once_an_owner_has_signed_in_over_ipv6() {
    flow(async |at| {
        let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        let body = api::SignIn {
            username: "ann".to_owned(),
            password: text(PASSWORD),
            passcode: Some(ann.passcode(0)),
            ..Default::default()
        };
        let signed_in = at.admin(async move |admin| {
            let context = ActorContext::new(Actor::User(UserId([0; 16])), "2001:db8::7", None);
            admin.with_context(context).call(api::CreateSession { body }).await
        });
        signed_in.await.done().secret.expect("a session");
        assert_locks_out(deny(&at, &["0.0.0.0/0", "2001:db8::/32"]).await);
        deny(&at, &["0.0.0.0/0"]).await.done();

        // The protection outlasts the session.
        at.pass(days(2)).await;
        assert_locks_out(deny(&at, &["0.0.0.0/0", "::/0"]).await);
    });
}

#[test]
fn last_owner_keeps_a_usable_method_with_a_spent_budget_or_a_group_override() {
    flow(async |at| {
        at.carrier().await;
        at.set("lockout.guess_budget", "10").await;
        at.set("lockout.passcode_failures", "0").await;
        let vpn = at.client("vpn").await;
        let ann = at.user("ann").with_password(PASSWORD).in_groups(&["it"]).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        at.add_phone("ann", "+49 30 22730000", Contact::Text).await;
        for wrong in ann.wrong_passcodes(0).take(10) {
            assert_eq!(vpn.login("ann", &format!("{PASSWORD},{wrong}")).await, Rejected);
        }
        assert_locks_out(at.edit_client("console", |it| it.second_factor = text("text")).await);

        let edit = at.edit_client("console", |it| {
            it.second_factor = text("text");
            it.second_factor_of = texts(&["it: hotp"]);
        });
        edit.await.done();
        assert_locks_out(at.edit_user("ann", |it| it.groups = Some(Vec::new())).await);
    });
}
