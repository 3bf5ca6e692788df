//! A form counts once, and only for its own browser.

use std::time::Duration;

use watchword_api::{self as api, LoginState, PageStep, SignIn};
use watchword_core::user::device::Contact;

use super::*;
use crate::harness::passkey::{PAGE, VERIFIED, sign};
use crate::harness::{Outcome as _, approval, flow, flow_of_three, text};

/// How the two requests of a double click meet.
#[derive(Clone, Copy, Debug)]
enum Race {
    /// Both are under way at once, and the browser keeps the second answer.
    Together,
    /// The first is over, but the browser has dropped its answer.
    FirstDropped,
    /// The browser keeps the first answer, and the second request comes late.
    SecondDropped,
    /// The cookies of the first answer have arrived, but the old page was still there.
    AfterCookies,
}

const RACES: [Race; 4] =
    [Race::Together, Race::FirstDropped, Race::SecondDropped, Race::AfterCookies];

async fn double_click(tab: &mut Tab, form: Visit, race: Race) {
    let twin = tab.clone();
    match race {
        Race::Together => drop(tokio::join!(twin.ask(&form), tab.go(form.clone()))),
        Race::FirstDropped => {
            twin.ask(&form).await;
            tab.go(form).await;
        }
        Race::SecondDropped => {
            let mut late = twin;
            late.delay = Duration::from_millis(500);
            tokio::join!(late.ask(&form), tab.go(form.clone()));
            tab.open(&tab.visit.path.clone()).await;
        }
        Race::AfterCookies => {
            tab.go(form.clone()).await;
            tab.go(form).await;
        }
    }
}

async fn double_press(tab: &mut Tab, label: &str, typed: &str, race: Race) {
    double_click(tab, click(tab, label, typed), race).await;
}

async fn double_password(at: &Scene, password: &str, race: Race) -> Tab {
    let mut tab = at.tab(Pages::Portal);
    let form = password_form(&mut tab, "jo", password).await;
    double_click(&mut tab, form, race).await;
    tab
}

#[test]
#[ignore = "slow"]
fn double_clicks_send_one_text_count_one_guess_and_sign_in() {
    flow_of_three(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        for (round, race) in RACES.into_iter().enumerate() {
            let mut tab = at.tab(Pages::Portal);
            let wrong = password_form(&mut tab, "jo", "guess").await;
            tokio::join!(tab.ask(&wrong), tab.ask(&wrong));
            tab.ask(&wrong).await;
            at.settle().await;
            assert_eq!(at.view("jo").await.password_failures, 1, "{race:?}");

            let mut tab = double_password(&at, PASSWORD, race).await;
            // An identical incorrect passcode would count only once.
            double_press(&mut tab, "Continue", &format!("answer=1234{round}"), race).await;
            assert_eq!((title(&tab).as_str(), failures(&at).await), (TEXTED, 1), "{race:?}");
            double_press(&mut tab, "Send a new code", "", race).await;
            let code = format!("answer={}", carrier.passcode(2 * round + 1).await);
            double_press(&mut tab, "Continue", &code, race).await;
            assert_eq!((title(&tab).as_str(), failures(&at).await), (ACCOUNT, 0), "{race:?}");
            assert_eq!(carrier.requests().len(), 2 * round + 2, "{race:?}");
            assert_eq!(at.perform(api::ListSessions {}).await.done().len(), round + 1, "{race:?}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_double_click_asks_the_app_once_and_two_tabs_share_the_approval() {
    flow_of_three(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        for race in RACES {
            let mut tab = double_password(&at, PASSWORD, race).await;
            assert_eq!(app.logins().await.len(), 1, "{race:?}");
            app.say(approval(number(&tab), "")).await.done();
            let look = tab.visit.clone();
            double_click(&mut tab, look, race).await;
            assert_eq!(title(&tab), ACCOUNT, "{race:?}");
        }
    });
}

#[test]
fn a_passkey_that_signs_twice_signs_in() {
    flow_of_three(async |at| {
        crate::portal::passkey::enrol(&at).await;
        for (counter, race) in (10..).step_by(2).zip(RACES) {
            let mut tab = after_password(&at).await;
            let form = tab.page.all("form").into_iter().find(|it| it.has("data-passkey"));
            let challenge = form.expect("a question").get("data-passkey");
            let signed = |counter| {
                let it = sign(&challenge, PAGE, VERIFIED, counter);
                let fields = format!(
                    "credential={}&client_data={}&authenticator_data={}&signature={}",
                    it.credential, it.client_data, it.authenticator_data, it.signature
                );
                click(&tab, "Use a passkey", &fields)
            };
            let (first, second) = (signed(counter), signed(counter + 1));
            tab.ask(&first).await;
            double_click(&mut tab, second, race).await;
            assert_eq!((title(&tab).as_str(), failures(&at).await), (ACCOUNT, 0), "{race:?}");
        }
    });
}

#[test]
fn a_second_click_is_no_answer_to_the_next_question() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        at.set_temporary_pin("jo", "8302").await;
        let (mut tab, race) = (after_password(&at).await, Race::AfterCookies);
        double_press(&mut tab, "Continue", &format!("answer={}8302", jo.passcode(0)), race).await;
        assert!(tab.page.text().contains("Your PIN has expired"), "{}", tab.page.text());
        double_press(&mut tab, "Continue", "answer=905738", race).await;
        assert!(tab.page.text().contains("once more"), "{}", tab.page.text());
        double_press(&mut tab, "Continue", "answer=905738", Race::FirstDropped).await;
        assert_eq!(title(&tab), ACCOUNT);
    });
}

#[test]
#[ignore = "slow"]
fn a_double_click_leads_to_the_page_that_was_asked_for() {
    flow_of_three(async |at| {
        let jo = jo_with_token(&at).await;
        for (counter, race) in (0..).step_by(2).zip(RACES) {
            let mut tab = at.tab(Pages::Portal);
            tab.open("/sessions").await;
            give_password(&mut tab).await;
            let code = format!("answer={}", jo.passcode(counter));
            double_press(&mut tab, "Continue", &code, race).await;
            assert_eq!(tab.visit.path, "/sessions", "{race:?}");

            // The next person at this browser has not asked for it.
            sign_in_again(&mut tab).await;
            answer(&mut tab, &jo.passcode(counter + 1)).await;
            assert_eq!(title(&tab), ACCOUNT, "{race:?}");
        }
    });
}

#[test]
fn a_double_click_on_a_report_that_blocks_tells_what_is_known() {
    flow(async |at| {
        at.set("fraud.block_days", "1").await;
        for (name, race) in [("jo", Race::AfterCookies), ("mo", Race::FirstDropped)] {
            let user = at.user(name).with_password(PASSWORD).with_hotp().await;
            let mut tab = at.tab(Pages::Portal);
            let password = password_form(&mut tab, name, PASSWORD).await;
            tab.go(password).await;
            answer(&mut tab, &user.passcode(0)).await;
            let mut links = tab.page.all("a").into_iter().map(|link| link.get("href"));
            tab.open(&links.rfind(|link| link.contains("/sign-ins/")).expect("a sign-in")).await;
            double_press(&mut tab, "Report sign-in", "", race).await;
            match race {
                Race::AfterCookies => assert_eq!(title(&tab), "Thanks for letting us know"),
                _ => assert_says(&tab, "Sign in", "your account may be blocked"),
            }
        }
    });
}

#[test]
fn a_form_that_somebody_else_sends_again_gives_no_session() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        let app = at.app("jo").await;
        let (mut tab, mut thief) = (at.tab(Pages::Portal), at.tab(Pages::Portal));
        thief.open("/").await;
        let password = password_form(&mut tab, "jo", PASSWORD).await;
        tab.go(password.clone()).await;
        let hers = app.wait_for(1).await.remove(0);
        thief.go(password).await;
        app.answer(hers, approval(number(&tab), "")).await.done();
        tab.reload().await;
        thief.reload().await;
        assert_eq!([title(&tab), title(&thief)], [ACCOUNT, "Confirm on your phone"]);

        sign_in_again(&mut tab).await;
        choose(&mut tab, "Enter a code").await;
        let code = click(&tab, "Continue", &format!("answer={}", jo.passcode(0)));
        tab.go(code.clone()).await;
        assert_eq!(title(&tab), ACCOUNT);
        choose(&mut thief, "Enter a code").await;
        thief.go(code.clone()).await;
        assert_says(&thief, "Enter your code", "already been used");

        // The next person at the same browser presses the back button.
        press(&mut tab, "Sign out").await;
        tab.go(code).await;
        assert_eq!(title(&tab), "Sign in");
    });
}

#[test]
fn a_ticket_ends_with_its_sign_in_and_counts_at_no_other_site() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        let step = async |portal, key: &str, ticket, typed: SignIn| {
            let way = text("passcode");
            let page = Some(PageStep { key: key.to_owned(), ticket, way, ..PageStep::default() });
            let body = SignIn { portal, page, ..typed };
            at.perform(api::CreateSession { body }).await.done().login
        };
        let code = |counter| SignIn { passcode: Some(jo.passcode(counter)), ..SignIn::default() };
        let password = SignIn { username: "jo".into(), password: text(PASSWORD), ..code(0) };
        let asked = step(true, "1", None, SignIn { passcode: None, ..password }).await;
        let ticket = asked.progress.expect("its progress").ticket;
        assert_eq!(step(false, "2", ticket.clone(), code(0)).await.status, LoginState::Refused);
        assert_eq!(step(true, "3", asked.id, code(0)).await.status, LoginState::Refused);
        assert_eq!(step(true, "4", ticket.clone(), code(0)).await.status, LoginState::Accepted);
        assert_eq!(step(true, "5", ticket, code(1)).await.status, LoginState::Refused);
    });
}
