//! What people do about their own methods: new recovery codes, names, and what fits an application.

use watchword_api::{self as api, MethodName, OwnApplication, SignIn};

use crate::harness::{
    Accepted, Outcome as _, Pages, Rejected, Scene, User, flow, flow_of_three, minutes, text,
};

const PASSWORD: &str = "correct horse";

async fn add(at: &Scene, name: &str) -> User {
    at.user(name).with_password(PASSWORD).with_hotp().await
}

async fn session(at: &Scene, name: &str, passcode: String) -> String {
    let (username, password, passcode) = (name.to_owned(), text(PASSWORD), Some(passcode));
    at.sign_in(SignIn { username, password, passcode, portal: true, ..SignIn::default() }).await
}

fn show(id: &str) -> api::ShowCodeDraft {
    api::ShowCodeDraft { id: id.to_owned() }
}

fn keep(id: &str) -> api::KeepCodeDraft {
    api::KeepCodeDraft { id: id.to_owned() }
}

fn named(label: &str) -> MethodName {
    MethodName { label: label.to_owned() }
}

#[test]
fn new_codes_count_when_they_are_kept_and_the_old_ones_until_then() {
    flow(async |at| {
        let (vpn, jo) = (at.client("vpn").await, add(&at, "jo").await);
        let old = at.add_codes("jo", 3).await;
        let secret = session(&at, "jo", jo.passcode(0)).await;
        let draft = at.perform_as(&secret, api::DraftOwnCodes {}).await.done();
        let typed = |code: &String| format!("{PASSWORD},{code}");
        assert_eq!(vpn.login("jo", &typed(&draft.codes[0])).await, Rejected);
        assert_eq!(vpn.login("jo", &typed(&old[0])).await, Accepted);

        at.perform_as(&secret, keep(&draft.id)).await.done();
        assert_eq!(vpn.login("jo", &typed(&old[1])).await, Rejected);
        assert_eq!(vpn.login("jo", &typed(&draft.codes[1])).await, Accepted);
        // A second click brings no used code back, and nobody sees the codes again.
        at.perform_as(&secret, keep(&draft.id)).await.done();
        assert_eq!(at.view("jo").await.devices.last().and_then(|sheet| sheet.codes_left), Some(9));
        assert!(at.perform_as(&secret, show(&draft.id)).await.done().codes.is_empty());
    });
}

#[test]
fn every_node_shows_the_same_draft_but_only_to_its_session() {
    flow_of_three(async |at| {
        let (jo, mo) = (add(&at, "jo").await, add(&at, "mo").await);
        let secret = session(&at, "jo", jo.passcode(0)).await;
        let draft = at.perform_as(&secret, api::DraftOwnCodes {}).await.done();
        let again = at.node(2).perform_as(&secret, show(&draft.id)).await.done();
        assert_eq!((again.codes.len(), &again.codes), (10, &draft.codes));
        for (name, passcode) in [("jo", jo.passcode(1)), ("mo", mo.passcode(0))] {
            let other = session(&at, name, passcode).await;
            assert!(at.perform_as(&other, show(&draft.id)).await.is_err());
            let refusal = at.perform_as(&other, keep(&draft.id)).await.refused();
            assert_eq!(refusal, format!("recovery code draft {:?} not found", draft.id));
        }
        at.pass(minutes(6)).await;
        let late = at.perform_as(&secret, show(&draft.id)).await.map(drop).refused();
        assert_eq!(late, "verify your second factor again to continue");
    });
}

#[test]
fn a_tab_that_was_left_open_does_not_void_newer_codes() {
    flow(async |at| {
        let jo = add(&at, "jo").await;
        let secret = session(&at, "jo", jo.passcode(0)).await;
        let first = at.perform_as(&secret, api::DraftOwnCodes {}).await.done();
        let second = at.perform_as(&secret, api::DraftOwnCodes {}).await.done();
        assert_ne!(first.codes, second.codes);
        at.perform_as(&secret, keep(&second.id)).await.done();
        let refusal = at.perform_as(&secret, keep(&first.id)).await.refused();
        assert_eq!(refusal, format!("recovery code draft {:?} not found", first.id));
    });
}

#[test]
fn people_rename_only_their_own_methods_and_only_after_a_second_factor() {
    flow(async |at| {
        let jo = add(&at, "jo").await;
        add(&at, "mo").await;
        let secret = session(&at, "jo", jo.passcode(0)).await;
        let own = at.perform_as(&secret, api::ShowAccount {}).await.done().methods.remove(0);
        let rename =
            |id: &str, label: &str| api::RenameOwnMethod { id: id.to_owned(), body: named(label) };
        let renamed = at.perform_as(&secret, rename(&own.id, " Blue ")).await;
        assert!(own.may_rename && renamed.is_ok());
        assert_eq!(at.view("jo").await.devices[0].label, "Blue");
        let other = at.view("mo").await.devices.remove(0).id;
        let refusal = at.perform_as(&secret, rename(&other, "Red")).await.refused();
        assert!(refusal.starts_with("method") && refusal.ends_with("not found"), "{refusal}");
        at.perform_as(&secret, rename(&own.id, "two\nlines")).await.refused();
        at.pass(minutes(6)).await;
        let late = at.perform_as(&secret, rename(&own.id, "Red")).await.refused();
        assert_eq!(late, "verify your second factor again to continue");

        at.perform(api::RenameMethod { id: own.id, body: named("Green") }).await.done();
        assert_eq!(at.view("jo").await.devices[0].label, "Green");
    });
}

#[test]
fn a_person_learns_which_applications_take_which_method() {
    flow(async |at| {
        let jo = add(&at, "jo").await;
        at.add_codes("jo", 1).await;
        at.client_with("open", |it| it.second_factor = text("none")).await;
        at.client_with("router", |it| it.second_factor = text("totp,recovery")).await;
        at.client("vpn").await;
        let body = serde_json::from_str(r#"{"name": "hr"}"#).expect("a source");
        at.perform(api::AddScimSource { body }).await.done();
        let secret = session(&at, "jo", jo.passcode(0)).await;
        let all = at.perform_as(&secret, api::ListOwnApplications {}).await.done();
        let line =
            |one: &OwnApplication| format!("{} {} {}", one.name, one.is_ready, one.takes.join(","));
        assert_eq!(
            all.iter().map(line).collect::<Vec<_>>(),
            ["router false app,authenticator,token", "vpn true app,text,call,authenticator,token"]
        );
    });
}

#[test]
fn the_portal_asks_for_another_method_only_where_somebody_needs_one() {
    flow(async |at| {
        let jo = add(&at, "jo").await;
        let router = at.client_with("router", |it| it.second_factor = text("totp")).await;
        let mut browser = at.browser(Pages::Portal);
        let asks = "You need another method";
        assert!(browser.sign_in("jo", PASSWORD, &jo.passcode(0)).await.text.contains(asks));
        // Now the router may be for others, until Jo tries it.
        at.client("vpn").await;
        assert!(!browser.open("/").await.text.contains(asks));
        assert_eq!(router.login("jo", &jo.both(1)).await, Rejected);
        at.wait(minutes(1)).await;
        assert!(browser.open("/").await.text.contains(asks));
    });
}
