//! The words of the mails that logins cause.

use watchword_core::language::Language;
use watchword_core::settings::Settings;
use watchword_core::time::Timestamp;
use watchword_delivery::letter::{Button, Letter, Phrase, Sentence};

/// The portal, below the setting `app.url`.
const PORTAL_PAGE: &str = "/MultiFactorAuth/";

const REFUSED_SUBJECT: Phrase = Phrase("Set up two-step verification to sign in to {application}");
const SET_UP: Phrase = Phrase("Set it up");
const IF_NOT_YOU: Phrase =
    Phrase("If that was not you, someone knows your password. Change it now.");
const FRAUD_SUBJECT: Phrase = Phrase("{organisation}: fraud reported by {user}");
const FRAUD_ADVICE: Phrase = Phrase(
    "The report arrived on {time}. Someone may know this person's password. Contact them, and have them change it.",
);
const FRAUD_REASON: Phrase =
    Phrase("You receive this email because the setting notify.mail has your address.");

/// To somebody whom `application` has refused for lack of a method.
pub fn refusal_letter(
    settings: &Settings,
    language: Language,
    full_name: &str,
    application: &str,
) -> Letter {
    let url = format!("{}{PORTAL_PAGE}", settings.app_url().trim_end_matches('/'));
    let values = [("{url}", &*url), ("{application}", application)];
    let own = settings.own_message("notify.enrol_message", language);
    let own = own.map(|text| Sentence::new(&text, &values));
    Letter::of_own_text(settings, language, own).unwrap_or_else(|| {
        let mut letter = Letter::greeting(settings, language, full_name);
        letter.about(&letter.say(REFUSED_SUBJECT, &values));
        letter.paragraph(Sentence::new(&settings.notify_enrol_message(language), &values));
        let (label, url) = (SET_UP.in_language(language), url.clone());
        letter.button(Button { label, url, as_text: String::new(), is_alarm: false });
        letter.paragraph(letter.say(IF_NOT_YOU, &[]));
        letter.close();
        letter
    })
}

/// To administrators: `user` has reported a login to `application` from the address `remote`.
pub fn fraud_letter(
    settings: &Settings,
    language: Language,
    [user, application, remote]: [&str; 3],
    time: Timestamp,
) -> Letter {
    let organisation = settings.portal_name();
    let values = [
        ("{user}", user),
        ("{application}", application),
        ("{remote}", remote),
        ("{organisation}", &*organisation),
    ];
    let mut letter = Letter::new(settings, language);
    letter.about(&letter.say(FRAUD_SUBJECT, &values));
    letter.paragraph(Sentence::new(&settings.notify_fraud_message(language), &values));
    letter.paragraph(letter.say(FRAUD_ADVICE, &[("{time}", &letter.moment(time))]));
    letter.small_print(letter.say(FRAUD_REASON, &[]));
    letter
}
