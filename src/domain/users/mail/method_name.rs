//! What a mail calls a method.

use watchword_admin_kit::mail::reminder::CODES_LABEL;
use watchword_core::factor::Factor;
use watchword_core::language::Language;
use watchword_core::user::method_kind::MethodKind;
use watchword_delivery::letter::Phrase;

/// The labels that are stored for a method that nobody has named, besides the names of the factors.
/// Existing devices and notices have them, so they never change.
const UNNAMED: [&str; 3] = ["authenticator", "security-key", CODES_LABEL];
const APP: Phrase = Phrase("Phone");
const PASSKEY: Phrase = Phrase("Passkey");
const TEXT: Phrase = Phrase("Text message");
const CALL: Phrase = Phrase("Phone call");
const AUTHENTICATOR: Phrase = Phrase("Authenticator app");
/// A token or an authenticator app with a name: a notice does not know which it was.
const CODE_SOURCE: Phrase = Phrase("Verification codes");
const TOKEN: Phrase = Phrase("Hardware token");
const RECOVERY: Phrase = Phrase("Recovery codes");
const QUESTIONS: Phrase = Phrase("Security questions");

/// Its kind and its own name, such as "Phone (Android)". `factor` is `None` if nobody knows it any more.
pub(crate) fn method_name(language: Language, factor: Option<Factor>, label: &str) -> String {
    let named = Factor::ALL.into_iter().find(|factor| factor.name() == label);
    let is_unnamed = named.is_some() || UNNAMED.contains(&label);
    let by_label = named.or((label == CODES_LABEL).then_some(Factor::Recovery));
    let phrase = match factor.or(by_label) {
        None => return label.to_owned(),
        Some(Factor::App) => APP,
        Some(Factor::Passkey) => PASSKEY,
        Some(Factor::Text) => TEXT,
        Some(Factor::Call) => CALL,
        Some(Factor::Totp) if is_unnamed => AUTHENTICATOR,
        Some(Factor::Totp | Factor::Hotp) => CODE_SOURCE,
        Some(Factor::Recovery) => RECOVERY,
        Some(Factor::Questions) => QUESTIONS,
    };
    let kind = phrase.in_language(language);
    if is_unnamed || label == kind { kind.to_owned() } else { format!("{kind} ({label})") }
}

/// What users call a kind of method.
pub(super) fn kind_name(language: Language, kind: MethodKind) -> &'static str {
    let phrase = match kind {
        MethodKind::Passkey => PASSKEY,
        MethodKind::App => APP,
        MethodKind::Authenticator => AUTHENTICATOR,
        MethodKind::Token => TOKEN,
        MethodKind::Text => TEXT,
        MethodKind::Call => CALL,
    };
    phrase.in_language(language)
}

/// A name for an SMS. One letter that the GSM alphabet lacks would halve the room of the whole text.
pub(super) fn for_sms(name: &str) -> String {
    name.replace('…', "...").replace('ó', "o").replace('í', "i").replace('û', "u")
}
