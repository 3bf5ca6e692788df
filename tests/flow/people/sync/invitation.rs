//! Each newcomer gets one invitation by mail.

use watchword_api::{AlertKind, CountPeople, RuleSpec};

use super::{MOMENT, add_source, alerts, audited, hire, run};
use crate::harness::Treatment;
use crate::harness::{Outcome as _, Scene, assert_says, flow, minutes, press, text};

const URL: &str = "https://mfa.example.org";

async fn add_inviting_source(at: &Scene) {
    add_source(at, "corp", RuleSpec { invite: true, ..RuleSpec::default() }).await;
    use_directory_in_portal(at).await;
}

async fn use_directory_in_portal(at: &Scene) {
    at.edit_client("portal", |it| it.first_factor = text("local,corp")).await.done();
}

fn addresses(count: u16) -> Vec<String> {
    (0..count).map(|number| format!("p{number}@corp.example")).collect()
}

#[test]
fn invitations_outlast_a_mail_server_that_is_down_and_arrive_once() {
    flow(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        at.cut("mail");
        hire(&at, 8);
        add_inviting_source(&at).await;
        run(&at).await;
        at.wait(40 * MOMENT).await;
        assert_eq!(audited(&at, "user.invite").await.len(), 3, "a retry needs no new code");

        // The next leader knows nothing of the codes that were not sent.
        at.repair("mail");
        at.restart().await;
        at.wait(3 * MOMENT).await;
        assert_eq!(server.recipients(), addresses(8));
        hire(&at, 8);
        run(&at).await;
        at.restart().await;
        at.wait(3 * MOMENT).await;
        assert_eq!(server.recipients(), addresses(8));
        assert!(at.view("p0").await.invited_until.is_some());
    });
}

#[test]
#[ignore = "slow"]
fn nobody_is_shown_as_invited_before_a_mail_server_has_taken_the_mail() {
    flow(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        let mut tab = at.console("ann", "owner", &[]).await;
        let invited = async || at.perform(CountPeople {}).await.done().all.status["invited"];
        at.cut("mail");
        hire(&at, 1);
        add_inviting_source(&at).await;
        run(&at).await;
        at.wait(3 * MOMENT).await;
        assert_eq!(invited().await, 0);
        tab.open("/people/named/p0").await;
        assert_says(&tab, "Invitation not sent");

        at.repair("mail");
        at.wait(minutes(2)).await;
        assert!(server.recipients().contains(&addresses(1)[0]));
        assert_eq!(invited().await, 1);
    });
}

#[test]
fn a_help_desk_whose_mail_is_rejected_has_invited_nobody_until_it_takes_a_code() {
    flow(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        let mut tab = at.console("ann", "owner", &[]).await;
        hire(&at, 1);
        add_source(&at, "corp", RuleSpec::default()).await;
        use_directory_in_portal(&at).await;
        run(&at).await;
        server.script(|_| Treatment::RefuseRecipient("550 5.1.1 no such user"));
        tab.open("/people/named/p0").await;
        press(&mut tab, "Send invitation", &[]).await;
        assert_says(&tab, "Email not sent.");
        assert_eq!(at.view("p0").await.invited_until, None);

        press(&mut tab, "Generate activation code", &[]).await;
        assert_says(&tab, "read them this code");
        assert!(at.view("p0").await.invited_until.is_some());
    });
}

#[test]
fn invitations_wait_with_an_alert_until_they_can_be_sent() {
    flow(async |at| {
        hire(&at, 1);
        add_inviting_source(&at).await;
        let notes = run(&at).await.notes.concat();
        assert!(notes.contains("there is no SMTP server"), "{notes}");
        let server = at.mail_server().await;
        let alert = alerts(&at, AlertKind::Invitations).await.concat();
        assert!(alert.contains("app.url"), "{alert}");
        at.set("app.url", URL).await;
        at.wait(MOMENT).await;
        assert_eq!(server.recipients(), addresses(1));
        assert_eq!(alerts(&at, AlertKind::Invitations).await, [""; 0]);
    });
}

#[test]
fn a_refused_address_holds_up_nobody_and_its_correction_gets_the_invitation() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.set("notify.changes_by_others", "0").await;
        let server = at.mail_server().await;
        hire(&at, 8);
        at.company().change(7, |it| it.mail = "unknown@corp.example".to_owned());
        add_inviting_source(&at).await;
        run(&at).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(server.recipients(), addresses(7));
        hire(&at, 8);
        run(&at).await;
        at.wait(2 * MOMENT).await;
        assert_eq!(server.recipients(), addresses(8));
    });
}

#[test]
fn invitations_wait_with_an_alert_until_the_portal_can_check_the_password() {
    flow(async |at| {
        at.set("app.url", URL).await;
        let server = at.mail_server().await;
        hire(&at, 1);
        add_source(&at, "corp", RuleSpec { invite: true, ..RuleSpec::default() }).await;
        run(&at).await;
        at.wait(MOMENT).await;
        let alert = alerts(&at, AlertKind::Invitations).await.concat();
        assert!(alert.contains("primary authentication") && server.mails().is_empty(), "{alert}");
        use_directory_in_portal(&at).await;
        at.wait(MOMENT).await;
        assert_eq!(server.recipients(), addresses(1));
    });
}
