//! A preview says what its run then does: to whom, with which losses, and with how many messages.

use watchword_api::{
    self as api, BulkAction, BulkOptions, InvitationLoss, JobLosses, JobOutcome, JobView,
    MethodType,
};
use watchword_core::user::device::Contact;

use super::{Desk, count_sent, invite, is_valid, rows};
use crate::harness::{Outcome as _, Scene, flow, flow_at_both_levels, text};
use crate::people::campaign;

const USERS_PER_ACTION: usize = 4;

impl Desk {
    /// Prepares `action` with all the options that it takes.
    async fn prepare_fully(&self, action: BulkAction, users: &[String]) -> JobView {
        use BulkAction::*;
        let has_reason = matches!(action, Block | Unblock | Bypass | Hold | Exempt | Note);
        let options = BulkOptions {
            reason: has_reason.then(|| "HR-1".to_owned()),
            until: matches!(action, Block | Exempt | SetEndDate).then(|| "2027-03-01".to_owned()),
            application: matches!(action, Exempt | Unexempt).then(|| "vpn".to_owned()),
            method: (action == RemoveMethods).then_some(MethodType::Text),
            including_last: action == RemoveMethods,
            ..BulkOptions::default()
        };
        let users = users.to_vec();
        let body = api::BulkSpec { action, group: text("staff"), users, filter: None, options };
        self.at.perform_as(&self.secret, api::PrepareBulkAction { body }).await.done()
    }
}

/// Adds a user with random methods, addresses and earlier actions.
async fn add_random_user(desk: &Desk, number: usize, random: &mut fastrand::Rng) -> String {
    use BulkAction::*;
    let at = &desk.at;
    let name = format!("user{number}");
    match random.bool() {
        true => at.user(&name).with_hotp().await,
        false => at.user(&name).await,
    };
    if random.u8(..4) > 0 {
        let mail = format!("{name}@example.org");
        at.edit_user(&name, |edit| edit.mail = Some(mail)).await.done();
    }
    if random.u8(..4) > 0 {
        at.add_phone(&name, &format!("+49151123{number:05}"), Contact::Text).await;
    }
    if random.bool() {
        invite(at, &name).await;
    }
    for earlier in [Join, Exempt, Hold, Bypass, Block, Disable] {
        if random.u8(..4) == 0 {
            let job = desk.prepare_fully(earlier, std::slice::from_ref(&name)).await;
            desk.run(&job, false).await;
        }
    }
    name
}

/// The rows, as a preview and a result have them in common.
fn outcomes(job: &JobView) -> Vec<String> {
    let line = |row: &api::JobRow| {
        let outcome =
            if row.outcome == JobOutcome::Waiting { JobOutcome::Changed } else { row.outcome };
        format!("{} {outcome} {:?} {:?}", row.username, row.reason, row.losses)
    };
    job.rows.iter().map(line).collect()
}

async fn records_naming(at: &Scene, job: &JobView) -> u64 {
    let records = at.perform(api::ListChanges { query: Default::default() }).await.done().items;
    let texts = records.iter().map(|record| serde_json::to_string(record).done());
    texts.filter(|text| text.contains(&job.id)).count() as u64
}

#[test]
fn preview_equals_the_run_for_every_action() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.client("vpn").await;
        at.groups(&["staff"]).await;
        let carrier = at.carrier().await;
        let server = at.mail_server().await;
        let mut random = fastrand::Rng::with_seed(3);
        let mut losses = JobLosses::default();
        let mut emails = 0;
        let mut sms = 0;
        for (round, action) in BulkAction::ALL.into_iter().enumerate() {
            let mut users = Vec::new();
            for number in round * USERS_PER_ACTION..(round + 1) * USERS_PER_ACTION {
                users.push(add_random_user(&desk, number, &mut random).await);
            }
            at.set("notify.changes_by_others", "1").await;
            let preview = desk.show(&desk.prepare_fully(action, &users).await.id).await.done();
            assert_eq!(records_naming(&at, &preview).await, 0, "{action}");

            let done = desk.run(&preview, false).await;
            assert_eq!(outcomes(&done), outcomes(&preview), "{action}");
            assert_eq!(done.counts.changed, preview.total, "{action}");
            assert_eq!(records_naming(&at, &done).await, preview.total + preview.to_confirm);
            let sending = preview.sending.unwrap_or_default();
            emails += sending.emails as usize;
            sms += sending.sms as usize;
            count_sent(&at, emails + sms, || server.mails().len() + carrier.requests().len()).await;
            assert_eq!((server.mails().len(), carrier.requests().len()), (emails, sms), "{action}");
            done.rows.iter().for_each(|row| losses.count(&row.losses));
            at.set("notify.changes_by_others", "0").await;
        }
        println!("{emails} emails, {sms} SMS, {losses:?}");
        assert!(emails > 0 && sms > 0 && losses.last_methods > 0 && losses.revoked_invitations > 0);
    });
}

#[test]
fn preview_names_its_options_and_the_last_methods() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.client("vpn").await;
        at.user("ann").with_hotp().await;
        at.user("bob").await;
        at.add_phone("ann", "+4915112300001", Contact::Text).await;
        at.add_phone("bob", "+4915112300002", Contact::Text).await;
        let users = ["ann".to_owned(), "bob".to_owned()];

        let exempt = desk.prepare_fully(BulkAction::Exempt, &users).await;
        let expected = [("Application", "vpn"), ("End date", "2027-03-01"), ("Reason", "HR-1")];
        assert_eq!(exempt.labelled_details(), expected.map(|(label, it)| (label, it.to_owned())));

        let removal = desk.prepare_fully(BulkAction::RemoveMethods, &users).await;
        let removal = desk.show(&removal.id).await.done();
        assert_eq!(removal.details.methods, text("SMS, including a user's last method"));
        let expected = ["2 methods will be removed.", "1 user will be left without a method."];
        assert_eq!(removal.warnings(), expected);
        assert_eq!(rows(&removal), ["bob waiting", "ann waiting"]);
        assert_eq!(removal.losses_of(&removal.rows[0]), ["removes SMS", "leaves no method"]);
    });
}

#[test]
fn preview_result_and_undo_say_whether_an_invitation_still_works() {
    flow_at_both_levels(async |at| {
        let desk = Desk::owner(&at).await;
        for action in [BulkAction::Disable, BulkAction::Block, BulkAction::Delete] {
            let name = action.to_string();
            at.user(&name).await;
            let code = invite(&at, &name).await;
            let preview = desk.prepare_fully(action, &[name]).await;
            let preview = desk.show(&preview.id).await.done();
            let done = desk.run(&preview, false).await;
            let undone = desk.undo(&done).await;
            assert_eq!(undone.counts.changed, 1, "{action}");
            let said = [preview, done, undone].map(|job| job.rows[0].losses.invitation);
            let lost =
                [InvitationLoss::Revoked, InvitationLoss::Revoked, InvitationLoss::NotRestored];
            let expected = if is_valid(&at, &code).await { [None; 3] } else { lost.map(Some) };
            assert_eq!(said, expected, "{action}");
        }
    });
}

#[test]
fn import_preview_counts_the_messages_of_its_updates() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let carrier = at.carrier().await;
        let server = at.mail_server().await;
        desk.import("username,mail,phone\nann,ann@example.org,+4915112300001\n", false).await;
        at.set("notify.changes_by_others", "1").await;
        let file = "username,phone\nann,+4915112300002\nbob,+4915112300003\n";
        let preview = desk.preview(file).await;
        let sending = preview.sending.clone().expect("ann is told");
        assert_eq!(desk.run(&preview, true).await.counts.changed, 1);
        let expected = (sending.emails as usize, sending.sms as usize);
        let all = || server.mails().len() + carrier.requests().len();
        count_sent(&at, expected.0 + expected.1, all).await;
        assert_eq!((server.mails().len(), carrier.requests().len()), expected);
    });
}

#[test]
fn import_preview_counts_the_emails_of_a_campaign_and_the_revoked_invitations() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.set("app.url", "https://mfa.example.org").await;
        at.set("notify.changes_by_others", "0").await;
        let server = at.mail_server().await;
        for (name, group) in [("unlisted", "sales"), ("moved", "lab"), ("other", "lab")] {
            at.user(name).with_password("correct horse").in_groups(&[group]).await;
        }
        at.edit_user("other", |it| it.mail = text("ohter@example.org")).await.done();
        invite(&at, "other").await;
        campaign::add(&at, campaign::enrolment(&at, "sales", 2_000).await).await;
        let file = "username,mail,groups\nunlisted,unlisted@example.org,sales\n\
                    moved,moved@example.org,sales\nother,other@example.org,lab\n";
        let preview = desk.preview(file).await;
        assert_eq!(preview.losses.revoked_invitations, 1);
        assert_eq!(preview.sending.as_ref().map(|it| it.emails), Some(2));
        desk.run(&preview, true).await;
        assert_eq!(count_sent(&at, 2, || server.mails().len()).await, 2);
    });
}
