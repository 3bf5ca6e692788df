//! The mails to people: what they say, where they lead, and when reminders go out.

use std::time::Duration;

use watchword_api::{
    self as api, DisputeQuery, DisputedChange, Invitation, InvitationSpec, MAIL_KINDS, MailReader,
    MailView, Objection,
};
use watchword_auth::AppError;

use crate::harness::{Outcome as _, Pages, Scene, flow, flow_of_three, minutes, text};

const URL: &str = "https://mfa.example.org";
/// Long enough for the leader to look for notices and reminders.
const MOMENT: Duration = Duration::from_secs(2);

async fn add_reachable(at: &Scene, name: &str) {
    at.set("app.url", URL).await;
    at.user(name).with_password("correct-horse").await;
    at.edit_user(name, |it| it.mail = text(&format!("{name}@example.org"))).await.done();
}

async fn invite(at: &Scene, name: &str) -> Invitation {
    let body = InvitationSpec {
        seconds: InvitationSpec::AS_SET,
        mail: true,
        replaces: None,
        choose_password: false,
    };
    at.perform(api::InviteUser { user: name.to_owned(), body }).await.done()
}

/// Lets a day pass, with an entry in each half: a node distrusts a time that is a day beyond its log.
async fn pass_a_day(at: &Scene) {
    at.set("reminder.days", "1").await;
    for _ in 0..2 {
        at.pass(minutes(12 * 60 + 10)).await;
        at.set("portal.help", "4711").await;
    }
    at.wait(4 * MOMENT).await;
}

async fn preview(at: &Scene, kind: &str, language: &str) -> MailView {
    let query = MailReader { user: None, language: text(language) };
    at.perform(api::PreviewMail { kind: kind.to_owned(), query }).await.done()
}

async fn about(at: &Scene, link: &str) -> Option<DisputedChange> {
    let body = DisputeQuery { link: link.to_owned(), language: "en".to_owned() };
    at.perform(api::PreviewDispute { body }).await.done().change
}

#[test]
fn every_mail_is_whole_in_each_language_and_loads_nothing() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.set("portal.name", "Smith & <Sons>").await;
        at.set("portal.help", "4711").await;
        for (kind, _) in MAIL_KINDS {
            let english = preview(&at, kind, "en").await;
            for language in ["de", "es", "fr"] {
                let mail = preview(&at, kind, language).await;
                let all = [&*mail.subject, &*mail.text, mail.sms.as_deref().unwrap_or_default()];
                let all = all.join("\n");
                assert!(!all.contains('{'), "{all}");
                let is_english = |line: &&str| {
                    line.len() > 20 && (english.text.contains(*line) || english.subject == *line)
                };
                assert_eq!(all.lines().find(is_english), None, "{kind} in {language}");
                assert!(mail.html.contains(&format!("<html lang=\"{language}\">")));
            }
            let html = &english.html;
            assert!(
                html.contains("Smith &amp; &lt;Sons&gt;") && !html.contains("<Sons>"),
                "{html}"
            );
            assert_eq!(html.matches("src=").count(), html.matches("src=\"data:").count());
            assert_eq!(html.matches("://").count(), html.matches(URL).count(), "{html}");
        }
    });
}

#[test]
fn the_texts_of_an_administrator_stay_in_the_mails() {
    flow(async |at| {
        at.set("app.url", URL).await;
        at.set("app.invitation_message", "Please open {url} soon.").await;
        at.set("notify.change_message.it", "{change} Non sei tu? Apri {url}").await;
        at.set("notify.pin.it", "Hai un nuovo PIN.").await;
        let invitation = preview(&at, "invitation", "en").await;
        assert!(invitation.text.contains(&format!("Please open {URL}/")), "{}", invitation.text);
        assert!(invitation.html.contains(&format!("Please open <a href=\"{URL}/")));
        // No English stands beside a language that is not built in.
        let notice = preview(&at, "pin", "it").await;
        let sms = notice.sms.expect("an SMS");
        assert!(sms.starts_with("Hai un nuovo PIN. Non sei tu? Apri https"), "{sms}");
        assert_eq!(notice.text, format!("{sms}\n\nWatchword"));
    });
}

#[test]
fn an_invitation_leads_to_the_portal_unless_that_is_a_dead_end() {
    flow(async |at| {
        let server = at.mail_server().await;
        add_reachable(&at, "jo").await;
        at.user("sam").await;
        at.edit_user("sam", |it| it.mail = text("sam@example.org")).await.done();
        let (jo, sam) = (invite(&at, "jo").await, invite(&at, "sam").await);
        assert_eq!((jo.portal_url.is_some(), &sam.portal_url), (true, &None));
        for (mail, link) in server.mails().iter().zip([jo.portal_url.or(jo.url), sam.url]) {
            assert!(mail.contains(&link.expect("a link")), "{mail}");
            assert!(mail.contains("text/html") && mail.contains("Content-ID: <logo@"), "{mail}");
        }
        assert_eq!(server.mails().len(), 2);
    });
}

#[test]
fn the_link_of_an_invitation_outlasts_a_scanner_and_serves_only_its_person() {
    flow(async |at| {
        at.mail_server().await;
        add_reachable(&at, "jo").await;
        add_reachable(&at, "sam").await;
        let form = format!("code={}", invite(&at, "jo").await.code);
        invite(&at, "sam").await;
        at.browser(Pages::Portal).send("/sign-in/invitation", &form).await;

        let mut browser = at.browser(Pages::Portal);
        let page = browser.send("/sign-in/invitation", &form).await;
        assert!(page.text.contains("value=\"jo\""), "{page:?}");
        let page = browser.send("/sign-in", "username=sam&password=correct-horse").await;
        assert!(!page.text.contains("Sign out"), "{page:?}");
        assert_eq!(at.view("sam").await.passcode_failures, 0);
        let page = browser.send("/sign-in", "username=jo&password=correct-horse").await;
        assert!(page.text.contains("Sign out"), "{page:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_reminder_goes_out_once_with_the_same_link_whoever_leads() {
    flow_of_three(async |at| {
        let server = at.mail_server().await;
        add_reachable(&at, "jo").await;
        add_reachable(&at, "sam").await;
        at.set("invitation.days", "2").await;
        let link = invite(&at, "jo").await.portal_url.expect("a link");
        pass_a_day(&at).await;
        let first = at.leader();
        let at = at.node((first.number() + 1) % 3);
        first.kill().await;
        at.wait(3 * MOMENT).await;
        assert_eq!(server.recipients(), ["jo@example.org"; 2], "nobody has invited sam");
        let reminder = server.mails().pop().expect("a reminder");
        assert!(reminder.contains("Subject: Reminder: ") && reminder.contains(&link), "{reminder}");

        // The next leader goes on, and replaces the link that has expired.
        pass_a_day(&at).await;
        let mails = server.mails();
        assert!(mails.len() == 3 && !mails[2].contains(&link), "{mails:?}");
        assert!(at.view("jo").await.invited_until.is_some());
    });
}

/// Offers a code to the nodes as an app does: without a password.
async fn activate(at: &Scene, code: String) -> Result<(), AppError> {
    let key = [&[4][..], &[7; 64]].concat();
    at.run(async move |node| node.logins.prompts.activate_app(&code, &key, "phone").await.map(drop))
        .await
}

/// Whether the code and the password open the portal for Jo.
async fn opens_portal(at: &Scene, code: &str) -> bool {
    let mut browser = at.browser(Pages::Portal);
    let page = browser.send("/sign-in/invitation", &format!("code={code}")).await;
    page.text.contains("value=\"jo\"") && {
        let page = browser.send("/sign-in", "username=jo&password=correct-horse").await;
        page.text.contains("Sign out")
    }
}

#[test]
fn code_that_the_app_may_take_needs_the_password_after_a_day_unless_the_portal_is_a_dead_end() {
    flow(async |at| {
        at.mail_server().await;
        at.set("invitation.needs_password", "0").await;
        add_reachable(&at, "jo").await;
        add_reachable(&at, "mo").await;
        at.user("sam").await;
        at.edit_user("sam", |it| it.mail = text("sam@example.org")).await.done();
        activate(&at, invite(&at, "mo").await.code).await.expect("as in the releases");
        let (jo, sam) = (invite(&at, "jo").await.code, invite(&at, "sam").await.code);
        pass_a_day(&at).await;
        assert!(matches!(activate(&at, jo.clone()).await, Err(AppError::PasswordNeeded)));
        assert!(opens_portal(&at, &jo).await);
        activate(&at, sam).await.expect("the portal knows no password of Sam");
    });
}

#[test]
fn a_new_data_key_ends_invitations_and_a_reminder_brings_a_new_link() {
    flow(async |at| {
        let server = at.mail_server().await;
        add_reachable(&at, "jo").await;
        add_reachable(&at, "sam").await;
        let old = invite(&at, "jo").await.code;
        let body =
            InvitationSpec { seconds: 86_400, mail: false, replaces: None, choose_password: false };
        at.perform(api::InviteUser { user: "sam".to_owned(), body }).await.done();
        at.rekey().await;
        at.pass(minutes(6)).await;
        at.wait(4 * MOMENT).await;
        assert_eq!(at.view("sam").await.invited_until, None, "no code that nobody can show");
        assert_eq!(server.recipients(), ["jo@example.org"; 2]);
        let reminder = server.mails().pop().expect("a reminder");
        let new = reminder.split("invitation#").nth(1).and_then(|rest| rest.get(..old.len()));
        assert!(!opens_portal(&at, &old).await);
        assert!(opens_portal(&at, new.expect("a link")).await, "{reminder}");
    });
}

#[test]
fn a_restore_ends_invitations_and_reminders_and_a_new_one_works() {
    flow(async |at| {
        at.mail_server().await;
        add_reachable(&at, "jo").await;
        let old = invite(&at, "jo").await.code;
        at.restore(at.backup().await).await;
        let jo = at.view("jo").await;
        assert_eq!((jo.invited_until, jo.next_reminder), (None, None));
        assert!(!opens_portal(&at, &old).await);
        assert!(opens_portal(&at, &invite(&at, "jo").await.code).await);
        assert!(at.view("jo").await.next_reminder.is_some());
    });
}

#[test]
fn a_reminder_waits_for_a_mail_server_that_is_down() {
    flow(async |at| {
        let server = at.mail_server().await;
        add_reachable(&at, "jo").await;
        invite(&at, "jo").await;
        at.cut("mail");
        pass_a_day(&at).await;
        at.repair("mail");
        at.wait(20 * MOMENT).await;
        assert_eq!(server.recipients(), ["jo@example.org"; 2]);
    });
}

#[test]
fn the_page_for_an_objection_lists_what_will_go() {
    flow(async |at| {
        let server = at.mail_server().await;
        add_reachable(&at, "jo").await;
        at.bypass("jo", None).await.done();
        at.wait(MOMENT).await;
        at.add_codes("jo", 2).await;
        let mail = server.mails().remove(0);
        assert!(mail.contains("By: Your help desk"), "{mail}");
        let link = mail.split("not-me/").nth(1).and_then(|rest| rest.lines().next());
        let link = link.expect("a link").to_owned();

        let change = about(&at, &link).await.expect("a change");
        assert_eq!(change.summary, "Your next sign-in as jo needs only your password");
        assert_eq!((change.removes, change.blocks), (vec!["Recovery codes".to_owned()], true));
        assert!(about(&at, &format!("{link}0")).await.is_none());
        at.perform(api::DisputeChange { body: Objection { link: link.clone() } }).await.done();
        assert!(about(&at, &link).await.is_none() && at.view("jo").await.devices.is_empty());
    });
}

#[test]
fn a_mailed_code_sets_up_no_app_once_invitations_need_the_password() {
    flow(async |at| {
        let server = at.mail_server().await;
        add_reachable(&at, "jo").await;
        at.user("sam").await;
        let earlier = invite(&at, "jo").await.code;
        at.set("invitation.needs_password", "1").await;
        assert!(matches!(activate(&at, earlier).await, Err(AppError::PasswordNeeded)));

        let Invitation { code, url, portal_url, .. } = invite(&at, "jo").await;
        assert_eq!(url, portal_url, "a QR code has the first of these");
        assert!(server.mails()[1].contains(&url.expect("a link")));
        assert!(matches!(activate(&at, code.clone()).await, Err(AppError::PasswordNeeded)));
        assert!(opens_portal(&at, &code).await);
        assert!(preview(&at, "new-phone", "en").await.text.contains("/invitation#"));

        let body =
            InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: false };
        let refusal = at.perform(api::InviteUser { user: "sam".to_owned(), body }).await.refused();
        assert!(refusal.contains("this user has no local password"), "{refusal}");
    });
}
