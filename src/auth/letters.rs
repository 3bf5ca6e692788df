//! The words of the mails that logins cause.

use watchword_core::language::Language;
use watchword_core::settings::Settings;
use watchword_core::time::Timestamp;
use watchword_delivery::letter::{Button, Letter, Phrase, Sentence};

/// The portal, below the setting `app.url`.
const PORTAL_PAGE: &str = "/MultiFactorAuth/";

const REFUSED_SUBJECT: Phrase = [
    "Set up two-step verification to sign in to {application}",
    "Richten Sie die Bestätigung in zwei Schritten für {application} ein",
    "Configure la verificación en dos pasos para acceder a {application}",
    "Configurez la validation en deux étapes pour accéder à {application}",
];
const SET_UP: Phrase = ["Set it up", "Jetzt einrichten", "Configurar", "Configurer"];
const IF_NOT_YOU: Phrase = [
    "If that was not you, someone knows your password. Change it now.",
    "Wenn Sie das nicht waren, kennt jemand Ihr Passwort. Ändern Sie es jetzt.",
    "Si no ha sido usted, alguien conoce su contraseña. Cámbiela ahora.",
    "Si ce n'était pas vous, quelqu'un connaît votre mot de passe. Modifiez-le dès maintenant.",
];
const FRAUD_SUBJECT: Phrase = [
    "{organisation}: fraud reported by {user}",
    "{organisation}: {user} meldet einen Betrugsversuch",
    "{organisation}: {user} ha denunciado un fraude",
    "{organisation} : fraude signalée par {user}",
];
const FRAUD_ADVICE: Phrase = [
    "The report arrived on {time}. Someone may know this person's password. Contact them, and have them change it.",
    "Die Meldung kam am {time}. Möglicherweise kennt jemand das Passwort dieser Person. Nehmen Sie Kontakt auf und lassen Sie es ändern.",
    "El aviso llegó el {time}. Es posible que alguien conozca la contraseña de esta persona. Pídale que la cambie.",
    "Le signalement est arrivé le {time}. Quelqu'un connaît peut-être le mot de passe de cette personne. Demandez-lui de le modifier.",
];
const FRAUD_REASON: Phrase = [
    "You receive this email because the setting notify.mail has your address.",
    "Sie erhalten diese E-Mail, weil Ihre Adresse in der Einstellung notify.mail steht.",
    "Recibe este correo porque su dirección figura en el ajuste notify.mail.",
    "Vous recevez cet e-mail car votre adresse figure dans le paramètre notify.mail.",
];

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
        let (label, url) = (language.pick(SET_UP), url.clone());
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
