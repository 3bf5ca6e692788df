//! Every form of the portal after a double click, a reload, back, a second tab, a slow line and a
//! pause: nothing happens twice, nothing that worked is lost, and the page tells the truth.

mod newcomer;
mod person;
mod script;
mod slip;

use std::collections::BTreeSet;

use axum::body::Body;
use axum::http::Request;
use axum::http::header::ALLOW;
use watchword_api as api;
use watchword_front_pages::{NodeApi, portal};
use watchword_front_web::in_process_api;

use crate::harness::{Outcome as _, Pages, Scene, Tab, Visit, flow, flow_of_three, minutes};
use person::Person;
use script::Case;
use slip::{REPEATED, SLIPS, Trial};

/// One of the four parts of the script. With three nodes, the whole script takes many minutes.
fn part(number: usize) -> Vec<Case> {
    script::cases().into_iter().skip(number).step_by(4).collect()
}

async fn slip_at_forms(at: Scene, cases: Vec<Case>) {
    let carrier = at.carrier().await;
    at.set(
        "portal.offers",
        "app, passkey, text, authenticator, codes, questions, pin, method, language, bypass",
    )
    .await;
    let (mut serial, mut faults) = (0, Vec::new());
    let mut person = async || {
        serial += 1;
        Person::new(&at, &carrier, serial).await
    };
    for case in &cases {
        let plain = Trial::new(case, person().await).await.plain().await;
        println!("{}: {plain:?}", case.name);
        for slip in SLIPS {
            if let Err(fault) = Trial::new(case, person().await).await.make(slip, &plain).await {
                println!("  {slip:?}: {fault}");
                faults.push(format!("{}: {slip:?}", case.name));
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
#[ignore = "slow"]
fn no_slip_at_any_form_does_harm_at_any_node_part_1() {
    flow_of_three(async |at| slip_at_forms(at, part(0)).await);
}

#[test]
#[ignore = "slow"]
fn no_slip_at_any_form_does_harm_at_any_node_part_2() {
    flow_of_three(async |at| slip_at_forms(at, part(1)).await);
}

#[test]
#[ignore = "slow"]
fn no_slip_at_any_form_does_harm_at_any_node_part_3() {
    flow_of_three(async |at| slip_at_forms(at, part(2)).await);
}

#[test]
#[ignore = "slow"]
fn no_slip_at_any_form_does_harm_at_any_node_part_4() {
    flow_of_three(async |at| slip_at_forms(at, part(3)).await);
}

#[test]
fn the_script_has_every_form_of_the_portal() {
    flow(async |at| {
        let describe = |node: watchword_sim::environment::host::Handles| async move {
            format!("{:?}", portal(NodeApi::in_process(in_process_api(node.admin))))
        };
        let router = at.run(describe).await;
        let mut posted = BTreeSet::<String>::new();
        for route in router.split('"').filter(|part| part.starts_with('/')) {
            // No route takes this method, so each says which it takes.
            let request = Request::put(route.replace(['{', '}', '*'], ""));
            let request = request.header("sec-fetch-site", "same-origin").body(Body::empty());
            let answer = at.serve(Pages::Portal, request.expect("a request")).await;
            let allowed = answer.headers.get(ALLOW).and_then(|methods| methods.to_str().ok());
            posted.extend(allowed.filter(|it| it.contains("POST")).map(|_| route.to_owned()));
        }
        // This form is on a page of a web application's sign-in. See `web::session::enrolment`.
        assert!(posted.remove("/sign-in/enrol"));
        // This one takes a number that only a help desk knows. See `portal::help_desk`.
        assert!(posted.remove("/verify"));
        // This one is for a user without a password. See `people::guest`.
        assert!(posted.remove("/sign-in/first-password"));
        // This one is for a user without a method. See `web::session::first_method`.
        assert!(posted.remove("/sign-in/request-invitation"));
        let known: BTreeSet<_> = script::cases().into_iter().map(|case| case.route).collect();
        assert_eq!(posted, known, "add the form to tests/flow/portal/forms/script.txt");
    });
}

/// The first form of the page that goes to `address`, with its hidden fields and these others.
fn filled(tab: &Tab, address: &str, typed: &str) -> Visit {
    let mut forms = tab.page.all("form").into_iter();
    let form = forms.find(|form| form.get("action").ends_with(address)).expect("the form");
    let hidden = form.all("input").into_iter().filter(|input| input.get("type") == "hidden");
    let hidden: Vec<_> =
        hidden.map(|it| format!("{}={}", it.get("name"), it.get("value"))).collect();
    tab.to(&form.get("action"), Some(format!("{typed}&{}", hidden.join("&"))))
}

async fn signed_in(at: &Scene, mut tab: Tab, name: &str) -> Tab {
    let user = at.user(name).with_password("horse").with_hotp().await;
    let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
    at.perform(api::AddAdministrator { user: name.to_owned(), body }).await.done();
    tab.go(tab.to("/sign-in", Some(format!("username={name}&password=horse")))).await;
    tab.go(tab.to("/sign-in/next", Some(format!("answer={}", user.passcode(0))))).await;
    tab
}

#[test]
fn a_reload_in_the_console_draws_no_second_pin() {
    flow_of_three(async |at| {
        at.set("console.idle_minutes", "0").await;
        let mut tab = signed_in(&at, at.tab(Pages::Console), "ann").await;
        at.user("jo").await;
        let changes = async || {
            let query = api::AuditQuery { user: Some("jo".to_owned()), ..Default::default() };
            at.perform(api::ListChanges { query }).await.done().items.len()
        };
        let before = changes().await;
        tab.open("/people/named/jo/pin").await;
        tab.go(filled(&tab, "/pin", "")).await;
        let first = tab.page.text();
        assert!(first.contains("It will not be shown again"), "{first}");
        tab.reload().await;
        assert_eq!((tab.page.text(), changes().await), (first, before + 1));
        at.pass(minutes(60)).await;
        tab.reload().await;
        assert!(tab.page.text().contains(REPEATED), "{}", tab.page.text());
        assert_eq!(changes().await, before + 1);
    });
}

#[test]
fn a_form_counts_with_other_values_but_not_for_somebody_else() {
    flow(async |at| {
        let mut tab = signed_in(&at, at.tab(Pages::Portal), "jo").await;
        tab.open("/language").await;
        let [german, french, spanish] =
            ["de", "fr", "es"].map(|code| filled(&tab, "/language", &format!("language={code}")));
        tab.go(german).await;
        tab.go(french).await;
        assert!(tab.page.0.contains(r#"<html lang="fr">"#), "{:?}", tab.page);

        signed_in(&at, tab.clone(), "mo").await;
        tab.go(spanish).await;
        assert!(!tab.page.0.contains(r#"<html lang="es">"#), "{:?}", tab.page);
        assert_eq!((tab.visit.path.as_str(), tab.page.news().len()), ("/language", 1));
    });
}

#[test]
fn sessions_and_sign_ins_name_the_browser() {
    flow(async |at| {
        // The second request, which decides, goes through the host in the DMZ.
        let mut tab = signed_in(&at, at.tab(Pages::Portal), "jo").await;
        for page in ["/sessions", "/sign-ins"] {
            tab.open(page).await;
            let text = tab.page.text();
            assert!(text.contains("Firefox on Windows"), "{text}");
        }
    });
}

#[test]
fn nobody_is_told_to_cancel_again_a_bypass_that_has_ended() {
    flow(async |at| {
        at.set("portal.offers", "bypass").await;
        at.set("bypass.seconds", "86400").await;
        let mut tab = signed_in(&at, at.tab(Pages::Portal), "jo").await;
        tab.open("/bypass").await;
        tab.go(filled(&tab, "/bypass", "")).await;
        at.pass(minutes(61)).await;
        tab.go(filled(&tab, "/bypass/end", "")).await;
        // This sign-in uses the bypass up.
        tab.go(filled(&tab, "/sign-in", "username=jo&password=horse")).await;
        let news = tab.page.news();
        assert!(matches!(&news[..], [only] if only.contains("nothing to cancel")), "{news:?}");
    });
}
