//! Shows each mail with an example, by the same code that writes the real one.

use std::sync::Arc;

use watchword_admin_kit::mail::Reader;
use watchword_admin_kit::mail::invitation::{InvitationLetter, Occasion, usual_ms};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, Advice, MAIL_KINDS, MailView, PORTAL_PAGE, Remedy};
use watchword_auth::{fraud_letter, refusal_letter};
use watchword_base::{clock, compiled_here};
use watchword_core::factor::Factor;
use watchword_core::id::{DeviceId, UserId};
use watchword_core::language::LanguageError;
use watchword_core::login::browser::{Browser, BrowserName, System};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::User;
use watchword_core::user::notice::{Notice, NoticeAuthor, NoticeKind, RemovedMethod};
use watchword_delivery::letter::shows_logo;

use super::change::ChangeWords;
use crate::Emails;

/// The values of the examples. No real code has these letters: base32 lacks the zero.
const CODE: &str = "0000-0000-0000-0000";
const USERNAME: &str = "jo";
const APPLICATION: &str = "VPN";
const REMOTE: &str = "203.0.113.9";
/// How many users are searched for one without a method, whose period of grace the example shows.
const USERS_SEARCHED: usize = 10_000;

#[compiled_here]
impl Handler<api::PreviewMail> for Emails {
    async fn handle(&self, caller: &Caller, op: api::PreviewMail) -> Result<MailView> {
        let state = caller.state_for(api::PreviewMail::NEEDS).await?;
        let (settings, now) = (state.settings(), clock::now());
        let named = op.query.user.as_deref();
        let named = named.map(|name| caller.find_visible(&state, api::ShowUser::NEEDS, name));
        let named = named.transpose()?;
        let mut reader =
            named.and_then(|(id, _)| Reader::of(&state, id)).unwrap_or_else(|| Reader {
                username: USERNAME.to_owned(),
                full_name: Arc::default(),
                language: settings.user_language(),
            });
        if let Some(language) = &op.query.language {
            let invalid = |error: LanguageError| AdminError::invalid(error.to_string());
            reader.language = language.parse().map_err(invalid)?;
        }
        let mut users = state.users_after(None).take(USERS_SEARCHED);
        let model = named.or_else(|| users.find(|(_, user)| !user.has_enrolled));
        let model = model.map(|(_, user)| &**user);

        let invitation = |occasion: Occasion| {
            let invitation = InvitationLetter {
                occasion,
                code: CODE,
                expires: now.plus_ms(lasts_ms(&state, occasion)),
                grace: model.and_then(|user| state.grace_of(user, now)),
                chooses_password: false,
                leads_to_portal: occasion.leads_to_portal(&state, model),
            };
            (invitation.write(settings, &reader), None)
        };
        let language = reader.language;
        let (letter, sms) = match op.kind.as_str() {
            "invitation" => invitation(Occasion::FirstMethod),
            "reminder" => invitation(Occasion::Reminder),
            "new-phone" => invitation(Occasion::NewPhone),
            "refused" => (refusal_letter(settings, language, &reader.full_name, APPLICATION), None),
            "fraud" => {
                let report = [&*reader.username, APPLICATION, REMOTE];
                (fraud_letter(settings, language, report, now), None)
            }
            kind => {
                let notice = example(kind, &reader, now).ok_or_else(|| unknown(kind))?;
                let added = vec![("Android".into(), Factor::App)];
                let words =
                    ChangeWords { settings, reader, notice: &notice, added, waits_until: None };
                let site = settings.app_url();
                let url = format!("{site}{PORTAL_PAGE}not-me/0-{}", "0".repeat(32));
                let url = (!site.is_empty()).then_some(&*url);
                (words.letter(url), Some(words.sms(url)))
            }
        };
        let is_invitation = matches!(op.kind.as_str(), "invitation" | "reminder");
        let findings = advice(&state, model.filter(|_| is_invitation));
        let (subject, text, html) = (letter.subject().to_owned(), letter.text(), letter.page());
        Ok(MailView { subject, text, html, sms, advice: Advice::sentences(&findings), findings })
    }
}

fn unknown(kind: &str) -> AdminError {
    let kinds = MAIL_KINDS.map(|(kind, _)| kind).join(", ");
    AdminError::invalid(format!("unknown email type {kind:?}; valid types: {kinds}"))
}

fn lasts_ms(state: &State, occasion: Occasion) -> u64 {
    if occasion == Occasion::NewPhone { DAY_MS } else { usual_ms(state) }
}

/// A change of this kind. `None`: there is no such kind.
fn example(kind: &str, reader: &Reader, time: Timestamp) -> Option<Notice> {
    let browser = Browser { name: Some(BrowserName::Firefox), system: Some(System::Windows) };
    let person = NoticeAuthor::Person { browser, address: REMOTE.into() };
    let label: Arc<str> = "iPhone".into();
    let old = NoticeKind::Removed { label: label.clone() };
    let new = NoticeKind::Added { device: DeviceId([0; 16]), label: "Android".into() };
    let name = reader.username.as_str().into();
    let (news, more, author) = match kind {
        "added" => (new, Some(old), person),
        "removed" => (old, None, person),
        "password" => (NoticeKind::Password, None, person),
        "pin" => (NoticeKind::Pin, None, person),
        "pin-removed" => (NoticeKind::PinRemoved, None, NoticeAuthor::Administrator),
        "bypass" => (NoticeKind::Bypass, None, NoticeAuthor::Administrator),
        "access-pass" => (NoticeKind::AccessPass, None, NoticeAuthor::Administrator),
        "guessing" => (NoticeKind::Guessing, None, person),
        "guess-budget" => (NoticeKind::GuessBudgetSpent, None, person),
        "address" => (NoticeKind::Mail, None, NoticeAuthor::Administrator),
        "renamed" => (NoticeKind::Renamed { name }, None, NoticeAuthor::Source),
        _ => return None,
    };
    let created = Timestamp(time.0.saturating_sub(300 * DAY_MS));
    let author = (!news.is_about_guesses()).then_some(author);
    Some(Notice {
        user: UserId([0; 16]),
        time,
        news,
        more: more.into_iter().collect(),
        mail: Arc::default(),
        phones: Arc::default(),
        is_sent: false,
        author,
        removed: [RemovedMethod { label, factor: Factor::App, created }].into(),
    })
}

/// What keeps mails from going out, or people from trusting them. `invited` gets an invitation.
fn advice(state: &State, invited: Option<&User>) -> Vec<Advice> {
    let settings = state.settings();
    let about = |key, text| Advice::new(text, Remedy::edit_setting(key));
    let flaws = [
        (
            state.carriers(Medium::Mail).is_empty(),
            Advice::new("no SMTP server is configured", Remedy::AddSmtpServer),
        ),
        (
            settings.app_url().is_empty(),
            about("app.url", "set the public URL, so that emails can include links"),
        ),
        (
            settings.explicit("portal.name").or(settings.explicit("oath.issuer")).is_none(),
            about("portal.name", "set the organisation name, so that users recognise the sender"),
        ),
        (
            settings.portal_help().is_empty(),
            about(
                "portal.help",
                "set the help desk contact to include support information in emails",
            ),
        ),
        (
            !shows_logo(settings),
            about("portal.logo", "email clients do not display SVG; use a PNG logo"),
        ),
        (
            settings.user_time_zone().is_empty(),
            about("user.time_zone", "set a time zone; otherwise emails use the node's time zone"),
        ),
    ];
    let flaws = flaws.into_iter().filter(|(is_so, _)| *is_so).map(|(_, flaw)| flaw);
    let obstacle = invited.and_then(|user| state.portal_obstacle(user));
    let effect = if invited.is_some_and(|user| state.invites_only_to_portal(user)) {
        "this user cannot be invited"
    } else {
        "the link opens the app instead of the portal"
    };
    let detour = obstacle.map(|why| format!("{effect}: {why}"));
    flaws.chain(detour.map(Advice::from)).collect()
}
