//! A step of the set-up list is done when it has worked.

use std::time::Duration;

use watchword_api::SetupStepKind::{Application, Directory, Mail, Nodes, People, SignIn};
use watchword_api::SetupStepState::{Begun, Done, Open};
use watchword_api::{self as api, ProviderTest, SetupStep, SetupStepKind};
use watchword_base::clock;

use super::{PASSWORD, heading, input, owner, send};
use crate::admin::owner::appoint;
use crate::harness::{Accepted, Outcome as _, Pages, Rejected, Scene, flow, flow_of_three};

pub(super) async fn step(at: &Scene, kind: SetupStepKind) -> SetupStep {
    let steps = at.perform(api::ShowSetup {}).await.done().all_steps();
    steps.into_iter().find(|step| step.kind == kind).expect("a step")
}

#[test]
fn a_step_is_done_when_it_has_worked_and_not_when_it_is_saved() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let steps = at.perform(api::ShowSetup {}).await.done().all_steps();
        let begun = steps.iter().filter(|step| step.state != Open).map(|step| step.kind);
        assert_eq!(
            (steps.len(), Vec::from_iter(begun)),
            (12, vec![api::SetupStepKind::SelfEnrolment])
        );

        at.directory(|_, _| None).await;
        assert_eq!(step(&at, Directory).await.state, Begun);
        at.user("mo").await;
        assert_eq!(step(&at, Directory).await.state, Done);

        assert!(step(&at, People).await.detail.contains("Without an SMTP server"));
        at.mail_server().await;
        let test = async || {
            let body = ProviderTest { number: "it@example.org".to_owned() };
            at.perform(api::TestProvider { name: "mail".to_owned(), body }).await.done().delivered
        };
        at.cut("mail");
        assert!(!test().await);
        assert_eq!(step(&at, Mail).await.state, Begun);
        at.repair("mail");
        assert!(test().await);
        assert_eq!(step(&at, Mail).await.state, Done);

        let body = serde_json::from_str("{}").expect("the defaults");
        at.perform(api::InviteUser { user: "mo".to_owned(), body }).await.done();
        assert_eq!(step(&at, People).await.state, Begun);
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(step(&at, People).await.state, Done);

        let vpn = at.client("vpn").await;
        assert_eq!(step(&at, Application).await.state, Begun);
        assert_eq!(vpn.login("jo", &format!("wrong,{}", jo.passcode(0))).await, Rejected);
        assert_eq!(step(&at, Application).await.state, Done);
        let refused = step(&at, SignIn).await;
        assert!(refused.state == Begun && refused.detail.contains("password"), "{refused:?}");
        at.bypass("jo", None).await.done();
        assert_eq!(vpn.login("jo", PASSWORD).await, Accepted);
        assert_eq!(step(&at, SignIn).await.state, Begun, "a bypass is no second factor");
        tab.open("/").await;
        assert_eq!(heading(&tab), "Get started: 7 steps remaining");

        assert_eq!(vpn.login("jo", &jo.both(1)).await, Accepted);
        assert_eq!(step(&at, SignIn).await.state, Done);
        tab.open("/").await;
        let text = tab.page.text();
        assert!(text.contains("Recent sign-ins") && text.contains("6 steps remaining"), "{text}");
    });
}

#[test]
#[ignore = "slow"]
fn three_nodes_count_while_one_of_them_may_fail() {
    flow_of_three(async |at| {
        assert_eq!(step(&at, Nodes).await.state, Done);
        let leader = at.leader();
        at.node((leader.number() + 1) % 3).kill().await;
        leader.wait(Duration::from_secs(15)).await;
        assert_eq!(step(&leader, Nodes).await.state, Begun);
    });
}

#[test]
fn the_list_can_be_hidden_and_each_of_its_buttons_leads_to_a_page() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let links = tab.page.all("ol").pop().expect("the list").all("a");
        assert_eq!(links.len(), 12);
        for link in links {
            let mut other = tab.clone();
            other.open(&link.get("href")).await;
            assert_eq!(other.status, 200, "{}", link.get("href"));
        }
        send(&mut tab, &[]).await;
        assert_eq!(heading(&tab), "The cluster is healthy");
        assert!(!tab.page.text().contains("Setup:"));
        tab.open("/setup").await;
        send(&mut tab, &[]).await;
        tab.open("/").await;
        assert_eq!(heading(&tab), "Get started: 11 steps remaining");
    });
}

#[test]
fn a_cluster_that_was_set_up_by_commands_gets_the_list_only_while_it_has_no_application() {
    flow(async |at| {
        let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
        appoint(&at, "ann", "owner").await;
        let mut browser = at.browser(Pages::Console);
        let first = browser.sign_in("ann", PASSWORD, &ann.passcode(0)).await;
        assert!(first.text.contains("Get started: "), "{first:?}");
        at.client("vpn").await;
        let page = browser.open("/").await.text;
        assert!(page.contains("The cluster is healthy") && !page.contains("Setup:"), "{page}");
    });
}

#[test]
fn a_page_that_is_reloaded_after_the_join_does_not_wait_for_another_node() {
    flow_of_three(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/nodes/add").await;
        assert_eq!(input(&tab, "newest").get("value"), "3");
        // The form as it was sent before the third node joined.
        send(&mut tab, &[("newest", "2")]).await;
        let watched: Vec<_> = tab.page.all("div").iter().map(|it| it.get("data-live")).collect();
        assert!(watched.iter().any(|it| it.ends_with("joining?after=2")), "{watched:?}");
    });
}

#[test]
fn a_replacement_has_a_day_in_the_console_too_and_needs_only_its_line() {
    flow_of_three(async |at| {
        let mut tab = owner(&at).await;
        let tomorrow =
            clock::rfc3339(at.run(async move |_| clock::now()).await.plus_ms(23 * 3_600_000));
        tab.open("/nodes/remove?node=3&replace=yes").await;
        send(&mut tab, &[]).await;
        let line = tab.page.all("code").first().expect("the line").text();
        assert!(line.starts_with("watchword join ") && !line.contains("--no-serve"), "{line}");
        let tokens = at.perform_on_host(api::ListJoinTokens {}).await.done();
        assert!(tokens.iter().any(|token| token.expires > tomorrow), "{tokens:?}");
    });
}
