//! The words for a change of an account: in its mail, in its SMS, and on the page for an objection.

use std::sync::Arc;

use watchword_admin_kit::mail::Reader;
use watchword_base::output::fill;
use watchword_core::factor::Factor;
use watchword_core::language::Language;
use watchword_core::limits::NOTICE_MS;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::notice::{Notice, NoticeAuthor, NoticeKind};
use watchword_delivery::letter::{Button, Letter, Phrase, Sentence, has_phrases, typed_address};

use super::method_name::{for_sms, method_name};
use crate::user::method_strength::waits_until;

/// The setting with the text around the sentences about a change.
const FRAME: &str = "notify.change_message";
const PHONE_ADDED: Phrase = Phrase("A phone was added to your account {user}");
const CODES_MADE: Phrase = Phrase("New recovery codes were created for your account {user}");
const METHOD_ADDED: Phrase = Phrase("A sign-in method was added to your account {user}");
const METHOD_REMOVED: Phrase = Phrase("A sign-in method was removed from your account {user}");
const PIN_CHANGED: Phrase = Phrase("The PIN for your account {user} was changed");
const PIN_REMOVED: Phrase = Phrase("The PIN for your account {user} was removed");
const BYPASSED: Phrase = Phrase("Your next sign-in as {user} needs only your password");
const PASSWORD_CHANGED: Phrase = Phrase("The password for your account {user} was changed");
const ADDRESS_CHANGED: Phrase = Phrase("The email address for your account {user} was changed");
const RENAMED: Phrase = Phrase("Your username is now {user}");
const PASS_ISSUED: Phrase = Phrase("A temporary access pass was issued for your account {user}");
const GUESSING: Phrase = Phrase("Someone may be guessing passcodes for your account {user}");
const BUDGET_SPENT: Phrase = Phrase("Single passcodes no longer work for your account {user}");
const INTRODUCTION: Phrase = Phrase("Here is what changed in your account {user}:");
const GUESSED: Phrase = Phrase(
    "Someone got past the password for your account {user}, and then entered incorrect passcodes.",
);
const ADDED: Phrase = Phrase("Added");
const REMOVED: Phrase = Phrase("Removed");
const CHANGED: Phrase = Phrase("Changed");
const ALLOWED: Phrase = Phrase("Allowed");
const DETECTED: Phrase = Phrase("Detected");
const WHEN: Phrase = Phrase("When");
const BY: Phrase = Phrase("By");
const BROWSER: Phrase = Phrase("Browser");
const IP_ADDRESS: Phrase = Phrase("IP address");
const ON: Phrase = Phrase("on");
const ADDED_ON: Phrase = Phrase("{name}, added on {day}");
const PIN: Phrase = Phrase("Your PIN");
const PASSWORD: Phrase = Phrase("Your password");
const ADDRESS: Phrase = Phrase("Your email address");
const USERNAME: Phrase = Phrase("Your username");
const ONE_SIGN_IN: Phrase = Phrase("One sign-in with only your password");
const PASS: Phrase = Phrase("Signing in with your password and a temporary access pass");
const SEVERAL_GUESSES: Phrase = Phrase("Several incorrect passcodes");
const TOO_MANY_GUESSES: Phrase = Phrase("Too many incorrect passcodes");
const BY_INVITED: Phrase = Phrase("Someone with your invitation");
const BY_APP: Phrase = Phrase("The app on that phone");
const BY_HELP_DESK: Phrase = Phrase("Your help desk");
const BY_SOURCE: Phrase = Phrase("Your organisation's directory");
const WAITS: Phrase = Phrase("Where a passkey is required, the new method works from {until}.");
const STILL_WORKS: Phrase = Phrase(
    "You can still sign in with a push notification, a passkey or a recovery code. Or enter two passcodes in a row: the current one, then the next.",
);
const RESTORE: Phrase = Phrase(
    "To use single passcodes and SMS passcodes again, change your password and tell your help desk.",
);
const CHANGE_PASSWORD: Phrase =
    Phrase("If that was not you, someone knows your password. Change it now.");
const REPORT: Phrase = Phrase("To report it, open {url}");
const IF_YOU: Phrase = Phrase("If that was you, there is nothing to do.");
const IF_EXPECTED: Phrase = Phrase("If you expected this change, there is nothing to do.");
const NOT_ME: Phrase = Phrase("This was not me");
const NOT_EXPECTED: Phrase = Phrase("I did not ask for this");
const IF_NOT: Phrase = Phrase("If not, open {url}");
const IF_NOT_CALL: Phrase = Phrase("If not, contact your help desk now.");
const ABOUT_LINK: Phrase = Phrase(
    "The link opens {address}. It needs no password, and changes nothing until you confirm. It works until {until}.",
);

/// A notice, as one reader gets it.
pub(crate) struct ChangeWords<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) reader: Reader,
    pub(crate) notice: &'a Notice,
    /// What the added methods are, as far as they are still there, by their names.
    pub(crate) added: Vec<(Arc<str>, Factor)>,
    /// When the added methods begin to count where a passkey is required. `None`: they do not wait.
    pub(crate) waits_until: Option<Timestamp>,
}

impl<'a> ChangeWords<'a> {
    /// For the person of the notice. `None`: that user was deleted.
    pub(crate) fn of(state: &'a State, notice: &'a Notice) -> Option<Self> {
        let added = notice.all_news().filter_map(|news| match news {
            NoticeKind::Added { device, label } => {
                Some((label.clone(), state.device(*device)?.factor()))
            }
            _ => None,
        });
        let (settings, reader) = (state.settings(), Reader::of(state, notice.user)?);
        let waits_until = end_of_wait(state, notice);
        Some(Self { settings, reader, notice, added: added.collect(), waits_until })
    }

    /// What happened to which account, in one line.
    pub(crate) fn summary(&self) -> Sentence {
        let phrase = match &self.notice.news {
            NoticeKind::Added { label, .. } => match self.added_factor(label) {
                Some(Factor::App | Factor::Text | Factor::Call) => PHONE_ADDED,
                Some(Factor::Recovery) => CODES_MADE,
                _ => METHOD_ADDED,
            },
            NoticeKind::Removed { .. } => METHOD_REMOVED,
            NoticeKind::Pin => PIN_CHANGED,
            NoticeKind::PinRemoved => PIN_REMOVED,
            NoticeKind::Bypass => BYPASSED,
            NoticeKind::Password => PASSWORD_CHANGED,
            NoticeKind::Mail => ADDRESS_CHANGED,
            NoticeKind::Renamed { .. } => RENAMED,
            NoticeKind::AccessPass => PASS_ISSUED,
            NoticeKind::Guessing => GUESSING,
            NoticeKind::GuessBudgetSpent => BUDGET_SPENT,
        };
        Sentence::new(
            phrase.in_language(self.reader.language),
            &[("{user}", &self.reader.username)],
        )
    }

    /// What was changed, when, and by whom.
    pub(crate) fn facts(&self) -> Vec<(String, String)> {
        let letter = Letter::greeting(self.settings, self.reader.language, "");
        let say = |phrase: Phrase| phrase.in_language(self.reader.language).to_owned();
        let changes = self.notice.all_news().map(|news| match news {
            NoticeKind::Added { label, .. } => (ADDED, self.added_name(label)),
            NoticeKind::Removed { label } => {
                let name = self.removed_name(label);
                let known = self.notice.removed.iter().find(|it| it.label == *label);
                let dated = known.map(|it| {
                    let day = letter.day(it.created);
                    letter.say(ADDED_ON, &[("{name}", &name), ("{day}", &day)]).text()
                });
                (REMOVED, dated.unwrap_or(name))
            }
            NoticeKind::Pin => (CHANGED, say(PIN)),
            NoticeKind::PinRemoved => (REMOVED, say(PIN)),
            NoticeKind::Bypass => (ALLOWED, say(ONE_SIGN_IN)),
            NoticeKind::Password => (CHANGED, say(PASSWORD)),
            NoticeKind::Mail => (CHANGED, say(ADDRESS)),
            NoticeKind::Renamed { .. } => (CHANGED, say(USERNAME)),
            NoticeKind::AccessPass => (ALLOWED, say(PASS)),
            NoticeKind::Guessing => (DETECTED, say(SEVERAL_GUESSES)),
            NoticeKind::GuessBudgetSpent => (DETECTED, say(TOO_MANY_GUESSES)),
        });
        let author = match &self.notice.author {
            Some(NoticeAuthor::Person { browser, address }) => vec![
                (BROWSER, browser.joined_by(&say(ON)).unwrap_or_default()),
                (IP_ADDRESS, address.to_string()),
            ],
            Some(NoticeAuthor::Invited) => vec![(BY, say(BY_INVITED))],
            Some(NoticeAuthor::App) => vec![(BY, say(BY_APP))],
            Some(NoticeAuthor::Administrator | NoticeAuthor::Job) => vec![(BY, say(BY_HELP_DESK))],
            Some(NoticeAuthor::Source) => vec![(BY, say(BY_SOURCE))],
            None => Vec::new(),
        };
        let facts = changes.chain([(WHEN, letter.moment(self.notice.time))]).chain(author);
        let facts = facts.filter(|(_, value)| !value.is_empty());
        facts.map(|(name, value)| (say(name), value)).collect()
    }

    /// The mail. `url` is the link for an objection, if there is one.
    pub(crate) fn letter(&self, url: Option<&str>) -> Letter {
        let (settings, language) = (self.settings, self.reader.language);
        if let Some(letter) = Letter::of_own_text(settings, language, self.own_text(url)) {
            return letter;
        }
        let mut letter = Letter::greeting(settings, language, &self.reader.full_name);
        letter.about(&self.summary());
        let is_warning = self.notice.news.is_about_guesses();
        let introduction = if is_warning { GUESSED } else { INTRODUCTION };
        let introduction = letter.say(introduction, &[("{user}", &self.reader.username)]);
        let own_text = self.own_text(url);
        // An administrator's own text has the waiting time already.
        let waits_until = self.waits_until.filter(|_| own_text.is_none());
        letter.paragraph(own_text.unwrap_or(introduction));
        letter.facts(self.facts());
        if let Some(until) = waits_until.map(|until| letter.moment(until)) {
            letter.paragraph(letter.say(WAITS, &[("{until}", &until)]));
        }
        let (if_so, label) = match self.notice.author {
            Some(NoticeAuthor::Administrator | NoticeAuthor::Job | NoticeAuthor::Source) => {
                (IF_EXPECTED, NOT_EXPECTED)
            }
            Some(NoticeAuthor::Person { .. } | NoticeAuthor::Invited | NoticeAuthor::App)
            | None => (IF_YOU, NOT_ME),
        };
        let advice = match self.notice.news {
            NoticeKind::Guessing => vec![if_so, CHANGE_PASSWORD],
            NoticeKind::GuessBudgetSpent => vec![STILL_WORKS, RESTORE, CHANGE_PASSWORD],
            _ => vec![if_so],
        };
        for phrase in advice {
            letter.paragraph(letter.say(phrase, &[]));
        }
        if let Some(url) = url {
            let as_text = if is_warning { REPORT } else { IF_NOT };
            let (label, as_text) =
                (label.in_language(language), letter.say(as_text, &[("{url}", url)]).text());
            letter.button(Button { label, url: url.to_owned(), as_text, is_alarm: true });
            let (site, until) =
                (settings.app_url(), letter.moment(self.notice.time.plus_ms(NOTICE_MS)));
            let values = [("{address}", typed_address(&site)), ("{until}", &*until)];
            letter.small_print(letter.say(ABOUT_LINK, &values));
        } else if !is_warning {
            letter.paragraph(letter.say(IF_NOT_CALL, &[]));
        }
        letter.close();
        letter
    }

    /// The SMS. Its sender is often only a number, so the built-in text names the organisation.
    pub(crate) fn sms(&self, url: Option<&str>) -> String {
        let text = self.in_frame(&self.sentences(for_sms), url).text();
        match self.settings.own_message(FRAME, self.reader.language) {
            Some(_) => text,
            None => format!("{}: {text}", self.settings.portal_name()),
        }
    }

    /// The text of the settings, if an administrator has written any part of it.
    fn own_text(&self, url: Option<&str>) -> Option<Sentence> {
        let is_own = |key| self.settings.own_message(key, self.reader.language).is_some();
        let change = self.sentences(str::to_owned);
        match is_own(FRAME) {
            true => Some(self.in_frame(&change, url)),
            false => {
                let has_own = self.notice.all_news().any(|news| is_own(message_of(news).0));
                let has_button = has_phrases(self.reader.language);
                has_own.then(|| self.in_frame(&change, url.filter(|_| !has_button)))
            }
        }
    }

    fn in_frame(&self, change: &str, url: Option<&str>) -> Sentence {
        let frame = self.settings.notify_change_message(self.reader.language);
        let frame = if url.is_some() { &*frame } else { "{change}" };
        Sentence::new(frame, &[("{change}", change), ("{url}", url.unwrap_or_default())])
    }

    /// One sentence of the settings for each change. `spell` adapts the names of methods.
    fn sentences(&self, spell: fn(&str) -> String) -> String {
        let sentences = self.notice.all_news().map(|news| {
            let name = match news {
                NoticeKind::Added { label, .. } => spell(&self.added_name(label)),
                NoticeKind::Removed { label } => spell(&self.removed_name(label)),
                NoticeKind::Renamed { name } => name.to_string(),
                _ => String::new(),
            };
            let (_, message) = message_of(news);
            fill(&message(self.settings, self.reader.language), &[("{name}", &name)])
        });
        let wait = self.waits_until.map(|until| {
            let until = spell(&Letter::new(self.settings, self.reader.language).moment(until));
            fill(&self.settings.notify_waiting(self.reader.language), &[("{until}", &until)])
        });
        sentences.chain(wait).collect::<Vec<_>>().join(" ")
    }

    fn added_factor(&self, label: &str) -> Option<Factor> {
        self.added.iter().find(|(name, _)| **name == *label).map(|(_, factor)| *factor)
    }

    fn added_name(&self, label: &str) -> String {
        method_name(self.reader.language, self.added_factor(label), label)
    }

    fn removed_name(&self, label: &str) -> String {
        let known = self.notice.removed.iter().find(|it| *it.label == *label);
        method_name(self.reader.language, known.map(|it| it.factor), label)
    }
}

/// When the last of the methods that `notice` adds stops waiting. `None`: none waits.
fn end_of_wait(state: &State, notice: &Notice) -> Option<Timestamp> {
    let added = notice.all_news().filter_map(|news| match news {
        NoticeKind::Added { device, .. } => state.device(*device),
        _ => None,
    });
    added.filter_map(|device| waits_until(state, device)).max()
}

/// Reads a message from the settings.
type MessageIn = fn(&Settings, Language) -> Arc<str>;

/// The setting with the sentence about a change.
fn message_of(news: &NoticeKind) -> (&'static str, MessageIn) {
    match news {
        NoticeKind::Added { .. } => ("notify.added", Settings::notify_added),
        NoticeKind::Removed { .. } => ("notify.removed", Settings::notify_removed),
        NoticeKind::Pin => ("notify.pin", Settings::notify_pin),
        NoticeKind::Bypass => ("notify.bypass", Settings::notify_bypass),
        NoticeKind::PinRemoved => ("notify.pin_removed", Settings::notify_pin_removed),
        NoticeKind::Password => ("notify.password", Settings::notify_password),
        NoticeKind::Mail => ("notify.address", Settings::notify_address),
        NoticeKind::Renamed { .. } => ("notify.renamed", Settings::notify_renamed),
        NoticeKind::AccessPass => ("notify.access_pass", Settings::notify_access_pass),
        NoticeKind::Guessing => ("notify.guessing", Settings::notify_guessing),
        NoticeKind::GuessBudgetSpent => ("notify.guess_budget", Settings::notify_guess_budget),
    }
}
