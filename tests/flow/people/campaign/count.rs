//! A campaign's counts are what happens: to whom a reminder goes, who gets a letter, who loses access.

use std::time::Duration;

use watchword_api::{LetterRequest, MemberFilter};
use watchword_core::campaign::Standing;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Contact;

use super::*;
use crate::harness::{assert_says, flow, press};
use crate::people::guest;

const MOMENT: Duration = Duration::from_secs(10);

async fn add_user(at: &Scene, name: &str, mail: &str) {
    at.user(name).with_password(PASSWORD).in_groups(&["sales"]).await;
    at.edit_user(name, |it| it.mail = text(mail)).await.done();
}

async fn block(at: &Scene, user: &str, seconds: u64) {
    let body = api::BlockSpec {
        reason: "test".to_owned(),
        seconds: Some(seconds),
        until_unblocked: false,
    };
    at.perform(api::BlockUser { user: user.to_owned(), body }).await.done();
}

async fn listed(at: &Scene, campaign: &str, progress: MemberFilter) -> Vec<String> {
    let query =
        UserFilter { campaign: text(campaign), progress: Some(progress), ..UserFilter::default() };
    usernames(at, query).await
}

/// Asks about each user of the campaign "sales", without cohorts.
fn expected(state: &State, filter: MemberFilter, now: Timestamp) -> Vec<String> {
    let (id, campaign) = state.campaign_by_name("sales").expect("the campaign");
    let users = state.users_after(None).filter(|&(user, record)| {
        let remains = state.standing(campaign, user, now) == Some(Standing::Remaining);
        let has_letter = state.has_letter(id, user, now);
        match filter {
            MemberFilter::Remaining => remains,
            MemberFilter::Done => state.standing(campaign, user, now) == Some(Standing::Done),
            MemberFilter::Emailed => state.is_emailed_by(id, user, now),
            MemberFilter::EmailRejected => remains && state.outreach(id, user).is_rejected(),
            MemberFilter::NoEmail => remains && record.profile.mail.is_empty(),
            MemberFilter::NeedsLetter => remains && state.is_written_to_by(id, user) && !has_letter,
            MemberFilter::HasLetter => remains && has_letter,
            MemberFilter::Unable => remains && state.portal_obstacle(record).is_some(),
            // The cluster has no application.
            MemberFilter::LosingAccess => false,
        }
    });
    users.map(|(user, _)| state.own_name(user).to_string()).collect()
}

/// One of the things that change a count. Some are refused for some users, which changes nothing.
async fn change(at: &Scene, user: &str, kind: u64) {
    let name = user.to_owned();
    let letters =
        |users| api::PrintLetters { name: "sales".to_owned(), body: LetterRequest { users } };
    let role = api::GrantView { role: "auditor".to_owned(), groups: Vec::new() };
    match kind {
        0 => drop(at.perform(guest::invitation(user)).await),
        1 => drop(at.perform(letters(vec![name])).await),
        2 => drop(at.perform(letters(Vec::new())).await),
        3 => drop(at.perform(api::AddAdministrator { user: name, body: role }).await),
        4 => block(at, user, 25).await,
        5 => drop(at.edit_user(user, |it| it.mail = text("unknown@example.org")).await),
        6 => drop(at.edit_user(user, |it| it.mail = text(&format!("{user}@example.org"))).await),
        7 => drop(at.edit_user(user, |it| it.mail = text("")).await),
        8 => at.restart().await,
        _ => at.wait(2 * MOMENT).await,
    }
}

#[test]
fn each_count_and_list_follows_each_change_at_once() {
    const USERS: u64 = 12;
    flow(async |at| {
        at.set("app.url", "https://mfa.example.org").await;
        at.mail_server().await;
        for number in 0..USERS {
            let name = format!("u{number:02}");
            let user = at.user(&name).in_groups(&["sales"]);
            if number % 2 == 0 {
                user.await
            } else {
                user.with_password(PASSWORD).await
            };
            let mailbox = ["", "unknown@example.org", "team@example.org"][number as usize % 3];
            at.edit_user(&name, |it| it.mail = text(mailbox)).await.done();
        }
        at.user("u00-early").with_password(PASSWORD).in_groups(&["sales", "early"]).await;
        at.edit_user("u00-early", |it| it.mail = text("early@example.org")).await.done();
        add(&at, enrolment(&at, "early", 50).await).await;
        add(&at, enrolment(&at, "sales", 100).await).await;
        let mut seed = 1_u64;
        for step in 0..40 {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            change(&at, &format!("u{:02}", (seed >> 33) % USERS), (seed >> 48) % 11).await;
            at.wait(MOMENT).await;
            // Without an index, there is no roster that could be stale.
            show(&at, "sales").await;
            let view = show(&at, "sales").await;
            let now = at.run(async |_| clock::now()).await;
            for filter in MemberFilter::ALL {
                let users = at.look(|state| expected(state, filter, now));
                assert_eq!(listed(&at, "sales", filter).await, users, "{filter} at step {step}");
                assert_eq!(view.count(filter), users.len() as u64, "{filter} at step {step}");
            }
        }
    });
}

#[test]
fn a_reminder_and_a_download_reach_as_many_users_as_the_page_says() {
    flow(async |at| {
        at.set("app.url", "https://mfa.example.org").await;
        let server = at.mail_server().await;
        for name in ["al", "bea", "blocked"] {
            add_user(&at, name, &format!("{name}@example.org")).await;
        }
        block(&at, "blocked", 86_400).await;
        add_user(&at, "rejected", "unknown@example.org").await;
        add_user(&at, "paper", "").await;
        at.user("without-password").in_groups(&["sales"]).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        let preview =
            api::CampaignDraft { campaign: None, change: enrolment(&at, "sales", 100).await };
        let preview = at.perform(api::PreviewCampaign { body: preview }).await.done();
        assert_eq!(preview.sending.map(|it| it.emails), Some(3));
        add(&at, enrolment(&at, "sales", 100).await).await;
        at.wait(MOMENT).await;
        let view = show(&at, "sales").await;
        assert_eq!((view.email_rejected, view.needing_letter, view.unable), (1, 2, 1));
        assert_eq!(at.view("rejected").await.campaigns[0].emailed, None);

        tab.open("/campaigns/named/sales").await;
        assert_says(&tab, "No contact yet Email rejected: ");
        assert_says(&tab, "no such user");
        press(&mut tab, "Download letters", &[]).await;
        assert_eq!(tab.page.0.matches("enter the code").count(), 2);
        tab.open("/campaigns/named/sales/remind").await;
        assert_says(&tab, "This sends 3 emails");
        press(&mut tab, "Send reminder", &[]).await;
        assert_says(&tab, "A reminder is being sent to 3 users.");
        at.wait(MOMENT).await;
        assert_eq!(server.recipients().len(), 4);

        at.edit_user("rejected", |it| it.mail = text("found@example.org")).await.done();
        at.wait(MOMENT).await;
        assert!(server.recipients().contains(&"found@example.org".to_owned()));
        assert_eq!(show(&at, "sales").await.email_rejected, 0);
    });
}

#[test]
fn a_campaign_warns_if_its_emails_take_until_after_the_deadline() {
    flow(async |at| {
        at.set("app.url", "https://mfa.example.org").await;
        let body = serde_json::json!({
            "name": "slow", "sender": "mfa@example.org", "per_minute": 1,
            "gateway": {"smtp": {"address": "mail:25", "security": "none"}},
        });
        let body = serde_json::from_value(body).expect("a provider");
        at.perform(api::PutProvider { body }).await.done();
        for number in 0..10 {
            add_user(&at, &format!("u{number}"), &format!("u{number}@example.org")).await;
        }
        let now = at.run(async |_| clock::now()).await;
        for (minutes, is_late) in [(5, true), (60, false)] {
            let deadline = Some(clock::rfc3339(now.plus_ms(minutes * 60_000)));
            let change = CampaignSpec { deadline, ..enrolment(&at, "sales", 1).await };
            let body = api::CampaignDraft { campaign: None, change };
            let warnings = at.perform(api::PreviewCampaign { body }).await.done().warnings;
            assert_eq!(warnings.iter().any(|it| it.contains("after the deadline")), is_late);
        }
    });
}

#[test]
fn campaigns_with_one_deadline_count_only_their_own_losses() {
    flow(async |at| {
        at.carrier().await;
        at.client("vpn").await;
        for name in ["app", "both", "leaving"] {
            at.user(name).with_password(PASSWORD).with_totp().in_groups(&["sales"]).await;
        }
        at.user("phone").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.add_phone("phone", "+442079460123", Contact::Text).await;
        at.add_phone("both", "+442079460124", Contact::Text).await;
        // This account expires at the deadline anyway.
        let now = at.run(async |_| clock::now()).await;
        let day = |days: u64| text(&clock::rfc3339(now.plus_ms(days * 24 * HOUR_MS))[..10]);
        at.edit_user("leaving", |it| it.valid_until = day(9)).await.done();
        let apps = CampaignSpec { deadline: day(10), ..retirement(&at, "sales").await };
        let phones = CampaignSpec {
            name: text("phones"),
            old_method: Some(MethodType::Text),
            ..apps.clone()
        };
        let passkeys = CampaignSpec {
            name: text("passkeys"),
            goal: Some(CampaignGoal::Add),
            old_method: None,
            ..apps.clone()
        };
        for spec in [apps, phones, passkeys] {
            add(&at, spec).await;
        }
        let losers = async |name| listed(&at, name, MemberFilter::LosingAccess).await;
        assert_eq!(losers("sales").await, ["app", "both"]);
        assert_eq!(losers("phones").await, ["both", "phone"]);
        assert_eq!(losers("passkeys").await, [""; 0]);
        assert_eq!(show(&at, "passkeys").await.losing_access, 0);
    });
}

#[test]
fn a_role_for_some_groups_finds_only_the_campaigns_of_its_users() {
    flow(async |at| {
        at.user("jo").in_groups(&["sales", "travel"]).await;
        at.user("kim").in_groups(&["board", "travel"]).await;
        for group in ["board", "travel"] {
            add(&at, enrolment(&at, group, 100).await).await;
        }
        let mut desk = at.console("ann", "helpdesk", &["sales"]).await;
        desk.open("/campaigns").await;
        assert_says(&desk, "Groups outside your role");
        assert!(!desk.page.text().contains("board"));
        for page in ["/campaigns/named/", "/people?campaign="] {
            desk.open(&format!("{page}absent")).await;
            let unknown = (desk.status, desk.page.text().replace("absent", "board"));
            desk.open(&format!("{page}board")).await;
            assert_eq!((desk.status, desk.page.text()), unknown);
        }
    });
}
