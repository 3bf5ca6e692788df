//! The outbox loses nothing and sends at most one copy too many, whatever the provider does.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use watchword_admin::BackgroundTask;
use watchword_api::{
    self as api, BulkAction, BulkSpec, InvitationSpec, JobStart, NoFields, OutboxFilter,
    OutboxStatus, OutboxView,
};
use watchword_core::user::device::Contact;

use super::campaign::{add, enrolment};
use super::guest;
use crate::harness::{
    MailServer, Outcome as _, Scene, Treatment, assert_says, days, flow, flow_at_both_levels,
    flow_of_three, minutes, press, text,
};

const PASSWORD: &str = "correct horse";
const MOMENT: Duration = Duration::from_secs(2);

async fn mail_server(at: &Scene) -> MailServer {
    at.set("app.url", "https://mfa.example.org").await;
    at.set("notify.changes_by_others", "0").await;
    at.mail_server().await
}

async fn add_user(at: &Scene, name: &str, group: &str) {
    at.user(name).with_password(PASSWORD).in_groups(&[group]).await;
    at.edit_user(name, |it| it.mail = text(&format!("{name}@example.org"))).await.done();
}

async fn add_users(at: &Scene, count: usize) -> Vec<String> {
    let names: Vec<_> = (0..count).map(|number| format!("p{number:02}")).collect();
    for name in &names {
        add_user(at, name, "sales").await;
    }
    names
}

async fn start_campaign(at: &Scene) {
    let mut campaign = enrolment(at, "sales", 2_000).await;
    campaign.reminder_days = Some(0);
    add(at, campaign).await;
}

async fn act(at: &Scene, action: BulkAction, users: &[String]) {
    let body = BulkSpec {
        action,
        group: None,
        users: users.to_vec(),
        filter: None,
        options: Default::default(),
    };
    let id = at.perform(api::PrepareBulkAction { body }).await.done().id;
    at.perform(api::StartJob { id, body: JobStart::default() }).await.done();
}

fn by_email(user: &str) -> api::InviteUser {
    let body =
        InvitationSpec { seconds: 7 * 86_400, mail: true, replaces: None, choose_password: false };
    api::InviteUser { user: user.to_owned(), body }
}

async fn outbox(at: &Scene) -> OutboxView {
    at.perform(api::ShowOutbox { query: OutboxFilter::default() }).await.done()
}

fn copies(server: &MailServer, user: &str) -> usize {
    server.recipients().iter().filter(|to| **to == format!("{user}@example.org")).count()
}

/// What a server may do with a mail, and how many copies its user then has if it always does.
const TREATMENTS: [(Treatment, usize); 9] = [
    (Treatment::Accept, 1),
    (Treatment::ConfirmAfter(Duration::from_secs(3)), 1),
    (Treatment::HangUp, 2),
    (
        Treatment::RefuseRecipient(
            "550 5.7.54 SMTP; Unable to relay recipient in non-accepted domain",
        ),
        0,
    ),
    (Treatment::RefuseRecipient("554 5.7.1 Relay access denied"), 0),
    (Treatment::RefuseData("552 5.3.4 Message too big"), 0),
    (Treatment::RefuseRecipient("450 4.2.0 Greylisted"), 1),
    (Treatment::RefuseRecipient("421 4.7.0 Too many messages"), 1),
    (Treatment::RefuseData("451 4.3.0 Queue file write error"), 1),
];

/// A 4xx comes only once for each address.
fn script_for(server: &MailServer, plan: BTreeMap<String, usize>) {
    let mut seen = BTreeSet::new();
    server.script(move |address| {
        let treatment = TREATMENTS[plan[address.trim_end_matches("@example.org")]].0;
        let is_temporary =
            matches!(treatment, Treatment::RefuseRecipient(reply) | Treatment::RefuseData(reply) if reply.starts_with('4'));
        if seen.insert(address.to_owned()) || !is_temporary { treatment } else { Treatment::Accept }
    });
}

async fn each_is_served_or_listed(at: Scene, seed: u64, start: impl AsyncFn(&Scene, &[String])) {
    let server = mail_server(&at).await;
    let users = add_users(&at, 2 * TREATMENTS.len()).await;
    let mut places: Vec<_> = (0..TREATMENTS.len()).cycle().take(users.len()).collect();
    fastrand::Rng::with_seed(seed).shuffle(&mut places);
    let plan: BTreeMap<_, _> = users.iter().cloned().zip(places).collect();
    script_for(&server, plan.clone());
    start(&at, &users).await;
    for _ in 0..3 {
        at.wait(Duration::from_secs(15)).await;
        at.pass(minutes(3)).await;
    }
    at.wait(Duration::from_secs(5)).await;
    let view = outbox(&at).await;
    assert_eq!((view.waiting, view.deferred), (0, 0), "{view:?}");
    for (user, place) in plan {
        let (treatment, expected) = TREATMENTS[place];
        assert_eq!(copies(&server, &user), expected, "seed {seed}, treatment {place}");
        let listed = view.messages.iter().find(|it| it.user.as_ref() == Some(&user));
        assert_eq!(listed.is_some(), expected != 1, "{user}: {view:?}");
        if let (Treatment::RefuseRecipient(reply) | Treatment::RefuseData(reply), Some(listed)) =
            (treatment, listed)
        {
            assert!(listed.reason.as_ref().is_some_and(|it| it.contains(reply)), "{listed:?}");
        }
    }
}

#[test]
fn campaign_serves_or_lists_each_user() {
    flow_at_both_levels(async |at| {
        each_is_served_or_listed(at, 1, async |at, _| start_campaign(at).await).await;
    });
}

#[test]
fn bulk_invitation_serves_or_lists_each_user() {
    flow(async |at| {
        each_is_served_or_listed(at, 2, async |at, users| act(at, BulkAction::Invite, users).await)
            .await;
    });
}

#[test]
#[ignore = "slow"]
fn any_order_of_replies_serves_or_lists_each_user() {
    for seed in 3..23 {
        flow(async move |at| {
            each_is_served_or_listed(at, seed, async |at, _| start_campaign(at).await).await;
        });
    }
}

#[test]
fn queued_invitations_survive_their_leader() {
    flow_of_three(async |at| {
        let server = mail_server(&at).await;
        at.limit_mail(Some(300), None).await;
        let users = add_users(&at, 20).await;
        act(&at, BulkAction::Invite, &users).await;
        server.script(|_| Treatment::ConfirmAfter(Duration::from_millis(500)));
        while server.recipients().len() < 5 {
            at.wait(Duration::from_millis(10)).await;
        }
        at.leader().kill().await;
        at.wait(Duration::from_secs(25)).await;
        let counts: Vec<_> = users.iter().map(|user| copies(&server, user)).collect();
        assert!(
            counts.iter().all(|count| (1..=2).contains(count)) && counts.contains(&2),
            "{counts:?}"
        );
    });
}

#[test]
fn bulk_reaches_the_pace_and_leaves_a_reserve_of_the_day() {
    flow(async |at| {
        let server = mail_server(&at).await;
        at.limit_mail(Some(120), Some(40)).await;
        add_users(&at, 40).await;
        add_user(&at, "urgent", "it").await;
        start_campaign(&at).await;
        at.wait(Duration::from_secs(15)).await;
        assert!((27..=30).contains(&server.recipients().len()), "{}", server.recipients().len());
        at.wait(Duration::from_secs(8)).await;
        let view = outbox(&at).await;
        assert_eq!(
            (server.recipients().len(), view.waiting, view.providers[0].capped),
            (36, 4, true)
        );
        assert_eq!(at.perform(by_email("urgent")).await.done().unsent, None);

        at.pass(days(1) + minutes(15)).await;
        at.wait(Duration::from_secs(5)).await;
        assert_eq!(BTreeSet::from_iter(server.recipients()).len(), 41);
        assert_eq!(server.recipients().len(), 41);
    });
}

#[test]
fn provider_that_is_down_for_a_day_or_out_of_quota_loses_nothing() {
    for reply in ["421 4.3.2 Service not available", "550 5.4.5 Daily user sending limit exceeded"]
    {
        flow(async move |at| {
            let server = mail_server(&at).await;
            let users = add_users(&at, 6).await;
            let mut left = 2_u32;
            server.script(move |_| match left.checked_sub(1) {
                Some(rest) => {
                    left = rest;
                    Treatment::Accept
                }
                None => Treatment::RefuseData(reply),
            });
            start_campaign(&at).await;
            at.wait(Duration::from_secs(5)).await;
            at.pass(days(1)).await;
            let view = outbox(&at).await;
            assert_eq!(
                (view.waiting + view.deferred, view.failed, &view.done),
                (4, 0, &None),
                "{view:?}"
            );
            let campaign = at.perform(api::ShowCampaign { name: "sales".to_owned() }).await.done();
            assert_eq!(campaign.emails_sent, 2);

            server.script(|_| Treatment::Accept);
            at.pass(minutes(6)).await;
            at.wait(Duration::from_secs(20)).await;
            assert!(users.iter().all(|user| copies(&server, user) == 1), "{:?}", outbox(&at).await);
        });
    }
}

#[test]
fn corrected_address_and_repaired_server_get_their_emails_at_once() {
    flow(async |at| {
        let server = mail_server(&at).await;
        add_users(&at, 2).await;
        server.script(|to| match to {
            "right@example.org" => Treatment::Accept,
            _ => Treatment::RefuseRecipient("550 5.1.1 No such user"),
        });
        start_campaign(&at).await;
        at.wait(MOMENT).await;
        at.edit_user("p00", |it| it.mail = text("right@example.org")).await.done();
        at.wait(MOMENT).await;
        assert_eq!((server.recipients().len(), outbox(&at).await.failed), (1, 1));

        server.script(|_| Treatment::Accept);
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/outbox?status=failed").await;
        assert_says(&tab, "550 5.1.1 No such user");
        press(&mut tab, "Retry rejected messages", &[]).await;
        at.wait(MOMENT).await;
        assert_eq!(server.recipients(), ["p01@example.org", "right@example.org"]);
        assert_eq!(outbox(&at).await.listed(None), 0);
    });
}

#[test]
fn queued_invitation_ends_with_the_access_of_its_user() {
    flow(async |at| {
        let server = mail_server(&at).await;
        let users = add_users(&at, 4).await;
        server.script(|_| Treatment::RefuseRecipient("450 4.2.0 Greylisted"));
        act(&at, BulkAction::Invite, &users).await;
        at.wait(Duration::from_secs(8)).await;
        assert_eq!(outbox(&at).await.count(OutboxStatus::Deferred), 4);
        act(&at, BulkAction::Disable, &users[..1]).await;
        act(&at, BulkAction::Delete, &users[1..2]).await;
        at.perform(api::WithdrawInvitation { user: users[2].clone() }).await.done();
        server.script(|_| Treatment::Accept);
        at.pass(minutes(2)).await;
        at.wait(Duration::from_secs(8)).await;
        assert_eq!(server.recipients(), ["p03@example.org"]);
        assert_eq!(at.look(|state| state.outbox().messages().count()), 0);
    });
}

#[test]
fn guest_stays_a_guest_however_the_invitation_is_repeated() {
    flow(async |at| {
        let server = mail_server(&at).await;
        at.user("guest").await;
        at.edit_user("guest", |it| it.mail = text("guest@example.org")).await.done();
        let lets_choose = async |code: &str| {
            let body = api::InvitationCode { code: code.to_owned() };
            at.perform(api::LookUpInvitation { body }).await.done().password_length_min.is_some()
        };
        at.perform(guest::invitation("guest")).await.done();
        at.pass(minutes(20)).await;
        let code = at.perform(by_email("guest")).await.done().code;
        assert!(lets_choose(&code).await);

        act(&at, BulkAction::InviteAgain, &["guest".to_owned()]).await;
        at.wait(MOMENT).await;
        let mut desk = at.console("desk", "helpdesk", &[]).await;
        desk.open("/people/named/guest").await;
        press(&mut desk, "Send invitation", &[]).await;
        assert_says(&desk, "Invitation sent");
        assert_eq!(server.mails().iter().filter(|mail| mail.contains(&code)).count(), 3);
        assert!(lets_choose(&code).await);
    });
}

#[test]
fn help_desk_sees_only_the_messages_of_its_groups() {
    flow(async |at| {
        let server = mail_server(&at).await;
        server.script(|_| Treatment::RefuseRecipient("550 5.1.1 No such user"));
        for (name, group) in [("mine", "sales"), ("theirs", "board")] {
            add_user(&at, name, group).await;
            assert!(at.perform(by_email(name)).await.done().mail_failed);
        }
        let mut tab = at.console("desk", "helpdesk", &["sales"]).await;
        tab.open("/outbox").await;
        assert_says(&tab, "Failed (1)");
        assert!(
            !format!("{:?}", tab.page).contains("theirs")
                && !format!("{:?}", tab.page).contains("Retry")
        );
        at.perform(api::RetryOutbox { body: NoFields {} }).await.done();
    });
}

/// Prepares the removal of twelve users' phones, each of which gets an SMS.
async fn prepare_phone_removal(at: &Scene) -> api::JobView {
    let users = add_users(at, 12).await;
    for (number, user) in users.iter().enumerate() {
        at.add_phone(user, &format!("+4420794601{number:02}"), Contact::Text).await;
    }
    at.set("notify.changes_by_others", "1").await;
    let options = api::BulkOptions {
        method: Some(api::MethodType::Text),
        including_last: true,
        ..Default::default()
    };
    let body =
        BulkSpec { action: BulkAction::RemoveMethods, group: None, users, filter: None, options };
    at.perform(api::PrepareBulkAction { body }).await.done()
}

#[test]
fn bulk_sms_leave_half_of_the_pace_to_passcodes() {
    flow(async |at| {
        let carrier = at.carrier().await;
        let id = prepare_phone_removal(&at).await.id;
        at.perform(api::StartJob { id, body: JobStart::default() }).await.done();
        at.wait(Duration::from_secs(12)).await;
        let view = outbox(&at).await;
        // Each has one segment, and the provider would have sent twelve.
        assert_eq!((carrier.requests().len(), view.providers[0].last_day, view.waiting), (6, 6, 6));
    });
}

#[test]
fn forecast_follows_the_length_of_the_sms() {
    for (padding, segments) in [(0, 1), (140, 2)] {
        flow(async move |at| {
            let _carrier = at.carrier().await;
            if padding > 0 {
                at.set("app.url", "https://mfa.example.org").await;
                let frame = format!("{{change}}{}", "x".repeat(padding));
                at.set("notify.change_message", &frame).await;
            }
            let job = prepare_phone_removal(&at).await;
            let seconds = job.sending.and_then(|it| it.seconds).expect("a forecast");
            at.perform(api::StartJob { id: job.id, body: JobStart::default() }).await.done();
            at.wait(Duration::from_secs(seconds * 2 / 3)).await;
            assert!(outbox(&at).await.waiting > 0, "{seconds} s are too long");
            at.wait(Duration::from_secs(seconds / 3) + MOMENT).await;
            let view = outbox(&at).await;
            assert_eq!((view.waiting, view.providers[0].last_day), (0, 12 * segments));
        });
    }
}

#[test]
fn bulk_sms_pause_in_a_rush_of_passcodes() {
    flow(async |at| {
        let carrier = at.carrier().await;
        let vpn = at.client("vpn").await;
        let callers: Vec<_> = (0..8).map(|number| format!("caller{number}")).collect();
        for (number, caller) in callers.iter().enumerate() {
            at.user(caller).with_password(PASSWORD).await;
            at.add_phone(caller, &format!("+4420794602{number:02}"), Contact::Text).await;
        }
        let id = prepare_phone_removal(&at).await.id;
        for caller in &callers {
            vpn.login(caller, PASSWORD).await;
        }
        at.perform(api::StartJob { id, body: JobStart::default() }).await.done();
        at.wait(Duration::from_secs(5)).await;
        assert_eq!((carrier.requests().len(), outbox(&at).await.waiting), (callers.len(), 12));
        at.wait(Duration::from_secs(35)).await;
        assert_eq!(outbox(&at).await.waiting, 0);
    });
}

#[test]
fn guest_status_ends_with_the_role_of_the_inviter() {
    flow(async |at| {
        let _server = mail_server(&at).await;
        at.user("guest").await;
        at.edit_user("guest", |it| it.mail = text("guest@example.org")).await.done();
        let _olga = at.console("olga", "owner", &[]).await;
        let mallory = crate::admin::evidence::session(&at, "mallory", "owner").await;
        at.perform_as(&mallory, guest::invitation("guest")).await.done();
        let removal =
            api::RemoveAdministrator { user: "mallory".to_owned(), query: Default::default() };
        at.perform(removal).await.done();
        let body = api::InvitationCode { code: at.perform(by_email("guest")).await.done().code };
        assert_eq!(
            at.perform(api::LookUpInvitation { body }).await.done().password_length_min,
            None
        );
    });
}

#[test]
fn address_that_refuses_an_alert_is_listed() {
    flow(async |at| {
        let server = mail_server(&at).await;
        server.script(|_| Treatment::RefuseRecipient("550 5.1.1 No such user"));
        at.set("alert.mail", "ops@example.org").await;
        at.set("audit.notices", "roles").await;
        at.run(async |node| drop(tokio::spawn(node.admin.run(BackgroundTask::Alerts)))).await;
        at.console("mallory", "owner", &[]).await;
        at.wait(minutes(3)).await;
        let view = outbox(&at).await;
        let listed = view.messages.iter().find(|it| it.kind == api::MessageKind::Alert);
        let reason = listed.and_then(|it| it.reason.as_ref());
        assert!(reason.is_some_and(|it| it.contains("No such user")), "{view:?}");
    });
}

#[test]
fn new_data_key_lists_the_invitations_that_were_queued() {
    flow(async |at| {
        let server = mail_server(&at).await;
        let users = add_users(&at, 5).await;
        server.script(|_| Treatment::RefuseRecipient("421 4.3.2 Service not available"));
        act(&at, BulkAction::Invite, &users).await;
        at.rekey().await;
        server.script(|_| Treatment::Accept);
        at.wait(Duration::from_secs(12)).await;
        assert_eq!((outbox(&at).await.failed, server.recipients().len()), (5, 0));
        act(&at, BulkAction::Invite, &users).await;
        at.wait(MOMENT).await;
        assert_eq!((outbox(&at).await.failed, server.recipients().len()), (0, 5));
    });
}

#[test]
fn resend_shortens_no_link_and_a_help_desk_prolongs_none_of_a_guest() {
    flow(async |at| {
        let server = mail_server(&at).await;
        add_user(&at, "jo", "sales").await;
        at.user("guest").await;
        at.edit_user("guest", |it| it.mail = text("guest@example.org")).await.done();
        let mut long = by_email("jo");
        long.body.seconds = 30 * 86_400;
        let mut short = by_email("guest");
        short.body.choose_password = true;
        let ends = [at.perform(long).await.done().expires, at.perform(short).await.done().expires];

        act(&at, BulkAction::InviteAgain, &["jo".to_owned()]).await;
        let mut desk = at.console("desk", "helpdesk", &[]).await;
        desk.open("/people/named/guest").await;
        press(&mut desk, "Send invitation", &[]).await;
        at.wait(MOMENT).await;
        assert_eq!(server.recipients().len(), 4);
        assert_eq!(
            [at.view("jo").await.invited_until, at.view("guest").await.invited_until],
            ends.map(Some)
        );
    });
}
