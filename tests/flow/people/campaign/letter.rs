//! The printed letters of campaigns. None ends a code without saying so.

use std::time::Duration;

use watchword_api::{InvitationCode, InvitationSpec, LetterEffect, LetterRequest, Letters};

use super::*;
use crate::harness::{Pages, assert_says, flow, flow_at_both_levels, press};

const URL: &str = "https://mfa.example.org";

async fn letters(at: &Scene, users: &[&str]) -> Letters {
    let body = LetterRequest { users: texts(users).unwrap_or_default() };
    at.perform(api::PrintLetters { name: "sales".to_owned(), body }).await.done()
}

fn code_in(text: &str) -> String {
    let (_, rest) = text.split_once("enter the code ").expect("a code");
    let rest = rest.split_once('>').filter(|_| rest.starts_with('<')).map_or(rest, |it| it.1);
    rest.chars().take_while(|it| it.is_ascii_alphanumeric() || *it == '-').collect()
}

/// The code in the only letter for these users.
async fn print(at: &Scene, users: &[&str]) -> String {
    let letters = letters(at, users).await;
    assert_eq!((letters.count, letters.more), (1, 0));
    assert!(letters.html.contains("<svg"), "no QR code");
    code_in(&letters.html)
}

async fn is_valid(at: &Scene, code: &str) -> bool {
    let body = InvitationCode { code: code.to_owned() };
    at.perform(api::LookUpInvitation { body }).await.is_ok()
}

async fn effect(at: &Scene, user: &str) -> Option<LetterEffect> {
    at.view(user).await.campaigns[0].letter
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
fn a_first_letter_keeps_the_emailed_link_and_a_replacement_says_what_ends() {
    flow(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        at.user("jo").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        add(&at, enrolment(&at, "sales", 100).await).await;
        at.wait(Duration::from_secs(5)).await;
        let mut tab = at.console("ann", "helpdesk", &[]).await;
        tab.open("/people/named/jo").await;
        press(&mut tab, "Download letter", &[]).await;
        let code = code_in(&tab.page.0);
        assert!(server.mails()[0].contains(&code) && is_valid(&at, &code).await);

        tab.open("/people/named/jo").await;
        assert_says(&tab, "Replace letter");
        assert_says(&tab, "revokes its code, and the link in earlier emails");
        assert_eq!(letters(&at, &["jo"]).await.revoked, ["jo"]);
        assert!(!is_valid(&at, &code).await);

        at.edit_user("jo", |it| it.mail = text("joanna@example.org")).await.done();
        at.wait(Duration::from_secs(2)).await;
        assert_eq!(show(&at, "sales").await.with_letter, 0, "its code has ended with the address");
    });
}

#[test]
fn a_download_repeats_an_invitation_or_says_that_it_has_ended() {
    flow_at_both_levels(async |at| {
        at.set("app.url", URL).await;
        at.user("jo").with_password(PASSWORD).in_groups(&["sales"]).await;
        let body =
            InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: false };
        let code = at.perform(api::InviteUser { user: "jo".to_owned(), body }).await.done().code;
        add(&at, enrolment(&at, "sales", 100).await).await;
        let announced = effect(&at, "jo").await == Some(LetterEffect::ReplacesInvitation);
        let letters = letters(&at, &[]).await;
        let has_ended = !is_valid(&at, &code).await;
        assert_eq!((announced, letters.revoked == ["jo"]), (has_ended, has_ended));
        assert!(is_valid(&at, &code_in(&letters.html)).await);
    });
}

#[test]
fn a_guest_gets_her_own_code_by_name_and_not_from_a_help_desk() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.mail_server().await;
        at.user("guest").in_groups(&["sales"]).await;
        at.edit_user("guest", |it| it.mail = text("guest@example.org")).await.done();
        let mut invitation = crate::people::guest::invitation("guest");
        invitation.body.mail = true;
        invitation.body.seconds = 86_400;
        at.perform(invitation).await.done();
        assert_eq!(add(&at, enrolment(&at, "sales", 100).await).await.needing_letter, 0);
        let mut desk = at.console("ann", "helpdesk", &[]).await;
        desk.open("/people/named/guest").await;
        assert!(!desk.page.text().contains("Download letter"));

        assert_eq!(effect(&at, "guest").await, Some(LetterEffect::GuestCode));
        let code = print(&at, &["guest"]).await;
        assert_eq!(print(&at, &["guest"]).await, code);
        let body = api::FirstPassword { code, password: "Quilt-7 marmot lantern!".to_owned() };
        at.perform(api::ChooseFirstPassword { body }).await.done();
    });
}

#[test]
fn a_letter_does_not_replace_the_invitation_of_a_guest() {
    flow_at_both_levels(async |at| {
        at.set("app.url", URL).await;
        at.user("guest").in_groups(&["sales"]).await;
        let code = at.perform(crate::people::guest::invitation("guest")).await.done().code;
        add(&at, enrolment(&at, "sales", 100).await).await;
        let is_offered = effect(&at, "guest").await.is_some();
        let body = LetterRequest { users: vec!["guest".to_owned()] };
        let printed = at.perform(api::PrintLetters { name: "sales".to_owned(), body }).await;
        assert_eq!(printed.is_ok(), is_offered);
        assert!(is_valid(&at, &code).await);
    });
}

#[test]
fn no_code_that_an_administrator_has_seen_outlives_that_role_through_a_letter() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.user("jo").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.user("guest").in_groups(&["sales"]).await;
        let ed = at.user("ed").with_password(PASSWORD).with_hotp().await;
        let body = api::GrantView { role: "administrator".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "ed".to_owned(), body }).await.done();
        add(&at, enrolment(&at, "sales", 100).await).await;
        let passcode = Some(ed.passcode(0));
        let username = "ed".to_owned();
        let secret = at
            .sign_in(api::SignIn {
                username,
                password: text(PASSWORD),
                passcode,
                ..Default::default()
            })
            .await;
        let mut invitation = crate::people::guest::invitation("jo");
        invitation.body.choose_password = false;
        let seen = at.perform_as(&secret, invitation).await.done().code;
        assert_eq!(effect(&at, "jo").await, Some(LetterEffect::ReplacesInvitation));
        assert!(print(&at, &["jo"]).await != seen && !is_valid(&at, &seen).await);

        at.perform(crate::people::guest::invitation("guest")).await.done();
        let body = LetterRequest { users: vec!["guest".to_owned()] };
        at.perform_as(&secret, api::PrintLetters { name: "sales".to_owned(), body })
            .await
            .refused();
    });
}

#[test]
fn campaign_offers_no_letters_without_a_public_url() {
    flow(async |at| {
        at.user("jo").with_password("correct horse").in_groups(&["sales"]).await;
        add(&at, enrolment(&at, "sales", 100).await).await;
        let mut desk = at.console("ann", "owner", &[]).await;
        for (url, is_offered) in [("", false), ("https://mfa.example.org", true)] {
            at.set("app.url", url).await;
            desk.open("/campaigns/named/sales").await;
            assert_eq!(desk.page.text().contains("Download letters"), is_offered);
            assert_eq!(desk.page.text().contains("No letters can be printed"), !is_offered);
        }
    });
}
