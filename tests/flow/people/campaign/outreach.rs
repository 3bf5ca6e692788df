//! The emails of campaigns.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_api::NoFields;

use super::*;
use crate::harness::{flow, flow_of_three, minutes};

const URL: &str = "https://mfa.example.org";
const MOMENT: Duration = Duration::from_secs(3);

async fn add_reachable(at: &Scene, name: &str) {
    at.user(name).with_password(PASSWORD).in_groups(&["sales"]).await;
    at.edit_user(name, |it| it.mail = text(&format!("{name}@example.org"))).await.done();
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
