//! "Why was Kim denied at 9:14?": the console finds a sign-in, and explains it.

use watchword_api::{self as api, MethodName};
use watchword_auth::AppAnswer;
use watchword_base::clock::{self, rfc3339};

use super::{assert_says, follow, owner};
use crate::harness::{
    Accepted, Html, Outcome as _, Pages, Question, Rejected, Scene, Tab, approval, flow, minutes,
    press, text,
};

const PASSWORD: &str = "correct horse";

/// The cells of the page's first table.
fn rows(tab: &Tab) -> Vec<Vec<String>> {
    let body = tab.page.all("tbody").into_iter().next();
    let rows = body.iter().flat_map(|body| body.all("tr"));
    rows.map(|row| row.all("td").iter().map(Html::text).collect()).collect()
}

async fn open_latest(tab: &mut Tab) {
    let mut links = tab.page.all("a").into_iter().map(|link| link.get("href"));
    let latest = links.find(|to| to.contains("/sign-ins/number/")).expect("a sign-in");
    tab.open(&latest).await;
}

/// The time of day in UTC, such as `09:14`, and the date.
async fn now(at: &Scene) -> (String, String) {
    let now = rfc3339(at.run(async |_| clock::now()).await);
    (now[11..16].to_owned(), now[..10].to_owned())
}

#[test]
fn a_sign_in_is_found_by_full_name_former_name_and_time_and_has_its_steps() {
    flow(async |at| {
        let (mut tab, vpn) = (owner(&at).await, at.client("vpn").await);
        let kim = at.user("kim.old").with_password(PASSWORD).with_hotp().await;
        assert_eq!(vpn.login("kim.old", &kim.both(0)).await, Accepted);
        at.pass(minutes(3)).await;
        let (start, day) = now(&at).await;
        assert_eq!(vpn.login("kim.old", "wrong").await, Rejected);
        let (end, _) = now(&at).await;
        let rename =
            |it: &mut api::UserEdit| (it.username, it.full_name) = (text("kim"), text("Kim Lee"));
        at.edit_user("kim.old", rename).await.done();

        for name in ["kim", "Kim+Lee", "kim.old"] {
            tab.open(&format!("/sign-ins?user={name}")).await;
            assert_eq!(rows(&tab).len(), 2, "{name}: {}", tab.page.text());
        }
        tab.open(&format!("/sign-ins?user=kim&hours=day&day={day}&start={start}&end={end}")).await;
        assert_eq!(rows(&tab).len(), 1, "{}", tab.page.text());
        open_latest(&mut tab).await;
        let results = Vec::from_iter(rows(&tab).into_iter().map(|row| row[1].clone()));
        assert_eq!(results, ["Passed", "Passed", "Denied", "Not evaluated", "Not evaluated"]);
        assert_says(&tab, "wrong_password");
        follow(&mut tab, "kim").await;
        assert_says(&tab, "Kim Lee");

        tab.open("/sign-ins?code=wrong_password").await;
        assert_eq!(rows(&tab).len(), 1);
    });
}

#[test]
fn a_browser_sign_in_by_push_is_one_row_that_names_the_phone() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.set("app.url", "https://mfa.example.org").await;
        at.user("shared").with_password(PASSWORD).await;
        at.app("shared").await;
        let known = at.view("shared").await.devices.remove(0).id;
        let app = at.app("shared").await;
        let id = at.view("shared").await.devices.into_iter().find(|it| it.id != known).unwrap().id;
        let body = MethodName { label: "Night shift".to_owned() };
        at.perform(api::RenameMethod { id, body }).await.done();
        at.edit_client("portal", |it| it.number_matching = Some(true)).await.done();

        let mut portal = at.tab(Pages::Portal);
        portal
            .go(portal.to("/sign-in", Some(format!("username=shared&password={PASSWORD}"))))
            .await;
        let number = portal.page.all("p").into_iter().find(|it| it.get("id") == "number");
        let number = number.expect("a number").text().parse().unwrap();
        app.say(approval(Some(number), "")).await.done();
        portal.open("/sign-in/next").await;

        tab.open("/sign-ins?user=shared").await;
        let rows = rows(&tab);
        assert!(matches!(&rows[..], [only] if only[4].contains("Night shift")), "{rows:?}");
    });
}

#[test]
fn a_role_for_a_group_cannot_open_the_sign_in_of_another_user() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("kim").with_password(PASSWORD).in_groups(&["board"]).await;
        at.user("jo").with_password(PASSWORD).in_groups(&["sales"]).await;
        for name in ["kim", "jo"] {
            assert_eq!(vpn.login(name, "wrong").await, Rejected);
        }
        let mut tab = at.console("hal", "helpdesk", &["sales"]).await;
        tab.open("/sign-ins/number/1").await;
        assert_says(&tab, "wrong_password");
        tab.open("/sign-ins/number/0").await;
        assert!(!tab.page.text().contains("kim"), "{}", tab.page.text());
    });
}

#[test]
fn a_fraud_report_stays_an_alert_until_it_is_dismissed_and_shows_only_on_its_user_s_page() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let report = async || {
            let sent = vpn.send(&Question::login("jo", PASSWORD));
            app.say(AppAnswer::Fraud).await.done();
            vpn.receive(&sent).await;
        };
        let count = async || at.perform(api::ListAlerts {}).await.done().len();
        report().await;
        at.pass(minutes(90)).await;
        assert_eq!(count().await, 1);
        let mut tab = owner(&at).await;
        tab.open("/people/named/ann").await;
        assert!(!tab.page.text().contains("reported fraud"));
        tab.open("/people/named/jo").await;
        assert_says(&tab, "jo reported fraud");

        tab.open("/alerts").await;
        press(&mut tab, "Dismiss fraud report", &[]).await;
        assert_says(&tab, "No active alerts");
        report().await;
        assert_eq!(count().await, 1, "a new report is a new alert");
    });
}
