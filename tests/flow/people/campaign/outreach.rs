//! The emails and printed letters of campaigns.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_api::{InvitationCode, LetterRequest, NoFields};

use super::*;
use crate::harness::{Pages, assert_says, flow, flow_of_three, minutes, press};

const URL: &str = "https://mfa.example.org";
const MOMENT: Duration = Duration::from_secs(3);

async fn add_reachable(at: &Scene, name: &str) {
    at.user(name).with_password(PASSWORD).in_groups(&["sales"]).await;
    at.edit_user(name, |it| it.mail = text(&format!("{name}@example.org"))).await.done();
}

/// The code in the only letter for these users.
async fn print(at: &Scene, users: &[&str]) -> String {
    let body = LetterRequest { users: texts(users).unwrap_or_default() };
    let letters = at.perform(api::PrintLetters { name: "sales".to_owned(), body }).await.done();
    assert_eq!((letters.count, letters.more), (1, 0));
    assert!(letters.html.contains("<svg"), "no QR code");
    let (_, rest) = letters.html.split_once("enter the code ").expect("a code");
    let rest = rest.split_once('>').filter(|_| rest.starts_with('<')).map_or(rest, |it| it.1);
    rest.chars().take_while(|it| it.is_ascii_alphanumeric() || *it == '-').collect()
}

async fn is_valid(at: &Scene, code: &str) -> bool {
    let body = InvitationCode { code: code.to_owned() };
    at.perform(api::LookUpInvitation { body }).await.is_ok()
}

#[test]
fn remaining_users_are_invited_once_and_reminded_on_request() {
    flow(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        add_reachable(&at, "ann").await;
        add_reachable(&at, "done").await;
        at.add_phone("done", "+442079460123", watchword_core::user::device::Contact::Text).await;
        let message = text("Ask Kim in room 4.");
        add(&at, CampaignSpec { message, ..enrolment(&at, "sales", 100).await }).await;
        at.wait(MOMENT).await;
        let invited = || {
            Vec::from_iter(server.recipients().into_iter().filter(|it| it != "done@example.org"))
        };
        assert_eq!(invited(), ["ann@example.org"]);
        assert!(server.mails().iter().any(|it| it.contains("Ask Kim in room 4.")));

        add_reachable(&at, "late").await;
        at.pass(minutes(10)).await;
        at.wait(MOMENT).await;
        assert_eq!(invited(), ["ann@example.org", "late@example.org"]);
        at.perform(api::RemindCampaign { name: "sales".to_owned(), body: NoFields {} })
            .await
            .done();
        at.wait(MOMENT).await;
        assert_eq!(invited().len(), 4);
        assert_eq!(show(&at, "sales").await.emails_sent, 4);
    });
}

#[test]
fn everybody_gets_one_email_across_a_change_of_leader() {
    const USERS: usize = 30;
    flow_of_three(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        for number in 0..USERS {
            add_reachable(&at, &format!("p{number}")).await;
        }
        add(&at, enrolment(&at, "sales", 100).await).await;
        while server.recipients().len() < USERS / 3 {
            at.wait(Duration::from_millis(1)).await;
        }
        at.leader().kill().await;
        assert!(server.recipients().len() < USERS, "the leader had finished");
        at.wait(Duration::from_secs(30)).await;
        let all = server.recipients();
        assert_eq!(BTreeSet::from_iter(&all).len(), USERS);
        // Nobody can know what became of the emails that were under way.
        assert!(all.len() <= USERS + 3, "{all:?}");
    });
}

#[test]
fn a_letter_lasts_as_long_as_its_campaign_and_a_new_one_revokes_it() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.user("jo").with_password(PASSWORD).in_groups(&["sales"]).await;
        add(&at, enrolment(&at, "sales", 90 * 24).await).await;
        let lost = print(&at, &[]).await;
        assert_eq!(print(&at, &[]).await, lost, "a copy has the same code");
        let until = at.view("jo").await.invited_until.expect("an invitation");
        assert!(until >= show(&at, "sales").await.task.deadline, "{until}");
        let code = print(&at, &["jo"]).await;
        assert!(!is_valid(&at, &lost).await && is_valid(&at, &code).await);

        let mut tab = at.tab(Pages::Portal);
        tab.open("/MultiFactorAuth/invitation").await;
        press(&mut tab, "Continue", &[("code", &code)]).await;
        assert_says(&tab, "First, sign in with your password.");
        let body =
            api::FirstPassword { code: code.clone(), password: "the finder's choice".to_owned() };
        at.perform(api::ChooseFirstPassword { body }).await.refused();

        at.perform(api::RemoveCampaign { name: "sales".to_owned() }).await.done();
        assert!(!is_valid(&at, &code).await);
    });
}

#[test]
fn a_letter_does_not_replace_the_invitation_of_a_guest() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.user("guest").in_groups(&["sales"]).await;
        let code = at.perform(crate::people::guest::invitation("guest")).await.done().code;
        add(&at, enrolment(&at, "sales", 100).await).await;
        let body = LetterRequest { users: vec!["guest".to_owned()] };
        let why = at.perform(api::PrintLetters { name: "sales".to_owned(), body }).await.refused();
        assert!(why.contains("guest invitation") && is_valid(&at, &code).await, "{why}");
    });
}
