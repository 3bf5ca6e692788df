//! A campaign's prompt at a web sign-in.

use watchword_api::{CampaignGoal, CampaignSpec, PORTAL_PAGE};

use super::*;
use crate::harness::{Outcome as _, Question, Rejected, flow, flow_at_both_levels, minutes};
use crate::people::campaign::{add, enrolment, retirement};

#[test]
fn the_prompt_can_be_skipped_for_the_day_until_the_deadline() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let spec = CampaignSpec {
            goal: Some(CampaignGoal::Add),
            old_method: None,
            message: text("Ask Kim in room 4."),
            ..retirement(&at, "sales").await
        };
        add(&at, spec).await;
        let mut tab = at.web_tab();
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        tab.assert_says("Ask Kim in room 4.");
        tab.press("Not now", &[]).await;
        assert_eq!(wiki.claims(&at, &tab).await["amr"][1], "otp");
        assert_eq!(at.view("jo").await.campaigns[0].skips, 1);

        let mut other = at.web_tab();
        wiki.sign_in(&mut other, ("jo", &jo), 1).await;
        assert_eq!(wiki.claims(&at, &other).await["amr"][1], "otp");

        at.pass(minutes(65)).await;
        let mut late = at.web_tab();
        late.open(&wiki.link()).await;
        late.type_password("jo", PASSWORD).await;
        late.assert_says("Set it up now");
        assert!(!late.page.text().contains("Not now"));
    });
}

const SET_UP: &str = "Set it up now";
const MAY_ADD: &str = "Choose a method";

/// Jo's tab at the prompt, after the password and a passcode.
async fn at_prompt(at: &Scene) -> (User, WebTab) {
    let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
    let wiki = Application::add(at, "wiki", |_| {}).await;
    add(at, retirement(at, "sales").await).await;
    let mut tab = at.web_tab();
    wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
    (jo, tab)
}

#[test]
fn set_up_continues_the_sign_in_and_its_second_factor_ages_as_usual() {
    flow_at_both_levels(async |at| {
        let (jo, mut tab) = at_prompt(&at).await;
        at.pass(minutes(3)).await;
        tab.press(SET_UP, &[]).await;
        if !at.is_upgraded() {
            tab.type_passcode(&jo, 1).await;
            return tab.assert_says(MAY_ADD);
        }
        tab.assert_says(MAY_ADD);
        at.pass(minutes(3)).await;
        reload(&mut tab).await;
        tab.assert_says("we need to verify your identity");
    });
}

#[test]
fn set_up_asks_again_after_a_pause() {
    flow(async |at| {
        let (_, mut tab) = at_prompt(&at).await;
        at.pass(minutes(6)).await;
        tab.press(SET_UP, &[]).await;
        tab.assert_says(ASKS_PASSWORD);
    });
}

#[test]
fn set_up_opens_no_portal_whose_policy_refuses_the_sign_in() {
    let policies: [fn(&mut PolicyChange); 2] = [
        |it| it.second_factor = text("passkey"),
        |it| it.denied_networks = texts(&["0.0.0.0/0", "::/0"]),
    ];
    for policy in policies {
        flow(async move |at| {
            let (_, mut tab) = at_prompt(&at).await;
            at.edit_client("portal", policy).await.done();
            tab.press(SET_UP, &[]).await;
            tab.assert_says(ASKS_PASSWORD);
        });
    }
}

#[test]
fn set_up_after_a_password_alone_asks_only_for_what_is_missing() {
    flow(async |at| {
        let canteen = Application::canteen(&at).await;
        at.user("new").with_password(PASSWORD).in_groups(&["hires"]).await;
        at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        add(&at, enrolment(&at, "hires", 1).await).await;
        add(&at, retirement(&at, "sales").await).await;
        for (name, question) in [("new", "invitation"), ("jo", "Enter your code")] {
            let mut tab = at.web_tab();
            tab.open(&canteen.link()).await;
            tab.type_password(name, PASSWORD).await;
            tab.press(SET_UP, &[]).await;
            tab.assert_says(question);
            assert!(!tab.page.text().contains(ASKS_PASSWORD), "{name}");
        }
    });
}

/// What ends a user's sessions, and leaves the password as it is.
async fn revoke(at: &Scene, round: usize) {
    let user = "jo".to_owned();
    if round == 0 {
        return at.perform(watchword_api::EndSessions { user }).await.map(drop).done();
    }
    at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
    at.edit_user("jo", |it| it.enabled = Some(true)).await.done();
}

#[test]
fn revocation_ends_every_sign_in_that_is_past_its_password() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        let canteen = Application::canteen(&at).await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let vpn = at.client("vpn").await;
        add(&at, retirement(&at, "sales").await).await;
        // The second round also shows that a sign-in begun after a revocation counts.
        for round in 0..2 {
            let mut tabs = [at.web_tab(), at.web_tab(), at.web_tab(), at.web_tab()];
            let links = [canteen.link(), canteen.link(), wiki.link(), PORTAL_PAGE.to_owned()];
            for (tab, link) in tabs.iter_mut().zip(links) {
                tab.open(&link).await;
                tab.type_password("jo", PASSWORD).await;
            }
            let [control, others @ ..] = &mut tabs;
            control.press(SET_UP, &[]).await;
            others[0].press(SET_UP, &[]).await;
            control.type_passcode(&jo, round as u64).await;
            control.assert_says(MAY_ADD);

            let challenge = vpn.ask(&Question::login("jo", PASSWORD)).await;

            revoke(&at, round).await;
            let answer =
                Question::login("jo", &jo.passcode(round as u64 + 1)).answering(&challenge);
            assert_eq!(vpn.ask(&answer).await.code, Rejected);
            for tab in others {
                tab.type_passcode(&jo, round as u64 + 1).await;
                tab.assert_says(ASKS_PASSWORD);
            }
        }
    });
}
