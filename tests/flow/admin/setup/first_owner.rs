//! The link makes one owner, with a second factor.

use watchword_admin::Host;
use watchword_api::{self as api, AuditQuery, FirstOwnerSpec};

use super::{PASSWORD, claim, heading, input, link, open, owner, passcode, send};
use crate::harness::{Outcome as _, Pages, Scene, days, flow, flow_of_three, text};

const TAKEN: &str = "An owner already exists";
const ENDED: &str = "Invalid or expired link";

async fn administrators(at: &Scene) -> Vec<String> {
    let all = at.perform(api::ListAdministrators {}).await.done();
    all.into_iter().map(|one| one.username).collect()
}

#[test]
fn the_link_makes_an_owner_who_is_signed_in_and_needs_the_app_from_then_on() {
    flow(async |at| {
        assert!(open(&at, "/").await.page.text().contains("watchword owner-link"));
        let link = link(&at).await;
        let mut tab = open(&at, &link).await;
        let used = passcode(&at, &tab).await;
        tab.go(claim(&at, &tab, "ann").await).await;
        assert_eq!(heading(&tab), "Get started: 11 steps remaining", "{}", tab.page.text());
        assert_eq!(administrators(&at).await, ["ann"]);
        let url = at.perform(api::ListSettings {}).await.done().settings;
        let url = url.into_iter().find(|setting| setting.key == "app.url").expect("a setting");
        assert_eq!(url.value, "https://localhost", "the address at which the owner has come");
        let changes = at.perform(api::ListChanges { query: AuditQuery::default() }).await.done();
        let made = changes.items.iter().find(|change| change.action == "admin.first");
        assert_eq!(made.map(|change| &*change.about), Some("ann"));

        assert_eq!(heading(&open(&at, &link).await), TAKEN);
        assert!(!open(&at, "/").await.page.text().contains("owner-link"));
        assert!(at.perform(api::AddOwnerLink {}).await.refused().contains("an owner already"));
        let mut browser = at.browser(Pages::Console);
        let asked = browser.send("/sign-in", &format!("username=ann&password={PASSWORD}")).await;
        assert!(asked.text.contains("Enter your code"), "{asked:?}");
        let again = browser.send("/sign-in/next", &format!("answer={used}")).await;
        assert!(!again.text.contains("Sign out"), "the first passcode is used up: {again:?}");
    });
}

#[test]
fn of_two_people_with_the_same_link_one_wins_and_the_other_reads_why() {
    flow_of_three(async |at| {
        let link = link(&at).await;
        let (mut ann, mut bob) = (open(&at, &link).await, open(&at, &link).await);
        // Her form then goes to another node than his.
        ann.reload().await;
        let forms = (claim(&at, &ann, "ann").await, claim(&at, &bob, "bob").await);
        tokio::join!(ann.go(forms.0), bob.go(forms.1));
        at.settle().await;
        let owners = administrators(&at).await;
        let (winner, loser) = if owners == ["ann"] { (ann, bob) } else { (bob, ann) };
        assert_eq!(owners.len(), 1, "{owners:?}");
        assert_eq!(at.perform(api::ShowStatus {}).await.done().users, 1);
        assert!(winner.page.text().contains("Sign out"), "{}", winner.page.text());
        assert_eq!(heading(&loser), TAKEN, "{}", loser.page.text());
    });
}

#[test]
fn the_second_of_two_clicks_is_not_taken_for_somebody_else() {
    flow(async |at| {
        let mut tab = open(&at, &link(&at).await).await;
        let form = claim(&at, &tab, "ann").await;
        tab.ask(&form).await;
        tab.go(form).await;
        assert!(tab.page.text().contains("Owner account created"), "{}", tab.page.text());
        assert_eq!(administrators(&at).await, ["ann"]);
    });
}

#[test]
fn a_slip_stands_beside_its_field_and_costs_neither_the_link_nor_the_scanned_key() {
    flow(async |at| {
        at.user("jo").await;
        let mut tab = open(&at, &link(&at).await).await;
        let (key, right) = (input(&tab, "key").get("value"), passcode(&at, &tab).await);
        for (name, password, again, passcode, field, said) in [
            ("ann", PASSWORD, "correct house", &*right, "again", "do not match"),
            ("ann", "short", "short", &*right, "password", "at least 10 characters"),
            ("ann", PASSWORD, PASSWORD, "12", "passcode", "Incorrect passcode"),
            ("jo", PASSWORD, PASSWORD, &*right, "username", "already exists"),
        ] {
            let typed = [("username", name), ("password", password), ("again", again)];
            send(&mut tab, &[&typed[..], &[("passcode", passcode)]].concat()).await;
            assert!(input(&tab, field).has("aria-invalid"), "{field}: {}", tab.page.text());
            assert!(tab.page.text().contains(said), "{said}: {}", tab.page.text());
            assert!(typed.iter().all(|(name, value)| input(&tab, name).get("value") == *value));
            assert_eq!(input(&tab, "key").get("value"), key);
        }
        assert!(administrators(&at).await.is_empty());
        tab.go(claim(&at, &tab, "ann").await).await;
        assert_eq!(administrators(&at).await, ["ann"]);
    });
}

#[test]
fn a_link_that_is_wrong_replaced_or_old_says_how_to_get_a_new_one() {
    flow(async |at| {
        let lost = link(&at).await;
        let mut late = open(&at, &lost).await;
        let new = link(&at).await;
        late.go(claim(&at, &late, "eve").await).await;
        assert_eq!(heading(&late), ENDED);
        assert_eq!(heading(&open(&at, &new[..new.len() - 1]).await), ENDED);
        let chosen = open(&at, &format!("{new}&key=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ")).await;
        assert!(!input(&chosen, "key").get("value").starts_with("GEZDGNBV"));
        at.pass(days(1)).await;
        let old = open(&at, &new).await;
        assert!(heading(&old) == ENDED && old.page.text().contains("watchword owner-link"));
        owner(&at).await;
        assert_eq!(administrators(&at).await, ["ann"]);
    });
}

#[test]
fn the_link_is_not_spent_on_an_owner_whom_the_console_would_refuse() {
    flow(async |at| {
        at.directory(|_, password| (password == "in the directory").then(Default::default)).await;
        at.edit_client("console", |it| it.first_factor = text("corp")).await.done();
        let mut tab = open(&at, &link(&at).await).await;
        tab.go(claim(&at, &tab, "ann").await).await;
        assert!(
            tab.page.text().contains("watchword application edit console"),
            "{}",
            tab.page.text()
        );
        assert!(administrators(&at).await.is_empty());
        at.edit_client("console", |it| it.first_factor = text("local,corp")).await.done();
        tab.go(claim(&at, &tab, "ann").await).await;
        assert!(tab.page.text().contains("Sign out"), "{}", tab.page.text());
    });
}

#[test]
fn an_address_that_serves_only_the_console_does_not_become_that_of_invitations() {
    flow(async |at| {
        let tab = open(&at, &link(&at).await).await;
        let body = FirstOwnerSpec {
            code: input(&tab, "code").get("value"),
            username: "ann".to_owned(),
            password: PASSWORD.to_owned(),
            key: input(&tab, "key").get("value"),
            passcode: passcode(&at, &tab).await,
            origin: "https://localhost:8444".to_owned(),
        };
        at.run(async move |node| {
            let admin = node.admin_on(Host { is_console_apart: true, ..Host::default() });
            admin.call(api::AddFirstOwner { body }).await.done();
        })
        .await;
        assert_eq!(administrators(&at).await, ["ann"]);
        let settings = at.perform(api::ListSettings {}).await.done().settings;
        let url = settings.into_iter().find(|setting| setting.key == "app.url").expect("a setting");
        assert_eq!(url.value, "");
    });
}
