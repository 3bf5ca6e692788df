//! What the console and the terminal show of a diagnosis.

use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_api::{self as api, DiagnosisQuery};
use watchword_cli::command::monitoring::diagnosis::report;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Html, Nas, Outcome as _, Pages, Question, Rejected, Scene, Tab, assert_says, flow,
    minutes, relaxed_flow_of_three, text,
};

const PAGE: &str = "/sign-ins/diagnose";
const PASSWORD: &str = "correct horse";
const PAUSE: Duration = Duration::from_secs(5);

/// A gateway called `name`, which the cluster knows. Its users need only a password.
async fn known_gateway(at: &Scene, name: &str) -> Nas {
    at.user("jo").with_password(PASSWORD).await;
    let vpn = at.client_with("vpn", |policy| policy.second_factor = text("none")).await;
    assert_eq!(vpn.ask(&question(name, "jo")).await.code, Accepted);
    at.wait(PAUSE).await;
    vpn
}

fn question(gateway: &str, user: &str) -> Question {
    Question::login(user, PASSWORD).with(AttributeType::NAS_IDENTIFIER, gateway.as_bytes())
}

/// The gateway sends this request with a wrong secret, again and again.
async fn fail_for(at: &Scene, time: Duration, vpn: &Nas, question: &Question) {
    for _ in 0..time.as_secs() / PAUSE.as_secs() {
        vpn.knowing("a mistyped secret").send(question);
        at.wait(PAUSE).await;
    }
}

async fn follow(tab: &mut Tab, label: &str) {
    let main = tab.page.all("main").remove(0);
    let link = main.all("a").into_iter().find(|link| link.text().starts_with(label));
    tab.open(&link.unwrap_or_else(|| panic!("no {label}: {}", main.text())).get("href")).await;
}

fn notices(page: &Html) -> Vec<String> {
    let all = page.all("p").into_iter().filter(|it| it.get("class").starts_with("notice"));
    all.map(|notice| notice.text()).collect()
}

#[test]
fn log_and_user_lead_to_the_page_which_names_the_cause_and_shows_the_changes() {
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        let vpn = known_gateway(&at, "vpn-2").await;
        tab.open("/sign-ins").await;
        follow(&mut tab, "Diagnose").await;
        assert_says(&tab, "Nothing stands out");
        assert_says(&tab, "1 allowed, 0 denied, 0 unanswered");

        fail_for(&at, 6 * PAUSE, &vpn, &question("vpn-2", "jo")).await;
        tab.open("/people/named/jo").await;
        follow(&mut tab, "Diagnose").await;
        let shown = notices(&tab.page);
        let is_right = |text: &str| ["vpn-2", "secret", "jo"].iter().all(|it| text.contains(it));
        assert!(matches!(&shown[..], [only] if is_right(only)), "{shown:?}");
        let headings: Vec<_> = tab.page.all("h2").iter().map(Html::text).collect();
        for heading in ["Sign-ins of jo", "Gateways", "Nodes", "Dependencies", "Recent changes"] {
            assert!(headings.iter().any(|it| it == heading), "{heading}: {headings:?}");
        }
        assert_says(&tab, "1 allowed, 0 denied, 6 unanswered");
        follow(&mut tab, "vpn-2").await;
        assert_eq!(tab.page.all("tbody").remove(0).all("tr").len(), 1, "the gateway's sign-ins");

        for minutes in ["0", "21", "soon"] {
            tab.open(&format!("{PAGE}?minutes={minutes}")).await;
            assert_eq!((tab.status, notices(&tab.page).len()), (200, 1), "{minutes}");
            assert!(tab.page.all("table").is_empty(), "{minutes}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn alert_about_a_failing_gateway_leads_to_the_page() {
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        let vpn = known_gateway(&at, "vpn-2").await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        for user in ["kim", "lee", "max"] {
            at.user(user).await;
            fail_for(&at, PAUSE, &vpn, &question("vpn-2", user)).await;
            at.pass(minutes(3)).await;
        }
        fail_for(&at, minutes(1) + PAUSE, &vpn, &question("vpn-2", "jo")).await;
        tab.open("/alerts").await;
        follow(&mut tab, "Diagnose").await;
        assert_eq!(tab.visit.path, PAGE);
        assert_says(&tab, "Wrong secret");
    });
}

#[test]
fn help_desk_for_a_group_learns_nothing_about_other_users() {
    flow(async |at| {
        let vpn = known_gateway(&at, "vpn-2").await;
        assert_eq!(vpn.login("jo", "wrong").await, Rejected);
        let mut tab = at.console("hal", "helpdesk", &["sales"]).await;
        tab.open(&format!("{PAGE}?user=jo")).await;
        let text = tab.page.text();
        assert_eq!(tab.status, 200, "{text}");
        for hidden in ["Incorrect password", "Sign-ins of jo", "Recent changes", "RADIUS requests"]
        {
            assert!(!text.contains(hidden), "{hidden}: {text}");
        }
    });
}

#[test]
fn page_names_a_lost_quorum() {
    relaxed_flow_of_three(async |at| {
        let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
        let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
        let mut console = at.browser(Pages::Console);
        console.sign_in("ann", PASSWORD, &ann.passcode(0)).await;
        at.node(1).kill().await;
        at.node(2).kill().await;
        at.wait(4 * PAUSE).await;

        let query = DiagnosisQuery::default();
        let diagnosis = at.perform_on_host(api::Diagnose { query }).await.done();
        assert_eq!(diagnosis.causes[0].code, api::CauseCode::NoQuorum);
        let loaded = console.open(PAGE).await;
        assert_eq!(loaded.status, 200, "{}", loaded.text);
        let page = Html(loaded.text);
        assert!(notices(&page).last().is_some_and(|it| it.contains("quorum")), "{}", page.text());
        assert_eq!(notices(&page).len(), 2, "the age of the state, and the cause");
        assert!(page.text().contains("Not all nodes have reported"), "{}", page.text());
    });
}

#[test]
fn markup_in_the_name_of_a_gateway_or_user_stays_text() {
    const GATEWAY: &str = "<script>a()</script>\x1b[2J\nFORGED";
    const USERS: [&str; 2] = ["\"><img src=x onerror=b()>", "<img src=y>\x1b[2J\nFORGED\u{202e}"];
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        let vpn = known_gateway(&at, GATEWAY).await;
        for user in USERS {
            assert_eq!(vpn.ask(&question(GATEWAY, user)).await.code, Rejected);
        }
        for user in USERS {
            fail_for(&at, 3 * PAUSE, &vpn, &question(GATEWAY, user)).await;
        }
        let user = USERS[0];
        let parameters = serde_urlencoded::to_string([("user", user)]).expect("a query");
        tab.open(&format!("{PAGE}?{parameters}")).await;
        let main = tab.page.all("main").remove(0);
        assert!(!main.0.contains("<script") && !main.0.contains("<img"), "{main:?}");
        assert_says(&tab, "<script>a()</script>");
        assert_says(&tab, user);

        let diagnose = async |user| {
            let query = DiagnosisQuery { user: text(user), ..DiagnosisQuery::default() };
            at.perform(api::Diagnose { query }).await
        };
        let shown = report(&diagnose(user).await.done());
        assert!(shown.contains("<script>a()</script>") && shown.contains(user), "{shown}");
        assert!(!shown.contains(['\x1b', '\r', '\u{202e}']), "{shown:?}");
        assert!(shown.lines().all(|line| !line.trim().starts_with("FORGED")), "{shown}");
        assert!(diagnose(USERS[1]).await.refused().contains("control or invisible character"));
    });
}
